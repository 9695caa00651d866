// SPDX-License-Identifier: Apache-2.0
// What another cluster may send, and what dumps and files of probes may hold.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "preflight/judge.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace scout::preflight;
    const std::string text(reinterpret_cast<const char*>(data), size);
    if (const auto offered = open_offer(text)) {
        static_cast<void>(judge_target(*offered, *offered, {}, {}));
        static_cast<void>(
            check_offline(*offered, *offered, {.target_space = "other"}, {}, nullptr, {}));
    }
    static const auto source = open_offer(R"({"kind": "VirtualMachineInstance",
        "metadata": {"namespace": "a", "name": "b"}, "status": {"phase": "Running"},
        "spec": {"domain": {"memory": {"guest": "1Gi"}}}})")
                                   .value();
    const auto report = make_report(source, choose(source, {}).value(),
                                    {.answer = from_json<Answer>(text),
                                     .observed = from_json<Observed>(text).value_or(Observed{})});
    if (!from_json<Report>(to_json(report))) {
        std::abort();
    }
    return 0;
}
