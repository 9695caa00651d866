// SPDX-License-Identifier: Apache-2.0
#include "aggregator/migrate/target_admission.h"

#include <chrono>
#include <cstddef>
#include <utility>

#include "cluster/migrate/term_json.h"
#include "cluster/model/object_references.h"
#include "kube/client/resource.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;

/// Of the 5 s that the API server waits for an answer.
constexpr std::chrono::milliseconds admission_read_timeout = 3s;
/// Of an outlook, for all nodes: some 50 ms of the loop.
constexpr std::size_t most_looks = 300'000;
/// Of the loop, for whatever anybody asks about migrations and their pods.
constexpr std::chrono::milliseconds share_of_a_second{300};
/// Judged in any case.
constexpr std::size_t small = 16 * std::size_t{1024};
constexpr const char* too_many =
    "too many migrations with large node selector terms are being evaluated; try again in a few "
    "seconds";
constexpr const char* left_alone = "the target pod is unchanged and matches no node";

std::string all_of(const std::vector<migration::MoveReason>& faults) {
    std::string out;
    for (const auto& fault : faults) {
        out += (out.empty() ? "" : "; ") + fault.text;
    }
    return out;
}

}  // namespace

TargetAdmission::TargetAdmission(Sources sources, kube::Client& client, const Clock& clock)
    : sources_(sources), client_(client), share_(clock, share_of_a_second) {}

Task<daemon::HttpAnswer> TargetAdmission::serve_move(daemon::HttpRequest request) {
    co_return answer_about(
        std::move(request.body),
        [this](const auto& asked, auto& answer) { judge_move(asked, answer); }, moves_);
}

bool TargetAdmission::may_judge(std::size_t bytes) const {
    return bytes <= small || share_.is_left();
}

void TargetAdmission::judge_move(const kube::AdmissionRequest& request,
                                 kube::AdmissionAnswer& answer) {
    if (auto wrong = wrong_question(request, "kubevirt.io", "VirtualMachineInstanceMigration");
        !wrong.empty()) {
        answer.warnings.push_back(std::move(wrong));
        return;
    }
    if (!may_judge(request.object.size())) {
        answer.refusal = too_many;
        return;
    }
    const LoopShare::Use use{share_};
    const auto move = cluster::read_carried_move(request.object);
    if (!move) {
        answer.refusal = move.error().message;
        return;
    }
    auto plan = cluster::plan_sentinel(*move);
    answer.refusal = all_of(plan.faults);
    if (!answer.refusal.empty()) {
        return;
    }
    answer.patch = std::move(plan.patch);
    if (auto trouble = outlook(*move); !trouble.empty()) {
        answer.warnings.push_back(std::move(trouble));
    }
}

/// What will keep it from going anywhere, as things are now; empty: nothing that is seen here. Not
/// refused: the migration is made, and fails as others do (proposal added-node-selector-term).
std::string TargetAdmission::outlook(const cluster::CarriedMove& move) const {
    const auto& added = move.request.wish.added;
    const auto& term = move.request.wish.term;
    if (!sources_.nodes.readable() || !term) {
        return {};
    }
    const auto items = migration::items_of(*term) + added.size();
    if (items * sources_.nodes.size() > most_looks || !share_.is_left()) {
        return {};  // the scheduler says it
    }
    const auto asked = cluster::asked_of_nodes(move);
    const auto vmi = sources_.vmis.find(move.request.space, move.request.vmi);
    const auto source = vmi == nullptr ? std::string_view{} : vmi->node.view();
    bool is_other = false;
    bool is_source = false;
    sources_.nodes.each([&asked, source, &is_other, &is_source](const auto& node) {
        if (!is_other && cluster::is_asked_for(asked, *node)) {
            (node->meta.name == source ? is_source : is_other) = true;
        }
    });
    if (is_other) {
        return {};
    }
    const auto wish = migration::to_text(*term);
    return is_source
               ? "only the VM's current node has " + wish +
                     ": the migration waits for another node until it times out"
               : "no node has " + wish + ": the migration waits for such a node until it times out";
}

