# SPDX-License-Identifier: Apache-2.0
scout_test(launcher GRPC
    SOURCES domain_json_test.cpp fake_launcher.cpp launcher_client_test.cpp
        launcher_guests_test.cpp launcher_sockets_test.cpp launcher_table_test.cpp
    LINK scout::launcher)

# The stand-ins' own tests: KubeVirt's, on a real API server (tests/bed/README.md).
scout_entry(standin_go ci bed COST 200 SKIP "no bed: " COMMAND go test -C standin -v -vet=off -count=1 -parallel=4)
