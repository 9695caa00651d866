// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/messages.h"

#include "probe/facts_json.h"

namespace scout::preflight {

BOOST_DESCRIBE_ENUM(Severity, pass, warning, fail)
BOOST_DESCRIBE_STRUCT(Finding, (), (category, severity, code, message, details))
BOOST_DESCRIBE_STRUCT(Check, (), (category, result, message, details))
BOOST_DESCRIBE_STRUCT(CheckResult, (),
                      (checked_at, overall_result, target_connection_url, checks, message, error))
BOOST_DESCRIBE_STRUCT(VmReport, (), (vmi, node, pre_flight_check_result))
BOOST_DESCRIBE_STRUCT(Report, (), (overall_result, message, expected_seconds, vms))
BOOST_DESCRIBE_STRUCT(Offer, (), (version, objects, target_space, throughput, same_space_only))
BOOST_DESCRIBE_STRUCT(VmAnswer, (), (vmi, node, findings))
BOOST_DESCRIBE_STRUCT(Dialled, (), (has_migration_interface, ports))
BOOST_DESCRIBE_STRUCT(Answer, (),
                      (version, shared, vms, ca_bundle, sync_addresses, migration_network,
                       parallel_migrations, dialled, ticket, no_ticket))
BOOST_DESCRIBE_STRUCT(Observed, (), (from_source, from_target, path, no_path))
BOOST_DESCRIBE_STRUCT(Peer, (),
                      (name, ca_bundle, hosts, address, namespaces, node_names, throughput))
BOOST_DESCRIBE_STRUCT(Limits, (),
                      (max_rtt_ms, min_bandwidth_mbps, max_clock_skew_ms, min_certificate_minutes,
                       allow_local_addresses, allow_other_namespaces, automatic, prometheus_url,
                       pool_query))
BOOST_DESCRIBE_STRUCT(Settings, (), (preflight, peers))

template <class T>
Result<T> from_json(std::string_view text) {
    return described::parse<T>(text);
}

template <class T>
std::string to_json(const T& value) {
    return boost::json::serialize(described::write(value));
}

template Result<Answer> from_json(std::string_view);
template Result<Observed> from_json(std::string_view);
template Result<Offer> from_json(std::string_view);
template Result<Peer> from_json(std::string_view);
template Result<Report> from_json(std::string_view);
template Result<Settings> from_json(std::string_view);
template Result<probe::Path> from_json(std::string_view);
template Result<probe::Ticket> from_json(std::string_view);
template std::string to_json(const Answer&);
template std::string to_json(const CheckResult&);
template std::string to_json(const Observed&);
template std::string to_json(const Offer&);
template std::string to_json(const Peer&);
template std::string to_json(const Report&);
template std::string to_json(const probe::Ticket&);

}  // namespace scout::preflight
