# SPDX-License-Identifier: Apache-2.0
scout_library(documents
    SOURCES capabilities_document.cpp cpu_map_document.cpp cpu_map_files.cpp domain_document.cpp
        domain_rules.cpp folder.cpp node_documents.cpp profile_document.cpp reader.cpp xml.cpp
    PUBLIC scout::base scout::migration
    PRIVATE pugixml::pugixml simdjson::simdjson)
