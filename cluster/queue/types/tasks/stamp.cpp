#include "cluster/queue/types/tasks/stamp.hpp"

namespace burrow::queue {
namespace {

constexpr char stamp_separator = '\x1f'; // no name contains it
constexpr std::string_view stamp_alphabet = "0123456789abcdef";

} // namespace

std::string stamp_of(const message& item) {
  std::string identity;
  byte_writer out(identity);
  for (const std::uint64_t part : {item.id.high, item.id.low, item.place.value, item.body.index.value}) out.u64(part);
  std::string stamp;
  for (auto hash = hash_of(identity).low; stamp.size() < stamp_digits; hash /= stamp_alphabet.size())
    stamp += stamp_alphabet[hash % stamp_alphabet.size()];
  return stamp;
}

bool is_stamp(std::string_view text) {
  return text.size() == stamp_digits && text.find_first_not_of(stamp_alphabet) == std::string_view::npos;
}

std::string stamped_id(std::string_view id, std::string_view stamp) {
  return std::string(id).append(1, stamp_separator).append(stamp);
}

std::string stamped_id(const message& item) { return stamped_id(item.shown_id(), stamp_of(item)); }

chosen_id::chosen_id(std::string_view text)
    : id(text) {
  const auto separator = text.find(stamp_separator);
  if (separator == std::string_view::npos || !is_stamp(text.substr(separator + 1))) return;
  id = text.substr(0, separator);
  stamp = text.substr(separator + 1);
}

} // namespace burrow::queue
