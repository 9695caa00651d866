#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the disk that every node starts from. Runs in mount, network and pid namespaces of its own.
# usage: make_disk.sh DISK ROOT-TAR OCI-LAYOUT
set -euo pipefail
disk=$1 root=$1.root

truncate --size 8G "$disk"
mke2fs -q -t ext4 -O ^has_journal -m 0 "$disk"
mkdir "$root"
mount -o loop "$disk" "$root"
tar -x -f "$2" -C "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/run"

chroot "$root" containerd --config /dev/null >/dev/null 2>&1 &
containerd=$!
until [[ -S $root/run/containerd/containerd.sock ]]; do
    kill -0 $containerd
    sleep 0.2
done
tar -c -C "$3" . | chroot "$root" ctr -n k8s.io images import --base-name base -
kill $containerd
wait $containerd || true
umount --recursive "$root"
