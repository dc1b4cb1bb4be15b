// Small text work for people: sizes and times as they are said, a table of columns.
#pragma once

#include "cluster/base/nearest.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// `3.2 GiB`, for reading.
[[nodiscard]] std::string human_size(std::uint64_t bytes);
/// `64 MiB` where that is exact, else the number of bytes; parse_size() reads it back.
[[nodiscard]] std::string exact_size(std::uint64_t bytes);
/// `4m12s`, `0.21 s`, `3d4h`.
[[nodiscard]] std::string human_time(double seconds);
/// `1,204`.
[[nodiscard]] std::string human_count(std::uint64_t n);
/// `1 queue`, `1,200 queues`.
[[nodiscard]] std::string human_count(std::uint64_t n, std::string_view of_what);

/// Decimal digits only; nothing else, no overflow.
[[nodiscard]] std::optional<std::uint64_t> parse_number(std::string_view text);
/// A whole number as people write it: `100000`, `100_000`, `1e5`.
[[nodiscard]] std::optional<std::uint64_t> parse_count(std::string_view text);
/// Bytes, or a number with a binary or decimal unit: `64 MiB`, `1.5Gi`, `5GB`.
[[nodiscard]] std::optional<std::uint64_t> parse_size(std::string_view text);
/// Whole seconds, as a plain number or with units: `90`, `1h30m`, `2 days`, `PT5M`.
[[nodiscard]] std::optional<std::uint64_t> parse_seconds(std::string_view text);

/// Columns, left-aligned but for those that hold only numbers; one row a line, no trailing space.
[[nodiscard]] std::string table_text(const std::vector<std::string>& heads,
                                     const std::vector<std::vector<std::string>>& rows, bool with_heads);
/// Control characters replaced, cut to `columns` with an ellipsis: safe to print whatever a client stored.
[[nodiscard]] std::string one_line(std::string_view text, std::size_t columns);
/// Letters of ASCII only.
[[nodiscard]] std::string lower_case(std::string_view text);
/// Percent-encoded as one segment of a path, or a value of a query.
[[nodiscard]] std::string url_segment(std::string_view text);

} // namespace burrow
