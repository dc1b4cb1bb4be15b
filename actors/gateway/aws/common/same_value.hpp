// Compares the attributes of a repeated CreateQueue, CreateTopic or Subscribe with the stored ones.
#pragma once

#include <string_view>

namespace burrow::aws {

[[nodiscard]] bool is_json_object(std::string_view text);
/// JSON objects may differ in white space and in the order of their fields.
[[nodiscard]] bool is_same_value(std::string_view a, std::string_view b);

} // namespace burrow::aws
