// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net"
	"path/filepath"
	"testing"
	"time"
)

const virshPrelude = `set -e
test -S /var/run/libvirt/virtqemud-sock
v() { virsh -q -c 'qemu+unix:///system?socket=/var/run/libvirt/virtqemud-sock' "$@"; }
d=$(v list --uuid)
`

func TestAHooksShutdownWaitsForItsAbort(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{moveTimeKey: "100"})
	mine := s.withHook("vm", "compute", virshPrelude+`[[ $(v domstate --reason $d) = running* ]]
		[[ $(v domjobinfo $d) =~ elapsed:\ *[0-9]+ ]]
		v shutdown $d
		sleep 3600`)
	s.create(moves, s.space, s.move("vm"))
	s.expectOrder("vm", "move-started")
	s.deletePodOf("vm")
	s.expectOrder("vm", "shutdown-blocked")
	if mine.one.guest.abortJob(object{"Status": object{"Status": "Paused", "Reason": "Postcopy"}}) == nil {
		t.Error("expected no abort in post-copy")
	}
	s.expectNone("vm", "acpi")
	if _, err := mine.one.virshCommand("domjobabort " + mine.vmiUID); err != nil {
		t.Fatal(err)
	}
	s.expectOrder("vm", "acpi", "guest-stopped")
	s.expectNone("vm", "sigterm", "guest-arrived")
}

func TestAGuestFinishesItsShutdownOnTheTarget(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.vmi("vm", "LiveMigrate", "True", object{stopsInKey: "15"})
	s.withHook("vm", "compute", virshPrelude+"v domjobabort $d || v shutdown $d; sleep 3600")
	s.deletePodOf("vm")
	s.expectOrder("vm", "acpi")
	s.create(moves, s.space, s.move("vm"))
	s.expectOrder("vm", "guest-arrived", "guest-stopped")
}

func TestVirshConnectsOnlyToTheStandin(t *testing.T) {
	path := filepath.Join(t.TempDir(), libvirtSocket)
	other, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	failed := make(chan error, 1)
	go func() {
		failed <- runVirsh([]string{"-c", "qemu+unix:///system?socket=" + path, "list", "--uuid"})
		_ = other.SetDeadline(time.Now())
	}()
	if _, err := other.Accept(); err == nil || <-failed == nil {
		t.Error("expected a failure without a connection")
	}
}
