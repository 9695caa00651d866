// SPDX-License-Identifier: Apache-2.0
#include "tests/support/no_descriptor_left.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <unistd.h>

namespace scout::test {
namespace {

void check(int answer) {
    if (answer < 0) {
        throw std::system_error(errno, std::generic_category());
    }
}

#ifdef SCOUT_SANITIZE_VPTR
constexpr bool has_vptr_check = true;
#else
constexpr bool has_vptr_check = false;
#endif

}  // namespace

const bool NoDescriptorLeft::possible = !has_vptr_check;

NoDescriptorLeft::NoDescriptorLeft(unsigned few) {
    check(::getrlimit(RLIMIT_NOFILE, &before_));
    const int next_free = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    check(next_free);
    ::close(next_free);
    auto full = before_;
    full.rlim_cur = static_cast<rlim_t>(next_free) + few;
    check(::setrlimit(RLIMIT_NOFILE, &full));
}

NoDescriptorLeft::~NoDescriptorLeft() {
    ::setrlimit(RLIMIT_NOFILE, &before_);
}

}  // namespace scout::test
