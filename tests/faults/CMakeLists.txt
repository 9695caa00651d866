# SPDX-License-Identifier: Apache-2.0
# The checks of the fault run. The run itself is a step of tools/full.
scout_entry(faults_invariants quick e2e PYTHON invariants_test.py)

scout_stories(e2e_deadlines full deadlines_test.py)
scout_stories(e2e_slots full slots_test.py)
