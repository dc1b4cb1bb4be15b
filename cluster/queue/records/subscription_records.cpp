#include "cluster/queue/records/subscription_records.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/records/times.hpp"

#include <algorithm>
#include <limits>

namespace burrow::queue {
namespace {

// Part of the disk format: never renumber.
enum subscription_flag : std::uint8_t {
  is_confirmed = 1,
  has_post_data = 2,
  has_retry_policy = 4,
  has_attempt = 8,
  has_controls = 16,
  has_recent_attempts = 32,
  has_topic_options = 64,
  has_backoff_retries = 128
};
enum fanout_role : std::uint8_t { role_source = 0, role_webhook = 1, role_forwarder = 2, role_waiting = 3 };
/// Added to the role if the fields of version_webhook_controls follow the others.
constexpr std::uint8_t role_extended = 0x10;
/// Likewise for those of an SNS subscription, which come last.
constexpr std::uint8_t role_sns = 0x20;

/// A value that does not fit is cut. decode_subscription() notices that when it encodes the result again.
template <class Number>
void read_number(byte_reader& in, Number& to) {
  to = static_cast<Number>(in.varint());
}

void write_options(byte_writer& out, const subscription_options& x) {
  for (const auto* text : {&x.url, &x.queue, &x.dead_letter, &x.dialect_options}) out.sized(*text);
  out.varint(x.shard.value);
  out.varint(x.max_attempts);
  out.u8(static_cast<std::uint8_t>(x.format));
  out.varint(x.headers.size());
  for (const auto& [name, value] : x.headers) {
    out.sized(name);
    out.sized(value);
  }
  if (x.post_data) out.sized(*x.post_data);
  if (!x.retry) return;
  const retry_policy& p = *x.retry;
  for (const auto n : {p.no_delay_retries, p.min_delay_retries, p.min_delay_s, p.max_delay_s, p.max_delay_retries})
    out.varint(n);
  out.u8(static_cast<std::uint8_t>(p.backoff));
}

void read_options(byte_reader& in, std::uint8_t flags, subscription_options& x) {
  for (auto* text : {&x.url, &x.queue, &x.dead_letter, &x.dialect_options}) *text = in.sized();
  read_number(in, x.shard.value);
  read_number(in, x.max_attempts);
  x.format = static_cast<delivery_format>(in.u8());
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    const auto name = in.sized();
    x.headers.emplace_back(name, in.sized());
  }
  if ((flags & has_post_data) != 0) x.post_data = std::string(in.sized());
  if ((flags & has_retry_policy) == 0) return;
  retry_policy p;
  for (auto* n : {&p.no_delay_retries, &p.min_delay_retries, &p.min_delay_s, &p.max_delay_s, &p.max_delay_retries})
    read_number(in, *n);
  p.backoff = static_cast<backoff_function>(in.u8());
  x.retry = p;
}

void write_controls(byte_writer& out, const delivery_controls& x) {
  out.varint(x.concurrency);
  out.varint(x.timeout_s);
  out.varint(x.max_backlog);
  out.u8(x.copies_arrivals ? 1 : 0);
  out.u8(x.sends_attributes ? 1 : 0);
  out.sized(x.sealed_headers);
}

void read_controls(byte_reader& in, delivery_controls& x) {
  read_number(in, x.concurrency);
  read_number(in, x.timeout_s);
  x.max_backlog = in.varint();
  x.copies_arrivals = in.u8() != 0;
  x.sends_attributes = in.u8() != 0;
  x.sealed_headers = in.sized();
}

void write_topic_options(byte_writer& out, const topic_options& x) {
  out.sized(x.filter);
  out.u8(static_cast<std::uint8_t>(x.scope));
  out.u8(x.enveloped ? 1 : 0);
  out.varint(x.dead_letter_shard.value);
}

void read_topic_options(byte_reader& in, topic_options& x) {
  x.filter = in.sized();
  x.scope = static_cast<filter_scope>(in.u8());
  x.enveloped = in.u8() != 0;
  read_number(in, x.dead_letter_shard.value);
}

void write_attempt(byte_writer& out, const delivery_attempt& x) {
  out.varint(ms(x.at));
  out.varint(x.status);
  out.sized(x.error);
}

delivery_attempt read_attempt(byte_reader& in) {
  delivery_attempt x;
  x.at = read_instant(in);
  read_number(in, x.status);
  x.error = in.sized();
  return x;
}

void write_recent_attempts(byte_writer& out, const std::vector<delivery_attempt>& recent) {
  out.varint(recent.size());
  for (const auto& x : recent) {
    write_attempt(out, x);
    out.varint(x.duration_ms);
    out.varint(x.number);
    out.sized(x.message);
  }
}

void read_recent_attempts(byte_reader& in, std::vector<delivery_attempt>& recent) {
  for (auto n = std::min<std::uint64_t>(in.varint(), recent_attempts_max); n > 0; --n) {
    delivery_attempt& x = recent.emplace_back(read_attempt(in));
    read_number(in, x.duration_ms);
    read_number(in, x.number);
    x.message = in.sized();
  }
}

bool is_extended(const queue_fanout& x) {
  return x.upkeep != delivery_upkeep{} || x.health != delivery_health{} ||
         std::ranges::any_of(x.subscribers, &subscriber::copies_arrivals);
}

void write_extension(byte_writer& out, const queue_fanout& x) {
  for (const auto& one : x.subscribers) out.u8(one.copies_arrivals ? 1 : 0);
  if (!x.is_delivery) return;
  for (const std::uint64_t n : {x.upkeep.max_backlog, x.upkeep.retry_next.value, x.upkeep.retry_end.value,
                                ms(x.upkeep.due), ms(x.health.since), ms(x.health.last)})
    out.varint(n);
  out.u8(x.health.failures);
  out.u16(x.health.status);
  out.u8(x.health.is_gone ? 1 : 0);
}

bool read_extension(byte_reader& in, queue_fanout& x) {
  for (auto& one : x.subscribers) one.copies_arrivals = in.u8() != 0;
  if (!x.is_delivery) return is_extended(x);
  for (auto* n : {&x.upkeep.max_backlog, &x.upkeep.retry_next.value, &x.upkeep.retry_end.value}) *n = in.varint();
  for (instant* at : {&x.upkeep.due, &x.health.since, &x.health.last}) *at = read_instant(in);
  x.health.failures = in.u8();
  x.health.status = in.u16();
  x.health.is_gone = in.u8() != 0;
  return is_extended(x);
}

bool has_sns_fields(const queue_fanout& x) { return x.is_enveloped || (x.target && x.target->skips_missing); }

void write_sns_fields(byte_writer& out, const queue_fanout& x) {
  out.u8(x.is_enveloped ? 1 : 0);
  if (!x.target) return;
  out.sized(x.target->dead_letter);
  out.varint(x.target->dead_letter_shard.value);
}

bool read_sns_fields(byte_reader& in, queue_fanout& x) {
  const auto enveloped = in.u8();
  x.is_enveloped = enveloped == 1;
  if (!x.target) return x.is_delivery && x.is_enveloped;
  x.target->skips_missing = true;
  x.target->dead_letter = in.sized();
  const auto shard = in.varint();
  x.target->dead_letter_shard = {static_cast<std::uint16_t>(shard)};
  return enveloped <= 1 && shard <= std::numeric_limits<std::uint16_t>::max() &&
         (x.target->dead_letter.empty() || is_name(x.target->dead_letter));
}

bool read_subscription_key(std::string_view key, stored_subscription& x) {
  const auto first = key.find('\0'), last = key.rfind('\0');
  if (!key.starts_with(key::subscription_family) || first == last) return false;
  x.source = {std::string(key.substr(1, first - 1)), std::string(key.substr(first + 1, last - first - 1))};
  x.record.id = key.substr(last + 1);
  return is_name(x.source.tenant) && is_name(x.source.queue) && x.source.queue.size() <= subscribed_name_bytes_max &&
         message_id::parse26(x.record.id).has_value();
}

using subscription_section = tagged_section<>;

} // namespace

