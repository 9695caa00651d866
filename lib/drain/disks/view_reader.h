// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>

#include "drain/disks/request.h"
#include "drain/disks/view.h"
#include "drain/operations.h"

namespace scout::drain::disks {

/// The reads of one round. Their order matters. A write to the VM conflicts if the VM has changed
/// since the first read, and a migration that is seen to be over has left its result in the VMI.
class ViewReader {
public:
    /// `vm` is NAMESPACE/NAME.
    explicit ViewReader(std::string_view vm);

    /// None once the view is complete. `record` may be null.
    [[nodiscard]] std::optional<op::ReadObjects> next(const Record* record) const;
    void take(const op::ReadObjects& read, const json::array& objects, const Record* record);
    void restart();

    [[nodiscard]] const View& view() const { return view_; }

private:
    std::string ns_;
    std::string name_;
    std::size_t reads_ = 0;
    View view_;
};

}  // namespace scout::drain::disks
