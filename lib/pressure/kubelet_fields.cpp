// SPDX-License-Identifier: Apache-2.0
#include "pressure/kubelet_fields.h"

#include <charconv>
#include <cstdint>
#include <map>
#include <system_error>
#include <utility>

#include "base/logging.h"
#include "base/yaml/yaml_tree.h"
#include "base/yaml/yaml_words.h"

namespace scout::pressure {
namespace {

using Texts = migration::KubeletEvictionFields::Texts;

constexpr std::size_t signals_limit = 64;
constexpr std::size_t priorities_limit = 64;
constexpr std::size_t words_limit = 64;

std::string shown_yaml(const YamlNode& node) {
    if (node.is_scalar()) {
        return "found '" + log_value(node.text().substr(0, 60)) + "'";
    }
    return node.is_list() ? "found a list" : node.is_map() ? "found a mapping" : "found nothing";
}

Result<std::int64_t> whole(const YamlNode& node) {
    if (node.is_scalar()) {
        const auto& text = node.text();
        std::int64_t value = 0;
        const auto* const last = text.data() + text.size();
        const auto [end, error] = std::from_chars(text.data(), last, value);
        if (error == std::errc{} && end == last) {
            return value;
        }
    }
    return fail(Errc::invalid, "expected a whole number, " + shown_yaml(node));
}

/// Reads the keys of one mapping, and keeps the first thing that is wrong.
class FieldReader {
public:
    explicit FieldReader(const YamlNode& mapping) {
        for (const auto& pair : mapping.entries()) {
            if (!pair.first.is_scalar()) {
                fault("", "expected a key, " + shown_yaml(pair.first));
            } else if (!values_.emplace(pair.first.text(), pair.second).second) {
                fault(pair.first.text(), "is given twice");
            }
        }
    }

    /// A mapping of texts is merged key by key; null takes one away.
    void read(const char* key, Texts& into) {
        const auto* node = value_of(key, into);
        if (node == nullptr) {
            return;
        }
        if (!node->is_map() || node->entries().size() > signals_limit) {
            fault(key, "expected a mapping of at most " + std::to_string(signals_limit) +
                           " signals, " + shown_yaml(*node));
            return;
        }
        for (const auto& pair : node->entries()) {
            if (!pair.first.is_scalar() || !(pair.second.is_scalar() || pair.second.is_null())) {
                fault(key, "expected lines 'signal: value', " + shown_yaml(pair.second));
            } else if (pair.second.is_null()) {
                into.erase(pair.first.text());
            } else {
                into[pair.first.text()] = pair.second.text();
            }
        }
    }

    void read(const char* key, std::optional<Texts>& into) {
        if (value_of(key, into) == nullptr) {
            return;
        }
        auto texts = into.value_or(Texts{});
        read(key, texts);
        into = std::move(texts);
    }

    void read(const char* key, std::string& into) {
        const auto* node = value_of(key, into);
        if (node == nullptr) {
            return;
        }
        if (!node->is_scalar()) {
            fault(key, "expected a value, " + shown_yaml(*node));
            return;
        }
        into = node->text();
    }

    void read(const char* key, std::optional<std::int64_t>& into) {
        const auto* node = value_of(key, into);
        if (node == nullptr) {
            return;
        }
        const auto value = whole(*node);
        if (!value) {
            fault(key, value.error().message);
            return;
        }
        into = *value;
    }

    /// The kubelet reads YAML 1.1, where "True", "yes" and "on" are booleans too.
    void read(const char* key, std::optional<bool>& into) {
        const auto* node = value_of(key, into);
        if (node == nullptr) {
            return;
        }
        const auto value = yaml_boolean(node->text());
        if (!value) {
            fault(key, "expected true or false, " + shown_yaml(*node));
            return;
        }
        into = value;
    }

    void read(const char* key, bool& into) {
        std::optional<bool> value = into;
        read(key, value);
        into = value.value_or(false);
    }

    void read_gate(const char* gate, std::optional<bool>& into) {
        const auto* node = value_of("featureGates", into);
        if (node == nullptr) {
            return;
        }
        if (!node->is_map()) {
            fault("featureGates", "expected a mapping, " + shown_yaml(*node));
            return;
        }
        FieldReader gates(*node);
        gates.read(gate, into);
        if (const auto status = std::move(gates).outcome(); !status) {
            fault("featureGates", status.error().message);
        }
    }

    void read(const char* key, std::vector<migration::ShutdownPriority>& into) {
        const auto* node = value_of(key, into);
        if (node == nullptr) {
            return;
        }
        into.clear();
        if (!node->is_list() || node->items().size() > priorities_limit) {
            fault(key, "expected a list of at most " + std::to_string(priorities_limit) +
                           " priorities, " + shown_yaml(*node));
            return;
        }
        for (const auto& entry : node->items()) {
            const auto priority = entry.is_map() ? whole(entry["priority"]) : whole(entry);
            const auto grace =
                entry.is_map() ? whole(entry["shutdownGracePeriodSeconds"]) : whole(entry);
            if (!priority || !grace || *grace < 0) {
                fault(key,
                      "expected entries of a priority and shutdownGracePeriodSeconds, both whole "
                      "numbers, " +
                          shown_yaml(entry));
                return;
            }
            into.push_back({.priority = *priority, .grace = std::chrono::seconds{*grace}});
        }
    }

