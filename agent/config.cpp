// SPDX-License-Identifier: Apache-2.0
#include "agent/config.h"

#include <utility>

#include "base/text/node_name.h"
#include "daemon/server/http_server.h"
#include "daemon/state_folder.h"
#include "migration/core/quantity.h"
#include "wire/grpc/unix_socket.h"

namespace scout::agent {
namespace {

using daemon::bool_setting;
using daemon::duration_setting;
using daemon::Faults;
using daemon::path_setting;
using daemon::SettingList;
using daemon::text_setting;
using namespace std::chrono_literals;

void check_node_name(const AgentConfig& config, Faults& faults) {
    if (!is_node_name(config.node_name)) {
        faults.push_back({"node-name", "expected " + std::string{node_name_rule} + ", found " +
                                           log_value(config.node_name)});
    }
}

void check_folder(const char* key, const std::filesystem::path& path, Faults& faults) {
    if (!path.is_absolute()) {
        faults.push_back({key, "expected an absolute path, found " + log_value(path.string())});
    }
}

void check_socket(const char* key, const std::filesystem::path& path, const AgentConfig& config,
                  Faults& faults) {
    if (path.empty()) {
        return;
    }
    check_folder(key, path, faults);
    if (const auto fits = wire::UnixSocketPlace::check_path(path.string()); !fits) {
        faults.push_back({key, fits.error().message});
    }
    if (config.pods_dir.empty()) {
        faults.push_back({key, "requires pods-dir, which the agent needs to find the VMs"});
    }
}

void check_protection(const AgentConfig& config, Faults& faults) {
    const auto bandwidth = migration::Quantity::parse(config.migration_bandwidth);
    if (!bandwidth) {
        faults.push_back({"migration-bandwidth", bandwidth.error().message});
    } else if (bandwidth->is_zero()) {
        faults.push_back({"migration-bandwidth", "expected more than 0 bytes per second"});
    }
    check_socket("hook-socket", config.hook_socket, config, faults);
    check_socket("events-socket", config.events_socket, config, faults);
}

void check_kubelet(const AgentConfig& config, Faults& faults) {
    check_folder("cgroup-root", config.cgroup_root, faults);
    if (!config.kubelet_root.empty()) {
        check_folder("kubelet-root", config.kubelet_root, faults);
    }
    const std::pair<const char*, const std::filesystem::path*> parts[] = {
        {"kubelet-config", &config.kubelet_config},
        {"kubelet-config-dir", &config.kubelet_config_dir},
        {"images-dir", &config.images_dir},
        {"system-bus", &config.system_bus}};
    for (const auto& [key, path] : parts) {
        if (path->empty()) {
            continue;
        }
        check_folder(key, *path, faults);
        if (config.kubelet_root.empty()) {
            faults.push_back({key, "requires kubelet-root, which enables kubelet monitoring"});
        }
    }
}

void check_kubelet_endpoint(const AgentConfig& config, Faults& faults) {
    if (!config.kubelet_version.empty() && !kubelet_minor_version(config.kubelet_version)) {
        faults.push_back({"kubelet-version", "expected a version such as 1.37, found " +
                                                 log_value(config.kubelet_version)});
    }
    if (config.kubelet_address.empty()) {
        return;
    }
    if (const auto server = parse_kubelet_address(config.kubelet_address); !server) {
        faults.push_back({"kubelet-address", server.error().message});
    }
    if (config.kubelet_root.empty() || config.kubelet_token_file.empty()) {
        faults.push_back({"kubelet-address", "requires kubelet-root and kubelet-token-file"});
    }
    if (config.kubelet_ca.empty() && !config.kubelet_insecure_tls) {
        faults.push_back({"kubelet-address", "requires kubelet-ca or kubelet-insecure-tls"});
    }
}

std::optional<KubeletEndpoint> kubelet_endpoint_of(const AgentConfig& config) {
    auto server = parse_kubelet_address(config.kubelet_address);
    if (config.kubelet_address.empty() || !server) {
        return std::nullopt;
    }
    return KubeletEndpoint{.server = *std::move(server),
                           .token_file = config.kubelet_token_file,
                           .ca = config.kubelet_ca};
}

/// Why the token does not go that way. It tells who the agent is, and whoever has it can say the
/// same: it goes to a server that has proven itself, and to nobody on the way.
std::string token_fault(const AgentConfig& config, const wire::Endpoint& endpoint) {
    if (endpoint.is_unix()) {
        return "a token requires TLS, which a unix socket does not use: remove token-file, or set "
               "aggregator-address to host:port";
    }
    if (config.plaintext) {
        return "a token requires TLS, but plaintext is set: set tls-ca instead, or remove "
               "token-file";
    }
    if (!config.tls_cert.empty() || !config.tls_key.empty()) {
        return "expected one credential, found both a token and a certificate: remove either "
               "token-file, or tls-cert and tls-key";
    }
    if (config.tls_ca.empty()) {
        return "requires tls-ca, the CA that signed the aggregator's certificate: a token is only "
               "sent to a verified server";
    }
    return {};
}

void check_aggregator(const AgentConfig& config, Faults& faults) {
    if (config.aggregator_address.empty()) {
        return;
    }
    const auto endpoint = wire::parse_endpoint(config.aggregator_address);
    if (!endpoint) {
        faults.push_back({"aggregator-address", endpoint.error().message});
        return;
    }
    if (!config.token_file.empty()) {
        if (auto fault = token_fault(config, *endpoint); !fault.empty()) {
            faults.push_back({"token-file", std::move(fault)});
            return;
        }
    }
    if (const auto secured = wire::check_security(*endpoint, security_of(config)); !secured) {
        const bool ca_alone =
            !config.tls_ca.empty() && config.tls_cert.empty() && config.tls_key.empty();
        faults.push_back(
            {"aggregator-address", secured.error().message + (ca_alone ? ", or token-file" : "")});
    }
}

void check_listen(const char* key, const std::string& address, Faults& faults) {
    if (address.empty()) {
        return;
    }
    if (const auto parsed = daemon::parse_listen_address(address); !parsed) {
        faults.push_back({key, parsed.error().message});
    }
}

void add_node(SettingList& list, AgentConfig& config) {
    list.insert(
        list.end(),
        {
            text_setting("node-name", "name of this node in the fleet", config.node_name),
            text_setting("libvirt-uri", "libvirt URI used to probe what this host can run",
                         config.libvirt_uri),
            text_setting("guests-uri", "libvirt URI whose guests are watched; empty: libvirt-uri",
                         config.guests_uri),
            path_setting(
                "pods-dir",
                "the kubelet's pods directory, used to watch VMs; empty: no KubeVirt on this host",
                config.pods_dir),
            path_setting("hook-socket",
                         "socket that virt-handler calls before it stops a VM, as set in the "
                         "Plugin; requires pods-dir; empty: none",
                         config.hook_socket),
            path_setting("events-socket",
                         "socket on which virt-scout-listener passes libvirt's domain events; "
                         "requires pods-dir; empty: none",
                         config.events_socket),
            text_setting("migration-bandwidth",
                         "maximum bytes per second of a live migration that no policy limits",
                         config.migration_bandwidth),
            path_setting("state-dir", "directory for state that must survive a restart",
                         config.state_dir),
            path_setting(
                "labeller-dir",
                "directory of KubeVirt's node-labeller files, used as the reference if present",
                config.labeller_dir),
            path_setting("host-root", "where the host's root is mounted", config.host_root),
        });
}

void add_kubelet(SettingList& list, AgentConfig& config) {
    list.insert(
        list.end(),
        {
            path_setting(
                "kubelet-root",
                "the kubelet's root directory, used to forecast evictions; empty: no kubelet",
                config.kubelet_root),
            path_setting("kubelet-config",
                         "the kubelet's --config; empty: config.yaml in kubelet-root",
                         config.kubelet_config),
            path_setting("kubelet-config-dir", "the kubelet's --config-dir; empty: none",
                         config.kubelet_config_dir),
            path_setting("images-dir",
                         "the container runtime's directory; empty: images are on the same disk as "
                         "kubelet-root",
                         config.images_dir),
            path_setting("cgroup-root", "where the host's cgroups are mounted", config.cgroup_root),
            path_setting("system-bus",
                         "the host's D-Bus socket, where logind reports shutdowns; requires "
                         "kubelet-root; empty: the default socket under host-root",
                         config.system_bus),
        });
}

void add_kubelet_endpoint(SettingList& list, AgentConfig& config) {
    list.insert(
        list.end(),
        {text_setting("kubelet-address",
                      "HOST[:PORT] of this node's kubelet, whose /configz is preferred to its "
                      "files; empty: none",
                      config.kubelet_address),
         path_setting("kubelet-token-file",
                      "token with permission to get nodes/configz and nodes/statusz",
                      config.kubelet_token_file),
         path_setting("kubelet-ca", "CA that signed the kubelet's certificate (PEM)",
                      config.kubelet_ca),
         bool_setting("kubelet-insecure-tls",
                      "accept any kubelet certificate unless kubelet-ca is set",
                      config.kubelet_insecure_tls),
         text_setting("kubelet-version", "the kubelet's version, if its /statusz cannot be read",
                      config.kubelet_version)});
}

void add_aggregator(SettingList& list, AgentConfig& config) {
    list.insert(
        list.end(),
        {
            text_setting("aggregator-address",
                         "aggregator to report to, host:port or unix:/path; empty: do not report",
                         config.aggregator_address),
            path_setting("tls-ca", "CA that signed the aggregator's certificate (PEM)",
                         config.tls_ca),
            path_setting("tls-cert", "certificate of this agent (PEM)", config.tls_cert),
            path_setting("tls-key", "private key for tls-cert (PEM)", config.tls_key),
            text_setting("tls-server-name",
                         "name in the aggregator's certificate, if it differs from the host name",
                         config.tls_server_name),
            path_setting("token-file",
                         "service account token that identifies this agent; requires tls-ca and no "
                         "other TLS file",
                         config.token_file),
            bool_setting("plaintext", "no TLS; only for a local aggregator", config.plaintext),
        });
}

void add_own(SettingList& list, AgentConfig& config) {
    list.insert(
        list.end(),
        {
            text_setting("listen-http", "listen address for health and metrics; empty: none",
                         config.listen_http),
            text_setting("listen-https",
                         "listen address for health and metrics over TLS, with a certificate "
                         "signed by the aggregator leader; requires token-file; empty: none",
                         config.listen_https),
            duration_setting("probe-interval", "interval between hypervisor probes",
                             config.probe_interval, {1s, 24h}),
            bool_setting("confine",
                         "in a container: unmount the volumes under pods-dir, then run as user "
                         "nobody with only CAP_DAC_OVERRIDE",
                         config.confine),
        });
}

void add_probes(SettingList& list, AgentConfig& config) {
    list.insert(list.end(), {text_setting("listen-grpc",
                                          "listen address for the aggregator's requests to probe "
                                          "the migration network; requires token-file; empty: none",
                                          config.listen_grpc),
                             text_setting("throughput-bytes",
                                          "maximum bytes for each of the eight runs of a "
                                          "throughput probe; 0: no throughput probes",
                                          config.throughput_bytes),
                             duration_setting("throughput-time",
                                              "maximum duration of each run of a throughput probe",
                                              config.throughput_time, {100ms, 3s})});
}

void check_certified(const char* key, const std::string& address, const AgentConfig& config,
                     Faults& faults) {
    check_listen(key, address, faults);
    if (!address.empty() && (config.token_file.empty() || config.aggregator_address.empty())) {
        faults.push_back({key,
                          "requires aggregator-address and token-file: only an aggregator in a "
                          "cluster signs certificates, and it identifies the agent by its token"});
    }
}

}  // namespace

SettingList settings_of(AgentConfig& config) {
    SettingList list;
    add_node(list, config);
    add_kubelet(list, config);
    add_kubelet_endpoint(list, config);
    add_aggregator(list, config);
    add_own(list, config);
    add_probes(list, config);
    daemon::add_log_settings(list, config.log);
    return list;
}

daemon::Faults validate(const AgentConfig& config) {
    Faults faults;
    check_node_name(config, faults);
    if (auto fault = daemon::state_folder_fault(config.state_dir); !fault.empty()) {
        faults.push_back({"state-dir", std::move(fault)});
    }
    check_folder("host-root", config.host_root, faults);
    if (!config.labeller_dir.empty()) {
        check_folder("labeller-dir", config.labeller_dir, faults);
    }
    if (!config.pods_dir.empty()) {
        check_folder("pods-dir", config.pods_dir, faults);
    }
    if (!config.pods_dir.empty() && !config.guests_uri.empty()) {
        faults.push_back({"pods-dir", "cannot be combined with guests-uri: remove one of them"});
    }
    check_protection(config, faults);
    check_kubelet(config, faults);
    check_kubelet_endpoint(config, faults);
    check_aggregator(config, faults);
    check_listen("listen-http", config.listen_http, faults);
    check_certified("listen-https", config.listen_https, config, faults);
    check_certified("listen-grpc", config.listen_grpc, config, faults);
    if (const auto bytes = migration::Quantity::parse(config.throughput_bytes); !bytes) {
        faults.push_back({"throughput-bytes", bytes.error().message});
    }
    return faults;
}

std::optional<PressureConfig> pressure_of(const AgentConfig& config) {
    if (config.kubelet_root.empty()) {
        return std::nullopt;
    }
    const bool named = !config.kubelet_config.empty();
    // The DaemonSet does not mount the kubelet's root folder, which holds the node's key.
    const auto usual = config.kubelet_root == config.pods_dir ? std::filesystem::path{}
                                                              : config.kubelet_root / "config.yaml";
    return PressureConfig{.roots = {.proc = config.host_root / "proc",
                                    .cgroups = config.cgroup_root,
                                    .kubelet = config.kubelet_root,
                                    .images = config.images_dir},
                          .pods = config.pods_dir,
                          .kubelet = {.file = named ? config.kubelet_config : usual,
                                      .file_must_be = named,
                                      .folder = config.kubelet_config_dir},
                          .endpoint = kubelet_endpoint_of(config),
                          .kubelet_minor = kubelet_minor_version(config.kubelet_version)};
}

std::filesystem::path system_bus_of(const AgentConfig& config) {
    return config.system_bus.empty() ? config.host_root / "run/dbus/system_bus_socket"
                                     : config.system_bus;
}

wire::Security security_of(const AgentConfig& config) {
    wire::TlsFiles files{
        .ca = config.tls_ca, .certificate = config.tls_cert, .key = config.tls_key};
    if (!config.token_file.empty()) {
        files.side = wire::TlsSide::client;
    }
    return {.tls = wire::tls_files(std::move(files)),
            .plaintext = config.plaintext,
            .server_name = config.tls_server_name};
}

}  // namespace scout::agent
