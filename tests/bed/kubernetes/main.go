// SPDX-License-Identifier: Apache-2.0

// This program is Kubernetes' control plane, compiled from its Go modules. The name under which it runs selects
// the component. Its commands `filters`, `matches` and `selector` query the scheduler's code without a cluster.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/component-base/cli"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	controllers "k8s.io/kubernetes/cmd/kube-controller-manager/app"
	scheduler "k8s.io/kubernetes/cmd/kube-scheduler/app"
)

func main() {
	switch filepath.Base(os.Args[0]) {
	case "kube-apiserver":
		os.Exit(cli.Run(apiserver.NewAPIServerCommand()))
	case "kube-scheduler":
		os.Exit(cli.Run(scheduler.NewSchedulerCommand()))
	case "kube-controller-manager":
		os.Exit(cli.Run(controllers.NewControllerManagerCommand()))
	}
	if len(os.Args) < 2 || !slices.Contains([]string{"filters", "matches", "selector"}, os.Args[1]) {
		fmt.Fprintln(os.Stderr, "expected: kubernetes filters|matches|selector [FILE]")
		os.Exit(2)
	}
	endWith(oracle(os.Args[1], os.Args[2:]))
}

func endWith(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "kubernetes: "+err.Error())
		os.Exit(1)
	}
}
