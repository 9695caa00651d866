# SPDX-License-Identifier: Apache-2.0
scout_library(preflight
    SOURCES api.cpp connection_url.cpp json.cpp judge.cpp live.cpp messages.cpp offer.cpp result.cpp
        rules/arrival.cpp rules/cluster.cpp rules/departure.cpp rules/no_node.cpp rules/nodes.cpp
        rules/path.cpp rules/quota.cpp rules/receiver.cpp rules/storage.cpp rules/sync.cpp rules/together.cpp
        snapshot.cpp
    PUBLIC scout::cluster scout::probe
    PRIVATE simdjson::simdjson)
