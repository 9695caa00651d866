# SPDX-License-Identifier: Apache-2.0
scout_library(kube
    SOURCES config/access.cpp auth/admission_review.cpp client/api_error.cpp http/certificate_text.cpp client/client.cpp
        http/connection.cpp http/connection_pool.cpp config/credentials.cpp config/exec_plugin.cpp config/find_access.cpp
        http/http_answer.cpp http/http_transport.cpp config/kubeconfig.cpp config/kubeconfig_entry.cpp config/kubeconfig_user.cpp
        http/line_stream.cpp auth/published_keys.cpp client/query.cpp client/rate_limit.cpp http/resolve.cpp client/resource.cpp
        auth/reviews.cpp client/schema.cpp auth/service_account_token.cpp auth/signing_keys.cpp config/tls_source.cpp config/url.cpp
        # reading, lists and watches
        json/json.cpp json/list_document.cpp watch/object_store.cpp watch/reflector.cpp watch/reflector_list.cpp
        client/resource_version.cpp json/shared_text.cpp json/timestamps.cpp watch/watch_event.cpp
        watch/bare_object.cpp objects/config_map.cpp kubevirt/kubevirt.cpp kubevirt/launcher_pod.cpp
        objects/labelled.cpp kubevirt/migration.cpp kubevirt/migration_policy.cpp kubevirt/new_pod.cpp
        objects/node.cpp kubevirt/plugin.cpp kubevirt/read_launcher.cpp objects/read_meta.cpp
        kubevirt/read_pod.cpp kubevirt/records.cpp kubevirt/scout_config.cpp kubevirt/vmi.cpp
        # leadership and events
        events/event_client.cpp events/event_recorder.cpp events/events.cpp lease/leader_elector.cpp lease/lease.cpp lease/lease_client.cpp
    PUBLIC scout::base
    PRIVATE Boost::json simdjson::simdjson yaml-cpp OpenSSL::SSL)
