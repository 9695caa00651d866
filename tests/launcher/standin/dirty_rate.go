// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"sync"
	"time"
)

// libvirt's virDomainDirtyRateStatus.
const (
	rateUnstarted = iota
	rateMeasuring
	rateMeasured
)

// dirtyMeter answers as KubeVirt's GetDomainDirtyRate does: it reads libvirt's last measurement, starts a new
// one, waits for it, and returns what it read before.
type dirtyMeter struct {
	measure func() int64  // MiB per second; nil: 0
	period  time.Duration // of one measurement
	scrape  time.Duration // interval at which virt-handler's metrics renew the measurement; 0: never

	calls    sync.Mutex // one call at a time
	answer   int64
	answered time.Time

	lock    sync.Mutex
	status  int
	started time.Time
	rate    int64
}

// call is GetDomainDirtyRateStats. The launcher repeats an answer for three periods.
func (d *dirtyMeter) call() (int64, error) {
	d.calls.Lock()
	defer d.calls.Unlock()
	if time.Since(d.answered) < 3*d.period {
		return d.answer, nil
	}
	status, _, previous := d.last()
	begun := time.Now()
	d.store(rateMeasuring, begun, 0)
	rate := d.sample()
	time.Sleep(d.period - time.Since(begun))
	d.store(rateMeasured, begun, rate)
	if status != rateMeasured {
		time.Sleep(d.period) // KubeVirt looks at its stale copy again and again
		return 0, errors.New("failed to get domain dirty rate stats: dirty calc status is DOMAIN_DIRTYRATE_UNSTARTED")
	}
	d.answer, d.answered = previous, time.Now()
	return previous, nil
}

func (d *dirtyMeter) sample() int64 {
	if d.measure == nil {
		return 0
	}
	return d.measure()
}

func (d *dirtyMeter) store(status int, started time.Time, rate int64) {
	d.lock.Lock()
	defer d.lock.Unlock()
	d.status, d.started, d.rate = status, started, rate
}

func (d *dirtyMeter) last() (status int, started time.Time, rate int64) {
	d.lock.Lock()
	defer d.lock.Unlock()
	if d.scrape > 0 && d.status != rateMeasuring && time.Since(d.started) > d.scrape+d.period {
		d.status, d.started, d.rate = rateMeasured, time.Now().Add(-d.period), d.sample()
	}
	return d.status, d.started, d.rate
}

// stats is the member DirtyRate of GetDomainStats. CalcStartTime is Unix time, as from QEMU 8.2 on.
func (d *dirtyMeter) stats() object {
	status, started, rate := d.last()
	start, period := int64(0), 0
	if status != rateUnstarted {
		start, period = started.Unix(), 1
	}
	return object{"CalcStatusSet": true, "CalcStatus": status, "CalcStartTimeSet": true, "CalcStartTime": start,
		"CalcPeriodSet": true, "CalcPeriod": period,
		"MegabytesPerSecondSet": status == rateMeasured, "MegabytesPerSecond": rate}
}
