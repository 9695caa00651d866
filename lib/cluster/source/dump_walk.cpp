// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/dump_walk.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <system_error>

#include <fmt/format.h>

#include "cluster/manifest/json_stream.h"
#include "cluster/manifest/pasted_text.h"
#include "cluster/manifest/support_bundle.h"
#include "cluster/manifest/yaml_json.h"
#include "cluster/source/dump_files.h"
#include "cluster/source/dump_format.h"
#include "cluster/source/kinds.h"
#include "kube/json/json.h"
#include "kube/json/list_document.h"

namespace scout::cluster {
namespace {

constexpr std::string_view list_suffix = "List";
constexpr unsigned most_lists = 4;  ///< one in the other

/// What YAML aliases may expand to in one file.
constexpr std::size_t most_alias_bytes = std::size_t{64} << 20U;

std::string_view without_blanks(std::string_view text) {
    return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

/// YAML in flow style starts with a bracket too, but its keys need no quotes.
bool is_json(std::string_view text) {
    text = without_blanks(text);
    if (!text.starts_with('{')) {
        return text.starts_with('[');
    }
    text = without_blanks(text.substr(1));
    return text.starts_with('"') || text.starts_with('}');
}

/// Whether the file is named after a resource, as in must-gathers and support bundles:
/// "pods.yaml", "nodes/n1.yaml". It should hold objects, whatever it looks like.
bool is_named_for_objects(const std::filesystem::path& path) {
    static constexpr std::array<std::string_view, 8> resources{"nodes",
                                                               "pods",
                                                               "events",
                                                               "kubevirts",
                                                               "vmis",
                                                               "vmims",
                                                               "virtualmachineinstances",
                                                               "virtualmachineinstancemigrations"};
    const auto is_resource = [](const std::string& name) {
        return std::ranges::find(resources, name.substr(0, name.find('.'))) != resources.end();
    };
    return is_resource(path.filename().string()) ||
           (path.extension() == ".yaml" && is_resource(path.parent_path().filename().string()));
}

/// "kubevirt.io" of "kubevirt.io/v1"; empty for the core group.
std::string_view group_of(std::string_view api_version) {
    const auto slash = api_version.find('/');
    return slash == std::string_view::npos ? std::string_view{} : api_version.substr(0, slash);
}

/// Reads the reader's last object again.
bool is_running_vm(kube::JsonReader& reader) {
    std::string status;
    auto object = reader.again();
    return object && object->read(kube::Nested{"status", kube::Field{"printableStatus", status}}) &&
           status == "Running";
}

}  // namespace

DumpWalk::DumpWalk(const DumpLimits& limits, Decode decode)
    : limits_(limits),
      decode_(std::move(decode)),
      reader_(std::make_unique<kube::JsonReader>(texts_)) {}

DumpWalk::~DumpWalk() = default;

Status DumpWalk::read(const std::vector<std::filesystem::path>& paths,
                      const DumpProgress& progress) {
    auto read = read_dump_files(paths, limits_, progress,
                                [this](const DumpFile& file) { read_file(file); });
    check_collection();
    read_hyperconverged();
    if (auto uncollected = bundle_.left_out()) {
        leave_out(*std::move(uncollected));
    }
    return read;
}

void DumpWalk::read_file(const DumpFile& file) {
    ++files_;
    if (!file.text) {
        leave_out(file.place, file.text.error().message);
        return;
    }
    may_be_foreign_ = !file.named && !is_named_for_objects(file.place);
    auto blocks = pasted_blocks(file.text->view());
    if (!blocks) {
        read_text(file, *file.text, 1);
    } else if (!blocks->empty()) {
        for (auto& block : *blocks) {
            if (block.skipped) {
                leave_out(file.place + ": line " + std::to_string(block.line),
                          "the text names apiVersion, but is not an object; put each object on "
                          "lines of its own");
                continue;
            }
            read_text(file, kube::PaddedText::of(block.text), block.line);
        }
    } else if (!is_foreign(file.text->view())) {
        leave_out(file.place, "expected Kubernetes objects, found pasted text without any");
    }
    may_be_foreign_ = false;
}

void DumpWalk::read_text(const DumpFile& file, kube::PaddedText text, std::size_t line) {
    if (!is_json(text.view())) {
        read_yaml_text(file, text.view(), line);
        return;
    }
    advance_ = [&file, offset = std::size_t{0}](std::size_t bytes) mutable {
        file.reached(offset += bytes);
    };
    read_values(file.place + (line > 1 ? ": line " + std::to_string(line) : ""), text);
    advance_ = nullptr;
}

void DumpWalk::read_yaml_text(const DumpFile& file, std::string_view text, std::size_t line) {
    std::error_code ignored;
    const auto path = std::filesystem::absolute(file.place, ignored).lexically_normal().string();
    const YamlOptions options{.alias_bytes = most_alias_bytes,
                              .support_bundle = is_support_bundle_file(path, text),
                              .split_lists = true,
                              .first_line = line};
    bool first = line == 1;
    auto read = read_yaml(text, options, [this, &file, &first](const YamlPiece& piece) {
        const auto place = file.place + (first ? "" : ": line " + std::to_string(piece.line));
        if (piece.is_item) {
            ++lists_;
            read_object(place + ": item " + std::to_string(piece.items_before + 1), piece.json, {});
            --lists_;
        } else {
            items_before_ = piece.items_before;
            read_object(place, piece.json, {});
            items_before_ = 0;
            first = false;
        }
        file.reached(piece.offset);
    });
    if (!read && !is_foreign(text)) {
        leave_out(file.place, std::move(read.error().message));
    }
}

bool DumpWalk::is_foreign(std::string_view text) const {
    if (!may_be_foreign_ || lists_ > 0) {
        return false;
    }
    const auto start = text.substr(std::min(text.find_first_not_of("-{\" \t\r\n"), text.size()));
    return !start.starts_with("kind") && text.find("apiVersion") == std::string_view::npos;
}

std::vector<LeftOut> DumpWalk::take_left_out() {
    if (not_kept_ > 0) {
        left_out_.push_back(
            {.place = "and " + std::to_string(not_kept_) + " more", .reason = "too many to list"});
    }
    return std::exchange(left_out_, {});
}

void DumpWalk::read_json(const std::string& place, std::string& text) {
    reads_pages_ = true;
    read_values(place, kube::PaddedText::of(text));
    reads_pages_ = false;
}

void DumpWalk::read_values(const std::string& place, kube::PaddedText text) {
    // What kubectl prints is taken apart in one pass.
    if (const auto list = kube::split_list(text); list && list->kind == list_suffix) {
        read_list(place, list, {});
        return;
    }
    const auto values = json_stream(text.view());
    if (!values) {
        if (!is_foreign(text.view())) {
            leave_out(place, values.error().message);
        }
        return;
    }
    for (std::size_t i = 0; i < values->size(); ++i) {
        read_object(place + (values->size() > 1 ? ": object " + std::to_string(i + 1) : ""),
                    kube::PaddedText::promised((*values)[i]), {});
        if (advance_ && values->size() > 1) {
            advance_((*values)[i].size());
        }
    }
}

void DumpWalk::read_object(const std::string& place, kube::PaddedText text, std::string_view kind) {
    // `jq .items` prints a list's items alone.
    if (lists_ == 0 && text.view().starts_with('[') && !is_foreign(text.view())) {
        auto list = fmt::format(R"({{"kind":"List","items":{}}})", text.view());
        read_list(place, kube::split_list(kube::PaddedText::of(list)), {});
        return;
    }
    auto renamed = with_upstream_names(text.view());
    if (renamed) {
        text = kube::PaddedText::of(*renamed);
    }
    auto object = reader_->parse(text);
    std::string api_version;
    std::string own_kind;
    std::string name;
    std::string ns;
    auto head =
        object ? object->read(kube::Field{"apiVersion", api_version}, kube::Field{"kind", own_kind},
                              kube::Nested{"metadata", kube::Field{"name", name},
                                           kube::Field{"namespace", ns}})
               : fail(std::move(object.error()));
    if (!head) {
        if (!is_foreign(text.view())) {
            leave_out(place, std::move(head.error().message));
        }
        return;
    }
    const std::string_view of_kind = own_kind.empty() ? kind : std::string_view{own_kind};
    if (of_kind.empty()) {
        leave_out_kindless(place, text.view(), api_version, name);
    } else if (of_kind.ends_with(list_suffix) && name.empty()) {
        read_list(place, kube::split_list(text),
                  of_kind.substr(0, of_kind.size() - list_suffix.size()));
    } else {
        bundle_.add(place, of_kind, ns, name);
        if (of_kind == network_kind) {
            bundle_.add_network(ns, lists_ > 0);
        }
        read_item(place, text, group_of(api_version), of_kind);
    }
}

void DumpWalk::read_item(const std::string& place, kube::PaddedText text, std::string_view group,
                         std::string_view kind) {
    if (const auto upstream = kind_of_unknown_group(group, kind); !upstream.empty()) {
        leave_out({.place = place,
                   .reason = fmt::format("{} has the unknown API group {}", kind, group),
                   .kind = std::string{upstream},
                   .loss = Loss::unknown_group});
        return;
    }
    if (kind == "HyperConverged") {
        keep_hyperconverged(place, text);
        // doctor reads its annotations.
        if (auto object = reader_->again()) {
            static_cast<void>(decode_(*object, group, kind));
        }
        return;
    }
    if (kind == collection_kind) {
        keep_collection(place);
        return;
    }
    ++counts_[std::string{kind}];
    if (kind == "VirtualMachine" && is_running_vm(*reader_)) {
        bundle_.add_running_vm();
    }
    // read_object() has just parsed the text, and has read some of its strings.
    auto object = reader_->again();
    const auto done =
        object ? decode_(*object, group, kind) : Result<bool>{fail(std::move(object.error()))};
    if (!done) {
        leave_out({.place = place,
                   .reason = std::string{kind} + ": " + done.error().message,
                   .kind = std::string{kind}});
    } else if (!*done) {
        ++other_kinds_;
    } else if (!kinds_.contains(kind)) {
        kinds_.emplace(kind);
    }
}

void DumpWalk::keep_collection(const std::string& place) {
    auto object = reader_->again();
    auto found = object ? decode_collection(*object) : fail(std::move(object.error()));
    if (!found) {
        leave_out(place, fmt::format("{}: {}", collection_kind, found.error().message));
        return;
    }
    kinds_.emplace(collection_kind);
    std::int64_t format = 1;
    if (auto again = reader_->again();
        !again || !again->read(kube::Field{"format", format}) || format <= 1) {
        kinds_.emplace(first_format_kind);
    }
    collection_.time = std::max(collection_.time, found->time);
    collection_.kinds.insert(collection_.kinds.end(), found->kinds.begin(), found->kinds.end());
}

void DumpWalk::check_collection() {
    for (auto& each : collection_.kinds) {
        if (each.error.empty() && counts_[each.kind] < each.objects) {
            each.error = fmt::format("the dump has only {} of the {} objects that were collected",
                                     counts_[each.kind], each.objects);
        }
        if (each.error.empty()) {
            kinds_.emplace(each.kind);
        }
    }
}

void DumpWalk::keep_hyperconverged(const std::string& place, kube::PaddedText text) {
    auto kubevirt = kubevirt_of_hyperconverged(text.view());
    if (kubevirt) {
        hyperconverged_.emplace(place, *std::move(kubevirt));
    } else {
        leave_out({.place = place, .reason = kubevirt.error().message, .kind = "HyperConverged"});
    }
}

void DumpWalk::read_hyperconverged() {
    if (!hyperconverged_ || kinds_.contains("KubeVirt")) {
        return;
    }
    auto& [place, kubevirt] = *hyperconverged_;
    read_object(place, kube::PaddedText::of(kubevirt.json), {});
    if (kubevirt.patched) {
        leave_out({.place = place,
                   .reason = "the HyperConverged object patches the KubeVirt object with the "
                             "annotation kubevirt.kubevirt.io/jsonpatch; add the KubeVirt object",
                   .kind = "KubeVirt"});
    }
}

void DumpWalk::leave_out_kindless(const std::string& place, std::string_view text,
                                  std::string_view api_version, std::string_view name) {
    // kubectl prints a list's kind after its items.
    if (!api_version.empty() && text.find(R"("items":)") != std::string_view::npos) {
        leave_out(place, "expected 'kind' after the items, found none: the list is truncated");
    } else if (!may_be_foreign_ || lists_ > 0 || !name.empty()) {
        leave_out(place, "expected a Kubernetes object, found no 'kind'");
    }
}

void DumpWalk::read_list(const std::string& place, const Result<kube::ListDocument>& list,
                         std::string_view kind) {
    if (!list || lists_ == most_lists) {
        leave_out(place, list ? "nested lists are not supported" : list.error().message);
        return;
    }
    if (list->items.empty()) {
        kinds_.emplace(kind);
    }
    // Harvester's support bundles write "null" for an empty string.
    if (!reads_pages_ && !list->continue_token.empty() && list->continue_token != "null") {
        leave_out({.place = place,
                   .reason = "metadata.continue is set, so this is only one page of the list",
                   .kind = std::string{kind}});
    }
    ++lists_;
    const std::string of_items{kind};
    const auto first = std::exchange(items_before_, 0) + 1;
    for (std::size_t i = 0; i < list->items.size(); ++i) {
        read_object(place + ": item " + std::to_string(first + i), list->items[i], of_items);
        if (advance_) {
            advance_(list->items[i].view().size());
        }
    }
    --lists_;
}

void DumpWalk::leave_out(const std::string& place, std::string reason) {
    leave_out({.place = place, .reason = std::move(reason)});
}

void DumpWalk::leave_out(LeftOut left_out) {
    if (left_out_.size() < limits_.left_out) {
        left_out_.push_back(std::move(left_out));
    } else {
        ++not_kept_;
    }
}

}  // namespace scout::cluster