    void read(const char* key, std::optional<std::vector<std::string>>& into) {
        const auto* node = value_of(key, into);
        if (node == nullptr) {
            return;
        }
        auto& words = into.emplace();
        if (!node->is_list() || node->items().size() > words_limit) {
            fault(key, "expected a list of at most " + std::to_string(words_limit) + " words, " +
                           shown_yaml(*node));
            return;
        }
        for (const auto& entry : node->items()) {
            if (!entry.is_scalar()) {
                fault(key, "expected words, " + shown_yaml(entry));
                return;
            }
            words.push_back(entry.text());
        }
    }

    void expect(const char* key, std::string_view value) {
        std::string found;
        read(key, found);
        if (found != value) {
            fault(key, "expected " + std::string{value} + ", found '" +
                           log_value(found.substr(0, 60)) + "'");
        }
    }

    [[nodiscard]] Status outcome() && {
        return error_ ? Status{fail(std::move(*error_))} : Status{};
    }

private:
    /// Of a key that is there and not null; null takes back what was read before.
    template <class T>
    [[nodiscard]] const YamlNode* value_of(const char* key, T& into) const {
        const auto found = values_.find(std::string_view{key});
        if (found == values_.end()) {
            return nullptr;
        }
        if (found->second.is_null()) {
            into = T{};
            return nullptr;
        }
        return &found->second;
    }
    void fault(std::string_view key, std::string text) {
        if (!error_) {
            error_ = Error{.code = Errc::invalid, .message = std::move(text)}.within(
                log_value(key.substr(0, 60)));
        }
    }

    std::map<std::string, YamlNode, std::less<>> values_;
    std::optional<Error> error_;
};

Status read_fields(FieldReader reader, KubeletFields& fields) {
    auto& eviction = fields.eviction;
    reader.read("evictionHard", eviction.hard);
    reader.read("evictionSoft", eviction.soft);
    reader.read("evictionSoftGracePeriod", eviction.soft_grace);
    reader.read("evictionMinimumReclaim", eviction.minimum_reclaim);
    reader.read("evictionMaxPodGracePeriod", eviction.max_pod_grace);
    reader.read("mergeDefaultEvictionSettings", eviction.merge_defaults);
    reader.read("enforceNodeAllocatable", eviction.enforced);
    reader.read("shutdownGracePeriod", fields.shutdown_total);
    reader.read("shutdownGracePeriodCriticalPods", fields.shutdown_critical);
    reader.read("shutdownGracePeriodByPodPriority", fields.shutdown_by_priority);
    reader.read("cgroupRoot", fields.cgroup_root);
    reader.read("systemReserved", fields.system_reserved);
    reader.read("kubeReserved", fields.kube_reserved);
    reader.read_gate("HugepageAwareEviction", fields.hugepage_gate);
    return std::move(reader).outcome();
}

Status read_file_root(const YamlNode& root, KubeletFields& fields) {
    FieldReader reader(root);
    reader.expect("kind", "KubeletConfiguration");
    reader.expect("apiVersion", "kubelet.config.k8s.io/v1beta1");
    return read_fields(std::move(reader), fields);
}

/// Older kubelets serve neither kind nor apiVersion.
Status read_configz_root(const YamlNode& root, KubeletFields& fields) {
    const auto config = root["kubeletconfig"];
    if (config.entries().empty()) {
        return fail(Errc::invalid, "expected settings in 'kubeletconfig', found none");
    }
    return read_fields(FieldReader{config}, fields);
}

Status apply_document(const KubeletFile& file, KubeletFields& fields,
                      Status (*read_root)(const YamlNode&, KubeletFields&)) {
    if (file.text.size() > kubelet_file_limit) {
        return fail(Errc::invalid, file.name + ": expected at most " +
                                       std::to_string(kubelet_file_limit) + " bytes, found " +
                                       std::to_string(file.text.size()));
    }
    const auto tree = parse_yaml_tree(file.text);
    if (!tree) {
        return fail(Errc::invalid, file.name + ": invalid YAML, line " +
                                       std::to_string(tree.error().line) + ": " +
                                       tree.error().problem);
    }
    if (!tree->root.is_map()) {
        return fail(Errc::invalid,
                    file.name + ": expected a KubeletConfiguration, " + shown_yaml(tree->root));
    }
    auto read = read_root(tree->root, fields);
    return read ? read : fail(std::move(read.error()).within(file.name));
}

}  // namespace

Status apply_kubelet_file(const KubeletFile& file, KubeletFields& fields) {
    return apply_document(file, fields, read_file_root);
}

Status apply_configz(const std::string& response, KubeletFields& fields) {
    return apply_document({.name = "/configz", .text = response}, fields, read_configz_root);
}

}  // namespace scout::pressure
