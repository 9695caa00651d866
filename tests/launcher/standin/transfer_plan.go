// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
)

var (
	errShareLost  = errors.New("operation failed: migration out job: Failed to save vhost-user-fs back-end state")
	errTargetGone = errors.New("operation failed: migration out job: Lost connection to destination host")
)

// transferPlan is the course of a played migration, after handleLegacyConvergence of KubeVirt's launcher.
type transferPlan struct {
	switchAt time.Duration // when it enters `mode`
	mode     string        // PostCopy or Paused; empty: it stays in pre-copy
	endAt    time.Duration
	failure  error // nil: the guest moves
}

// planTransfer plans a migration whose pre-copy would take so long, under the configuration of its hand-off.
func planTransfer(vmi, numbers object, takes time.Duration) transferPlan {
	const gigabyte = 1_000_000_000
	begun := (memoryKiB(vmi)<<10 + gigabyte - 1) / gigabyte
	timeout := time.Duration(numberOf(numbers, 150, "completionTimeoutPerGiB")*begun) * time.Second
	switch {
	case timeout == 0 || takes <= timeout:
		return transferPlan{endAt: takes}
	case flagOf(numbers, "allowPostCopy"):
		return transferPlan{switchAt: timeout, mode: "PostCopy", endAt: timeout}
	case !flagOf(numbers, "allowWorkloadDisruption"):
		return transferPlan{endAt: timeout, failure: timedOut(timeout)}
	}
	end := min(takes, timeout+pausedCopyTime(vmi, numbers))
	if end > 2*timeout {
		return transferPlan{switchAt: timeout, mode: "Paused", endAt: 2 * timeout, failure: timedOut(2 * timeout)}
	}
	return transferPlan{switchAt: timeout, mode: "Paused", endAt: end}
}

// pausedCopyTime is the time to copy all memory once more at the bandwidth limit, unless an annotation says.
func pausedCopyTime(vmi, numbers object) time.Duration {
	var copying time.Duration
	if limit, err := resource.ParseQuantity(textOf(numbers, "bandwidthPerMigration")); err == nil && limit.Value() > 0 {
		copying = time.Duration(float64(memoryKiB(vmi)<<10) / float64(limit.Value()) * float64(time.Second))
	}
	return secondsOf(vmi, pausedTimeKey, copying)
}

func timedOut(after time.Duration) error {
	return fmt.Errorf("%w: not completed after %.0f seconds", errAborted, after.Seconds())
}