namespace key {

std::string subscription(const queue_ref& source, std::string_view id) {
  std::string key(1, subscription_family);
  key.append(source.tenant).push_back('\0');
  key.append(source.queue).push_back('\0');
  return key.append(id);
}
std::string subscription_of(const queue_ref& delivery_queue) {
  const queue_ref source = source_of(delivery_queue);
  return subscription(source, std::string_view(delivery_queue.queue).substr(source.queue.size() + 1));
}
std::string shared_body(const body_ref& body) {
  std::string key(1, shared_body_family);
  byte_writer out(key);
  out.u64(body.index.value);
  out.u32(body.n);
  return key;
}

} // namespace key

std::string deadline_value(const stored_subscription& x) {
  std::string value = key::subscription(x.source, x.record.id);
  value.front() = '\0';
  return value;
}
std::string subscription_key_in(std::string_view deadline_value) {
  return std::string(1, key::subscription_family).append(deadline_value.substr(1));
}

std::string encode(const stored_subscription& x) {
  const subscription& r = x.record;
  const bool has_own_controls = r.options.controls != delivery_controls{};
  const bool has_own_topic_options = r.options.topic != topic_options{};
  const auto backoff_retries = r.options.retry ? r.options.retry->backoff_retries : std::nullopt;
  std::string bytes;
  byte_writer out(bytes);
  subscription_section::write(out, x);
  out.u8(static_cast<std::uint8_t>(
      (r.confirmed ? is_confirmed : 0) | (r.options.post_data ? has_post_data : 0) |
      (r.options.retry ? has_retry_policy : 0) | (r.last_attempt ? has_attempt : 0) |
      (has_own_controls ? has_controls : 0) | (r.recent_attempts.empty() ? 0 : has_recent_attempts) |
      (has_own_topic_options ? has_topic_options : 0) | (backoff_retries ? has_backoff_retries : 0)));
  for (const std::uint64_t n :
       {x.number, std::uint64_t{x.fallback_ttl_s}, ms(r.created), static_cast<std::uint64_t>(r.ttl.count()),
        ms(r.expires), ms(r.previous_secret_expires)})
    out.varint(n);
  out.sized(r.secret);
  out.sized(r.previous_secret);
  write_options(out, r.options);
  if (r.last_attempt) write_attempt(out, *r.last_attempt);
  if (has_own_controls) write_controls(out, r.options.controls);
  if (!r.recent_attempts.empty()) write_recent_attempts(out, r.recent_attempts);
  if (has_own_topic_options) write_topic_options(out, r.options.topic);
  if (backoff_retries) out.varint(*backoff_retries);
  if (x.is_closed) out.u8(1);
  return bytes;
}

