// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const templateKey = "pod-template-generation"

// handlerPods keeps a virt-handler pod object on each node with a simulated kubelet. It stands for the DaemonSet
// controller and for the kubelet.
type handlerPods struct {
	cluster  *cluster
	loop     *loop
	handlers map[string]*handler

	lock    sync.Mutex      // held while a node's pods are written
	evicted map[string]bool // by node: a stopped virt-handler leaves a Failed pod
}

// run returns once the present nodes have their pods.
func (p *handlerPods) run(ctx context.Context) error {
	for node := range p.handlers {
		if _, err := p.work(ctx, node); err != nil {
			return err
		}
	}
	p.cluster.onChange(nodes, func(node object) { p.loop.add(textOf(node, "metadata", "name")) })
	p.cluster.onChange(componentPods, func(pod object) { p.loop.add(textOf(pod, "spec", "nodeName")) })
	p.cluster.onChange(daemonSets, func(object) {
		for node := range p.handlers {
			p.loop.add(node)
		}
	})
	p.loop.run(ctx, 1, p.work)
	return nil
}

// set starts or stops a node's virt-handler. If the API server does not answer, the pod follows later.
func (p *handlerPods) set(node string, runs, evicted bool) error {
	one := p.handlers[node]
	if one == nil {
		return fmt.Errorf("expected a node with a folder, found %q", node)
	}
	p.lock.Lock()
	p.evicted[node] = evicted
	one.setRunning(runs)
	p.lock.Unlock()
	if _, err := p.work(context.Background(), node); err != nil {
		p.loop.add(node)
	}
	return nil
}

func (p *handlerPods) work(ctx context.Context, node string) (time.Duration, error) {
	if p.handlers[node] == nil || p.cluster.cached(nodes, node) == nil {
		return 0, nil
	}
	p.lock.Lock()
	defer p.lock.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	daemonSet, err := p.cluster.live(ctx, daemonSets, kubevirtSpace+"/"+virtHandlerName)
	if err != nil || daemonSet == nil {
		return 0, err
	}
	list, err := p.cluster.admin.Resource(pods).Namespace(kubevirtSpace).List(ctx, metav1.ListOptions{
		LabelSelector: "kubevirt.io=" + virtHandlerName, FieldSelector: "spec.nodeName=" + node})
	if err != nil {
		return 0, err
	}
	wanted, runs := handlerPod(daemonSet, node), p.handlers[node].service.runs()
	var kept object
	var others []object
	for _, each := range list.Items {
		pod := each.Object
		current := labelOf(pod, templateKey) == labelOf(wanted, templateKey) && textOf(pod, "status", "phase") != "Failed"
		if kept == nil && !isDeleting(pod) && (runs && current || !runs && p.evicted[node]) {
			kept = pod
		} else {
			others = append(others, pod)
		}
	}
	if kept == nil && runs {
		made, err := p.cluster.admin.Resource(pods).Namespace(kubevirtSpace).Create(ctx,
			&unstructured.Unstructured{Object: wanted}, metav1.CreateOptions{})
		if err != nil {
			return 0, err
		}
		kept = made.Object
	}
	if kept != nil {
		err = p.cluster.change(ctx, p.cluster.admin, pods, keyOf(kept), "status", func(pod object) bool {
			return setHandlerStatus(pod, runs)
		})
	}
	for at := 0; err == nil && at < len(others); at++ {
		err = p.cluster.remove(ctx, p.cluster.admin, pods, others[at], 0)
	}
	return 0, err
}

// handlerPod is what the DaemonSet controller makes of the template.
func handlerPod(daemonSet object, node string) object {
	pod := copied(objectOf(daemonSet, "spec", "template"))
	pod["apiVersion"], pod["kind"] = "v1", "Pod"
	set(pod, virtHandlerName+"-", "metadata", "generateName")
	set(pod, fmt.Sprint(numberOf(daemonSet, 1, "metadata", "generation")), "metadata", "labels", templateKey)
	set(pod, []any{object{"apiVersion": "apps/v1", "kind": "DaemonSet", "name": virtHandlerName,
		"uid": textOf(daemonSet, "metadata", "uid"), "controller": true}}, "metadata", "ownerReferences")
	set(pod, node, "spec", "nodeName")
	tolerations := listOf(pod, "spec", "tolerations")
	for _, each := range [][2]string{{"not-ready", "NoExecute"}, {"unreachable", "NoExecute"}, {"disk-pressure", "NoSchedule"},
		{"memory-pressure", "NoSchedule"}, {"pid-pressure", "NoSchedule"}, {"unschedulable", "NoSchedule"}} {
		tolerations = append(tolerations, object{"key": "node.kubernetes.io/" + each[0], "operator": "Exists", "effect": each[1]})
	}
	set(pod, tolerations, "spec", "tolerations")
	return pod
}

func setHandlerStatus(pod object, runs bool) bool {
	if !runs {
		set(pod, "Failed", "status", "phase")
		set(pod, "Evicted", "status", "reason")
		set(pod, "The node was low on resource: ephemeral-storage. ", "status", "message")
		remove(pod, "status", "containerStatuses")
		return setCondition(pod, "Ready", "False", "PodFailed", "")
	}
	set(pod, "Running", "status", "phase")
	set(pod, runningContainers(pod), "status", "containerStatuses")
	return setCondition(pod, "Ready", "True", "", "")
}
