# SPDX-License-Identifier: Apache-2.0
scout_test(listener SOURCES outbox_test.cpp LINK scout::listener)

add_dependencies(unit_tests_listener virt-scout-listener)
foreach(script mock_daemon libvirtd)
    add_test(NAME listener_${script}
        COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py"
            "$<TARGET_FILE_DIR:virt-scout-listener>" -v)
endforeach()
set_tests_properties(listener_mock_daemon PROPERTIES LABELS unit TIMEOUT 300)
set_tests_properties(listener_libvirtd PROPERTIES LABELS libvirt TIMEOUT 600)
