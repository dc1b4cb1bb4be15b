// Subscriptions.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write_options(proto::subscription_options& out, const queue::subscription_options& in) {
  out.set_url(in.url);
  out.set_queue(in.queue);
  out.set_dead_letter(in.dead_letter);
  out.set_shard(in.shard.value);
  out.set_max_attempts(in.max_attempts);
  out.set_format(static_cast<std::uint32_t>(in.format));
  for (const auto& [name, value] : in.headers) {
    auto& header = *out.add_headers();
    header.set_name(name);
    header.set_value(value);
  }
  if (in.post_data) out.set_post_data(*in.post_data);
  out.set_dialect_options(in.dialect_options);
  const auto& controls = in.controls;
  if (controls.concurrency != queue::webhook_concurrency_default) out.set_concurrency(controls.concurrency);
  if (controls.timeout_s != queue::webhook_timeout_s_default) out.set_timeout_s(controls.timeout_s);
  out.set_max_backlog(controls.max_backlog);
  out.set_copies_arrivals(controls.copies_arrivals);
  out.set_sends_attributes(controls.sends_attributes);
  out.set_sealed_headers(controls.sealed_headers);
  if (!in.topic.filter.empty()) out.set_filter(in.topic.filter);
  out.set_filter_scope(static_cast<std::uint32_t>(in.topic.scope));
  out.set_enveloped(in.topic.enveloped);
  out.set_dead_letter_shard(in.topic.dead_letter_shard.value);
  if (!in.retry) return;
  auto& retry = *out.mutable_retry();
  retry.set_no_delay_retries(in.retry->no_delay_retries);
  retry.set_min_delay_retries(in.retry->min_delay_retries);
  retry.set_min_delay_s(in.retry->min_delay_s);
  retry.set_max_delay_s(in.retry->max_delay_s);
  retry.set_max_delay_retries(in.retry->max_delay_retries);
  retry.set_backoff(static_cast<std::uint32_t>(in.retry->backoff));
  if (in.retry->backoff_retries) retry.set_backoff_retries(*in.retry->backoff_retries);
}

queue::subscription_options read_options(reader& r, const proto::subscription_options& in) {
  queue::subscription_options out;
  out.url = in.url();
  out.queue = in.queue();
  out.dead_letter = in.dead_letter();
  out.shard = {r.narrow<std::uint16_t>(in.shard())};
  out.max_attempts = r.narrow<std::uint16_t>(in.max_attempts());
  out.format = r.one_of(in.format(), queue::delivery_format::sns);
  for (const auto& header : in.headers()) out.headers.emplace_back(header.name(), header.value());
  if (in.has_post_data()) out.post_data = in.post_data();
  out.dialect_options = in.dialect_options();
  auto& controls = out.controls;
  if (in.concurrency() != 0) controls.concurrency = r.narrow<std::uint16_t>(in.concurrency());
  if (in.timeout_s() != 0) controls.timeout_s = r.narrow<std::uint16_t>(in.timeout_s());
  controls.max_backlog = in.max_backlog();
  controls.copies_arrivals = in.copies_arrivals();
  controls.sends_attributes = in.sends_attributes();
  controls.sealed_headers = in.sealed_headers();
  out.topic.filter = in.filter();
  out.topic.scope = r.one_of(in.filter_scope(), queue::filter_scope::body);
  out.topic.enveloped = in.enveloped();
  out.topic.dead_letter_shard = {r.narrow<std::uint16_t>(in.dead_letter_shard())};
  if (!in.has_retry()) return out;
  const auto& retry = in.retry();
  out.retry =
      queue::retry_policy{retry.no_delay_retries(),  retry.min_delay_retries(),
                          retry.min_delay_s(),       retry.max_delay_s(),
                          retry.max_delay_retries(), r.one_of(retry.backoff(), queue::backoff_function::exponential)};
  if (retry.has_backoff_retries()) out.retry->backoff_retries = retry.backoff_retries();
  return out;
}

void write_attempt(proto::delivery_attempt& out, const queue::delivery_attempt& in) {
  out.set_at_ms(in.at.ms);
  out.set_status(in.status);
  out.set_error(in.error);
  out.set_duration_ms(in.duration_ms);
  out.set_number(in.number);
  out.set_message(in.message);
}

