// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"
)

const (
	launcherImage = "virt-launcher:standin" // tests/nodes builds it
	launcherUser  = int64(107)

	computeProgram  = "/usr/bin/virt-launcher-monitor"
	virtiofsProgram = "/usr/libexec/virtiofsd"
	tailProgram     = "/usr/bin/virt-tail"

	privateFolder  = "/var/run/kubevirt-private"
	virtiofsVolume = "virtiofs-containers"
	virtiofsFolder = "/var/run/kubevirt/" + virtiofsVolume
)

// launcherSpec is the spec of a launcher pod, after pkg/virt-controller/services of KubeVirt 1.9.
func launcherSpec(vmi object) object {
	space, name := split(keyOf(vmi))
	grace := graceOf(vmi)
	compute := container("compute", computeProgram, "--name", name, "--uid", textOf(vmi, "metadata", "uid"),
		"--namespace", space, "--grace-period-seconds", fmt.Sprint(grace+15))
	for _, kind := range []string{"requests", "limits"} {
		if amounts := objectOf(vmi, "spec", "domain", "resources", kind); amounts != nil {
			set(compute, amounts, "resources", kind)
		}
	}
	if probe := objectOf(vmi, "spec", "livenessProbe"); probe != nil {
		set(compute, probe, "livenessProbe")
	}
	mounts := []any{mount("private", privateFolder), mount("public", "/var/run/kubevirt"),
		mount("ephemeral-disks", "/var/run/kubevirt-ephemeral-disks"), mount(libvirtVolume, libvirtFolder),
		mount("sockets", "/var/run/kubevirt/sockets")}
	shares, shared := virtiofsContainers(vmi)
	if len(shares) > 0 {
		mounts = append(mounts, mount(virtiofsVolume, virtiofsFolder))
	}
	compute["volumeMounts"] = mounts
	volumes := append(shared, emptyDir("virt-bin-share-dir"))
	for _, each := range mounts {
		volumes = append(volumes, emptyDir(textOf(each.(object), "name")))
	}
	spec := object{"restartPolicy": "Never", "automountServiceAccountToken": false,
		"terminationGracePeriodSeconds": grace + 30, "volumes": volumes,
		"securityContext": object{"runAsUser": launcherUser, "runAsGroup": launcherUser, "runAsNonRoot": true,
			"fsGroup": launcherUser},
		"initContainers": []any{consoleLogContainer()}, "containers": append([]any{compute}, shares...)}
	for _, key := range []string{"priorityClassName", "tolerations"} {
		if value, there := objectOf(vmi, "spec")[key]; there {
			set(spec, value, key)
		}
	}
	return spec
}

func container(name string, command ...any) object {
	return object{"name": name, "image": launcherImage, "imagePullPolicy": "IfNotPresent", "command": command,
		"securityContext": object{"runAsUser": launcherUser, "runAsNonRoot": true, "allowPrivilegeEscalation": false,
			"capabilities": object{"drop": []any{"ALL"}}}}
}

func mount(name, path string) object { return object{"name": name, "mountPath": path} }

func emptyDir(name string) object { return object{"name": name, "emptyDir": object{}} }

func consoleLogContainer() object {
	sidecar := container("guest-console-log", tailProgram)
	sidecar["restartPolicy"] = "Always"
	sidecar["volumeMounts"] = []any{object{"name": "private", "mountPath": privateFolder, "readOnly": true}}
	return sidecar
}

// virtiofsContainers returns one container for each shared file system, and the pod's volume for each. A share
// of a ConfigMap or a claim has that as its volume; an emptyDir stands for every other source.
func virtiofsContainers(vmi object) (containers, volumes []any) {
	for _, each := range listOf(vmi, "spec", "domain", "devices", "filesystems") {
		name := textOf(each.(object), "name")
		volume, path := emptyDir(name), "/"+name
		source := findByName(listOf(vmi, "spec", "volumes"), name)
		if config := textOf(source, "configMap", "name"); config != "" {
			volume, path = object{"name": name, "configMap": object{"name": config}}, privateFolder+"/config-map/"+name
		}
		if claim := textOf(source, "persistentVolumeClaim", "claimName"); claim != "" {
			volume = object{"name": name, "persistentVolumeClaim": object{"claimName": claim}}
		}
		one := container("virtiofs-"+name, virtiofsProgram)
		one["args"] = []any{"--socket-path=" + virtiofsFolder + "/" + name + ".sock", "--shared-dir=" + path,
			"--sandbox=none", "--cache=auto", "--migration-on-error=guest-error", "--migration-mode=find-paths"}
		one["volumeMounts"] = []any{mount(virtiofsVolume, virtiofsFolder), mount(name, path)}
		containers, volumes = append(containers, one), append(volumes, volume)
	}
	return containers, volumes
}

// shareOf is the name of the file system that a container serves, if it is one of virtiofs.
func shareOf(container string) (string, bool) { return strings.CutPrefix(container, "virtiofs-") }

func findByName(list []any, name string) object {
	for _, each := range list {
		if one, _ := each.(object); textOf(one, "name") == name {
			return one
		}
	}
	return nil
}
