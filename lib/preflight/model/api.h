// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/async/budget.h"
#include "kube/auth/reviews.h"
#include "kube/config/access.h"
#include "preflight/model/snapshot.h"
#include "probe/address.h"

namespace scout::preflight {

/// An API server for one thread, which waits for each call, and for no longer than the budget.
/// Errors: those of kube::Client; cancelled.
class Api {
public:
    Api(const kube::ClusterAccess& access, Budget budget);
    ~Api();
    Api(const Api&) = delete;
    Api& operator=(const Api&) = delete;
    Api(Api&&) = delete;
    Api& operator=(Api&&) = delete;

    [[nodiscard]] Result<Document> get(std::string path);
    /// Into the reader, page by page. What fails is noted there as unread; a kind that the server
    /// has not has no objects.
    void read(Kind kind, const kube::Selection& selection, SnapshotReader& into);
    /// Each object is asked for once.
    void read_one(Kind kind, const kube::ObjectName& object, SnapshotReader& into);

    /// Without a user: whether we may.
    [[nodiscard]] Result<bool> may(kube::Subject who, kube::AccessQuestion what);
    [[nodiscard]] kube::ApiResult<std::string> dry_run(Kind kind, const std::string& space,
                                                       std::string body);
    [[nodiscard]] Result<std::vector<probe::Endpoint>> resolve(const std::string& host,
                                                               std::uint16_t port);

    [[nodiscard]] const Budget& budget() const noexcept { return budget_; }

private:
    struct Parts;
    template <class T>
    [[nodiscard]] T wait_for(Task<T> call);

    Budget budget_;
    std::unique_ptr<Parts> parts_;
};

}  // namespace scout::preflight