Task<daemon::HttpAnswer> TargetAdmission::serve_pod(daemon::HttpRequest request) {
    auto asked = kube::decode_admission_review(kube::PaddedText::of(request.body));
    if (!asked) {
        co_return no_review(asked.error(), pods_);
    }
    auto answer = co_await judge_pod(*std::move(asked));
    co_return admission_answer(std::move(answer), pods_);
}

Task<kube::AdmissionAnswer> TargetAdmission::judge_pod(kube::AdmissionRequest request) {
    kube::AdmissionAnswer answer;
    answer.uid = request.uid;
    if (auto wrong = wrong_question(request, "", "Pod"); !wrong.empty()) {
        answer.warnings.push_back(std::move(wrong));
        co_return answer;
    }
    const auto pod = kube::decode_new_pod(kube::PaddedText::of(request.object));
    if (!pod || pod->target_term.empty() || pod->migration.empty()) {
        answer.warnings.push_back(
            std::string{left_alone} + ": " +
            (pod ? "the pod does not belong to a targeted migration" : pod.error().message));
        co_return answer;
    }
    if (auto patch = aim_by_known(request.space, *pod)) {
        answer.patch = *std::move(patch);
        co_return answer;
    }
    const auto move = co_await read_move(request.space, pod->migration);
    if (move && !may_judge(move->size())) {
        answer.refusal = too_many;  // virt-controller makes it again
        co_return answer;
    }
    auto patch = move ? aim_by_text(request, *pod, *move) : fail(move.error());
    if (patch) {
        answer.patch = *std::move(patch);
    } else {
        answer.warnings.push_back(std::string{left_alone} + ": " + patch.error().message);
    }
    co_return answer;
}

/// What is known may be old, but what stands for a term stands for no other.
Result<std::string> TargetAdmission::aim_by_known(const std::string& space,
                                                  const kube::NewPod& pod) {
    const bool is_followed =
        sources_.migrations.reflector().state() == kube::ReflectorState::watching;
    const auto known = is_followed ? sources_.migrations.find(space, pod.migration) : nullptr;
    const auto term = known ? known->annotations.find(cluster::term_annotation) : std::nullopt;
    if (!term || known->meta.uid != pod.migration_uid || !may_judge(term->size())) {
        return fail(Errc::not_found, "migration not found");
    }
    const LoopShare::Use use{share_};
    return cluster::aim_pod(pod, cluster::carried_move(*known));
}

Result<std::string> TargetAdmission::aim_by_text(const kube::AdmissionRequest& request,
                                                 const kube::NewPod& pod, const std::string& text) {
    const LoopShare::Use use{share_};
    const auto move = cluster::read_carried_move(text);
    if (!move) {
        return fail(move.error());
    }
    auto patch = cluster::aim_pod(pod, *move);
    if (!patch && !request.dry_run && move->uid == pod.migration_uid) {
        tell(request, *move, patch.error().message);
    }
    return patch;
}

Task<Result<std::string>> TargetAdmission::read_move(std::string space, std::string name) {
    kube::Target target{.resource = kube::resources::migrations(),
                        .object = {.space = std::move(space), .name = std::move(name)}};
    kube::CallOptions options;
    options.limit = admission_read_timeout;
    auto text = co_await client_.get(std::move(target), options);
    if (!text) {
        co_return fail(std::move(text.error().error));
    }
    co_return std::move(*text);
}

/// Nobody reads the warnings that virt-controller is answered with.
void TargetAdmission::tell(const kube::AdmissionRequest& request, const cluster::CarriedMove& move,
                           std::string note) {
    sources_.events.record(
        {.regarding = cluster::move_reference(request.space, move.request.name, move.uid),
         .related = {},
         .warning = true,
         .reason = "TargetNotAimed",
         .action = "AimTarget",
         .note = std::move(note)});
}

}  // namespace scout::aggregator