std::optional<stored_subscription> decode_subscription(std::string_view key, std::string_view bytes) {
  stored_subscription x;
  subscription& r = x.record;
  if (!read_subscription_key(key, x)) return std::nullopt;
  byte_reader in(bytes);
  if (!subscription_section::read(in, x)) return std::nullopt;
  const auto flags = in.u8();
  r.confirmed = (flags & is_confirmed) != 0;
  x.number = in.varint();
  read_number(in, x.fallback_ttl_s);
  r.created = read_instant(in);
  r.ttl = duration{static_cast<std::int64_t>(in.varint())};
  r.expires = read_instant(in);
  r.previous_secret_expires = read_instant(in);
  r.secret = in.sized();
  r.previous_secret = in.sized();
  read_options(in, flags, r.options);
  if ((flags & has_attempt) != 0) r.last_attempt = read_attempt(in);
  if ((flags & has_controls) != 0) read_controls(in, r.options.controls);
  if ((flags & has_recent_attempts) != 0) read_recent_attempts(in, r.recent_attempts);
  if ((flags & has_topic_options) != 0) read_topic_options(in, r.options.topic);
  if ((flags & has_backoff_retries) != 0 && r.options.retry)
    read_number(in, r.options.retry->backoff_retries.emplace());
  x.is_closed = in.ok() && in.left() > 0 && in.u8() == 1;
  if (!in.done() || !is_valid(r.options) || x.fallback_ttl_s > limits::ttl_s_max || encode(x) != bytes)
    return std::nullopt;
  return x;
}

