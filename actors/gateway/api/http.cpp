#include "actors/gateway/api/http.hpp"

namespace burrow {

std::string_view http_request::field(std::string_view lower) const {
  for (const auto& [name, value] : fields) {
    if (equal_ignoring_case(name, lower)) return value;
  }
  return {};
}

} // namespace burrow
