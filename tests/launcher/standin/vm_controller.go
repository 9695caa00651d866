// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// vmController replaces the VMI of a VirtualMachine when it has ended, and deletes it when the VM is halted.
// It starts no first VMI: a test creates that one, with the VM as its owner.
type vmController struct {
	cluster *cluster
	journal *journal
	loop    *loop
	last    map[string]object // the latest VMI of each VM; used by the one worker
}

func (v *vmController) run(ctx context.Context) {
	v.cluster.onChange(vms, func(vm object) { v.loop.add(keyOf(vm)) })
	v.cluster.onChange(vmis, func(vmi object) { v.loop.add(keyOf(vmi)) })
	v.loop.run(ctx, 1, v.work)
}

func isOwnedBy(one, owner object) bool {
	for _, each := range listOf(one, "metadata", "ownerReferences") {
		if textOf(each.(object), "uid") == textOf(owner, "metadata", "uid") {
			return true
		}
	}
	return false
}

// restarts reports whether the VM wants another VMI after one that ended in this phase.
func restarts(vm object, phase string) bool {
	strategy := textOf(vm, "spec", "runStrategy")
	return strategy == "Always" || flagOf(vm, "spec", "running") || strategy == "RerunOnFailure" && phase == "Failed"
}

func (v *vmController) work(ctx context.Context, key string) (time.Duration, error) {
	vm := v.cluster.cached(vms, key)
	if vm == nil || isDeleting(vm) {
		delete(v.last, key)
		return 0, nil
	}
	vmi, err := v.cluster.live(ctx, vmis, key)
	if err != nil {
		return 0, err
	}
	if vmi == nil {
		if last := v.last[key]; isOwnedBy(last, vm) && restarts(vm, textOf(last, "status", "phase")) {
			return v.replace(ctx, last)
		}
		return 0, nil
	}
	if !isOwnedBy(vmi, vm) {
		return 0, nil
	}
	v.last[key] = vmi
	phase := textOf(vmi, "status", "phase")
	if !isDeleting(vmi) && (textOf(vm, "spec", "runStrategy") == "Halted" || isFinal(phase) && restarts(vm, phase)) {
		return 0, v.cluster.remove(ctx, v.cluster.controller, vmis, vmi, -1)
	}
	return 0, nil
}

// replace removes what is left of a VMI, and creates one like it on a node that takes VMs.
func (v *vmController) replace(ctx context.Context, last object) (time.Duration, error) {
	if err := v.removeRemains(ctx, last); err != nil {
		return 0, err
	}
	node := v.freeNode(last)
	if node == "" {
		return time.Second, nil
	}
	metadata := object{}
	for _, key := range []string{"name", "namespace", "labels", "annotations", "ownerReferences"} {
		metadata[key] = objectOf(last, "metadata")[key]
	}
	next := copied(object{"apiVersion": last["apiVersion"], "kind": last["kind"], "metadata": metadata, "spec": last["spec"],
		"status": object{"phase": "Running", "nodeName": node}})
	remove(next, "metadata", "labels", nodeNameKey)
	remove(next, "metadata", "labels", targetNodeKey)
	if migratable, reason := conditionOf(last, "LiveMigratable"); migratable != "" {
		setCondition(next, "LiveMigratable", migratable, reason, "")
	}
	_, err := v.cluster.controller.Resource(vmis).Namespace(textOf(last, "metadata", "namespace")).Create(ctx,
		&unstructured.Unstructured{Object: next}, metav1.CreateOptions{})
	if err == nil {
		v.journal.tell(happening{Event: "vm-restarted", VMI: keyOf(last), Node: node})
	}
	return 0, err
}

func (v *vmController) removeRemains(ctx context.Context, vmi object) error {
	for _, move := range v.cluster.all(moves) {
		if space, _ := split(keyOf(move)); space+"/"+textOf(move, "spec", "vmiName") == keyOf(vmi) {
			if err := v.cluster.remove(ctx, v.cluster.controller, moves, move, -1); err != nil {
				return err
			}
		}
	}
	for _, pod := range v.cluster.all(pods) {
		if isOwnedBy(pod, vmi) {
			if err := v.cluster.remove(ctx, v.cluster.controller, pods, pod, -1); err != nil {
				return err
			}
		}
	}
	return nil
}

// freeNode is the first node, by name, that is schedulable and has the VMI's labels; empty if there is none.
func (v *vmController) freeNode(vmi object) string {
	best := ""
	for _, node := range v.cluster.all(nodes) {
		fits := labelOf(node, "kubevirt.io/schedulable") == "true" && !flagOf(node, "spec", "unschedulable")
		for key, value := range objectOf(vmi, "spec", "nodeSelector") {
			fits = fits && labelOf(node, key) == value
		}
		for _, each := range listOf(node, "spec", "taints") {
			// A simulated node keeps the taint that admission gives to every new node.
			fits = fits && textOf(each.(object), "key") == "node.kubernetes.io/not-ready"
		}
		if name := textOf(node, "metadata", "name"); fits && (best == "" || name < best) {
			best = name
		}
	}
	return best
}
