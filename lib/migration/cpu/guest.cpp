// SPDX-License-Identifier: Apache-2.0
#include "migration/cpu/guest.h"

#include <utility>

#include "migration/cpu/cpu_truth.h"

namespace scout::migration {
namespace {

/// The features of `model` that the host has, if that is its host-model. The supported list is the
/// host-model as libvirt expands it, so the model's share is whatever is not required explicitly.
std::optional<FeatureSet> own_model_features(const Profile& host, const std::string& model) {
    const auto& own = host.host_model;
    if (!own || own->name != model || is_expanded(host.arch, own->require, {})) {
        return std::nullopt;
    }
    auto features = subtract(subtract(host.supported, own->require), {"invtsc"});
    return features.empty() ? std::nullopt : std::optional{std::move(features)};
}

std::optional<ModelFeatures> model_features_on(const Profile& host, const std::string& model) {
    if (auto own = own_model_features(host, model)) {
        return ModelFeatures{.certain = *own, .possible = *own};
    }
    // A list that only repeats what an unexpanded host-model requires is not the whole CPU.
    const auto listed = subtract(host.supported, {"invtsc"});
    const bool whole = is_expanded(host.arch, listed, {}) ||
                       (host.host_model && !subtract(listed, host.host_model->require).empty());
    if (!whole) {
        return std::nullopt;
    }
    return ModelFeatures{.certain = {}, .possible = subtract(listed, {"vmx"})};
}

}  // namespace

GuestCpu offered_cpu(const Profile& profile) {
    GuestCpu guest;
    guest.mode = CpuMode::host_model;
    guest.arch = profile.arch;
    guest.virt_type = profile.virt_type;
    guest.vendor = profile.vendor;
    guest.ties = FeatureSet{};
    guest.bare = profile.origin == ProfileOrigin::bare_cpu;
    if (profile.host_model) {
        guest.model = profile.host_model->name;
        guest.require = profile.host_model->require;
        guest.disable = profile.host_model->disable;
        guest.model_features = model_features_on(profile, guest.model);
        guest.address_bits = fixed_address_bits(profile.host_model->maxphysaddr);
    } else {
        guest.doubt = profile.no_host_model;
    }
    return guest;
}

GuestCpu host_model_guest(const Profile& profile) {
    auto guest = offered_cpu(profile);
    guest.require = subtract(guest.require, {"invtsc"});
    return guest;
}

std::optional<unsigned> fixed_address_bits(const std::optional<MaxPhysAddr>& element) {
    return element && element->mode == "emulate" ? element->bits : std::nullopt;
}

GuestCpu running_on(GuestCpu guest, const Profile& host) {
    if (guest.vendor.empty()) {
        guest.vendor = host.vendor;
    }
    guest.model_features = model_features_on(host, guest.model);
    if (host.from_labels && !guest.model.empty() &&
        knows_model(host, guest.model) != ModelKnown::yes) {
        guest.lost = unite(guest.lost, {guest.model});
    }
    return guest;
}

void narrow_model(GuestCpu& guest, const Profile& other) {
    if (!guest.model_features) {
        return;
    }
    auto& [certain, possible] = *guest.model_features;
    if (const auto own = own_model_features(other, guest.model)) {
        certain = unite(certain, intersect(*own, possible));
    }
    const NamedModel* named = find_model(other, guest.model);
    if (named != nullptr && named->usable == Usable::yes &&
        is_expanded(other.arch, other.supported, {})) {
        const auto beyond = without_vmx_details(subtract(possible, other.supported));
        possible = unite(certain, subtract(possible, beyond));
    }
}

FeatureSet features_with(const GuestCpu& guest, const FeatureSet& model) {
    auto features = subtract(unite(model, guest.require), guest.disable);
    const bool keeps_vmx = guest.mode == CpuMode::host_model || contains(features, "vmx") ||
                           lists_vmx_details(guest.require);
    return keeps_vmx ? features : without_vmx_details(features);
}

}  // namespace scout::migration
