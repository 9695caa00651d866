// SPDX-License-Identifier: Apache-2.0
#include "cli/session/session.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "base/logging.h"
#include "cli/output/json_parts.h"
#include "cli/output/progress.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/output/write_levels.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/source/live.h"
#include "documents/cpu_map_files.h"
#include "fleet/dump_fleet.h"
#include "migration/placement/selector_syntax.h"

namespace scout::cli {
namespace {

/// For the largest clusters over a slow line.
constexpr auto live_limit = std::chrono::minutes{5};

const std::vector<kube::KubeVirt>& kubevirts_of(const cluster::Dump& dump) {
    return dump.objects.kubevirts;
}

const std::vector<kube::KubeVirt>& kubevirts_of(const cluster::RecordDump& dump) {
    return dump.records.kubevirts;
}

}  // namespace

Session::Session(SessionOptions options, Surroundings surroundings)
    : settings_(std::move(options.settings)),
      format_(options.format),
      surroundings_(std::move(surroundings)),
      dump_(std::move(options.input)),
      no_headers_(options.no_headers) {
    const bool names_cluster =
        options.is_plugin || !dump_.access.kubeconfig.empty() || !dump_.access.context.empty();
    constexpr std::string_view scheme = "unix:";
    std::error_code error;
    if (!settings_.aggregator && !names_cluster &&
        std::filesystem::is_socket(default_aggregator + scheme.size(), error)) {
        settings_.aggregator = default_aggregator;
    }
}

Result<std::string> Session::vm(std::string_view text) const {
    return vm_name(text, dump_.selection.ns, default_ns_,
                   [this](std::string_view name) { return known_vms_.contains(name); });
}

Result<NameFilter> Session::vm_filter() {
    if (auto read = read_labels(); !read) {
        return fail(std::move(read.error()));
    }
    const auto& selection = dump_.selection;
    // 0.6.0 listed every namespace with --live.
    const auto& implied = dump_.live ? selection.ns : default_ns_;
    const auto& ns = selection.ns.empty() ? implied : selection.ns;
    return NameFilter{.ns = selection.all_namespaces ? "" : ns, .names = selected_vms_};
}

Result<NameFilter> Session::node_filter() {
    if (auto read = read_labels(); !read) {
        return fail(std::move(read.error()));
    }
    return selected_vms_ ? NameFilter{.ns = {}, .names = selected_nodes_} : NameFilter{};
}

Status Session::read_labels() {
    if (dump_.selection.selector.empty() || selected_vms_) {
        return {};
    }
    if (auto term = migration::parse_selector(dump_.selection.selector); !term) {
        return fail(std::move(term.error()).within("--selector"));
    }
    auto dump = read_objects<cluster::Dump>(&cluster::read_dump, &cluster::read_cluster);
    if (!dump) {
        return fail(std::move(dump.error()));
    }
    remember(*dump);
    return {};
}

void Session::remember(const cluster::Dump& dump) {
    const auto term = migration::parse_selector(dump_.selection.selector);
    const bool selects = term && !dump_.selection.selector.empty();
    if (selects) {
        selected_vms_.emplace();
        for (const auto& node : dump.objects.nodes) {
            if (migration::matches(*term, node.labels, node.meta.name)) {
                selected_nodes_.insert(node.meta.name);
            }
        }
    }
    for (const auto& vmi : dump.objects.vmis) {
        known_vms_.insert(cluster::full_name(vmi.meta));
        if (selects && migration::matches(*term, vmi.labels, vmi.meta.name)) {
            selected_vms_->insert(cluster::full_name(vmi.meta));
        }
    }
}

void Session::remember(const cluster::RecordDump& dump) {
    for (const auto& vm : dump.records.vms) {
        known_vms_.insert(cluster::full_name(vm.meta));
    }
    for (const auto& vmi : dump.records.vmis) {
        known_vms_.insert(cluster::full_name(vmi.meta));
    }
}

int Session::show_names(std::string_view kind, const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names) {
        text += fmt::format("{}/{}\n", kind, shown(name));
    }
    return show_text(text);
}

