// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The calls that change a domain, after pkg/virt-launcher/virtwrap of KubeVirt. None needs virt-handler or the API server.

const jobWaitLimit = 30 * time.Second // libvirt's wait for another job of the domain

var (
	errNoVMI        = errors.New("No valid vmi object present in command server request")
	errNotMigrating = errors.New("failed to cancel migration - vmi is not migrating")
	errNotRunning   = errors.New("Requested operation is not valid: domain is not running")
	errJobTimeout   = errors.New("Timed out during operation: cannot acquire state change lock")
)

// order answers a call whose request is a VMIRequest.
func (one *launcher) order(stream grpc.ServerStream, method string, request []byte) ([]byte, error) {
	g, by := &one.guest, "virt-handler"
	if isAgent(stream) {
		by = "agent"
	}
	// The argument says whether the request names this launcher's domain.
	obey := map[string]func(found bool) error{
		"CancelVirtualMachineMigration": func(found bool) error { return g.cancelMigration(one, found) },
		"ShutdownVirtualMachine":        ifFound(func() error { return g.signalShutdown(one, by) }),
		"KillVirtualMachine":            ifFound(func() error { g.kill(one, by); return nil }),
		"DeleteVirtualMachine":          ifFound(func() error { g.undefine(one); return nil }),
	}[strings.TrimPrefix(method, "/kubevirt.cmd.v1.Cmd/")]
	if obey == nil || g.tell == nil {
		return nil, status.Errorf(codes.Unimplemented, "unknown method %s", method)
	}
	if err := one.wait(stream); err != nil {
		return nil, err
	}
	vmi, err := bytesIn(request, 1)
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	if vmi == nil { // the real launcher dereferences it and panics
		g.die(one, "virt-launcher")
		return nil, status.Error(codes.Unavailable, "the launcher has crashed")
	}
	text, _ := bytesIn(vmi, 1)
	named := object{}
	if err = errNoVMI; json.Unmarshal(text, &named) == nil {
		err = obey(one.hasDomainOf(named))
	}
	if err != nil {
		return field(nil, 2, []byte(err.Error())), nil
	}
	return done(), nil
}

// ifFound makes a call succeed without effect if libvirt has no domain of the VMI's name.
func ifFound(act func() error) func(bool) error {
	return func(found bool) error {
		if !found {
			return nil
		}
		return act()
	}
}

func (one *launcher) hasDomainOf(vmi object) bool {
	return textOf(one.parsedDomain(), "Spec", "Name") == strings.Replace(keyOf(vmi), "/", "_", 1)
}

// parsedDomain is nil if there is no domain.
func (one *launcher) parsedDomain() object {
	domain, _ := parsed([]byte(one.text()))
	return domain
}

// cancelMigration starts an abort and returns. The result appears in the domain's metadata.
func (g *guest) cancelMigration(one *launcher, found bool) error {
	migrates, aborts := false, false
	_ = one.change(func(domain object) {
		move := objectOf(kubevirtOf(domain), "Migration")
		migrates = textOf(move, "StartTimestamp") != "" && textOf(move, "EndTimestamp") == ""
		if !migrates || move["AbortStatus"] == "Aborting" {
			return
		}
		move["AbortStatus"] = "Failed"
		if aborts = found && move["Mode"] != "PostCopy"; aborts {
			move["AbortStatus"] = "Aborting"
		}
	})
	if !migrates && g.refusesIdleCancel {
		return errNotMigrating
	}
	g.lock.Lock()
	abort := g.abort
	g.lock.Unlock()
	if aborts && abort != nil {
		abort(errAborted)
	}
	return nil
}

// signalShutdown presses the power button once no migration runs. It goes on when its caller has given up.
func (g *guest) signalShutdown(one *launcher, by string) error {
	migrates := func() bool {
		incoming := textOf(one.parsedDomain(), "Status", "Reason") == "Migration"
		g.lock.Lock()
		defer g.lock.Unlock()
		return (g.takes > 0 || incoming) && !g.off
	}
	if migrates() {
		g.tell("shutdown-blocked", by, "")
	}
	for begun := time.Now(); migrates(); time.Sleep(20 * time.Millisecond) {
		if time.Since(begun) > jobWaitLimit {
			return errJobTimeout
		}
	}
	if by == byHook && textOf(one.parsedDomain(), "Status", "Status") != "Running" {
		return errNotRunning
	}
	g.shutDown(one, by)
	return nil
}

// undefine removes the domain, and the launcher then exits.
func (g *guest) undefine(one *launcher) {
	if g.real != nil {
		g.real.undefine()
	}
	one.say("")
	g.changed()
	g.exitAfter(one, 10*time.Millisecond) // once the answer has left
}
