# SPDX-License-Identifier: Apache-2.0
# The guests of a KubeVirt node: each lives in a launcher with a libvirt of its own.
scout_library(launcher GRPC
    SOURCES domain_json.cpp guarded_socket.cpp launcher_client.cpp launcher_guests.cpp launcher_sockets.cpp
        launcher_table.cpp stats_json.cpp
    PUBLIC scout::base scout::migration scout::hypervisor scout::wire
    PRIVATE scout::documents scout::kube Boost::json simdjson::simdjson)
