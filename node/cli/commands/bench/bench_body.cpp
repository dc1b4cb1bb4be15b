#include "node/cli/commands/bench/bench_body.hpp"

#include "cluster/base/random.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>

namespace burrow::bench {
namespace {

constexpr std::string_view order_start = R"({"number":")", escaped_order_start = R"({\"number\":\")";
constexpr std::string_view items_start = R"(","items":[)", items_end = R"(],"note":")", order_end = R"("})";
constexpr std::string_view order_item =
    R"({"sku":"________","title":"________ ________","store":"________","quantity":2,"price":19.95},)";
constexpr std::array item_words = {order_item.find("sku") + 6, order_item.find("title") + 8,
                                   order_item.find("title") + 17, order_item.find("store") + 8};
constexpr std::size_t order_tail_bytes_min = items_end.size() + 24 + order_end.size();
constexpr std::size_t order_bytes_min = order_start.size() + digits + items_start.size() + order_tail_bytes_min;

/// Writes eight letters from a to p.
void write_word(char* to, random& generator) {
  constexpr std::uint64_t each_byte = 0x0101010101010101;
  const std::uint64_t letters = (generator.next() & (15 * each_byte)) + (std::uint64_t{'a'} * each_byte);
  std::memcpy(to, &letters, sizeof letters);
}

void fill_with_letters(std::string& out, std::size_t end, random& generator) {
  auto at = out.size();
  out.resize(end + sizeof(std::uint64_t));
  for (; at < end; at += sizeof(std::uint64_t)) write_word(&out[at], generator);
  out.resize(end);
}

} // namespace

void append_body(std::string& out, std::uint64_t number, std::size_t size) {
  random generator(number);
  const auto end = out.size() + std::max(size, digits);
  const bool is_order = size >= order_bytes_min;
  fmt::format_to(std::back_inserter(out), "{}{:016}", is_order ? order_start : "", number);
  if (!is_order) return fill_with_letters(out, end, generator);
  out += items_start;
  while (out.size() + order_item.size() + order_tail_bytes_min <= end) {
    const auto item = out.size();
    out += order_item;
    for (const auto word : item_words) write_word(&out[item + word], generator);
  }
  if (out.ends_with(',')) out.pop_back();
  out += items_end;
  fill_with_letters(out, end - order_end.size(), generator);
  out += order_end;
}

std::optional<std::uint64_t> number_of_body(std::string_view escaped) {
  if (escaped.starts_with(escaped_order_start)) escaped.remove_prefix(escaped_order_start.size());
  return parse_number(escaped.substr(0, digits));
}

} // namespace burrow::bench
