// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/queue_turns.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/evacuation_outlook.h"

namespace scout::migration {
namespace {

/// Deadlines that are closer together than this are equally urgent.
constexpr std::chrono::seconds same_urgency{5};
/// A deferred request keeps this much time for the migration's start-up.
constexpr std::chrono::seconds start_up_reserve{15};

/// KubeVirt retries a pending migration every 5 s, but tries a new one at once. So a new request
/// would take the next free slot from a more urgent VM.
bool would_overtake(const MoveCandidate& newcomer, const std::vector<MoveCandidate>& all,
                    unsigned slots) {
    const auto begun =
        std::ranges::count_if(all, [](const auto& one) { return one.wanted && one.begun; });
    const bool can_wait = newcomer.left > (2 * newcomer.duration) + start_up_reserve;
    return can_wait && static_cast<std::size_t>(begun) >= slots &&
           std::ranges::any_of(all, [&newcomer](const auto& one) {
               return one.wanted && one.awaits_slot && one.left + same_urgency < newcomer.left;
           });
}

/// The migration that is furthest behind, if every slot holds one that is too slow. Only one gives
/// way, because the others may then get its share of the link.
std::optional<std::size_t> slowest_of_stuck(const std::vector<MoveCandidate>& all, unsigned slots) {
    std::optional<std::size_t> slowest;
    unsigned running = 0;
    const auto delay = [&all](std::size_t i) { return all[i].measured_duration - all[i].left; };
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (!all[i].running) {
            continue;
        }
        if (!all[i].wanted || all[i].measured_duration <= all[i].left) {
            return std::nullopt;
        }
        ++running;
        slowest = slowest && delay(*slowest) >= delay(i) ? slowest : i;
    }
    return running >= slots ? slowest : std::nullopt;
}

}  // namespace

std::vector<QueueTurn> queue_turns(std::vector<MoveCandidate> candidates, unsigned slots) {
    const auto slowest = slowest_of_stuck(candidates, slots);
    // A migration that is cancelled, or would be for a waiting VM, frees its slot.
    for (std::size_t i = 0; i < candidates.size(); ++i) {
        if (auto& one = candidates[i]; one.running && (!one.wanted || i == slowest)) {
            one.running = one.wanted = false;
        }
    }
    const auto in_time = queued_in_time(candidates, slots);
    std::vector<QueueTurn> turns(candidates.size(), QueueTurn::in_time);
    for (std::size_t i = 0; i < candidates.size(); ++i) {
        const auto& one = candidates[i];
        if (!in_time[i]) {
            turns[i] = QueueTurn::too_late;
        } else if (one.wanted && !one.begun && would_overtake(one, candidates, slots)) {
            turns[i] = QueueTurn::deferred;
        } else if (slowest && one.wanted && one.awaits_slot) {
            turns[*slowest] = QueueTurn::displaced;
        }
    }
    return turns;
}

}  // namespace scout::migration
