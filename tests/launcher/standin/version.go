// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
)

// playVersion makes the stand-in behave as a release such as v1.6.0, and shows it in the KubeVirt object.
func (c *cluster) playVersion(ctx context.Context, version string) error {
	var minor int64
	if _, err := fmt.Sscanf(version, "v1.%d.", &minor); err != nil {
		return fmt.Errorf("expected a version such as v1.6.0, found %q", version)
	}
	c.minor.Store(minor)
	for _, one := range c.all(kubevirts) {
		err := c.change(ctx, c.admin, kubevirts, keyOf(one), "status", func(one object) bool {
			set(one, "Deployed", "status", "phase")
			set(one, version, "status", "observedKubeVirtVersion")
			set(one, version, "status", "targetKubeVirtVersion")
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// hasRenamedHook reports whether PreVMStop is OnVMStop, and conditions have Go's field names.
func (c *cluster) hasRenamedHook() bool {
	return c.minor.Load() >= 10
}

// isAtLeast reports whether the played release is 1.MINOR or later.
func (c *cluster) isAtLeast(minor int64) bool {
	played := c.minor.Load()
	return played == 0 || played >= minor
}

func (c *cluster) callsNodeHooks() bool {
	gates := listOf(c.configuration(), "developerConfiguration", "featureGates")
	return c.isAtLeast(9) && slices.Contains(gates, any("Plugins"))
}
