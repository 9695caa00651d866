# SPDX-License-Identifier: Apache-2.0
# Runs during `cmake --install`, because --prefix can change the prefix after configuration.

# scout_write_unit(TEMPLATE OUTPUT PROGRAM): PROGRAM is absolute, or relative to the prefix.
function(scout_write_unit template output program)
    if(NOT IS_ABSOLUTE "${program}")
        set(program "${CMAKE_INSTALL_PREFIX}/${program}")
    endif()
    cmake_path(ABSOLUTE_PATH program NORMALIZE)
    if(program MATCHES "[\"'\\\\]")
        message(WARNING "systemd cannot start ${program}, because the path has a quote or a backslash")
    elseif(program MATCHES "^/(home|root|tmp|var/tmp)/")
        message(WARNING "systemd cannot start ${program}, because the unit hides home and temporary folders")
    endif()
    string(REPLACE "%" "%%" program "${program}")
    if(program MATCHES "[ \t]")
        set(program "\"${program}\"")
    endif()
    configure_file("${template}" "${output}" @ONLY)
endfunction()
