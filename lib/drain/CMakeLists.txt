# SPDX-License-Identifier: Apache-2.0
scout_library(drain
    SOURCES
        gates.cpp node_status.cpp placement.cpp plan.cpp plan_review.cpp progress.cpp record.cpp stop_review.cpp
        storage_gates.cpp task.cpp vm_status.cpp open_moves.cpp plan_times.cpp timing.cpp
        disks/evidence.cpp disks/phases.cpp disks/reconciler.cpp disks/summaries.cpp disks/view.cpp
        disks/view_reader.cpp disks/writes.cpp
        run/controller.cpp run/loss_watch.cpp run/mover.cpp run/node_drainer.cpp run/node_upgrader.cpp
        run/pod_evictor.cpp run/record_store.cpp run/run_state.cpp run/step_chooser.cpp run/summary.cpp
        run/vm_starter.cpp run/disk_moves.cpp run/step_timer.cpp
    PUBLIC scout::base scout::cluster scout::rehearsal Boost::json
    PRIVATE scout::assess)
