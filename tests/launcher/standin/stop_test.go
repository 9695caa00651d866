// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// touch changes the VMI, which wakes the controllers.
func (s *scene) touch(name string) {
	s.Helper()
	time.Sleep(100 * time.Millisecond)
	if err := s.merge(vmis, name, fmt.Sprintf(`{"metadata":{"annotations":{"touched":"%d"}}}`, time.Now().UnixNano())); err != nil {
		s.Fatal(err)
	}
}

// withHook gives a running container a preStop hook, as a webhook would have at its creation.
func (s *scene) withHook(name, container, script string) *running {
	mine := s.kubelets.byUID(textOf(s.pod(name), "metadata", "uid"))
	mine.pod = copied(mine.pod)
	set(findByName(listOf(mine.pod, "spec", "containers"), container), []any{"/bin/bash", "-c", script},
		"lifecycle", "preStop", "exec", "command")
	return mine
}

func (s *scene) expectOrder(name string, wanted ...string) {
	s.Helper()
	s.until(wanted[len(wanted)-1], func() bool { return len(s.events(name, wanted[len(wanted)-1])) > 0 })
	var found []string
	for _, one := range s.events(name, wanted...) {
		if !slices.Contains(found, one.Event) {
			found = append(found, one.Event)
		}
	}
	if !slices.Equal(found, wanted) {
		s.Errorf("expected %v, found %v", wanted, found)
	}
}

func (s *scene) expectNone(name string, kinds ...string) {
	s.Helper()
	if found := s.events(name, kinds...); len(found) > 0 {
		s.Errorf("expected none of %v, found %+v", kinds, found)
	}
}

func (s *scene) deletePodOf(name string) {
	s.Helper()
	if err := s.cluster.remove(s.ctx, s.cluster.admin, pods, s.pod(name), -1); err != nil {
		s.Fatal(err)
	}
}

func TestAHookSeesItsVolumesAndHoldsSigterm(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", nil)
	mine := s.withHook("vm", "compute",
		"touch /var/run/kubevirt/sockets/began; until [ -e /var/run/kubevirt-private/go ]; do sleep 0.05; done")
	volumes := filepath.Join(mine.one.folder, emptyDirFolder)
	s.deletePodOf("vm")
	s.until("the hook runs", func() bool { _, err := os.Stat(volumes + "/sockets/began"); return err == nil })
	s.until("the VMI is not ready", func() bool { _, why := conditionOf(s.read("vm"), "Ready"); return why == "PodTerminating" })
	s.expectNone("vm", "sigterm", "mark")
	if err := os.WriteFile(volumes+"/private/go", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.expectOrder("vm", "prestop-started", "prestop-ended", "sigterm", "mark", "acpi", "guest-stopped")
}

func TestAHookSpendsTheGraceOfAnEvictionAndDiesWithItsContainer(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{stopsInKey: "-1"})
	s.kubelets.evict(s.withHook("vm", "compute", "sleep 3600"), time.Second)
	s.expectOrder("vm", "prestop-started", "sigterm", "guest-killed", "prestop-ended")
	s.until("the kubelet's Events are there", func() bool {
		list, err := s.cluster.admin.Resource(events).Namespace(s.space).List(s.ctx,
			metav1.ListOptions{FieldSelector: "involvedObject.kind=Pod"})
		var reasons []string
		for at := 0; err == nil && at < len(list.Items); at++ {
			reasons = append(reasons, textOf(list.Items[at].Object, "reason"))
		}
		slices.Sort(reasons)
		return strings.Join(reasons, " ") == "Evicted FailedPreStopHook Killing"
	})
}

func TestAShareMustOutliveTheMigration(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	for name, end := range map[string]string{"held": "moved", "lost": "move-failed"} {
		s.vmi(name, "LiveMigrate", "True", nil, "data")
		s.withHook(name, "compute", "sleep 3600")
		if name == "held" {
			s.withHook(name, "virtiofs-data", "test -d "+virtiofsFolder+" && sleep 3600")
		}
		s.deletePodOf(name)
		s.create(moves, s.space, s.move(name))
		s.expectOrder(name, "prestop-started", end)
	}
	s.expectOrder("held", "moved", "launcher-ended")
}

func TestAFailedTargetBlocksTheNextEvacuationUntilSomethingChanges(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{failKey: "run", moveTimeKey: "0.1"})
	s.evictPodOf("vm")
	s.expectOrder("vm", "move-failed", "launcher-ended")
	time.Sleep(time.Second) // no event follows
	if made := s.events("vm", "evacuation-created"); len(made) != 1 {
		t.Fatalf("expected one evacuation, found %+v", made)
	}
	s.touch("vm")
	s.until("the next one is made", func() bool { return len(s.events("vm", "evacuation-created")) == 2 })
}

