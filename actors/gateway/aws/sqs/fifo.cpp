#include "actors/gateway/aws/sqs/fifo.hpp"

#include "actors/text/hex.hpp"
#include "actors/gateway/api/http.hpp"
#include "actors/gateway/aws/sqs/queue_values.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <array>
#include <openssl/evp.h>

namespace burrow::sqs {
namespace {

constexpr std::size_t id_bytes_max = limits::dedupe_id_bytes_max;
constexpr std::uint64_t attempts_max = 100'000;

/// The first value is the default.
struct fifo_row {
  std::string_view name;
  std::array<std::string_view, 2> values;
};
constexpr std::array fifo_rows = {
    fifo_row{"FifoQueue", {"true", "true"}},
    fifo_row{"ContentBasedDeduplication", {"false", "true"}},
    fifo_row{"DeduplicationScope", {"queue", "messageGroup"}},
    fifo_row{"FifoThroughputLimit", {"perQueue", "perMessageGroupId"}},
};

refusal wrong_value(std::string_view name, std::string_view why) {
  return {fault::invalid_attribute_value,
          "Invalid value for the parameter " + std::string{name} + ". Reason: " + std::string{why}};
}

bool goes_by_content(const queue::settings& of) { return flag_in(of, "ContentBasedDeduplication") == "true"; }

refusal not_allowed(std::string_view name) {
  return {fault::invalid_parameter,
          std::string{name} + " can only include alphanumeric and punctuation characters. 1 to 128 in length."};
}

} // namespace

bool is_fifo_attribute(std::string_view name) {
  return std::ranges::find(fifo_rows, name, &fifo_row::name) != fifo_rows.end();
}

std::string flag_in(const queue::settings& of, std::string_view attribute) {
  if (of.rules.grouping() != queue::group_mode::fifo) return {};
  if (auto value = stored_value(of, attribute); !value.empty()) return value;
  return std::string{std::ranges::find(fifo_rows, attribute, &fifo_row::name)->values[0]};
}

std::optional<refusal> set_fifo_attribute(std::string_view name, std::string_view text, std::string_view queue,
                                          queue::settings_change& out) {
  if (!is_fifo(queue) && name == "FifoQueue" && equal_ignoring_case(text, "false")) return std::nullopt;
  if (!is_fifo(queue)) return refusal{fault::invalid_attribute_name, "Unknown Attribute " + std::string{name} + "."};
  const auto& values = std::ranges::find(fifo_rows, name, &fifo_row::name)->values;
  const auto value =
      std::ranges::find_if(values, [&](std::string_view v) { return v == text || equal_ignoring_case(text, v); });
  if (value == values.end())
    return wrong_value(name, "Must be " + std::string{values[0]} +
                                 (values[0] == values[1] ? "." : " or " + std::string{values[1]} + "."));
  if (name != "FifoQueue") {
    out.values.labels[stored_name(name)] = *value;
    return std::nullopt;
  }
  out.named |= bit_of(queue::setting::groups);
  out.values.rules.groups = queue::group_mode::fifo;
  return std::nullopt;
}

std::optional<refusal> check_deduplication_scope(const queue::settings& now, const queue::settings_change& by) {
  const auto next = after_change(now, by);
  if (flag_in(next, "DeduplicationScope") != "queue") return std::nullopt;
  if (next.rules.partitions.value_or(1) > 1)
    return wrong_value("DeduplicationScope", "A queue with several partitions requires messageGroup.");
  if (flag_in(next, "FifoThroughputLimit") != "perMessageGroupId") return std::nullopt;
  return wrong_value("FifoThroughputLimit", "perMessageGroupId requires the DeduplicationScope messageGroup.");
}

bool is_fifo_id(std::string_view text) {
  return !text.empty() && text.size() <= id_bytes_max &&
         std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7F; });
}

std::optional<refusal> check_fifo(const input& given, const queue::settings& of) {
  for (const auto& one : given.entries) {
    if (one.group.empty())
      return refusal{fault::missing_parameter, "The request must contain the parameter MessageGroupId."};
    if (one.deduplication.empty() && !goes_by_content(of))
      return refusal{fault::invalid_parameter, "The queue should either have ContentBasedDeduplication enabled or "
                                               "MessageDeduplicationId provided explicitly"};
  }
  return std::nullopt;
}

std::optional<refusal> set_group_and_id(const entry& from, const queue::settings& of, queue::insert_item& to) {
  if (!is_fifo_id(from.group)) return not_allowed("MessageGroupId");
  if (!from.deduplication.empty() && !is_fifo_id(from.deduplication)) return not_allowed("MessageDeduplicationId");
  if (from.delay.value_or(0) > 0)
    return refusal{fault::invalid_parameter, "Value " + std::to_string(*from.delay) +
                                                 " for parameter DelaySeconds is invalid. Reason: The request include "
                                                 "parameter that is not valid for this queue type."};
  to.hide.reset(); // 0 is as if not given
  to.attributes.producer = from.deduplication.empty() ? content_id(from.body) : from.deduplication;
  to.once = flag_in(of, "DeduplicationScope") == "messageGroup" ? queue::once_in::group : queue::once_in::queue;
  return std::nullopt;
}

void set_attempt(std::string_view id, queue::take& to) {
  to.idempotency_key = "attempt ";
  to.idempotency_key += id; // no key that a client names has a blank
  to.attempt = true;
  to.bounds = {remembered_for, attempts_max, 0};
}

std::string content_id(std::string_view body) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> sum{};
  unsigned size = 0;
  BURROW_ASSERT(EVP_Digest(body.data(), body.size(), sum.data(), &size, EVP_sha256(), nullptr) == 1);
  std::string out;
  append_hex(out, std::span{sum.data(), size});
  return out;
}

} // namespace burrow::sqs
