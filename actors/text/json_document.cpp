#include "actors/text/json_document.hpp"

namespace burrow {

nlohmann::ordered_json parse_json(std::string_view text, const json_limits& most) {
  if (find_json_excess(text, most) != json_excess::none) return nlohmann::ordered_json::value_t::discarded;
  return nlohmann::ordered_json::parse(text, nullptr, false);
}

} // namespace burrow
