# SPDX-License-Identifier: Apache-2.0
# libFuzzer programs (preset asan, clang 19). Seeds lie in seeds/<program>; those in text form are
# turned into messages in <build>/seeds/<program>.
if(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    message(FATAL_ERROR "SCOUT_FUZZ needs clang: use 'cmake --preset asan'")
endif()

# scout_fuzz(name LINK …): the program of name.cpp.
function(scout_fuzz name)
    cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
    scout_program(${name} SOURCES ${name}.cpp LINK ${arg_LINK})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzz_targets ${name})
endfunction()

add_custom_target(fuzz_targets)
scout_fuzz(admission_fuzz LINK scout::cluster Boost::json)
scout_fuzz(answer_fuzz LINK scout::kube)
scout_fuzz(archive_fuzz LINK scout::cluster)
scout_fuzz(document_fuzz LINK scout::documents)
scout_fuzz(dump_fuzz LINK scout::cluster)
scout_fuzz(hook_fuzz LINK scout::agent)
scout_fuzz(kube_fuzz LINK scout::kube simdjson::simdjson)
scout_fuzz(kubeconfig_fuzz LINK scout::kube)
scout_fuzz(launcher_fuzz LINK scout::launcher scout::documents)
scout_fuzz(listener_fuzz LINK scout::listener)
scout_fuzz(move_fuzz LINK scout::cluster)
scout_fuzz(preflight_fuzz LINK scout::preflight)
scout_fuzz(pressure_fuzz LINK scout::pressure)
scout_fuzz(query_fuzz LINK scout::aggregator)
scout_fuzz(snapshot_fuzz LINK scout::aggregator)
scout_fuzz(subject_fuzz LINK scout::cli_fleet)
scout_fuzz(text_fuzz LINK scout::agent scout::aggregator scout::libvirt_glue)
scout_fuzz(token_fuzz LINK scout::kube)
scout_fuzz(wire_fuzz LINK scout::agent scout::aggregator)
scout_fuzz(yaml_fuzz LINK scout::check scout::cluster PkgConfig::LIBYAML)

file(GLOB text_seeds RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS seeds/*/*.txtpb)
file(GLOB protos "${CMAKE_SOURCE_DIR}/proto/virt_scout/v1/*.proto")
foreach(name IN LISTS text_seeds)
    set(source "${CMAKE_CURRENT_SOURCE_DIR}/${name}")
    string(REPLACE ".txtpb" "" seed "${name}")
    set(seed "${CMAKE_BINARY_DIR}/${seed}")
    cmake_path(GET seed PARENT_PATH folder)
    file(STRINGS "${source}" type REGEX "^# proto-message: ")
    string(REPLACE "# proto-message: " "" type "${type}")
    add_custom_command(OUTPUT "${seed}"
        COMMAND "${CMAKE_COMMAND}" -E make_directory "${folder}"
        COMMAND sh -c "\"$<TARGET_FILE:protobuf::protoc>\" -I '${CMAKE_SOURCE_DIR}/proto' \
--encode=virt_scout.v1.${type} virt_scout/v1/snapshot.proto virt_scout/v1/report.proto <'${source}' >'${seed}'"
        DEPENDS "${source}" ${protos} VERBATIM)
    list(APPEND built_seeds "${seed}")
endforeach()

# Each archive format, of the dump reader's seeds; and an archive of these archives.
set(archives "${CMAKE_BINARY_DIR}/seeds/archive_fuzz")
set(tar "${CMAKE_COMMAND}" -E tar)
add_custom_command(OUTPUT "${archives}/nested.zip"
    COMMAND "${CMAKE_COMMAND}" -E make_directory "${archives}-files"
    COMMAND "${CMAKE_COMMAND}" -E copy "${CMAKE_CURRENT_SOURCE_DIR}/seeds/dump_fuzz/list" "${archives}-files/list.json"
    COMMAND ${tar} cf "${archives}/dump.tar" archive_fuzz-files
    COMMAND ${tar} czf "${archives}/dump.tar.gz" archive_fuzz-files
    COMMAND ${tar} cjf "${archives}/dump.tar.bz2" archive_fuzz-files
    COMMAND ${tar} cJf "${archives}/dump.tar.xz" archive_fuzz-files
    COMMAND ${tar} cf "${archives}/dump.tar.zst" --zstd archive_fuzz-files
    COMMAND ${tar} cf "${archives}/dump.zip" --format=zip archive_fuzz-files
    COMMAND ${tar} cf "${archives}/nested.zip" --format=zip archive_fuzz/dump.zip archive_fuzz/dump.tar.gz
    WORKING_DIRECTORY "${CMAKE_BINARY_DIR}/seeds" VERBATIM)
file(MAKE_DIRECTORY "${archives}")

add_custom_target(fuzz_seeds ALL DEPENDS ${built_seeds} "${archives}/nested.zip")
add_dependencies(fuzz_targets fuzz_seeds)
