# SPDX-License-Identifier: Apache-2.0
scout_library(probe
    SOURCES address.cpp facts.cpp link.cpp measure.cpp protocol.cpp responder.cpp station.cpp sync_port.cpp
    PUBLIC scout::base Boost::json)
