// The route table: each method of each path, with the right that it needs and its handler.
#pragma once

#include "actors/gateway/zaqar/conversation.hpp"
#include "cluster/identity/credential.hpp"

#include <array>
#include <string>
#include <string_view>

namespace burrow::zaqar {

inline constexpr std::array<std::string_view, 5> metric_routes = {"zaqar", "zaqar_post", "zaqar_list", "zaqar_claim",
                                                                  "zaqar_delete"};

struct route {
  std::string_view method;
  std::string_view pattern; ///< `@` stands for the segment with a queue's name, and `*` for one with an id
  identity::required_right need;
  handler handle;
  std::string_view metric = metric_routes[0];
};

struct route_match {
  const route* row = nullptr;              ///< null: the path is unknown, or does not have this method
  std::string allowed{};                   ///< without a row: the methods of the path; empty if it is unknown
  std::optional<std::string_view> queue{}; ///< not decoded
  std::string_view id{};
};

[[nodiscard]] route_match match_route(std::string_view method, std::string_view path);

} // namespace burrow::zaqar
