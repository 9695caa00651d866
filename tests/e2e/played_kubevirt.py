# SPDX-License-Identifier: Apache-2.0
"""Plays KubeVirt 1.9 for a DrainedCluster while another program drains it. The real scheduler places every pod.

PlayedKubeVirt is virt-controller, virt-handler and the kubelets. VirtApi serves the webhooks and the subresources.
"""

import base64
import http.client
import json
import queue
import ssl
import sys
import threading
import time
import traceback
from collections import Counter
from dataclasses import dataclass
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cluster import moves, vmis
from real_drains import CREATED_BY, NOW, PODS, RUNNING, SPACE, VMS, RealDrains

PER_CLUSTER, PER_NODE = 5, 2  # KubeVirt's default limits on parallel migrations
TICK = 0.03  # seconds
SUBRESOURCES = "subresources.kubevirt.io"
FAILURE = ("Live migration failed error encountered during MigrateToURI3 libvirt api call: virError(Code=1, Domain=7, "
           "Message='internal error: client socket is closed')")


def now():
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def pause(seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield


@dataclass
class Migration:
    name: str
    vm: str
    source: str
    evacuation: bool
    target: str = ""
    phase: str = "Pending"
    cancelled: bool = False
    unstored: bool = False  # admitted, but the API server did not store it

    @property
    def finished(self):
        return self.phase in ("Succeeded", "Failed")


class PlayedKubeVirt(RealDrains):
    """Each activity is a generator. One thread advances all of them in turn."""

    def __init__(self, api, cluster):
        self.api, self.local, self.connections = api, threading.local(), []
        super().__init__(api, cluster)
        self.launchers = {}  # the pod of each running VM, by the VM's name
        self.migrations = []  # every admitted one, in order
        self.refused = []  # VMs for which a client asked for a second unfinished migration
        self.over_limit = []  # migrations that a client created although KubeVirt's limits were reached
        self.stops, self.starts = [], []  # names of VMs
        self.evacuating = set()  # names of VMs
        self.changing = set()  # ("stop" or "start", name of a VM)
        self.fails = lambda _migration: False
        self.arrived = lambda _migration: None
        self.held = False  # no migration ends while this is set
        self.seconds = 0.0  # of each migration, start and shutdown
        self.errors = []
        self.lock, self.new_tasks, self.tasks = threading.RLock(), queue.SimpleQueue(), []
        self.thread = threading.Thread(target=self.run, daemon=True)

    def call(self, method, path, body=None, allowed=()):
        """Uses a connection for each thread, and waits for an API server that is down."""
        headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        for _ in range(600):
            if not hasattr(self.local, "connection"):
                host = self.api.server.removeprefix("https://")
                self.local.connection = http.client.HTTPSConnection(host, context=self.api.trust, timeout=120)
                self.connections.append(self.local.connection)
            try:
                self.local.connection.request(method, path, json.dumps(body).encode() if body else None, headers)
                answer = self.local.connection.getresponse()
                text = answer.read()
                if answer.status < 300 or answer.status in allowed:
                    return json.loads(text)
                assert answer.status in (429, 503), f"{method} {path}: {text}"
            except (OSError, http.client.HTTPException):
                self.local.connection.close()
                allowed = (*allowed, {"POST": 409, "DELETE": 404}.get(method))  # the request may have been carried out
            time.sleep(0.2)
        raise AssertionError(f"{method} {path}: the API server does not answer")

    def create(self):
        super().create()
        for pod in self.pods.values():
            if CREATED_BY in pod["metadata"]["labels"]:
                self.launchers[pod["metadata"]["ownerReferences"][0]["name"]] = pod
        for name in self.launchers:
            self.set_vm_status(name, "Running")
        self.thread.start()

    def delete(self):
        self.new_tasks.put(None)
        if self.thread.is_alive():
            self.thread.join()
        for path in (moves(SPACE), vmis(SPACE)):
            for item in self.call("GET", path)["items"]:
                if item["metadata"].get("finalizers"):
                    self.call("PATCH", f"{path}/{item['metadata']['name']}", {"metadata": {"finalizers": None}})
        self.call("DELETE", moves(SPACE), NOW)
        super().delete()
        for connection in self.connections:
            connection.close()

    def run(self):
        while True:
            try:
                task = self.new_tasks.get(timeout=TICK if self.tasks else None)
                if task is None:
                    return
                self.tasks.append(task)
            except queue.Empty:
                pass
            self.tasks = [task for task in self.tasks if self.advance(task)]

    def advance(self, task):
        try:
            return next(task, "ended") != "ended"
        except Exception:  # noqa: BLE001 - the test fails with it
            self.errors.append(traceback.format_exc())
            return False

    def is_idle(self):
        return not self.changing and all(each.finished for each in self.migrations) and not self.tasks

    def node_of(self, vm):
        return self.launchers[vm]["spec"]["nodeName"]

    def set_vm_status(self, name, status):
        fields = {"printableStatus": status, "created": status != "Stopped", "ready": status == "Running"}
        if status != "Stopping":
            fields["stateChangeRequests"] = None
        self.call("PATCH", f"{VMS}/{name}/status", {"status": fields})

    def place(self, pod, cancelled=lambda: False):
        """Creates the pod and waits until it is bound. An unschedulable pod stays pending."""
        pod["metadata"]["name"] = f"virt-launcher-{pod['metadata']['ownerReferences'][0]['name']}-{next(self.numbers)}"
        pod["spec"].pop("nodeName", None)
        pod.pop("status", None)
        path = f"{PODS}/{pod['metadata']['name']}"
        self.call("POST", PODS, pod)
        while not cancelled():
            yield
            if node := self.call("GET", path)["spec"].get("nodeName"):
                pod["spec"]["nodeName"] = node
                self.call("PATCH", f"{path}/status", {"status": RUNNING})
                return True
        self.call("DELETE", path, NOW)
        return False

    def end_pod(self, pod):
        status = {"phase": "Succeeded", "conditions": [{"type": "Ready", "status": "False"}]}
        self.call("PATCH", f"{PODS}/{pod['metadata']['name']}/status", {"status": status}, allowed=[404])

    def has_slot(self, node, migrations):
        return len(migrations) < PER_CLUSTER and sum(each.source == node for each in migrations) < PER_NODE

    def unfinished(self):
        return [each for each in self.migrations if not each.finished]

    def admit_migration(self, name, vm, dry_run):
        """Returns why virt-api refuses the migration, or None."""
        evacuation = name.startswith("kubevirt-evacuation-")
        if vm not in self.launchers:
            return f'the VMI "{SPACE}/{vm}" does not exist'
        for each in self.cluster.get("VirtualMachineInstance", vm)["status"]["conditions"]:
            if (each["type"], each["status"]) == ("LiveMigratable", "False"):
                return f"Cannot migrate VMI, Reason: {each['reason']}, Message: {each['message']}"
        with self.lock:
            # virt-api sees only stored migrations. The API server drops the request of a client that was killed.
            same = next((each for each in self.unfinished() if (each.name, each.vm) == (name, vm)), None)
            if same and not dry_run and self.call("GET", moves(SPACE, name), allowed=[404])["kind"] == "Status":
                self.forget(same)
            if other := next((each for each in self.unfinished() if each.vm == vm), None):
                self.refused += [] if evacuation or dry_run else [vm]
                return (f"in-flight migration detected. Active migration job ({other.name}) is currently already in "
                        f"progress for VMI {vm}.")
            if not dry_run:
                migration = Migration(name, vm, self.node_of(vm), evacuation)
                if not evacuation and not self.has_slot(migration.source, self.unfinished()):
                    self.over_limit.append(name)
                self.migrations.append(migration)
                self.new_tasks.put(self.carry_out(migration))
        return None

    def forget(self, migration):
        with self.lock:
            if not migration.unstored:
                migration.unstored = True
                self.migrations.remove(migration)

    def set_phase(self, migration, phase, state=None):
        migration.phase = phase
        path = moves(SPACE, migration.name)
        stamps = [{"phase": phase, "phaseTransitionTimestamp": now()}]
        status = {"phase": phase, "phaseTransitionTimestamps": stamps, "migrationState": state}
        self.call("PATCH", f"{path}/status", {"status": status})
        if migration.finished:
            self.call("PATCH", path, {"metadata": {"finalizers": None}})

    def carry_out(self, migration):
        for _ in range(100):
            created = self.call("GET", moves(SPACE, migration.name), allowed=[404])
            if created["kind"] != "Status":
                break
            yield
        else:
            self.forget(migration)
        if migration.unstored:
            return
        while not migration.cancelled and not self.has_slot(
                migration.source, [each for each in self.unfinished() if each.phase != "Pending"]):
            yield
        if migration.cancelled or migration.vm not in self.launchers:
            self.set_phase(migration, "Failed")
            return
        target = self.target_pod(self.launchers[migration.vm])
        uid = created["metadata"]["uid"]
        target["metadata"]["labels"]["kubevirt.io/migrationJobUID"] = uid
        target["metadata"]["annotations"]["kubevirt.io/migrationJobName"] = migration.name
        # The VM's own selector wins. The added one is not passed on to later migrations.
        own = target["spec"]["nodeSelector"]
        target["spec"]["nodeSelector"] = created["spec"].get("addedNodeSelector", {}) | own
        self.set_phase(migration, "Scheduling")
        if not (yield from self.place(target, lambda: migration.cancelled)):
            self.set_phase(migration, "Failed")
            return
        target["spec"]["nodeSelector"] = own
        yield from self.transfer(migration, uid, target)

    def transfer(self, migration, uid, target):
        source, vmi = self.launchers[migration.vm], vmis(SPACE, migration.vm)
        node = migration.target = target["spec"]["nodeName"]
        state = {"migrationUid": uid, "mode": "PreCopy", "sourceNode": migration.source, "targetNode": node,
                 "sourcePod": source["metadata"]["name"], "targetPod": target["metadata"]["name"],
                 "startTimestamp": now()}
        state |= dict.fromkeys(("endTimestamp", "completed", "failed", "failureReason", "abortStatus", "abortRequested"))
        self.call("PATCH", vmi, {"status": {"migrationState": state}})
        self.set_phase(migration, "Running", state)
        end = time.monotonic() + self.seconds
        while (self.held or time.monotonic() < end) and not migration.cancelled:
            yield
        state |= {"endTimestamp": now(), "completed": True}
        if migration.cancelled or self.fails(migration):
            state |= {"failed": True, "failureReason": "Live migration aborted " if migration.cancelled else FAILURE,
                      "abortStatus": "Succeeded" if migration.cancelled else None,
                      "abortRequested": migration.cancelled or None}
            self.call("PATCH", vmi, {"status": {"migrationState": state}})
            yield
            self.set_phase(migration, "Failed", state)
            self.end_pod(target)
            return
        self.launchers[migration.vm] = target
        self.evacuating.discard(migration.vm)
        self.call("PATCH", vmi, {"metadata": {"labels": {"kubevirt.io/nodeName": node}},
                                 "status": {"nodeName": node, "migrationState": state, "evacuationNodeName": None}})
        # The migration and the source pod end after the VMI has moved.
        yield
        self.set_phase(migration, "Succeeded", state)
        yield
        self.end_pod(source)
        self.arrived(migration)

    def admit_eviction(self, pod):
        """Marks a VM for evacuation, and returns the refusal. Other pods may go."""
        for vm, launcher in list(self.launchers.items()):
            if launcher["metadata"]["name"] != pod:
                continue
            if vm not in self.evacuating:
                self.evacuating.add(vm)
                self.call("PATCH", vmis(SPACE, vm), {"status": {"evacuationNodeName": self.node_of(vm)}})
                self.new_tasks.put(self.evacuate(vm, self.node_of(vm)))
            return f'Eviction triggered evacuation of VMI "{SPACE}/{vm}"'
        return None

    def evacuate(self, vm, node):
        while self.node_of(vm) == node:
            if self.has_slot(node, self.unfinished()) and all(each.vm != vm for each in self.unfinished()):
                metadata = {"generateName": "kubevirt-evacuation-",
                            "annotations": {"kubevirt.io/evacuationMigration": node}}
                self.call("POST", moves(SPACE), {"apiVersion": "kubevirt.io/v1", "metadata": metadata,
                                                 "kind": "VirtualMachineInstanceMigration", "spec": {"vmiName": vm}},
                          allowed=[400])
            yield
        self.evacuating.discard(vm)
        self.call("PATCH", vmis(SPACE, vm), {"status": {"evacuationNodeName": None}})

    def request(self, verb, name):
        """The subresources stop and start. Returns the status code and the message."""
        vm = self.call("GET", f"{VMS}/{name}", allowed=[404])
        if vm["kind"] == "Status":
            return 404, vm["message"]
        strategy = vm["spec"]["runStrategy"]
        exists = self.call("GET", vmis(SPACE, name), allowed=[404])["kind"] != "Status"
        if verb == "stop":
            if strategy == "Halted" or (not exists and strategy not in ("Always", "Once")):
                return 409, "VM is not running"
            if strategy in ("Always", "Once"):
                self.call("PATCH", f"{VMS}/{name}", {"spec": {"runStrategy": "Halted"}})
        elif exists:
            return 409, "VM is already running"
        elif strategy in ("Always", "Once"):
            return 409, f"{strategy} does not support manual start requests"
        elif strategy == "Halted":
            self.call("PATCH", f"{VMS}/{name}", {"spec": {"runStrategy": "Always"}})
        elif (verb, name) in self.changing:
            return 500, "unable to complete request: stop/start already underway"
        if (verb, name) not in self.changing:
            if strategy in ("Manual", "RerunOnFailure"):
                requests = [{"action": verb.title()}]
                self.call("PATCH", f"{VMS}/{name}/status", {"status": {"stateChangeRequests": requests}})
            self.changing.add((verb, name))
            (self.stops if verb == "stop" else self.starts).append(name)
            self.new_tasks.put(self.shut_down_vm(name) if verb == "stop" else self.start_vm(name, vm))
        return 202, ""

    def shut_down_vm(self, name):
        while ("start", name) in self.changing:
            yield
        path = vmis(SPACE, name)
        self.call("PATCH", path, {"metadata": {"finalizers": ["kubevirt.io/foregroundDeleteVirtualMachine"]}})
        self.call("DELETE", path)
        self.set_vm_status(name, "Stopping")
        yield from pause(self.seconds)
        self.call("DELETE", f"{PODS}/{self.launchers.pop(name)['metadata']['name']}", NOW)
        self.call("PATCH", path, {"status": {"phase": "Succeeded"}})
        yield
        self.changing.remove(("stop", name))
        self.call("PATCH", path, {"metadata": {"finalizers": None}})
        self.set_vm_status(name, "Stopped")

    def end_guest(self, name, phase):
        """The guest crashes or powers off. Its run strategy replaces the VMI at once."""
        self.changing.add(("start", name))
        self.call("PATCH", vmis(SPACE, name), {"status": {"phase": phase}})
        self.call("DELETE", vmis(SPACE, name))
        self.call("DELETE", f"{PODS}/{self.launchers.pop(name)['metadata']['name']}", NOW)
        self.new_tasks.put(self.start_vm(name, self.call("GET", f"{VMS}/{name}")))

    def start_vm(self, name, vm):
        vmi = next(each for each in self.objects("VirtualMachineInstance") if each["metadata"]["name"] == name)
        pod = next(each for each in self.objects("Pod") if each["metadata"]["ownerReferences"][0]["name"] == name)
        status, vmi["status"] = vmi["status"], {"phase": "Scheduling"}
        del status["activePods"], vmi["metadata"]["labels"]["kubevirt.io/nodeName"]
        vmi["metadata"]["ownerReferences"][0]["uid"] = vm["metadata"]["uid"]
        yield from pause(self.seconds)
        uid = self.call("POST", vmis(SPACE), vmi)["metadata"]["uid"]
        if vmi["spec"]["domain"]["cpu"]["model"] == "host-model":
            self.host_model.add(uid)
        pod["metadata"]["ownerReferences"][0]["uid"] = pod["metadata"]["labels"][CREATED_BY] = uid
        self.set_vm_status(name, "Starting")
        yield from self.place(pod)
        yield from pause(self.seconds)
        self.launchers[name] = pod
        node = pod["spec"]["nodeName"]
        self.call("PATCH", vmis(SPACE, name), {"metadata": {"labels": {"kubevirt.io/nodeName": node}},
                                               "status": status | {"nodeName": node}})
        self.set_vm_status(name, "Running")
        self.changing.remove(("start", name))

    def moved(self):
        """The number of successful migrations of each VM."""
        return Counter(each.vm for each in self.migrations if each.phase == "Succeeded")


class VirtApiHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def body(self):
        if "chunked" not in self.headers.get("Transfer-Encoding", ""):
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        data = b""
        while size := int(self.rfile.readline(), 16):
            data += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return data

    def answer(self, code, document):
        data = json.dumps(document).encode() if document else b""
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        found = self.path.partition("?")[0] == f"/apis/{SUBRESOURCES}/v1"
        resources = [{"name": f"virtualmachines/{verb}", "namespaced": True} for verb in ("stop", "start")]
        self.answer(200 if found else 404, found and {"apiVersion": "v1", "kind": "APIResourceList",
                                                      "groupVersion": f"{SUBRESOURCES}/v1", "resources": resources})

    def do_PUT(self):
        options = json.loads(self.body() or "{}")
        assert not options.get("dryRun") and "gracePeriod" not in options, f"not played: {options}"
        *_, name, verb = self.path.partition("?")[0].split("/")
        code, message = self.server.kubevirt.request(verb, name)
        reason = {404: "NotFound", 409: "Conflict", 500: "InternalError"}.get(code)
        self.answer(code, reason and {"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": code,
                                      "reason": reason, "message": message})

    def do_POST(self):
        review = json.loads(self.body())
        request, kubevirt = review.pop("request"), self.server.kubevirt
        response, refusal, code = {"uid": request["uid"]}, None, 400
        if not kubevirt:
            pass
        elif request["kind"]["kind"] == "Eviction":
            refusal, code = kubevirt.admit_eviction(request["name"]), 429
        elif request["operation"] == "DELETE":
            for each in kubevirt.migrations:
                each.cancelled |= each.name == request["oldObject"]["metadata"]["name"] and not request["dryRun"]
        else:
            metadata, vm = request["object"]["metadata"], request["object"]["spec"]["vmiName"]
            metadata.setdefault("name", f"{metadata.get('generateName')}{request['uid'][:5]}")
            metadata.setdefault("labels", {})["kubevirt.io/vmi-name"] = vm
            metadata["finalizers"] = ["kubevirt.io/migrationJobFinalize"]
            refusal = kubevirt.admit_migration(metadata["name"], vm, request["dryRun"])
            patch = json.dumps([{"op": "replace", "path": "/metadata", "value": metadata}])
            response |= {"patchType": "JSONPatch", "patch": base64.b64encode(patch.encode()).decode()}
        if refusal:
            response = {"uid": request["uid"], "status": {"code": code, "message": refusal}}
        self.answer(200, review | {"response": response | {"allowed": not refusal}})


class VirtApi(ThreadingHTTPServer):
    """The API server calls it as it calls virt-api, so the real RBAC guards the subresources."""

    def __init__(self, api, bed_folder):
        super().__init__(("127.0.0.1", 0), VirtApiHandler)
        self.kubevirt = None
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(bed_folder / "apiserver.crt", bed_folder / "apiserver.key")
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        port = self.server_address[1]
        api.make("/api/v1/namespaces/kubevirt/services", {
            "metadata": {"name": "virt-api"}, "spec": {"type": "ExternalName", "externalName": "localhost"}})
        api.make("/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": f"v1.{SUBRESOURCES}"}, "spec": {
            "group": SUBRESOURCES, "version": "v1", "groupPriorityMinimum": 1000, "versionPriority": 15,
            "insecureSkipTLSVerify": True, "service": {"namespace": "kubevirt", "name": "virt-api", "port": port}}})
        rules = [{"apiGroups": [group], "apiVersions": ["v1"], "resources": [resource], "operations": operations}
                 for group, resource, operations in (
                     ("", "pods/eviction", ["CREATE"]),
                     ("kubevirt.io", "virtualmachineinstancemigrations", ["CREATE", "DELETE"]))]
        client = {"url": f"https://127.0.0.1:{port}/",
                  "caBundle": base64.b64encode((bed_folder / "ca.crt").read_bytes()).decode()}
        api.make("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", {
            "metadata": {"name": "virt-api"},
            "webhooks": [{"name": "virt-api.kubevirt.io", "rules": rules, "clientConfig": client, "timeoutSeconds": 30,
                          "sideEffects": "NoneOnDryRun", "admissionReviewVersions": ["v1"]}]})

    def handle_error(self, request, client_address):
        if self.kubevirt and not isinstance(sys.exception(), OSError):
            self.kubevirt.errors.append(traceback.format_exc())

    def close(self):
        self.shutdown()
        self.server_close()
