// SPDX-License-Identifier: Apache-2.0
#include "base/os/folder_watch.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/os/files.h"
#include "tests/support/run_to_end.h"
#include "tests/support/temporary_folder.h"

namespace scout::folder_watch_test {
namespace {

using namespace std::chrono_literals;
using testing::IsEmpty;

class FolderWatchTest : public testing::Test {
protected:
    /// Runs `during` within one wait. Returns true if a change ended the wait, false on timeout.
    bool wait(FolderWatch& watch, std::chrono::milliseconds limit,
              const std::function<void()>& during) {
        asio::steady_timer soon(loop, 20ms);
        soon.async_wait([&](const boost::system::error_code&) { during(); });
        return test::run_to_end(loop, watch.wait(limit, 10ms));
    }

    asio::io_context loop{1};
    test::TemporaryFolder folder;
};

TEST_F(FolderWatchTest, WakesWhenAFileIsWrittenReplacedOrRemoved) {
    FolderWatch watch(loop.get_executor(), folder.path());

    EXPECT_TRUE(wait(watch, 1min, [&] { folder.write("a", "1"); }));
    EXPECT_TRUE(wait(watch, 1min,
                     [&] { static_cast<void>(write_file_atomically(folder.path() / "a", "2")); }));
    EXPECT_TRUE(wait(watch, 1min, [&] { std::filesystem::remove(folder.path() / "a"); }));
}

TEST_F(FolderWatchTest, FollowsAFolderThatIsRemovedAndComesBack) {
    const auto inner = folder.path() / "inner";
    std::filesystem::create_directory(inner);
    FolderWatch watch(loop.get_executor(), inner);

    EXPECT_TRUE(wait(watch, 1min, [&] { std::filesystem::remove(inner); }));
    EXPECT_FALSE(wait(watch, 50ms, [&] { std::filesystem::create_directory(inner); }));
    EXPECT_TRUE(wait(watch, 1min, [&] { folder.write("inner/a", "1"); }));
}

TEST_F(FolderWatchTest, WatchesSeveralFoldersAndForgetsThoseNoLongerNamed) {
    const auto first = folder.path() / "first";
    const auto second = folder.path() / "second";
    std::filesystem::create_directories(first);
    std::filesystem::create_directories(second);
    FolderWatch watch(loop.get_executor(), first);
    watch.watch({first, second});

    EXPECT_TRUE(wait(watch, 1min, [&] { folder.write("first/a", "1"); }));
    EXPECT_TRUE(wait(watch, 1min, [&] { std::filesystem::create_directory(second / "b"); }));
    watch.watch({second});
    // The end of a watch is a notice too.
    test::run_to_end(loop, watch.wait(50ms, 10ms));
    EXPECT_FALSE(wait(watch, 100ms, [&] { folder.write("first/a", "2"); }));
    EXPECT_TRUE(wait(watch, 1min, [&] { std::filesystem::rename(second / "b", second / "c"); }));
}

TEST_F(FolderWatchTest, SignatureSeesContentsComeAndGo) {
    const auto empty = folder_signature(folder.path()).value();
    folder.write("a", "1");
    const auto one = folder_signature(folder.path()).value();
    folder.write("a", "22");
    const auto other = folder_signature(folder.path()).value();

    EXPECT_THAT(empty, IsEmpty());
    EXPECT_NE(one, other);
    EXPECT_THAT(folder_signature(folder.path() / "absent").value(), IsEmpty());
}

}  // namespace
}  // namespace scout::folder_watch_test
