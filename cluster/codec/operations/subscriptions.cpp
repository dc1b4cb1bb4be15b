// Subscriptions.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write_options(proto::subscription_options& out, const queue::subscription_options& in) {
  const auto& [url, queue, dead_letter, shard, max_attempts, format, headers, post_data, retry, dialect_options,
               controls, topic] = in;
  out.set_url(url);
  out.set_queue(queue);
  out.set_dead_letter(dead_letter);
  out.set_shard(shard.value);
  out.set_max_attempts(max_attempts);
  out.set_format(static_cast<std::uint32_t>(format));
  write_pairs(*out.mutable_headers(), headers);
  if (post_data) out.set_post_data(*post_data);
  out.set_dialect_options(dialect_options);
  const auto& [concurrency, timeout_s, max_backlog, copies_arrivals, sends_attributes, sealed_headers] = controls;
  if (concurrency != queue::webhook_concurrency_default) out.set_concurrency(concurrency);
  if (timeout_s != queue::webhook_timeout_s_default) out.set_timeout_s(timeout_s);
  out.set_max_backlog(max_backlog);
  out.set_copies_arrivals(copies_arrivals);
  out.set_sends_attributes(sends_attributes);
  out.set_sealed_headers(sealed_headers);
  const auto& [filter, scope, enveloped, dead_letter_shard] = topic;
  if (!filter.empty()) out.set_filter(filter);
  out.set_filter_scope(static_cast<std::uint32_t>(scope));
  out.set_enveloped(enveloped);
  out.set_dead_letter_shard(dead_letter_shard.value);
  if (!retry) return;
  const auto& [no_delay_retries, min_delay_retries, min_delay_s, max_delay_s, max_delay_retries, backoff,
               backoff_retries] = *retry;
  auto& policy = *out.mutable_retry();
  policy.set_no_delay_retries(no_delay_retries);
  policy.set_min_delay_retries(min_delay_retries);
  policy.set_min_delay_s(min_delay_s);
  policy.set_max_delay_s(max_delay_s);
  policy.set_max_delay_retries(max_delay_retries);
  policy.set_backoff(static_cast<std::uint32_t>(backoff));
  if (backoff_retries) policy.set_backoff_retries(*backoff_retries);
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
  const auto& [at, status, error_text, duration_ms, number, message] = in;
  out.set_at_ms(at.ms);
  out.set_status(status);
  out.set_error(error_text);
  out.set_duration_ms(duration_ms);
  out.set_number(number);
  out.set_message(message);
}

queue::delivery_attempt read_attempt(reader& r, const proto::delivery_attempt& in) {
  return {{in.at_ms()}, r.narrow<std::uint16_t>(in.status()), in.error(), in.duration_ms(), in.number(), in.message()};
}

void write(proto::subscription_view& out, const queue::subscription_view& in) {
  const auto& [source, record, revision, paused, ordered, visible, delayed, claimed, rate, rate_period_s, health] = in;
  out.set_tenant(source.tenant);
  out.set_source(source.queue);
  const auto& [id, options, created, ttl, expires, confirmed, secret, previous_secret, previous_secret_expires,
               last_attempt, recent_attempts] = record;
  out.set_id(id);
  if (options != queue::subscription_options{}) write_options(*out.mutable_options(), options);
  out.set_created_ms(created.ms);
  out.set_ttl_ms(ms(ttl));
  out.set_expires_ms(expires.ms);
  out.set_confirmed(confirmed);
  out.set_secret(secret);
  out.set_previous_secret(previous_secret);
  out.set_previous_secret_expires_ms(previous_secret_expires.ms);
  if (last_attempt) write_attempt(*out.mutable_last_attempt(), *last_attempt);
  out.set_revision(revision);
  out.set_paused(paused);
  out.set_ordered(ordered);
  out.set_visible(visible);
  out.set_delayed(delayed);
  out.set_claimed(claimed);
  for (const auto& attempt : recent_attempts) write_attempt(*out.add_recent_attempts(), attempt);
  out.set_rate(rate);
  if (rate_period_s != 1) out.set_rate_period_s(rate_period_s);
  if (health != queue::delivery_health{}) write(*out.mutable_health(), health);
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
  const auto& [since, last, failures, status, is_gone] = in;
  out.set_since_ms(since.ms);
  out.set_last_ms(last.ms);
  out.set_failures(failures);
  out.set_status(status);
  out.set_is_gone(is_gone);
}