func TestAVMIThatIsDeletedWhileItMovesGetsNoShutdown(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{moveTimeKey: "100"})
	move := s.create(moves, s.space, s.move("vm"))
	s.until("it runs", func() bool { return strings.Contains(s.phases("vm"), "Running") })
	if err := errors.Join(s.cluster.remove(s.ctx, s.cluster.admin, vmis, s.read("vm"), -1),
		s.cluster.remove(s.ctx, s.cluster.admin, moves, move, -1)); err != nil {
		t.Fatal(err)
	}
	s.expectOrder("vm", "shutdown-blocked", "guest-killed")
	s.expectNone("vm", "acpi")
}

func TestTheCompletionTimeout(t *testing.T) {
	vmi := object{"spec": object{"domain": object{"memory": object{"guest": "128Mi"}}}}
	for _, each := range []struct {
		allow, bandwidth, mode string
		end                    time.Duration
		aborted                bool
	}{
		{"", "8Mi", "", 10, true},
		{"allowPostCopy", "8Mi", "PostCopy", 10, false},
		{"allowWorkloadDisruption", "16Mi", "Paused", 18, false},
		{"allowWorkloadDisruption", "8Mi", "Paused", 20, true},
	} {
		numbers := object{each.allow: true, "bandwidthPerMigration": each.bandwidth, "completionTimeoutPerGiB": int64(10)}
		plan := planTransfer(vmi, numbers, time.Hour)
		if plan.mode != each.mode || plan.endAt != each.end*time.Second || errors.Is(plan.failure, errAborted) != each.aborted {
			t.Errorf("expected %+v, found %+v", each, plan)
		}
	}
}

func TestTheDirtyRateIsThePreviousMeasurement(t *testing.T) {
	g := &guest{}
	g.meter.measure = g.dirtyRate
	stats := func() object {
		found := object{}
		_ = json.Unmarshal([]byte(g.stats()), &found)
		return objectOf(found, "DirtyRate")
	}
	g.dirtyMiB = 1500
	if flagOf(stats(), "MegabytesPerSecondSet") {
		t.Error("expected no rate before a measurement")
	}
	if _, err := g.meter.call(); err == nil {
		t.Error("expected the first call to fail")
	}
	g.dirtyMiB = 0
	if found := stats(); numberOf(found, 0, "MegabytesPerSecond") != 1500 || numberOf(found, 0, "CalcStartTime") == 0 {
		t.Errorf("expected the last measurement with its time, found %v", found)
	}
	for _, wanted := range []int64{1500, 0} {
		if rate, err := g.meter.call(); rate != wanted || err != nil {
			t.Errorf("expected %d, found %d, %v", wanted, rate, err)
		}
	}
}

func TestNoHookIsCalledWithoutTheGate(t *testing.T) {
	s := newScene(t)
	setGates := func(gates ...any) {
		_ = s.cluster.change(s.ctx, s.cluster.admin, kubevirts, "kubevirt/kubevirt", "", func(one object) bool {
			set(one, gates, "spec", "configuration", "developerConfiguration", "featureGates")
			return true
		})
		s.until("the cache has the gates", func() bool { return s.cluster.callsNodeHooks() == (gates[0] == "Plugins") })
	}
	s.plugin("PreVMStop", s.here(), veto)
	setGates("Other")
	defer setGates("Plugins")
	s.vmi("vm", "LiveMigrate", "True", nil)
	s.tell("mark", "vm")
	s.expectOrder("vm", "mark", "guest-stopped")
	s.expectNone("vm", "hook")
}

func TestKubeVirt16HasNoCancel(t *testing.T) {
	s := newScene(t)
	if err := s.cluster.playVersion(s.ctx, "v1.6.0"); err != nil {
		t.Fatal(err)
	}
	defer s.cluster.minor.Store(0)
	s.vmi("vm", "External", "True", nil)
	s.evictPodOf("vm")
	if code := s.cancel("vm", `{"evacuationNodeName":"`+s.source+`"}`, ""); code != 404 {
		t.Errorf("expected 404, found %d", code)
	}
	s.until("the version is shown", func() bool {
		return textOf(s.cluster.cached(kubevirts, "kubevirt/kubevirt"), "status", "observedKubeVirtVersion") == "v1.6.0"
	})
}
