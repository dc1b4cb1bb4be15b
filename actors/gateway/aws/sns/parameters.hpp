// The parameters of a Query request by name, with the lists and maps of SNS (proto/api/sns.md section 1).
#pragma once

#include "actors/gateway/aws/common/input.hpp"

#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace burrow::sns {

/// Refers to parameters that it does not own: all of a request, or those of one member of a list.
class parameters {
 public:
  /// Sorts `all`, which must not change afterwards.
  explicit parameters(sqs::pairs& all);

  /// Of a name that occurs twice, the last value counts.
  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;
  /// Empty if it is absent.
  [[nodiscard]] std::string_view text(std::string_view name) const { return find(name).value_or(""); }
  /// The parameters below `PREFIX.N` for each N, in ascending order. `PREFIX.N` itself has the empty name.
  [[nodiscard]] std::vector<parameters> members(std::string_view prefix) const;
  /// The values of `PREFIX.N`.
  [[nodiscard]] std::vector<std::string> texts(std::string_view prefix) const;
  /// The values of `PREFIX.N.KEY` and `PREFIX.N.VALUE`.
  [[nodiscard]] sqs::pairs entries(std::string_view prefix, std::string_view key, std::string_view value) const;
  /// The map Attributes, ordered by name. Of a name that occurs twice, the last value counts.
  [[nodiscard]] sqs::pairs attributes() const;

 private:
  using parameter = sqs::pairs::value_type;
  parameters(std::span<const parameter> sorted, std::size_t prefix_bytes)
      : sorted_(sorted)
      , prefix_bytes_(prefix_bytes) {}

  [[nodiscard]] std::string_view name_of(const parameter& one) const;

  std::span<const parameter> sorted_;
  std::size_t prefix_bytes_ = 0; ///< the part of each name that leads to this member
};

} // namespace burrow::sns
