// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/program.h"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/async/task_scope.h"
#include "base/async/timer.h"
#include "simulation/programs/rpc_network.h"

namespace scout::simulation::program_test {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

/// Logs a tick each second, and needs 100 ms to stop.
class Ticker final : public Program::Instance {
public:
    Ticker(Process& process, std::vector<std::string>& lines, bool takes_over)
        : process_(process), lines_(lines), scope_(process.loop()) {
        log(takes_over ? "takeover" : "start");
        scope_.spawn("tick", [this] { return tick(); });
    }

    Task<> stop() override {
        co_await scope_.close();
        Timer timer(process_.loop(), 100ms);
        co_await timer.wait();
        log("stop");
    }

private:
    Task<> tick() {
        for (;;) {
            Timer timer(process_.loop(), 1s);
            const auto [error] = co_await timer.wait();
            log(error ? "cancelled" : "tick");
        }
    }
    void log(const std::string& what) {
        if (process_.alive()) {
            lines_.push_back(what + " " + std::to_string(process_.scheduler().elapsed().count()));
        }
    }

    Process& process_;
    std::vector<std::string>& lines_;
    TaskScope scope_;
};

struct TickerProgram final : Program {
    using Program::Program;
    std::unique_ptr<Instance> launch(Process& process, Random /*random*/,
                                     bool takes_over) override {
        return std::make_unique<Ticker>(process, lines, takes_over);
    }
    std::vector<std::string> lines;
};

struct SimulatedProgram : testing::Test {
    void SetUp() override {
        program.start();
        scheduler.run_for(500ms);
    }
    void TearDown() override { program.kill(); }

    Scheduler scheduler{1};
    TickerProgram program{scheduler, "ticker", 1};
};

TEST_F(SimulatedProgram, APauseDelaysExpiredTimers) {
    program.pause();
    scheduler.run_for(1h);
    program.resume();
    scheduler.run_for(1s);
    EXPECT_THAT(program.lines, ElementsAre("start 0", "tick 3600500", "tick 3601500"));
}

TEST_F(SimulatedProgram, AKillTakesNoTimeAndHasNoEffects) {
    program.pause();
    scheduler.run_for(1s);
    program.kill();
    program.start();
    scheduler.run_for(1s);
    EXPECT_THAT(program.lines, ElementsAre("start 0", "start 1500", "tick 2500"));
}

TEST_F(SimulatedProgram, AReplacementWaitsForTheGracefulStop) {
    program.replace();
    scheduler.run_for(1s);
    EXPECT_THAT(program.lines, ElementsAre("start 0", "cancelled 500", "stop 600", "takeover 600"));
}

struct SimulatedRpc : testing::Test {
    void SetUp() override {
        network.max_delay = 100ms;
        for (auto& end : connection->ends) {
            end.receive = [this, name = end.program](Result<std::string> content) {
                received.push_back(content.value_or(name + " closed"));
            };
        }
        for (const auto* text : {"1", "2", "3", "4"}) {
            network.send(connection, RpcConnection::client, text);
        }
    }

    Scheduler scheduler{1};
    Trace trace{scheduler, false};
    RpcNetwork network{scheduler, trace, 1};
    RpcNetwork::Connection connection = network.connect("agent", "leader");
    std::vector<std::string> received;
};

TEST_F(SimulatedRpc, DelaysKeepTheOrder) {
    scheduler.run_for(100ms);
    EXPECT_THAT(received, ElementsAre("1", "2", "3", "4"));
}

TEST_F(SimulatedRpc, AShortPartitionDeliversLate) {
    network.set_partitioned("leader", true);
    scheduler.run_for(19s);
    EXPECT_THAT(received, IsEmpty());
    network.set_partitioned("leader", false);
    scheduler.run_for(1min);
    EXPECT_THAT(received, ElementsAre("1", "2", "3", "4"));
}

TEST_F(SimulatedRpc, ALongPartitionClosesTheSenderFirst) {
    network.set_partitioned("agent", true);
    scheduler.run_for(1min);
    EXPECT_THAT(received, ElementsAre("agent closed"));
    network.set_partitioned("agent", false);
    EXPECT_THAT(received, ElementsAre("agent closed", "leader closed"));
}

TEST_F(SimulatedRpc, AResetDropsThePacketsInFlight) {
    network.reset("agent");
    scheduler.run_for(1s);
    EXPECT_THAT(received, ElementsAre("agent closed", "leader closed"));
}

}  // namespace scout::simulation::program_test
