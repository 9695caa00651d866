# SPDX-License-Identifier: Apache-2.0
# Everything that comes from the distribution, found once.

find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(spdlog REQUIRED)
find_package(tl-expected REQUIRED)
find_package(Protobuf REQUIRED)
find_package(gRPC CONFIG REQUIRED)
find_package(pugixml REQUIRED)
find_package(simdjson REQUIRED)
find_path(XXHASH_INCLUDE_DIR xxhash.h REQUIRED)
find_package(ZLIB REQUIRED)
find_package(CLI11 REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LIBVIRT REQUIRED IMPORTED_TARGET libvirt)
# Its library is loaded when it is needed (libvirt_glue/api/library.h).
add_library(scout_libvirt_headers INTERFACE)
target_include_directories(scout_libvirt_headers SYSTEM INTERFACE ${LIBVIRT_INCLUDE_DIRS})
pkg_check_modules(LIBYAML REQUIRED IMPORTED_TARGET yaml-0.1)
# Its library is loaded when an archive is read (lib/cluster/source/dump_archive.cpp).
find_path(LIBARCHIVE_INCLUDE_DIR archive.h REQUIRED)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
if(BUILD_TESTING)
    find_package(GTest REQUIRED)
endif()
