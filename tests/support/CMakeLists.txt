# SPDX-License-Identifier: Apache-2.0
scout_library(test_support
    SOURCES ask_program.cpp bed.cpp fake_cluster.cpp no_descriptor_left.cpp profiles.cpp relay.cpp run_to_end.cpp
        scripted_transport.cpp temporary_folder.cpp test_data.cpp verify_certificate.cpp
        wait_until.cpp
    PUBLIC scout::base scout::migration GTest::gmock
    PRIVATE Boost::json)
target_compile_definitions(scout_test_support PRIVATE SCOUT_SOURCE_ROOT="${CMAKE_SOURCE_DIR}")
# One that has a main() of its own keeps it.
scout_library(test_main SOURCES main.cpp PUBLIC GTest::gmock)
