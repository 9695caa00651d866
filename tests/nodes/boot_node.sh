#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The first process of a node: gives ROOT what a machine has, and makes it the root. It runs in the node's cgroups,
# in cgroup, mount, network, pid, UTS and IPC namespaces of its own.
# usage: boot_node.sh ROOT NAME
set -euo pipefail
cd "$1"
hostname "$2"

mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
while IFS=: read -r _ controllers _; do
    [[ -n $controllers ]] || continue
    folder=sys/fs/cgroup/${controllers#name=}
    mkdir "$folder"
    [[ $controllers != name=* ]] || controllers=none,$controllers
    mount -t cgroup -o "$controllers" cgroup "$folder"
done </proc/self/cgroup

# These sysctls are the machine's. The kubelet finds the values that it wants in plain files, and can write none.
for folder in vm kernel fs; do
    mount --bind -o ro "proc/sys/$folder" "proc/sys/$folder"
done
mkdir run/sysctl
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    name=${setting%=*}
    echo "${setting#*=}" >"run/sysctl/${name##*/}"
    mount --bind "run/sysctl/${name##*/}" "proc/sys/$name"
done
# These belong to the node's network namespace.
echo 1 >proc/sys/net/ipv4/ip_forward
echo 1 >proc/sys/net/bridge/bridge-nf-call-iptables

mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev/
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
mount -t tmpfs tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mkfifo dev/kmsg
exec 3<>dev/kmsg

mkdir old
pivot_root . old
export PATH=/opt/kubernetes:/usr/sbin:/usr/bin
hash -r
umount --lazy /old
mount --make-rshared /
exec env -i PATH="$PATH" tini -- bash /etc/services.sh
