# SPDX-License-Identifier: Apache-2.0
scout_library(preflight
    SOURCES
        judge.cpp live.cpp
        model/api.cpp model/json.cpp model/messages.cpp model/offer.cpp model/result.cpp
        model/snapshot.cpp
        # Last in its unit: Boost.JSON 1.81 does not compile after the Boost.Range headers that it includes.
        model/connection_url.cpp
        rules/arrival.cpp rules/cluster.cpp rules/departure.cpp rules/no_node.cpp rules/nodes.cpp rules/path.cpp
        rules/quota.cpp rules/receiver.cpp rules/storage.cpp rules/sync.cpp rules/together.cpp
    PUBLIC scout::cluster scout::probe
    PRIVATE simdjson::simdjson)
