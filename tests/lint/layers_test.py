# SPDX-License-Identifier: Apache-2.0
"""Tests of the dependency rules."""

import unittest

from layers import check_layers


def including(path, *headers):
    return path, "".join(f'#include "{header}"\n' for header in headers)


class LayersTest(unittest.TestCase):
    def test_allowed_includes_pass(self):
        self.assertEqual(check_layers([
            including("lib/cluster/model/a.h", "base/result.h", "kube/json/json.h", "migration/cpu/guest.h"),
            including("lib/cluster/policy/a.h", "cluster/model/a.h", "cluster/policy/b.h"),
            including("lib/launcher/a.cpp", "kube/json/json.h", "kubevirt/cmd_v1.grpc.pb.h"),
            including("agent/main.cpp", "libvirt_glue/hypervisor.h"),
            including("tests/cli/a_test.cpp", "agent/agent.h", "aggregator/aggregator.h"),
        ]), [])

    def test_forbidden_includes_are_found(self):
        for path, header in [
            ("lib/base/a.h", "migration/cpu/guest.h"),
            ("lib/kube/json/a.h", "migration/cpu/guest.h"),
            ("lib/fleet/a.cpp", "kube/json/json.h"),
            ("lib/launcher/a.cpp", "kube/client/client.h"),
            ("lib/cluster/a.cpp", "virt_scout/v1/fleet.pb.h"),
            ("lib/base/a.h", "base/../kube/json/json.h"),
            ("cli/a.cpp", "aggregator/aggregator.h"),
            ("aggregator/a.cpp", "libvirt_glue/hypervisor.h"),
            ("agent/a.cpp", "tests/support/fake_clock.h"),
        ]:
            with self.subTest(path=path, header=header):
                (finding,) = check_layers([including(path, header)])
                self.assertRegex(finding, f"^{path}:1: dependency: .* may not include .*{header}$")

    def test_angle_brackets_are_checked_for_our_headers_only(self):
        text = "#include <boost/json.hpp>\n#include <kube/json/json.h>\n"
        self.assertEqual(check_layers([("lib/base/a.h", text)]),
                         ["lib/base/a.h:2: dependency: base/ may not include kube/json/json.h"])

    def test_a_new_library_must_be_in_the_table(self):
        (finding,) = check_layers([including("lib/other/a.h")])
        self.assertIn("add 'other' to the table", finding)

    def test_a_cycle_of_subfolders_names_each_include(self):
        (finding,) = check_layers([
            including("agent/host/a.h", "agent/state/a.h"),
            including("agent/state/b.cpp", "agent/report/a.h"),
            including("agent/report/c.cpp", "agent/host/a.h"),
        ])
        self.assertIn("agent/host/a.h:1 includes agent/state/", finding)
        self.assertIn("agent/state/b.cpp:1 includes agent/report/", finding)
        self.assertIn("agent/report/c.cpp:1 includes agent/host/", finding)


if __name__ == "__main__":
    unittest.main()
