# SPDX-License-Identifier: Apache-2.0
scout_test(rehearsal
    SOURCES
        drain_plan_test.cpp
    LINK scout::rehearsal)
