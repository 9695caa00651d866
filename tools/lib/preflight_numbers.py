# SPDX-License-Identifier: Apache-2.0
"""Rows of tools/bench: probes beside ping, iperf3 and OpenSSL on the same path, and the times of pre-flight.

usage: preflight_numbers.py BIN LAUNCHERS BED
"""

import http.client
import json
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

from process_numbers import median_seconds, memory_kib, row

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/lab"))
from two_clusters import URL, East, TwoClustersTest, West, dump_of, run, run_in_own_network  # noqa: E402

VMS, NODES = 1000, 200


def many_vms():
    objects = dump_of("east")
    own = json.dumps([objects.pop(key) for key in
                      ("VirtualMachineInstance/db", "Pod/virt-launcher-db", "PersistentVolumeClaim/db-root")])
    for i in range(VMS):
        text = re.sub(r"\bdb\b", f"db{i}", own).replace("4346Mi", f"{1000 + i * 37 % 4400}Mi")
        objects |= {(i, each["kind"]): each for each in json.loads(text)}
    return list(objects.values())


def many_nodes():
    objects = dump_of("west")
    objects["CSIStorageCapacity/fast"]["capacity"] = "100Ti"
    for i in range(3, NODES + 1):
        objects[i] = json.loads(json.dumps(objects["Node/w1"]).replace('"w1"', f'"w{i}"'))
    return list(objects.values())


class Numbers(TwoClustersTest):
    def serve(self, command, ready):
        server = self.enterContext(subprocess.Popen(f"{West.enter} {command}".split(), cwd=West.state, text=True,
                                                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                                    stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        assert any(ready in line for line in server.stdout)

    def peers(self):
        """Bits a second, raw and with TLS."""
        raw = json.loads(run(East.enter, "iperf3 --json --time 1 --client", West.host.address))
        begun = time.perf_counter()
        said = run(East.enter, f"openssl s_time -connect {West.host.address}:4433 -www /bulk -new -time 1")
        return (raw["end"]["sum_received"]["bits_per_second"],
                8 * int(re.search(r"bytes read (\d+)", said)[1]) / (time.perf_counter() - begun))

    def test_probes(self):
        # `scoutctl probe` is for nodes of one cluster.
        East.stop("e2")
        West.stop("w2")  # has that port
        East.host, East.enter, home = West.host, West.enter, (East.host, East.enter)
        East.start_agent("e2")
        East.host, East.enter = home
        pod = "/api/v1/namespaces/virt-scout/pods/virt-scout-agent-e2/status"
        East.api.merge(pod, {"status": {"podIP": West.host.address, "podIPs": None}})
        East.until(lambda: East.scoutctl("probe", "e1", "e2").returncode == 0)
        (West.state / "bulk").write_bytes(bytes(1 << 28))
        self.serve("iperf3 --server --forceflush", "listening")
        self.serve("openssl s_server -WWW -cert sync.crt -key sync.key -ciphersuites TLS_AES_128_GCM_SHA256", "ACCEPT")
        agents = {East.daemons[node].pid: memory_kib(East.daemons[node].pid, "VmRSS") for node in East.nodes}
        paths, peers = zip(*((East.answer("probe", "e1", "e2", "--throughput")["path"], self.peers()) for _ in range(3)))
        for tls, name, least in ((False, "iperf3", 0.95), (True, "openssl s_time", 0.9)):
            own = statistics.median(each["bitsPerSecond"] for path in paths for each in path["throughput"]
                                    if (each["back"], each["tls"], each["streams"]) == (False, tls, 1))
            peer = statistics.median(each[tls] for each in peers)
            row(f"throughput probe, one stream, {'TLS' if tls else 'raw'}", f"{own / 1e9:.1f} Gbit/s",
                f"{name}: {peer / 1e9:.1f} Gbit/s", f"{own / peer:.2f} x", f">= {least} x", own >= least * peer)
        own = statistics.median(path["udp"]["p50Us"] for path in paths)
        pings = re.findall(r"time=([\d.]+)", run(East.enter, "ping -c 100 -i 0.002", West.host.address))
        peer = 1000 * statistics.median(map(float, pings))
        row("round trip of a probe, median", f"{own} us", f"ping: {peer:.0f} us", f"{own - peer:+.0f} us",
            "within 30 us", abs(own - peer) <= 30)
        more = max(memory_kib(pid, "VmHWM") - before for pid, before in agents.items()) / 1024
        row("agent while it probes, peak above before", f"{more:.1f} MiB", "-", "-", "<= 4 MiB", more <= 4)

    def test_one(self):
        self.assertEqual(self.check()["overallResult"], "Pass")
        seconds = median_seconds([East.bin / "scoutctl", "preflight", "shop/db", "--to", URL, "--kubeconfig",
                                  East.kubeconfig], 5)
        row("pre-flight of one VM without a guest, 2 nodes", f"{seconds:.2f} s", "-", "-", "< 2 s", seconds < 2)

    def test_rush(self):
        """/healthz is answered by the loop that hears the agents."""
        def wait_ms():
            time.sleep(0.005)
            waits = []
            for side in (East, West):
                server = http.client.HTTPConnection(side.address, 8080)
                begun = time.perf_counter()
                server.request("GET", "/healthz")
                self.assertEqual(server.getresponse().status, 200)
                waits.append(1000 * (time.perf_counter() - begun))
                server.close()
            return max(waits)

        quiet = [wait_ms() for _ in range(300)]
        checks = [subprocess.Popen(["nice", "-19", East.bin / "scoutctl", "preflight", "shop/db", "--to", URL, "--kubeconfig",
                                    East.kubeconfig], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for _ in range(100)]
        busy = []
        while any(each.poll() is None for each in checks):
            busy.append(wait_ms())
        self.assertIn(0, [each.returncode for each in checks])
        before, now = (statistics.quantiles(each, n=100)[98] for each in (quiet, busy))
        row("wait for an aggregator's loop beside 100 checks, p99", f"{now:.1f} ms", f"without them: {before:.1f} ms",
            f"{now / before:.1f} x", "< 10 ms", now < 10)

    def test_very_many(self):
        real = East.labels_of("intel-icelake.xml")
        East.kubectl("delete", "vmi", "-n", "shop", "db")
        for side, objects in ((East, many_vms()), (West, many_nodes())):
            for each in objects:
                if each["kind"] == "Node":
                    each["metadata"]["labels"] = real | {key: value for key, value in each["metadata"]["labels"].items()
                                                         if "cpu" not in key and "host-model" not in key}
                if each["kind"] == "CSIStorageCapacity" or each["kind"] == "Node" or "db" in each["metadata"]["name"]:
                    side.put(each)
        begun = time.perf_counter()
        report = East.answer("preflight", "--all", "--to", URL)
        seconds = time.perf_counter() - begun
        self.assertRegex(report["message"], r" \d{1,2} fail")
        peak = max(memory_kib(side.daemons["first"].pid, "VmHWM") for side in (East, West)) / 1024
        row(f"pre-flight of {VMS} VMs for {NODES} nodes", f"{seconds:.1f} s", "-", "-", "< 10 s", seconds < 10)
        row("the same, peak of either aggregator", f"{peak:.0f} MiB", "-", "-", "< 300 MiB", peak < 300)


if __name__ == "__main__":
    run_in_own_network(__doc__)
