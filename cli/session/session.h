// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "cli/backend/cluster_access.h"
#include "cli/backend/cluster_fleet.h"
#include "cli/backend/open_fleet.h"
#include "cli/output/answers.h"
#include "cli/output/json_text.h"
#include "cli/output/render_gaps.h"
#include "cli/output/render_json.h"
#include "cli/output/render_table.h"
#include "cli/output/settings.h"
#include "cli/session/needs.h"
#include "cli/session/selection.h"
#include "cluster/source/dump.h"
#include "cluster/source/read.h"
#include "kube/client/resource.h"
#include "migration/cpu/cpu_map.h"

namespace scout::cli {

/// What is told where stdout takes no more.
inline constexpr std::string_view cannot_write =
    "scoutctl: failed to write to stdout: it is full or closed";

/// Connects to an aggregator; how is cli::open_fleet()'s business, or a test's.
using OpenFleet =
    std::function<Result<std::unique_ptr<Fleet>>(const Settings&, const AccessRequest&)>;

class PluginWording;

/// What the process is attached to.
struct Surroundings {
    bool colour = false;      ///< stdout takes colours
    bool progress = false;    ///< stderr is a terminal
    bool watched = false;     ///< stdout is a terminal: what is written there shows the progress
    std::size_t columns = 0;  ///< width of the terminal; 0: no limit
    OpenFleet open_fleet;
    const Clock* clock = nullptr;                      ///< for `debug watch`; outlives the run
    std::function<bool(std::string_view)> write;       ///< to stdout; false: it is full or gone
    std::function<void(std::string_view)> tell;        ///< a line to stderr
    std::shared_ptr<PluginWording> wording = nullptr;  ///< set under `kubectl scout`
};

/// Objects of a cluster that are asked in the aggregator's place, as the command line has it.
struct DumpRequest {
    std::vector<std::string> paths;  ///< --from
    bool live = false;               ///< --live: from the API server itself
    AccessRequest access;            ///< with --live, and for the cluster's own aggregator
    std::string machine_type;        ///< --machine-type
    std::string layer;               ///< --layer: stock or truth; empty: the cluster's
    Selection selection;
};

struct SessionOptions {
    Settings settings;
    Format format = Format::table;
    bool no_headers = false;
    DumpRequest input;
    bool is_plugin = false;     ///< the program runs as `kubectl scout`
    bool in_namespace = false;  ///< as CommandInfo::in_namespace
};

/// One run of a command: settings, where answers go, and what is opened once when first needed.
class Session {
public:
    Session(SessionOptions options, Surroundings surroundings);

    /// The source, access and selection flags of the command line.
    [[nodiscard]] const DumpRequest& input() const noexcept { return dump_; }
    /// States which objects the answer depends on. Call it before reading any.
    void expect(CommandNeeds needs) { needs_ = std::move(needs); }

    /// Later reads of the API server, also by copies of the session, use these watches.
    void follow(cluster::ClusterWatches& watches) { watches_ = &watches; }
    /// Stops progress and messages on stderr, for a read that is repeated.
    void silence() {
        surroundings_.progress = false;
        surroundings_.tell = [](std::string_view /*line*/) {};
    }
    /// The kubeconfig's context or server, or else the file names of the dump.
    [[nodiscard]] std::string cluster_name() const;

    /// Resolves a VM's name with -n and the context's namespace; see cli::vm_name(). Call it after
    /// reading the input: without objects a name is never searched for in other namespaces.
    [[nodiscard]] Result<std::string> vm(std::string_view text) const;
    /// The namespace in which kubectl would look for a name: -n, the context's, or "default".
    [[nodiscard]] std::string default_ns() const;
    /// Warns on stderr if `text` has no namespace, and `found` (NAMESPACE/NAME) is outside
    /// default_ns(). Call it before acting on a VM.
    void warn_if_other_namespace(std::string_view text, std::string_view found) const;
    /// The VMs or nodes that a list shows, by -n, -A and -l. An answer with -l that used
    /// neither filter becomes an error.
    [[nodiscard]] Result<NameFilter> vm_filter();
    [[nodiscard]] Result<NameFilter> node_filter();