Result<const migration::CpuMap*> Session::map() {
    if (!map_looked_for_) {
        auto found = documents::find_cpu_map(settings_.cpu_map);
        if (!found) {
            return fail(std::move(found.error()));
        }
        map_looked_for_ = true;
        map_ = std::move(*found);
    }
    return map_ ? &*map_ : nullptr;
}

Result<std::unique_ptr<Fleet>> Session::fleet() {
    if (reads_objects()) {
        return dump();
    }
    return surroundings_.open_fleet(settings_, dump_.access);
}

Result<std::unique_ptr<Fleet>> Session::cluster_aggregator() {
    if (asks_dump()) {
        return fail(Errc::not_found, "--from and --live do not use an aggregator");
    }
    auto settings = settings_;
    settings.aggregator = cli::cluster_aggregator;
    return surroundings_.open_fleet(settings, dump_.access);
}

Result<std::unique_ptr<Fleet>> Session::protected_fleet() {
    if (reads_objects()) {
        return dump(&cluster::read_protected_cluster);
    }
    return surroundings_.open_fleet(settings_, dump_.access);
}

Result<std::unique_ptr<Fleet>> Session::placing_fleet() {
    if (reads_objects()) {
        return dump(&cluster::read_placing_cluster);
    }
    return surroundings_.open_fleet(settings_, dump_.access);
}

Result<std::unique_ptr<fleet::DumpFleet>> Session::dump() {
    return dump(&cluster::read_cluster);
}

Result<std::unique_ptr<fleet::DumpFleet>> Session::dump(ReadLive<cluster::Dump> live) {
    const auto judged = map();
    if (!judged) {
        return fail(judged.error());
    }
    const auto layer = migration::layer_named(dump_.layer);
    if (!layer && !dump_.layer.empty()) {
        return fail(Errc::invalid,
                    "--layer: expected stock or truth, found '" + shown(dump_.layer) + "'");
    }
    const fleet::DumpWishes wishes{.machine_type = dump_.machine_type,
                                   .layer = layer,
                                   .map = *judged,
                                   .needs_nodes = !needs_.works_without_nodes};
    auto objects = read_checked<cluster::Dump>(&cluster::read_dump, live);
    if (!objects) {
        return fail(std::move(objects.error()));
    }
    return fleet::open_dump(std::move(*objects), wishes,
                            [this](std::string_view line) { tell(line); });
}

Result<cluster::Objects> Session::objects() {
    auto dump = objects_and_gaps();
    if (!dump) {
        return fail(std::move(dump.error()));
    }
    return std::move(dump->objects);
}

Result<cluster::Dump> Session::objects_and_gaps() {
    return told<cluster::Dump>(&cluster::read_dump, &cluster::read_protected_cluster);
}

Result<cluster::Dump> Session::objects_of_places() {
    return told<cluster::Dump>(&cluster::read_dump, &cluster::read_placing_cluster);
}

Result<cluster::RecordDump> Session::records() {
    return told<cluster::RecordDump>(&cluster::read_records, &cluster::read_live_records);
}

template <class Dump>
Result<Dump> Session::told(ReadFiles<Dump> of_files, ReadLive<Dump> of_server) {
    auto dump = read_checked<Dump>(of_files, of_server);
    if (dump) {
        fleet::tell_left_out(dump->left_out, [this](std::string_view line) { tell(line); });
    }
    return dump;
}

template <class Dump>
Result<Dump> Session::read_checked(ReadFiles<Dump> of_files, ReadLive<Dump> of_server) {
    auto dump = read_objects<Dump>(of_files, of_server);
    // A command that reads twice answers from its first input.
    if (dump && !gaps_) {
        remember(*dump);
        if (!needs_.objects.vm.empty()) {
            needs_.objects.vm = vm(needs_.objects.vm).value_or(needs_.objects.vm);
        }
        gaps_ = cluster::find_gaps(*dump, needs_.objects);
        if (needs_.is_question) {
            version_note_ =
                cluster::kubevirt_version_note(cluster::kubevirt_in_force(kubevirts_of(*dump)));
        }
    }
    return dump;
}

