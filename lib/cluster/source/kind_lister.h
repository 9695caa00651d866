// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "cluster/source/api_reader.h"
#include "cluster/source/dump_builder.h"
#include "kube/client/query.h"
#include "kube/json/json.h"
#include "kube/json/padded_text.h"
#include "kube/watch/object_sink.h"

namespace scout::cluster {

/// How long a failing list is retried, because the server may be restarting.
inline constexpr std::chrono::milliseconds list_retry_time{10'000};

/// The namespace in which to list the kind. Two kinds are not in a VM's namespace.
[[nodiscard]] inline std::string list_namespace(const kube::Resource& resource,
                                                const ApiSource& source) {
    return resource.namespaced && resource.kind != "KubeVirt" &&
                   resource.kind != "CSIStorageCapacity"
               ? source.ns
               : std::string{};
}

[[nodiscard]] inline bool is_vital(const KnownKind& kind, const ApiSource& source) {
    return source.nodes_optional ? kind.resource.kind == "VirtualMachineInstance"
                                 : kind.absence == Absence::fatal;
}

/// Lists one kind. It then applies the kind's changes while other lists are still running, so that
/// all kinds end at about the same moment.
class KindLister final : public kube::ObjectSink {
public:
    KindLister(KindObjects& objects, kube::Transport& transport, const ApiSource& source)
        : objects_(&objects),
          clock_(&source.clock.get()),
          request_timeout_(source.access.get().request_timeout),
          name_(kube::display_name(objects.kind().resource)),
          progress_at_(clock_->steady()),
          vital_(is_vital(objects.kind(), source)),
          ns_(list_namespace(objects.kind().resource, source)),
          reflector_(transport, *clock_, *this,
                     {.resource = objects.kind().resource,
                      .selection = {.space = ns_,
                                    .labels = objects.selector(),
                                    .fields = objects.field_selector()}},
                     reflector_settings()) {}

    void start(TaskScope& scope) {
        scope.spawn(name_, [this] { return reflector_.run(); });
    }

    void observe(ChangeObserver observer) { observer_ = std::move(observer); }

    void list_began(bool /*doubted*/) override { listing_ = true; }
    void listed(kube::ChangeKind kind, const kube::ObjectIdentity& identity,
                kube::JsonObject& object) override {
        if (ended_) {
            is_listed_again_ = true;
            return;
        }
        changed(kind, identity, object);
        if (++count_ > most_) {
            most_ = count_;
            progress_at_ = clock_->steady();
        }
    }
    void list_trusted() override {}
    void list_ended() override { ended_ = true; }
    void list_dropped() override {
        listing_ = false;
        if (!ended_) {
            objects_->clear();
            count_ = 0;
            unreadable_ = 0;
        }
    }
    void changed(kube::ChangeKind kind, const kube::ObjectIdentity& identity,
                 kube::JsonObject& object) override {
        ++changes_;
        if (observer_) {
            observer_(object, kind == kube::ChangeKind::deleted);
        }
        // A decoder may not keep the new state of an object that it has kept so far.
        if (kind != kube::ChangeKind::added) {
            objects_->remove(identity);
        }
        if (const auto added = kind == kube::ChangeKind::deleted ? Status{} : add(object); !added) {
            unreadable(added.error());
        }
    }
    void unreadable(const Error& error) override {
        if (unreadable_++ == 0) {
            first_error_ = error.message;
        }
    }

    [[nodiscard]] const std::string& name() const noexcept { return name_; }
    [[nodiscard]] std::size_t count() const noexcept { return count_; }
    [[nodiscard]] std::size_t changes() const noexcept { return changes_; }
    /// The objects are those of one list and an unbroken watch, or no list has ended yet.
    [[nodiscard]] bool is_current() const {
        if (is_only_listed()) {
            return true;
        }
        const auto lists = reflector_.counters().lists;
        return unreadable_ == 0 && !is_listed_again_ &&
               (lists == 0 || (lists == 1 && reflector_.state() == kube::ReflectorState::watching));
    }
    [[nodiscard]] bool has_lost_watch() const {
        return ended_ && !is_only_listed() &&
               (is_listed_again_ || reflector_.state() == kube::ReflectorState::failing);
    }
    [[nodiscard]] const kube::Reflector& reflector() const noexcept { return reflector_; }

    /// Whether changes were missed for good, so that only a new lister can be current.
    [[nodiscard]] bool has_gap() const {
        return is_watched() && (is_listed_again_ || reflector_.counters().lists > 1 ||
                                reflector_.version().empty());
    }

    /// Whether it was listed, and the user may also watch it.
    [[nodiscard]] bool is_watched() const {
        return reflector_.counters().lists > 0 &&
               (has_watched_ || reflector_.counters().forbidden == 0);
    }

    /// Before the objects are read again. Those that may be stale then count as not read.
    void expire_unwatched() { is_expired_ = is_only_listed(); }

    void note_state() {
        has_watched_ = has_watched_ || reflector_.state() == kube::ReflectorState::watching;
    }

    /// The request for the changes that the watch has not delivered.
    [[nodiscard]] std::string missed_changes_path() const {
        kube::Query query;
        query.add("watch", "1")
            .add("timeoutSeconds", "5")
            .add("labelSelector", objects_->selector())
            .add("fieldSelector", objects_->field_selector())
            .add("resourceVersion", reflector_.version());
        return kube::collection_path(reflector_.resource(), ns_) + query.text();
    }

    /// Nothing more will come.
    [[nodiscard]] bool is_done() const { return ended_ || is_forbidden(); }
    /// The list keeps failing without getting any further. A running attempt may finish, and there
    /// are at least two, because the second one reads pages.
    [[nodiscard]] bool has_failed() const {
        const auto& counters = reflector_.counters();
        const bool failing = reflector_.state() == kube::ReflectorState::failing &&
                             (counters.errors > 1 || request_timeout_);
        return !is_done() && !listing_ && (failing || counters.expired > 1) &&
               clock_->steady() >= progress_at_ + request_timeout_.value_or(list_retry_time);
    }
    /// Whether there is no answer at all because of this kind.
    [[nodiscard]] bool stops_reading() const {
        return (vital_ && is_forbidden()) || (absence() != Absence::silent && has_failed());
    }
    [[nodiscard]] Absence absence() const {
        return objects_->is_optional() ? Absence::silent : objects_->kind().absence;
    }

    [[nodiscard]] Error error(std::chrono::milliseconds limit) const {
        if (!reflector_.trouble().empty()) {
            return {is_forbidden() ? Errc::refused : Errc::unavailable, reflector_.trouble()};
        }
        if (reflector_.counters().expired > 1) {
            return {Errc::unavailable, name_ + ": the list expired repeatedly (HTTP 410)"};
        }
        return {Errc::timed_out, name_ + ": the list was not complete within " + age_text(limit)};
    }

    /// Adds the kind to the dump's complete kinds, or says why it is not complete.
    void report(Dump& dump) const {
        if (is_expired_) {
            return;
        }
        LeftOut lost{.place = name_, .reason = {}, .kind = objects_->kind().resource.kind};
        const auto& counters = reflector_.counters();
        const bool is_empty =
            ended_ && counters.pages == 0 && objects_->kind().is_empty_if_not_served;
        if (is_empty || (counters.lists > 0 && unreadable_ == 0)) {
            dump.kinds.insert(lost.kind);
            return;
        }
        if (counters.lists > 0) {
            lost.reason = fmt::format("{} objects cannot be read: {}", unreadable_, first_error_);
        } else if (absence() == Absence::silent) {
            return;
        } else if (ended_ && counters.pages == 0) {
            lost.reason = "the cluster has no such kind";
            lost.loss = Loss::missing;
        } else {
            lost.reason = reflector_.trouble();
            lost.forbidden = is_forbidden();
        }
        dump.left_out.push_back(std::move(lost));
    }

private:
    /// The roles of 0.8.0 may list the kinds of Part::disks, but not watch them. That is no reason
    /// to list the whole cluster again.
    [[nodiscard]] bool is_only_listed() const {
        return objects_->kind().decoders.front().part == Part::disks &&
               reflector_.counters().lists > 0 && !is_watched();
    }
    [[nodiscard]] bool is_forbidden() const {
        return !ended_ && reflector_.state() == kube::ReflectorState::forbidden;
    }

    /// The object of a watch event is copied, because its strings can be read only once.
    [[nodiscard]] Status add(kube::JsonObject& object) {
        if (object.is_outermost()) {
            return objects_->add(object);
        }
        const auto raw = object.raw();
        if (!raw) {
            return fail(raw.error());
        }
        json_ = *raw;
        auto copy = reader_.parse(kube::PaddedText::of(json_));
        return copy ? objects_->add(*copy) : fail(std::move(copy.error()));
    }

    KindObjects* objects_;
    const Clock* clock_;
    std::optional<std::chrono::milliseconds> request_timeout_;
    std::string name_;
    kube::TextPool texts_;
    kube::JsonReader reader_{texts_};
    std::string json_;
    std::size_t count_ = 0;  ///< objects of the current attempt
    std::size_t most_ = 0;   ///< objects of the attempt that got furthest
    std::size_t changes_ = 0;
    SteadyTime progress_at_;
    bool vital_;  ///< there is no answer without the right to list the kind
    std::string ns_;
    ChangeObserver observer_;
    std::size_t unreadable_ = 0;
    std::string first_error_;
    bool has_watched_ = false;
    bool is_expired_ = false;
    bool listing_ = false;
    bool is_listed_again_ = false;
    bool ended_ = false;  ///< a list is complete, or the kind is not served
    kube::Reflector reflector_;
};

}  // namespace scout::cluster
