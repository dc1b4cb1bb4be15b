// Tells an HTTP or exit status in an error text from a number that varies, such as a customer's. Workers write these
// texts freely, so only the words around a number can decide. In doubt it is a status: that splits a group, whereas
// the opposite mistake would delete messages with another cause.
#pragma once

#include <string_view>

namespace burrow {

/// Takes a whole run of digits, and all the text on either side of it.
[[nodiscard]] bool is_error_status(std::string_view before, std::string_view digits, std::string_view after);

} // namespace burrow
