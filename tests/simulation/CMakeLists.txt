# SPDX-License-Identifier: Apache-2.0
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
set(tests ${sources})
list(FILTER tests INCLUDE REGEX "_test[.]cpp$")
list(FILTER sources EXCLUDE REGEX "(_test|/main)[.]cpp$")

scout_library(simulation GRPC SOURCES ${sources} PUBLIC scout::agent scout::aggregator Boost::json)
target_include_directories(scout_simulation PUBLIC "${CMAKE_SOURCE_DIR}/tests")
scout_program(evacuation_simulation GRPC SOURCES main.cpp LINK scout::simulation)
scout_test(simulation GRPC SOURCES ${tests} LINK scout::simulation)
