// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/reconciler.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "simulation/api/server.h"
#include "simulation/model/fields.h"

namespace scout::simulation {

void Reconciler::wake() {
    if (!std::exchange(woken_, true)) {
        context_.scheduler.after(lag_, [this] {
            woken_ = false;
            run();
        });
    }
}

void Reconciler::restart() {
    ++starts_;
    open_ = 0;
    failures_ = 0;
    wake();
}

Duration Reconciler::back_off(unsigned earlier_failures) const {
    return Duration{std::min(5U << std::min(earlier_failures, 18U), 1'000'000U)};
}

void Reconciler::wake_at(SteadyTime time) {
    if (timer_) {
        if (timer_->first <= time) {
            return;
        }
        context_.scheduler.cancel(*timer_);
    }
    timer_ = context_.scheduler.at(time, [this] {
        timer_.reset();
        run();
    });
}

bool Reconciler::has_reached(SteadyTime time) {
    if (time > context_.scheduler.now()) {
        wake_at(time);
        return false;
    }
    return true;
}

void Reconciler::run() {
    repeat_ = open_ > 0;
    if (!repeat_) {
        open_ = 1;
        failed_ = false;
        reconcile();
        finish();
    }
}

void Reconciler::finish() {
    if (--open_ > 0) {
        return;
    }
    if (failed_) {
        wake_after(back_off(failures_++));
    } else {
        failures_ = 0;
    }
    if (repeat_) {
        wake();
    }
}

Reconciler::Resume Reconciler::suspend() {
    ++open_;
    return [this, start = starts_, resumed = std::make_shared<bool>()](const auto& rest) {
        if (start == starts_ && !std::exchange(*resumed, true)) {
            failed_ = !rest() || failed_;
            finish();
        }
    };
}

void Reconciler::call(ApiRequest request, ApiDone then) {
    request.user = user_;
    context_.api.call(std::move(request),
                      [resume = suspend(), then = std::move(then)](const ApiReply& reply) {
                          resume([&then, &reply] {
                              if (then) {
                                  then(reply);
                              }
                              return reply.ok();
                          });
                      });
}

void Reconciler::create(ApiKind kind, boost::json::object object, ApiDone then) {
    call({.verb = ApiVerb::create, .kind = kind, .ns = vm_namespace, .body = std::move(object)},
         std::move(then));
}

void Reconciler::update(ApiKind kind, const ApiObject& object, ApiEdit edit) {
    auto request = request_for(ApiVerb::update, kind, object);
    request.edit = std::move(edit);
    request.version = object.version;
    call(std::move(request));
}

void Reconciler::patch(ApiKind kind, const ApiObject& object, ApiEdit edit) {
    auto request = request_for(ApiVerb::update, kind, object);
    request.edit = std::move(edit);
    call(std::move(request));
}

void Reconciler::remove_finalizers(ApiKind kind, const ApiObject& object) {
    if (value_at(object.json, {"metadata", "finalizers"}) != nullptr) {
        update(kind, object, [](auto& json) { object_at(json, {"metadata"}).erase("finalizers"); });
    }
}

}  // namespace scout::simulation
