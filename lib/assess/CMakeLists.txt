# SPDX-License-Identifier: Apache-2.0
scout_library(assess
    SOURCES
        assessment.cpp
        components.cpp
        facts.cpp
        migrations.cpp
        nodes.cpp
        vm_conditions.cpp
        vm_disks.cpp
        vm_facts.cpp
        vm_running.cpp
        vm_signatures.cpp
        vm_start.cpp
        vms.cpp
    PUBLIC scout::base scout::migration scout::cluster)
