# SPDX-License-Identifier: Apache-2.0
execute_process(COMMAND git rev-parse --short=12 HEAD
    WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}" OUTPUT_VARIABLE SCOUT_COMMIT
    OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT SCOUT_COMMIT)
    set(SCOUT_COMMIT "unknown")
endif()
configure_file(version.h.in "${CMAKE_BINARY_DIR}/base/version.h" @ONLY)

scout_library(base
    SOURCES async/alarm.cpp async/asio.cpp async/backoff.cpp crypto/base64.cpp text/byte_text.cpp crypto/certificate_facts.cpp
        crypto/certificate_names.cpp crypto/certificates.cpp os/child_process.cpp clock.cpp crypto/digest.cpp text/duration.cpp
        text/edit_distance.cpp os/file_lock.cpp os/files.cpp os/folder_watch.cpp text/go_duration.cpp async/lasting_task.cpp
        logging.cpp text/node_name.cpp async/offload.cpp text/percent.cpp async/places.cpp result.cpp text/shared_map.cpp text/shared_text.cpp
        os/system_text.cpp async/task_scope.cpp utf8.cpp
    PUBLIC Threads::Threads Boost::headers spdlog::spdlog tl::expected OpenSSL::SSL
    PRIVATE Boost::json)
target_include_directories(scout_base PUBLIC "${CMAKE_BINARY_DIR}")
target_compile_features(scout_base PUBLIC cxx_std_20)
