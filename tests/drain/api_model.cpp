// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/api_model.h"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "drain/plan_review.h"
#include "kube/client/decode_text.h"
#include "kube/watch/object_sink.h"

namespace scout::drain::simulation {

WallTime wall_time(int seconds) {
    return WallTime{std::chrono::seconds{1'800'000'000 + seconds}};
}

std::string fill(std::string_view text, std::initializer_list<std::string_view> values) {
    std::string out;
    for (const auto value : values) {
        const auto at = text.find('$');
        out.append(text.substr(0, at)).append(value);
        text.remove_prefix(at + 1);
    }
    return out.append(text);
}

std::string owned_by(const std::string& kind, const std::string& name) {
    return fill(R"(,"ownerReferences":[{"kind":"$","name":"$","uid":"$","controller":true}])",
                {kind, name, name});
}

std::string Object::json() const {
    return R"({"metadata":{"namespace":")" + ns + R"(","name":")" + name + R"(","uid":")" + uid +
           R"(","resourceVersion":")" + std::to_string(version) + '"' + metadata + "}," + body +
           "}";
}

kube::Node decoded_node(const Object& object) {
    auto text = object.json();
    return kube::decode_text(text, &kube::decode_node).value();
}

void Store::remove(const std::string& key) {
    auto& last = history_.emplace_back(*present_.extract(key).mapped());
    last.version = history_.size();
    last.is_deleted = true;
}

void Store::put(Object object) {
    const auto key = object.kind + "/" + object.name;
    if (const auto found = present_.find(key); found != present_.end()) {
        if (found->second->uid != object.uid) {
            remove(key);
        } else if (found->second->metadata == object.metadata &&
                   found->second->body == object.body) {
            return;
        }
    }
    object.version = history_.size() + 1;
    present_[key] = &history_.emplace_back(std::move(object));
}

void Store::replace(std::vector<Object> objects) {
    auto gone = present_;
    for (auto& each : objects) {
        gone.erase(each.kind + "/" + each.name);
        put(std::move(each));
    }
    for (const auto& [key, object] : gone) {
        remove(key);
    }
}

const Object* Store::find(const std::string& kind, const std::string& name) const {
    const auto found = present_.find(kind + "/" + name);
    return found == present_.end() ? nullptr : found->second;
}

std::vector<const Object*> Store::list(const std::string& kind) const {
    std::vector<const Object*> out;
    for (auto each = present_.lower_bound(kind + "/");
         each != present_.end() && each->second->kind == kind; ++each) {
        out.push_back(each->second);
    }
    return out;
}

Cache::Cache(const Store& store, bool moves_disks)
    : store_(&store), builder_(drain_parts(moves_disks)), position_(store.history().size()) {
    for (const auto& object : store.history()) {
        if (store.find(object.kind, object.name) == &object) {
            apply(object);
        }
    }
}

void Cache::apply(const Object& object) {
    static kube::TextPool texts;
    static kube::JsonReader reader{texts};
    auto* kind = builder_.find({}, object.kind);
    if (kind == nullptr) {
        return;
    }
    kind->remove({.space = object.ns, .name = object.name, .uid = object.uid, .version = {}});
    dump_.reset();
    if (!object.is_deleted) {
        auto text = object.json();
        auto parsed = reader.parse(kube::PaddedText::of(text));
        const auto added = parsed ? kind->add(*parsed) : fail(parsed.error());
        ASSERT_TRUE(added) << added.error().message << ": " << text;
    }
}

Observation Cache::observe(int now, const std::string& silent) {
    Observation seen{.now = SteadyTime{std::chrono::seconds{1000 + now}}};
    seen.wall = wall_time(now);
    for (; position_ < store_->history().size(); ++position_) {
        undelivered_.push_back(&store_->history()[position_]);
    }
    std::erase_if(undelivered_, [&](const Object* object) {
        if (object->kind == silent) {
            return false;
        }
        if (object->is_deleted || store_->find(object->kind, object->name) == object) {
            apply(*object);
        }
        if (object->kind == "VirtualMachineInstance") {
            auto text = object->json();
            seen.vmi_changes.push_back(kube::decode_text(text, &kube::decode_vmi).value());
        }
        return true;
    });
    if (dump_ == nullptr) {
        dump_ = std::make_shared<cluster::Dump>();
        for (const auto& kind : builder_.kinds()) {
            dump_->kinds.insert(kind->kind().resource.kind);
        }
        builder_.copy_to(*dump_, {.is_cluster = true});
        dump_->objects.moment = dump_->moment = dump_->latest = wall_time(now);
        dump_->objects.all_pods = true;
    }
    seen.cluster = dump_;
    return seen;
}

}  // namespace scout::drain::simulation
