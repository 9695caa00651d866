# SPDX-License-Identifier: Apache-2.0
policies:
  - name: busy
