# SPDX-License-Identifier: Apache-2.0
scout_test(drain
    SOURCES api_model.cpp invariants.cpp simulation.cpp upgrade_test.cpp world.cpp world_kubevirt.cpp world_objects.cpp
    LINK scout::drain
    WHOLE SLOW ManySimulatedUpgrades)
