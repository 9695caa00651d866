// SPDX-License-Identifier: Apache-2.0
#include "assess/facts.h"

namespace scout::assess {

void assess_migrations(const Facts& /*facts*/, const Roots& /*roots*/,
                       std::vector<Subject>& /*out*/) {}

}  // namespace scout::assess
