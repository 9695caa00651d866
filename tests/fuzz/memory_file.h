// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include <sys/mman.h>
#include <unistd.h>

#include "base/os/unique_fd.h"
#include "tests/fuzz/expect.h"

namespace scout::fuzz {

/// A file in memory, for readers that take a path.
class MemoryFile {
public:
    explicit MemoryFile(std::string_view bytes) : file_(::memfd_create("input", MFD_CLOEXEC)) {
        expect(::write(file_.get(), bytes.data(), bytes.size()) ==
               static_cast<ssize_t>(bytes.size()));
    }

    [[nodiscard]] std::filesystem::path path() const {
        return "/proc/self/fd/" + std::to_string(file_.get());
    }

private:
    UniqueFd file_;
};

}  // namespace scout::fuzz
