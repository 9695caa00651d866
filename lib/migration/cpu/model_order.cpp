// SPDX-License-Identifier: Apache-2.0
#include "migration/cpu/model_order.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <compare>
#include <cstddef>
#include <string_view>
#include <system_error>

namespace scout::migration {
namespace {

// From the smallest instruction set to the largest. Only models that one host can run are ever
// compared: AMD hosts run some Intel models, but Intel hosts run none after Opteron_G2.
// clang-format off
constexpr auto model_generations = std::to_array<std::string_view>({
    "486", "pentium", "pentium2", "pentium3", "pentiumpro", "qemu32", "kvm32", "athlon", "coreduo",
    "n270", "cpu64-rhel5", "cpu64-rhel6", "kvm64", "qemu64", "Opteron_G1", "Opteron_G2", "Conroe",
    "core2duo", "Penryn", "phenom", "Opteron_G3", "Nehalem", "Westmere", "Denverton", "Snowridge",
    "SandyBridge", "Opteron_G4", "IvyBridge", "Opteron_G5", "Haswell", "Broadwell", "KnightsMill",
    "Skylake-Client", "Icelake-Client", "SierraForest", "ClearwaterForest", "Skylake-Server",
    "Cascadelake-Server", "Cooperlake", "Icelake-Server", "SapphireRapids", "GraniteRapids",
    "DiamondRapids", "Dhyana", "EPYC", "EPYC-Rome", "EPYC-Milan", "EPYC-Genoa", "EPYC-Turin",
});
// clang-format on

/// Larger is better.
struct ModelRank {
    std::ptrdiff_t generation = 0;
    bool unversioned = true;  ///< older versions of libvirt know only these names
    bool tsx = true;
    bool mitigated = false;  ///< against Spectre
    int version = 0;

    auto operator<=>(const ModelRank&) const = default;
};

bool remove_model_suffix(std::string_view& name, std::string_view suffix) {
    const bool found = name.ends_with(suffix);
    name.remove_suffix(found ? suffix.size() : 0);
    return found;
}

std::optional<ModelRank> rank_by_name(std::string_view name) {
    ModelRank rank;
    if (const auto at = name.rfind("-v"); at != std::string_view::npos) {
        const auto* end = name.data() + name.size();
        const auto parsed = std::from_chars(name.data() + at + 2, end, rank.version);
        rank.unversioned = parsed.ec != std::errc{} || parsed.ptr != end;
        name = name.substr(0, rank.unversioned ? name.size() : at);
    }
    rank.mitigated = remove_model_suffix(name, "-IBRS") || remove_model_suffix(name, "-IBPB");
    rank.tsx = !remove_model_suffix(name, "-noTSX");
    const auto* found = std::ranges::find(model_generations, name);
    rank.generation = found - model_generations.begin();
    return found == model_generations.end() ? std::nullopt : std::optional{rank};
}

}  // namespace

std::optional<std::string> most_capable_model(const std::vector<std::string>& models) {
    const auto is_known = [](const std::string& name) { return rank_by_name(name).has_value(); };
    if (models.empty() || (models.size() > 1 && !std::ranges::all_of(models, is_known))) {
        return std::nullopt;
    }
    return *std::ranges::max_element(models, {}, &rank_by_name);
}

}  // namespace scout::migration
