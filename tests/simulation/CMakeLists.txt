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

scout_test(simulation GRPC SOURCES ${tests} LINK scout::simulation)
add_dependencies(unit_tests_simulation evacuation_simulation)

function(simulation_seeds name folder)
    add_test(NAME simulation_${name} COMMAND "${folder}/evacuation_simulation" ${ARGN})
    set_tests_properties(simulation_${name} PROPERTIES LABELS unit TIMEOUT 1200 COST 150)
endfunction()

# Sanitizers make seeds slow, so most need the programs of another build.
simulation_seeds(few_seeds "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}" run 1 20)
if(SCOUT_TESTED_PROGRAMS)
    simulation_seeds(seeds_1 "${tested_programs}" run 1 500)
    simulation_seeds(seeds_2 "${tested_programs}" run 501 1000)
    simulation_seeds(interference "${tested_programs}" --interference run 1 100)
endif()