queue::delivery_health read(reader& r, const proto::delivery_health& in) {
  return {{in.since_ms()},
          {in.last_ms()},
          r.narrow<std::uint8_t>(in.failures()),
          r.narrow<std::uint16_t>(in.status()),
          in.is_gone()};
}

void write(proto::command& out, const queue::subscribe& in) {
  const auto& [action, id, options, ttl, paused, confirmed, secret, secret_overlap, attempt, if_revision, fallback,
               subscriptions_max, attempts, rate, rate_period_s, retries, resealed_previous_secret] = in;
  auto& encoded = *out.mutable_subscribe();
  encoded.set_action(static_cast<std::uint32_t>(action));
  encoded.set_id(id);
  if (options) write_options(*encoded.mutable_options(), *options);
  if (ttl) encoded.set_ttl_ms(static_cast<std::uint64_t>(ttl->count()));
  if (paused) encoded.set_paused(*paused);
  if (confirmed) encoded.set_confirmed(*confirmed);
  if (secret) encoded.set_secret(*secret);
  encoded.set_secret_overlap_ms(ms(secret_overlap));
  if (attempt) write_attempt(*encoded.mutable_attempt(), *attempt);
  encoded.set_if_revision(if_revision);
  encoded.set_subscriptions_max(subscriptions_max);
  for (const auto& recent : attempts) write_attempt(*encoded.add_attempts(), recent);
  if (rate) encoded.set_rate(*rate);
  if (rate_period_s) encoded.set_rate_period_s(*rate_period_s);
  encoded.set_retries(retries);
  if (resealed_previous_secret) encoded.set_resealed_previous_secret(*resealed_previous_secret);
  if (fallback != queue::defaults{}) write(*encoded.mutable_fallback(), fallback);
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
  out.fallback = read(r, in.fallback());
  return out;
}

void write(proto::reply& out, const queue::subscription_reply& in) {
  const auto& [problem, item] = in;
  auto& encoded = *out.mutable_subscription();
  encoded.set_problem(write_code(problem));
  if (item) write(*encoded.mutable_item(), *item);
}

queue::subscription_reply read(reader& r, const proto::subscription_reply& in) {
  queue::subscription_reply out{read_code(r, in.problem())};
  if (in.has_item()) out.item = read(r, in.item());
  return out;
}

void write(proto::query& out, const queue::list_subscriptions& in) {
  const auto& [id] = in;
  out.mutable_list_subscriptions()->set_id(id);
}

queue::list_subscriptions read(reader& r, const proto::list_subscriptions& in) { return {read_name(r, in.id())}; }

void write(proto::query& out, const queue::list_shard_subscriptions& in) {
  const auto& [after_source, after_id] = in;
  auto& encoded = *out.mutable_list_shard_subscriptions();
  encoded.set_after_tenant(after_source.tenant);
  encoded.set_after_source(after_source.queue);
  encoded.set_after_id(after_id);
}

queue::list_shard_subscriptions read(reader& r, const proto::list_shard_subscriptions& in) {
  return {{read_name(r, in.after_tenant()), read_name(r, in.after_source())}, read_name(r, in.after_id())};
}

void write(proto::answer& out, const queue::subscriptions_answer& in) {
  const auto& [items, more, now, topic_revision] = in;
  auto& encoded = *out.mutable_subscriptions();
  for (const auto& item : items) write(*encoded.add_items(), item);
  encoded.set_more(more);
  encoded.set_now_ms(now.ms);
  encoded.set_topic_revision(topic_revision);
}

queue::subscriptions_answer read(reader& r, const proto::subscriptions_answer& in) {
  queue::subscriptions_answer out{{}, in.more(), {in.now_ms()}, in.topic_revision()};
  bounded(r, in.items_size(), queue::subscriptions_per_topic_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  return out;
}

} // namespace burrow::codec
