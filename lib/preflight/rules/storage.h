// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "preflight/rules/arrival.h"

namespace scout::preflight {

/// A claim whose volume is still to be made in the target.
struct NewClaim {
    std::string name;
    std::string storage_class;  ///< empty: none is known
    std::int64_t bytes = 0;
    bool in_quota = false;  ///< the claim is there, and waits for its volume
};

/// The target's storage, for VM after VM: each finds what those before have left. Refers to the
/// snapshot.
class Storage {
public:
    /// `pools`: free bytes by storage class, for those without a CSIStorageCapacity.
    Storage(const Snapshot& target, const std::map<std::string, std::int64_t>& pools);

    /// Names, sizes, classes, access modes and room of its volumes, and its persistent state.
    [[nodiscard]] std::vector<NewClaim> judge(Arrival& vm) const;
    void book(const std::vector<NewClaim>& claims);

private:
    struct Room {
        std::int64_t all = 0;
        std::int64_t largest = 0;  ///< of one volume

        [[nodiscard]] bool fits(const Room& into) const noexcept {
            return all <= into.all && largest <= into.largest;
        }
    };

    /// By storage class.
    [[nodiscard]] static std::map<std::string, Room> needs_of(const std::vector<NewClaim>& claims);

    [[nodiscard]] std::optional<NewClaim> judge_volume(Arrival& vm, const std::string& name,
                                                       Json source) const;
    [[nodiscard]] std::optional<NewClaim> judge_new(Arrival& vm, const std::string& name,
                                                    Json source, Json made_of) const;
    [[nodiscard]] bool judge_class(const NewClaim& claim, Json spec, Say say) const;
    void judge_room(const std::vector<NewClaim>& claims, Say say) const;
    /// Of a claim that the guest will find as it is: it may be there, and of any size.
    [[nodiscard]] std::optional<NewClaim> judge_uncopied(Arrival& vm, const std::string& volume,
                                                         const std::string& name) const;
    void judge_others(Arrival& vm, Json volume) const;
    void judge_persistent_state(Arrival& vm) const;
    /// None: no StorageProfile tells.
    [[nodiscard]] std::optional<bool> offers(const std::string& storage_class,
                                             std::string_view access, std::string_view mode) const;

    const Snapshot& target_;
    std::string default_class_;
    /// By storage class, for each segment of its topology: the volumes of a VM lie in one.
    std::map<std::string, std::vector<Room>> rooms_;
    /// By namespace and claim: the names of VMs, and an empty one for pods of no VM.
    std::map<std::pair<std::string, std::string>, std::set<std::string>> users_;
};

}  // namespace scout::preflight
