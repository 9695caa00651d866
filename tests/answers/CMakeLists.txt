# SPDX-License-Identifier: Apache-2.0
# scoutctl's answers on dumps that are shaped like those of real clusters. Each *_test.py is one test.
add_dependencies(unit_tests_answers scoutctl virt-scout-agent virt-scout-aggregator)

# The page needs a browser. The others repeat commands on many variations of their input.
set(ci_suites page absent_input advice agreement components dump_forms one_assessment outcome platform real_cluster sources)

file(GLOB scripts CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *_test.py)
foreach(script IN LISTS scripts)
    string(REPLACE "_test.py" "" name ${script})
    set(tier quick)
    if(name IN_LIST ci_suites)
        set(tier ci)
    endif()
    scout_entry(answers_${name} ${tier} unit ENVIRONMENT "SCOUTCTL=${programs}/scoutctl" PYTHON ${script} -v)
endforeach()
