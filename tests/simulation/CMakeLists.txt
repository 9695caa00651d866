# SPDX-License-Identifier: Apache-2.0
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
set(tests ${sources})
list(FILTER tests INCLUDE REGEX "_test[.]cpp$")
list(FILTER sources EXCLUDE REGEX "(_test|/main)[.]cpp$")

scout_library(simulation GRPC SOURCES ${sources} PUBLIC scout::agent scout::aggregator Boost::json)
target_include_directories(scout_simulation PUBLIC "${CMAKE_SOURCE_DIR}/tests")
scout_program(evacuation_simulation GRPC SOURCES main.cpp LINK scout::simulation)
if(NOT BUILD_TESTING)
    return()
endif()

scout_test(simulation GRPC SOURCES ${tests} LINK scout::simulation PLAIN_HEAP CI Baseline InterferenceTest FULL LongBaseline)
add_dependencies(unit_tests_simulation evacuation_simulation)

function(simulation_seeds name tier)
    scout_entry(simulation_${name} ${tier} unit COST 150 COMMAND evacuation_simulation ${ARGN})
endfunction()

simulation_seeds(few_seeds quick run 1 20)
# Sanitizers make the other seeds too slow.
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize=")
    simulation_seeds(seeds_1 ci run 21 500)
    simulation_seeds(seeds_2 ci run 501 1000)
    simulation_seeds(interference ci --interference run 1 100)
endif()
