// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/stop_hook_patch.h"

#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kube/json/padded_text.h"
#include "kube/kubevirt/new_pod.h"
#include "tests/cluster/json_patch.h"

namespace scout::cluster::stop_hook_patch_test {
namespace {

namespace json = boost::json;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

json::value launcher(const std::string& containers) {
    return json::parse(R"({"metadata":{"labels":{"kubevirt.io":"virt-launcher"}},)"
                       R"("spec":{"containers":)" +
                       containers + "}}");
}

StopHookPatch hooks_for(const json::value& pod, const EvacuationRules& rules = {},
                        const kube::Vmi* vmi = nullptr) {
    auto text = json::serialize(pod);
    const auto decoded = kube::decode_new_pod(kube::PaddedText::of(text)).value();
    return add_stop_hooks(decoded, reserve_of(decoded, rules, vmi));
}

json::array command_of(const json::value& pod, int container) {
    return pod
        .at_pointer("/spec/containers/" + std::to_string(container) +
                    "/lifecycle/preStop/exec/command")
        .as_array();
}

TEST(StopHookPatchTest, ComputeAndVirtiofsContainersGetTheHookOnce) {
    const auto pod =
        launcher(R"([{"name":"hook-sidecar-0"},{"name":"compute"},{"name":"virtiofs-data"}])");

    const auto after = test::patched(pod, hooks_for(pod).patch);

    EXPECT_EQ(after.at_pointer("/spec/containers/0"), pod.at_pointer("/spec/containers/0"));
    EXPECT_THAT(command_of(after, 1).at(2).as_string().c_str(),
                HasSubstr("f=/var/run/kubevirt/sockets/virt-scout-stop\n"));
    EXPECT_THAT(command_of(after, 2).at(2).as_string().c_str(),
                HasSubstr("f=/var/run/kubevirt/virtiofs-containers/virt-scout-stop-2\n"));
    EXPECT_THAT(hooks_for(after).patch, IsEmpty());
}

TEST(StopHookPatchTest, ThePodGetsTheReserveOnceAndOnTopOfItsTime) {
    auto pod = launcher(R"([{"name":"compute"}])");
    const auto extended = [&pod](int grace, const EvacuationRules& rules = {},
                                 const kube::Vmi* vmi = nullptr) {
        pod.at("spec").as_object()["terminationGracePeriodSeconds"] = grace;
        const auto after = test::patched(pod, hooks_for(pod, rules, vmi).patch);
        EXPECT_THAT(hooks_for(after, rules, vmi).patch, IsEmpty());
        return after.at_pointer("/spec/terminationGracePeriodSeconds").as_int64();
    };
    EXPECT_EQ(extended(30), 30);
    EXPECT_EQ(extended(60), 80);
    EXPECT_EQ(extended(3630), 7220);
    EXPECT_EQ(extended(60, {.whole_grace = false}), 60);

    kube::Vmi vmi;
    vmi.grace = std::chrono::seconds{30};
    EXPECT_EQ(extended(315, {}, &vmi), 335) << "after launcher-grace-seconds";

    auto& reserve =
        pod.at("metadata").as_object()["annotations"].emplace_object()[kube::reserve_key];
    reserve = "180";
    EXPECT_EQ(extended(3630), 3800);
    reserve = "3m";
    EXPECT_EQ(extended(60), 80);
    EXPECT_THAT(hooks_for(pod).warnings, SizeIs(1));
}

TEST(StopHookPatchTest, AnExistingCommandIsPassedOnAsArguments) {
    const auto pod = launcher(R"([{"name":"compute","lifecycle":{"postStart":{"sleep":{}},
        "preStop":{"exec":{"command":["/bin/leave","a b; $c"]}}}}])");

    const auto after = test::patched(pod, hooks_for(pod).patch);

    const auto command = command_of(after, 0);
    ASSERT_THAT(command, SizeIs(6));
    EXPECT_EQ(command.at(4), "/bin/leave");
    EXPECT_EQ(command.at(5), "a b; $c");
    EXPECT_TRUE(after.at_pointer("/spec/containers/0/lifecycle/postStart").is_object());
}

TEST(StopHookPatchTest, AnotherKindOfHookIsKeptWithAWarning) {
    const auto result = hooks_for(
        launcher(R"([{"name":"compute","lifecycle":{"preStop":{"httpGet":{"port":80}}}}])"));
    EXPECT_THAT(result.patch, IsEmpty());
    EXPECT_THAT(result.warnings, SizeIs(1));
}

TEST(StopHookPatchTest, OtherPodsAreLeftAlone) {
    EXPECT_THAT(hooks_for(json::parse(R"({"spec":{"containers":[{"name":"compute"}]}})")).patch,
                IsEmpty());
}

}  // namespace
}  // namespace scout::cluster::stop_hook_patch_test
