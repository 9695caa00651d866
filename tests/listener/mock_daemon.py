# SPDX-License-Identifier: Apache-2.0
"""A daemon that speaks enough of libvirt's protocol for the listener, and misbehaves on request."""

import contextlib
import socket
import struct
import threading

REMOTE, KEEPALIVE = 0x20008086, 0x6B656570
OPEN, CLOSE, FEATURE, AUTH, LIST, JOB_STATS, REGISTER = 1, 2, 60, 66, 273, 298, 316


def xdr(*values):
    """Encodes numbers and strings. Bytes are taken as they are."""
    result = b""
    for value in values:
        if isinstance(value, str):
            result += xdr(len(value), value.encode("latin-1"), bytes(-len(value) % 4))
        else:
            result += value if isinstance(value, bytes) else struct.pack(">I", value)
    return result


DOMAIN = xdr("another-tenant_vm", bytes(range(16)), 1)


def event(procedure, *values, program=REMOTE):
    return xdr(28 + len(xdr(*values)), program, 1, procedure, 2, 0, 0, *values)


def reply(*values, status=0):
    return lambda procedure, serial: xdr(28 + len(xdr(*values)), REMOTE, 1, procedure, 1, serial, status, *values)


def error(code):
    return reply(code, 0, 1, "an error", 2, 0, 0, 0, 0, 0, 0, 0, status=1)


def raw(data):
    return lambda *_: data


def lifecycle(kind, detail):
    return event(318, 0, DOMAIN, kind, detail)


def io_error(alias, reason):
    return event(324, 0, DOMAIN, "/disk.img", alias, 1, reason)


def job(operation, **numbers):
    values = (xdr(name, 4, struct.pack(">Q", value)) for name, value in numbers.items())
    return xdr(1 + len(numbers), "operation", 1, operation, *values)


def job_completed(operation, **numbers):
    return event(363, 0, DOMAIN, job(operation, **numbers))


REBOOT = event(319, 0, DOMAIN)
PING = event(1, program=KEEPALIVE)
REPLIES = {
    AUTH: reply(1, 0),
    FEATURE: reply(1),
    OPEN: reply(),
    REGISTER: reply(0),
    LIST: reply(1, DOMAIN, 1),
    JOB_STATS: reply(0, 0),
}


class MockDaemon:
    """Never responds to a call that `replies` lacks, such as the one that closes a connection."""

    def __init__(self, path, replies):
        self.path, self.replies, self.received, self.connection = path, REPLIES | replies, {}, None
        self.sending = threading.Lock()
        self.server = socket.socket(socket.AF_UNIX)
        self.server.bind(str(path))
        self.server.listen()
        self.thread = threading.Thread(target=self.accept, daemon=True)
        self.thread.start()

    def accept(self):
        with self.server, contextlib.suppress(OSError):
            while True:
                self.connection = self.server.accept()[0]
                with self.connection, self.connection.makefile("rb") as stream, contextlib.suppress(OSError):
                    self.serve(stream)

    def serve(self, stream):
        while header := stream.read(28):
            length, program, _, procedure, _, serial, _ = struct.unpack(">7I", header)
            self.received[program, procedure] = stream.read(length - 28)
            if program == REMOTE and procedure in self.replies:
                self.send(self.replies[procedure](procedure, serial))

    def send(self, data):
        with self.sending, contextlib.suppress(OSError):
            self.connection.sendall(data)

    def exit(self):
        self.path.unlink(missing_ok=True)
        for each in filter(None, (self.server, self.connection)):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
