// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/api_client.h"

#include <algorithm>
#include <iterator>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "base/text/percent.h"
#include "cli/backend/run_task.h"
#include "cluster/model/query_api.h"
#include "kube/client/client.h"
#include "kube/client/query.h"
#include "kube/http/http_transport.h"
#include "virt_scout/v1/fleet.pb.h"
#include "wire/messages/convert.h"
#include "wire/messages/fleet_messages.h"
#include "wire/messages/json.h"

namespace scout::cli {
namespace {

namespace v1 = virt_scout::v1;
using fleet::SubjectKind;

/// Each attempt is the whole work once more, so there is one, which may take all the time.
kube::ClientConfig asking(std::chrono::milliseconds deadline) {
    kube::ClientConfig config;
    config.attempt_limit = deadline;
    config.attempts = 1;
    config.seed = std::random_device{}();
    return config;
}

bool is_from_leader(const fleet::PressureListing& listing) {
    return listing.hears_agents;
}

/// Any replica can say that there are no guests.
template <class WithGuests>
bool is_from_leader(const WithGuests& answer) {
    return answer.guests.empty() || answer.hears_agents;
}

class ApiClient final : public fleet::Fleet {
public:
    ApiClient(const kube::ClusterAccess& access, const Clock& clock,
              std::chrono::milliseconds deadline, std::string list_ns)
        : server_(access.server.url),
          default_ns_(access.space.empty() ? "default" : access.space),
          list_ns_(std::move(list_ns)),
          deadline_(deadline),
          transport_(loop_.get_executor(), access, clock),
          client_(transport_, clock, asking(deadline)) {}

    Result<fleet::NodesAnswer> nodes() override {
        return ask<fleet::NodesAnswer, v1::NodesResponse>("/nodes");
    }

    Result<fleet::NodeDetail> node(const std::string& name) override {
        return ask_leader<fleet::NodeDetail, v1::NodeResponse>("/nodes/" + percent_encode(name));
    }

    Result<fleet::GuestsAnswer> guests(const std::string& node) override {
        return ask_leader<fleet::GuestsAnswer, v1::GuestsResponse>(
            list_prefix() + "/virtualmachineinstances" + kube::Query{}.add("node", node).text());
    }

    Status watch_guests(const std::string& /*node*/, const GuestSink& /*sink*/) override {
        return fail(Errc::invalid,
                    "--watch cannot be used with --aggregator kube:; leave out --aggregator to "
                    "watch the cluster's VMIs");
    }

    Result<migration::Placement> where(const fleet::FleetSubject& subject,
                                       const std::string& target) override {
        const auto path = path_of(subject);
        if (!path) {
            return fail(path.error());
        }
        return ask<migration::Placement, v1::WhereResponse>(
            *path + "/where" + kube::Query{}.add("target", target).add("grouped", "true").text());
    }

    Result<fleet::AnyMatrix> matrix() override {
        return ask<fleet::AnyMatrix, v1::MatrixResponse>("/matrix");
    }

    Result<migration::Baseline> baseline(const std::vector<std::string>& nodes) override {
        kube::Query query;
        for (const auto& node : nodes) {
            query.add("node", node);
        }
        return ask<migration::Baseline, v1::BaselineResponse>("/baseline" + query.text());
    }

    Result<migration::UpgradeImpact> upgrade_impact(const std::string& node) override {
        return ask<migration::UpgradeImpact, v1::UpgradeImpactResponse>(
            "/nodes/" + percent_encode(node) + "/upgradeimpact");
    }

    /// A VM first: one may be called as launchers are.
    Result<cluster::CauseStory> why(const std::string& name) override {
        auto story = ask<cluster::CauseStory, v1::WhyResponse>(
            object_path("virtualmachineinstances", name) + "/why");
        const bool launcher = name.substr(name.find('/') + 1).starts_with("virt-launcher-");
        if (!story && story.error().code == Errc::not_found && launcher) {
            return ask<cluster::CauseStory, v1::WhyResponse>(object_path("pods", name) + "/why");
        }
        return story;
    }

