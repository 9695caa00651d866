// SPDX-License-Identifier: Apache-2.0
#include "drain/run/run_state.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/model/find_vmi.h"
#include "drain/gates.h"
#include "drain/lookup.h"
#include "rehearsal/procedure.h"

namespace scout::drain {
namespace {

void add_open_node(const std::string& name, const Record& record, op::Sync& out) {
    out.nodes.push_back(name);
    if (record.phase < Phase::upgraded) {
        out.launchers_on.push_back(name);
    }
    for (const auto& each : record.watched) {
        out.vmis.push_back(each.vm);
    }
    for (const auto& each : record.stopped) {
        out.vms.push_back(each.vm);
        out.vmis.push_back(each.vm);
    }
}

}  // namespace

std::vector<std::string> RunState::nodes_in(Phase phase) const {
    std::vector<std::string> out;
    for (const auto& [name, each] : progress.records) {
        if (each.phase == phase) {
            out.push_back(name);
        }
    }
    return out;
}

bool RunState::has_returning_node() const {
    return task.mode == Mode::upgrade &&
           std::ranges::any_of(progress.records, [this](const auto& each) {
               const auto* node = find_named(objects().nodes, each.first);
               return each.second.phase == Phase::upgraded ||
                      (each.second.phase == Phase::done && node != nullptr &&
                       !lack_of(objects(), task, *node, each.second).empty());
           });
}

Next RunState::sync(const std::string& topic, op::Sync objects) {
    if (synced.contains(topic)) {
        return std::nullopt;
    }
    return Decision{.operation = std::move(objects), .then = [this, topic](const Outcome& outcome) {
                        if (outcome.is_ok()) {
                            synced.insert(topic);
                        }
                    }};
}

Next RunState::sync() {
    op::Sync wanted;
    for (const auto& [name, each] : progress.records) {
        if (each.is_open() || each.holder) {
            add_open_node(name, each, wanted);
        }
    }
    for (const auto& node : objects().nodes) {
        if (task.mode == Mode::upgrade && rehearsal::is_control_plane(node)) {
            wanted.nodes.push_back(node.meta.name);
        }
    }
    for (const auto& migration : objects().migrations) {
        if (!migration.is_final() &&
            fates.contains(migration.meta.space.str() + "/" + migration.vmi_name.str())) {
            wanted.migrations.push_back(cluster::full_name(migration.meta));
        }
    }
    return sync({}, std::move(wanted));
}

void RunState::emit_once(const Event& event) {
    if (said.insert(event.text).second) {
        emit(event);
    }
}

void RunState::note(const std::string& node, std::string text) {
    emit_once({.event = "note", .node = node, .text = std::move(text)});
}

void RunState::waiting(Event event) {
    event.event = "waiting";
    awaited = event.text;
    emit_once(event);
}

void RunState::restart_timeout() {
    deadline = now + task.settings.timeout;
    awaited.clear();
}

void RunState::end(Ending how, std::string text, std::string_view code) {
    if (!ending) {
        ending_code = code;
        ending.emplace(how, std::move(text));
    }
}

}  // namespace scout::drain
