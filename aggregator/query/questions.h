// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"

namespace scout::aggregator {

struct Query;

/// What a user of the cluster wants to know, once it is clear that they may.
struct Question {
    const Query* query = nullptr;  ///< one of all_queries()
    std::string space;             ///< namespace; empty: all, or a query that has none
    std::string name;  ///< of the node, the VMI or the pod; empty for queries about many
    /// The query's parameters, decoded; few and short, but otherwise as the user wrote them.
    std::multimap<std::string, std::string> options;
    /// If false, the answer names no node.
    bool may_see_nodes = false;
    /// VMIs of all namespaces. Else an answer about nodes tells none.
    bool may_see_vmis = false;

    /// "NAMESPACE/NAME"
    [[nodiscard]] std::string full_name() const { return space + "/" + name; }

    /// The parameter's first value, or an empty string.
    [[nodiscard]] std::string option(const std::string& key) const {
        const auto found = options.find(key);
        return found == options.end() ? std::string{} : found->second;
    }

    [[nodiscard]] std::vector<std::string> option_values(const std::string& key) const {
        std::vector<std::string> values;
        for (auto [each, end] = options.equal_range(key); each != end; ++each) {
            values.push_back(each->second);
        }
        return values;
    }
};

/// Who answers them. Loop thread.
class Questions {
public:
    Questions() = default;
    virtual ~Questions() = default;
    Questions(const Questions&) = delete;
    Questions& operator=(const Questions&) = delete;
    Questions(Questions&&) = delete;
    Questions& operator=(Questions&&) = delete;

    /// JSON text. Errors, and what the user gets: not_found 404, invalid 400, refused 403,
    /// unavailable 503, timed_out 504, any other 500.
    [[nodiscard]] virtual Task<Result<std::string>> answer(Question question) = 0;
    /// Else they report to another replica, or to none.
    [[nodiscard]] virtual bool hears_agents() const = 0;
};

}  // namespace scout::aggregator
