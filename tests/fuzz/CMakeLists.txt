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
scout_fuzz(document_fuzz LINK scout::documents)
scout_fuzz(dump_fuzz LINK scout::cluster)
scout_fuzz(hook_fuzz LINK scout::agent)
scout_fuzz(kube_fuzz LINK scout::kube simdjson::simdjson)
scout_fuzz(kubeconfig_fuzz LINK scout::kube)
scout_fuzz(launcher_fuzz LINK scout::launcher scout::documents)
scout_fuzz(move_fuzz LINK scout::cluster)
scout_fuzz(preflight_fuzz LINK scout::preflight)
scout_fuzz(pressure_fuzz LINK scout::pressure)
scout_fuzz(query_fuzz LINK scout::aggregator)
scout_fuzz(snapshot_fuzz LINK scout::aggregator)
scout_fuzz(subject_fuzz LINK scout::cli_fleet)
scout_fuzz(token_fuzz LINK scout::kube)

foreach(name one-node profile)
    set(seed "${CMAKE_BINARY_DIR}/seeds/snapshot_fuzz/${name}")
    set(source "${CMAKE_CURRENT_SOURCE_DIR}/seeds/snapshot_fuzz/${name}.txtpb")
    add_custom_command(OUTPUT "${seed}"
        COMMAND "${CMAKE_COMMAND}" -E make_directory "${CMAKE_BINARY_DIR}/seeds/snapshot_fuzz"
        COMMAND sh -c "\"$<TARGET_FILE:protobuf::protoc>\" -I '${CMAKE_SOURCE_DIR}/proto' \
--encode=virt_scout.v1.Snapshot virt_scout/v1/snapshot.proto <'${source}' >'${seed}'"
        DEPENDS "${source}" "${CMAKE_SOURCE_DIR}/proto/virt_scout/v1/snapshot.proto" VERBATIM)
    list(APPEND snapshot_seeds "${seed}")
endforeach()
add_custom_target(snapshot_seeds DEPENDS ${snapshot_seeds})
add_dependencies(fuzz_targets snapshot_seeds)
