# SPDX-License-Identifier: Apache-2.0
scout_library(listener
    SOURCES launcher_watch.cpp listener.cpp outbox.cpp relay.cpp rpc_filter.cpp supervisor.cpp
    PUBLIC scout::libvirt_glue)
scout_program(virt-scout-listener SOURCES main.cpp LINK scout::listener)
# Each loaded library counts towards the listener's memory budget.
target_link_options(virt-scout-listener PRIVATE $<$<CONFIG:Release>:LINKER:--as-needed>)
