# SPDX-License-Identifier: Apache-2.0
# Two hosts with real guests.
scout_program(lab_forecast SOURCES lab_forecast.cpp LINK scout::migration)

function(scout_lab_test name tier)
    scout_entry(${name} ${tier} lab SKIP "no lab: " PYTHON ${ARGN})
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
endfunction()

set(cluster "${programs}" "${launchers}" "${bed}")
scout_lab_test(lab ci lab_test.py)
scout_lab_test(lab_container_disks ci container_disks_test.py)
scout_lab_test(lab_preflight ci preflight_test.py ${cluster} Story)
scout_lab_test(lab_preflight_faults full preflight_test.py ${cluster} Faults)
scout_lab_test(lab_launchers full launchers_test.py "${launchers}")
scout_lab_test(lab_forecast full forecast_test.py "$<TARGET_FILE:lab_forecast>")
scout_lab_test(lab_agents full agents_test.py "${programs}" "${launchers}")
scout_lab_test(lab_evacuation full real_evacuation_test.py ${cluster})
scout_lab_test(lab_convergence full convergence_test.py ${cluster})

scout_program(print_stop_hook SOURCES print_stop_hook.cpp LINK scout::cluster)
add_dependencies(ci_tests print_stop_hook)
scout_entry(lab_stop_hook ci lab SKIP "no lab: " PYTHON stop_hook_test.py "$<TARGET_FILE:print_stop_hook>")
