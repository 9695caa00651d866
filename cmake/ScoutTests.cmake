# SPDX-License-Identifier: Apache-2.0
# Declares tests. Each ctest entry has three labels: its tier, its kind and its folder (tests/NAME).
#   tiers: quick (tools/test), ci (.ci/run), full (tools/full)
#   kinds: unit, lint, compat, libvirt, e2e, bed (needs the control plane), lab (needs two hosts)

option(SCOUT_CHECKED_HEAP "link unit tests with AddressSanitizer's allocator, which finds leaks (clang only)" OFF)

# Debian's interpreter comes first, because tools/test installs PyYAML for it.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# The arguments of most scripts. tools/lib/go.sh builds the last two.
set(programs "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
set(launchers "${CMAKE_SOURCE_DIR}/build/launchers/launchers")
set(bed "${CMAKE_SOURCE_DIR}/build/bed/bed")

# TIER_tests builds the programs of a tier, unit_tests those of that kind, and unit_tests_FOLDER those of one folder.
foreach(group quick ci full unit)
    add_custom_target(${group}_tests)
endforeach()

function(scout_test_folder folder)
    add_custom_target(unit_tests_${folder})
    add_dependencies(unit_tests unit_tests_${folder})
    add_subdirectory(${folder})
endfunction()

# scout_entry(NAME TIER KIND [TIMEOUT seconds] [COST number] [SKIP pattern…] [ENVIRONMENT name=value…]
#     COMMAND word… | PYTHON script argument…): one ctest entry, which runs in its source folder.
# Entries with a higher COST start first. An entry is skipped if its output matches SKIP.
function(scout_entry name tier kind)
    cmake_parse_arguments(PARSE_ARGV 3 arg "" "TIMEOUT;COST" "SKIP;ENVIRONMENT;COMMAND;PYTHON")
    if(arg_PYTHON)
        set(arg_COMMAND Python3::Interpreter -B ${arg_PYTHON})
    endif()
    add_test(NAME ${name} COMMAND ${arg_COMMAND} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(${name} PROPERTIES LABELS "${tier};${kind};tests/${folder}" TIMEOUT 1200)
    set(arg_SKIP_REGULAR_EXPRESSION ${arg_SKIP})
    foreach(property TIMEOUT COST SKIP_REGULAR_EXPRESSION ENVIRONMENT)
        if(arg_${property})
            set_property(TEST ${name} PROPERTY ${property} ${arg_${property}})
        endif()
    endforeach()
endfunction()

# scout_stories(NAME TIER SCRIPT [OPTIONS …] …): runs SCRIPT on a real API server. OPTIONS go to unittest, and the
# other arguments to scout_entry.
function(scout_stories name tier script)
    cmake_parse_arguments(PARSE_ARGV 3 story "" "" "OPTIONS")
    scout_entry(${name} ${tier} bed COST 100 SKIP "no cluster: " ${story_UNPARSED_ARGUMENTS}
        PYTHON ${script} "${programs}" "${launchers}" "${bed}" ${story_OPTIONS})
endfunction()

# scout_test(name [GRPC] SOURCES … LINK … [LABEL kind] [TIER tier] [CI suite…] [FULL suite…] [WHOLE] [PLAIN_HEAP]):
# one GoogleTest program, with one ctest entry for each suite. By default its kind is unit and its tier is quick.
# CI and FULL move suites to those tiers. PLAIN_HEAP turns SCOUT_CHECKED_HEAP off.
# WHOLE makes one entry for the FULL suites and one for the rest, for tests that share a control plane.
function(scout_test name)
    cmake_parse_arguments(arg "GRPC;WHOLE;PLAIN_HEAP" "LABEL;TIER" "SOURCES;LINK;CI;FULL" LABEL unit TIER quick ${ARGN})
    add_executable(${name}_test)
    scout_choose_headers(headers test)
    scout_compile(${name}_test ${headers} ${arg_SOURCES})
    # After the precompiled code, or the linker would take test_main for its inline functions.
    target_link_libraries(${name}_test PRIVATE scout_test_flags scout::test_support scout::test_main ${arg_LINK})
    add_dependencies(${arg_TIER}_tests ${name}_test)
    if(arg_CI)
        add_dependencies(ci_tests ${name}_test)
    endif()
    if(arg_LABEL STREQUAL "unit")
        add_dependencies(unit_tests_${folder} ${name}_test)
        if(SCOUT_CHECKED_HEAP AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT arg_PLAIN_HEAP)
            target_link_options(${name}_test PRIVATE -fsanitize=address)
        endif()
    endif()
    if(arg_WHOLE)
        scout_whole_entries(${name})
    else()
        scout_suite_entries(${name})
    endif()
endfunction()

# The next two functions read the arguments of scout_test.
function(scout_whole_entries name)
    list(TRANSFORM arg_FULL APPEND ".*")
    list(JOIN arg_FULL ":" slow)
    scout_entry(${name} ${arg_TIER} ${arg_LABEL} COST 200 SKIP "no bed: " COMMAND ${name}_test "--gtest_filter=*-${slow}")
    if(slow)
        scout_entry(${name}_slow full ${arg_LABEL} COST 400 TIMEOUT 7200 SKIP "no bed: "
            COMMAND ${name}_test "--gtest_filter=${slow}")
    endif()
endfunction()

function(scout_suite_entries name)
    set(suites "${CMAKE_CURRENT_BINARY_DIR}/${name}_suites.cmake")
    set(labels "${arg_LABEL};tests/${folder}")
    add_custom_command(TARGET ${name}_test POST_BUILD BYPRODUCTS "${suites}" VERBATIM
        COMMAND "${CMAKE_COMMAND}" "-DPROGRAM=$<TARGET_FILE:${name}_test>" -DNAME=${name} "-DLABELS=${labels}"
            -DTIER=${arg_TIER} "-DCI=${arg_CI}" "-DFULL=${arg_FULL}" "-DOUTPUT=${suites}"
            -P "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/ScoutListSuites.cmake")
    # A program that was not built fails instead of having no tests.
    file(CONFIGURE OUTPUT "${suites}.include" CONTENT [[
if(EXISTS "@suites@")
    include("@suites@")
else()
    add_test(@name@.NOT_BUILT @name@.NOT_BUILT)
    set_tests_properties(@name@.NOT_BUILT PROPERTIES LABELS "@arg_TIER@;@labels@")
endif()
]] @ONLY)
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${suites}.include")
endfunction()
