# SPDX-License-Identifier: Apache-2.0
# Unity builds: the sources of one target in one folder are compiled as one translation unit.
# See docs/decisions/0017-build-time.md.

option(SCOUT_UNITY "compile the sources of each folder as one translation unit" ON)

# scout_unity(OUT TARGET SOURCE…): sets OUT to the files that TARGET compiles for these sources.
# CMake's UNITY_BUILD includes sources by absolute path, so two clones could not share a compiler cache.
function(scout_unity out target)
    if(NOT SCOUT_UNITY)
        set(${out} ${ARGN} PARENT_SCOPE)
        return()
    endif()
    set(groups "")
    foreach(source IN LISTS ARGN)
        cmake_path(ABSOLUTE_PATH source NORMALIZE)
        cmake_path(RELATIVE_PATH source BASE_DIRECTORY "${CMAKE_SOURCE_DIR}")
        cmake_path(GET source PARENT_PATH folder)
        string(MAKE_C_IDENTIFIER "${folder}" group)
        list(APPEND groups ${group})
        string(APPEND includes_${group} "#include \"${source}\"\n")
    endforeach()
    list(REMOVE_DUPLICATES groups)
    set(units "")
    foreach(group IN LISTS groups)
        set(unit "${CMAKE_CURRENT_BINARY_DIR}/unity/${target}/${group}.cpp")
        file(CONFIGURE OUTPUT "${unit}" CONTENT "${includes_${group}}")
        list(APPEND units "${unit}")
    endforeach()
    set(${out} ${units} PARENT_SCOPE)
endfunction()
