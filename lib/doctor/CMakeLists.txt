# SPDX-License-Identifier: Apache-2.0
scout_library(doctor
    SOURCES
        check_admission.cpp check_agents.cpp check_aggregator.cpp check_kubelets.cpp check_protection.cpp checkup.cpp
        distribution.cpp doctor.cpp fixes.cpp helm_release.cpp input.cpp kubelet_fix.cpp report.cpp soft_thresholds.cpp
        check_components.cpp check_events.cpp check_exporter.cpp handler_patch.cpp node_selection.cpp
    PUBLIC scout::base scout::migration scout::cluster scout::fleet Boost::json)
