// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// addControlPlanePods gives virt-api and virt-controller one running pod object each, for simulated kubelets.
// Their node has no Node object, so they take no room on a test's nodes.
func addControlPlanePods(ctx context.Context, c *cluster) error {
	for _, name := range []string{virtAPIName, virtControllerName} {
		account := componentSpecs[name].account
		err := c.apply(ctx, schema.GroupVersionResource{Version: "v1", Resource: "serviceaccounts"},
			object{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": object{"name": account, "namespace": kubevirtSpace}})
		if err != nil {
			return err
		}
		pod := object{"apiVersion": "v1", "kind": "Pod",
			"metadata": object{"name": name, "namespace": kubevirtSpace, "labels": object{"kubevirt.io": name}},
			"spec": object{"nodeName": "control-plane", "priorityClassName": criticalClass, "serviceAccountName": account,
				"containers": []any{container(name, "/usr/bin/"+name)}}}
		if err := c.apply(ctx, pods, pod); err != nil {
			return err
		}
		err = c.change(ctx, c.admin, pods, keyOf(pod), "status", func(live object) bool { return setHandlerStatus(live, true) })
		if err != nil {
			return err
		}
	}
	return nil
}
