// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/queue_turns.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "migration/evacuation/evacuation_outlook.h"
#include "migration/evacuation/evacuation_types.h"

namespace scout::migration {
namespace {

/// Deadlines that are closer together than this are equally urgent.
constexpr std::chrono::seconds same_urgency{5};
/// Time for KubeVirt to notice a free slot, and for the migration's start-up.
constexpr std::chrono::seconds start_up_reserve{20};

bool can_wait(const MoveCandidate& one) {
    return one.left > (2 * one.duration) + start_up_reserve;
}

bool is_too_slow(const MoveCandidate& one) {
    return one.running && one.measured_duration > one.left;
}

/// KubeVirt retries a pending migration every 5 s, but tries a new one at once. So a new request
/// would take the next free slot from a more urgent VM, also from one between two attempts.
bool would_overtake(const MoveCandidate& newcomer, const std::vector<MoveCandidate>& all,
                    unsigned slots) {
    const auto begun = std::ranges::count_if(all, [&newcomer](const auto& one) {
        return &one != &newcomer && one.wanted && (one.begun || one.retrying);
    });
    return static_cast<std::size_t>(begun) >= slots &&
           std::ranges::any_of(all, [&newcomer](const auto& one) {
               return one.wanted && (one.awaits_slot || one.retrying) &&
                      one.left + same_urgency < newcomer.left;
           });
}

/// Of the migrations that are too slow, the one that is furthest behind. None while a slot is free
/// or being freed: only one gives way, because the others may then get its share of the link.
std::optional<std::size_t> slowest_of(const std::vector<MoveCandidate>& all, unsigned slots) {
    std::optional<std::size_t> slowest;
    unsigned running = 0;
    const auto delay = [&all](std::size_t i) { return all[i].measured_duration - all[i].left; };
    for (std::size_t i = 0; i < all.size(); ++i) {
        running += all[i].running && all[i].wanted ? 1 : 0;
        if (all[i].wanted && is_too_slow(all[i]) && (!slowest || delay(i) > delay(*slowest))) {
            slowest = i;
        }
    }
    return running >= slots ? slowest : std::nullopt;
}

}  // namespace

std::vector<QueueTurn> queue_turns(const std::vector<MoveCandidate>& candidates, unsigned slots) {
    const auto slowest = slowest_of(candidates, slots);
    const bool all_stuck = std::ranges::all_of(
        candidates, [](const auto& one) { return !one.running || is_too_slow(one); });
    // A migration that is cancelled, or would be for a waiting VM, frees its slot.
    auto queue = candidates;
    for (std::size_t i = 0; i < queue.size(); ++i) {
        if (queue[i].running && (!queue[i].wanted || i == slowest)) {
            queue[i].running = queue[i].wanted = false;
        }
    }
    const auto in_time = queued_in_time(queue, slots);
    std::vector<QueueTurn> turns(candidates.size(), QueueTurn::in_time);
    for (std::size_t i = 0; i < candidates.size(); ++i) {
        const auto& one = candidates[i];
        if (one.wanted && !one.begun && can_wait(one) && would_overtake(one, candidates, slots)) {
            turns[i] = QueueTurn::deferred;
        } else if (!in_time[i]) {
            turns[i] = QueueTurn::too_late;
        } else if (slowest && one.wanted && one.awaits_slot && (all_stuck || !can_wait(one))) {
            turns[*slowest] = QueueTurn::displaced;
        }
    }
    return turns;
}

}  // namespace scout::migration
