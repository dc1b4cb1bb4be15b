// The bodies of benchmarks: JSON orders with random values, which have as many quotes as real ones, and compress alike.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace burrow::bench {

/// Of a message's number, which is the first string value of its body.
constexpr std::size_t digits = 16;

/// Appends `size` bytes, but at least `digits`. The quotes are at the same places for every number, and the last value
/// is a string of at least 24 letters. A body that is too small for this has only the number and letters.
void append_body(std::string& out, std::uint64_t number, std::size_t size);
/// `escaped` starts with a body, as it appears inside a JSON string.
[[nodiscard]] std::optional<std::uint64_t> number_of_body(std::string_view escaped);

} // namespace burrow::bench