    [[nodiscard]] Format format() const noexcept { return format_; }
    /// What is written is read along, and not parsed.
    [[nodiscard]] bool for_people() const noexcept {
        return format_ == Format::table || format_ == Format::wide;
    }
    [[nodiscard]] TableStyle style() const noexcept {
        return {.colour = surroundings_.colour,
                .wide = format_ == Format::wide,
                .incomplete = !input_gaps().empty(),
                .headers = !no_headers_,
                .columns = surroundings_.columns};
    }
    [[nodiscard]] bool progress() const noexcept { return surroundings_.progress; }
    /// The same for answers that are written piece by piece.
    [[nodiscard]] bool progress_beside_output() const noexcept {
        return surroundings_.progress && !surroundings_.watched;
    }

    /// The cpu_map to judge with, in the order of design §5: --cpu-map or the configured one (then
    /// it must be there), else the installed libvirt's; null if there is none.
    [[nodiscard]] Result<const migration::CpuMap*> map();

    /// The source that the command line names. Without one: the local aggregator, or else the
    /// cluster's objects and its aggregator. Call it before printing or reading stdin: scoutctl may
    /// replace itself with scoutctl-fleet. The session must outlive the fleet.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> fleet(cluster::Parts parts = {
                                                           cluster::Part::objects});
    /// The cluster's own aggregator. From here on the local one is used only if it was named. Call
    /// it before reading objects or printing: scoutctl may replace itself with scoutctl-fleet.
    /// Errors: not_found or unavailable, if the source is a dump or --live, or there is no such
    /// aggregator. Its queries can fail too.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> cluster_aggregator();
    /// The cluster's aggregator, for a command that reads objects and adds what agents know. Null
    /// if there is none, or if the command line names a source. Its lists cover `ns`, or all
    /// namespaces. Like fleet(), the first call may replace the process.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> optional_aggregator(const std::string& ns = {});
    /// Whether an earlier call has found the cluster's aggregator.
    [[nodiscard]] bool has_cluster_aggregator() const noexcept { return has_cluster_aggregator_; }
    /// Records for the source line whether a query of that aggregator succeeded.
    template <class Answer>
    void note_aggregator(const Result<Answer>& answer) {
        used_.aggregator = used_.aggregator || answer.has_value();
        if (!answer) {
            used_.why_no_aggregator = answer.error().message;
        }
    }
    /// Reads these parts, and reports unusable objects on stderr.
    [[nodiscard]] Result<cluster::Dump> read_parts(cluster::Parts parts) { return told(parts); }
    /// Reads the dump that is given, or what the API server has.
    [[nodiscard]] Result<std::unique_ptr<fleet::DumpFleet>> dump();
    /// The same with what protects VMs.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> protected_fleet();
    /// The same with what decides where kube-scheduler puts pods.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> placing_fleet();
    /// The same as objects, for who asks neither for places nor for CPUs. What cannot be used is
    /// told on stderr.
    [[nodiscard]] Result<cluster::Objects> objects();
    /// The same with what could not be used, which is told on stderr too.
    [[nodiscard]] Result<cluster::Dump> objects_and_gaps();
    /// The objects that decide placement, with the running CPUs that the cluster's aggregator
    /// knows. Reports unusable objects on stderr. Like fleet(), it may replace the process.
    /// `more` is read in the same pass.
    [[nodiscard]] Result<cluster::Dump> objects_of_places(cluster::Parts more = {});
    /// The same as who looks back needs it. What cannot be used is told on stderr.
    [[nodiscard]] Result<cluster::Dump> records(cluster::Parts more = {});
    /// The webhook configurations of the dump that protected_fleet() has read, if it has all.
    [[nodiscard]] const std::optional<std::vector<cluster::WebhookConfiguration>>& webhooks()
        const noexcept {
        return webhooks_;
    }
    [[nodiscard]] const Clock& clock() const noexcept { return *surroundings_.clock; }
    /// The command line has --from or --live.
    [[nodiscard]] bool asks_dump() const noexcept { return dump_.live || !dump_.paths.empty(); }
    /// Objects come from the API server, not from a dump.
    [[nodiscard]] bool asks_live() const noexcept { return dump_.paths.empty(); }
    /// The objects that were read are all there are: they come from the API server or `collect`.
    [[nodiscard]] bool has_whole_lists() const noexcept { return whole_lists_; }
    /// fleet() answers from the cluster's objects, not from an aggregator alone.
    [[nodiscard]] bool reads_objects() const noexcept {
        return asks_dump() || !settings_.aggregator;
    }
    /// The answer comes of the objects of a cluster, here or with the cluster's own aggregator: VMs
    /// are VMIs then, and have namespaces.
    [[nodiscard]] bool asks_cluster() const {
        return reads_objects() || settings_.aggregator == cli::cluster_aggregator;
    }
    /// What takes the time of an answer.
    [[nodiscard]] const char* waits_for() const noexcept {
        return reads_objects() ? "evaluating the cluster" : "asking the aggregator";
    }

    /// Writes the answer in the chosen format; `code` unless it cannot be written.
    template <class Answer>
    [[nodiscard]] int show(const Answer& answer, int code = exit_code::can) {
        return show(
            answer, [](const Answer& each) { return to_json(each); },
            [](const Answer& each, const TableStyle& style) { return to_table(each, style); },
            code);
    }
    /// The same with the command's own functions for JSON and for the table.
    template <class Answer, class Json, class Text>
    [[nodiscard]] int show(const Answer& answer, Json json, Text table, int code = exit_code::can) {
        const auto gaps = gaps_for(code);
        auto form = gaps.empty() ? IncompleteForm{} : incomplete_form(answer);
        if (!for_people()) {
            return show_text(serialize(json(answer), gaps, std::move(form), code), code);
        }
        if (const auto caveat = aggregator_caveat(code); !caveat.empty() && !no_headers_) {
            return show_text(
                below_verdict(table(answer, style()), table(answer, TableStyle{}), caveat), code);
        }
        auto look = style();
        look.uncertain = !gaps.empty() && needs_.is_question;
        return show_text(form.instead.empty() ? table(answer, look) : form.instead + "\n", code);
    }
    /// The same of one that may be too long to be held.
    [[nodiscard]] int show(const AnyMatrix& answer);
    /// Also names the gaps of the input that could change an answer with this exit code.
    [[nodiscard]] int show_text(std::string_view text, int code = exit_code::can);

    /// For -o name: one line "KIND/NAME" for each name.
    [[nodiscard]] int show_names(std::string_view kind, const std::vector<std::string>& names);

    /// One event, one line: compact JSON, a YAML document, or a line for people.
    template <class Event>
    [[nodiscard]] int show_event(const Event& event) {
        switch (format_) {
            case Format::json:
                return write(to_json_line(to_json(event)) + "\n");
            case Format::yaml:
                return write("---\n" + to_yaml_text(to_json(event)));
            case Format::name:
            case Format::junit:
            case Format::html:
            case Format::prometheus:
            case Format::table:
            case Format::wide:
                break;
        }
        return write(to_table(event, style()) + "\n");
    }

    /// The objects that the answer needs and lacks.
    [[nodiscard]] Gaps input_gaps() const;
    /// Adds a gap that a rule has found, unless there is one of its kind.
    void add_gap(cluster::Gap gap);
    /// For an answer that holds whichever nodes there are.
    void ignore_missing_nodes();
    /// For an answer that no further object could change.
    void ignore_gaps() { gaps_.emplace(); }

    /// Null unless the program runs as `kubectl scout`.
    [[nodiscard]] PluginWording* plugin_wording() const { return surroundings_.wording.get(); }
    /// A line on stderr.
    void tell(std::string_view line) const;
    /// Says the error on stderr; always exit_code::error.
    [[nodiscard]] int fail_with(const Error& error) const;

