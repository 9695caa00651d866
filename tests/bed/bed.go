// SPDX-License-Identifier: Apache-2.0

// Bed runs a Kubernetes control plane for tests. `bed up` starts `bed etcd`, and Kubernetes' programs from the
// folder "kubernetes" beside this program.
package main

import (
	"fmt"
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() {
	switch {
	case len(os.Args) > 1 && os.Args[1] == "up":
		if err := up(os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, "bed: "+err.Error())
			os.Exit(1)
		}
	case len(os.Args) > 1 && os.Args[1] == "etcd":
		os.Args = os.Args[1:]
		etcdmain.Main(os.Args)
	default:
		fmt.Fprintln(os.Stderr, "expected: bed up|etcd [FLAGS]")
		os.Exit(2)
	}
}
