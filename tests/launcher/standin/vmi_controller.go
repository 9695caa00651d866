// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

const foregroundFinalizer = "kubevirt.io/foregroundDeleteVirtualMachine"

// vmiController plays virt-controller's part for VMIs. One that is made in phase Running with a node has
// its launcher there at once: how VMs start is not what is played.
type vmiController struct {
	cluster *cluster
	journal *journal
	loop    *loop
}

func (v *vmiController) run(ctx context.Context) {
	v.cluster.onChange(vmis, func(vmi object) { v.loop.add(keyOf(vmi)) })
	v.cluster.onChange(pods, func(pod object) {
		space, _ := split(keyOf(pod))
		v.loop.add(space + "/" + annotationOf(pod, "kubevirt.io/domain"))
	})
	v.loop.run(ctx, 4, v.work)
}

// podsOf are the launcher pods of a VMI, by its UID, as the server has them.
func (c *cluster) podsOf(ctx context.Context, vmi object) ([]object, error) {
	space, _ := split(keyOf(vmi))
	list, err := c.admin.Resource(pods).Namespace(space).List(ctx, metav1.ListOptions{
		LabelSelector: "kubevirt.io/created-by=" + textOf(vmi, "metadata", "uid")})
	if err != nil {
		return nil, err
	}
	var found []object
	for at := range list.Items {
		found = append(found, list.Items[at].Object)
	}
	return found, nil
}

func (v *vmiController) work(ctx context.Context, key string) (time.Duration, error) {
	vmi, err := v.cluster.live(ctx, vmis, key)
	if err != nil || vmi == nil {
		return 0, err
	}
	all, err := v.cluster.podsOf(ctx, vmi)
	if err != nil {
		return 0, err
	}
	phase := textOf(vmi, "status", "phase")
	if isDeleting(vmi) {
		return 0, v.end(ctx, vmi, all)
	}
	if phase == "Running" && textOf(vmi, "status", "nodeName") != "" && objectOf(vmi, "status", "activePods") == nil &&
		len(all) == 0 {
		first, err := v.makeFirstPod(ctx, vmi)
		if err != nil {
			return 0, err
		}
		all = []object{first}
	}
	if hasLostPod(vmi, all) {
		return 0, v.fail(ctx, key, all)
	}
	if err := v.annotate(ctx, vmi, all); err != nil {
		return 0, err
	}
	return 0, v.cluster.change(ctx, v.cluster.controller, vmis, key, "", func(vmi object) bool {
		return v.tell(vmi, all)
	})
}

// hasLostPod reports a running VMI without a pod object on its node. A pod that has ended still counts.
func hasLostPod(vmi object, all []object) bool {
	node := textOf(vmi, "status", "nodeName")
	return textOf(vmi, "status", "phase") == "Running" &&
		!slices.ContainsFunc(all, func(pod object) bool { return node != "" && textOf(pod, "spec", "nodeName") == node })
}

// fail ends a VMI that has lost its pod. As in KubeVirt, the patch tests the phase but not the node, so it can
// land after the target of a migration has taken the VMI over.
func (v *vmiController) fail(ctx context.Context, key string, all []object) error {
	vmi, err := v.cluster.live(ctx, vmis, key) // newer than the pods
	if err != nil || !hasLostPod(vmi, all) {
		return err
	}
	v.tell(vmi, all)
	setPhase(vmi, "Failed")
	steps := []object{{"op": "test", "path": "/metadata/uid", "value": textOf(vmi, "metadata", "uid")},
		{"op": "test", "path": "/status/phase", "value": "Running"}}
	for _, name := range []string{"phase", "phaseTransitionTimestamps", "conditions", "activePods"} {
		steps = append(steps, object{"op": "add", "path": "/status/" + name, "value": objectOf(vmi, "status")[name]})
	}
	patch, err := json.Marshal(steps)
	if err != nil {
		return err
	}
	space, name := split(key)
	v.journal.tell(happening{Event: "pod-missed", VMI: key, Node: textOf(vmi, "status", "nodeName")})
	_, err = v.cluster.controller.Resource(vmis).Namespace(space).Patch(ctx, name, types.JSONPatchType, patch, metav1.PatchOptions{})
	if err == nil {
		v.journal.tell(happening{Event: "vmi-lost-pod", VMI: key, Node: textOf(vmi, "status", "nodeName")})
	}
	return err
}

func (v *vmiController) makeFirstPod(ctx context.Context, vmi object) (object, error) {
	pod := launcherPod(vmi, object{nodeNameKey: textOf(vmi, "status", "nodeName")}, object{})
	set(pod, textOf(vmi, "status", "nodeName"), "spec", "nodeName")
	return v.cluster.makePod(ctx, pod)
}

