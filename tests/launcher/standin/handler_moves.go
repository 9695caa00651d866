// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// moveTimes say how long the parts of a migration take, where nothing real does them.
type moveTimes struct {
	schedule, prepare, run   time.Duration
	failedTarget, sourceExit time.Duration // that a launcher lives on without a guest
	report                   time.Duration // from the switch until the target writes the new node
	command                  string        // NAMESPACE/NAME SOURCE TARGET; exit code 0: the guest runs on the target
}

var (
	errAborted   = errors.New("the migration was aborted")
	errDraining  = errors.New("unable to process new migration connections during virt-handler shutdown")
	errProxyLost = errors.New("operation failed: migration out job: Unable to write to socket: Broken pipe")
)

// workOnMove does this node's part of a migration that was handed off.
func (h *handler) workOnMove(ctx context.Context, key string) (time.Duration, error) {
	vmi := h.cluster.cached(vmis, key)
	state := objectOf(vmi, "status", "migrationState")
	if flagOf(state, "failed") && textOf(state, "targetNode") == h.node {
		h.abandonTarget(vmi)
	}
	// Neither end of a migration looks at a VMI under deletion: nothing begins, and no abort is passed on.
	if state == nil || textOf(state, "endTimestamp") != "" || isDeleting(vmi) {
		return 0, nil
	}
	begun := textOf(state, "startTimestamp") != ""
	switch {
	case textOf(state, "targetNode") == h.node && textOf(state, "targetNodeAddress") == "":
		return h.prepare(ctx, vmi)
	case textOf(state, "sourceNode") != h.node:
	case !begun && textOf(state, "targetNodeAddress") != "":
		return 0, h.begin(ctx, vmi)
	case begun && flagOf(state, "abortRequested"):
		if launcher := h.source(vmi); launcher != nil {
			_ = launcher.one.guest.cancelMigration(launcher.one, true)
		}
	}
	return 0, nil
}

// target is the launcher that the VMI's last migration leads to; nil if it has ended.
func (h *handler) target(vmi object) *running {
	state := objectOf(vmi, "status", "migrationState")
	for _, each := range h.kubelets.of(textOf(state, "targetNode"), textOf(vmi, "metadata", "uid")) {
		if _, name := split(each.key); name == textOf(state, "targetPod") {
			return each
		}
	}
	return nil
}

// abandonTarget: the target of a failed migration loses its domain, and its pod lives on for a while.
func (h *handler) abandonTarget(vmi object) {
	if target := h.target(vmi); target != nil && !target.arrived.Load() {
		target.one.guest.exitAfter(target.one, h.times.failedTarget)
		target.one.say("")
	}
}

// prepare makes the target ready: its launcher waits for the guest.
func (h *handler) prepare(ctx context.Context, vmi object) (time.Duration, error) {
	if annotationOf(vmi, failKey) == "prepare" {
		return 0, nil // it never answers
	}
	target := h.target(vmi)
	if target == nil {
		return 0, fmt.Errorf("expected the target launcher of %s on %s", keyOf(vmi), h.node)
	}
	if h.draining.Load() {
		return 0, errDraining
	}
	if target.one.text() == "" { // not prepared by an earlier attempt
		time.Sleep(h.times.prepare) // one of five workers, as there
		domain, err := h.kubelets.domainOf(vmi)
		if err != nil {
			return 0, err
		}
		target.one.say(domain)
		if err := target.one.setStatus("Paused", "Migration"); err != nil {
			return 0, err
		}
	}
	return 0, h.changeMove(ctx, vmi, func(vmi, state object) {
		state["targetNodeAddress"] = "127.0.0.1"
		state["targetNodeDomainDetected"] = true
		state["targetNodeDomainReadyTimestamp"] = now()
	})
}

// begin starts the transfer.
func (h *handler) begin(ctx context.Context, vmi object) error {
	uid := textOf(vmi, "status", "migrationState", "migrationUid")
	h.lock.Lock()
	begun := h.going[uid]
	h.lock.Unlock()
	launcher := h.source(vmi)
	switch {
	case begun:
		return nil
	case h.draining.Load():
		return errDraining
	case launcher == nil || launcher.one.guest.isOff():
		h.abandonTarget(vmi)
		return h.reportFailure(ctx, vmi, errGuestGone)
	}
	if err := h.hooks.call(ctx, "PreMigrationSource", vmi); err != nil {
		return err
	}
	moving, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	launcher.one.guest.onAbort(cancel)
	err := launcher.one.change(func(domain object) {
		kubevirtOf(domain)["Migration"] = object{"UID": uid, "StartTimestamp": now(), "EndTimestamp": nil,
			"Failed": false, "FailureReason": "", "AbortStatus": "", "Mode": ""}
	})
	if err != nil {
		cancel(err)
		return err
	}
	h.lock.Lock()
	h.going[uid] = true
	h.lock.Unlock()
	takes := secondsOf(vmi, moveTimeKey, h.times.run)
	launcher.one.guest.moves(takes)
	go h.transfer(moving, cancel, copied(vmi), launcher, takes)
	return nil
}

