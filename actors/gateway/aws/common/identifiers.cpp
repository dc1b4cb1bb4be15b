#include "actors/gateway/aws/common/identifiers.hpp"

#include "actors/text/hex.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <algorithm>
#include <charconv>

namespace burrow::aws {
namespace {

constexpr std::string_view topic_queue_suffix = ":topic", fifo_topic_suffix = ".fifo";

std::optional<std::uint64_t> parse_hex(std::string_view digits) {
  std::uint64_t value = 0;
  const char* const end = digits.data() + digits.size();
  return std::from_chars(digits.data(), end, value, 16).ptr == end ? std::optional{value} : std::nullopt;
}

} // namespace

std::string uuid_of(std::uint64_t high, std::uint64_t low) {
  std::string out;
  out.reserve(36);
  append_hex(out, high >> 32, 8);
  for (const auto part : {high >> 16, high, low >> 48}) {
    out += '-';
    append_hex(out, part, 4);
  }
  out += '-';
  append_hex(out, low, 12);
  return out;
}

std::optional<message_id> parse_uuid(std::string_view text) {
  if (text.size() != 36 || text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-') return std::nullopt;
  std::string digits{text};
  std::erase(digits, '-');
  if (digits.size() != 32) return std::nullopt;
  const auto high = parse_hex(std::string_view{digits}.substr(0, 16));
  const auto low = parse_hex(std::string_view{digits}.substr(16));
  if (!high || !low) return std::nullopt;
  return message_id{*high, *low};
}

std::string sequence_number(place at) {
  const auto digits = std::to_string(at.value);
  return std::string(20 - digits.size(), '0') + digits;
}

bool is_topic_name(std::string_view name) {
  if (name.size() + topic_queue_suffix.size() > queue::subscribed_name_bytes_max) return false;
  if (name.ends_with(fifo_topic_suffix)) name.remove_suffix(fifo_topic_suffix.size());
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  return !name.empty() && std::ranges::all_of(name, is_allowed);
}

std::string queue_of_topic(std::string_view topic) { return std::string{topic}.append(topic_queue_suffix); }

std::string_view topic_of_queue(std::string_view queue) {
  if (!queue.ends_with(topic_queue_suffix)) return {};
  queue.remove_suffix(topic_queue_suffix.size());
  return is_topic_name(queue) ? queue : std::string_view{};
}

std::string arn_scope::topic_arn(std::string_view topic) const {
  return std::string{"arn:aws:sns:"}.append(region).append(":").append(account).append(":").append(topic);
}

std::string arn_scope::subscription_arn(std::string_view topic, const message_id& subscription) const {
  return topic_arn(topic).append(":").append(uuid_of(subscription.high, subscription.low));
}

} // namespace burrow::aws
