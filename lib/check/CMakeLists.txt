# SPDX-License-Identifier: Apache-2.0
scout_library(check
    SOURCES
        assessed_findings.cpp check.cpp drain_findings.cpp findings.cpp node_findings.cpp roots.cpp vm_findings.cpp
        convergence_findings.cpp evaluation.cpp known_causes.cpp needs.cpp vm_explanation.cpp old_claims.cpp
        accept_rules.cpp acceptor.cpp after_restarts.cpp comparison.cpp finding_keys.cpp passing_blockers.cpp
        kubevirt_upgrade/upgrade_findings.cpp kubevirt_upgrade/versions.cpp kubevirt_upgrade/workload_update.cpp
    PUBLIC scout::base scout::migration scout::cluster scout::fleet scout::assess scout::rehearsal)
