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

StopHookPatch hooks_for(const json::value& pod) {
    auto text = json::serialize(pod);
    return add_stop_hooks(kube::decode_new_pod(kube::PaddedText::of(text)).value());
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
