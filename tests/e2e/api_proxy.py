# SPDX-License-Identifier: Apache-2.0
"""A proxy on loopback before the API server. It counts requests, checks a token, and can silence watches."""

import contextlib
import http.client
import json
import threading
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class ProxyHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def kind(self):
        if "sendInitialEvents=true" in self.path or "limit=" in self.path:
            return "whole lists"
        if "watch=1" in self.path:
            return "watches"
        return "writes" if self.command != "GET" else "selected lists" if "Selector=" in self.path else "gets"

    def forward(self):
        proxy, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("Authorization") != f"Bearer {proxy.token}" or proxy.forbids:
            self.send_error(403 if proxy.forbids else 401)
            return
        epoch = proxy.epoch
        upstream = http.client.HTTPSConnection(proxy.api.server.removeprefix("https://"), context=proxy.api.trust)
        with contextlib.closing(upstream):
            upstream.request(self.command, self.path, body, {"Content-Type": self.headers.get("Content-Type", "")})
            response = upstream.getresponse()
            proxy.traffic[self.kind() if response.status != 404 else "not found"] += 1
            self.send_response(response.status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            while data := response.read1(1 << 16):
                if epoch == proxy.epoch or "watch=1" not in self.path:
                    proxy.traffic["bytes"] += len(data)
                    self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))
            self.wfile.write(b"0\r\n\r\n")

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = forward


class ApiProxy(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, api, kubeconfig):
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.api, self.kubeconfig = api, kubeconfig
        self.traffic, self.epoch, self.forbids = Counter(), 0, False
        self.renew_token("first")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def renew_token(self, token):
        """The old token expires, and the kubeconfig gets the new one."""
        self.token = token
        self.kubeconfig.write_text(json.dumps({
            "current-context": "proxy",
            "clusters": [{"name": "proxy", "cluster": {"server": f"http://127.0.0.1:{self.server_address[1]}"}}],
            "users": [{"name": "proxy", "user": {"token": token}}],
            "contexts": [{"name": "proxy", "context": {"cluster": "proxy", "user": "proxy"}}]}))

    def silence_watches(self):
        """The open watches stay open, and deliver nothing more."""
        self.epoch += 1

    def handle_error(self, request, client_address):
        """A client that closes its watch is no error."""

    def close(self):
        self.shutdown()
        self.server_close()
