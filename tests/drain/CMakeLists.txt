# SPDX-License-Identifier: Apache-2.0
scout_test(drain
    SOURCES api_model.cpp disk_evidence_test.cpp invariants.cpp simulation.cpp upgrade_test.cpp world.cpp
        world_kubevirt.cpp world_objects.cpp window_checks.cpp window_test.cpp
        disks/cluster.cpp disks/commands.cpp disks/moves_test.cpp disks/naive_test.cpp disks/storage.cpp disks/trial.cpp
        disks/vm.cpp disks/vm_controller.cpp disks/vm_migrations.cpp disks/vm_nodes.cpp disks/vm_objects.cpp
    LINK scout::drain
    PLAIN_HEAP CI Shard/SimulatedDiskMoves FULL ManySimulatedUpgrades)
