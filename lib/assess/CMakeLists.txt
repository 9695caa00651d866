# SPDX-License-Identifier: Apache-2.0
scout_library(assess
    SOURCES
        assessment.cpp
        components.cpp
        facts.cpp
        migrations.cpp
        nodes.cpp
        vms.cpp
    PUBLIC scout::base scout::migration scout::cluster)
