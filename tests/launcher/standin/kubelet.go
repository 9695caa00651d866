// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Annotations of a VMI that say how its guest and its migrations go.
const (
	stopsInKey    = "standin.virt-scout.io/guest-stop-seconds" // negative: it does not hear ACPI
	dirtyKey      = "standin.virt-scout.io/dirty-mib-per-second"
	oldDirtyKey   = "standin.virt-scout.io/old-dirty-mib-per-second" // measured an hour ago
	pausedTimeKey = "standin.virt-scout.io/paused-move-seconds"
	moveTimeKey   = "standin.virt-scout.io/move-seconds"
	reportTimeKey = "standin.virt-scout.io/report-seconds"
	failKey       = "standin.virt-scout.io/fail-move" // schedule, prepare, start or run
)

// running is a launcher pod with its processes.
type running struct {
	key, uid string // of the pod
	node     string
	vmi      string // namespace/name
	vmiUID   string
	one      *launcher
	calls    *caller
	ended    bool
	evicted  bool // by the kubelet, for pressure

	pod       object          // as it was created
	alive     context.Context // ends with the launcher
	stopping  sync.Once
	shareLost atomic.Bool // a virtiofs container has ended
	arrived   atomic.Bool // its guest came by migration
	departed  atomic.Bool // its guest left by migration
	deleteAt  time.Time   // the next attempt to delete the pod, after a failed one
}

// kubelets play those of all nodes: they start launchers, pass signals, and tell how pods end.
type kubelets struct {
	cluster          *cluster
	journal          *journal
	loop             *loop
	disks            string // below it a folder for each node, in it pods/ and plugins/
	lab              string // folder of the lab that runs the guests; empty: they are played
	domain           string // file with a domain to begin with
	stopsIn          time.Duration
	real             bool                   // the nodes have kubelets of their own
	rateTime, scrape time.Duration          // see dirtyMeter
	deleteRetry      time.Duration          // after a failed deletion of a pod that has ended
	changed          func(node, vmi string) // a launcher's domain is another

	lock sync.Mutex
	pods map[string]*running // by UID
}

func (k *kubelets) podsFolder(node string) string { return filepath.Join(k.disks, node, "pods") }

func (k *kubelets) plays(node string) bool {
	about, err := os.Stat(k.podsFolder(node))
	return node != "" && err == nil && about.IsDir()
}

func (k *kubelets) run(ctx context.Context) {
	k.cluster.onChange(pods, func(pod object) { k.loop.add(keyOf(pod)) })
	k.loop.run(ctx, 4, k.work)
}

// of are the launchers of a VMI on a node whose folders are there.
func (k *kubelets) of(node, vmiUID string) []*running {
	k.lock.Lock()
	defer k.lock.Unlock()
	var found []*running
	for _, each := range k.pods {
		if each.node == node && each.vmiUID == vmiUID && !each.ended {
			found = append(found, each)
		}
	}
	return found
}

func (k *kubelets) byUID(uid string) *running {
	k.lock.Lock()
	defer k.lock.Unlock()
	return k.pods[uid]
}

func (k *kubelets) work(ctx context.Context, key string) (time.Duration, error) {
	k.endThoseWithoutPod(key)
	pod := k.cluster.cached(pods, key)
	if pod == nil || !k.plays(textOf(pod, "spec", "nodeName")) {
		return 0, nil
	}
	if k.real {
		return k.followReal(ctx, pod)
	}
	mine := k.byUID(textOf(pod, "metadata", "uid"))
	switch {
	case mine == nil && !isDeleting(pod) && !isFinal(textOf(pod, "status", "phase")):
		return 0, k.start(ctx, pod)
	case mine == nil || mine.ended:
		if err := k.tellEnd(ctx, pod, mine); err != nil || !isDeleting(pod) {
			return 0, err
		}
		return k.deletePod(ctx, pod, mine)
	case isDeleting(pod):
		grace := numberOf(pod, 30, "metadata", "deletionGracePeriodSeconds")
		k.stop(mine, max(time.Duration(grace)*time.Second, forcedGrace))
	case textOf(pod, "status", "phase") == "Pending":
		return 0, k.reportRunning(ctx, pod) // the first report may have failed
	}
	return 0, nil
}

// endThoseWithoutPod stops the processes of a pod whose object is gone, and then forgets them.
func (k *kubelets) endThoseWithoutPod(key string) {
	present := textOf(k.cluster.cached(pods, key), "metadata", "uid")
	k.lock.Lock()
	defer k.lock.Unlock()
	for uid, each := range k.pods {
		switch {
		case each.key != key || uid == present:
		case each.ended:
			delete(k.pods, uid)
		case !k.real:
			k.stop(each, forcedGrace)
		}
	}
}

