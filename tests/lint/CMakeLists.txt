# SPDX-License-Identifier: Apache-2.0
scout_entry(lint quick lint PYTHON lint.py "${CMAKE_SOURCE_DIR}")
scout_entry(lint_self_test quick lint PYTHON lint_self_test.py)
scout_entry(lint_layers quick lint PYTHON layers_test.py)
scout_entry(lint_size quick lint PYTHON size_test.py)
scout_entry(lint_tiers quick lint PYTHON tiers_test.py "${CMAKE_BINARY_DIR}")
