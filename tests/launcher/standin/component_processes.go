// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

const (
	leaseTime       = 15 * time.Second // until another virt-controller takes over from a leader that has ended
	endpointLag     = 3 * time.Second  // for which calls still go to a virt-api that has ended
	listenerRecheck = 10 * time.Second // of a virt-handler that waits for its migrations after SIGTERM
)

// runComponent is the main process of a component's container on a real node. The kubelet counts its log as
// ephemeral storage.
func runComponent(name string, terminated <-chan os.Signal) error {
	go func() {
		for line := 0; ; line++ {
			fmt.Printf(`{"component":%q,"level":"info","msg":"synchronizing","timestamp":%q}`+"\n", name, now())
			if line >= 500 { // a burst at the start, and then a trickle
				time.Sleep(5 * time.Second)
			}
		}
	}()
	socket := filepath.Join(componentFolder, computeSocket)
	_ = os.Remove(socket) // of an earlier container of this pod
	return relaySignals(socket, terminated, name != virtHandlerName)
}

// componentProcesses follows the containers of KubeVirt's components on real nodes, and starts and stops the
// stand-in's parts with them.
type componentProcesses struct {
	*standin
	loop *loop

	lock    sync.Mutex
	running map[string][]string // pod UIDs by group, oldest first; the oldest virt-controller leads
	barred  map[string]time.Time
}

func (c *componentProcesses) run(ctx context.Context) {
	c.cluster.onChange(componentPods, func(pod object) { c.loop.add(keyOf(pod)) })
	c.loop.run(ctx, 1, c.work)
}

// groupOf names the processes that can do each other's work.
func groupOf(pod object) string {
	name := labelOf(pod, "kubevirt.io")
	if name == virtHandlerName {
		return name + "/" + textOf(pod, "spec", "nodeName")
	}
	return name
}

func (c *componentProcesses) work(_ context.Context, key string) (time.Duration, error) {
	pod := c.cluster.cached(componentPods, key)
	uid, node := textOf(pod, "metadata", "uid"), textOf(pod, "spec", "nodeName")
	c.lock.Lock()
	defer c.lock.Unlock()
	if c.handlers[node] == nil || isFinal(textOf(pod, "status", "phase")) || slices.Contains(c.running[groupOf(pod)], uid) {
		return 0, nil
	}
	link, err := dialLongPath(filepath.Join(c.kubelets.podsFolder(node), uid, emptyDirFolder, componentVolume, computeSocket))
	if err != nil {
		return 100 * time.Millisecond, nil // its container has not started yet
	}
	c.running[groupOf(pod)] = append(c.running[groupOf(pod)], uid)
	c.update(pod)
	go func() {
		for lines := bufio.NewScanner(link); lines.Scan(); {
			if labelOf(pod, "kubevirt.io") == virtHandlerName {
				go func() {
					c.handlers[node].drain()
					_ = link.Close()
				}()
			}
		}
		_ = link.Close()
		c.ended(pod)
	}()
	return 0, nil
}

func (c *componentProcesses) ended(pod object) {
	c.lock.Lock()
	defer c.lock.Unlock()
	group := groupOf(pod)
	at := slices.Index(c.running[group], textOf(pod, "metadata", "uid"))
	c.running[group] = slices.Delete(c.running[group], at, at+1)
	var outage time.Duration
	if group == virtAPIName {
		outage = endpointLag
	} else if group == virtControllerName && at == 0 {
		outage = leaseTime
	}
	if outage > 0 {
		c.barred[group] = time.Now().Add(outage)
		time.AfterFunc(outage, func() {
			c.lock.Lock()
			defer c.lock.Unlock()
			c.update(pod)
		})
	}
	c.update(pod)
	c.loop.queue.AddAfter(keyOf(pod), time.Second) // the kubelet may restart the container
}

// update starts or stops the part that the pod belongs to. The lock must be held.
func (c *componentProcesses) update(pod object) {
	group := groupOf(pod)
	runs := len(c.running[group]) > 0 && !time.Now().Before(c.barred[group])
	switch group {
	case virtAPIName:
		c.journal.tellChange(c.api.service, runs, group, "")
	case virtControllerName:
		c.journal.tellChange(c.controller, runs, group, "")
	default:
		c.handlers[textOf(pod, "spec", "nodeName")].setRunning(runs)
	}
}