// transfer runs until the guest is on the other side, or not, and the VMI says so. The launchers need both
// virt-handlers as proxies, but not the API server.
func (h *handler) transfer(ctx context.Context, cancel context.CancelCauseFunc, vmi object, launcher *running,
	takes time.Duration) {
	peer := h.peers[textOf(vmi, "status", "migrationState", "targetNode")]
	for _, end := range []*handler{h, peer} {
		defer context.AfterFunc(end.service.current(), func() { cancel(errProxyLost) })()
	}
	started := make(chan struct{})
	go func() {
		defer close(started)
		h.service.persist(func(ctx context.Context) error {
			if launcher.departed.Load() && (launcher.one.text() == "" || h.source(vmi) == nil) {
				return nil // the start time went with the domain
			}
			return h.reportStart(ctx, vmi)
		})
		h.journal.tell(happening{Event: "move-started", VMI: keyOf(vmi), Node: h.node, Object: peer.node})
	}()
	err := h.carry(ctx, vmi, launcher, takes)
	if err == nil && annotationOf(vmi, failKey) == "run" {
		err = errors.New("internal error: qemu unexpectedly closed the monitor")
	}
	if err != nil {
		h.stay(vmi, launcher, err)
		<-started
		h.service.persist(func(ctx context.Context) error { return h.reportFailure(ctx, vmi, err) })
		return
	}
	h.leave(vmi, launcher)
	time.Sleep(secondsOf(vmi, reportTimeKey, h.times.report))
	if h.service.runs() {
		<-started
	}
	peer.service.persist(func(ctx context.Context) error { return peer.reportArrival(ctx, vmi) })
	h.removeDomain(launcher)
	h.touch(keyOf(vmi))
}

func (h *handler) reportStart(ctx context.Context, vmi object) error {
	return h.changeMove(ctx, vmi, func(_, state object) {
		state["startTimestamp"] = now()
		if textOf(state, "mode") == "" {
			state["mode"] = "PreCopy"
		}
	})
}

func (h *handler) carry(ctx context.Context, vmi object, launcher *running, takes time.Duration) error {
	if h.times.command != "" {
		return h.carryBy(ctx, vmi)
	}
	numbers := objectOf(vmi, "status", "migrationState", "migrationConfiguration")
	plan := planTransfer(vmi, numbers, takes)
	watch := time.NewTicker(20 * time.Millisecond)
	defer watch.Stop()
	for begun := time.Now(); ; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-watch.C:
		}
		switch elapsed := time.Since(begun); {
		case launcher.one.guest.isOff():
			return errGuestGone
		case launcher.shareLost.Load():
			return errShareLost
		case h.target(vmi) == nil:
			return errTargetGone
		case plan.mode != "" && elapsed >= plan.switchAt:
			h.switchMode(ctx, vmi, launcher, plan.mode)
			plan.mode = ""
		case elapsed >= plan.endAt:
			return plan.failure
		}
	}
}

// switchMode pauses the guest or switches to post-copy.
func (h *handler) switchMode(ctx context.Context, vmi object, launcher *running, mode string) {
	_ = launcher.one.change(func(domain object) {
		set(kubevirtOf(domain), mode, "Migration", "Mode")
		domain["Status"] = object{"Status": "Paused", "Reason": map[string]string{"Paused": "User", "PostCopy": "Postcopy"}[mode]}
	})
	_ = h.changeMove(ctx, vmi, func(_, state object) { state["mode"] = mode })
	h.journal.tell(happening{Event: "move-switched", VMI: keyOf(vmi), Node: h.node, Text: mode})
}

