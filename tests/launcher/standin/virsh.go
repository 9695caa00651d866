// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Under the name virsh, this program serves the preStop hook. It sends its command to the pod's libvirt socket as JSON.
// It uses a second name of that socket, which no real libvirt has.

const (
	libvirtFolder = "/var/run/libvirt"
	libvirtVolume = "libvirt-runtime"
	libvirtSocket = "virtqemud-sock"
	standinSuffix = ".standin"
	byHook        = "hook"
)

// KubeVirt did not ask for this abort, so it sets no abort status.
var errJobCancelled = errors.New("Live migration has been aborted")

type virshReply struct{ Output, Error string }

func runVirsh(arguments []string) error {
	flags := flag.NewFlagSet("virsh", flag.ContinueOnError)
	flags.Bool("q", false, "quiet")
	connect := flags.String("c", "", "URI with the parameter socket")
	if err := flags.Parse(arguments); err != nil {
		return err
	}
	uri, err := url.Parse(*connect)
	if err != nil {
		return err
	}
	link, err := dialLongPath(uri.Query().Get("socket") + standinSuffix)
	if err != nil {
		return fmt.Errorf("error: failed to connect to the hypervisor: %w", err)
	}
	defer link.Close()
	var reply virshReply
	if err := json.NewEncoder(link).Encode(strings.Join(flags.Args(), " ")); err != nil {
		return err
	}
	if err := json.NewDecoder(link).Decode(&reply); err != nil {
		return err
	}
	if reply.Error != "" {
		return errors.New("error: " + reply.Error)
	}
	fmt.Println(reply.Output)
	return nil
}

// installVirsh links this program into a folder.
func installVirsh(folder string) error {
	program, err := os.Executable()
	if err = errors.Join(err, os.MkdirAll(folder, 0o755)); err != nil {
		return err
	}
	if err := os.Symlink(program, filepath.Join(folder, "virsh")); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// serveLibvirt listens in the background until the launcher ends.
func (r *running) serveLibvirt() error {
	folder, err := os.Open(filepath.Join(r.one.folder, emptyDirFolder, libvirtVolume))
	if errors.Is(err, os.ErrNotExist) {
		return nil // a test made this pod, without KubeVirt's volumes
	} else if err != nil {
		return err
	}
	defer folder.Close()
	path := fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), libvirtSocket)
	_, _ = os.Remove(path), os.Remove(path+standinSuffix) // of an earlier stand-in
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return err
	}
	listener.SetUnlinkOnClose(false)
	context.AfterFunc(r.alive, func() { _ = listener.Close() })
	go func() {
		for link, err := listener.Accept(); err == nil; link, err = listener.Accept() {
			go r.one.replyToVirsh(link)
		}
	}()
	return os.Link(path, path+standinSuffix)
}

func (one *launcher) replyToVirsh(link net.Conn) {
	defer link.Close()
	var command string
	if json.NewDecoder(link).Decode(&command) != nil {
		return
	}
	output, err := one.virshCommand(command)
	reply := virshReply{Output: output}
	if err != nil {
		reply.Error = err.Error()
	}
	_ = json.NewEncoder(link).Encode(reply)
}

func (one *launcher) virshCommand(command string) (string, error) {
	g, domain := &one.guest, one.parsedDomain()
	uuid := textOf(domain, "Spec", "UUID")
	switch command {
	case "list --uuid":
		if !isAlive(domain) {
			return "", nil
		}
		return uuid, nil
	case "domstate --reason " + uuid:
		return virshState(domain), nil
	case "domjobinfo " + uuid:
		return g.jobInfo()
	case "domjobabort " + uuid:
		return "", g.abortJob(domain)
	case "shutdown " + uuid:
		return "", g.signalShutdown(one, byHook)
	}
	return "", fmt.Errorf("failed to get domain, or unknown command: %s", command)
}

func virshState(domain object) string {
	state, reason := textOf(domain, "Status", "Status"), textOf(domain, "Status", "Reason")
	words := strings.NewReplacer("Shutoff", "shut off", "Migration", "migrating",
		"PostcopyFailed", "post-copy failed", "Postcopy", "post-copy")
	return strings.ToLower(words.Replace(state + " (" + reason + ")"))
}

func (g *guest) jobInfo() (string, error) {
	g.lock.Lock()
	defer g.lock.Unlock()
	switch {
	case g.off:
		return "", errNotRunning
	case g.takes <= 0:
		return "Job type:         None", nil
	}
	return fmt.Sprintf("Job type:         Unbounded\nOperation:        Outgoing migration\nTime elapsed:     %-12d ms",
		time.Since(g.begun).Milliseconds()), nil
}

// abortJob returns before the migration has ended.
func (g *guest) abortJob(domain object) error {
	g.lock.Lock()
	defer g.lock.Unlock()
	switch {
	case g.off:
		return errNotRunning
	case g.takes <= 0:
		return errors.New("Requested operation is not valid: no job is active on the domain")
	case strings.Contains(virshState(domain), "post-copy"):
		return errors.New("Requested operation is not valid: cannot abort migration in post-copy mode")
	}
	g.abort(errJobCancelled)
	return nil
}