// launch starts the launcher of a pod; nil if its VMI is gone.
func (k *kubelets) launch(ctx context.Context, pod object) (*running, error) {
	space, _ := split(keyOf(pod))
	vmi, err := k.cluster.live(ctx, vmis, space+"/"+annotationOf(pod, "kubevirt.io/domain"))
	if err != nil || vmi == nil {
		return nil, err
	}
	mine := &running{pod: pod, key: keyOf(pod), uid: textOf(pod, "metadata", "uid"),
		node: textOf(pod, "spec", "nodeName"), vmi: keyOf(vmi), vmiUID: textOf(vmi, "metadata", "uid")}
	domain := "" // a target has none before its migration is prepared
	if labelOf(pod, "kubevirt.io/migrationJobUID") == "" {
		if domain, err = k.domainOf(vmi); err != nil {
			return nil, err
		}
	}
	polled := func() { k.journal.tell(happening{Event: "launcher-polled", VMI: mine.vmi, Node: mine.node}) }
	if mine.one, err = start(k.podsFolder(mine.node), mine.uid, domain, polled); err != nil {
		return nil, err
	}
	k.breathe(mine, vmi, pod)
	if err := mine.serveLibvirt(); err != nil {
		return nil, err
	}
	if mine.calls, err = call(filepath.Join(mine.one.folder, socketsFolder)); err != nil {
		return nil, err
	}
	k.lock.Lock()
	k.pods[mine.uid] = mine
	k.lock.Unlock()
	k.journal.tell(happening{Event: "launcher-started", VMI: mine.vmi, Node: mine.node,
		Object: textOf(pod, "metadata", "name")})
	return mine, nil
}

func (k *kubelets) start(ctx context.Context, pod object) error {
	folder := filepath.Join(k.podsFolder(textOf(pod, "spec", "nodeName")), textOf(pod, "metadata", "uid"))
	for _, each := range listOf(pod, "spec", "volumes") {
		if volume := each.(object); objectOf(volume, "emptyDir") != nil {
			if err := os.MkdirAll(filepath.Join(folder, emptyDirFolder, textOf(volume, "name")), 0o755); err != nil {
				return err
			}
		}
	}
	mine, err := k.launch(ctx, pod)
	if err != nil || mine == nil {
		return err
	}
	return k.reportRunning(ctx, pod)
}

func runningContainers(pod object) []any {
	statuses := []any{}
	for _, each := range listOf(pod, "spec", "containers") {
		statuses = append(statuses, object{"name": textOf(each.(object), "name"), "image": launcherImage, "imageID": "",
			"ready": true, "restartCount": int64(0), "state": object{"running": object{"startedAt": now()}}})
	}
	return statuses
}

func (k *kubelets) reportRunning(ctx context.Context, pod object) error {
	return k.cluster.change(ctx, k.cluster.admin, pods, keyOf(pod), "status", func(pod object) bool {
		if textOf(pod, "status", "phase") != "Pending" {
			return false
		}
		set(pod, "Running", "status", "phase")
		set(pod, runningContainers(pod), "status", "containerStatuses")
		setCondition(pod, "Ready", "True", "", "")
		return true
	})
}

// breathe gives the launcher its guest.
func (k *kubelets) breathe(mine *running, vmi, pod object) {
	g := &mine.one.guest
	g.memoryKiB = memoryKiB(vmi)
	g.dirtyMiB = int64(secondsOf(vmi, dirtyKey, 0) / time.Second)
	g.meter.measure, g.meter.period, g.meter.scrape = g.dirtyRate, k.rateTime, k.scrape
	if old := secondsOf(vmi, oldDirtyKey, -1); old >= 0 {
		g.meter.store(rateMeasured, time.Now().Add(-time.Hour), int64(old/time.Second))
	}
	alive, end := context.WithCancel(context.Background())
	mine.alive = alive
	g.stopsIn = secondsOf(vmi, stopsInKey, k.stopsIn)
	g.refusesIdleCancel = !k.cluster.isAtLeast(9)
	g.patience = graceOfLauncher(pod)
	g.changed = func() { k.changed(mine.node, mine.vmi) }
	g.ended = func() {
		k.lock.Lock()
		mine.ended = true
		k.lock.Unlock()
		mine.calls.close()
		end()
		if !k.real {
			_ = os.RemoveAll(mine.one.folder)
		}
		k.loop.add(mine.key)
		k.changed(mine.node, mine.vmi)
	}
	g.tell = func(event, by, text string) {
		_, name := split(mine.key)
		k.journal.tell(happening{Event: event, VMI: mine.vmi, Node: mine.node, Object: name, By: by, Text: text})
	}
	if k.lab != "" {
		space, name := split(mine.vmi)
		socket := filepath.Join(k.lab, mine.node, "sock/libvirt-sock")
		g.real = &realDomain{uri: "qemu+unix:///system?socket=" + socket, space: space, name: name}
		go g.watch(mine.one)
	}
}