template <class Dump>
Result<Dump> Session::read_objects(ReadFiles<Dump> of_files, ReadLive<Dump> of_server) {
    if (dump_.live && !dump_.paths.empty()) {
        return fail(Errc::invalid, "expected --from or --live, found both");
    }
    if (!dump_.paths.empty()) {
        Progress progress("reading the dump", surroundings_.progress);
        const auto show = [&progress](std::size_t file, std::size_t files, std::size_t bytes) {
            progress.say("reading the dump: file " + std::to_string(file) + " of " +
                         std::to_string(files) + ", " + std::to_string(bytes >> 20U) + " MiB read");
        };
        auto dump = of_files({dump_.paths.begin(), dump_.paths.end()}, show, {});
        if (dump && dump->files == 0) {
            return fail(Errc::invalid,
                        "--from: expected files that end in .yaml, .yml or .json, "
                        "perhaps with .gz or in an archive, found none");
        }
        return dump;
    }
    const auto access = find_access(dump_.access);
    if (!access) {
        return fail(access.error());
    }
    default_ns_ = access->space;
    // What is wrong is in the answer; the client's own words are for daemons.
    if (auto logging = set_up_logging({.level = "off"}, true); !logging) {
        return fail(std::move(logging.error()));
    }
    Progress progress("reading the cluster", surroundings_.progress);
    const auto show = [&progress](std::string_view kind, std::size_t count) {
        progress.say("reading the cluster: " + std::to_string(count) + " " + std::string{kind});
    };
    return of_server(*access, clock(), live_limit, show);
}

int Session::show(const AnyMatrix& answer) {
    const auto* levels = std::get_if<LevelsAnswer>(&answer);
    if (levels == nullptr) {
        return show(std::get<MatrixAnswer>(answer));
    }
    TextSink sink(surroundings_.write);
    write_levels(*levels, format_, style(), sink);
    return told_all(sink.finish());
}

int Session::show_text(std::string_view text, int code) {
    const auto gaps = gaps_for(code);
    std::string footer;
    if (for_people()) {
        footer = version_note_.empty() ? "" : note_lines({version_note_});
        footer += gap_lines(gaps, style());
    }
    const bool written =
        surroundings_.write(text) && (footer.empty() || surroundings_.write(footer));
    return told_all(written, !gaps.empty() && needs_.is_question ? exit_code::unknown : code);
}

std::string Session::serialize(boost::json::value answer, const Gaps& gaps,
                               IncompleteForm form) const {
    if (!version_note_.empty()) {
        auto* notes = answer.is_object() ? answer.as_object().if_contains("notes") : nullptr;
        if (notes != nullptr && notes->is_array()) {
            notes->as_array().push_back(json_text(version_note_));
        } else {
            tell(version_note_);
        }
    }
    if (!gaps.empty()) {
        add_gaps(answer, gaps, std::move(form));
    }
    return format_ == Format::json ? to_json_text(answer) : to_yaml_text(answer);
}

void Session::ignore_missing_nodes() {
    if (gaps_) {
        std::erase_if(*gaps_, [](const cluster::Gap& gap) { return gap.kind == "Node"; });
    }
}

Gaps Session::gaps_for(int code) const {
    auto gaps = gaps_.value_or(Gaps{});
    std::erase_if(gaps, [code](const cluster::Gap& gap) {
        return (code == exit_code::can && gap.affects == cluster::Affects::no) ||
               (code == exit_code::cannot && gap.affects == cluster::Affects::yes);
    });
    return gaps;
}

int Session::told_all(bool written, int code) const {
    if (!written) {
        surroundings_.tell(cannot_write);
    }
    return written ? code : exit_code::error;
}

void Session::tell(std::string_view line) const {
    surroundings_.tell("scoutctl: " + shown(line));
}

int Session::fail_with(const Error& error) const {
    surroundings_.tell("scoutctl: " + shown(error.message));
    // The subject of the question may be among the objects that could not be read.
    auto gaps = error.code == Errc::not_found ? gaps_.value_or(Gaps{}) : Gaps{};
    std::erase_if(gaps, [](const cluster::Gap& gap) {
        return !gap.kind.starts_with("VirtualMachineInstance") ||
               gap.cause == cluster::Loss::missing;
    });
    if (gaps.empty() || !needs_.is_question) {
        return exit_code::error;
    }
    const auto text = for_people() ? gap_lines(gaps, style()) : serialize(json_answer(), gaps, {});
    return told_all(surroundings_.write(text), exit_code::unknown);
}

}  // namespace scout::cli
