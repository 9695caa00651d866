// SPDX-License-Identifier: Apache-2.0
#include "agent/events/listener_server.h"

#include <map>
#include <vector>

#include <gmock/gmock.h>
#include <sys/stat.h>

#include "base/async/task_scope.h"
#include "launcher/launcher_sockets.h"
#include "libvirt_glue/events/listener_protocol.h"
#include "libvirt_glue/events/unix_sockets.h"
#include "tests/support/fake_clock.h"
#include "tests/support/run_to_end.h"
#include "tests/support/temporary_folder.h"
#include "tests/support/wait_until.h"

namespace scout::agent::listener_server_test {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using listener_protocol::decode;
using listener_protocol::encode;
using migration::DomainEvent;
using migration::DomainEventKind;
using migration::ListenerHealth;

fs::path runtime_folder(const fs::path& pods, const std::string& pod) {
    auto folder = pods / pod / "volumes/kubernetes.io~empty-dir/libvirt-runtime";
    fs::create_directories(folder);
    return folder;
}

ino_t make_socket(const fs::path& path) {
    struct stat info{};
    EXPECT_EQ(::mknod(path.c_str(), S_IFSOCK | 0700, 0), 0);
    EXPECT_EQ(::stat(path.c_str(), &info), 0);
    return info.st_ino;
}

TEST(LibvirtSocket, FollowsOnlyALinkWithinItsFolder) {
    const test::TemporaryFolder pods;
    const auto own = runtime_folder(pods.path(), "a");
    const auto other = runtime_folder(pods.path(), "b") / "virtqemud-sock";
    const auto inode = make_socket(own / "real");
    make_socket(other);
    fs::create_symlink(other, own / "hop");
    fs::create_symlink(other.parent_path(), own / "folder");
    const auto open_link = [&](const fs::path& target) {
        fs::remove(own / "virtqemud-sock");
        fs::create_symlink(target, own / "virtqemud-sock");
        return launcher::open_libvirt_socket(pods.path(), "a");
    };
    for (const auto* target : {"real", "./real", "/var/run/libvirt/real", "/run/libvirt/real"}) {
        EXPECT_EQ(static_cast<ino_t>(open_link(target).value().identity[0]), inode) << target;
    }
    for (const auto& target :
         std::vector<fs::path>{other, other.lexically_relative(own), "hop", "..", "folder/",
                               "folder/virtqemud-sock", "virtqemud-sock"}) {
        EXPECT_FALSE(open_link(target)) << target;
    }
    fs::remove_all(own);
    fs::create_symlink(other.parent_path(), own);
    EXPECT_FALSE(launcher::open_libvirt_socket(pods.path(), "a"));
}

TEST(ListenerPackets, InvalidOnesAreRejected) {
    const std::string good = R"({"event":{"podUid":"a","atMs":1,"kind":"reboot"}})";
    EXPECT_TRUE(decode(good));
    EXPECT_FALSE(decode(good + std::string(listener_protocol::max_packet_bytes, ' ')));
    for (const auto* packet :
         {"", "[]", "{}", R"({"event":{"atMs":1,"kind":"reboot"}})",
          R"({"event":{"podUid":"a/b","atMs":1,"kind":"reboot"}})",
          R"({"event":{"podUid":"a","atMs":-1,"kind":"reboot"}})",
          R"({"event":{"podUid":"a","atMs":1,"kind":"other"}})", R"({"health":{"state":"off"}})",
          R"({"health":{"state":"listening","launchers":[{"state":"other"}]}})",
          R"({"health":{"state":"listening","launchers":[{"state":"hanging","count":1001}]}})"}) {
        EXPECT_FALSE(decode(packet)) << packet;
    }
}

class ListenerServerTest : public ::testing::Test {
protected:
    void SetUp() override {
        fs::create_directory(pods);
        scope.spawn("server", [this] { return server.run(); });
        EXPECT_EQ(health.state, "no-listener");
        ASSERT_TRUE(run_until([this] { return fs::exists(socket); }));
        connect();
    }
    void TearDown() override { test::run_until_done(loop, scope.close()); }

