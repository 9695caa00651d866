// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/api_reader.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <exception>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/json/parse.hpp>

#include "cluster/source/collection.h"
#include "cluster/source/dump_builder.h"
#include "cluster/source/kind_lister.h"
#include "kube/client/resource_version.h"
#include "kube/http/http_transport.h"
#include "kube/json/json_lookup.h"

namespace scout::cluster {
namespace {

constexpr std::chrono::milliseconds list_poll_interval{50};
constexpr std::chrono::milliseconds probe_timeout{10'000};

Status wait_for_lists(asio::io_context& loop, const std::deque<KindLister>& listers,
                      const ApiSource& source) {
    const Clock& clock = source.clock;
    const auto deadline = clock.steady() + source.limit;
    for (;;) {
        loop.run_for(list_poll_interval);
        const KindLister* running = nullptr;
        for (const auto& lister : listers) {
            if (lister.stops_reading()) {
                return fail(lister.error(source.limit));
            }
            if (running == nullptr && !lister.is_done() && !lister.has_failed()) {
                running = &lister;
            }
        }
        if (running == nullptr) {
            return {};
        }
        if (clock.steady() >= deadline) {
            return fail(running->error(source.limit));
        }
        if (source.progress) {
            source.progress(running->name(), running->count());
        }
    }
}

/// Raises `version` to that of the first change on this watch. False if the watch is refused.
Task<bool> probe_watch(kube::Transport* transport, std::string path, std::string* version) {
    constexpr std::chrono::milliseconds silence{100};
    constexpr unsigned ok = 200;
    kube::HttpRequest request{.target = std::move(path)};
    const auto stream = co_await transport->open(std::move(request), probe_timeout);
    if (!stream || (*stream)->head().status != ok) {
        co_return false;
    }
    const auto line = co_await (*stream)->next_line(silence);
    const auto text = line.value_or(std::nullopt).value_or("");
    raise_version(*version, text);
    co_return !text.starts_with(R"({"type":"ERROR")");
}

}  // namespace

void raise_version(std::string& version, std::string_view json) {
    const auto raise = [&version](const boost::json::object* object) {
        const auto* meta = kube::object_at(object, "metadata");
        const auto own = meta == nullptr ? "" : kube::text_at(*meta, "resourceVersion");
        if (version.empty() || kube::compare_versions(own, version) == kube::VersionOrder::newer) {
            version = own;
        }
    };
    boost::system::error_code error;
    boost::json::parse_options options;
    options.max_depth = 128;
    const auto document = boost::json::parse(json, error, {}, options);
    const auto* root = document.if_object();
    if (root == nullptr || !root->contains("items")) {
        raise(root);
        raise(kube::object_at(root, "object"));
    } else if (const auto* items = kube::array_at(root, "items")) {
        for (const auto& item : *items) {
            raise(item.if_object());
        }
    }
}

kube::ReflectorSettings reflector_settings() {
    kube::ReflectorSettings settings;
    settings.seed = std::random_device{}();
    return settings;
}

void close_scope(asio::io_context& loop, TaskScope& scope) {
    asio::co_spawn(loop, scope.close(),
                   [&loop](const std::exception_ptr& /*none*/) { loop.stop(); });
    loop.restart();
    loop.run();
}

/// One list and watch for each kind that the parts need.
class ApiLists {
public:
    ApiLists(const ApiSource& source, Parts parts)
        : parts_(parts),
          ns_(source.ns),
          access_(source.access.get()),
          builder_(parts),
          transport_(loop_.get_executor(), access_, source.clock) {
        for (const auto& kind : builder_.kinds()) {
            // Longhorn keeps its objects in its own namespace, not in that of a VM.
            if (ns_.empty() || kind->kind().resource.group != "longhorn.io") {
                listers_.emplace_back(*kind, transport_, source).start(*scope_);
            }
        }
    }
    ApiLists(const ApiLists&) = delete;
    ApiLists& operator=(const ApiLists&) = delete;
    ApiLists(ApiLists&&) = delete;
    ApiLists& operator=(ApiLists&&) = delete;
    // NOLINTNEXTLINE(bugprone-exception-escape): tasks must not outlive the objects that they use
    ~ApiLists() { close_scope(loop_, *scope_); }

    /// Waits for the lists. After a read that does not keep the objects, no other is possible.
    [[nodiscard]] Result<Dump> read(const ApiSource& source, bool keeps_objects) {
        loop_.restart();
        if (auto listed = wait_for_lists(loop_, listers_, source); !listed) {
            return fail(std::move(listed.error()));
        }
        return snapshot(source.clock.get().wall(), keeps_objects);
    }

    [[nodiscard]] Dump snapshot(WallTime now, bool keeps_objects) {
        Dump dump;
        for (const auto& lister : listers_) {
            lister.report(dump);
        }
        auto networks =
            ns_.empty() ? ListScope{.is_cluster = true} : ListScope{.namespaces = {ns_}};
        if (keeps_objects) {
            builder_.copy_to(dump, std::move(networks));
        } else {
            builder_.move_to(dump, std::move(networks));
        }
        dump.partial_pods = !ns_.empty();
        dump.objects.moment = dump.moment = dump.latest = now;
        dump.objects.all_pods = has_all_pods(dump);
        changes_read_ = changes();
        return dump;
    }

