#include "cluster/queue/records/subscription_records.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/times.hpp"

#include <limits>

namespace burrow::queue {
namespace {

// Part of the disk format: never renumber.
enum subscription_flag : std::uint8_t { is_confirmed = 1, has_post_data = 2, has_retry_policy = 4, has_attempt = 8 };
enum fanout_role : std::uint8_t { role_source = 0, role_webhook = 1, role_forwarder = 2, role_waiting = 3 };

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

bool read_subscription_key(std::string_view key, stored_subscription& x) {
  const auto first = key.find('\0'), last = key.rfind('\0');
  if (!key.starts_with(key::subscription_family) || first == last) return false;
  x.source = {std::string(key.substr(1, first - 1)), std::string(key.substr(first + 1, last - first - 1))};
  x.record.id = key.substr(last + 1);
  return is_name(x.source.tenant) && is_name(x.source.queue) && x.source.queue.size() <= subscribed_name_bytes_max &&
         message_id::parse26(x.record.id).has_value();
}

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
  std::string bytes;
  byte_writer out(bytes);
  out.u8(static_cast<std::uint8_t>((r.confirmed ? is_confirmed : 0) | (r.options.post_data ? has_post_data : 0) |
                                   (r.options.retry ? has_retry_policy : 0) | (r.last_attempt ? has_attempt : 0)));
  for (const std::uint64_t n :
       {x.number, std::uint64_t{x.fallback_ttl_s}, ms(r.created), static_cast<std::uint64_t>(r.ttl.count()),
        ms(r.expires), ms(r.previous_secret_expires)})
    out.varint(n);
  out.sized(r.secret);
  out.sized(r.previous_secret);
  write_options(out, r.options);
  if (!r.last_attempt) return bytes;
  out.varint(ms(r.last_attempt->at));
  out.varint(r.last_attempt->status);
  out.sized(r.last_attempt->error);
  return bytes;
}

std::optional<stored_subscription> decode_subscription(std::string_view key, std::string_view bytes) {
  stored_subscription x;
  subscription& r = x.record;
  if (!read_subscription_key(key, x)) return std::nullopt;
  byte_reader in(bytes);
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
  if ((flags & has_attempt) != 0) {
    delivery_attempt attempt;
    attempt.at = read_instant(in);
    read_number(in, attempt.status);
    attempt.error = in.sized();
    r.last_attempt = std::move(attempt);
  }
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
  const bool waits = x.target && x.target->missing_since != no_instant;
  out.u8(waits ? role_waiting : x.target ? role_forwarder : x.is_delivery ? role_webhook : role_source);
  if (x.target) {
    out.sized(x.target->queue);
    out.varint(x.target->shard.value);
    out.varint(x.target->fallback_ttl_s);
  }
  if (waits)
    for (const instant at : {x.target->missing_since, x.target->last_refused, x.target->retry_at}) out.varint(ms(at));
  if (x.is_delivery) return;
  out.varint(x.subscribers.size());
  for (const auto& one : x.subscribers) {
    out.u64(one.id.high);
    out.u64(one.id.low);
    out.varint(ms(one.expires));
  }
}

bool read_fanout(byte_reader& in, queue_fanout& x) {
  const auto role = in.u8();
  x.is_delivery = role != role_source;
  if (role == role_forwarder || role == role_waiting) {
    const auto name = in.sized();
    const auto shard = in.varint(), ttl = in.varint();
    x.target = forward_target{std::string(name), {static_cast<std::uint16_t>(shard)}, static_cast<std::uint32_t>(ttl)};
    if (role == role_waiting) {
      for (instant* at : {&x.target->missing_since, &x.target->last_refused, &x.target->retry_at})
        *at = read_instant(in);
      if (x.target->missing_since == no_instant) return false;
    }
    return is_name(name) && shard <= std::numeric_limits<std::uint16_t>::max() && ttl <= limits::ttl_s_max;
  }
  if (x.is_delivery) return role == role_webhook;
  const auto count = in.varint();
  if (count == 0 || count > subscriptions_per_queue_max) return false;
  x.subscribers.resize(count);
  for (auto& one : x.subscribers) {
    one.id.high = in.u64();
    one.id.low = in.u64();
    one.expires = read_instant(in);
  }
  return true;
}

} // namespace burrow::queue
