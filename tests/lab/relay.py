# SPDX-License-Identifier: Apache-2.0
"""Delay and loss for a kernel without netem."""

import collections
import contextlib
import fcntl
import os
import select
import struct
import threading
import time

from two_clusters import run

TUNSETIFF, TAP_WITHOUT_INFO = 0x400454CA, 0x1002


def pass_on(taps, delay, every, done):
    queue, datagrams = collections.deque(), 0
    while not done.is_set():
        for tap in select.select(taps, [], [], max(0, queue[0][0] - time.monotonic()) if queue else 0.1)[0]:
            frame = os.read(tap, 65536)
            counts = tap == taps[0] and frame[12:14] == b"\x08\x00" and frame[23] == 17
            datagrams += counts
            if not counts or datagrams % every:
                queue.append((time.monotonic() + delay, taps[tap == taps[0]], frame))
        while queue and queue[0][0] <= time.monotonic():
            os.write(*queue.popleft()[1:])


@contextlib.contextmanager
def relayed(port, delay, every):
    """That port of the switch is `delay` seconds away, and loses one of `every` datagrams that are sent to it."""
    taps = [os.open("/dev/net/tun", os.O_RDWR) for _ in range(2)]
    run("ip link add name far up type bridge")
    for tap, bridge in zip(taps, ("switch", "far")):
        fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH", f"to-{bridge}".encode(), TAP_WITHOUT_INFO))
        run(f"ip link set to-{bridge} mtu 9000 master {bridge} up")
    run(f"ip link set {port} master far")
    done = threading.Event()
    thread = threading.Thread(target=pass_on, args=(taps, delay, every, done))
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        for tap in taps:
            os.close(tap)
        run("ip link delete far")
        run(f"ip link set {port} master switch")
