// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"sync"
	"time"
)

// How long a launcher waits for its domain to be undefined after its guest is gone.
const undefineLimit = 15 * time.Second

// QEMU's own memory, which the resident set size includes.
const qemuKiB = 64 << 10

// guest is what a launcher runs, and how that ends (dossier §3.1, §3.2). With the zero value the
// launcher only answers.
type guest struct {
	real      *realDomain // nil: it is played
	memoryKiB int64
	dirtyMiB  int64         // a second
	stopsIn   time.Duration // after its first ACPI request; negative: it does not hear it
	patience  time.Duration // of the launcher, from SIGTERM until it kills its guest: --grace-period-seconds
	changed   func()        // the domain is another, or gone
	ended     func()        // the launcher has ended
	tell      func(event, by, text string)

	refusesIdleCancel bool // as before KubeVirt 1.9

	meter dirtyMeter

	lock  sync.Mutex
	exits bool      // it has no domain any more, and ends by itself
	told  bool      // SIGTERM came
	acpi  time.Time // the first press of the power button
	off   bool
	ends  sync.Once
	stops []*time.Timer
	begun time.Time // of the migration that runs
	takes time.Duration
	abort func(error) // of the last migration; may be nil
}

func (g *guest) onAbort(abort func(error)) {
	g.lock.Lock()
	defer g.lock.Unlock()
	g.abort = abort
}

func (g *guest) later(after time.Duration, what func()) {
	g.lock.Lock()
	defer g.lock.Unlock()
	g.stops = append(g.stops, time.AfterFunc(after, what))
}

// exitAfter ends the launcher after so long, whatever signal comes. Only the first call counts.
func (g *guest) exitAfter(one *launcher, after time.Duration) {
	g.lock.Lock()
	again := g.exits
	g.exits, g.off = true, true
	g.lock.Unlock()
	if !again {
		g.later(after, func() { g.end(one) })
	}
}

func (g *guest) isExiting() bool {
	g.lock.Lock()
	defer g.lock.Unlock()
	return g.exits
}

// isAbandoned reports a launcher that only waits for its own exit.
func (g *guest) isAbandoned(one *launcher) bool { return g.isExiting() && one.text() == "" }

// sigterm is what reaches the launcher's process, and with it the grace clock's begin.
func (g *guest) sigterm(one *launcher) {
	if g.isExiting() {
		return
	}
	if one.text() == "" { // no domain yet, so nothing to mark
		g.end(one)
		return
	}
	g.lock.Lock()
	again := g.told
	g.told = true
	g.lock.Unlock()
	if again {
		return
	}
	if err := one.mark(); err != nil {
		g.tell("fault", "launcher", err.Error())
	}
	g.tell("mark", "", "")
	g.later(g.patience, func() { g.kill(one, "virt-launcher") })
	g.changed()
}

// shutDown presses the power button.
func (g *guest) shutDown(one *launcher, by string) {
	if g.isOff() {
		return
	}
	g.tell("acpi", by, "")
	recorded := textOf(one.parsedDomain(), "Spec", "Metadata", "KubeVirt", "GracePeriod", "DeletionTimestamp") != ""
	if by != byHook && !recorded { // virsh bypasses the launcher
		_ = one.change(func(domain object) {
			kubevirtOf(domain)["GracePeriod"].(object)["DeletionTimestamp"] = now()
		})
		defer g.changed()
	}
	g.beginShutdown(one, time.Now())
}

// beginShutdown is the guest's reaction to the power button. Only the first press counts.
func (g *guest) beginShutdown(one *launcher, pressed time.Time) {
	g.lock.Lock()
	first := g.acpi.IsZero()
	if first {
		g.acpi = pressed
	}
	g.lock.Unlock()
	if !first {
		return
	}
	if g.real != nil {
		if err := g.real.pressButton(); err != nil {
			g.tell("fault", "libvirt", err.Error())
		}
	} else if g.stopsIn >= 0 {
		g.later(g.stopsIn-time.Since(pressed), func() { g.turnOff(one, "Shutdown", "guest-stopped", "guest") })
	}
}

