// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"strings"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
)

// The workloads of KubeVirt's components, after pkg/virt-operator of KubeVirt 1.9.

const (
	virtHandlerName    = "virt-handler"
	virtAPIName        = "virt-api"
	virtControllerName = "virt-controller"

	criticalClass    = "kubevirt-cluster-critical"
	criticalPriority = int64(1_000_000_000)

	componentVolume = "profile-data" // an emptyDir of each component
	componentFolder = "/" + componentVolume
)

var componentSpecs = map[string]struct{ kind, account, cpu, memory string }{
	virtHandlerName:    {"DaemonSet", "kubevirt-handler", "10m", "325Mi"},
	virtAPIName:        {"Deployment", "kubevirt-apiserver", "5m", "500Mi"},
	virtControllerName: {"Deployment", "kubevirt-controller", "10m", "275Mi"},
}

// workloadOf is a component's DaemonSet or Deployment under this KubeVirt object.
func workloadOf(name string, kubevirt object) (object, error) {
	spec := componentSpecs[name]
	labels := object{"kubevirt.io": name, "app.kubernetes.io/component": "kubevirt",
		"app.kubernetes.io/managed-by": "virt-operator"}
	process := container(name, "/usr/bin/"+name)
	process["resources"] = object{"requests": object{"cpu": spec.cpu, "memory": spec.memory}}
	process["volumeMounts"] = []any{mount(componentVolume, componentFolder)}
	pod := object{"priorityClassName": criticalClass, "serviceAccountName": spec.account,
		"tolerations": []any{object{"key": "CriticalAddonsOnly", "operator": "Exists"}},
		"containers":  []any{process}, "volumes": []any{emptyDir(componentVolume)}}
	workload := object{"apiVersion": "apps/v1", "kind": spec.kind,
		"metadata": object{"name": name, "namespace": kubevirtSpace, "labels": labels},
		"spec": object{"selector": object{"matchLabels": object{"kubevirt.io": name}},
			"template": object{"metadata": object{"labels": labels}, "spec": pod}}}
	placement := objectOf(kubevirt, "spec", "workloads", "nodePlacement")
	if spec.kind == "Deployment" {
		set(workload, numberOf(kubevirt, 2, "spec", "infra", "replicas"), "spec", "replicas")
		set(pod, []any{object{"weight": int64(1), "podAffinityTerm": object{"topologyKey": "kubernetes.io/hostname",
			"labelSelector": object{"matchLabels": object{"kubevirt.io": name}}}}},
			"affinity", "podAntiAffinity", "preferredDuringSchedulingIgnoredDuringExecution")
		if placement = objectOf(kubevirt, "spec", "infra", "nodePlacement"); placement == nil {
			placement = controlPlanePlacement()
		}
	}
	place(pod, placement)
	return customize(workload, listOf(kubevirt, "spec", "customizeComponents", "patches"))
}

func controlPlanePlacement() object {
	var terms, tolerations []any
	for _, role := range []string{"node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"} {
		terms = append(terms, object{"matchExpressions": []any{object{"key": role, "operator": "Exists"}}})
		tolerations = append(tolerations, object{"key": role, "operator": "Exists", "effect": "NoSchedule"})
	}
	return object{"tolerations": tolerations, "affinity": object{"nodeAffinity": object{
		"requiredDuringSchedulingIgnoredDuringExecution": object{"nodeSelectorTerms": terms}}}}
}

// place adds a nodePlacement to a pod's spec.
func place(pod, placement object) {
	set(pod, "linux", "nodeSelector", "kubernetes.io/os")
	for key, value := range objectOf(placement, "nodeSelector") {
		set(pod, value, "nodeSelector", key)
	}
	pod["tolerations"] = append(listOf(pod, "tolerations"), listOf(placement, "tolerations")...)
	for kind := range objectOf(placement, "affinity") {
		for when, terms := range objectOf(placement, "affinity", kind) {
			if more, isList := terms.([]any); isList {
				terms = append(listOf(pod, "affinity", kind, when), more...)
			}
			set(pod, terms, "affinity", kind, when)
		}
	}
}

// customize applies the patches that name the workload, in their order.
func customize(workload object, patches []any) (object, error) {
	text, err := json.Marshal(workload)
	if err != nil {
		return nil, err
	}
	matches := func(wanted, found string) bool { return wanted == "*" || strings.EqualFold(wanted, found) }
	kind, name := textOf(workload, "kind"), textOf(workload, "metadata", "name")
	for _, each := range patches {
		patch, _ := each.(object)
		if !matches(textOf(patch, "resourceType"), kind) || !matches(textOf(patch, "resourceName"), name) {
			continue
		}
		if text, err = patched(text, kind, textOf(patch, "type"), []byte(textOf(patch, "patch"))); err != nil {
			return nil, fmt.Errorf("cannot patch %s: %w", name, err)
		}
	}
	return parsed(text)
}

func patched(text []byte, kind, patchType string, patch []byte) ([]byte, error) {
	switch patchType {
	case "json":
		steps, err := jsonpatch.DecodePatch(patch)
		if err != nil {
			return nil, err
		}
		return steps.Apply(text)
	case "merge":
		return jsonpatch.MergePatch(text, patch)
	case "strategic":
		if kind == "DaemonSet" {
			return strategicpatch.StrategicMergePatch(text, patch, appsv1.DaemonSet{})
		}
		return strategicpatch.StrategicMergePatch(text, patch, appsv1.Deployment{})
	}
	return nil, fmt.Errorf("expected the type json, merge or strategic, found %q", patchType)
}
