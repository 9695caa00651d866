// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func (s *scene) command(words ...string) {
	s.Helper()
	if err := s.obey(words); err != nil {
		s.Fatal(err)
	}
}

func (s *scene) handlerPhases(node string) string {
	s.Helper()
	list, err := s.cluster.admin.Resource(pods).Namespace(kubevirtSpace).List(s.ctx,
		metav1.ListOptions{LabelSelector: "kubevirt.io=virt-handler", FieldSelector: "spec.nodeName=" + node})
	if err != nil {
		s.Fatal(err)
	}
	var phases []string
	for _, each := range list.Items {
		ready, _ := conditionOf(each.Object, "Ready")
		phases = append(phases, textOf(each.Object, "status", "phase")+"/"+ready)
	}
	return strings.Join(phases, " ")
}

func (s *scene) launcherOf(name string) *running {
	return s.kubelets.byUID(textOf(s.pod(name), "metadata", "uid"))
}

// order calls the launcher for the VMI of that name, and returns the message of a failure.
func (s *scene) order(mine *running, method, name string) error {
	return mine.calls.order(s.ctx, method, object{"metadata": object{"namespace": s.space, "name": name}})
}

func migrationOf(mine *running) object {
	return objectOf(mine.one.parsedDomain(), "Spec", "Metadata", "KubeVirt", "Migration")
}

func TestWithoutVirtHandlerOnlyTheSocketShutsAGuestDown(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", nil)
	mine := s.launcherOf("vm")
	s.until("virt-handler has a pod", func() bool { return s.handlerPhases(s.source) == "Running/True" })
	s.command("evict-handler", s.source)
	s.until("its pod has failed", func() bool { return s.handlerPhases(s.source) == "Failed/False" })
	s.create(moves, s.space, s.move("vm"))
	s.until("the target is ready", func() bool { return strings.Contains(s.phases("vm"), "TargetReady") })
	s.tell("mark", "vm")
	if err := errors.Join(s.order(mine, "CancelVirtualMachineMigration", "vm"), s.order(mine, "ShutdownVirtualMachine", "other")); err != nil {
		t.Fatal(err)
	}
	time.Sleep(500 * time.Millisecond) // no event follows
	s.expectNone("vm", "acpi", "move-started")
	if err := s.order(mine, "ShutdownVirtualMachine", "vm"); err != nil {
		t.Fatal(err)
	}
	s.expectOrder("vm", "acpi", "guest-stopped")
	if phase := textOf(s.read("vm"), "status", "phase"); phase != "Running" {
		t.Errorf("expected the VMI to stay Running, found %s", phase)
	}
	s.command("stop-handler", s.source)
	s.until("its pod is gone", func() bool { return s.handlerPhases(s.source) == "" })
	s.command("start-handler", s.source)
	s.until("it has a pod again", func() bool { return s.handlerPhases(s.source) == "Running/True" })
	s.until("the VMI has ended", func() bool { return isFinal(textOf(s.read("vm"), "status", "phase")) })
}

func TestACopyFailsWithEitherVirtHandler(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"source", "target"} {
		s := newScene(t)
		s.vmi("vm", "LiveMigrate", "True", object{moveTimeKey: "100"})
		mine, node := s.launcherOf("vm"), map[string]string{"source": s.source, "target": s.target}[end]
		s.create(moves, s.space, s.move("vm"))
		s.expectOrder("vm", "move-started")
		s.command("stop-handler", node)
		s.until("the launcher knows of the failure", func() bool { return flagOf(migrationOf(mine), "Failed") })
		s.command("start-handler", node)
		s.expectOrder("vm", "move-started", "move-failed")
	}
}

// Not parallel: all tests share virt-api.
func TestTheSocketAbortsAndShutsDownWhileVirtAPIIsPaused(t *testing.T) {
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{moveTimeKey: "100", stopsInKey: "-1"})
	mine := s.launcherOf("vm")
	s.create(moves, s.space, s.move("vm"))
	s.expectOrder("vm", "move-started")
	s.command("pause-api")
	defer s.command("resume-api")
	// The call goes on after its caller has given up.
	if _, err := mine.calls.invoke(s.ctx, "ShutdownVirtualMachine", vmiRequest(s.space+"/vm"), time.Second); err == nil {
		t.Fatal("expected the call to block")
	}
	s.expectOrder("vm", "shutdown-blocked")
	if err := s.order(mine, "CancelVirtualMachineMigration", "other"); err != nil || migrationOf(mine)["AbortStatus"] != "Failed" {
		t.Fatalf("expected a failed abort for another name, found %v, %v", err, migrationOf(mine))
	}
	s.expectNone("vm", "acpi")
	if err := s.order(mine, "CancelVirtualMachineMigration", "vm"); err != nil {
		t.Fatal(err)
	}
	s.expectOrder("vm", "shutdown-blocked", "acpi")
	if found := migrationOf(mine); found["AbortStatus"] != "Succeeded" || !flagOf(found, "Failed") {
		t.Errorf("expected an aborted migration, found %v", found)
	}
	s.expectNone("vm", "move-failed")
	s.command("resume-api")
	s.expectOrder("vm", "move-failed")
}

func TestAnOrderNeedsAVMI(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", nil)
	mine := s.launcherOf("vm")
	answer, err := mine.calls.invoke(s.ctx, "ShutdownVirtualMachine", field(nil, 1, field(nil, 1, []byte("{"))), patience)
	if text, _ := textIn(answer); err != nil || string(text) != errNoVMI.Error() {
		t.Errorf("expected a refusal, found %q, %v", text, err)
	}
	if _, err := mine.calls.invoke(s.ctx, "ShutdownVirtualMachine", nil, patience); err == nil {
		t.Error("expected the launcher to crash")
	}
	s.expectOrder("vm", "guest-killed")
	s.expectNone("vm", "acpi")
}

