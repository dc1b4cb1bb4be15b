#include "actors/gateway/access/keystone/authenticator.hpp"

#include "actors/gateway/access/gate.hpp"
#include "actors/gateway/api/dialect.hpp"

#include <algorithm>

namespace burrow::keystone {
namespace {

outcome backlog_failure() {
  return {identity::refusal::keystone, nullptr,
          "Too many credentials are waiting for validation by Keystone on this node. Retry later."};
}

} // namespace

authenticator::authenticator(options with, authenticator_parts parts)
    : options_(std::move(with))
    , parts_(std::move(parts))
    , metrics_(parts_.registry)
    , client_(options_, parts_.password, *parts_.pool, metrics_)
    , projects_(options_, client_, parts_.password, *parts_.pool, metrics_)
    , validator_(options_, client_, projects_, *parts_.pool, *parts_.identities, parts_.tenants)
    , cache_(cache_limits{.fresh = options_.cache, .stale = options_.stale}) {
  parts_.pool->post([this] { client_.probe(); });
}

check_result authenticator::check_token(std::string_view token, const cache_key& hash, std::string_view source) {
  const auto advice = consult_cache(hash);
  job next{.key = hash};
  if (advice.next != cache::action::none) next.token = token;
  return follow(advice, std::move(next), source);
}

check_result authenticator::check_signature(request_signature& signature, const http_request& request) {
  using identity::refusal;
  job next{.key = hash_of_secret("ec2 " + signature.key)}; // no token contains a space
  auto advice = consult_cache(next.key);
  if (const auto granted = advice.known.granted) {
    signature.check(request, granted->ec2_secret, granted);
    next.is_shared = std::exchange(signature.why, refusal::none) == refusal::none;
    // The secret may have changed in Keystone, but a fresh copy decides alone.
    if (!next.is_shared) advice = {{refusal::token}, advice.is_stale ? cache::action::wait : cache::action::none};
  } else {
    next.is_shared = false;
  }
  if (advice.next != cache::action::none) {
    next.candidates = signature.candidates(request);
    std::erase_if(next.candidates, [](const signed_parts& one) { return !can_verify(one); });
    if (next.candidates.empty()) return {advice.next == cache::action::wait ? outcome{refusal::token} : advice.known};
    // Keystone rejects a presigned URL after 15 minutes. That must not decide for other requests.
    if (next.candidates.front().parameters.contains("X-Amz-Expires")) {
      next.is_shared = false;
      if (advice.next == cache::action::refresh) advice.next = cache::action::none;
    }
  }
  return follow(advice, std::move(next), request.client);
}

check_result authenticator::check_project(const std::string& id, std::string_view source) {
  const auto key = hash_of_secret("project " + id);
  return follow(consult_cache(key), {.key = key, .project = id}, source);
}

void authenticator::read_project(const std::string& id, const project_reader::completion& done) const {
  parts_.pool->post([this, id, done] { validator_.read_project(id, done); });
}

service_health authenticator::health() const {
  auto out = client_.health();
  out.projects_denied = projects_.is_denied();
  return out;
}

cache::advice authenticator::consult_cache(const cache_key& key) {
  const auto now = parts_.clock();
  std::unique_lock lock{mutex_};
  auto advice = cache_.find(key, now.steady, now.wall);
  lock.unlock();
  const auto* const member = advice.known.granted ? advice.known.granted->member.get() : nullptr;
  const auto has_tenant = [&](const identity::table& all) {
    const auto tenant = all.tenant_of(member->tenant);
    return tenant && !tenant->deleted;
  };
  if (member == nullptr || parts_.identities->read(has_tenant)) return advice;
  // The tenant was deleted. The next validation creates another one, with a new number.
  lock.lock();
  cache_.forget(key);
  return {};
}

check_result authenticator::follow(const cache::advice& advice, job next, std::string_view source) {
  auto pending = advice.next == cache::action::none ? nullptr : enqueue(std::move(next), source);
  if (advice.next != cache::action::wait) {
    metrics_.count_check(advice.is_stale ? cache_result::stale : cache_result::hit);
    return {advice.known};
  }
  metrics_.count_check(pending ? cache_result::miss : cache_result::overflow);
  // A full queue does not show that Keystone is down. Otherwise a client could keep a revoked token valid by filling
  // it.
  return pending ? check_result{advice.known, std::move(pending)} : check_result{backlog_failure()};
}

std::shared_ptr<validation> authenticator::enqueue(job next, std::string_view source) {
  const auto key = next.key;
  const bool is_shared = next.is_shared;
  next.queued_at = parts_.clock().steady;
  const std::lock_guard lock{mutex_};
  if (const auto found = shared_.find(key); is_shared && found != shared_.end()) return found->second;
  auto pending = next.pending = std::make_shared<validation>();
  if (!queue_.push(source, std::move(next))) return nullptr;
  if (is_shared) shared_.emplace(key, pending);
  parts_.pool->post([this] { start_queued(); });
  return pending;
}

void authenticator::start_queued() {
  while (running_ < running_max) {
    std::unique_lock lock{mutex_};
    const auto next = queue_.pop();
    lock.unlock();
    if (!next) return;
    const auto now = parts_.clock();
    if (now.steady - next->queued_at < queue_time_max) {
      start(*next);
      continue;
    }
    // A client can cause this delay with invalid tokens. While Keystone responds, it must not extend an old grant.
    const bool is_up = health().is == service_health::state::ok;
    if (next->is_shared && is_up) {
      lock.lock();
      if (cache_.find(next->key, now.steady, now.wall).is_stale) cache_.forget(next->key);
      lock.unlock();
    }
    finish(*next, is_up ? backlog_failure() : outcome{});
  }
}

void authenticator::start(const job& next) {
  ++running_;
  const auto free_slot = [this, pending = next.pending] {
    pending->note_keystone_finished();
    --running_;
    parts_.pool->post([this] { start_queued(); });
  };
  const validator::callbacks to{free_slot, [this, next](outcome validated) { finish(next, std::move(validated)); }};
  if (!next.project.empty())
    validator_.validate_project(next.project, to);
  else if (next.candidates.empty())
    validator_.validate_token(next.token, to);
  else
    validator_.validate_signature(next.candidates, to);
}

void authenticator::finish(const job& done, outcome validated) {
  std::unique_lock lock{mutex_};
  if (done.is_shared) shared_.erase(done.key);
  auto for_waiters = record(done, std::move(validated));
  metrics_.set_cache_entries(cache_.size());
  lock.unlock();
  done.pending->finish(std::move(for_waiters));
}

outcome authenticator::record(const job& done, outcome validated) {
  const bool has_secret = validated.granted && !validated.granted->ec2_secret.empty();
  const bool is_token = done.candidates.empty();
  // The client's own request may have caused a failure, so it extends the grant only if Keystone is down.
  if (!is_token && validated.is_failure() && (!done.is_shared || health().is == service_health::state::ok))
    return validated;
  if (is_token || has_secret || validated.is_failure() || validated.why == identity::refusal::unknown) {
    // An operator is admitted even if the tenant of their project could not be created. The next request retries that.
    const bool lacks_tenant = validated.granted && validated.granted->manager && !validated.granted->member &&
                              options_.roles.role_for({"admin"});
    const auto age = lacks_tenant ? options_.cache * 4 / 5 : duration{0};
    return cache_.record(done.key, std::move(validated), parts_.clock().steady - age);
  }
  // Anything else describes only this signature. Anyone can send a wrong one, so that must not affect the cached
  // secret.
  if (done.is_shared || validated.granted) cache_.forget(done.key);
  return validated;
}

} // namespace burrow::keystone
