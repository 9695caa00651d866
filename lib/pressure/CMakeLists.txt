# SPDX-License-Identifier: Apache-2.0
# What a node's kernel and kubelet tell of its pressure, read from their files.
scout_library(pressure
    SOURCES kernel_texts.cpp kubelet_config.cpp kubelet_fields.cpp node_sample.cpp pod_cgroups.cpp
        pod_storage.cpp pod_uid.cpp
    PUBLIC scout::base scout::migration)