func TestALateReportLosesTheVMIOfADeletedPodAndTheVMReplacesIt(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{reportTimeKey: "8"})
	vm := s.create(vms, s.space, object{"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "metadata": object{"name": "vm"},
		"spec": object{"runStrategy": "Always", "template": object{"spec": object{"domain": object{"devices": object{}}}}}})
	err := s.merge(vmis, "vm", `{"metadata":{"ownerReferences":[{"apiVersion":"kubevirt.io/v1","kind":"VirtualMachine",`+
		`"name":"vm","uid":"`+textOf(vm, "metadata", "uid")+`"}]}}`)
	if err != nil {
		t.Fatal(err)
	}
	s.withHook("vm", "compute", "sleep 3600")
	s.deletePodOf("vm")
	s.create(moves, s.space, s.move("vm"))
	s.expectOrder("vm", "guest-arrived", "pod-missed", "vmi-lost-pod", "guest-killed", "vm-restarted")
	s.expectOrder("vm", "move-orphaned")
	s.expectNone("vm", "moved", "acpi")
	if err := s.merge(vms, "vm", `{"spec":{"runStrategy":"Halted"}}`); err != nil {
		t.Fatal(err)
	}
	s.until("the VM is stopped", func() bool { return s.read("vm") == nil })
}

func TestAnOwnersStopAtTheSwitchGivesNoPowerButton(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{reportTimeKey: "5"})
	s.create(moves, s.space, s.move("vm"))
	s.expectOrder("vm", "guest-arrived")
	if err := s.cluster.remove(s.ctx, s.cluster.admin, vmis, s.read("vm"), -1); err != nil {
		t.Fatal(err)
	}
	s.expectOrder("vm", "move-orphaned", "guest-killed")
	s.expectNone("vm", "moved", "acpi")
	if killed := s.events("vm", "guest-killed")[0]; killed.Node != s.target {
		t.Errorf("expected the guest to die on the target, found %+v", killed)
	}
}

func TestTheKubeletRepeatsARefusedDeletion(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", nil)
	hook := s.api.webhook("keep.example.com", "/other-product", "", "v1", "pods", "DELETE",
		`request.namespace == "`+s.space+`" && (request.dryRun || request.userInfo.username == "system:node:`+s.source+`")`)
	kind := schema.GroupVersionResource{Group: admissionGroup, Version: "v1", Resource: "validatingwebhookconfigurations"}
	made := s.create(kind, "", object{"apiVersion": admissionGroup + "/v1", "kind": "ValidatingWebhookConfiguration",
		"metadata": object{"name": s.space}, "webhooks": []any{hook}})
	s.until("the webhook is in use", func() bool {
		return s.cluster.admin.Resource(pods).Namespace(s.space).Delete(s.ctx, textOf(s.pod("vm"), "metadata", "name"),
			metav1.DeleteOptions{DryRun: []string{"All"}}) != nil
	})
	s.deletePodOf("vm")
	s.until("two deletions have failed", func() bool { return len(s.events("vm", "pod-delete-failed")) >= 2 })
	if phase := textOf(s.pod("vm"), "status", "phase"); phase != "Succeeded" {
		t.Errorf("expected a pod that has ended, found %s", phase)
	}
	if err := s.cluster.remove(s.ctx, s.cluster.admin, kind, made, -1); err != nil {
		t.Fatal(err)
	}
	s.until("the pod is gone", func() bool { return s.pod("vm") == nil })
}

func TestTheKubeVirtObjectChangesItsComponents(t *testing.T) {
	tolerate := object{"nodePlacement": object{"tolerations": []any{object{"operator": "Exists", "effect": "NoExecute"}}}}
	kubevirt := object{"spec": object{"workloads": tolerate, "infra": object{"replicas": int64(1)},
		"customizeComponents": object{"patches": []any{
			object{"resourceType": "Daemonset", "resourceName": "virt-handler", "type": "strategic", "patch": `{"spec":{"template":` +
				`{"spec":{"containers":[{"name":"virt-handler","resources":{"requests":{"ephemeral-storage":"200Mi"}}}]}}}}`},
			object{"resourceType": "Deployment", "resourceName": "*", "type": "json",
				"patch": `[{"op":"replace","path":"/spec/template/spec/priorityClassName","value":"other"}]`}}}}}
	for name, wanted := range map[string]struct {
		storage, memory, class string
		tolerations            int
		replicas               int64
	}{virtHandlerName: {"200Mi", "325Mi", criticalClass, 2, 0}, virtAPIName: {"", "500Mi", "other", 3, 1}} {
		workload, err := workloadOf(name, kubevirt)
		pod := objectOf(workload, "spec", "template", "spec")
		requests := objectOf(findByName(listOf(pod, "containers"), name), "resources", "requests")
		if err != nil || textOf(requests, "ephemeral-storage") != wanted.storage || textOf(requests, "memory") != wanted.memory ||
			pod["priorityClassName"] != wanted.class || len(listOf(pod, "tolerations")) != wanted.tolerations ||
			numberOf(workload, 0, "spec", "replicas") != wanted.replicas {
			t.Errorf("expected %+v, found %v, %v", wanted, workload, err)
		}
	}
}