queue::delivery_attempt read_attempt(reader& r, const proto::delivery_attempt& in) {
  return {{in.at_ms()}, r.narrow<std::uint16_t>(in.status()), in.error(), in.duration_ms(), in.number(), in.message()};
}

void write(proto::subscription_view& out, const queue::subscription_view& in) {
  const queue::subscription& record = in.record;
  out.set_tenant(in.source.tenant);
  out.set_source(in.source.queue);
  out.set_id(record.id);
  if (record.options != queue::subscription_options{}) write_options(*out.mutable_options(), record.options);
  out.set_created_ms(record.created.ms);
  out.set_ttl_ms(static_cast<std::uint64_t>(record.ttl.count()));
  out.set_expires_ms(record.expires.ms);
  out.set_confirmed(record.confirmed);
  out.set_secret(record.secret);
  out.set_previous_secret(record.previous_secret);
  out.set_previous_secret_expires_ms(record.previous_secret_expires.ms);
  if (record.last_attempt) write_attempt(*out.mutable_last_attempt(), *record.last_attempt);
  out.set_revision(in.revision);
  out.set_paused(in.paused);
  out.set_ordered(in.ordered);
  out.set_visible(in.visible);
  out.set_delayed(in.delayed);
  out.set_claimed(in.claimed);
  for (const auto& attempt : record.recent_attempts) write_attempt(*out.add_recent_attempts(), attempt);
  out.set_rate(in.rate);
  if (in.rate_period_s != 1) out.set_rate_period_s(in.rate_period_s);
  if (in.health != queue::delivery_health{}) write(*out.mutable_health(), in.health);
}

queue::subscription_view read(reader& r, const proto::subscription_view& in) {
  queue::subscription_view out;
  queue::subscription& record = out.record;
  out.source = {in.tenant(), in.source()};
  record.id = in.id();
  if (in.has_options()) record.options = read_options(r, in.options());
  record.created = {in.created_ms()};
  record.ttl = r.time(in.ttl_ms());
  record.expires = {in.expires_ms()};
  record.confirmed = in.confirmed();
  record.secret = in.secret();
  record.previous_secret = in.previous_secret();
  record.previous_secret_expires = {in.previous_secret_expires_ms()};
  if (in.has_last_attempt()) record.last_attempt = read_attempt(r, in.last_attempt());
  out.revision = in.revision();
  out.paused = in.paused();
  out.ordered = in.ordered();
  out.visible = in.visible();
  out.delayed = in.delayed();
  out.claimed = in.claimed();
  for (const auto& attempt : in.recent_attempts()) record.recent_attempts.push_back(read_attempt(r, attempt));
  out.rate = in.rate();
  if (in.rate_period_s() != 0) out.rate_period_s = in.rate_period_s();
  if (in.has_health()) out.health = read(r, in.health());
  const bool names_fit = in.tenant().size() <= limits::name_bytes_max && in.source().size() <= limits::name_bytes_max &&
                         in.id().size() <= queue::subscription_id_bytes;
  if (!names_fit || (in.has_options() && !queue::is_valid(record.options))) r.ok = false;
  return out;
}

} // namespace

void write(proto::delivery_health& out, const queue::delivery_health& in) {
  out.set_since_ms(in.since.ms);
  out.set_last_ms(in.last.ms);
  out.set_failures(in.failures);
  out.set_status(in.status);
  out.set_is_gone(in.is_gone);
}

queue::delivery_health read(reader& r, const proto::delivery_health& in) {
  return {{in.since_ms()},
          {in.last_ms()},
          r.narrow<std::uint8_t>(in.failures()),
          r.narrow<std::uint16_t>(in.status()),
          in.is_gone()};
}

void write(proto::command& out, const queue::subscribe& in) {
  auto& c = *out.mutable_subscribe();
  write(c, in);
  if (in.fallback != queue::defaults{}) write(*c.mutable_fallback(), in.fallback);
}

