# SPDX-License-Identifier: Apache-2.0
scout_library(kube
    SOURCES access.cpp admission_review.cpp api_error.cpp certificate_text.cpp client.cpp
        connection.cpp connection_pool.cpp credentials.cpp exec_plugin.cpp find_access.cpp
        http_answer.cpp http_transport.cpp kubeconfig.cpp kubeconfig_entry.cpp kubeconfig_user.cpp
        line_stream.cpp published_keys.cpp query.cpp rate_limit.cpp resolve.cpp resource.cpp
        reviews.cpp schema.cpp service_account_token.cpp signing_keys.cpp tls_source.cpp url.cpp
        # reading, lists and watches
        json.cpp list_document.cpp object_store.cpp reflector.cpp reflector_list.cpp
        resource_version.cpp shared_text.cpp timestamps.cpp watch_event.cpp
        objects/bare_object.cpp objects/config_map.cpp objects/kubevirt.cpp objects/launcher_pod.cpp
        objects/labelled.cpp objects/migration.cpp objects/migration_policy.cpp objects/new_pod.cpp
        objects/node.cpp objects/plugin.cpp objects/read_launcher.cpp objects/read_meta.cpp
        objects/read_pod.cpp objects/records.cpp objects/scout_config.cpp objects/vmi.cpp
        # leadership and events
        event_client.cpp event_recorder.cpp events.cpp leader_elector.cpp lease.cpp lease_client.cpp
    PUBLIC scout::base
    PRIVATE Boost::json simdjson::simdjson yaml-cpp OpenSSL::SSL)
