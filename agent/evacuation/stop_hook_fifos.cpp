// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/stop_hook_fifos.h"

#include <cerrno>
#include <utility>

#include <unistd.h>

#include "agent/evacuation/stop_hook_times.h"
#include "base/os/folder_watch.h"
#include "base/os/unique_fd.h"
#include "base/result.h"
#include "launcher/launcher_sockets.h"

namespace scout::agent {
namespace {

constexpr std::chrono::milliseconds scan_debounce{20};

StopHookFifo fifo_of(launcher::StopHookPipe pipe) {
    auto write = [writer =
                      std::make_shared<UniqueFd>(std::move(pipe.writer))](std::string_view line) {
        return ::write(writer->get(), line.data(), line.size()) >= 0 || errno == EAGAIN;
    };
    return {.write = std::move(write), .changed = pipe.changed, .version = pipe.version};
}

Result<StopHookScan> open_stop_hooks(const std::filesystem::path& pods_dir,
                                     const std::vector<std::string>& pods) {
    StopHookScan scan;
    for (const auto& pod : pods) {
        auto pipe = launcher::open_stop_hook(pods_dir, pod);
        if (pipe) {
            scan.opened.emplace(pod, fifo_of(*std::move(pipe)));
        } else if (pipe.error().code != Errc::not_found) {
            scan.error = std::move(pipe.error().message);
        }
    }
    return scan;
}

class PodFolderFifos final : public StopHookFifos {
public:
    PodFolderFifos(const std::filesystem::path& pods_dir, const asio::any_io_executor& loop,
                   BlockingPool& pool)
        : pods_dir_(pods_dir), pool_(pool), folders_(loop, pods_dir) {}

    void watch(const std::vector<std::string>& pods) override {
        std::vector<std::filesystem::path> folders;
        folders.reserve(pods.size());
        for (const auto& pod : pods) {
            folders.push_back(pods_dir_ / pod / launcher::sockets_folder);
        }
        folders_.watch(folders);
    }

    Task<bool> wait(std::chrono::milliseconds limit) override {
        return folders_.wait(limit, scan_debounce);
    }

    Task<StopHookScan> open(std::vector<std::string> pods) override {
        auto work = [dir = pods_dir_, pods = std::move(pods)] {
            return open_stop_hooks(dir, pods);
        };
        auto scan = co_await offload(pool_, default_hook_lease, std::move(work));
        if (!scan) {
            scan = StopHookScan{.error = scan.error().message};
        }
        co_return *std::move(scan);
    }

private:
    std::filesystem::path pods_dir_;
    BlockingPool& pool_;
    FolderWatch folders_;
};

}  // namespace

std::shared_ptr<StopHookFifos> stop_hook_fifos_in(const std::filesystem::path& pods_dir,
                                                  const asio::any_io_executor& loop,
                                                  BlockingPool& pool) {
    return pods_dir.empty() ? nullptr : std::make_shared<PodFolderFifos>(pods_dir, loop, pool);
}

}  // namespace scout::agent
