# SPDX-License-Identifier: Apache-2.0
execute_process(COMMAND git rev-parse --short=12 HEAD
    WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}" OUTPUT_VARIABLE SCOUT_COMMIT
    OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT SCOUT_COMMIT)
    set(SCOUT_COMMIT "unknown")
endif()
configure_file(version.h.in "${CMAKE_BINARY_DIR}/base/version.h" @ONLY)
configure_file(commit.cpp.in commit.cpp @ONLY)

scout_library(base
    SOURCES
        clock.cpp logging.cpp result.cpp utf8.cpp
        async/alarm.cpp async/asio.cpp async/backoff.cpp async/lasting_task.cpp async/offload.cpp async/places.cpp
        async/task_scope.cpp async/timer.cpp
        crypto/base64.cpp crypto/certificate_facts.cpp crypto/certificate_names.cpp crypto/certificates.cpp
        crypto/digest.cpp
        os/child_process.cpp os/file_lock.cpp os/files.cpp os/folder_watch.cpp os/system_text.cpp
        text/byte_text.cpp text/duration.cpp text/edit_distance.cpp text/go_duration.cpp text/node_name.cpp
        text/percent.cpp text/shared_map.cpp text/shared_text.cpp
        yaml/lenient_yaml.cpp yaml/yaml_events.cpp yaml/yaml_tree.cpp
    PUBLIC Threads::Threads Boost::headers spdlog::spdlog tl::expected OpenSSL::SSL
    PRIVATE Boost::json PkgConfig::LIBYAML)
target_sources(scout_base PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/commit.cpp")
target_include_directories(scout_base PUBLIC "${CMAKE_BINARY_DIR}")
target_compile_features(scout_base PUBLIC cxx_std_20)
