# SPDX-License-Identifier: Apache-2.0
# Install rules: programs, units, their user and example settings.
include(GNUInstallDirs)

# scoutctl hands questions to an aggregator on to scoutctl-fleet, which it looks for beside itself.
install(TARGETS virt-scout-agent virt-scout-aggregator scoutctl scoutctl-fleet
    RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}")
install(CODE "include([[${CMAKE_CURRENT_SOURCE_DIR}/WriteUnit.cmake]])")
foreach(daemon agent aggregator)
    set(unit "${CMAKE_CURRENT_BINARY_DIR}/virt-scout-${daemon}.service")
    install(CODE "scout_write_unit([[${CMAKE_CURRENT_SOURCE_DIR}/virt-scout-${daemon}.service.in]] [[${unit}]]
        [[${CMAKE_INSTALL_BINDIR}/virt-scout-${daemon}]])")
    install(FILES "${unit}"
        DESTINATION lib/systemd/system)
    # Examples, not /etc itself: an installation must not replace what an administrator wrote.
    install(FILES ${daemon}.yaml DESTINATION "${CMAKE_INSTALL_DATADIR}/doc/virt-scout/examples")
    if(BUILD_TESTING)
        add_test(NAME systemd.ExampleSettingsAreGood_${daemon} COMMAND virt-scout-${daemon}
            --config "${CMAKE_CURRENT_SOURCE_DIR}/${daemon}.yaml" --check-config)
        set_tests_properties(systemd.ExampleSettingsAreGood_${daemon} PROPERTIES LABELS "quick;unit")
        add_dependencies(unit_tests virt-scout-${daemon})
    endif()
endforeach()
install(FILES virt-scout.sysusers.conf DESTINATION lib/sysusers.d RENAME virt-scout.conf)

if(BUILD_TESTING)
    foreach(script install arguments)
        add_test(NAME packages_${script}
            COMMAND "${Python3_EXECUTABLE}" -B "${CMAKE_SOURCE_DIR}/tests/packages/${script}_test.py")
        set_tests_properties(packages_${script} PROPERTIES LABELS "quick;unit" TIMEOUT 300)
    endforeach()
endif()
