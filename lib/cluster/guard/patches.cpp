// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/patches.h"

#include <algorithm>
#include <charconv>
#include <cstddef>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>

#include "kube/json/json_pointer.h"

namespace scout::cluster::guarding {
namespace {

// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth
void flatten(const std::string& path, const boost::json::value& value, std::vector<Edit>& out) {
    if (!value.is_object()) {
        out.push_back({.path = path, .value = value});
        return;
    }
    for (const auto& member : value.get_object()) {
        std::string key{member.key()};
        boost::replace_all(key, "~", "~0");
        boost::replace_all(key, "/", "~1");
        flatten(std::string{path}.append("/").append(key), member.value(), out);
    }
}

void add_operation(const boost::json::value& operation, Edits& out) {
    const auto verb = kube::pointer::text(operation, "/op");
    const std::string path{kube::pointer::text(operation, "/path")};
    const auto& value = kube::pointer::at(operation, "/value");
    if (!path.starts_with('/') || (verb != "add" && verb != "replace" && verb != "remove")) {
        out.is_readable = out.is_readable && verb == "test";
        return;
    }
    const bool is_item = path[path.find_last_not_of("-0123456789")] == '/';
    if (is_item || !value.is_object()) {
        out.list.push_back({.path = path, .value = value, .inserts = verb == "add"});
        return;
    }
    out.list.push_back({.path = path, .value = boost::json::object{}});
    flatten(path, value, out.list);
}

/// The list's size if the token is not one of its indexes.
std::size_t list_index(const boost::json::array& list, std::string_view token) {
    auto index = list.size();
    std::from_chars(token.data(), token.data() + token.size(), index);
    return std::min(index, list.size());
}

void edit_list(const Edit& edit, std::size_t index, boost::json::array& list) {
    if (!edit.inserts && index < list.size()) {
        list.erase(list.begin() + index);
    }
    if (!edit.value.is_null()) {
        list.insert(list.begin() + index, edit.value);
    }
}

}  // namespace

const Edit* Edits::find(std::string_view field) const {
    const auto part = "/" + std::string{field} + "/";
    const auto found = std::ranges::find_if(list, [&part](const Edit& each) {
        return (each.path + "/").find(part) != std::string::npos;
    });
    return found == list.end() ? nullptr : &*found;
}

Edits edits_of(const migration::remedy::Patch& patch) {
    boost::system::error_code error;
    const auto body = boost::json::parse(patch.body, error);
    const bool merges = patch.type == migration::remedy::Patch::Type::merge;
    Edits out{.is_readable = merges ? body.is_object() : body.is_array()};
    if (out.is_readable && merges) {
        flatten("", body, out.list);
    } else if (out.is_readable) {
        for (const auto& operation : body.get_array()) {
            add_operation(operation, out);
        }
    }
    return out;
}

void apply_edit(const Edit& edit, boost::json::value& root) {
    auto* at = &root;
    for (std::string_view rest = edit.path; !rest.empty();) {
        std::string token{rest.substr(1, rest.find('/', 1) - 1)};
        rest.remove_prefix(token.size() + 1);
        if (token.find('~') != std::string::npos) {
            boost::replace_all(token, "~1", "/");
            boost::replace_all(token, "~0", "~");
        }
        if (auto* list = at->is_null() && token == "-" ? &at->emplace_array() : at->if_array()) {
            const auto index = list_index(*list, token);
            if (rest.empty()) {
                edit_list(edit, index, *list);
            }
            if (rest.empty() || index == list->size()) {
                return;
            }
            at = &(*list)[index];
            continue;
        }
        auto& members = at->is_object() ? at->get_object() : at->emplace_object();
        if (edit.value.is_null() && (rest.empty() || !members.contains(token))) {
            members.erase(token);
            return;
        }
        at = &members[token];
    }
    *at = edit.value;
}

boost::json::value tree_of(const Excerpt* excerpt) {
    boost::json::value root;
    for (const auto& [path, text] : excerpt == nullptr ? SharedMap{} : excerpt->fields) {
        boost::system::error_code error;
        apply_edit({.path = path.str(), .value = boost::json::parse(text.view(), error)}, root);
    }
    return root;
}

bool is_within(std::string_view path, std::string_view parent) {
    return path.starts_with(parent) && (path.size() == parent.size() || path[parent.size()] == '/');
}

}  // namespace scout::cluster::guarding
