# SPDX-License-Identifier: Apache-2.0
scout_library(fleet
    SOURCES
        answers.cpp collected_kubelets.cpp dump_fleet.cpp dump_fleet_coming.cpp fleet.cpp status.cpp
        protection_targets.cpp
    PUBLIC scout::base scout::migration scout::cluster
    PRIVATE Boost::json)
