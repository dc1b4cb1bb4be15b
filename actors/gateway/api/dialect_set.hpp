// The dialects that one thread serves, and the rule that assigns a request to one of them.
#pragma once

#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/api/dialect_description.hpp"
#include "actors/gateway/api/http.hpp"

#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

class dialect_set {
 public:
  /// The first dialect added is the default. The description must outlive the set.
  void add(const dialect_description& description, const dialect_environment& environment);

  /// Chooses, in this order: the owner of a reserved path, the listener's dialect unless that is the default, a dialect
  /// that recognizes the request, and the default. An admin listener serves only the default.
  [[nodiscard]] const dialect& select(const dialect_description& of_listener, const http_request& head) const;

 private:
  struct entry {
    const dialect_description* description;
    std::unique_ptr<dialect> instance;
  };
  std::vector<entry> entries_;
  std::vector<std::pair<std::string_view, const dialect*>> reserved_paths_;
};

} // namespace burrow
