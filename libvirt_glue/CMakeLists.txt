# SPDX-License-Identifier: Apache-2.0
# scout::hypervisor: the port and its pure parts, free of libvirt. scout::libvirt_glue: the adapter.
scout_library(hypervisor
    SOURCES
        hypervisor.cpp node_documents.cpp
        adapter/guest_inventory.cpp adapter/host_fingerprint.cpp
        api/embed_uri.cpp
        events/listener_protocol.cpp events/unix_sockets.cpp
    PUBLIC scout::base scout::migration scout::documents
    PRIVATE Boost::json)

scout_library(libvirt_glue
    SOURCES
        adapter/domain_callbacks.cpp adapter/guest_reader.cpp adapter/guest_watch.cpp adapter/host_probe.cpp
        adapter/host_prober.cpp adapter/libvirt_hypervisor.cpp adapter/live_connection.cpp adapter/probe_answer.cpp
        adapter/probe_child.cpp
        api/errors.cpp api/event_thread.cpp api/kvm_device.cpp api/library.cpp
        events/subscription.cpp
    PUBLIC scout::hypervisor
    PRIVATE scout_libvirt_headers Boost::json ${CMAKE_DL_LIBS})

# Sanitizers intercept XDR functions and look them up at startup, before libvirt is loaded.
if(CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize=")
    target_link_libraries(scout_libvirt_glue PRIVATE -Wl,--push-state,--no-as-needed,-l:libtirpc.so.3,--pop-state)
endif()