void write(proto::subscribe& out, const queue::subscribe& in) {
  out.set_action(static_cast<std::uint32_t>(in.action));
  out.set_id(in.id);
  if (in.options) write_options(*out.mutable_options(), *in.options);
  if (in.ttl) out.set_ttl_ms(static_cast<std::uint64_t>(in.ttl->count()));
  if (in.paused) out.set_paused(*in.paused);
  if (in.confirmed) out.set_confirmed(*in.confirmed);
  if (in.secret) out.set_secret(*in.secret);
  out.set_secret_overlap_ms(static_cast<std::uint64_t>(in.secret_overlap.count()));
  if (in.attempt) write_attempt(*out.mutable_attempt(), *in.attempt);
  out.set_if_revision(in.if_revision);
  out.set_subscriptions_max(in.subscriptions_max);
  for (const auto& attempt : in.attempts) write_attempt(*out.add_attempts(), attempt);
  if (in.rate) out.set_rate(*in.rate);
  if (in.rate_period_s) out.set_rate_period_s(*in.rate_period_s);
  out.set_retries(in.retries);
  if (in.resealed_previous_secret) out.set_resealed_previous_secret(*in.resealed_previous_secret);
}

queue::action read_subscribe(reader& r, const proto::subscribe& in) {
  queue::subscribe out = read(r, in);
  out.fallback = read(r, in.fallback());
  return out;
}

queue::subscribe read(reader& r, const proto::subscribe& in) {
  queue::subscribe out;
  out.action = r.one_of(in.action(), queue::subscribe_action::erase_all);
  out.id = in.id();
  if (in.has_options()) out.options = read_options(r, in.options());
  if (in.has_ttl_ms()) out.ttl = r.time(in.ttl_ms());
  if (in.has_paused()) out.paused = in.paused();
  if (in.has_confirmed()) out.confirmed = in.confirmed();
  if (in.has_secret()) out.secret = in.secret();
  out.secret_overlap = r.time(in.secret_overlap_ms());
  if (in.has_attempt()) out.attempt = read_attempt(r, in.attempt());
  out.if_revision = in.if_revision();
  out.subscriptions_max = in.subscriptions_max();
  for (const auto& attempt : in.attempts()) out.attempts.push_back(read_attempt(r, attempt));
  if (in.has_rate()) out.rate = in.rate();
  if (in.has_rate_period_s()) out.rate_period_s = in.rate_period_s();
  out.retries = in.retries();
  if (in.has_resealed_previous_secret()) out.resealed_previous_secret = in.resealed_previous_secret();
  return out;
}

void write(proto::reply& out, const queue::subscription_reply& in) {
  auto& m = *out.mutable_subscription();
  m.set_problem(code(in.problem));
  if (in.item) write(*m.mutable_item(), *in.item);
}

queue::subscription_reply read(reader& r, const proto::subscription_reply& in) {
  queue::subscription_reply out{read_code(r, in.problem())};
  if (in.has_item()) out.item = read(r, in.item());
  return out;
}

void write(proto::query& out, const queue::list_subscriptions& in) { out.mutable_list_subscriptions()->set_id(in.id); }

void write(proto::query& out, const queue::list_shard_subscriptions& in) {
  auto& q = *out.mutable_list_shard_subscriptions();
  q.set_after_tenant(in.after_source.tenant);
  q.set_after_source(in.after_source.queue);
  q.set_after_id(in.after_id);
}

queue::list_shard_subscriptions read(reader& r, const proto::list_shard_subscriptions& in) {
  return {{name(r, in.after_tenant()), name(r, in.after_source())}, name(r, in.after_id())};
}

void write(proto::answer& out, const queue::subscriptions_answer& in) {
  auto& m = *out.mutable_subscriptions();
  for (const auto& item : in.items) write(*m.add_items(), item);
  m.set_more(in.more);
  m.set_now_ms(in.now.ms);
  m.set_topic_revision(in.topic_revision);
}

queue::subscriptions_answer read(reader& r, const proto::subscriptions_answer& in) {
  queue::subscriptions_answer out{{}, in.more(), {in.now_ms()}, in.topic_revision()};
  bounded(r, in.items_size(), queue::subscriptions_per_topic_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  return out;
}

} // namespace burrow::codec
