// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "cli/backend/offline.h"
#include "cli/cpu/pair_output.h"
#include "cli/cpu/pair_stream.h"
#include "cli/output/progress.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

struct CompareOptions {
    std::string source;
    std::string target;
    std::string folder;  ///< --all
};

int compare_pair(Session& session, const CompareOptions& options, const migration::CpuMap* map) {
    const auto guest = load_any(options.source, map);
    const Result<AnySide> target = load_host(options.target, map);
    std::optional<PairAnswer> compared;
    if (guest && target) {
        compared = compare_by_truth(make_ready(*guest, map), make_ready(*target, map));
    }
    if (compared) {
        return session.show(*compared, &pair_json, &pair_text,
                            exit_code_of(compared->comparison.truth));
    }
    PairAnswer answer{.source = options.source, .target = options.target, .comparison = {}};
    const auto report = [&session, &answer](const std::string& path, const Error& error) {
        static_cast<void>(session.fail_with(error));
        auto one = unusable_document(path, error.message);
        answer.comparison.reasons.push_back(std::move(one.reasons.front()));
    };
    if (!guest) {
        report(options.source, guest.error());
    }
    if (!target) {
        report(options.target, target.error());
    }
    const bool for_scripts = session.format() == Format::json || session.format() == Format::yaml;
    return for_scripts ? session.show(answer, &pair_json, &pair_text, exit_code::error)
                       : exit_code::error;
}

/// A live domain is only a source, never a target.
struct AllSides {
    std::vector<AnySide> sides;
    std::vector<DocumentState> states;
};

AllSides load_all(const std::vector<std::string>& documents, const migration::CpuMap* map) {
    AllSides all;
    for (const auto& path : documents) {
        auto side = load_any(path, map);
        all.states.push_back({.document = path,
                              .usable = side.has_value(),
                              .reason = side ? std::string{} : side.error().message});
        if (side) {
            all.sides.push_back(std::move(*side));
        }
    }
    return all;
}

int write_pairs(Session& session, const AllSides& all, const migration::CpuMap* map) {
    PairStream stream(session.format(), session.style());
    int code = session.show_text(stream.head(all.states));
    const Progress progress("comparing documents", session.progress_beside_output());
    std::vector<ReadySide> ready;
    ready.reserve(all.sides.size());
    for (const auto& any : all.sides) {
        ready.push_back(make_ready(any, map));
    }
    for (const auto& source : ready) {
        std::string lines;
        for (const auto& target : ready) {
            const auto answer =
                &source == &target ? std::nullopt : compare_by_truth(source, target);
            lines += answer ? stream.pair(*answer) : std::string{};
        }
        if (code == exit_code::can) {
            code = session.show_text(lines);
        }
    }
    return code == exit_code::can ? session.show_text(stream.tail()) : code;
}

int compare_all(Session& session, const std::string& folder, const migration::CpuMap* map) {
    std::error_code ignored;
    if (exists(folder) && !std::filesystem::is_directory(folder, ignored)) {
        return session.fail_with(
            {Errc::invalid, "--all: expected a folder, found the file " + folder});
    }
    const auto documents = expand_documents({folder});
    if (!documents) {
        return session.fail_with(documents.error());
    }
    const auto all = [&session, &documents, map] {
        const Progress progress("reading documents", session.progress());
        return load_all(*documents, map);
    }();
    const auto code = write_pairs(session, all, map);
    return code == exit_code::can && all.sides.empty()
               ? session.fail_with(nothing_usable(documents->size()))
               : code;
}

int run_compare(Session& session, const CompareOptions& options) {
    const bool pair = !options.source.empty() && !options.target.empty();
    const bool all = !options.folder.empty();
    if (pair == all || (all && !options.source.empty())) {
        return session.fail_with(
            {Errc::invalid, "compare: expected two documents, or --all with a folder"});
    }
    if (const auto once = check_one_input(options.source, options.target); !once) {
        return session.fail_with(once.error());
    }
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    return all ? compare_all(session, options.folder, *map) : compare_pair(session, options, *map);
}

}  // namespace

void add_compare_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "compare",
         .group = Group::cpu,
         .summary = "Check from XML files whether a VM can run on a host",
         .examples =
             "  scoutctl compare n1.xml n2.xml\n  scoutctl compare vm-7.xml n2.xml -o json\n"
             "  scoutctl compare --all hosts/\n"},
        run_compare);
    command
        .add_option("SOURCE", options.source,
                    "a VM's live domain XML, or its host: domain capabilities, a host-model <cpu>, "
                    "or a node labeller folder; - for stdin")
        ->type_name("FILE|DIR|-");
    command
        .add_option("TARGET", options.target,
                    "the target host, in any of the forms of a source host")
        ->type_name("FILE|DIR|-");
    command.add_option("--all", options.folder, "compare every pair of documents in this folder")
        ->type_name("DIR");
}

}  // namespace scout::cli
