// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// operator keeps the workloads of KubeVirt's components as the KubeVirt object says, as virt-operator does.
type operator struct {
	cluster    *cluster
	journal    *journal
	loop       *loop
	components []string
}

var workloadKinds = map[string]schema.GroupVersionResource{
	"DaemonSet":  daemonSets,
	"Deployment": {Group: "apps", Version: "v1", Resource: "deployments"},
}

// run returns once the workloads exist.
func (o *operator) run(ctx context.Context) error {
	err := o.cluster.apply(ctx, schema.GroupVersionResource{Group: "scheduling.k8s.io", Version: "v1", Resource: "priorityclasses"},
		object{"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": object{"name": criticalClass},
			"value": criticalPriority})
	if err != nil {
		return err
	}
	for _, name := range o.components {
		err := o.cluster.apply(ctx, schema.GroupVersionResource{Version: "v1", Resource: "serviceaccounts"},
			object{"apiVersion": "v1", "kind": "ServiceAccount",
				"metadata": object{"name": componentSpecs[name].account, "namespace": kubevirtSpace}})
		if err != nil {
			return err
		}
	}
	if _, err := o.work(ctx, ""); err != nil {
		return err
	}
	o.cluster.onChange(kubevirts, func(object) { o.loop.add("") })
	o.loop.run(ctx, 1, o.work)
	return nil
}

func (o *operator) work(ctx context.Context, _ string) (time.Duration, error) {
	kubevirt := o.cluster.kubevirt()
	for _, name := range o.components {
		workload, err := workloadOf(name, kubevirt)
		if err == nil {
			err = o.cluster.apply(ctx, workloadKinds[componentSpecs[name].kind], workload)
		}
		if err != nil {
			o.journal.tell(happening{Event: "operator-failed", Object: name, Text: err.Error()})
			return 0, err
		}
	}
	if kubevirt == nil {
		return 0, nil
	}
	return 0, o.cluster.change(ctx, o.cluster.admin, kubevirts, keyOf(kubevirt), "status", func(one object) bool {
		generation := numberOf(kubevirt, 0, "metadata", "generation")
		changed := numberOf(one, 0, "status", "observedGeneration") != generation
		set(one, generation, "status", "observedGeneration")
		return changed
	})
}

// apply creates or updates an object with server-side apply.
func (c *cluster) apply(ctx context.Context, kind schema.GroupVersionResource, one object) error {
	space, name := split(keyOf(one))
	_, err := c.admin.Resource(kind).Namespace(space).Apply(ctx, name, &unstructured.Unstructured{Object: one},
		metav1.ApplyOptions{FieldManager: "virt-operator", Force: true})
	return err
}