// deletePod removes the object of a deleted pod that has ended, as the kubelet's status manager does. After a
// refusal it tries again at its next periodic pass, and not when the pod changes.
func (k *kubelets) deletePod(ctx context.Context, pod object, mine *running) (time.Duration, error) {
	if mine != nil && time.Until(mine.deleteAt) > 0 {
		return max(time.Until(mine.deleteAt), time.Millisecond), nil
	}
	client, err := k.cluster.as("system:node:"+textOf(pod, "spec", "nodeName"), "system:nodes")
	if err != nil {
		return 0, err
	}
	if err = k.cluster.remove(ctx, client, pods, pod, 0); err == nil || mine == nil {
		return 0, err
	}
	mine.deleteAt = time.Now().Add(k.deleteRetry)
	mine.one.guest.tell("pod-delete-failed", "kubelet", err.Error())
	return max(k.deleteRetry, time.Millisecond), nil
}

// tellEnd: all of its containers have ended, or never ran.
func (k *kubelets) tellEnd(ctx context.Context, pod object, mine *running) error {
	if mine == nil {
		return nil
	}
	return k.cluster.change(ctx, k.cluster.admin, pods, keyOf(pod), "status", func(pod object) bool {
		if isFinal(textOf(pod, "status", "phase")) {
			return false
		}
		phase := "Succeeded"
		if mine.evicted {
			phase = "Failed"
			set(pod, "Evicted", "status", "reason")
			set(pod, evictedMessage, "status", "message")
			setCondition(pod, "DisruptionTarget", "True", "TerminationByKubelet", "")
		}
		set(pod, phase, "status", "phase")
		setCondition(pod, "Ready", "False", "PodCompleted", "")
		remove(pod, "status", "containerStatuses")
		if mine.departed.Load() {
			set(pod, completedContainers(pod), "status", "containerStatuses")
		}
		return true
	})
}

func completedContainers(pod object) []any {
	statuses := runningContainers(pod)
	for _, each := range statuses {
		status := each.(object)
		status["ready"] = false
		status["state"] = object{"terminated": object{"exitCode": int64(0), "reason": "Completed", "finishedAt": now()}}
	}
	return statuses
}

func (k *kubelets) domainOf(vmi object) (string, error) {
	domain := plainDomain()
	if k.domain != "" {
		text, err := os.ReadFile(k.domain)
		if err != nil {
			return "", err
		}
		if domain, err = parsed(text); err != nil {
			return "", err
		}
	}
	domain["Spec"].(object)["Memory"] = object{"Value": memoryKiB(vmi), "Unit": "KiB"}
	kubevirtOf(domain)["GracePeriod"] = object{
		"DeletionGracePeriodSeconds": graceOf(vmi), "DeletionTimestamp": nil, "MarkedForGracefulShutdown": nil}
	space, name := split(keyOf(vmi))
	uid := textOf(vmi, "metadata", "uid")
	return named(domain, space, name, uid, uid)
}

func graceOf(vmi object) int64 { return numberOf(vmi, 30, "spec", "terminationGracePeriodSeconds") }

func memoryKiB(vmi object) int64 {
	quantity, err := resource.ParseQuantity(textOf(vmi, "spec", "domain", "memory", "guest"))
	if err != nil {
		return 128 << 10
	}
	return quantity.Value() >> 10
}

// secondsOf reads an annotation with a number of seconds, such as 0.5.
func secondsOf(vmi object, key string, otherwise time.Duration) time.Duration {
	seconds, err := strconv.ParseFloat(annotationOf(vmi, key), 64)
	if err != nil {
		return otherwise
	}
	return time.Duration(seconds * float64(time.Second))
}

// graceOfLauncher is its own argument: who changes the pod at its creation changes that.
func graceOfLauncher(pod object) time.Duration {
	for _, each := range listOf(pod, "spec", "containers") {
		container, _ := each.(object)
		command := listOf(container, "command")
		for at := range command {
			if command[at] == "--grace-period-seconds" && at+1 < len(command) {
				seconds, _ := strconv.Atoi(fmt.Sprint(command[at+1]))
				return time.Duration(seconds) * time.Second
			}
		}
	}
	return (corev1.DefaultTerminationGracePeriodSeconds + 15) * time.Second
}
