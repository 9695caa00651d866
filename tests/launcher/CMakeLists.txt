# SPDX-License-Identifier: Apache-2.0
scout_test(launcher GRPC
    SOURCES domain_json_test.cpp fake_launcher.cpp launcher_client_test.cpp
        launcher_guests_test.cpp launcher_sockets_test.cpp launcher_table_test.cpp
    LINK scout::launcher)

# The stand-ins' own tests: KubeVirt's, on a real API server (tests/bed/README.md).
find_program(go_program go NO_CACHE)
if(go_program)
    add_test(NAME standin_go
        COMMAND "${go_program}" test -v -vet=off -count=1 -parallel=4
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}/standin")
    set_tests_properties(standin_go PROPERTIES LABELS "bed;tests/launcher" TIMEOUT 600
        SKIP_REGULAR_EXPRESSION "no bed: ")
else()
    add_test(NAME standin_go COMMAND "${CMAKE_COMMAND}" -E echo "no bed: Go is not installed")
    set_tests_properties(standin_go PROPERTIES LABELS "bed" SKIP_REGULAR_EXPRESSION "no bed: ")
endif()
