# SPDX-License-Identifier: Apache-2.0
scout_test(base
    SOURCES
        utf8_test.cpp
        async/alarm_test.cpp async/backoff_test.cpp async/lasting_task_test.cpp async/offload_test.cpp
        async/places_test.cpp async/shield_test.cpp async/task_scope_test.cpp
        crypto/base64_test.cpp crypto/certificates_test.cpp
        os/child_process_test.cpp os/file_lock_test.cpp os/files_test.cpp os/folder_watch_test.cpp
        text/byte_text_test.cpp text/duration_test.cpp text/edit_distance_test.cpp text/go_duration_test.cpp
        text/node_name_test.cpp text/percent_test.cpp text/text_test.cpp
        yaml/yaml_tree_test.cpp
    LINK scout::base Boost::json)
