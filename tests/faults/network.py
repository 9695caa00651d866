# SPDX-License-Identifier: Apache-2.0
"""Loopback proxies that stand for the network between components, and that can be partitioned."""

import contextlib
import socket
import threading
from collections.abc import Callable


class Link:
    """Forwards connections to the "HOST:PORT" that `find` returns, or closes them if it returns "".

    A partition is silent: connections stay open, new ones are accepted, and no byte or close gets through.
    """

    def __init__(self, find: Callable[[], str]):
        self.find = find
        self.whole = threading.Event()
        self.whole.set()
        self.partitions = 0
        self.lock = threading.Lock()
        self.sockets: set[socket.socket] = set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def cut(self) -> None:
        with self.lock:
            self.partitions += 1
            self.whole.clear()

    def heal(self, reset: bool) -> None:
        """Delivers the held bytes late, as TCP does. With `reset`, drops them and closes their connections."""
        with self.lock:
            self.partitions -= 1
            if self.partitions:
                return
            if reset:
                self.shut_down(*self.sockets.copy())
            self.whole.set()

    @staticmethod
    def shut_down(*ends: socket.socket) -> None:
        for end in ends:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def serve(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                threading.Thread(target=self.connect, args=(near,), daemon=True).start()

    def connect(self, near: socket.socket) -> None:
        with near, contextlib.suppress(OSError, ValueError):
            self.whole.wait()
            host, port = self.find().rsplit(":", 1)
            with socket.create_connection((host, int(port))) as far:
                for end in (near, far):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.sockets.update((near, far))
                back = threading.Thread(target=self.forward, args=(far, near), daemon=True)
                back.start()
                self.forward(near, far)
                back.join()
                self.sockets.difference_update((near, far))

    def forward(self, source: socket.socket, target: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                self.whole.wait()
                target.sendall(data)
        self.whole.wait()
        self.shut_down(source, target)
