# SPDX-License-Identifier: Apache-2.0
scout_test(listener SOURCES outbox_test.cpp LINK scout::listener)

add_dependencies(unit_tests_listener virt-scout-listener)
scout_entry(listener_mock_daemon quick unit PYTHON mock_daemon_test.py "${programs}" -v)
scout_entry(listener_libvirtd ci libvirt PYTHON libvirtd_test.py "${programs}" -v)
