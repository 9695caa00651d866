// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sort"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	leastGrace     = 2 * time.Second // from SIGTERM to SIGKILL, whatever a hook has spent
	forcedGrace    = time.Second     // of a pod whose object is gone
	emptyDirFolder = "volumes/kubernetes.io~empty-dir"
	evictedMessage = "The node was low on resource: memory. Threshold quantity: 1Gi, available: 1000Mi. "
)

// stop ends a pod's containers as a kubelet does, all at once. A second stop changes nothing.
func (k *kubelets) stop(mine *running, grace time.Duration) {
	mine.stopping.Do(func() {
		for _, each := range listOf(mine.pod, "spec", "containers") {
			go k.stopContainer(mine, each.(object), grace)
		}
	})
}

// evict ends a pod because its node is short of memory. Only Events tell of it before the pod has ended.
func (k *kubelets) evict(mine *running, grace time.Duration) {
	k.lock.Lock()
	mine.evicted = true
	k.lock.Unlock()
	k.postEvent(mine, "", "Warning", "Evicted", evictedMessage)
	own := time.Duration(numberOf(mine.pod, 30, "spec", "terminationGracePeriodSeconds")) * time.Second
	k.stop(mine, min(grace, own))
}

func (k *kubelets) stopContainer(mine *running, container object, grace time.Duration) {
	name := textOf(container, "name")
	go k.postEvent(mine, name, "Normal", "Killing", "Stopping container "+name)
	alive, end := context.WithCancel(mine.alive)
	defer end()
	deadline := time.Now().Add(grace)
	if command := hookCommand(mine, container); len(command) > 0 && grace > 0 {
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			k.runHook(alive, mine, name, command)
		}()
		select {
		case <-ended:
		case <-time.After(grace):
		}
	}
	if alive.Err() != nil {
		return
	}
	mine.signal(name)
	if name != "compute" {
		return // the others exit at SIGTERM
	}
	select {
	case <-alive.Done():
	case <-time.After(max(time.Until(deadline), leastGrace)):
		mine.one.guest.die(mine.one, "kubelet")
	}
}

// signal is SIGTERM for the main process of a container.
func (r *running) signal(container string) {
	r.one.guest.tell("sigterm", container, "")
	if _, serves := shareOf(container); serves {
		r.shareLost.Store(true)
	} else if container == "compute" {
		r.one.guest.sigterm(r.one)
	}
}

// hookCommand is a container's preStop command, with its emptyDir mounts replaced by the pod's folders.
func hookCommand(mine *running, container object) []string {
	mounts := append([]any{}, listOf(container, "volumeMounts")...)
	pathOf := func(at int) string { return textOf(mounts[at].(object), "mountPath") }
	sort.Slice(mounts, func(a, b int) bool { return len(pathOf(a)) > len(pathOf(b)) })
	// Even without that mount, a hook must not find this machine's libvirt.
	pairs := []string{libvirtFolder, filepath.Join(mine.one.folder, emptyDirFolder, libvirtVolume)}
	for at, each := range mounts {
		name := textOf(each.(object), "name")
		if objectOf(findByName(listOf(mine.pod, "spec", "volumes"), name), "emptyDir") != nil {
			pairs = append(pairs, pathOf(at), filepath.Join(mine.one.folder, emptyDirFolder, name))
		}
	}
	var command []string
	for _, word := range listOf(container, "lifecycle", "preStop", "exec", "command") {
		command = append(command, strings.NewReplacer(pairs...).Replace(fmt.Sprint(word)))
	}
	return command
}

// runHook runs a preStop hook, which dies with its container.
func (k *kubelets) runHook(alive context.Context, mine *running, container string, words []string) {
	hook := exec.CommandContext(alive, words[0], words[1:]...)
	programs := filepath.Join(k.disks, mine.node, "bin")
	hook.Env = append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"))
	if err := installVirsh(programs); err != nil {
		hook.Err = err // the hook does not start
	}
	hook.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	hook.Cancel = func() error { return syscall.Kill(-hook.Process.Pid, syscall.SIGKILL) }
	mine.one.guest.tell("prestop-started", container, "")
	failure := ""
	if err := hook.Run(); err != nil {
		failure = err.Error()
		go k.postEvent(mine, container, "Warning", "FailedPreStopHook", "PreStopHook failed")
	}
	mine.one.guest.tell("prestop-ended", container, failure)
}

// postEvent posts a kubelet's Event about a pod, or about one of its containers.
func (k *kubelets) postEvent(mine *running, container, kind, reason, message string) {
	space, name := split(mine.key)
	about := object{"apiVersion": "v1", "kind": "Pod", "namespace": space, "name": name, "uid": mine.uid}
	if container != "" {
		about["fieldPath"] = "spec.containers{" + container + "}"
	}
	event := object{"apiVersion": "v1", "kind": "Event", "involvedObject": about,
		"metadata": object{"generateName": name + ".", "namespace": space},
		"type":     kind, "reason": reason, "message": message, "count": int64(1),
		"firstTimestamp": now(), "lastTimestamp": now(), "source": object{"component": "kubelet", "host": mine.node},
		"reportingComponent": "kubelet", "reportingInstance": mine.node}
	if reason == "Evicted" {
		set(event, object{"starved_resource": "memory"}, "metadata", "annotations")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	_, _ = k.cluster.admin.Resource(events).Namespace(space).Create(ctx,
		&unstructured.Unstructured{Object: event}, metav1.CreateOptions{})
}
