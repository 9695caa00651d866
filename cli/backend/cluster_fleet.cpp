// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/cluster_fleet.h"

#include <utility>

#include "cluster/model/find_vmi.h"

namespace scout::cli {

Error with_aggregator_failure(Error error, const std::string& failure) {
    if (error.code == Errc::refused && !failure.empty()) {
        error.message += "; the aggregator could not answer instead: " + failure;
    }
    return error;
}

const Result<std::unique_ptr<fleet::DumpFleet>>& ClusterFleet::objects() {
    if (!objects_) {
        objects_ = sources_.read_objects();
        if (!*objects_ && !sources_.aggregator) {
            objects_->error() = with_aggregator_failure(objects_->error(), used_.why_no_aggregator);
        }
    }
    return *objects_;
}

template <class Query>
auto ClusterFleet::ask(Query query) -> decltype(query(*this)) {
    std::optional<Error> failure;
    if (sources_.aggregator) {
        auto answer = query(*sources_.aggregator);
        if (answer) {
            used_.aggregator = true;
            used_.objects = false;
            return answer;
        }
        failure = std::move(answer.error());
    }
    const auto& own = objects();
    if (!own) {
        // An unknown name or a bad query is an answer, which the objects would not change.
        const bool answered =
            failure && (failure->code == Errc::not_found || failure->code == Errc::invalid);
        if (failure && !answered && own.error().code == Errc::refused) {
            return fail(with_aggregator_failure(own.error(), failure->message));
        }
        return fail(failure.value_or(own.error()));
    }
    auto answer = query(**own);
    // Both sources report an unknown name; once is enough.
    if (failure && (answer || answer.error().code != failure->code)) {
        used_.why_no_aggregator = failure->message;
    }
    return answer;
}

Result<fleet::NodesAnswer> ClusterFleet::nodes() {
    return ask([](Fleet& source) { return source.nodes(); });
}

Result<fleet::NodeDetail> ClusterFleet::node(const std::string& name) {
    return ask([&name](Fleet& source) { return source.node(name); });
}

Result<fleet::GuestsAnswer> ClusterFleet::guests(const std::string& node) {
    return ask([&node](Fleet& source) { return source.guests(node); });
}

Status ClusterFleet::watch_guests(const std::string& node, const GuestSink& sink) {
    if (!node.empty() && objects()) {
        if (auto found = cluster::find_node((*objects())->objects(), node); !found) {
            return fail(std::move(found.error()));
        }
    }
    used_ = {.objects = true, .aggregator = false, .why_no_aggregator = {}, .why_no_objects = {}};
    return sources_.watch(node, sink);
}

void ClusterFleet::fetch_reports(const kube::Vmi& vmi, fleet::DumpFleet& objects) const {
    std::optional<fleet::ToldPressures> pressures;
    if (auto listing = sources_.aggregator->pressure({}); listing && listing->hears_agents) {
        pressures.emplace();
        for (auto& node : listing->nodes) {
            if (node.told) {
                pressures->emplace(node.name, std::move(*node.told));
            }
        }
    }
    // Without a report the answer has a note that the CPU is assumed.
    const auto reported =
        sources_.aggregator->guests(vmi.node.str()).value_or(fleet::GuestsAnswer{});
    objects.use_reports(reported.guests, std::move(pressures));
}

Result<migration::Placement> ClusterFleet::where(const fleet::FleetSubject& subject,
                                                 const std::string& target) {
    const auto& own = objects();
    const auto& [kind, name, node] = subject.subject;
    const auto vmi = own && kind == fleet::SubjectKind::guest
                         ? cluster::find_vmi((*own)->objects(), name, node).value_or(nullptr)
                         : nullptr;
    if (!sources_.aggregator ||
        (own && vmi == nullptr && kind == fleet::SubjectKind::guest && !sources_.lacks_objects())) {
        return own ? (*own)->where(subject, target) : fail(own.error());
    }
    if (vmi == nullptr) {
        return ask([&subject, &target](Fleet& source) { return source.where(subject, target); });
    }
    auto qualified = subject;
    qualified.subject = {.kind = kind, .name = cluster::full_name(vmi->meta), .node = {}};
    auto theirs = sources_.aggregator->where(qualified, target);
    if (theirs && !vmi->node.empty()) {
        fetch_reports(*vmi, **own);
    }
    auto ours = (*own)->where(subject, target);
    if (!ours) {
        return ours;
    }
    if (!theirs) {
        used_.why_no_aggregator = theirs.error().message;
        return ours;
    }
    used_.aggregator = true;
    if (sources_.lacks_objects()) {
        used_.objects = false;
        used_.why_no_objects = "some objects could not be read";
        std::swap(ours, theirs);
    }
    fleet::keep_refusals(*ours, *theirs);
    return ours;
}

Result<fleet::AnyMatrix> ClusterFleet::matrix() {
    return ask([](Fleet& source) { return source.matrix(); });
}

Result<migration::Baseline> ClusterFleet::baseline(const std::vector<std::string>& nodes) {
    return ask([&nodes](Fleet& source) { return source.baseline(nodes); });
}

Result<migration::UpgradeImpact> ClusterFleet::upgrade_impact(const std::string& node) {
    return ask([&node](Fleet& source) { return source.upgrade_impact(node); });
}

Result<cluster::CauseStory> ClusterFleet::why(const std::string& name) {
    if (!sources_.aggregator) {
        return Fleet::why(name);
    }
    auto story = sources_.aggregator->why(name);
    used_.aggregator = used_.aggregator || story.has_value();
    return story;
}

Result<fleet::ProtectionListing> ClusterFleet::protection(
    const fleet::ProtectionQuestion& question) {
    // The aggregator cannot search all namespaces for a name.
    auto qualified = question;
    for (auto& vm : qualified.vms) {
        if (const auto& own = objects()) {
            const auto vmi = cluster::find_vmi((*own)->objects(), vm);
            if (vmi) {
                vm = cluster::full_name((*vmi)->meta);
            } else if (!sources_.lacks_objects()) {
                return fail(vmi.error());
            }
        }
    }
    return ask([&qualified](Fleet& source) { return source.protection(qualified); });
}

Result<fleet::PressureListing> ClusterFleet::pressure(const std::vector<std::string>& nodes) {
    return ask([&nodes](Fleet& source) { return source.pressure(nodes); });
}

}  // namespace scout::cli
