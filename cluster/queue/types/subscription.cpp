#include "cluster/queue/types/subscription.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/queue/types/machine_limits.hpp"

#include <algorithm>

namespace burrow::queue {

static_assert(subscribed_name_bytes_max + 1 + subscription_id_bytes == limits::name_bytes_max);
static_assert(atomic_messages_max == limits::entry_messages_max - limits::entry_due_max);

namespace {

std::uint64_t source_checksum(std::string_view source) { return hash_of("subscription", source).low >> 32U; }

bool are_valid(const delivery_controls& controls) {
  constexpr std::size_t seal_bytes_max = 256; // the nonce, the tag and the lengths
  return controls.concurrency >= 1 && controls.concurrency <= webhook_concurrency_max && controls.timeout_s >= 1 &&
         controls.timeout_s <= webhook_timeout_s_max && controls.max_backlog <= subscription_backlog_max &&
         controls.sealed_headers.size() <= webhook_headers_bytes_max + seal_bytes_max;
}

bool has_valid_topic_options(const subscription_options& options) {
  const topic_options& topic = options.topic;
  const bool uses_sns_options = topic.enveloped || (options.retry && options.retry->backoff_retries);
  // Apply cannot evaluate a filter for a message that arrives from another queue.
  return topic.filter.size() <= filter_bytes_max && topic.scope <= filter_scope::body &&
         (!uses_sns_options || options.format == delivery_format::sns) &&
         !(options.needs_topic() && options.controls.copies_arrivals);
}

} // namespace

queue_ref source_of(const queue_ref& delivery_queue) {
  const std::string& name = delivery_queue.queue;
  BURROW_ASSERT(name.size() > 1 + subscription_id_bytes);
  return {delivery_queue.tenant, name.substr(0, name.size() - 1 - subscription_id_bytes)};
}

bool looks_like_delivery_queue(std::string_view name) {
  if (name.size() <= 1 + subscription_id_bytes) return false;
  const auto suffix = name.substr(name.size() - 1 - subscription_id_bytes);
  return suffix.front() == '@' && message_id::parse26(suffix.substr(1)).has_value();
}

bool may_be_delivery_queue(std::string_view name) {
  // A subscription's id has the microseconds of its creation in place of a shard.
  return looks_like_delivery_queue(name) &&
         message_id::parse26(name.substr(name.size() - subscription_id_bytes)).value().shard().value < 1000;
}

std::uint64_t subscription_id_seed(std::string_view source, const subscription_options& options) {
  // Bit 31 is clear, so counting up does not reach the checksum.
  return source_checksum(source) << 32U | hash_of(options.url, options.queue).low >> 33U;
}

bool is_reserved_for_delivery(std::string_view name) {
  if (!looks_like_delivery_queue(name)) return false;
  const std::size_t id_at = name.size() - subscription_id_bytes;
  return message_id::parse26(name.substr(id_at)).value().low >> 32U == source_checksum(name.substr(0, id_at - 1));
}

bool is_valid(const subscription_options& options) {
  std::size_t header_bytes = 0;
  for (const auto& [name, value] : options.headers) header_bytes += name.size() + value.size();
  const bool is_sns = options.format == delivery_format::sns;
  const bool has_one_target =
      options.url.empty() ? is_name(options.queue) && (options.dead_letter.empty() || is_sns) : options.queue.empty();
  if (!options.dead_letter.empty() && !is_name(options.dead_letter)) return false;
  return has_one_target && options.url.size() <= webhook_url_bytes_max && options.max_attempts >= 1 &&
         options.max_attempts <= limits::dead_letter_claims_max && options.format <= delivery_format::sns &&
         options.headers.size() <= webhook_headers_max && header_bytes <= webhook_headers_bytes_max &&
         (!options.post_data || options.post_data->size() <= webhook_post_data_bytes_max) &&
         (!options.retry || options.retry->backoff <= backoff_function::exponential) &&
         options.dialect_options.size() <= dialect_options_bytes_max && are_valid(options.controls) &&
         has_valid_topic_options(options);
}

bool has_valid_controls(const subscribe& command) {
  const auto fits = [](const delivery_attempt& attempt) {
    return attempt.error.size() <= attempt_error_bytes_max && attempt.message.size() <= subscription_id_bytes;
  };
  const std::uint32_t period_s = command.rate_period_s.value_or(1);
  return (!command.attempt || fits(*command.attempt)) && command.attempts.size() <= recent_attempts_max &&
         std::ranges::all_of(command.attempts, fits) && command.rate.value_or(0) <= webhook_rate_max && period_s >= 1 &&
         period_s <= webhook_rate_period_s_max &&
         command.resealed_previous_secret.value_or("").size() <= webhook_secret_bytes_max;
}

void add_recent_attempt(std::vector<delivery_attempt>& recent, delivery_attempt attempt) {
  recent.push_back(std::move(attempt));
  if (recent.size() <= recent_attempts_max) return;
  const auto deliveries = static_cast<std::size_t>(std::ranges::count_if(recent, &delivery_attempt::is_delivered));
  recent.erase(deliveries > recent_attempts_max / 2 ? std::ranges::find_if(recent, &delivery_attempt::is_delivered)
                                                    : recent.begin());
}

} // namespace burrow::queue