std::string encode(const shared_body& x) {
  std::string bytes;
  byte_writer out(bytes);
  out.varint(x.holders);
  out.u32(x.body.size);
  out.hash(x.body.hash);
  return bytes;
}

std::optional<shared_body> decode_shared_body(std::string_view key, std::string_view bytes) {
  if (!key.starts_with(key::shared_body_family)) return std::nullopt;
  shared_body x;
  byte_reader name(key.substr(1)), in(bytes);
  x.body.index = {name.u64()};
  x.body.n = name.u32();
  x.holders = in.varint();
  x.body.size = in.u32();
  x.body.hash = in.hash();
  if (!name.done() || !in.done() || x.holders == 0) return std::nullopt;
  return x;
}

void write_fanout(byte_writer& out, const queue_fanout& x) {
  const bool waits = x.target && (x.target->missing_since != no_instant || x.target->retry_at != no_instant);
  const fanout_role role = waits           ? role_waiting
                           : x.target      ? role_forwarder
                           : x.is_delivery ? role_webhook
                                           : role_source;
  const bool extended = is_extended(x);
  out.u8(static_cast<std::uint8_t>(role | (extended ? role_extended : 0) | (has_sns_fields(x) ? role_sns : 0)));
  if (x.target) {
    out.sized(x.target->queue);
    out.varint(x.target->shard.value);
    out.varint(x.target->fallback_ttl_s);
  }
  if (waits)
    for (const instant at : {x.target->missing_since, x.target->last_refused, x.target->retry_at}) out.varint(ms(at));
  if (!x.is_delivery) out.varint(x.subscribers.size());
  for (const auto& one : x.subscribers) {
    out.u64(one.id.high);
    out.u64(one.id.low);
    out.varint(ms(one.expires));
  }
  if (extended) write_extension(out, x);
  if (has_sns_fields(x)) write_sns_fields(out, x);
}

namespace {

bool read_role(byte_reader& in, int role, queue_fanout& x) {
  x.is_delivery = role != role_source;
  if (role == role_forwarder || role == role_waiting) {
    const auto name = in.sized();
    const auto shard = in.varint(), ttl = in.varint();
    x.target = forward_target{std::string(name), {static_cast<std::uint16_t>(shard)}, static_cast<std::uint32_t>(ttl)};
    if (role == role_waiting) {
      for (instant* at : {&x.target->missing_since, &x.target->last_refused, &x.target->retry_at})
        *at = read_instant(in);
      if (x.target->missing_since == no_instant && x.target->retry_at == no_instant) return false;
    }
    return is_name(name) && shard <= std::numeric_limits<std::uint16_t>::max() && ttl <= limits::ttl_s_max;
  }
  if (x.is_delivery) return role == role_webhook;
  const auto count = in.varint();
  if (count == 0 || count > subscriptions_per_topic_max) return false;
  x.subscribers.resize(count);
  for (auto& one : x.subscribers) {
    one.id.high = in.u64();
    one.id.low = in.u64();
    one.expires = read_instant(in);
  }
  return true;
}

} // namespace

bool read_fanout(byte_reader& in, queue_fanout& x) {
  const auto role = in.u8();
  return read_role(in, role & ~(role_extended | role_sns), x) &&
         ((role & role_extended) == 0 || read_extension(in, x)) && ((role & role_sns) == 0 || read_sns_fields(in, x));
}

} // namespace burrow::queue