    bool run_until(const std::function<bool()>& condition) {
        return test::wait_until([&] {
            loop.run_for(5ms);
            return condition();
        });
    }
    bool reaches(std::string_view state) {
        return run_until([&] { return health.state == state; });
    }
    void connect() {
        listener = listener_protocol::connect_unix(socket, SOCK_SEQPACKET).value();
        send(encode(
            ListenerHealth{.state = "listening", .launchers = {{.state = "refused", .count = 2}}}));
        ASSERT_TRUE(reaches("listening"));
    }
    void send(std::string_view packet) {
        ASSERT_GT(::send(listener.get(), packet.data(), packet.size(), MSG_NOSIGNAL), 0);
    }
    void expect_offer(const std::string& pod, ino_t inode) {
        Result<listener_protocol::Offer> offer;
        clock.advance(5s);
        ASSERT_TRUE(run_until([&] {
            offer = listener_protocol::receive_offer(listener.get());
            return offer.has_value();
        }));
        struct stat info{};
        ASSERT_EQ(::fstat(offer->socket_file.get(), &info), 0);
        EXPECT_EQ(offer->pod_uid, pod);
        EXPECT_EQ(info.st_ino, inode);
    }

    test::TemporaryFolder folder;
    fs::path pods = folder.path() / "pods";
    std::string socket = folder.path() / "events";
    test::FakeClock clock;
    asio::io_context loop;
    BlockingPool pool{1};
    prometheus::Registry registry;
    std::vector<DomainEvent> events;
    ListenerHealth health;
    UniqueFd listener;
    ListenerServer server{
        {.loop = loop.get_executor(),
         .clock = clock,
         .pool = pool,
         .registry = registry,
         .socket = socket,
         .pods_dir = pods,
         .on_event = [this](DomainEvent event) { events.push_back(std::move(event)); },
         .on_health = [this](ListenerHealth now) { health = std::move(now); }}};
    TaskScope scope{loop.get_executor()};
};

TEST_F(ListenerServerTest, OffersEachSocketOnceOnEachConnection) {
    const auto first = make_socket(runtime_folder(pods, "a") / "virtqemud-sock");
    expect_offer("a", first);
    const auto replaced = runtime_folder(pods, "b") / "virtqemud-sock";
    expect_offer("b", make_socket(replaced));
    fs::remove(replaced);
    expect_offer("b", make_socket(replaced));
    connect();
    expect_offer("a", first);
}

TEST_F(ListenerServerTest, BoundsTimesAndTexts) {
    DomainEvent event{.pod_uid = "a",
                      .at = clock.wall() - 1h,
                      .kind = DomainEventKind::io_error,
                      .detail = "a\nb",
                      .disk = std::string(500, 'x')};
    send(encode(event));
    event.at = clock.wall() + 1h;
    send(encode(event));
    ASSERT_TRUE(run_until([this] { return health.gaps == 1 && !events.empty(); }));
    event.at = clock.wall();
    event.detail = "a_b";
    event.disk.resize(listener_protocol::max_word_bytes);
    EXPECT_EQ(events, std::vector{event});
}

TEST_F(ListenerServerTest, DisconnectsAnInvalidOrSilentListener) {
    send(std::string(50'000, '['));
    EXPECT_TRUE(reaches("no-listener"));
    EXPECT_TRUE(health.launchers.empty());
    connect();
    clock.advance(1min);
    EXPECT_TRUE(reaches("no-listener"));
}

TEST_F(ListenerServerTest, ReportsHealth) {
    std::map<std::string, double> gauges;
    for (const auto& family : registry.Collect()) {
        for (const auto& metric : family.metric) {
            gauges[metric.label.empty() ? family.name : metric.label[0].value] = metric.gauge.value;
        }
    }
    EXPECT_EQ(gauges.at("virt_scout_listener_connected"), 1);
    EXPECT_EQ(gauges.at("refused"), 2);
    EXPECT_EQ(gauges.at("connected"), 0);
    fs::remove(pods);
    clock.advance(5s);
    EXPECT_TRUE(reaches("pods-unreadable"));
}

}  // namespace
}  // namespace scout::agent::listener_server_test
