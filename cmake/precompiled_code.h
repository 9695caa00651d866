// SPDX-License-Identifier: Apache-2.0
// Uses the library templates that most sources use, so that their code is compiled once with the
// precompiled headers. Nothing calls these functions.
#pragma once

#include <algorithm>
#include <chrono>
#include <exception>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json.hpp>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

namespace scout_precompiled {

template <class T>
void assign(T value) {
    T copy = value;
    value = copy;
    T moved = std::move(copy);
    value = std::move(moved);
}

template <class T>
bool use_containers(const T& item) {
    std::vector<T> list{item};
    list.reserve(2);
    list.push_back(item);
    list.push_back(T{});
    list.insert(list.end(), list.cbegin(), list.cend());
    std::sort(list.begin(), list.end());
    std::ranges::sort(list);
    list.erase(std::unique(list.begin(), list.end()), list.end());
    std::set<T> set{item};
    set.insert(item);
    std::set<T, std::less<>> transparent_set{item};
    transparent_set.insert(item);
    std::map<std::string, T> map{{"", item}};
    map[""] = item;
    std::map<std::string, T, std::less<>> transparent_map{{"", item}};
    transparent_map[""] = item;
    assign(list);
    assign(set);
    assign(transparent_set);
    assign(map);
    assign(transparent_map);
    assign(std::optional{item});
    return set.contains(item) && transparent_set.contains(item) && map.contains("") &&
           std::ranges::find(list, item) != list.end() && std::ranges::count(list, item) > 0;
}

inline std::string use_values(const std::string& text, std::string_view view) {
    use_containers(text);
    use_containers(view);
    use_containers(text.size());
    assign(std::optional<bool>{});
    assign(std::optional<double>{});
    assign(std::optional<long>{});
    assign(std::optional<std::chrono::seconds>{});
    assign(std::optional<std::chrono::milliseconds>{});
    assign(std::function<void()>{});
    assign(std::make_shared<const std::string>(text));
    assign(std::filesystem::path{text} / view);
    assign(boost::json::object{{"a", text}, {"b", view}, {"c", 1}, {"d", true}, {"e", ""}});
    spdlog::info("{}", text);
    return fmt::format("{} {} {} {} {} {} {} {}", "a" + text + "b" + text, view, 1, 1L, 1U, 1UL,
                       1.0, fmt::join(std::vector{text}, ""));
}

inline boost::asio::awaitable<bool> use_timer() {
    boost::asio::steady_timer timer{co_await boost::asio::this_coro::executor};
    timer.expires_after(std::chrono::seconds{1});
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    co_return timer.cancel() > 0;
}

inline boost::asio::awaitable<void> use_coroutine() {
    co_await use_timer();
}

inline void use_loop(boost::asio::io_context& loop) {
    boost::asio::co_spawn(loop, use_coroutine(), [](const std::exception_ptr&) {});
}

#ifdef EXPECT_THAT
inline void use_matchers(const std::string& text, const std::vector<std::string>& list) {
    using testing::HasSubstr;
    EXPECT_EQ(text, text) << text << 1;
    EXPECT_EQ(list, list);
    EXPECT_EQ(1, 1);
    EXPECT_EQ(list.size(), 1U);
    EXPECT_THAT(text, HasSubstr(""));
    EXPECT_THAT(text, testing::Not(HasSubstr("")));
    EXPECT_THAT(text, testing::AllOf(HasSubstr(""), HasSubstr("")));
    EXPECT_THAT(text, testing::StartsWith(""));
    EXPECT_THAT(text, testing::EndsWith(""));
    EXPECT_THAT(text, testing::IsEmpty());
    EXPECT_THAT(list, testing::IsEmpty());
    EXPECT_THAT(list, testing::ElementsAre(""));
    EXPECT_THAT(list, testing::ElementsAre("", ""));
    EXPECT_THAT(list, testing::ElementsAre("", "", ""));
    EXPECT_THAT(list, testing::ElementsAre(HasSubstr("")));
    EXPECT_THAT(list, testing::UnorderedElementsAre("", ""));
    EXPECT_THAT(list, testing::Contains(HasSubstr("")));
}
#endif

}  // namespace scout_precompiled
