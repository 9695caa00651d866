// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// settings of the stand-in for KubeVirt; the defaults are KubeVirt's own numbers, or short.
type settings struct {
	kubeconfig, disks, domain, lab string
	fork, scheduler                bool
	backOff, ready, stopsIn        time.Duration
	realKubelets                   bool
	version                        string
	rateTime, scrape, deleteRetry  time.Duration
	times                          moveTimes
}

func readSettings(arguments []string) (settings, error) {
	var chosen settings
	flags := flag.NewFlagSet("kubevirt", flag.ContinueOnError)
	flags.StringVar(&chosen.kubeconfig, "kubeconfig", "", "of a user who may do everything, also in the name of others")
	flags.StringVar(&chosen.disks, "disks", "", "folder with one folder for each node, and in it pods/ and plugins/")
	flags.StringVar(&chosen.domain, "domain", "", "file with the answer of a GetDomain to begin with")
	flags.StringVar(&chosen.lab, "lab", "", "folder of a lab (tests/lab) whose hosts run the guests")
	flags.BoolVar(&chosen.fork, "fork", false, "others may write VMIs' status")
	flags.BoolVar(&chosen.scheduler, "scheduler", false, "target pods are left to the cluster's own scheduler")
	flags.DurationVar(&chosen.backOff, "back-off", 20*time.Second, "after a first failed evacuation")
	flags.DurationVar(&chosen.ready, "ready-time", 5*time.Second, "from a target pod's creation to the hand-off")
	flags.BoolVar(&chosen.realKubelets, "real-kubelets", false, "the nodes' own kubelets run the launcher pods (tests/nodes)")
	flags.StringVar(&chosen.version, "kubevirt-version", "", "release to play, such as v1.6.0; shown in the KubeVirt object")
	flags.DurationVar(&chosen.rateTime, "dirty-rate-time", time.Second, "that a measurement of the dirty rate takes")
	flags.DurationVar(&chosen.scrape, "scrape-time", 0, "between scrapes of virt-handler, which renew dirty rates; 0: none")
	flags.DurationVar(&chosen.times.failedTarget, "failed-target-time", 8*time.Second,
		"that the target pod of a failed migration lives on; 0: it is removed with the failure")
	flags.DurationVar(&chosen.times.sourceExit, "source-exit-time", 3*time.Second, "that a launcher lives on after its guest left")
	flags.DurationVar(&chosen.times.prepare, "prepare-time", 2*time.Second, "until a target is ready for its guest")
	flags.DurationVar(&chosen.times.report, "report-time", 4*time.Second, "from the switch until the VMI names its new node")
	flags.DurationVar(&chosen.deleteRetry, "delete-retry-time", 10*time.Second, "until a kubelet repeats a pod's final deletion")
	flags.DurationVar(&chosen.times.run, "move-time", time.Second, "that a migration runs")
	flags.DurationVar(&chosen.stopsIn, "guest-stop-time", 2*time.Second, "from its first ACPI request to a guest's end")
	flags.StringVar(&chosen.times.command, "migrate-command", "",
		"does the migration: NAMESPACE/NAME SOURCE TARGET; exit code 0: the guest runs on the target")
	if err := flags.Parse(arguments); err != nil {
		return chosen, err
	}
	if chosen.kubeconfig == "" || chosen.disks == "" {
		return chosen, errors.New("expected --kubeconfig FILE and --disks FOLDER")
	}
	return chosen, nil
}

// standin is all of KubeVirt that is played.
type standin struct {
	cluster  *cluster
	journal  *journal
	kubelets *kubelets
	handlers map[string]*handler

	api         *virtAPI
	controller  *service
	handlerPods *handlerPods // nil with real kubelets
}

// kubevirt plays KubeVirt until its standard input ends.
func kubevirt(arguments []string) error {
	chosen, err := readSettings(arguments)
	if err != nil {
		return err
	}
	ctx, end := context.WithCancel(context.Background())
	defer end()
	s, err := startStandin(ctx, chosen, os.Stdout)
	if err != nil {
		return err
	}
	s.journal.tell(happening{Event: "ready"})
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		if err := s.obey(strings.Fields(lines.Text())); err != nil {
			s.journal.tell(happening{Event: "refused", Text: err.Error()})
			continue
		}
		s.journal.tell(happening{Event: "done", Text: lines.Text()})
	}
	return lines.Err()
}

