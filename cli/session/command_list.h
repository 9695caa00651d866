// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>

namespace scout::cli {

class Commands;

// Each function is defined in its command's source file, NAME_command.cpp.
void add_nodes_command(Commands& commands);
void add_guests_command(Commands& commands);
void add_describe_command(Commands& commands);
void add_where_command(Commands& commands);
void add_why_not_command(Commands& commands);
void add_drain_plan_command(Commands& commands);
void add_why_command(Commands& commands);
void add_stuck_command(Commands& commands);
void add_check_command(Commands& commands);
void add_ui_command(Commands& commands);
void add_exporter_command(Commands& commands);
void add_protection_command(Commands& commands);
void add_pressure_command(Commands& commands);
void add_doctor_command(Commands& commands);
void add_migrate_command(Commands& commands);
void add_drain_command(Commands& commands);
void add_undrain_command(Commands& commands);
void add_migrations_command(Commands& commands);
void add_policy_command(Commands& commands);
void add_preflight_command(Commands& commands);
void add_probe_command(Commands& commands);
void add_trust_command(Commands& commands);
void add_node_command(Commands& commands);
void add_matrix_command(Commands& commands);
void add_baseline_command(Commands& commands);
void add_upgrade_impact_command(Commands& commands);
void add_compare_command(Commands& commands);
void add_profile_command(Commands& commands);
void add_labels_command(Commands& commands);
void add_collect_command(Commands& commands);
void add_cleanup_command(Commands& commands);
void add_debug_command(Commands& commands);
void add_completion_command(Commands& commands);
void add_version_command(Commands& commands);
void add_help_command(Commands& commands);

/// Every command, in the order of --help.
inline constexpr std::array command_list{
    // The everyday commands, as in the guide.
    &add_check_command,
    &add_ui_command,
    &add_guests_command,
    &add_describe_command,
    &add_why_command,
    &add_drain_plan_command,
    &add_drain_command,
    &add_undrain_command,
    &add_where_command,
    &add_migrate_command,
    // The others.
    &add_nodes_command,
    &add_node_command,
    &add_why_not_command,
    &add_stuck_command,
    &add_protection_command,
    &add_pressure_command,
    &add_doctor_command,
    &add_migrations_command,
    &add_policy_command,
    &add_preflight_command,
    &add_probe_command,
    &add_trust_command,
    &add_matrix_command,
    &add_baseline_command,
    &add_upgrade_impact_command,
    &add_compare_command,
    &add_profile_command,
    &add_labels_command,
    &add_collect_command,
    &add_exporter_command,
    &add_cleanup_command,
    &add_debug_command,
    &add_completion_command,
    &add_version_command,
    &add_help_command,
};

}  // namespace scout::cli
