// The query string of a request. Its readers return a default for a bad value and keep the first error, so that a
// handler reads all parameters and then checks once.
#pragma once

#include "actors/gateway/zaqar/response.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow::zaqar {

/// Of a page, a claim, a pop and a list of ids.
inline constexpr std::uint32_t page_items_default = 10, page_items_max = 20;

class query_string {
 public:
  using pairs = std::vector<std::pair<std::string, std::string>>;

  /// Parameters with an empty value count as absent.
  explicit query_string(std::string_view raw);

  /// The last value; empty if there is none.
  [[nodiscard]] std::string_view text(std::string_view name) const;
  [[nodiscard]] bool flag(std::string_view name);
  /// A number from 1 to page_items_max.
  [[nodiscard]] std::uint32_t count(std::string_view name);
  /// The comma-separated parts of all values, at most page_items_max.
  [[nodiscard]] std::vector<std::string> list(std::string_view name);

  [[nodiscard]] const pairs& all() const { return pairs_; }
  [[nodiscard]] const std::optional<refusal>& failure() const { return failure_; }

  /// Replaces a parameter, for link().
  void set(std::string_view name, std::string value);
  /// `path` with these parameters and another marker.
  [[nodiscard]] std::string link(std::string path, std::string_view marker) const;

 private:
  void fail(refusal why);

  pairs pairs_;
  std::optional<refusal> failure_;
};

} // namespace burrow::zaqar
