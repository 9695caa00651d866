// SPDX-License-Identifier: Apache-2.0
#include "assess/facts.h"

namespace scout::assess {

void assess_components(const Facts& /*facts*/, Roots& /*roots*/, std::vector<Subject>& /*out*/) {}

}  // namespace scout::assess