func startStandin(ctx context.Context, chosen settings, out io.Writer) (*standin, error) {
	c, err := openCluster(chosen.kubeconfig)
	if err != nil {
		return nil, err
	}
	c.realKubelets = chosen.realKubelets
	if err := c.follow(ctx); err != nil {
		return nil, err
	}
	if chosen.version != "" {
		if err := c.playVersion(ctx, chosen.version); err != nil {
			return nil, err
		}
	}
	told := &journal{out: out}
	s := &standin{cluster: c, journal: told, handlers: map[string]*handler{}, controller: newService(!chosen.realKubelets)}
	s.kubelets = &kubelets{cluster: c, journal: told, loop: newLoop(), disks: chosen.disks, domain: chosen.domain, lab: chosen.lab,
		real: chosen.realKubelets, rateTime: chosen.rateTime, scrape: chosen.scrape, deleteRetry: chosen.deleteRetry,
		stopsIn: chosen.stopsIn, pods: map[string]*running{}, changed: func(node, vmi string) {
			if one := s.handlers[node]; one != nil {
				one.touch(vmi)
			}
		}}
	s.api = &virtAPI{cluster: c, journal: told, fork: chosen.fork, service: newService(true), awake: newService(true)}
	if err := s.api.run(ctx); err != nil {
		return nil, err
	}
	if err := s.makeHandlers(&chosen.times); err != nil {
		return nil, err
	}
	s.kubelets.run(ctx)
	for _, each := range s.handlers {
		each.run(ctx)
	}
	(&vmController{cluster: c, journal: told, loop: newLoopOf(s.controller), last: map[string]object{}}).run(ctx)
	(&vmiController{cluster: c, journal: told, loop: newLoopOf(s.controller)}).run(ctx)
	(&evacuationController{cluster: c, journal: told, loop: newLoopOf(s.controller)}).run(ctx)
	(&migrationController{cluster: c, journal: told, loop: newLoopOf(s.controller), backOff: chosen.backOff,
		ready: chosen.ready, scheduler: chosen.scheduler, running: map[string]string{},
		created: map[string]time.Time{}, keepsFailedTarget: chosen.times.failedTarget > 0}).run(ctx)
	return s, s.deploy(ctx)
}

// deploy gives KubeVirt's components their pods. On simulated kubelets they are only objects.
func (s *standin) deploy(ctx context.Context) error {
	deployer := &operator{cluster: s.cluster, journal: s.journal, loop: newLoop(), components: []string{virtHandlerName}}
	if s.kubelets.real {
		deployer.components = append(deployer.components, virtAPIName, virtControllerName)
		s.api.service.set(false)
		(&componentProcesses{standin: s, loop: newLoop(), running: map[string][]string{}, barred: map[string]time.Time{}}).run(ctx)
		return deployer.run(ctx)
	}
	if err := deployer.run(ctx); err != nil {
		return err
	}
	if err := addControlPlanePods(ctx, s.cluster); err != nil {
		return err
	}
	s.handlerPods = &handlerPods{cluster: s.cluster, loop: newLoop(), handlers: s.handlers, evicted: map[string]bool{}}
	return s.handlerPods.run(ctx)
}

func (s *standin) makeHandlers(times *moveTimes) error {
	evaluator, err := newConditions(s.cluster.hasRenamedHook())
	if err != nil {
		return err
	}
	folders, err := os.ReadDir(s.kubelets.disks)
	if err != nil {
		return err
	}
	for _, each := range folders {
		node := each.Name()
		called := &hooks{cluster: s.cluster, journal: s.journal, conditions: evaluator, node: node,
			folder: filepath.Join(s.kubelets.disks, node, "plugins")}
		s.handlers[node] = newHandler(node, s, called, times)
	}
	return nil
}

// obey carries out a command of standard input. README.md lists them.
func (s *standin) obey(words []string) error {
	switch command := strings.Join(words[:min(1, len(words))], ""); command {
	case "pause-api", "resume-api":
		s.api.awake.set(command == "resume-api")
		return nil
	case "stop-handler", "evict-handler", "start-handler":
		if len(words) != 2 || s.handlerPods == nil {
			return fmt.Errorf("expected a node with a simulated kubelet, found %q", words)
		}
		return s.handlerPods.set(words[1], command == "start-handler", command == "evict-handler")
	}
	return s.obeyForVMI(words)
}

// Commands: `mark NS/NAME`: SIGTERM to its launcher; `evict NS/NAME SECONDS`: the same by a kubelet under
// pressure, which kills it after so long; `kill NS/NAME`; `hang NS/NAME`, `go NS/NAME`.
func (s *standin) obeyForVMI(words []string) error {
	if len(words) < 2 {
		return fmt.Errorf("expected a command and NAMESPACE/NAME, found %q", words)
	}
	vmi := s.cluster.cached(vmis, words[1])
	var one *running
	if handler := s.handlers[textOf(vmi, "status", "nodeName")]; handler != nil {
		one = handler.source(vmi)
	}
	if one == nil {
		return fmt.Errorf("expected a VMI with a launcher, found %q", words[1])
	}
	switch {
	case words[0] == "mark":
		one.one.guest.sigterm(one.one)
	case words[0] == "evict" && len(words) == 3 && !s.kubelets.real:
		seconds, err := strconv.ParseFloat(words[2], 64)
		if err != nil {
			return err
		}
		s.kubelets.evict(one, time.Duration(seconds*float64(time.Second)))
	case words[0] == "kill":
		one.one.guest.die(one.one, "kill")
	case words[0] == "hang":
		one.one.hang(true)
	case words[0] == "go":
		one.one.hang(false)
	default:
		return fmt.Errorf("unknown command %q", words)
	}
	return nil
}