// continueShutdown lets a simulated guest that was copied during its shutdown finish it on the target.
func (g *guest) continueShutdown(target *launcher) {
	g.lock.Lock()
	pressed := g.acpi
	g.lock.Unlock()
	if !pressed.IsZero() && g.real == nil {
		target.guest.beginShutdown(target, pressed)
	}
}

func (g *guest) kill(one *launcher, by string) {
	if g.real != nil && !g.isOff() {
		g.real.destroy()
	}
	g.turnOff(one, "Destroyed", "guest-killed", by)
}

// turnOff ends the guest, once, for libvirt's reason.
func (g *guest) turnOff(one *launcher, reason, event, by string) {
	g.lock.Lock()
	done := g.off
	g.off = true
	g.lock.Unlock()
	if done || one.text() == "" {
		return
	}
	_ = one.setStatus("Shutoff", reason)
	g.tell(event, by, "")
	g.later(undefineLimit, func() { g.end(one) })
	g.changed()
}

// isOff tells whether the guest does not run here any more.
func (g *guest) isOff() bool {
	g.lock.Lock()
	defer g.lock.Unlock()
	return g.off
}

// die is SIGKILL for all of the pod's processes.
func (g *guest) die(one *launcher, by string) {
	g.lock.Lock()
	ran := !g.off
	g.off = true
	g.lock.Unlock()
	if ran && one.runsGuest() {
		if g.real != nil {
			g.real.destroy()
		}
		g.tell("guest-killed", by, "")
	}
	g.end(one)
}

// end is the launcher's own, after its guest's.
func (g *guest) end(one *launcher) {
	g.ends.Do(func() {
		g.lock.Lock()
		for _, each := range g.stops {
			each.Stop()
		}
		g.off = true
		g.lock.Unlock()
		go func() {
			one.server.Stop()
			g.tell("launcher-ended", "", "")
			g.ended()
		}()
	})
}

// dirtyRate is in MiB per second.
func (g *guest) dirtyRate() int64 {
	if g.real == nil {
		return g.dirtyMiB
	}
	rate, err := dirtyRate(g.real.uri, g.real.domain())
	if err != nil {
		g.tell("fault", "libvirt", err.Error())
	}
	return rate
}

// moves: a migration runs that takes so long; 0: none does any more.
func (g *guest) moves(takes time.Duration) {
	g.lock.Lock()
	defer g.lock.Unlock()
	g.begun, g.takes = time.Now(), takes
}

// left: the guest runs on another node now.
func (g *guest) left(one *launcher) {
	g.lock.Lock()
	g.off = true
	g.lock.Unlock()
	_ = one.change(func(domain object) {
		domain["Status"] = object{"Status": "Shutoff", "Reason": "Migrated"}
		if move := objectOf(kubevirtOf(domain), "Migration"); move != nil {
			move["EndTimestamp"] = now()
			if move["AbortStatus"] == "Aborting" {
				move["AbortStatus"] = "Failed"
			}
		}
	})
}

// stats is the answer of GetDomainStats as far as forecasts of a migration read it.
func (g *guest) stats() string {
	if g.real != nil {
		return g.real.stats()
	}
	text, _ := json.Marshal(object{
		"Memory":               object{"TotalSet": true, "Total": g.memoryKiB, "RSSSet": true, "RSS": g.memoryKiB + qemuKiB},
		"DirtyRate":            g.meter.stats(),
		"MigrateDomainJobInfo": g.job(), "Vcpu": nil, "Net": nil, "Block": nil})
	return string(text)
}

// job is what libvirt tells of a migration that copies evenly.
func (g *guest) job() object {
	g.lock.Lock()
	defer g.lock.Unlock()
	if g.takes <= 0 {
		return object{}
	}
	total := float64(g.memoryKiB << 10)
	done := min(1, time.Since(g.begun).Seconds()/g.takes.Seconds())
	return object{"DataTotalSet": true, "DataTotal": int64(total),
		"DataProcessedSet": true, "DataProcessed": int64(total * done),
		"DataRemainingSet": true, "DataRemaining": int64(total * (1 - done)),
		"MemoryBpsSet": true, "MemoryBps": int64(total / g.takes.Seconds()),
		"MemDirtyRateSet": true, "MemDirtyRate": g.dirtyMiB << 20}
}
