// SPDX-License-Identifier: Apache-2.0
#include "cli/complete_names.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include <CLI/CLI.hpp>

#include "cli/backend/labelled_objects.h"
#include "cli/command_line.h"
#include "cli/drain/live_cluster.h"
#include "cli/session/selection.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/byte_source.h"
#include "kube/config/find_access.h"

namespace scout::cli {
namespace {

constexpr std::chrono::milliseconds completion_timeout{2000};
/// A larger dump would keep the shell waiting.
constexpr cluster::DumpLimits completion_limits{
    .file_bytes = std::size_t{64} << 20U, .files = 5000, .archive_bytes = std::size_t{64} << 20U};

/// An unfinished command line.
struct TypedLine {
    std::map<std::string, std::vector<std::string>> values;  ///< by option, such as "--from"
    const CLI::Option* next = nullptr;                       ///< takes the word at the cursor

    [[nodiscard]] std::vector<std::string> all(const std::string& option) const {
        const auto found = values.find(option);
        return found == values.end() ? std::vector<std::string>{} : found->second;
    }
    [[nodiscard]] std::string last(const std::string& option) const {
        const auto given = all(option);
        return given.empty() ? "" : given.back();
    }
};

/// Removes the quotes around a word and expands "~/". It never runs a substitution.
std::string as_shell_reads(std::string word) {
    if (word.size() > 1 && (word.front() == '"' || word.front() == '\'') &&
        word.back() == word.front()) {
        return word.substr(1, word.size() - 2);
    }
    if (word.starts_with("~/")) {
        word.replace(0, 1, kube::places_of_environment().kubeconfig.home.string());
    }
    std::erase(word, '\\');
    return word;
}

/// bash splits words at "=" and ":", and in some settings at "@".
std::vector<std::string> rejoined(const std::vector<std::string>& words) {
    std::vector<std::string> out;
    bool continues = false;
    for (const auto& word : words) {
        const bool separator = word == "=" || word == ":" || word == "@";
        if (!out.empty() && (separator || continues)) {
            out.back() += word;
        } else {
            out.push_back(word);
        }
        continues = separator;
    }
    return out;
}

const CLI::Option* positional_at(const CLI::App& command, std::size_t index) {
    const auto all = command.get_options([](const auto* each) { return each->get_positional(); });
    if (index < all.size()) {
        return all[index];
    }
    return !all.empty() && all.back()->get_items_expected_max() > 1 ? all.back() : nullptr;
}

/// Takes "--name", "--name=VALUE", "-n" or "-nVALUE".
void take_typed_option(const CLI::App& app, const CLI::App* command, const std::string& word,
                       TypedLine& line) {
    const auto name = word.substr(0, word.starts_with("--") ? word.find('=') : 2);
    const auto* option = command == nullptr ? nullptr : command->get_option_no_throw(name);
    option = option == nullptr ? app.get_option_no_throw(name) : option;
    if (option == nullptr) {
        return;
    }
    auto value = word.substr(name.size());
    value.erase(0, value.starts_with('=') ? 1 : 0);
    if (value.empty() && option->get_items_expected_max() > 0) {
        line.next = option;
    } else {
        line.values[option->get_name()].push_back(as_shell_reads(value));
    }
}

TypedLine read_typed_line(const CLI::App& app, const std::vector<std::string>& words) {
    TypedLine line;
    const CLI::App* command = nullptr;
    std::size_t positionals = 0;
    for (const auto& word : rejoined(words)) {
        if (line.next != nullptr) {
            line.values[std::exchange(line.next, nullptr)->get_name()].push_back(
                as_shell_reads(word));
        } else if (word.size() > 1 && word.starts_with('-')) {
            take_typed_option(app, command, word, line);
        } else if (command == nullptr) {
            command = find_command(app, word);
        } else {
            ++positionals;
        }
    }
    if (line.next == nullptr && command != nullptr) {
        line.next = positional_at(*command, positionals);
    }
    return line;
}

/// Sets an empty `ns` to the context's namespace if `use_context_ns`.
Result<LabelledObjects> completion_objects(const TypedLine& line, const kube::Resource& resource,
                                           std::string& ns, bool use_context_ns,
                                           const Clock& clock) {
    if (auto paths = line.all("--from"); !paths.empty()) {
        std::erase_if(paths, [](const auto& path) { return cluster::is_pipe_path(path); });
        return read_labelled(paths, resource, completion_limits);
    }
    auto access = access_to_change({.kubeconfig = line.last("--kubeconfig"),
                                    .context = line.last("--context"),
                                    .insecure = line.values.contains("--insecure-skip-tls-verify"),
                                    .as_user = line.last("--as"),
                                    .as_groups = line.all("--as-group")});
    if (!access) {
        return fail(std::move(access.error()));
    }
    if (auto& plugin = access->exec) {
        plugin->attended = false;
    }
    ns = ns.empty() && use_context_ns ? access->space : ns;
    ApiServer server(*access, clock);
    return list_labelled(server, resource, ns, completion_timeout);
}

std::set<std::string> vm_candidates(const TypedLine& line, const std::string& current,
                                    const Clock& clock) {
    const auto kind = has_vm_kind(current + "x") ? current.substr(0, current.find('/') + 1) : "";
    const bool qualified = current.find('/', kind.size()) != std::string::npos;
    auto ns = qualified ? current.substr(kind.size(), current.rfind('/') - kind.size())
                        : line.last("--namespace");
    const auto vmis = completion_objects(line, kube::resources::virtual_machine_instances(), ns,
                                         !line.values.contains("--all-namespaces"), clock);
    std::set<std::string> names;
    for (const auto& vmi : vmis.value_or(LabelledObjects{})) {
        if (ns.empty() || qualified) {
            names.insert(kind + cluster::full_name(vmi.meta));
            names.insert(cluster::full_name(vmi.meta));
        }
        if (ns.empty() ? current.size() > kind.size() : vmi.meta.space == ns) {
            names.insert(kind + vmi.meta.name);
        }
    }
    return names;
}

std::set<std::string> cluster_scoped_candidates(const TypedLine& line, NameKind kind,
                                                const std::string& current, const Clock& clock) {
    const bool nodes = kind == NameKind::node;
    const std::string prefix = nodes && current.starts_with("node/") ? "node/" : "";
    // A dump need not have Namespace objects.
    const bool by_vmis = kind == NameKind::ns && line.values.contains("--from");
    const auto& namespaces =
        by_vmis ? kube::resources::virtual_machine_instances() : kube::resources::namespaces();
    const auto& others = kind == NameKind::ns ? namespaces : resource_of_kind("StorageClass");
    std::string ns;
    const auto objects =
        completion_objects(line, nodes ? kube::resources::nodes() : others, ns, false, clock);
    std::set<std::string> names;
    for (const auto& object : objects.value_or(LabelledObjects{})) {
        names.insert(by_vmis ? object.meta.space.str() : prefix + object.meta.name);
    }
    return names;
}

bool needs_no_quotes(std::string_view name) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/";
    return !name.empty() && !name.starts_with('-') &&
           name.find_first_not_of(plain) == std::string_view::npos;
}

}  // namespace

NameKind name_kind(const CLI::Option& option) {
    const auto type = option.get_type_name();
    const auto names = "|" + (type == "TEXT" ? option.get_name() : type) + "|";
    const auto has = [&names](const char* name) { return names.find(name) != std::string::npos; };
    if (has("|VM|")) {
        return NameKind::vm;
    }
    if (has("|NODE|")) {
        return NameKind::node;
    }
    if (has("|CLASS|")) {
        return NameKind::storage_class;
    }
    return has("|NAMESPACE|") ? NameKind::ns : NameKind::none;
}

std::string complete_names(const CLI::App& app, const std::vector<std::string>& words,
                           const std::string& current, const Clock& clock) {
    const auto line = read_typed_line(app, words);
    const auto kind = line.next == nullptr ? NameKind::none : name_kind(*line.next);
    if (kind == NameKind::none) {
        return {};
    }
    std::string out;
    for (const auto& name : kind == NameKind::vm
                                ? vm_candidates(line, current, clock)
                                : cluster_scoped_candidates(line, kind, current, clock)) {
        if (name.starts_with(current) && needs_no_quotes(name)) {
            out += name + "\n";
        }
    }
    return out;
}

}  // namespace scout::cli
