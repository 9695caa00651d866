// SPDX-License-Identifier: Apache-2.0
#include "libvirt_glue/events/subscription.h"

#include <future>
#include <initializer_list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "libvirt_glue/api/handles.h"
#include "libvirt_glue/api/library.h"
#include "libvirt_glue/events/listener_protocol.h"

namespace scout::libvirt_glue {
namespace {

using Kind = migration::DomainEventKind;

enum class Phase : std::uint8_t { unknown, incoming, here, stopped };

struct Receiver {
    Subscription::Sink sink;
    std::atomic<Phase> phase{Phase::unknown};
    std::mutex lifecycle{};  ///< keeps the phase and its events in one order
};

struct JobParameters {
    virTypedParameterPtr list = nullptr;
    int count = 0;

    [[nodiscard]] std::optional<std::uint64_t> number(const char* name) const {
        unsigned long long value = 0;
        if (libvirt().virTypedParamsGetULLong(list, count, name, &value) != 1) {
            return std::nullopt;
        }
        return value;
    }
    [[nodiscard]] bool is_outgoing_migration() const {
        int operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
        libvirt().virTypedParamsGetInt(list, count, VIR_DOMAIN_JOB_OPERATION, &operation);
        return operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
    }
};

/// `words` are in the order of libvirt's enumeration of the detail.
void emit(void* receiver, Kind kind, int detail, std::initializer_list<const char*> words) {
    const bool known = detail >= 0 && std::cmp_less(detail, words.size());
    static_cast<Receiver*>(receiver)->sink(
        {.kind = kind, .detail = known ? words.begin()[detail] : ""});
}

int lifecycle_changed(virConnectPtr, virDomainPtr, int event, int detail, void* receiver) {
    auto& phase = static_cast<Receiver*>(receiver)->phase;
    const std::lock_guard lock(static_cast<Receiver*>(receiver)->lifecycle);
    switch (event) {
        case VIR_DOMAIN_EVENT_STARTED:
            phase = detail == VIR_DOMAIN_EVENT_STARTED_MIGRATED ? Phase::incoming : Phase::here;
            emit(receiver, Kind::started, detail,
                 {"booted", "migrated", "restored", "snapshot", "wakeup"});
            break;
        case VIR_DOMAIN_EVENT_SUSPENDED:
            phase = Phase::here;
            break;
        case VIR_DOMAIN_EVENT_RESUMED:
            phase = Phase::here;
            emit(receiver, Kind::resumed, detail,
                 {"unpaused", "migrated", "snapshot", "postcopy", "postcopy-failed"});
            break;
        case VIR_DOMAIN_EVENT_SHUTDOWN:
            emit(receiver, Kind::shutdown, detail, {"finished", "guest", "host"});
            break;
        case VIR_DOMAIN_EVENT_STOPPED:
            phase = Phase::stopped;
            emit(receiver, Kind::stopped, detail,
                 {"shutdown", "destroyed", "crashed", "migrated", "saved", "failed", "snapshot"});
            break;
        case VIR_DOMAIN_EVENT_CRASHED:
            emit(receiver, Kind::crashed, detail, {"panicked", "crashloaded"});
            break;
        default:
            break;
    }
    return 0;
}

void rebooted(virConnectPtr, virDomainPtr, void* receiver) {
    static_cast<Receiver*>(receiver)->sink({.kind = Kind::reboot});
}

void watchdog_fired(virConnectPtr, virDomainPtr, int action, void* receiver) {
    emit(receiver, Kind::watchdog, action,
         {"none", "pause", "reset", "poweroff", "shutdown", "debug", "inject-nmi"});
}

void io_failed(virConnectPtr, virDomainPtr, const char* /*path*/, const char* alias, int /*action*/,
               const char* reason, void* receiver) {
    using listener_protocol::as_word;
    static_cast<Receiver*>(receiver)->sink({.kind = Kind::io_error,
                                            .detail = as_word(reason ? reason : ""),
                                            .disk = as_word(alias ? alias : "")});
}

void job_completed(virConnectPtr, virDomainPtr, virTypedParameterPtr list, int count,
                   void* receiver) {
    const JobParameters job{.list = list, .count = count};
    if (!job.is_outgoing_migration()) {
        return;
    }
    static_cast<Receiver*>(receiver)->sink(
        {.kind = Kind::migration_completed,
         .stats = {.duration_ms = job.number(VIR_DOMAIN_JOB_TIME_ELAPSED).value_or(0),
                   .downtime_ms = job.number(VIR_DOMAIN_JOB_DOWNTIME),
                   .memory_bytes = job.number(VIR_DOMAIN_JOB_MEMORY_PROCESSED).value_or(0),
                   .disk_bytes = job.number(VIR_DOMAIN_JOB_DISK_PROCESSED).value_or(0),
                   .iterations = job.number(VIR_DOMAIN_JOB_MEMORY_ITERATION).value_or(0)}});
}

/// Each event also needs its layout in listener/rpc_filter.cpp.
bool subscribe(virConnectPtr connection, Receiver& receiver, std::vector<int>& ids) {
    const auto add = [connection, &receiver, &ids](int event, auto* callback) {
        const int id = libvirt().virConnectDomainEventRegisterAny(
            connection, nullptr, event, generic(callback), &receiver, nullptr);
        if (id >= 0) {
            ids.push_back(id);
        }
        return id >= 0;
    };
    // The lifecycle comes last, so that no stop arrives without the watchdog that caused it.
    return add(VIR_DOMAIN_EVENT_ID_WATCHDOG, watchdog_fired) &&
           add(VIR_DOMAIN_EVENT_ID_REBOOT, rebooted) &&
           add(VIR_DOMAIN_EVENT_ID_IO_ERROR_REASON, io_failed) &&
           add(VIR_DOMAIN_EVENT_ID_JOB_COMPLETED, job_completed) &&
           add(VIR_DOMAIN_EVENT_ID_LIFECYCLE, lifecycle_changed);
}

DomainHandle first_domain(virConnectPtr connection, unsigned flags) {
    DomainList list;
    if (!list.fill(connection, flags) || list.size() == 0) {
        return nullptr;
    }
    libvirt().virDomainRef(*list.begin());
    return DomainHandle{*list.begin()};
}

/// Finds a migration's target whose start preceded the subscription. Only there does libvirt refuse
/// to read the job.
void detect_incoming(virConnectPtr connection, Receiver& receiver) {
    const auto paused = first_domain(connection, VIR_CONNECT_LIST_DOMAINS_PAUSED);
    int type = VIR_DOMAIN_JOB_NONE;
    JobParameters job;
    if (paused &&
        libvirt().virDomainGetJobStats(paused.get(), &type, &job.list, &job.count, 0) < 0 &&
        libvirt().virGetLastErrorCode() == VIR_ERR_OPERATION_UNSUPPORTED) {
        auto expected = Phase::unknown;
        receiver.phase.compare_exchange_strong(expected, Phase::incoming);
    }
    libvirt().virTypedParamsFree(job.list, job.count);
}

/// An agent that missed a target's start would take a failed migration for the guest's end.
void repeat_incoming(Receiver& receiver) {
    const std::lock_guard lock(receiver.lifecycle);
    if (receiver.phase == Phase::incoming) {
        receiver.sink({.kind = Kind::started, .detail = "migrated"});
    }
}

/// Returns whether a disk copy runs. `domain` saves a call in the next poll.
bool poll_copy(virConnectPtr connection, DomainHandle& domain, Receiver& receiver) {
    // Reading the job of an incoming or stopped domain would put an error in the launcher's log.
    const bool readable = receiver.phase == Phase::unknown || receiver.phase == Phase::here;
    if (!domain || !readable) {
        domain = first_domain(connection, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
    }
    int type = VIR_DOMAIN_JOB_NONE;
    JobParameters job;
    if (!domain || !readable ||
        libvirt().virDomainGetJobStats(domain.get(), &type, &job.list, &job.count, 0) < 0) {
        domain.reset();
        return false;
    }
    const auto total = job.number(VIR_DOMAIN_JOB_DISK_TOTAL).value_or(0);
    const auto copied = job.number(VIR_DOMAIN_JOB_DISK_PROCESSED).value_or(0);
    const bool copies = total > 0 && job.is_outgoing_migration();
    libvirt().virTypedParamsFree(job.list, job.count);
    if (copies) {
        receiver.sink({.kind = Kind::copy_progress, .copied_bytes = copied, .total_bytes = total});
    }
    return copies;
}

/// Returns once libvirt's event thread has run what is due. It runs timers in their order.
void flush_event_thread() {
    using Done = std::promise<void>;
    auto done = std::make_unique<Done>();
    const auto flushed = done->get_future();
    const auto fire = [](int timer, void*) { libvirt().virEventRemoveTimeout(timer); };
    const auto release = [](void* promise) {
        std::unique_ptr<Done> {
            static_cast<Done*>(promise)
        } -> set_value();
    };
    if (libvirt().virEventAddTimeout(0, fire, done.release(), release) >= 0) {
        flushed.wait();
    }
}

}  // namespace

Subscription::Subscription(std::string socket, Sink sink)
    : thread_(&Subscription::run, this, std::move(socket), std::move(sink)) {}

Subscription::~Subscription() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

void Subscription::poll() {
    {
        const std::lock_guard lock(mutex_);
        poll_due_ = true;
    }
    wake_.notify_one();
}

bool Subscription::await_poll() {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return stopping_ || poll_due_; });
    poll_due_ = false;
    return !stopping_;
}

void Subscription::run(const std::string& socket, Sink sink) {
    // libvirt starts no daemon for a URI that names its socket.
    const auto uri = "qemu+unix:///session?socket=" + socket;
    const ConnectHandle connection{libvirt().virConnectOpenReadOnly(uri.c_str())};
    Receiver receiver{.sink = std::move(sink)};
    std::vector<int> ids;
    const bool subscribed = connection && subscribe(connection.get(), receiver, ids);
    state_ = subscribed ? State::subscribed : State::failed;
    if (subscribed) {
        detect_incoming(connection.get(), receiver);
        repeat_incoming(receiver);
    }
    DomainHandle domain;
    // Also after a failure, wait until the socket is closed. Otherwise the event thread could drop
    // the last reference, and block in the call that closes the connection.
    while (await_poll()) {
        repeat_incoming(receiver);
        copies_ = subscribed && poll_copy(connection.get(), domain, receiver);
    }
    flush_event_thread();  // deregistering discards the queued events
    for (const int id : ids) {
        libvirt().virConnectDomainEventDeregisterAny(connection.get(), id);
    }
    flush_event_thread();  // a callback may still use `receiver`
}

}  // namespace scout::libvirt_glue
