// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/source/byte_source.h"

/// The error lines in the logs of virt-launcher and virt-handler.
namespace scout::cluster {

struct LogLine {
    WallTime at;       ///< the epoch if the line has no time
    std::string text;  ///< valid UTF-8 of bounded length; it may have control characters
    std::string ns;    ///< these three name the VMI that the line is about; each may be empty
    std::string name;
    std::string uid;
};

/// Reads KubeVirt's JSON format, with or without the kubelet's timestamp before it. Returns nothing
/// for a line that reports no error, or an error that healthy VMs have too.
[[nodiscard]] std::optional<LogLine> parse_error_line(std::string_view line);

/// The line in a form that parse_error_line() reads.
[[nodiscard]] std::string encode_error_line(const LogLine& line);

/// Visits each error line. Memory use does not depend on the size of the log. Errors: the source's.
[[nodiscard]] Status scan_log(const ByteSource& log, const std::function<void(LogLine)>& visit);

}  // namespace scout::cluster
