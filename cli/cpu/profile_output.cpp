// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/profile_output.h"

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

json::value json_max_phys_addr(const std::optional<migration::MaxPhysAddr>& address) {
    if (!address) {
        return nullptr;
    }
    const auto number = [](const std::optional<unsigned>& value) {
        return value ? json::value(*value) : json::value(nullptr);
    };
    json::object object;
    object["mode"] = json_text(address->mode);
    object["bits"] = number(address->bits);
    object["limit"] = number(address->limit);
    return object;
}

json::value json_host_model(const std::optional<migration::HostModel>& model) {
    if (!model) {
        return nullptr;
    }
    json::object object;
    object["name"] = json_text(model->name);
    object["require"] = json_list(model->require);
    object["disable"] = json_list(model->disable);
    object["maxphysaddr"] = json_max_phys_addr(model->maxphysaddr);
    return object;
}

json::array json_models(const std::vector<migration::NamedModel>& models) {
    json::array list;
    list.reserve(models.size());
    for (const auto& model : models) {
        json::object object;
        object["name"] = json_text(model.name);
        object["usable"] = model.usable ? json_text(usable_text(model.usable)) : nullptr;
        object["blockers"] = json_list(model.blockers);
        list.push_back(std::move(object));
    }
    return list;
}

std::string_view origin_text(migration::SetOrigin origin) {
    switch (origin) {
        case migration::SetOrigin::listed:
            return "listed";
        case migration::SetOrigin::expanded:
            return "expanded";
        case migration::SetOrigin::by_map:
            return "by-map";
        case migration::SetOrigin::assumed:
            return "assumed";
        case migration::SetOrigin::not_known:
            return "not-known";
    }
    return "not-known";
}

std::string host_model_lines(const migration::Profile& profile, const TableStyle& style) {
    if (!profile.host_model) {
        return field("Host model", "none", style);
    }
    const auto& model = *profile.host_model;
    const auto* named = migration::find_model(profile, model.name);
    const bool not_usable = named != nullptr && named->usable == migration::Usable::no;
    return field("Host model",
                 model.name + (not_usable ? " (not usable here as a named model)" : ""), style) +
           field("  require", some_names(model.require, style), style) +
           field("  disable", some_names(model.disable, style), style);
}

/// With `wide`, each name is followed by the features that the host lacks for it.
std::vector<std::string> models_that_are(const migration::Profile& profile,
                                         migration::Usable usable, bool wide) {
    std::vector<std::string> names;
    for (const auto& model : profile.models) {
        if (model.usable == usable) {
            const bool blocked = wide && !model.blockers.empty();
            names.push_back(blocked
                                ? model.name + " (lacks " + migration::join(model.blockers) + ")"
                                : model.name);
        }
    }
    return names;
}

}  // namespace

json::value profile_json(const ProfileAnswer& answer) {
    auto object = json_answer();
    const auto& profile = answer.profile;
    object["arch"] = json_text_or_null(profile.arch);
    object["domain"] = json_text_or_null(profile.virt_type);
    object["vendor"] = json_text_or_null(profile.vendor);
    object["hostModel"] = json_host_model(profile.host_model);
    object["models"] = json_models(profile.models);
    object["supported"] = json_list(answer.supported.features);
    object["supportedFrom"] = json_text(origin_text(answer.supported.origin));
    object["machines"] = json_list(profile.machines);
    object["comparable"] = answer.not_comparable.empty();
    object["reason"] = json_text_or_null(shortened(answer.not_comparable));
    object["map"] = json_text_or_null(answer.supported.map);
    return object;
}

std::string profile_text(const ProfileAnswer& answer, const TableStyle& style) {
    const auto& profile = answer.profile;
    const auto usable = models_that_are(profile, migration::Usable::yes, false);
    auto out = field("Architecture", profile.arch, style) +
               field("Domain type", profile.virt_type, style) +
               field("Vendor", profile.vendor, style) + host_model_lines(profile, style) +
               field("CPU models",
                     fmt::format("{} of {} usable", usable.size(), profile.models.size()), style) +
               field("  usable", some_names(usable, style), style);
    if (style.wide) {
        out += field("  not usable",
                     migration::join(models_that_are(profile, migration::Usable::no, true)), style);
    }
    out +=
        field("CPU features", fmt::format("{} supported", answer.supported.features.size()), style);
    if (style.wide) {
        out += field("  supported", migration::join(answer.supported.features), style);
        out += field("Machines", migration::join(profile.machines), style);
    }
    if (!answer.not_comparable.empty()) {
        out += field("Warning",
                     "this host cannot be compared with others: " + answer.not_comparable, style);
    }
    return out + cpu_basis_lines(answer.supported.map, false, style);
}

std::string cpu_basis_lines(const std::string& map, bool assumed, const TableStyle& style) {
    return (style.wide && !map.empty() ? field("CPU map", map, style) : "") +
           (assumed ? field("Assumed", bare_cpu_assumption, style) : "");
}

}  // namespace scout::cli