func (c *cluster) makePod(ctx context.Context, pod object) (object, error) {
	if c.realKubelets { // simulated nodes have no ephemeral storage to allocate
		set(findByName(listOf(pod, "spec", "containers"), "compute"), "50M", "resources", "requests", "ephemeral-storage")
	}
	made, err := c.controller.Resource(pods).Namespace(textOf(pod, "metadata", "namespace")).Create(ctx,
		&unstructured.Unstructured{Object: pod}, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	return made.Object, nil
}

// launcherPod is one of a VMI, with these labels and annotations besides (dossier §6.3, §9.1).
func launcherPod(vmi, labels, annotations object) object {
	space, name := split(keyOf(vmi))
	uid := textOf(vmi, "metadata", "uid")
	for key, value := range objectOf(vmi, "metadata", "labels") {
		if _, there := labels[key]; !there {
			labels[key] = value
		}
	}
	for key, value := range objectOf(vmi, "metadata", "annotations") {
		if strings.HasPrefix(key, "virt-scout.io/") {
			annotations[key] = value
		}
	}
	labels["kubevirt.io"] = "virt-launcher"
	labels["kubevirt.io/created-by"] = uid
	labels["vm.kubevirt.io/name"] = name
	labels["vmi.kubevirt.io/id"] = name
	annotations["kubevirt.io/domain"] = name
	annotations["kubevirt.io/migrationTransportUnix"] = "true"
	annotations["descheduler.alpha.kubernetes.io/request-evict-only"] = ""
	return object{"apiVersion": "v1", "kind": "Pod",
		"metadata": object{"generateName": "virt-launcher-" + name + "-", "namespace": space,
			"labels": labels, "annotations": annotations,
			"ownerReferences": []any{object{"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
				"name": name, "uid": uid, "controller": true, "blockOwnerDeletion": true}}},
		"spec": launcherSpec(vmi)}
}

// annotate tells the descheduler which pods are on their way already.
func (v *vmiController) annotate(ctx context.Context, vmi object, all []object) error {
	const key = "descheduler.alpha.kubernetes.io/eviction-in-progress"
	marked := textOf(vmi, "status", "evacuationNodeName") != ""
	for _, pod := range all {
		_, there := objectOf(pod, "metadata", "annotations")[key]
		if there == marked || isFinal(textOf(pod, "status", "phase")) {
			continue
		}
		err := v.cluster.change(ctx, v.cluster.controller, pods, keyOf(pod), "", func(pod object) bool {
			if marked {
				set(pod, "kubevirt", "metadata", "annotations", key)
			} else {
				remove(pod, "metadata", "annotations", key)
			}
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// tell brings a VMI's status to what its pods are.
func (v *vmiController) tell(vmi object, all []object) bool {
	changed := false
	active := object{}
	ready, reason := "False", "PodNotExists"
	for _, pod := range all {
		node := textOf(pod, "spec", "nodeName")
		// KubeVirt lists unscheduled and finished pods too, so the end of a failed target changes nothing in the VMI.
		active[textOf(pod, "metadata", "uid")] = node
		if node == "" || node != textOf(vmi, "status", "nodeName") {
			continue
		}
		if !isDeleting(pod) && !isFinal(textOf(pod, "status", "phase")) {
			ready, reason = "True", ""
		} else if ready != "True" {
			reason = "PodTerminating"
		}
	}
	if had := objectOf(vmi, "status", "activePods"); !sameTexts(had, active) || had == nil {
		set(vmi, active, "status", "activePods")
		changed = true
	}
	if labelOf(vmi, nodeNameKey) == "" {
		set(vmi, textOf(vmi, "status", "nodeName"), "metadata", "labels", nodeNameKey)
		changed = true
	}
	changed = setCondition(vmi, "Ready", ready, reason, "") || changed
	if had, _ := conditionOf(vmi, "LiveMigratable"); had == "" {
		changed = setCondition(vmi, "LiveMigratable", "True", "", "") || changed
	}
	if textOf(vmi, "status", "evacuationNodeName") != "" {
		changed = setCondition(vmi, "EvictionRequested", "True", "", "") || changed
	} else {
		changed = setCondition(vmi, "EvictionRequested", "", "", "") || changed
	}
	for key, value := range map[string]string{"migrationMethod": "LiveMigration", "migrationTransport": "Unix",
		"selinuxContext": "none"} {
		if _, there := objectOf(vmi, "status")[key]; !there {
			set(vmi, value, "status", key)
			changed = true
		}
	}
	return changed
}

// end deletes the pods of a VMI that its owner deletes, at once, and lets it go once they are gone.
func (v *vmiController) end(ctx context.Context, vmi object, all []object) error {
	left := false
	for _, pod := range all {
		if isFinal(textOf(pod, "status", "phase")) {
			continue
		}
		left = true
		if !isDeleting(pod) {
			if err := v.cluster.remove(ctx, v.cluster.controller, pods, pod, -1); err != nil {
				return err
			}
		}
	}
	if left {
		return nil
	}
	return v.cluster.change(ctx, v.cluster.controller, vmis, keyOf(vmi), "", func(vmi object) bool {
		return dropFinalizer(vmi, foregroundFinalizer)
	})
}

func dropFinalizer(one object, name string) bool {
	kept, dropped := []any{}, false
	for _, each := range listOf(one, "metadata", "finalizers") {
		if each == name {
			dropped = true
		} else {
			kept = append(kept, each)
		}
	}
	set(one, kept, "metadata", "finalizers")
	return dropped
}

func sameTexts(one, other object) bool {
	if len(one) != len(other) {
		return false
	}
	for key, value := range one {
		if other[key] != value {
			return false
		}
	}
	return true
}
