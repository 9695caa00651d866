# SPDX-License-Identifier: Apache-2.0
# How every target of the tree is built: flags, where programs land, the declaring functions.

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# Another compiler may have new warnings, which must not stop a user's first build.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION MATCHES "^19[.]"
    AND NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR)
    set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()

find_program(SCOUT_CCACHE ccache)
if(SCOUT_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    set(CMAKE_CXX_COMPILER_LAUNCHER
        "${CMAKE_COMMAND};-E;env;CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime;CCACHE_DEPEND=1;${SCOUT_CCACHE}")
endif()

# lld links the instrumented test programs several times faster than GNU ld.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=lld SCOUT_HAS_LLD)
if(SCOUT_HAS_LLD)
    add_link_options(-fuse-ld=lld)
endif()
# A unity object holds a whole folder. The linker drops the functions that a program does not call.
add_compile_options($<$<CONFIG:Release>:-ffunction-sections> $<$<CONFIG:Release>:-fdata-sections>)
add_link_options($<$<CONFIG:Release>:LINKER:--gc-sections>)

option(SCOUT_SANITIZER_IGNORELIST "apply cmake/sanitizer-ignorelist.txt (clang only)" OFF)
if(SCOUT_SANITIZER_IGNORELIST)
    # The path is relative so that clones share the compiler cache.
    file(RELATIVE_PATH ignorelist "${CMAKE_BINARY_DIR}" "${CMAKE_CURRENT_LIST_DIR}/sanitizer-ignorelist.txt")
    add_compile_options(-fsanitize-ignorelist=${ignorelist})
endif()

# Designated initialisers leave out what has a default; GCC calls that missing.
add_library(scout_flags INTERFACE)
# gRPC brings -pthread to some targets: precompiled headers want the same for all.
target_compile_options(scout_flags INTERFACE
    -pthread -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual
    -Wold-style-cast -Wformat=2 -Wno-missing-field-initializers
    $<$<CXX_COMPILER_ID:GNU>:-Wduplicated-cond -Wlogical-op>
    # GCC 12 puts Asio's operator new of coroutine frames into the caller and then finds that its
    # operator delete, a call, does not fit.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>
    # In a unity build GCC takes every source for a header, and warns about file-local types in it.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>
    # GCC 12's std::stable_sort names a function that its own headers mark deprecated.
    $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)
target_compile_definitions(scout_flags INTERFACE BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
target_include_directories(scout_flags INTERFACE
    "${CMAKE_SOURCE_DIR}" "${CMAKE_SOURCE_DIR}/lib" "${CMAKE_BINARY_DIR}")

# Sources of tests are not optimised, whatever the libraries are that they link: half of their time to compile.
add_library(scout_test_flags INTERFACE)
target_compile_options(scout_test_flags INTERFACE -O0)
# Without optimisation simdjson gives its types more members than they have in the libraries.
target_compile_definitions(scout_test_flags INTERFACE
    $<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:SIMDJSON_DEVELOPMENT_CHECKS=0>)

# The tests start thousands of unoptimised programs. See docs/decisions/0017-build-time.md.
option(SCOUT_QUICK_PROGRAMS "link programs at a fixed address, and with optimised string functions" OFF)
if(SCOUT_QUICK_PROGRAMS)
    file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/strings.cpp" CONTENT [[
#include <string>
#include <string_view>
#include <vector>
template class std::basic_string<char>;
template class std::basic_string_view<char>;
template class std::vector<std::string>;
]])
    add_library(scout_strings OBJECT "${CMAKE_BINARY_DIR}/strings.cpp")
    target_link_libraries(scout_strings PRIVATE scout_flags)
    target_compile_options(scout_strings PRIVATE -O2 -fno-omit-frame-pointer)
endif()

# scout_compile(TARGET HEADERS SOURCE…): gives TARGET its sources, the flags and a set of precompiled headers.
function(scout_compile target headers)
    scout_unity(units ${target} ${ARGN})
    target_sources(${target} PRIVATE ${units})
    target_link_libraries(${target} PRIVATE scout_flags)
    scout_use_headers(${target} ${headers})
    get_target_property(type ${target} TYPE)
    if(SCOUT_QUICK_PROGRAMS AND type STREQUAL "EXECUTABLE")
        # This object comes first on the command line, and the linker keeps the first copy of a template function.
        target_sources(${target} PRIVATE $<TARGET_OBJECTS:scout_strings>)
        target_link_options(${target} PRIVATE -no-pie)
    endif()
endfunction()

# In the functions below, GRPC selects the precompiled headers that include gRPC and protobuf, and CLI those
# with CLI11, where the build has them.
macro(scout_choose_headers out kind)
    set(${out} scout_${kind}_headers)
    if(arg_GRPC)
        set(${out} scout_${kind}_grpc_headers)
    elseif(arg_CLI AND TARGET scout_${kind}_cli_headers)
        set(${out} scout_${kind}_cli_headers)
    endif()
endmacro()

# scout_library(name [GRPC | CLI] SOURCES … [PUBLIC …] [PRIVATE …]): one folder, one library, target scout::name.
function(scout_library name)
    cmake_parse_arguments(arg "GRPC;CLI" "" "SOURCES;PUBLIC;PRIVATE" ${ARGN})
    add_library(scout_${name} STATIC)
    add_library(scout::${name} ALIAS scout_${name})
    target_include_directories(scout_${name} PUBLIC "${CMAKE_SOURCE_DIR}" "${CMAKE_SOURCE_DIR}/lib")
    target_link_libraries(scout_${name} PUBLIC ${arg_PUBLIC} PRIVATE ${arg_PRIVATE})
    scout_choose_headers(headers product)
    scout_compile(scout_${name} ${headers} ${arg_SOURCES})
endfunction()

# scout_program(name [GRPC] SOURCES … LINK …): a program in build/<preset>/bin.
function(scout_program name)
    cmake_parse_arguments(arg "GRPC" "" "SOURCES;LINK" ${ARGN})
    add_executable(${name})
    target_link_libraries(${name} PRIVATE ${arg_LINK})
    scout_choose_headers(headers product)
    scout_compile(${name} ${headers} ${arg_SOURCES})
endfunction()
