// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "migration/events/domain_event.h"
#include "migration/events/listener_health.h"
#include "virt_scout/v1/report.pb.h"

/// The readers skip what is invalid or too much, because a tenant must not end its node's stream.
namespace scout::wire {

[[nodiscard]] virt_scout::v1::DomainEvents to_wire(
    const std::vector<migration::DomainEvent>& events, const migration::ListenerHealth& health);
[[nodiscard]] std::vector<migration::DomainEvent> events_of(
    const virt_scout::v1::DomainEvents& message);
[[nodiscard]] migration::ListenerHealth health_of(const virt_scout::v1::DomainEvents& message);

}  // namespace scout::wire