private:
    /// JSON or YAML, with the gaps and the notes about the input.
    [[nodiscard]] std::string serialize(boost::json::value answer, const Gaps& gaps,
                                        IncompleteForm form, int code) const;

    /// Whether this is a placement from the cluster's aggregator, which does not check capacity or
    /// volumes.
    [[nodiscard]] bool placed_by_aggregator() const;
    /// What such a placement leaves unchecked, for command lines whose exit code does not show it.
    [[nodiscard]] std::string aggregator_caveat(int code) const;
    /// Inserts a warning after the verdict, which is the first line of `unwrapped`.
    [[nodiscard]] std::string below_verdict(std::string text, std::string_view unwrapped,
                                            std::string_view warning) const;

    /// The gaps that could change an answer with this exit code.
    [[nodiscard]] Gaps gaps_for(int code) const;

    /// Writes to stdout, after the source line.
    [[nodiscard]] int write(std::string_view text, int code = exit_code::can) const;
    /// Says once, on stderr, what the answer is based on, unless the command line names the source.
    void tell_source() const;
    /// Fails if the command has ignored -l.
    [[nodiscard]] Status check_selector_used() const;
    [[nodiscard]] int told_all(bool written, int code = exit_code::can) const;

    [[nodiscard]] Result<std::unique_ptr<fleet::DumpFleet>> dump(cluster::Parts parts);
    [[nodiscard]] Result<std::unique_ptr<Fleet>> open_source(cluster::Parts parts, bool names_vms,
                                                             const std::string& ns);
    /// `ns`: as AccessRequest::list_ns.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> open_aggregator(const std::string& address,
                                                                 const std::string& ns = {}) const;
    /// Null if the cluster has none that responds. Errors: the API server cannot be reached.
    [[nodiscard]] Result<std::unique_ptr<Fleet>> find_aggregator(const std::string& ns);
    [[nodiscard]] std::unique_ptr<ClusterFleet> cluster_fleet(std::unique_ptr<Fleet> aggregator,
                                                              cluster::Parts parts);
    /// Reads the kubeconfig once.
    [[nodiscard]] const Result<kube::ClusterAccess>& access() const;
    /// From the files or the API server, as the command line has it.
    [[nodiscard]] Result<cluster::Dump> read_objects(cluster::Parts parts);
    /// The same, and finds the gaps of the input.
    [[nodiscard]] Result<cluster::Dump> read_checked(cluster::Parts parts);
    /// The same, and what could not be used is told on stderr.
    [[nodiscard]] Result<cluster::Dump> told(cluster::Parts parts);
    /// Finds the gaps and notes of the input that the answer is based on.
    void check_input(const cluster::Dump& dump);

    /// Reads what the user may list: the cluster, the cluster without nodes, or one namespace.
    [[nodiscard]] Result<cluster::Dump> read_visible(const cluster::ApiSource& source,
                                                     cluster::Parts parts);
    /// The namespace to read if the user may not list VMIs in all of them. Empty with -A.
    [[nodiscard]] std::string fallback_ns() const;
    /// Whether one line names all forbidden kinds, instead of one line for each.
    [[nodiscard]] bool sums_up_forbidden(cluster::Parts parts) const;
    /// What the user was not allowed to list; empty if there is nothing.
    [[nodiscard]] std::string unseen_text() const;
    /// Says once, on stderr, what the user was not allowed to list, unless the answer does.
    void tell_unseen() const;
    /// Fails if the input shows that the namespace of -n does not exist. Commands that read
    /// neither VMs nor policies in `parts` ignore -n.
    [[nodiscard]] Status check_namespace(const cluster::Dump& dump, cluster::Parts parts) const;

    /// Keeps the names that vm() needs.
    void remember(const cluster::Dump& dump);
    /// Whether there is a VM of this NAMESPACE/NAME, when no objects were read.
    [[nodiscard]] bool source_has_vm(const std::string& name) const;
    /// Empty if the context sets none, or no kubeconfig is used.
    [[nodiscard]] std::string context_ns() const;
    /// The namespace that lists are limited to; empty: all.
    [[nodiscard]] std::string list_ns() const;
    /// The names of the objects that match -l; empty without -l.
    [[nodiscard]] Result<std::optional<NameSet>> selected(const kube::Resource& resource,
                                                          const std::string& ns);

    Settings settings_;
    Format format_;
    Surroundings surroundings_;
    DumpRequest dump_;
    bool no_headers_;
    CommandNeeds needs_;
    bool is_plugin_;
    bool in_namespace_;
    bool automatic_;  ///< neither the flags nor the settings name a source
    mutable std::optional<Result<kube::ClusterAccess>> access_;
    cluster::ClusterWatches* watches_ = nullptr;
    SourcesUsed used_;
    NameSet forbidden_kinds_;
    bool limited_rights_ = false;  ///< the objects lack nodes or other namespaces
    std::string only_ns_;          ///< the one namespace that was read; empty: all
    bool has_history_ = false;     ///< cluster_aggregator() has found the aggregator
    mutable bool unseen_told_ = false;
    bool has_cluster_aggregator_ = false;
    bool asked_local_aggregator_ = false;
    bool listed_context_ns_ = false;  ///< a list was limited to the context's namespace
    mutable bool source_told_ = false;
    bool whole_lists_ = false;
    bool selector_used_ = false;
    std::optional<NameSet> known_vms_;  ///< empty until VMIs were read
    std::optional<Gaps> gaps_;
    std::optional<std::vector<cluster::WebhookConfiguration>> webhooks_;
    std::vector<std::string> input_notes_;  ///< on assumptions, and on KubeVirt's version
    std::optional<migration::CpuMap> map_;
    bool map_looked_for_ = false;
};

}  // namespace scout::cli
