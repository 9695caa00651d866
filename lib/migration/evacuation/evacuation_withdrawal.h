// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "migration/evacuation/evacuation_request.h"

namespace scout::migration::evacuation {

/// Undoes a request: cancels the mark, deletes the migrations, and lists them once more. The mark
/// goes first, because KubeVirt replaces each deleted migration while it is set.
class Withdrawal {
public:
    [[nodiscard]] Command next(const Inputs& in, const Request& request) const;
    [[nodiscard]] Command next_deletion(const Inputs& in) const;

    void on_cancel(bool done) { mark_ = done ? Mark::cancelled : Mark::refused; }
    void on_deleted(const std::string& migration);
    void on_listed() { verified_ = true; }
    /// A request with a lost reply can set the mark after its cancellation.
    void on_mark_seen(Request& request, SteadyTime now);
    /// A new attempt needs a withdrawal of its own.
    void restart();

    [[nodiscard]] bool cancel_sent() const {
        return mark_ == Mark::cancelled || mark_ == Mark::refused;
    }
    [[nodiscard]] bool cancel_refused() const {
        return mark_ == Mark::refused || mark_ == Mark::refused_earlier;
    }
    [[nodiscard]] const std::set<std::string>& deleted() const { return deleted_; }
    /// KubeVirt keeps creating migrations, as under its drain taint or repeated evictions.
    [[nodiscard]] bool is_futile(const Inputs& in) const;
    [[nodiscard]] bool has_blocker(const Inputs& in) const;

private:
    enum class Mark : std::uint8_t { untouched, cancelled, refused, refused_earlier };

    [[nodiscard]] bool blocks_stop(const Inputs& in, const MoveFacts& migration) const;

    Mark mark_ = Mark::untouched;
    std::set<std::string> deleted_;  ///< migrations
    bool verified_ = false;          ///< the migrations were listed after the last deletion
};

}  // namespace scout::migration::evacuation
