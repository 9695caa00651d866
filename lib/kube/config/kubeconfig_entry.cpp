// SPDX-License-Identifier: Apache-2.0
#include "kube/config/kubeconfig_entry.h"

#include <utility>

#include "base/crypto/base64.h"
#include "base/logging.h"
#include "base/os/files.h"
#include "base/yaml/yaml_words.h"

namespace scout::kube {
namespace {

constexpr std::size_t most_faults = 20;

std::string_view shape_of(const YamlNode& node) {
    return node.is_list() ? "a list" : node.is_map() ? "a mapping" : "one value";
}

}  // namespace

void FaultList::add(std::string fault) {
    if (++count_ <= most_faults) {
        lines_ += (lines_.empty() ? "" : "\n") + std::move(fault);
    }
}

std::string FaultList::text() const {
    return count_ <= most_faults
               ? lines_
               : lines_ + "\nand " + std::to_string(count_ - most_faults) + " more";
}

KubeconfigEntry::KubeconfigEntry(std::filesystem::path file, std::string name, YamlNode node,
                                 FaultList& faults)
    : file_(std::move(file)), name_(std::move(name)), node_(std::move(node)), faults_(&faults) {
    if (!node_.is_map() && !node_.is_null()) {
        fault("", "expected 'key: value' lines");
        node_ = {};
    } else if (has("<<")) {
        fault("<<", "expected a mapping or a list of mappings to merge, as in '<<: *name'");
    }
}

void KubeconfigEntry::fault(std::string_view key, std::string_view what) const {
    std::string line = file_.string() + ": " + name_ + ": ";
    if (!key.empty()) {
        line += std::string{key} + ": ";
    }
    faults_->add(line + std::string{what});
}

YamlNode KubeconfigEntry::node(const std::string& key) const {
    return node_[key];
}

bool KubeconfigEntry::has(const std::string& key) const {
    return !node(key).is_null();
}

std::string KubeconfigEntry::text(const std::string& key) const {
    const auto value = node(key);
    if (value.is_null()) {
        return {};
    }
    if (!value.is_scalar()) {
        fault(key, "expected one value, found " + std::string{shape_of(value)});
        return {};
    }
    for (const char c : value.text()) {
        if (static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\r' && c != '\t') {
            fault(key, "expected plain text, found a control character");
            return {};
        }
    }
    return value.text();
}

bool KubeconfigEntry::flag(const std::string& key) const {
    const auto value = text(key);
    const auto truth = yaml_boolean(value);
    if (!value.empty() && !truth) {
        fault(key, "expected true or false, found " + log_value(value));
    }
    return truth.value_or(false);
}

std::filesystem::path KubeconfigEntry::path(const std::string& key) const {
    const auto value = text(key);
    return value.empty() ? std::filesystem::path{} : file_.parent_path() / value;
}

std::filesystem::path KubeconfigEntry::readable(const std::string& key) const {
    auto file = path(key);
    if (!file.empty()) {
        if (const auto content = read_file(file); !content) {
            fault(key, content.error().message);
        }
    }
    return file;
}

std::string KubeconfigEntry::base64(const std::string& key) const {
    auto bytes = base64_decode(text(key));
    if (!bytes) {
        fault(key, bytes.error().message);
        return {};
    }
    return *std::move(bytes);
}

std::vector<std::string> KubeconfigEntry::list(const std::string& key) const {
    const auto value = node(key);
    std::vector<std::string> entries;
    if (value.is_null()) {
        return entries;
    }
    if (!value.is_list()) {
        // A scalar has no entries to go through: what it says would be lost without a word.
        fault(key, "expected a list of plain values, found " + std::string{shape_of(value)} +
                       "; write [a, b], or one '- value' per line");
        return entries;
    }
    for (const auto& entry : value.items()) {
        if (!entry.is_scalar()) {
            fault(key, "expected a list of plain values, found " +
                           std::string{entry.is_null() ? "nothing" : shape_of(entry)} + " in it");
            return {};
        }
        entries.push_back(entry.text());
    }
    return entries;
}

KubeconfigEntry KubeconfigEntry::part(const std::string& key) const {
    return {file_, name_ + ": " + key, node(key), *faults_};
}

std::vector<KubeconfigEntry> KubeconfigEntry::parts(const std::string& key) const {
    const auto value = node(key);
    std::vector<KubeconfigEntry> entries;
    if (!value.is_null() && !value.is_list()) {
        fault(key, "expected a list, found " + std::string{shape_of(value)});
        return entries;
    }
    for (const auto& entry : value.items()) {
        entries.emplace_back(file_, name_ + ": " + key, entry, *faults_);
    }
    return entries;
}

std::vector<std::string> KubeconfigEntry::keys() const {
    std::vector<std::string> names;
    for (const auto& pair : node_.entries()) {
        if (pair.first.is_scalar()) {
            names.push_back(pair.first.text());
        } else {
            fault("", "expected plain text for a key, found " +
                          std::string{pair.first.is_null() ? "nothing" : shape_of(pair.first)});
        }
    }
    return names;
}

}  // namespace scout::kube
