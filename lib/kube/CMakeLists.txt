# SPDX-License-Identifier: Apache-2.0
scout_library(kube
    SOURCES
        auth/admission_review.cpp auth/published_keys.cpp auth/reviews.cpp auth/service_account_token.cpp
        auth/signing_keys.cpp
        client/api_error.cpp client/client.cpp client/query.cpp client/rate_limit.cpp client/resource.cpp
        client/resource_version.cpp
        config/access.cpp config/credentials.cpp config/environment_proxy.cpp config/exec_plugin.cpp config/find_access.cpp config/kubeconfig.cpp
        config/kubeconfig_entry.cpp config/kubeconfig_user.cpp config/tls_source.cpp config/url.cpp
        events/event_client.cpp events/event_recorder.cpp events/events.cpp
        http/certificate_text.cpp http/connection.cpp http/connection_pool.cpp http/http_answer.cpp
        http/http_transport.cpp http/line_stream.cpp http/resolve.cpp
        json/bracket_end.cpp json/json.cpp json/list_document.cpp json/shared_text.cpp json/timestamps.cpp
        kubevirt/component_pod.cpp
        kubevirt/kubevirt.cpp kubevirt/launcher_pod.cpp kubevirt/migration.cpp kubevirt/migration_policy.cpp
        kubevirt/new_pod.cpp kubevirt/plugin.cpp kubevirt/read_launcher.cpp kubevirt/read_pod.cpp kubevirt/records.cpp
        kubevirt/scout_config.cpp kubevirt/vmi.cpp
        lease/leader_elector.cpp lease/lease.cpp lease/lease_client.cpp
        objects/config_map.cpp objects/labelled.cpp objects/node.cpp objects/read_meta.cpp
        watch/bare_object.cpp watch/object_store.cpp watch/reflector.cpp watch/reflector_list.cpp
        watch/watch_event.cpp
    PUBLIC scout::base
    PRIVATE Boost::json simdjson::simdjson OpenSSL::SSL)
