// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "drain/disks/request.h"
#include "drain/operations.h"

namespace scout::drain::disks {

/// Drives the disk move of one VM, without I/O. Each round reads the VM's objects from the API
/// server and makes at most one write, so another process can continue after any operation.
class Reconciler {
public:
    Reconciler(Request request, Host host);
    Reconciler(const Reconciler&) = delete;
    Reconciler& operator=(const Reconciler&) = delete;
    Reconciler(Reconciler&&) noexcept;
    Reconciler& operator=(Reconciler&&) noexcept;
    ~Reconciler();

    /// Returns op::Wait between rounds, and once there is a summary(). Carry any other operation
    /// out and report() it. One that is not reported counts as not carried out.
    [[nodiscard]] Operation step(SteadyTime now, WallTime wall);
    void report(const Outcome& outcome);

    /// Goes back to the old claims, unless the guest switches first.
    void cancel();

    [[nodiscard]] const std::optional<Summary>& summary() const;
    /// As last read. Null before the move has begun.
    [[nodiscard]] const Record* record() const;
    /// The name of the migration that copies the disks now, or empty.
    [[nodiscard]] const std::string& migration() const;

private:
    class Rounds;
    std::unique_ptr<Rounds> rounds_;
};

}  // namespace scout::drain::disks
