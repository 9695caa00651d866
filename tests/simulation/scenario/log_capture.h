// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include "simulation/process.h"
#include "simulation/scheduler.h"
#include "simulation/trace.h"

namespace scout::simulation {

/// While it lives, the programs' logs go to the trace's text, or nowhere.
class LogCapture {
public:
    LogCapture(const Scheduler& scheduler, Trace& trace) {
        const auto logger =
            std::make_shared<spdlog::logger>("", std::make_shared<Sink>(scheduler, trace));
        logger->set_level(trace.keeps_text() ? spdlog::level::debug : spdlog::level::off);
        spdlog::set_default_logger(logger);
    }
    ~LogCapture() { spdlog::set_default_logger(previous_); }
    LogCapture(const LogCapture&) = delete;
    LogCapture& operator=(const LogCapture&) = delete;
    LogCapture(LogCapture&&) = delete;
    LogCapture& operator=(LogCapture&&) = delete;

private:
    class Sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
    public:
        Sink(const Scheduler& scheduler, Trace& trace) : scheduler_(scheduler), trace_(trace) {}

    private:
        void sink_it_(const spdlog::details::log_msg& message) override {
            if (const auto* const process = scheduler_.current();
                process != nullptr && process->alive()) {
                trace_.comment(process->name() + " log",
                               {message.payload.data(), message.payload.size()});
            }
        }
        void flush_() override {}

        const Scheduler& scheduler_;
        Trace& trace_;
    };

    std::shared_ptr<spdlog::logger> previous_ = spdlog::default_logger();
};

}  // namespace scout::simulation
