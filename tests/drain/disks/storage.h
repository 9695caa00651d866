// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "drain/operations.h"
#include "tests/drain/disks/stage.h"

namespace scout::drain::disk_simulation {

enum class Content : std::uint8_t { blank, partial, stale, newest };

struct Claim {
    boost::json::value document;
    std::string volume = {};  ///< once it is bound
    std::string node = {};    ///< of that volume; empty if all nodes reach it
    bool is_shared = false;
    int created = 0;
    // What is true.
    Content content = Content::blank;
    bool has_held_data = false;
};

/// Claims of 1 GiB in three classes: "static" and "dynamic" are node-local, and "shared" is not.
class Storage {
public:
    explicit Storage(Stage& stage) : stage_(stage) {}

    void install();
    /// Adds a bound, blank claim. With a `vm`, it belongs to a DataVolume of that VM.
    Claim& provide(const std::string& name, const std::string& node, const std::string& vm = {});
    Outcome create(const boost::json::value& document);
    Outcome patch(const std::string& name, const boost::json::value& body);
    [[nodiscard]] bool is_reachable(const std::string& claim, const std::string& node) const;
    /// Users delete claims by their labels.
    void check_label(const std::string& name);

    std::map<std::string, Claim> claims;

private:
    void bind(const std::string& name);
    void publish(const std::string& name);
    void put_volume(const std::string& name, const std::string& node,
                    std::string_view storage_class, const std::string& claim);
    [[nodiscard]] const char* mode() const {
        return stage_.layout.is_block ? "Block" : "Filesystem";
    }

    Stage& stage_;
    std::map<std::string, std::string> free_volumes_;  ///< with their nodes
};

}  // namespace scout::drain::disk_simulation
