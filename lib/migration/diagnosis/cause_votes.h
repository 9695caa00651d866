// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/signatures.h"

/// What speaks for which cause. Pure; any thread; nothing here fails.
namespace scout::migration {

/// Of a hint: what may be the reason of much counts less than what is about this very launcher.
enum class Weight : std::uint8_t {
    usual,
    deletion,   ///< of its VMI, in the right order by clocks that may differ
    container,  ///< how its own container ended
};

/// One thing that speaks for a cause.
struct Vote {
    Cause cause{};
    std::string resource;
    WallTime at;           ///< when it began; the epoch: not known
    std::string evidence;  ///< what says so
    Weight weight = Weight::usual;
};

/// What the facts say, each thing in its turn. Told: by whoever did it. Hinted: it may have been
/// so. What follows from any end of a launcher counts only where nothing else does.
struct Testimony {
    std::vector<Vote> told;
    std::vector<Vote> hinted;
    std::vector<std::string> evidence;  ///< also what speaks for nothing
    bool guest_ended = false;           ///< it shut down: its VMI or its launcher says so
    bool guest_failed = false;          ///< KubeVirt calls it Failed, or crashed
    bool guest_signalled = false;       ///< virt-handler asked it to shut down, or killed it
    bool shutdown_event = false;        ///< Events cover the time of its shutdown
    /// Its VMI says otherwise, as of any other end of it or of its launcher, but that one ended
    /// well.
    bool guest_crashed = false;
    bool doubtful = false;  ///< what was told may be over, or may have had another origin
    bool ended = false;     ///< the launcher does not run any more
    bool lost_at_handover = false;
    bool recorded = false;  ///< the cause is from the aggregator's Event, with its details

    /// Once, however many say it.
    void say(std::string sentence);
    void tell(Cause cause, std::string sentence, std::string resource = {}, WallTime at = {});
    void hint(Cause cause, std::string sentence, std::string resource = {},
              Weight weight = Weight::usual);
};

/// The launcher or its guest has ended or is ending, or its node is lost.
[[nodiscard]] bool is_ending(const CauseFacts& facts) noexcept;

[[nodiscard]] std::string cite_exit(const ContainerEnd& end);

/// That its VM runs elsewhere; empty: it does not.
[[nodiscard]] std::string left_text(const CauseFacts& facts);
/// Its VM runs elsewhere.
[[nodiscard]] bool has_left(const CauseFacts& facts) noexcept;
/// Its VM runs elsewhere, and nothing had stopped the launcher before.
[[nodiscard]] bool has_only_migrated(const CauseFacts& facts) noexcept;
/// There is no Node object of its node any more: nobody is there who could tell that it ended.
[[nodiscard]] bool has_lost_node(const CauseFacts& facts) noexcept;

[[nodiscard]] Testimony hear(const CauseFacts& facts);

}  // namespace scout::migration
