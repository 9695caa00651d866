#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Pre-flight between two clusters (two_clusters.py). Story: six faults are found and repaired, and the guest moves.
Faults: strangers, peers and paths that fail, and what carries a result.

usage: preflight_test.py BIN LAUNCHERS BED [Story | Faults] [unittest options]
environment: SCOUT_BED, if given, is the bed;
             SCOUT_BUSY: the machine may be busy, so that the forecast is shown and not judged
"""

import base64
import http.client
import json
import os
import signal
import socket
import ssl
import time
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

import guests
import moves
from launchers import Launcher
from relay import relayed
from two_clusters import (CONFIG, DEFINITIONS, URL, East, Listener, TwoClustersTest, West, codes, run,
                          run_in_own_network)

VMI = "/apis/kubevirt.io/v1/namespaces/shop/virtualmachineinstances/db"
LAUNCHER = "/api/v1/namespaces/shop/pods/virt-launcher-db"


def in_shop(version, kind, name, **rest):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, **rest}


def details(result, category):
    return next(each for each in result["checks"] if each["category"] == category)["details"]


def to_west(port, passes=lambda _: True):
    """Serves as a relay that asks `passes` before each piece of the answers, by its number."""
    def serve(near):
        with socket.create_connection((West.address, port)) as far, ThreadPoolExecutor(1) as pool:
            pool.submit(lambda: [far.sendall(piece) for piece in iter(lambda: near.recv(65536), b"")])
            for number, piece in enumerate(iter(lambda: far.recv(400), b"")):
                if not passes(number):
                    break
                near.sendall(piece)
            near.shutdown(socket.SHUT_RDWR)

    return serve


class Story(TwoClustersTest):
    def show(self, *more):
        done = East.scoutctl("preflight", "shop/db", "--to", URL, *more)
        print("\n$ scoutctl preflight shop/db --to", URL, *more, f"\n{done.stdout}{done.stderr}", flush=True)
        return done.returncode

    @staticmethod
    def undisturbed(ask, unwarned):
        """An agent that gets no processor for 200 ms looks like a path that loses datagrams, which is a warning."""
        answer = ask()
        return ask() if os.environ.get("SCOUT_BUSY") and not unwarned(answer) else answer

    def start_guest(self):
        """It has no disk, so neither has its VMI from now on."""
        guests.start(East.host, guests.Guest("shop_db", memory=256, fill=236, set=8, rate=2))
        vmi = East.api.merge(VMI, {"spec": {"volumes": None, "domain": {"memory": {"guest": "256Mi"},
                                                                       "devices": {"disks": None}}}})
        self.addCleanup(Launcher(East.launchers_program, East.host, "shop_db", East.api.get(LAUNCHER)["metadata"]["uid"],
                                 vmi["metadata"]["uid"]).close)
        East.until(lambda: "dirtyBytesPerSecond" in details(self.check(), "VersionAndConfig"))

    def test_six_faults_are_found_and_repaired_and_the_guest_moves(self):
        print("\n==> six things are broken: the way back to east's sync port, east's trust, the MTU of a switch port,\n"
              "    the name of a DataVolume, a quota, a CPU feature of west's nodes")
        East.believe()
        East.close_sync_port()
        run("ip link set west mtu 1500")
        made = [West.put(in_shop("cdi.kubevirt.io/v1beta1", "DataVolume", "db-root")),
                West.put(in_shop("v1", "ResourceQuota", "room", spec={"hard": {"requests.memory": "8Gi"}},
                                 status={"hard": {"requests.memory": "8Gi"}, "used": {"requests.memory": "5Gi"}}))]
        for node in West.nodes:
            West.api.merge(f"/api/v1/nodes/{node}", {"metadata": {"labels": {"cpu-feature.node.kubevirt.io/aes": None}}})
        before = East.store(), West.store()

        self.assertEqual(self.show(), 1)
        result = self.undisturbed(self.check, lambda result: not codes(result, "warnings"))
        self.assertEqual(codes(result), {"source-address", "target-untrusted", "mtu", "name-taken", "quota", "no-node"})
        self.assertEqual(codes(result, "warnings"), set())
        self.assertEqual(details(result, "TargetReadiness")["quotaExceededBytes"], "1335885824")
        self.assertEqual(East.store(), before[0])
        self.assertEqual(West.store(), before[1])

        print("==> nothing was created on either side; all six are repaired")
        East.believe(West)
        run("ip link set west mtu 9000")
        for path in made:
            West.api.call("DELETE", path)
        for node in West.nodes:
            West.put(West.objects[f"Node/{node}"])
        self.assertEqual(self.undisturbed(self.show, lambda code: code != 3), 0)

        print("==> the path is slowed to 300 Mbit/s and measured, and the guest moves", flush=True)
        run("tc qdisc add dev west root tbf rate 300mbit burst 256k latency 50ms")
        self.start_guest()
        result = self.check("--throughput")
        self.assertEqual(codes(result), set())
        move = moves.migrate(East.host, West.host, "shop_db")
        self.assertEqual(guests.state(West.host, "shop_db"), ("running", "migrated"), move.error)
        forecast = float(details(result, "VersionAndConfig")["expectedSeconds"])
        print(f"    {details(result, 'Network')['bandwidthMbps']} Mbit/s measured, {forecast} s forecast; it runs in "
              f"west after {move.seconds:.1f} s, {move.seconds / forecast:.2f} x")
        copying = move.job["time_elapsed"] / 1000
        if not os.environ.get("SCOUT_BUSY"):
            self.assertTrue(copying / 1.5 < forecast < copying * 1.5, copying)


class Faults(TwoClustersTest):
    def peer_at(self, address):
        self.addCleanup(East.know, West)
        East.know(West, address=address)

    def listen(self, address, serve):
        self.addCleanup(Listener(address, serve).close)

    def configure(self, side, **settings):
        self.addCleanup(side.api.merge, CONFIG, {"spec": {"preflight": dict.fromkeys(settings)}})
        side.api.merge(CONFIG, {"spec": {"preflight": settings}})

    def make(self, side, given):
        path = side.put(given)
        self.addCleanup(side.api.call, "DELETE", path)
        return path

    def metrics(self):
        server = http.client.HTTPConnection(East.address, 8080)
        self.addCleanup(server.close)
        server.request("GET", "/metrics")
        return server.getresponse().read().decode()

    def test_a_peer_is_told_what_it_is_allowed_and_no_more(self):
        self.addCleanup(West.know, East, *self.rights)
        report = East.answer("preflight", "--all", "--to", URL)
        self.assertEqual(report["overallResult"], "Pass")
        self.assertNotRegex(json.dumps(report), r"\bw[12]\b")
        East.api.merge(VMI, {"spec": {"networks": [{"name": "a", "multus": {"networkName": "kubevirt/lan"}}]}})
        self.assertIn("was not read", self.check()["message"])
        East.api.merge(VMI, {"spec": {"networks": None}})
        self.assertIn("does not allow this cluster to query", self.check("--target-namespace=kubevirt")["error"])
        West.know(East, "--allow-namespace=*", "--allow-node-names")
        result = self.check("--throughput")
        self.assertEqual(details(result, "Scheduling")["nodeNames"], "w1, w2")
        self.assertIn("does not allow", result["message"])

    def test_only_imported_peers_are_dialled_and_no_local_addresses(self):
        self.assertIn("only connects to imported peers", East.scoutctl("preflight", "shop/db", "--to=10.83.0.9:1").stderr)
        self.assertIn("set --to", East.scoutctl("preflight", "shop/db").stderr)
        self.assertIn("name of a node", East.scoutctl("probe", "e1", "e2,metadata.name!=x").stderr)
        self.addCleanup(East.know, West)
        East.know(West, "--host=10.83.0.240/28", hosts=[])
        self.assertIn("only connects to imported peers", East.scoutctl("preflight", "shop/db", f"--to={East.address}:22").stderr)
        self.assertEqual(self.check()["overallResult"], "Pass")
        dialled = []
        self.listen(("127.0.0.1", 9287), dialled.append)
        self.peer_at("localhost:9287")
        self.assertIn("loopback", self.check()["error"])
        self.assertEqual(dialled, [])

    @staticmethod
    def certify(file, name):
        """By the authority of east's aggregator."""
        for part, text in East.api.get("/api/v1/namespaces/virt-scout/secrets/virt-scout-ca")["data"].items():
            (East.state / f"own-{part}").write_bytes(base64.b64decode(text))
        run(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -addext subjectAltName=DNS:{name}",
            f"-CA {East.state}/own-ca.crt -CAkey {East.state}/own-ca.key",
            f"-out {East.state}/{file}.crt -keyout {East.state}/{file}.key")

    def test_garbage_of_a_known_peer_is_refused_in_words(self):
        self.certify("peer", "virt-scout-aggregator")
        for text, words in ((b"\xff{", b"expected JSON"), (b'{"objects": 1}', b"unexpected type"),
                            (b'{"objects": "[[["}', b"expected an offer")):
            self.assertIn(words, self.call((West.address, 9287), "Preflight/Check", "peer", bytes([10, len(text)]) + text))
        self.assertEqual(self.check()["overallResult"], "Pass")

    def test_strangers_and_agents_of_the_peer_are_not_answered(self):
        self.certify("node", "e1")
        for address, method in (((West.address, 9287), "Preflight/Check"), ((East.host.address, 9290), "Probe/Admit")):
            with self.assertRaises(OSError):
                self.call(address, method, "sync")
            self.assertIn(b"certificate of an aggregator", self.call(address, method, "node"))

    @staticmethod
    def call(address, method, identity, message=b""):
        """The frames that answer the message, up to its status."""
        def frame(kind, flags, stream, body):
            return len(body).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + body

        headers = {":method": "POST", ":scheme": "https", ":path": f"/virt_scout.v1.{method}", ":authority": "any",
                   "content-type": "application/grpc", "te": "trailers", "grpc-timeout": "20S"}
        block = "".join(f"\0{len(key):c}{key}{len(value):c}{value}" for key, value in headers.items()).encode()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols(["h2"])
        context.load_cert_chain(East.state / f"{identity}.crt", East.state / f"{identity}.key")
        with context.wrap_socket(socket.create_connection(address, 20)) as peer:
            peer.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") + frame(1, 4, 1, block) +
                         frame(0, 1, 1, len(message).to_bytes(5) + message))
            heard = b""
            while b"grpc-status" not in heard:
                heard += (more := peer.recv(65536))
                if not more:
                    raise ConnectionError(heard)
            return heard

    def test_whatever_listens_there_ends_in_a_result(self):
        def drip(peer):
            peer.sendall(b"\x16\x03\x03\x30\x00")
            while peer.send(b"x"):
                time.sleep(0.1)

        for port, (serve, word) in enumerate(((lambda peer: None, "reset"), (drip, "silent"),
                                              (lambda peer: peer.send(peer.recv(9999)[::-1]), "silent")), 7000):
            self.listen((West.address, port), serve)
            self.peer_at(f"{West.address}:{port}")
            result = self.check(to=f"{West.address}:{port}")
            self.assertEqual((result["overallResult"], codes(result)), ("Fail", {"connect-url"}))
            self.assertIn("the target's aggregator", result["error"])
            self.assertIn(word, result["checks"][0]["message"])

    def cut_peer(self, passes):
        self.listen((West.address, 7100), to_west(9287, passes))
        self.peer_at(f"{West.address}:7100")

    def test_the_peer_closes_at_every_step(self):
        pieces = 0
        self.cut_peer(lambda number: number < pieces)
        while "error" in (result := self.check()):
            self.assertEqual((result["overallResult"], len(result["checks"]), codes(result)), ("Fail", 8, set()))
            self.assertLess(pieces := pieces + 1, 100)
        self.assertGreater(pieces, 5)
        East.until(lambda: self.check()["overallResult"] == "Pass")

    def test_the_vm_is_deleted_in_the_middle(self):
        for each in ("Pod/virt-launcher-db", "VirtualMachineInstance/db"):
            self.addCleanup(East.put, East.objects[each])
        self.cut_peer(lambda number: number > 0 or East.api.call("DELETE", VMI))
        self.assertEqual(codes(self.check()), {"not-running"})

    def test_without_its_aggregator_the_targets_distrust_is_still_seen(self):
        West.believe()
        self.assertEqual(West.stop("first"), 0)
        result = self.check()
        West.believe(East)
        West.start_replica("first")
        self.assertEqual(codes(result), {"source-untrusted"})
        East.until(lambda: self.check()["overallResult"] == "Pass")

    def test_an_aggregator_stops_in_time_while_its_peer_hangs(self):
        hangs = []
        self.cut_peer(lambda number: number < 6 or hangs.append(True) or time.sleep(20))
        with ThreadPoolExecutor(1) as pool:
            pool.submit(East.scoutctl, "preflight", "shop/db", "--to", URL)
            East.until(lambda: hangs)
            code = East.stop("first", signal.SIGTERM)
        East.start_replica("first")
        East.until(lambda: East.scoutctl("probe", "e1", "e2").returncode == 0)
        self.assertEqual(code, 0)

    def test_each_address_of_a_name_is_tried(self):
        live = [f"10.83.0.{last}" for last in range(100, 109)]
        for address in live:
            run(f"ip address add {address}/24 dev switch")
        self.name_west([West.host.address, *live], live)
        result = self.check(to="https://west.example:9185")
        self.assertEqual((result["overallResult"], codes(result, "warnings")), ("Warning", {"connect-url"}), result)
        self.assertIn("9 more can be reached", result["message"])

    def test_a_target_that_has_ipv6_alone(self):
        run("ip address add fd00:83::2/128 dev lo nodad")
        self.name_west(["fd00:83::2"], ["fd00:83::2"])
        self.assertEqual(self.check(to="west.example:9185")["message"], "All checks passed")

    def test_a_name_server_that_never_answers(self):
        self.enterContext(socket.socket(type=socket.SOCK_DGRAM)).bind((West.address, 53))
        self.in_etc("resolv.conf", f"nameserver {West.address}\noptions timeout:30 attempts:2\n")
        result = self.check(to="west.example:9185")
        self.assertEqual((result["overallResult"], len(result["checks"])), ("Fail", 8))
        self.assertIn("resolve west.example", result["error"])

    def in_etc(self, name, text):
        if not os.path.exists(f"/etc/{name}"):
            self.skipTest(f"no /etc/{name}")
        (East.state / name).write_text(text)
        run(f"mount --bind {East.state}/{name} /etc/{name}")
        self.addCleanup(run, f"umount /etc/{name}")

    def name_west(self, addresses, live):
        self.in_etc("hosts", "127.0.0.1 localhost\n" + "".join(f"{each} west.example\n" for each in addresses))
        for address in live:
            for port in (9185, 9287):
                self.listen((address, port), to_west(port))

    def test_a_certificate_expires_in_the_middle(self):
        def expire(number):
            if number == 0:
                run("openssl x509 -new -subj /CN=kubevirt.io:system:node:virt-synchronization-controller -days -1",
                    f"-force_pubkey {West.state}/sync.pub -CA {West.state}/signer.crt",
                    f"-CAkey {West.state}/signer.key -out {West.state}/sync.crt")
                West.believe(East)
            return True

        run(f"openssl pkey -in {West.state}/sync.key -pubout -out {West.state}/sync.pub")
        (West.state / "sync.crt").rename(West.state / "good.crt")
        self.addCleanup(West.believe, East)
        self.addCleanup((West.state / "good.crt").rename, West.state / "sync.crt")
        self.cut_peer(expire)
        self.assertEqual(codes(self.check()), {"expired"})

    def test_a_firewall_between_the_nodes(self):
        rule = f"to {East.host.address} blackhole"
        run(West.enter, "ip rule add", rule)
        self.addCleanup(run, West.enter, "ip rule delete", rule)
        result = self.check()
        self.assertEqual(codes(result), {"ports"})
        self.assertIn("filtered", result["message"])

    def test_a_black_hole_is_seen_without_udp(self):
        run(West.enter, "ip rule add ipproto udp blackhole")
        self.addCleanup(run, West.enter, "ip rule delete ipproto udp blackhole")
        self.assertEqual((codes(result := self.check()), codes(result, "warnings")), (set(), {"not-tried"}))
        run("ip link set west mtu 1500")
        self.addCleanup(run, "ip link set west mtu 9000")
        for side in (East, West):  # a veth lets segments that are sent as one pass, whatever their size
            run(side.enter, "ip link set cable gso_max_segs 1")
        self.assertEqual(codes(self.check()), {"mtu"})

    def test_a_file_takes_no_known_peers_place(self):
        other = (East.state / "signer.crt").read_text()
        for changed, words in (({"caBundle": other}, "--fingerprint"), ({"hosts": ["0.0.0.0/0"]}, "found a network"),
                               ({"name": "north", "caBundle": other, "hosts": [URL]}, "of the peer west")):
            with self.assertRaisesRegex(AssertionError, words):
                East.know(West, **changed)
        with self.assertRaisesRegex(AssertionError, "does not match --fingerprint"):
            East.know(West, "--fingerprint=00")
        self.assertEqual([each["name"] for each in East.answer("trust", "list")["peers"]], ["west"])

    def test_strangers_who_say_nothing_hold_few_descriptors(self):
        held = f"/proc/{West.daemons['first'].pid}/fd"
        before = len(os.listdir(held))
        for _ in range(600):
            self.enterContext(socket.create_connection((West.address, 9287)))
        East.until(lambda: self.check()["overallResult"] == "Pass")
        self.assertLess(len(os.listdir(held)), before + 300)

    def test_a_tenant_learns_nothing_of_another_namespace_and_fails_nobody_else(self):
        East.kubectl("create", "namespace", "other")
        vmi = East.objects["VirtualMachineInstance/db"]
        self.make(East, vmi | {"metadata": {"name": "db", "namespace": "other"}})
        self.assertEqual({each["vmi"]: codes(each["preFlightCheckResult"])
                          for each in East.answer("preflight", "--all", "--to", URL)["vms"]},
                         {"other/db": {"not-allowed"}, "shop/db": set()})
        self.make(West, in_shop("cdi.kubevirt.io/v1beta1", "DataVolume", "db-root"))
        own = self.make(East, in_shop("virt-scout.io/v1alpha1", "MigrationPreflight", "", metadata={
            "name": "peep", "namespace": "other"}, spec={"connectionURL": URL, "targetNamespace": "shop"}))
        East.until(lambda: "status" in East.api.get(own))
        self.assertIn("allowOtherNamespaces", told := json.dumps(East.api.get(own)["status"]))
        self.assertNotIn("shop", told)
        self.addCleanup(West.know, East, *self.rights)
        West.know(East, "--allow-namespace=*")
        East.api.merge(VMI.replace("shop", "other"), {"spec": {"networks": [{"name": "a", "multus": {"networkName": "shop/lan"}}]}})
        East.api.merge(own, {"spec": {"targetNamespace": None}})
        East.until(lambda: "shop/lan was not read" in json.dumps(East.api.get(own)["status"]))
        self.configure(East, allowOtherNamespaces=True)
        East.api.merge(own, {"spec": {"targetNamespace": "shop"}})
        East.until(lambda: "DataVolume shop/db-root" in json.dumps(East.api.get(own)["status"]))

    def test_an_object_with_a_wrong_selector_is_told_so(self):
        own = self.make(East, in_shop("virt-scout.io/v1alpha1", "MigrationPreflight", "odd", spec={"selector": "a in ("}))
        East.until(lambda: "expected" in East.api.get(own).get("status", {}).get("message", ""))

    def test_a_smaller_mtu_that_tcp_knows_of_is_no_black_hole(self):
        run(West.enter, "ip link set cable mtu 1450")
        self.addCleanup(run, West.enter, "ip link set cable mtu 9000")
        result = self.check()
        self.assertEqual((codes(result), details(result, "Network")["pathMtuBytes"]), (set(), "1450"))
        self.addCleanup(East.api.merge, VMI, {"spec": {"networks": None}})
        East.api.merge(VMI, {"spec": {"networks": [{"name": "default", "pod": {}}]}})
        self.assertIn("default has MTU 9000 in the source and MTU 1450 in the target", self.check()["message"])

    def test_delay_and_loss_are_no_black_hole(self):
        if not os.path.exists("/dev/net/tun"):
            self.skipTest("no /dev/net/tun")
        with relayed("west", delay=0.02, every=3):
            result = self.check()
        self.assertEqual(codes(result), set())
        self.assertGreaterEqual(float(details(result, "Network")["rttMs"]), 40)
        self.assertAlmostEqual(int(details(result, "Network")["lossPercent"]), 33, delta=3)

    def test_rights_and_admission_are_asked_of_the_server(self):
        for words in (("clusterrolebinding", "kubevirt"), ("rolebinding", "preflight", "-n", "shop")):
            (West.state / words[0]).write_text(West.kubectl("get", *words, "-o", "json"))
            self.addCleanup(West.kubectl, "create", "-f", West.state / words[0])
            West.kubectl("delete", *words)
        result = self.check()
        self.assertEqual(codes(result), {"rights"})
        self.assertIn("admission was not checked", json.dumps(result))

    def test_prometheus_tells_the_room_of_a_pool(self):
        def serve(peer):
            value = "1073741824" if b"fast" in peer.recv(9999) else "NaN"
            body = json.dumps({"data": {"result": [{"value": [1, value]}]}})
            peer.sendall(f"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                         .encode())

        self.listen((West.address, 9090), serve)
        self.configure(West, prometheusURL=f"http://{West.address}:9090")
        self.addCleanup(West.put, West.objects["CSIStorageCapacity/fast"])
        West.kubectl("delete", "csistoragecapacity", "-n", "kubevirt", "fast")
        self.assertEqual(codes(self.check()), {"storage-full"})

    def test_a_hundred_at_once_are_answered_or_refused(self):
        path = f"/apis/query.virt-scout.io/v1alpha1/namespaces/shop/preflight?to={URL}"
        with ThreadPoolExecutor(100) as pool:
            self.assertEqual(set(pool.map(lambda _: East.api.call("GET", path)[0], range(100))), {200, 429})
        self.assertRegex(self.metrics(), r'preflight_checks_total\{category="Network",result="Pass"\} [1-9]')
        suites = ElementTree.fromstring(East.scoutctl("preflight", "--all", "-l", "app=shop", "--to", URL, "-o", "junit").stdout)
        self.assertEqual([(each.get("name"), each.get("failures"), len(each)) for each in suites], [("shop/db", "0", 8)])

    def send(self, name, phase):
        return self.make(East, in_shop("kubevirt.io/v1", "VirtualMachineInstanceMigration", name, spec={
            "vmiName": "db", "sendTo": {"migrationID": name, "connectURL": URL}}, status={"phase": phase}))

    def test_a_migration_is_checked_by_itself_and_again_on_request(self):
        self.configure(East, automatic=True)
        move = self.send("out", "Pending")
        own = "/apis/virt-scout.io/v1alpha1/namespaces/shop/migrationpreflights/out"
        East.until(lambda: "status" in (East.api.get(own) or {}))
        self.assertEqual(codes(East.api.get(own)["status"]["vms"][0]["preFlightCheckResult"], "warnings"), {"no-receiver"})
        self.assertIn('"Warning"', East.api.get(move)["metadata"]["annotations"]["virt-scout.io/preflight-result"])

        definition = East.api.get(path := f"{DEFINITIONS}/virtualmachineinstancemigrations.kubevirt.io")
        for version in definition["spec"]["versions"]:
            version["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]["preFlightCheckResult"] = {
                "type": "object", "x-kubernetes-preserve-unknown-fields": True}
        East.api.merge(path, {"spec": definition["spec"]})
        self.make(West, in_shop("cdi.kubevirt.io/v1beta1", "DataVolume", "db-root"))
        East.until(lambda: "preFlightCheckResult" in East.api.merge(
            f"{move}/status?dryRun=All", {"status": {"preFlightCheckResult": {}}})["status"])
        East.api.merge(own, {"spec": {"run": 2}})
        East.until(lambda: East.api.get(own)["status"]["overallResult"] == "Fail")
        self.assertEqual(codes(East.api.get(move)["status"]["preFlightCheckResult"]), {"name-taken"})

    def test_the_aggregators_new_rights_are_fenced(self):
        status = self.send("fenced", "Pending") + "/status"
        East.kubectl("create", "role", "-n", "shop", "look", "--verb=get", "--resource=vmim/status")  # kubectl does first
        East.kubectl("create", "rolebinding", "-n", "shop", "look", "--role=look", "--group=system:serviceaccounts")
        (East.state / "vm.json").write_text(json.dumps(self.vm("Halted")))
        for words in (("patch", "vmim", "-n", "shop", "fenced", "--subresource=status", "--type=merge", "-p",
                       '{"status": {"phase": "Failed"}}'), ("create", "-f", East.state / "vm.json")):
            with self.assertRaisesRegex(AssertionError, "may change only preFlightCheckResult|only as a dry run"):
                East.kubectl("--as=system:serviceaccount:virt-scout:virt-scout-aggregator", *words)
        self.assertEqual(East.api.get(status)["status"]["phase"], "Pending")

    @staticmethod
    def vm(strategy):
        return in_shop("kubevirt.io/v1", "VirtualMachine", "db",
                       spec={"runStrategy": strategy, "template": {"spec": {"domain": {"devices": {}}}}})

    def test_a_vm_that_may_run_twice_is_an_alarm(self):
        self.make(East, self.vm("Always"))
        self.addCleanup(East.api.merge, VMI, {"status": {"phase": "Running"}})
        move = self.send("left", "Synchronizing")
        East.api.merge(f"{move}/status", {"status": {"phase": "Succeeded"}})
        East.api.merge(VMI, {"status": {"phase": "Succeeded"}})
        East.until(lambda: "virt_scout_vms_may_run_twice 1" in self.metrics() and
                   "MayRunTwice" in East.kubectl("get", "events", "-n", "shop"))
        self.assertEqual(East.answer("stuck", "--live")[0]["state"], "may-run-twice")
        East.put(self.vm("Halted"))
        East.until(lambda: "virt_scout_vms_may_run_twice 0" in self.metrics())


if __name__ == "__main__":
    run_in_own_network(__doc__)
