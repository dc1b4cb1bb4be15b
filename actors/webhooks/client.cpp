#include "actors/webhooks/client.hpp"

#include <chrono>
#include <random>

namespace burrow::webhooks {
namespace {

constexpr std::size_t tests_per_account_max = 4, tests_per_node_max = 64;
/// The client of a test is waiting for its response.
constexpr duration test_timeout_max{20'000};

} // namespace

/// Reports to its caller even if the pool drops the request.
class client::running_test {
 public:
  running_test(client& owner, tenant_id tenant, std::function<void(result<queue::delivery_attempt>)> done)
      : owner_(owner)
      , tenant_(std::move(tenant))
      , done_(std::move(done)) {}
  running_test(const running_test&) = delete;
  running_test& operator=(const running_test&) = delete;
  ~running_test() {
    if (done_) done_(errc::draining);
  }

  void finish(queue::delivery_attempt attempt) {
    {
      const std::lock_guard lock{owner_.mutex_};
      owner_.tests_.erase(owner_.tests_.find(tenant_));
    }
    std::exchange(done_, nullptr)(std::move(attempt));
  }

 private:
  client& owner_;
  const tenant_id tenant_;
  std::function<void(result<queue::delivery_attempt>)> done_;
};

client::client(client_options options)
    : options_(std::move(options))
    , metrics_(options_.registry)
    , budget_(options_.limits) {}

result<std::shared_ptr<client>> client::start(client_options options) {
  auto out = std::make_shared<client>(std::move(options));
  const auto rules = out->options_.rules;
  http_pool_options pool{.ca_file = out->options_.ca_file,
                         .idle_connections_max = out->options_.limits[resource::slots].per_node,
                         .response_bytes_max = std::size_t{64} * 1024,
                         .truncates_body = true};
  if (!rules->mail_url().empty()) {
    auto relay = http_pool::start(pool);
    if (!relay) return relay.error();
    out->relay_pool_ = std::move(*relay);
  }
  pool.check_address = [rules](std::string_view text, std::uint16_t port) -> result<void> {
    const auto address = parse_ip_address(text);
    if (!address) return error{errc::invalid_parameter, "The URL's host has no IP address."};
    return rules->check_address(*address, port);
  };
  pool.proxy = out->options_.proxy;
  auto guarded = http_pool::start(std::move(pool));
  if (!guarded) return guarded.error();
  out->pool_ = std::move(*guarded);
  return out;
}

account_budget client::join(account who, std::function<void()> wake) {
  {
    const std::lock_guard lock{mutex_};
    wakers_.emplace(who, std::move(wake));
  }
  const auto acquire = [this, who](resource kind, std::size_t amount) {
    const std::lock_guard lock{mutex_};
    const bool is_acquired = budget_.acquire(who, kind, amount);
    after_budget_change();
    return is_acquired;
  };
  const auto release = [this, who](resource kind, std::size_t amount) {
    const std::lock_guard lock{mutex_};
    budget_.release(who, kind, amount);
    after_budget_change();
  };
  const auto withdraw = [this, who](resource kind) {
    const std::lock_guard lock{mutex_};
    budget_.withdraw(who, kind);
    after_budget_change();
  };
  return {acquire, release, withdraw, options_.limits};
}

void client::leave(account who) {
  const std::lock_guard lock{mutex_};
  wakers_.erase(who);
  budget_.remove(who);
  after_budget_change();
}

void client::after_budget_change() {
  metrics_.set_reserved_bytes(budget_.held(resource::small_bodies) + budget_.held(resource::large_bodies));
  for (const auto who : budget_.take_woken())
    if (const auto found = wakers_.find(who); found != wakers_.end()) found->second();
}

void client::send(sender_effects::request request, std::function<void(attempt_outcome)> done) {
  if (!request.http) return done(outcome_of(request.http.error(), options_.clock().wall));
  metrics_.begin_request();
  const auto began = std::chrono::steady_clock::now();
  auto& pool = request.to_relay ? *relay_pool_ : *pool_;
  pool.send(std::move(*request.http), [this, began, done = std::move(done)](result<outbound_response> response) {
    auto outcome = outcome_of(response, options_.clock().wall);
    const auto elapsed = std::chrono::steady_clock::now() - began;
    outcome.elapsed = std::chrono::round<duration>(elapsed);
    metrics_.end_request(outcome.kind, std::chrono::duration<double>(elapsed).count());
    done(std::move(outcome));
  });
}

void client::test(queue::subscription_view view, std::function<void(result<queue::delivery_attempt>)> done) {
  const auto to = destination_of(std::move(view), {}, rules());
  const tenant_id& tenant = to->view.source.tenant;
  const instant now = options_.clock().wall;
  if (!to->problem.empty()) return done(queue::delivery_attempt{.at = now, .error = to->problem});
  std::unique_lock lock{mutex_};
  const bool has_room = tests_.size() < tests_per_node_max && tests_.count(tenant) < tests_per_account_max;
  if (has_room) tests_.insert(tenant);
  lock.unlock();
  if (!has_room) return done(error{errc::busy, "Too many tests of webhooks are running. Retry when they have ended."});
  const auto id = message_id::make(now.ms, {}, std::random_device{}());
  auto request = sample_request(*to, id, now);
  if (request) request->timeout = std::min(request->timeout, test_timeout_max);
  const auto running = std::make_shared<running_test>(*this, tenant, std::move(done));
  send({0, std::move(request), to->mail.has_value()}, [running, id](const attempt_outcome& outcome) {
    running->finish({outcome.ended, outcome.status, outcome.error, static_cast<std::uint32_t>(outcome.elapsed.count()),
                     1, id.text26()});
  });
}

void client::stop() {
  pool_->stop();
  if (relay_pool_) relay_pool_->stop();
}

} // namespace burrow::webhooks
