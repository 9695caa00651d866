// SPDX-License-Identifier: Apache-2.0
// CPU time of MigrationPolicy admission and linting. Admission runs on the event loop, so its cost
// must be linear in a policy's labels and nearly independent of the number of other policies.
#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <exception>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <spdlog/spdlog.h>

#include "aggregator/policy/policy_admission.h"
#include "bench/report.h"
#include "cluster/policy/policy_lint.h"
#include "kube/lease/lease_client.h"
#include "tests/aggregator/admission_reviews.h"
#include "tests/support/fake_clock.h"
#include "tests/support/run_to_end.h"
#include "tests/support/scripted_transport.h"
#include "tests/support/temporary_folder.h"

namespace {

using namespace scout;
namespace json = boost::json;

constexpr int runs = 9;
constexpr std::size_t policy_count = 1'000;

json::object policy(const std::string& name, const json::object& labels) {
    return {{"apiVersion", "migrations.kubevirt.io/v1alpha1"},
            {"kind", "MigrationPolicy"},
            {"metadata", {{"name", name}, {"uid", "of " + name}, {"resourceVersion", "5"}}},
            {"spec", {{"selectors", {{"virtualMachineInstanceSelector", labels}}}}}};
}

json::object empty_labels(int count) {
    json::object labels;
    for (int i = 0; i < count; ++i) {
        labels["label-" + std::to_string(i)] = "";
    }
    return labels;
}

std::string review_of(const json::object& labels) {
    return aggregator::test::review({.group = "migrations.kubevirt.io",
                                     .kind = "MigrationPolicy",
                                     .object = policy("z", labels)});
}

/// The admission webhook on a scripted API server.
class Webhook {
public:
    /// Fills the policy cache with `policy_count` policies.
    void add_policies() {
        std::vector<std::string> lines;
        for (std::size_t i = 0; i < policy_count; ++i) {
            const auto number = std::to_string(i);
            const auto object = policy("p" + number, {{"app", number}, {"env", "prod"}});
            lines.push_back(test::watch_line("ADDED", json::serialize(object)));
        }
        lines.push_back(test::bookmark_line("9", true));
        from_policies_.then_last_lines(std::move(lines));
        test::run_to_end(loop_, policies_.run());
        ok_ = ok_ && policies_.synced();
    }

    /// CPU seconds to answer one AdmissionReview.
    double cost(const std::string& review) {
        return bench::best_cpu_seconds(runs, [&] {
            daemon::HttpRequest request;
            request.body = review;
            const auto answer = test::run_to_end(loop_, admission_.serve(std::move(request)));
            ok_ = ok_ && answer.status == 200;
        });
    }

    /// False if the cache did not sync or a review was not answered.
    [[nodiscard]] bool ok() const { return ok_; }

private:
    asio::io_context loop_;
    test::FakeClock clock_;
    test::ScriptedTransport from_policies_;
    test::ScriptedTransport unused_;
    kube::Client client_{unused_, clock_, {}};
    kube::Informer<kube::MigrationPolicy> policies_{
        from_policies_,
        clock_,
        {.resource = kube::resources::migration_policies(), .selection = {}},
        &kube::decode_migration_policy};
    kube::Informer<kube::ScoutConfig> configs_{
        unused_,
        clock_,
        {.resource = kube::resources::scout_configs(), .selection = {}},
        &kube::decode_scout_config};
    kube::Informer<kube::KubeVirt> kubevirts_{
        unused_,
        clock_,
        {.resource = kube::resources::kubevirts(), .selection = {}},
        &kube::decode_kubevirt};
    kube::ClientLease lease_{client_, {.space = "scout", .name = "lease"}};
    kube::LeaderElector elector_{lease_, clock_, {.identity = "me"}, 1};
    aggregator::LiveSettings settings_{
        loop_.get_executor(),
        {.configs = configs_, .kubevirts = kubevirts_, .elector = elector_},
        client_,
        clock_,
        cluster::level_settings({})};
    aggregator::PolicyAdmission admission_{policies_, settings_};
    bool ok_ = true;
};

std::string ratio(double measured, double peer) {
    char text[32];
    std::snprintf(text, sizeof text, "%.3g x", measured / peer);
    return text;
}

void ratio_row(const char* what, double measured, const char* peer_name, double peer, int limit) {
    bench::row(what, bench::duration(measured), bench::duration(peer) + " " + peer_name,
               ratio(measured, peer), "< " + std::to_string(limit) + " x", measured < limit * peer);
}

bool measure_admission() {
    const auto large = review_of(empty_labels(7'000));
    Webhook webhook;
    const double twentieth = webhook.cost(review_of(empty_labels(350)));
    const double alone = webhook.cost(large);
    webhook.add_policies();
    const double among_others = webhook.cost(large);
    const double usual = webhook.cost(review_of({{"app", "7"}}));
    bool parsed = false;
    const double parse =
        bench::best_cpu_seconds(runs, [&] { parsed = json::parse(large).is_object(); });

    // Linear growth gives a ratio of 20, and quadratic growth gives 400.
    ratio_row("admission of a policy with 7,000 labels", alone, "with 350 labels", twentieth, 100);
    ratio_row("the same among 1,000 policies", among_others, "alone", alone, 4);
    ratio_row("the same, against parsing the request", among_others, "JSON parse",
              std::max(parse, 100e-6), 50);
    ratio_row("admission of a one-label policy among 1,000", usual, "7,000 labels alone", alone, 1);
    return webhook.ok() && parsed;
}

/// Writes `count` policies to a file and returns the CPU seconds to lint it; negative on failure.
double lint_cost(std::size_t count) {
    std::string text;
    for (std::size_t i = 0; i < count; ++i) {
        const auto number = std::to_string(i);
        text += "apiVersion: migrations.kubevirt.io/v1alpha1\nkind: MigrationPolicy\n";
        text += "metadata: {name: p" + number + "}\n";
        text += "spec: {selectors: {virtualMachineInstanceSelector: {app: a" + number;
        text += "}, namespaceSelector: {env: prod}}, allowPostCopy: true}\n---\n";
    }
    const test::TemporaryFolder folder;
    folder.write("policies.yaml", text);
    bool complete = false;
    const double seconds = bench::best_cpu_seconds(runs, [&] {
        const auto lint = cluster::lint_policy_files({folder.path()});
        complete = lint && lint->policies == count;
    });
    return complete ? seconds : -1;
}

bool measure_lint() {
    const double tenth = lint_cost(policy_count / 10);
    const double all = lint_cost(policy_count);
    if (tenth < 0 || all < 0) {
        return false;
    }
    bench::row("lint of 1,000 policies", bench::duration(all),
               bench::duration(tenth) + " for 100 policies", ratio(all, tenth), "< 200 ms",
               all < 0.2);
    return true;
}

}  // namespace

int main() {
    spdlog::set_level(spdlog::level::off);
    try {
        return measure_admission() && measure_lint() ? 0 : 1;
    } catch (const std::exception& error) {
        std::fprintf(stderr, "policy_bench: %s\n", error.what());
        return 1;
    }
}
