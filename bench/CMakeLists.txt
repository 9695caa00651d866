# SPDX-License-Identifier: Apache-2.0
# Programs that print numbers beside a peer measured in the same run; tools/bench runs them all.
add_library(scout_bench_report STATIC report.cpp)
target_link_libraries(scout_bench_report PRIVATE scout_flags)
target_include_directories(scout_bench_report PUBLIC "${CMAKE_SOURCE_DIR}")

scout_program(matrix_bench SOURCES matrix_bench.cpp fleet.cpp LINK scout::migration scout_bench_report)
scout_program(levels_bench SOURCES levels_bench.cpp fleet.cpp LINK scout::cluster scout_bench_report)
scout_program(where_bench GRPC SOURCES where_bench.cpp fleet.cpp
    LINK scout::aggregator scout::cli scout::wire_fleet scout_bench_report)
scout_program(where_timer SOURCES where_timer.cpp LINK scout::cluster scout_bench_report)
scout_program(documents_bench SOURCES documents_bench.cpp
    LINK scout::documents scout_bench_report pugixml::pugixml)
# Without the precompiled headers, so that the peer loads no library of ours.
add_executable(dump_peer dump_peer.cpp)
target_link_libraries(dump_peer PRIVATE scout_flags simdjson::simdjson PkgConfig::LIBYAML)
add_subdirectory(informers)
if(BUILD_TESTING)  # certificates and launchers as the tests have them
    add_subdirectory(agent_streams)
    scout_program(hook_bench GRPC SOURCES hook_bench.cpp ../tests/launcher/fake_launcher.cpp
        LINK scout::agent scout::test_support scout_bench_report)
    scout_program(policy_bench GRPC SOURCES policy_bench.cpp
        LINK scout::aggregator scout::test_support scout_bench_report)
endif()

# What tools/bench runs, without the tests.
add_custom_target(benchmarks DEPENDS matrix_bench levels_bench where_bench documents_bench dump_peer node_informer
    where_timer scoutctl virt-scout-agent virt-scout-aggregator virt-scout-listener)
if(BUILD_TESTING)
    add_dependencies(benchmarks agent_streams_bench returning_agents_bench hook_bench policy_bench)
endif()
