# SPDX-License-Identifier: Apache-2.0
bundleversion: 0.1.0
projectname: Harvester
