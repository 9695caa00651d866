# SPDX-License-Identifier: Apache-2.0
scout_test(hypervisor
    SOURCES
        node_documents_test.cpp
        adapter/guest_inventory_test.cpp adapter/host_fingerprint_test.cpp
    LINK scout::hypervisor)

scout_test(libvirt_glue
    SOURCES
        adapter/guest_watch_test.cpp adapter/libvirt_hypervisor_test.cpp adapter/mailbox_test.cpp
        adapter/probe_answer_test.cpp
        api/embed_uri_test.cpp api/errors_test.cpp api/library_test.cpp
    LINK scout::libvirt_glue PkgConfig::LIBVIRT)

# Has its own main: a probing child is this program started again.
scout_test(embedded_probe SOURCES adapter/embedded_probe_test.cpp LINK scout::libvirt_glue)

scout_test(libvirtd
    SOURCES
        adapter/libvirtd_sandbox.cpp adapter/libvirtd_test.cpp
    LINK scout::libvirt_glue PkgConfig::LIBVIRT
    LABEL libvirt TIER ci)
