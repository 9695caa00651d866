// SPDX-License-Identifier: Apache-2.0
// Prints the preStop hook of a launcher's compute container.
#include <iostream>

#include "cluster/evacuation/stop_hook_script.h"

int main() {
    std::cout << scout::cluster::stop_hook_script({.is_compute = true});
}
