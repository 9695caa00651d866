# SPDX-License-Identifier: Apache-2.0
scout_test(probe
    SOURCES station_test.cpp
    LINK scout::probe)
