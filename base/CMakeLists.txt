# SPDX-License-Identifier: Apache-2.0
execute_process(COMMAND git rev-parse --short=12 HEAD
    WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}" OUTPUT_VARIABLE SCOUT_COMMIT
    OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT SCOUT_COMMIT)
    set(SCOUT_COMMIT "unknown")
endif()
configure_file(version.h.in "${CMAKE_BINARY_DIR}/base/version.h" @ONLY)

scout_library(base
    SOURCES alarm.cpp asio.cpp backoff.cpp base64.cpp byte_text.cpp certificate_facts.cpp
        certificate_names.cpp certificates.cpp child_process.cpp clock.cpp digest.cpp duration.cpp
        edit_distance.cpp file_lock.cpp files.cpp folder_watch.cpp go_duration.cpp lasting_task.cpp
        logging.cpp node_name.cpp offload.cpp percent.cpp places.cpp result.cpp shared_map.cpp shared_text.cpp
        system_text.cpp task_scope.cpp utf8.cpp
    PUBLIC Threads::Threads Boost::headers spdlog::spdlog tl::expected OpenSSL::SSL
    PRIVATE Boost::json)
target_include_directories(scout_base PUBLIC "${CMAKE_BINARY_DIR}")
target_compile_features(scout_base PUBLIC cxx_std_20)
