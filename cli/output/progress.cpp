// SPDX-License-Identifier: Apache-2.0
#include "cli/output/progress.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <utility>
#include <vector>

namespace scout::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto patience = 1s;
constexpr auto step = 120ms;

struct ProgressLine {
    std::mutex mutex;
    std::vector<const std::string*> texts;  ///< the newest last
    bool is_drawn = false;
};

ProgressLine& progress_line() {
    static ProgressLine line;
    return line;
}

}  // namespace

Progress::Progress(std::string what, bool enabled) : what_(std::move(what)) {
    if (enabled) {
        const std::lock_guard lock(progress_line().mutex);
        progress_line().texts.push_back(&what_);
        thread_ = std::thread([this] { run(); });
    }
}

Progress::~Progress() {
    end();
}

void Progress::say(std::string what) {
    const std::lock_guard lock(progress_line().mutex);
    what_ = std::move(what);
}

std::unique_lock<std::mutex> Progress::hide() {
    std::unique_lock lock(progress_line().mutex);
    if (std::exchange(progress_line().is_drawn, false)) {
        std::fputs("\r\x1b[K", stderr);
        std::fflush(stderr);
    }
    return lock;
}

void Progress::end() {
    if (!thread_.joinable()) {
        return;
    }
    {
        const auto lock = hide();
        std::erase(progress_line().texts, &what_);
        end_ = true;
    }
    ended_.notify_one();
    thread_.join();
}

void Progress::run() {
    constexpr std::array<const char*, 4> signs{"|", "/", "-", "\\"};
    auto& line = progress_line();
    std::unique_lock lock(line.mutex);
    const auto over = [this] { return end_; };
    if (ended_.wait_for(lock, patience, over)) {
        return;
    }
    std::size_t turn = 0;
    do {
        // The oldest one draws, so that a series of short steps is shown too.
        if (line.texts.front() == &what_) {
            std::fprintf(stderr, "\r\x1b[K%s %s", signs.at(turn++ % signs.size()),
                         line.texts.back()->c_str());
            std::fflush(stderr);
            line.is_drawn = true;
        }
    } while (!ended_.wait_for(lock, step, over));
}

}  // namespace scout::cli