    Result<fleet::ProtectionListing> protection(
        const fleet::ProtectionQuestion& question) override {
        if (question.vms.empty()) {
            // Only the list of all namespaces accounts for the other VMs of each node.
            const auto path = "/protection" + kube::Query{}.add("node", question.node).text();
            auto listing = ask<fleet::ProtectionListing, v1::ProtectionResponse>(path);
            const bool denied = !listing && (listing.error().code == Errc::refused ||
                                             listing.error().code == Errc::invalid);
            return denied && !list_ns_.empty()
                       ? ask<fleet::ProtectionListing, v1::ProtectionResponse>(list_prefix() + path)
                       : listing;
        }
        fleet::ProtectionListing all;
        for (const auto& vm : question.vms) {
            auto one = protection_of(vm);
            if (!one) {
                return one;
            }
            std::move(one->vms.begin(), one->vms.end(), std::back_inserter(all.vms));
            all.notes = std::move(one->notes);
            all.note_kinds = std::move(one->note_kinds);
        }
        return all;
    }

    Result<fleet::PressureListing> pressure(const std::vector<std::string>& nodes) override {
        kube::Query query;
        for (const auto& node : nodes) {
            query.add("node", node);
        }
        return ask_leader<fleet::PressureListing, v1::PressureResponse>("/pressure" + query.text());
    }

private:
    /// Agents report to the replica that leads, and the API server asks any of them.
    template <class Answer, class Message>
    Result<Answer> ask_leader(const std::string& path) {
        constexpr unsigned max_tries = 6;
        auto answer = ask<Answer, Message>(path);
        for (unsigned tries = 1; tries < max_tries && answer && !is_from_leader(*answer); ++tries) {
            answer = ask<Answer, Message>(path);
        }
        return answer;
    }

    [[nodiscard]] std::string list_prefix() const {
        return list_ns_.empty() ? "" : "/namespaces/" + percent_encode(list_ns_);
    }

    /// The path of NAMESPACE/NAME, or of NAME in the context's namespace.
    [[nodiscard]] std::string object_path(const char* resource, const std::string& name) const {
        const auto slash = name.find('/');
        const auto ns = slash == std::string::npos ? default_ns_ : name.substr(0, slash);
        return "/namespaces/" + percent_encode(ns) + "/" + resource + "/" +
               percent_encode(name.substr(slash + 1));
    }

    Result<fleet::ProtectionListing> protection_of(const std::string& vm) {
        return ask<fleet::ProtectionListing, v1::ProtectionResponse>(
            object_path("virtualmachineinstances", vm) + "/protection");
    }

    [[nodiscard]] Result<std::string> path_of(const fleet::FleetSubject& subject) const {
        const auto& [kind, name, node] = subject.subject;
        if (kind == SubjectKind::host_model) {
            return "/nodes/" + percent_encode(node);
        }
        if (kind == SubjectKind::guest && node.empty()) {
            return object_path("virtualmachineinstances", name);
        }
        return fail(Errc::invalid,
                    "expected the name of a VM or host-model@NODE, found " + subject.text);
    }

    template <class Answer, class Message>
    Result<Answer> ask(const std::string& path) {
        auto text = get(cluster::query_api + path);
        if (!text) {
            return fail(explain(std::move(text.error())));
        }
        Message message;
        if (auto read = wire::from_json(*text, message); !read) {
            return fail(std::move(read.error()).within(server_));
        }
        return wire::from_wire(message);
    }

    kube::ApiResult<std::string> get(std::string path) {
        kube::CallOptions options;
        options.limit = deadline_;
        return run_task(loop_, client_.get_path(std::move(path), options));
    }

    /// The user's next step. Answers of the aggregator are Status objects with a reason; of what
    /// nobody serves there is none.
    [[nodiscard]] static Error explain(kube::ApiError failure) {
        constexpr unsigned not_found = 404;
        if (failure.status == not_found && failure.reason.empty()) {
            failure.error.message +=
                "; virt-scout's query API is not installed in the cluster; --live works without it";
        } else if (failure.error.code == Errc::timed_out) {
            failure.error.message += "; use --deadline to wait longer";
        } else if (failure.status == 0 || failure.error.code == Errc::unavailable) {
            failure.error.message += "; --live works without an aggregator";
        }
        return std::move(failure.error);
    }

    std::string server_;
    std::string default_ns_;
    std::string list_ns_;
    std::chrono::milliseconds deadline_;
    asio::io_context loop_{1};
    kube::HttpTransport transport_;
    kube::Client client_;
};

}  // namespace

std::unique_ptr<fleet::Fleet> open_api_fleet(const kube::ClusterAccess& access, const Clock& clock,
                                             std::chrono::milliseconds deadline,
                                             std::string list_ns) {
    return std::make_unique<ApiClient>(access, clock, deadline, std::move(list_ns));
}

}  // namespace scout::cli
