# SPDX-License-Identifier: Apache-2.0
scout_library(assess
    SOURCES
        assessment.cpp component_pods.cpp components.cpp facts.cpp kubevirt_status.cpp migrations.cpp node_drains.cpp
        node_handlers.cpp node_selectors.cpp nodes.cpp stuck.cpp stuck_problems.cpp vm_conditions.cpp vm_disk_change.cpp
        vm_disks.cpp vm_facts.cpp vm_history.cpp vm_running.cpp vm_start.cpp vms.cpp webhooks.cpp start_demands.cpp
        start_steps.cpp vm_causes.cpp vm_migrations.cpp image_imports.cpp
    PUBLIC scout::base scout::migration scout::cluster)
