// SPDX-License-Identifier: Apache-2.0
#include "base/text/shared_text.h"

namespace scout {

SharedText::SharedText(std::string_view text) : body_(text.empty() ? nullptr : new Body(text)) {}

}  // namespace scout
