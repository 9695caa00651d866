// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// On real nodes this program is also the main process of a launcher pod's containers. Such a process listens
// on a socket in one of the pod's emptyDirs, and the stand-in connects to it. The process reports SIGTERM by a
// line. It exits when the stand-in closes the connection, and the stand-in learns of its death the same way.

const computeSocket = "standin.sock" // in the volume "private"

// runContainer reports false if the program was not started under the name of a container's command.
func runContainer(arguments []string) (bool, error) {
	if filepath.Base(arguments[0]) == "virsh" {
		return true, runVirsh(arguments[1:])
	}
	terminated := make(chan os.Signal, 1)
	switch arguments[0] {
	case computeProgram:
		signal.Notify(terminated, syscall.SIGTERM)
		return true, relaySignals(filepath.Join(privateFolder, computeSocket), terminated, false)
	case virtiofsProgram:
		signal.Notify(terminated, syscall.SIGTERM)
		return true, relaySignals(strings.TrimPrefix(arguments[1], "--socket-path="), terminated, true)
	case "/usr/bin/" + virtHandlerName, "/usr/bin/" + virtAPIName, "/usr/bin/" + virtControllerName:
		signal.Notify(terminated, syscall.SIGTERM)
		return true, runComponent(filepath.Base(arguments[0]), terminated)
	case tailProgram:
		signal.Notify(terminated, syscall.SIGTERM)
		<-terminated
		return true, nil
	}
	return false, nil
}

func relaySignals(socket string, terminated <-chan os.Signal, exitsAtSignal bool) error {
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	accepted, closed := make(chan net.Conn), make(chan struct{})
	go func() {
		defer close(closed)
		if link, err := listener.Accept(); err == nil {
			accepted <- link
			_, _ = io.Copy(io.Discard, link)
		}
	}()
	var link net.Conn
	for {
		select {
		case link = <-accepted:
		case <-closed:
			return nil
		case <-terminated:
			if link == nil {
				return nil // it has no guest yet
			}
			if _, err := fmt.Fprintln(link, "sigterm"); err != nil || exitsAtSignal {
				return err
			}
		}
	}
}

// followReal is the stand-in's part for a pod that a real kubelet runs.
func (k *kubelets) followReal(ctx context.Context, pod object) (time.Duration, error) {
	uid := textOf(pod, "metadata", "uid")
	if k.byUID(uid) != nil || isFinal(textOf(pod, "status", "phase")) {
		return 0, nil
	}
	volumes := filepath.Join(k.podsFolder(textOf(pod, "spec", "nodeName")), uid, emptyDirFolder)
	sockets := map[string]string{"compute": filepath.Join(volumes, "private", computeSocket)}
	for _, each := range listOf(pod, "spec", "containers") {
		name := textOf(each.(object), "name")
		if share, serves := shareOf(name); serves {
			sockets[name] = filepath.Join(volumes, virtiofsVolume, share+".sock")
		}
	}
	for _, path := range sockets {
		if _, err := os.Stat(path); err != nil {
			return 100 * time.Millisecond, nil // its container has not started yet
		}
	}
	mine, err := k.launch(ctx, pod)
	if err != nil || mine == nil {
		return 0, err
	}
	_ = os.Chown(filepath.Join(volumes, "sockets/launcher-sock"), int(launcherUser), int(launcherUser))
	_ = os.Chown(filepath.Join(volumes, libvirtVolume, libvirtSocket), int(launcherUser), int(launcherUser))
	for name, path := range sockets {
		go mine.followContainer(name, path)
	}
	return 0, nil
}

func (r *running) followContainer(name, socket string) {
	if link, err := dialLongPath(socket); err == nil {
		context.AfterFunc(r.alive, func() { _ = link.Close() })
		for lines := bufio.NewScanner(link); lines.Scan(); {
			r.signal(name)
		}
	}
	if name == "compute" {
		r.one.guest.die(r.one, "kubelet")
	} else {
		r.shareLost.Store(true)
	}
}

func dialLongPath(socket string) (net.Conn, error) {
	folder, err := os.Open(filepath.Dir(socket))
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	return net.Dial("unix", fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), filepath.Base(socket)))
}
