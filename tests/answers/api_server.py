# SPDX-License-Identifier: Apache-2.0
"""A mock API server on loopback that lists objects, with pages and selectors, and records new ones."""

import json
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

QUERY_API = "/apis/query.virt-scout.io/v1alpha1"
HANGS = "hangs"
EVENT_FIELDS = {
    "involvedObject": "regarding",
    "message": "note",
    "source": "deprecatedSource",
    "reportingComponent": "reportingController",
    "firstTimestamp": "deprecatedFirstTimestamp",
    "lastTimestamp": "deprecatedLastTimestamp",
}
# A real server names the kind of an empty list too, and `doctor` relies on that.
EMPTY_LISTS = {
    "migrationpolicies": {"apiVersion": "migrations.kubevirt.io/v1alpha1", "kind": "MigrationPolicyList"},
    "virtualmachineinstancemigrations": {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigrationList"},
}


def plural(kind):
    if kind == "NetworkAttachmentDefinition":
        return "network-attachment-definitions"
    return re.sub(r"ys$", "ies", re.sub(r"sss$", "sses", kind.lower() + "s"))


def selects(query, item):
    """Supports the selectors KEY=VALUE, KEY in (A,B), metadata.name=NAME and reason=REASON."""
    metadata = item["metadata"]
    if "labelSelector" in query:
        key, values = re.fullmatch(r"(\S+?)(?:=| in \()(.*?)\)?", query["labelSelector"]).groups()
        if metadata.get("labels", {}).get(key) not in values.split(","):
            return False
    return query.get("fieldSelector") in (None, f"metadata.name={metadata['name']}", f"reason={item.get('reason')}")


def as_served(item):
    """List items have no kind, and Events are those of events.k8s.io."""
    names = EVENT_FIELDS if item["kind"] == "Event" else {}
    return {names.get(key, key): value for key, value in item.items() if key not in ("apiVersion", "kind")}


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        resource, query = url.path.rpartition("/")[2], dict(parse_qsl(url.query))
        namespace = (re.findall(r"/namespaces/([^/]+)/", url.path) or [None])[0]
        start = int(query.get("continue", 0))
        self.server.requests.append((resource, query))
        self.server.paths.add(url.path)
        self.server.received.append(self)
        if url.path.startswith(QUERY_API):
            self.send_query(url.path.removeprefix(QUERY_API))
            return
        code = self.server.failures.get(resource) or self.server.failures.get((resource, start), 200)
        if isinstance(code, list):
            code = code.pop(0) if code and "watch" not in query else 200
        if url.path.startswith("/apis/virt-scout.io/") and code == 200:
            code = self.server.crd_status
        granted = resource in self.server.allowed_in.get(namespace, ())
        if self.server.allowed is not None and resource not in self.server.allowed and not granted:
            code = 403
        if "watch" in query and code == 200:
            code = self.server.watch_status
        if resource == "log" and code == 200:
            code = self.send_log(*url.path.split("/")[4:7:2], query)
            if code == 200:
                return
        if code != 200:
            self.send_failure(code)
        elif named := re.search(r"/namespaces/([^/]+)/([^/]+)/([^/]+)$", url.path):
            self.send_object(*named.groups())
        else:
            stored = [o for o in self.server.objects if plural(o["kind"]) == resource]
            items = [o for o in stored if selects(query, o) and namespace in (None, o["metadata"].get("namespace"))]
            end = start + min(int(query["limit"]), self.server.page_size) if "limit" in query else len(items)
            metadata = {"resourceVersion": "9999"} | ({"continue": str(end)} if end < len(items) else {})
            answer = {"metadata": metadata, "items": [as_served(item) for item in items[start:end]]}
            answer |= {"apiVersion": stored[0]["apiVersion"], "kind": f"{stored[0]['kind']}List"} if stored else {}
            self.respond(200, EMPTY_LISTS.get(resource, {}) | answer)

    def do_POST(self):
        item = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        metadata = item["metadata"]
        metadata.setdefault("name", f"{metadata.get('generateName')}{len(self.server.created)}")
        metadata |= {"namespace": urlsplit(self.path).path.split("/")[-2], "uid": metadata["name"]}
        self.server.created.append(item)
        self.respond(201, item)

    def respond(self, code, answer):
        self.send_body(code, json.dumps(answer).encode(), "application/json")

    def send_body(self, code, body, content_type="text/plain"):
        self.send_response(code)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def send_failure(self, code):
        if code == HANGS:
            self.server.closed.wait()
        else:
            self.respond(code, {"kind": "Status", "code": code, "message": self.server.message})

    def send_object(self, namespace, resource, name):
        for item in self.server.objects:
            metadata = item["metadata"]
            if (metadata.get("namespace"), plural(item["kind"]), metadata["name"]) == (namespace, resource, name):
                self.respond(200, item)
                return
        self.send_failure(404)

    def send_query(self, path):
        answer = self.server.queries.get(path, 404)
        if isinstance(answer, list):
            answer = answer.pop(0) if len(answer) > 1 else answer[0]
        if isinstance(answer, dict):
            self.respond(200, answer)
        elif answer == 503:  # The API server's proxy sends no Status.
            self.send_body(503, b"service unavailable\n")
        else:
            self.send_failure(answer)

    def send_log(self, namespace, name, query):
        """Like the kubelet, it takes the last lines first, and then applies the time and the size."""
        pods = [o for o in self.server.objects if o["kind"] == "Pod" and o["metadata"]["name"] == name]
        if not any(pod["metadata"]["namespace"] == namespace for pod in pods):
            return 404
        if query.get("container") not in [each["name"] for each in pods[0]["spec"]["containers"]]:
            return 400
        lines = self.server.logs.get(name, [])[-int(query.get("tailLines", 0)) :]
        body = b"".join(
            (f"{time} ".encode() if query.get("timestamps") == "true" else b"") + text + b"\n"
            for time, text in lines
            if time >= query.get("sinceTime", "")
        )[: int(query.get("limitBytes", 0)) or None]
        self.send_body(200, body)
        return 200


class ApiServer(ThreadingHTTPServer):
    """`failures` maps a resource, or a resource and the offset of a page, to an HTTP status or HANGS.

    A list of statuses fails that many requests. If `allowed` is set, other resources get 403,
    unless the request is for a namespace in which `allowed_in` has them.
    `logs` maps a pod's name to its lines, each a time and bytes. Their resource is `log`.
    `queries` maps a path under QUERY_API to a body, a status or HANGS, or to a list of those whose last repeats.
    `received` has each GET, with its `path` and `headers`.
    """

    request_queue_size = 64
    page_size = 4
    allowed = None
    watch_status = 422
    crd_status = 200  # 404 if virt-scout's CRDs are not installed
    message = "refused"

    def __init__(self, objects, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects, self.failures, self.requests, self.created = objects, {}, [], []
        self.logs, self.allowed_in, self.paths = {}, {}, set()
        self.queries, self.received, self.closed = {}, [], threading.Event()
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.closed.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A client closes its watches without waiting for the answer."""

    @property
    def credentials(self):
        return {request.headers["Authorization"] for request in self.received}

    def kubeconfig(self, name="c", credentials=None, **context):
        config = {
            "current-context": name,
            "contexts": [{"name": name, "context": {"cluster": "c", "user": "u", **context}}],
            "clusters": [{"name": "c", "cluster": {"server": self.url}}],
            "users": [{"name": "u", "user": {"token": "t"} if credentials is None else credentials}],
        }
        return json.dumps(config)
