// What the senders of all accounts share: the HTTP connections, the budget and the metrics. Thread-safe.
#pragma once

#include "actors/webhooks/budget.hpp"
#include "actors/webhooks/metrics.hpp"
#include "actors/webhooks/sender.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <unordered_map>

namespace burrow::webhooks {

struct client_options {
  std::shared_ptr<const policy> rules;
  std::string ca_file; ///< empty: trust the system's CAs
  std::function<clock_reading()> clock;
  std::shared_ptr<prometheus::Registry> registry;
  budget_limits limits;
  std::string proxy{}; ///< empty: connect directly
};

class client {
 public:
  using account = budget::account;

  /// Errors: unavailable.
  [[nodiscard]] static result<std::shared_ptr<client>> start(client_options options);
  explicit client(client_options options);

  /// `wake` is called on any thread when something is reserved for the account. It must not block or call back.
  [[nodiscard]] account_budget join(account who, std::function<void()> wake);
  void leave(account who);

  /// `done` is called on any thread, unless the client is stopped first.
  void send(sender_effects::request request, std::function<void(attempt_outcome)> done);
  /// Sends one sample to the subscription's URL, outside the budget. `done` is called exactly once, on any thread.
  /// Errors: busy, if too many tests are running; draining.
  void test(queue::subscription_view view, std::function<void(result<queue::delivery_attempt>)> done);
  [[nodiscard]] const policy& rules() const { return *options_.rules; }
  void count(disposition what) { metrics_.count(what); }
  /// Abandons the requests in flight.
  void stop();

 private:
  class running_test;

  /// The mutex must be held.
  void after_budget_change();

  const client_options options_;
  metrics metrics_;
  std::mutex mutex_; ///< guards the next three
  std::multiset<tenant_id> tests_;
  budget budget_;
  std::unordered_map<account, std::function<void()>> wakers_;
  /// The mail relay is exempt from the guard. It has its own pool, so that no webhook can reuse its connections.
  std::unique_ptr<http_pool> pool_, relay_pool_;
};

} // namespace burrow::webhooks
