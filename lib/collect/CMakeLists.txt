# SPDX-License-Identifier: Apache-2.0
scout_library(collect
    SOURCES collect.cpp dump_file.cpp lists.cpp logs.cpp redact.cpp
    PUBLIC scout::cluster
    PRIVATE scout::fleet scout::preflight Boost::json simdjson::simdjson ZLIB::ZLIB)