// carryBy leaves it to a command, which ends early by itself when the guest is gone. To abort it is terminated:
// it tells by how it ends whether the guest had moved before.
func (h *handler) carryBy(ctx context.Context, vmi object) error {
	state := objectOf(vmi, "status", "migrationState")
	command := exec.CommandContext(ctx, h.times.command, keyOf(vmi), textOf(state, "sourceNode"),
		textOf(state, "targetNode"))
	command.Stdout, command.Stderr = os.Stderr, os.Stderr
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	err := command.Run()
	if command.ProcessState != nil && command.ProcessState.Success() {
		return nil
	}
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

// leave is the switch: the guest runs on the target from now on.
func (h *handler) leave(vmi object, launcher *running) {
	if target := h.target(vmi); target != nil {
		target.arrived.Store(true)
		_ = target.one.setStatus("Running", "Unknown")
		launcher.one.guest.continueShutdown(target.one)
	}
	g := &launcher.one.guest
	launcher.departed.Store(true)
	g.left(launcher.one)
	h.journal.tell(happening{Event: "guest-arrived", VMI: keyOf(vmi), Node: textOf(vmi, "status", "migrationState", "targetNode")})
	g.exitAfter(launcher.one, max(h.times.sourceExit, 100*time.Millisecond))
	g.later(time.Second, func() { h.removeDomain(launcher) }) // the source does not wait for the target's report
}

func (h *handler) removeDomain(launcher *running) {
	if h.service.runs() && launcher.one.text() != "" {
		launcher.one.guest.undefine(launcher.one)
	}
}

// reportArrival is the target's part. It does not take over a VMI that has failed or is being deleted, so nobody
// in KubeVirt shuts that guest down.
func (h *handler) reportArrival(ctx context.Context, vmi object) error {
	uid, event := textOf(vmi, "status", "migrationState", "migrationUid"), ""
	err := h.cluster.change(ctx, h.cluster.handler, vmis, keyOf(vmi), "", func(vmi object) bool {
		state := objectOf(vmi, "status", "migrationState")
		if event = ""; textOf(state, "migrationUid") != uid {
			return false
		}
		if textOf(vmi, "status", "nodeName") == h.node { // a write that timed out was stored
			event = "moved"
			return false
		}
		if isDeleting(vmi) || isFinal(textOf(vmi, "status", "phase")) || textOf(state, "endTimestamp") != "" {
			return false
		}
		event = "moved"
		if textOf(state, "startTimestamp") == "" {
			state["startTimestamp"] = now()
		}
		state["endTimestamp"] = now()
		state["completed"] = true
		set(vmi, h.node, "status", "nodeName")
		set(vmi, h.node, "metadata", "labels", nodeNameKey)
		remove(vmi, "metadata", "labels", targetNodeKey)
		remove(vmi, "metadata", "labels", "kubevirt.io/outdatedLauncherImage")
		remove(vmi, "metadata", "annotations", "kubevirt.io/eviction-source")
		remove(vmi, "status", "evacuationNodeName")
		return true
	})
	if err == nil {
		h.journal.tell(happening{Event: cmp.Or(event, "move-orphaned"), VMI: keyOf(vmi), Node: h.node})
	}
	return err
}

// stay is a failure as the launchers see it: the guest stays, or what is left of it.
func (h *handler) stay(vmi object, launcher *running, why error) {
	_ = launcher.one.change(func(domain object) {
		if move, is := kubevirtOf(domain)["Migration"].(object); is {
			move["EndTimestamp"], move["Failed"], move["FailureReason"] = now(), true, why.Error()
			if errors.Is(why, errAborted) {
				move["AbortStatus"] = "Succeeded"
			}
		}
		if textOf(domain, "Status", "Status") == "Paused" {
			domain["Status"] = object{"Status": "Running", "Reason": "Unknown"}
		}
	})
	launcher.one.guest.moves(0)
	h.abandonTarget(vmi)
}

func (h *handler) reportFailure(ctx context.Context, vmi object, why error) error {
	err := h.changeMove(ctx, vmi, func(vmi, state object) {
		state["endTimestamp"] = now()
		state["completed"], state["failed"] = true, true
		state["failureReason"] = why.Error()
		if errors.Is(why, errAborted) {
			state["abortStatus"] = "Succeeded"
		}
	})
	if err != nil {
		return err
	}
	h.journal.tell(happening{Event: "move-failed", VMI: keyOf(vmi), Node: h.node, Text: why.Error()})
	h.touch(keyOf(vmi))
	return nil
}

// changeMove changes a VMI while it is in this migration and that has not ended.
func (h *handler) changeMove(ctx context.Context, vmi object, how func(vmi, state object)) error {
	uid := textOf(vmi, "status", "migrationState", "migrationUid")
	return h.cluster.change(ctx, h.cluster.handler, vmis, keyOf(vmi), "", func(vmi object) bool {
		state := objectOf(vmi, "status", "migrationState")
		if textOf(state, "migrationUid") != uid || textOf(state, "endTimestamp") != "" {
			return false
		}
		how(vmi, state)
		return true
	})
}
