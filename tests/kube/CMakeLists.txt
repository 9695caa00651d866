# SPDX-License-Identifier: Apache-2.0
scout_library(test_kube
    SOURCES fake_server.cpp signed_tokens.cpp
    PUBLIC scout::kube scout::test_certificates Boost::json
    PRIVATE scout::test_support OpenSSL::Crypto)

scout_test(kube_transport
    SOURCES
        auth/published_keys_test.cpp auth/reviews_test.cpp auth/service_account_token_test.cpp
        client/api_error_test.cpp client/client_server_test.cpp client/client_test.cpp client/rate_limit_test.cpp
        client/resource_test.cpp
        config/access_test.cpp config/credentials_test.cpp config/kubeconfig_test.cpp
        http/http_answer_test.cpp http/http_transport_test.cpp http/line_stream_test.cpp http/tls_test.cpp
    LINK scout::test_kube)

scout_test(kube
    SOURCES
        auth/admission_review_test.cpp auth/published_keys_cancel_test.cpp
        client/client_names_test.cpp client/error_texts_test.cpp
        config/environment_proxy_test.cpp config/kubeconfig_shapes_test.cpp
        events/events_test.cpp
        json/reading_test.cpp
        kubevirt/records_test.cpp kubevirt/vmi_devices_test.cpp
        lease/leader_elector_test.cpp lease/lease_test.cpp
        objects/objects_test.cpp
        watch/informer_property_test.cpp watch/informer_server_test.cpp watch/reflector_pages_test.cpp
        watch/reflector_test.cpp watch/thing.cpp
    LINK scout::test_kube simdjson::simdjson Boost::json)

# Against a real control plane: docs in tests/bed/README.md.
scout_library(test_kube_bed
    SOURCES bed_fixture.cpp bed_objects.cpp fault_proxy.cpp
    PUBLIC scout::kube scout::test_certificates scout::test_support Boost::json
    PRIVATE scout::cluster OpenSSL::SSL)

scout_test(kube_bed
    SOURCES
        bed_self_test.cpp
        auth/bed_rights_test.cpp
        client/bed_client_test.cpp
        lease/bed_lease_test.cpp
        watch/bed_informer_test.cpp
    LINK scout::test_kube_bed scout::test_kube
    LABEL bed TIER ci WHOLE)