    [[nodiscard]] bool poll() {
        loop_.restart();
        loop_.poll();
        std::ranges::for_each(listers_, &KindLister::note_state);
        return changes() != changes_read_ ||
               std::ranges::any_of(listers_, &KindLister::has_lost_watch);
    }

    /// Whether the watches have kept the objects equal to the server's. A watch on a dead
    /// connection stays silent for minutes, so this also probes the server.
    [[nodiscard]] bool can_serve(const ApiSource& source, Parts parts) {
        if (parts != parts_ || source.ns != ns_ ||
            source.access.get().server.url != access_.server.url) {
            return false;
        }
        std::optional<bool> responds;
        asio::co_spawn(loop_, transport_.send({.target = "/version"}, probe_timeout),
                       [&responds](const std::exception_ptr& error, const auto& response) {
                           responds = !error && response.has_value();
                       });
        loop_.restart();
        while (!responds) {
            loop_.run_one();
        }
        std::ranges::for_each(listers_, &KindLister::expire_unwatched);
        return *responds && !builder_.has_recovered() &&
               std::ranges::all_of(listers_, &KindLister::is_current);
    }

    void run_for(std::chrono::milliseconds time) {
        loop_.restart();
        loop_.run_for(time);
    }

    [[nodiscard]] std::deque<KindLister>& listers() { return listers_; }

    [[nodiscard]] bool is_broken() const {
        return std::ranges::any_of(listers_, [](const KindLister& each) {
            return each.has_gap() || (each.is_watched() && !each.reflector().trouble().empty());
        });
    }

    [[nodiscard]] bool catch_up(KindVersions versions) {
        if (std::ranges::any_of(listers_, &KindLister::has_gap) || !probe(versions)) {
            return false;
        }
        if (!is_broken() && reach(versions)) {
            return true;
        }
        // Each watch continues from its last version, without waiting for its back-off.
        close_scope(loop_, *scope_);
        scope_ = std::make_unique<TaskScope>(loop_.get_executor());
        for (auto& lister : listers_) {
            lister.start(*scope_);
        }
        return reach(versions);
    }

private:
    [[nodiscard]] bool probe(KindVersions& versions) {
        std::size_t open = 0;
        bool all = true;
        for (const auto& lister : listers_) {
            const auto wanted = versions.find(lister.reflector().resource().kind);
            if (wanted != versions.end() && lister.reflector().counters().lists > 0) {
                ++open;
                asio::co_spawn(
                    loop_, probe_watch(&transport_, lister.missed_changes_path(), &wanted->second),
                    [&open, &all](const std::exception_ptr& error, bool is_served) {
                        --open;
                        all = all && !error && is_served;
                    });
            }
        }
        loop_.restart();
        while (open > 0) {
            loop_.run_one();
        }
        return all;
    }

    /// Gives up after about 5 s.
    [[nodiscard]] bool reach(const KindVersions& versions) {
        const auto lags = [&versions](const KindLister& lister) {
            const auto wanted = versions.find(lister.reflector().resource().kind);
            return wanted != versions.end() &&
                   kube::compare_versions(lister.reflector().version(), wanted->second) ==
                       kube::VersionOrder::older;
        };
        constexpr int max_polls = 100;
        for (int i = 0; i < max_polls && std::ranges::none_of(listers_, &KindLister::has_gap);
             ++i) {
            if (!is_broken() && std::ranges::none_of(listers_, lags)) {
                return true;
            }
            run_for(list_poll_interval);
        }
        return false;
    }

    [[nodiscard]] std::size_t changes() const {
        std::size_t sum = 0;
        for (const auto& lister : listers_) {
            sum += lister.changes();
        }
        return sum;
    }

    Parts parts_;
    std::string ns_;
    kube::ClusterAccess access_;
    DumpBuilder builder_;
    asio::io_context loop_{1};
    kube::HttpTransport transport_;
    std::deque<KindLister> listers_;
    std::unique_ptr<TaskScope> scope_ = std::make_unique<TaskScope>(loop_.get_executor());
    std::size_t changes_read_ = 0;
};

Result<Dump> read_api_server(const ApiSource& source, Parts parts) {
    return source.watches == nullptr ? ApiLists(source, parts).read(source, false)
                                     : source.watches->read(source, parts);
}

ClusterWatches::ClusterWatches() = default;
ClusterWatches::~ClusterWatches() = default;

Result<Dump> ClusterWatches::read(const ApiSource& source, Parts parts) {
    if (lists_ == nullptr || !lists_->can_serve(source, parts)) {
        lists_.reset();
        lists_ = std::make_unique<ApiLists>(source, parts);
    }
    return lists_->read(source, true);
}

bool ClusterWatches::poll() {
    return lists_ != nullptr && lists_->poll();
}

Dump ClusterWatches::snapshot(WallTime now) {
    return lists_->snapshot(now, true);
}

void ClusterWatches::run_for(std::chrono::milliseconds time) {
    lists_->run_for(time);
}

void ClusterWatches::observe(std::string_view kind, const ChangeObserver& observer) {
    for (auto& lister : lists_->listers()) {
        if (lister.reflector().resource().kind == kind) {
            lister.observe(observer);
        }
    }
}

bool ClusterWatches::is_broken() const {
    return lists_->is_broken();
}

bool ClusterWatches::catch_up(const KindVersions& versions) {
    return lists_->catch_up(versions);
}

}  // namespace scout::cluster
