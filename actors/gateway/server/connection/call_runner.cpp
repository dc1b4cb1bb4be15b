#include "actors/gateway/server/connection/call_runner.hpp"

#include "actors/gateway/access/queue_rights.hpp"
#include "actors/gateway/api/audited_operation.hpp"
#include "actors/dispatch/dispatcher.hpp"
#include "actors/gateway/server/connection/connection.hpp"

#include <boost/asio/redirect_error.hpp>

#include <utility>

namespace burrow {
namespace {

/// Serves `get_settings` from the cache, if the plan allows it. Returns false on a miss.
bool serve_cached_settings(const recent_settings& cache, client_call& pending) {
  const auto& requested = *pending.plan.operation;
  if (!pending.plan.options.allow_cached_settings || !std::holds_alternative<queue::get_settings>(requested.what))
    return false;
  const auto known = cache.find(requested.queue, std::chrono::steady_clock::now());
  if (!known) return false;
  pending.outcome = std::make_shared<operation_result>();
  pending.outcome->what = *known;
  return true;
}

void note_settings(recent_settings& cache, const client_call& done, recent_settings::time began) {
  const auto& requested = *done.plan.operation;
  if (std::holds_alternative<queue::configure>(requested.what))
    cache.forget(requested.queue, std::chrono::steady_clock::now());
  const auto* read = std::get_if<queue::settings_answer>(&done.outcome->what);
  if (read == nullptr) return;
  // Any read corrects a cached copy.
  if (done.plan.options.allow_cached_settings || cache.find(requested.queue, began))
    cache.keep(requested.queue, *read, began);
}

void note_taker(recent_takers& takers, const client_call& done, const identity::credential* key,
                const http_request& request) {
  const auto* const took = std::get_if<queue::take_reply>(&done.outcome->what);
  const auto* const asked = std::get_if<queue::take>(&done.plan.operation->what);
  if (took == nullptr || asked == nullptr) return;
  if (took->items.empty() && took->count == 0 && asked->worker.empty()) return;
  if (asked->action == queue::take_action::change) return;
  recent_takers::held claim{};
  // A take in steps over several partitions has only a count.
  if (asked->action == queue::take_action::claim && !took->items.empty())
    claim = {took->items.front().claim, took->items.front().hidden_until, done.outcome->shard_of(0)};
  const auto who = key != nullptr ? std::string_view(key->id) : std::string_view{};
  takers.note(done.plan.operation->queue, {who, request.client, claim, took->count, request.received, asked->worker});
}

void meter_messages(traffic_meter& meter, const client_call& done) {
  const auto& outcome = *done.outcome;
  if (const auto* const inserted = std::get_if<queue::insert_reply>(&outcome.what)) {
    if (inserted->replayed || inserted->problem != errc::ok) return;
    for (const auto& item : inserted->items)
      if (item.status == queue::insert_status::created || item.status == queue::insert_status::replaced)
        meter.add(traffic_kind::messages_in, 1);
  } else if (done.plan.operation->want_bodies) {
    meter.add(traffic_kind::messages_out, outcome.bodies.size());
  }
}

/// For a plan that the node runs, because no queue can do it alone. `owner` stays alive until the node is done.
void submit_to_node(io_thread& home, const std::shared_ptr<connection>& owner, const client_call_ptr& waiting) {
  // The last copy of `done` can end on any thread, but a connection must be destroyed on its own.
  const std::shared_ptr<void> held(
      nullptr, [&home, kept = owner](void* /*unused*/) mutable { net::post(home.io(), [last = std::move(kept)] {}); });
  const auto done = [&home, held, waiting](operation_result outcome) {
    net::post(home.io(), [held, waiting, outcome = std::move(outcome)]() mutable {
      if (!waiting->resume) return; // the connection was closed meanwhile
      waiting->outcome = std::make_shared<operation_result>(std::move(outcome));
      std::exchange(waiting->resume, nullptr)->go();
    });
  };
  const auto& options = home.shared().options;
  if (waiting->plan.node_work) return waiting->plan.node_work(done);
  if (!waiting->plan.tested_webhook) return options.redrive_part(waiting->plan.operation, waiting->plan.redrive, done);
  if (options.test_webhook) return options.test_webhook(*waiting->plan.tested_webhook, done);
  operation_result refusal;
  refusal.what = error{errc::unavailable};
  done(std::move(refusal));
}

/// Marks a call as wanted while the coroutine waits for another one. Without it, its claim would be undone.
struct keep_outcome final : resumer {
  void go() override {}
};

} // namespace

io_task<bool> call_runner::carry_out_preceding(bool with_call) {
  preceding_ = std::make_shared<client_call>();
  preceding_->plan.operation = call_->plan.preceding->operation;
  connection_.enter(connection::phase::busy);
  // Both go to the dispatcher in one message, and from there into one log entry.
  co_await suspend([this, with_call](std::unique_ptr<resumer> resume) {
    preceding_->resume = std::move(resume);
    home_.submit(preceding_);
    if (!with_call) return;
    call_->resume = std::make_unique<keep_outcome>();
    home_.submit(call_);
  });
  const auto done = std::exchange(preceding_, nullptr);
  if (gone_) co_return false;
  call_->plan.preceding->outcome = done->outcome;
  submitted_ = with_call && done->outcome->failed() == nullptr;
  if (with_call && !submitted_) withdraw_call();
  co_return true;
}

io_task<bool> call_runner::wait_for_delay() {
  connection_.enter(connection::phase::busy);
  boost::system::error_code ignored;
  steady_timer timer{home_.io(), call_->plan.delay};
  co_await timer.async_wait(net::redirect_error(use_io_task, ignored));
  if (!connection_.is_closed() && connection_.is_established() && !access_.is_revoked()) co_return true;
  call_.reset();
  connection_.close();
  co_return false;
}

io_task<bool> call_runner::carry_out_all() {
  const auto* const key = access_.credential();
  const bool ranged = key != nullptr && !key->queues.empty() && reads_whole_account(*call_->plan.operation);
  bool there = false;
  if (ranged)
    there = co_await list_in_ranges();
  else
    there = co_await carry_out();
  co_return there;
}

io_task<bool> call_runner::list_in_ranges() {
  const auto asked = std::move(call_);
  const auto all = read_in_ranges(access_.listed_patterns(), asked->plan);
  for (auto part = all->next(); part; part = all->next()) {
    call_ = std::make_shared<client_call>();
    call_->plan.operation = std::move(part);
    const bool there = co_await carry_out();
    if (!there) co_return false;
    if (!all->take(*call_->outcome)) break;
  }
  call_ = asked;
  call_->outcome = std::make_shared<operation_result>(all->result());
  co_return true;
}

io_task<bool> call_runner::carry_out() {
  if (serve_cached_settings(home_.shared().known_settings, *call_)) co_return true;
  const auto began = std::chrono::steady_clock::now();
  connection_.enter(connection::phase::busy);
  const bool submitted = std::exchange(submitted_, false);
  if (!submitted || is_waiting()) {
    co_await suspend([this, submitted](std::unique_ptr<resumer> resume) {
      call_->resume = std::move(resume);
      if (call_->plan.redrive || call_->plan.tested_webhook || call_->plan.node_work)
        return submit_to_node(home_, connection_.shared_from_this(), call_);
      if (call_->plan.operation->wait.count() > 0) connection_.watch_client(call_);
      if (!submitted) home_.submit(call_);
    });
  }
  connection_.stop_watching();
  // A redrive that the node has only planned is reported when the queue has it.
  if (gone_ || !call_->plan.redrive || !call_->plan.redrive->planned)
    report_operation(home_.shared().options.audited, request_, access_.credential(), *call_->plan.operation,
                     gone_ ? nullptr : call_->outcome.get());
  if (gone_) co_return false;
  // The sweep may not have noticed yet that a waiter's key was revoked. What a DELETE removed cannot be put back, so
  // it is still delivered.
  const auto& requested = *call_->plan.operation;
  const auto* const key = access_.credential();
  const bool revoked = requested.wait.count() > 0 && key != nullptr && !home_.gate().is_still_good(*key);
  if (revoked && (is_claim(requested) || is_read(requested))) {
    if (is_claim(requested)) home_.unclaim(std::exchange(call_, nullptr));
    connection_.close();
    co_return false;
  }
  note_settings(home_.shared().known_settings, *call_, began);
  if (const auto& takers = home_.shared().options.takers) note_taker(*takers, *call_, key, request_);
  meter_messages(traffic_, *call_);
  access_.filter_outcome(*call_->outcome);
  co_return true;
}

void call_runner::charge_traffic(const dialect& spoken, int status, std::uint64_t requests, std::size_t bytes_in,
                                 std::size_t bytes_out) {
  const auto& table = home_.shared().options.traffic;
  if (!table) return;
  traffic_.add(traffic_kind::requests, requests);
  traffic_.add(traffic_kind::bytes_in, bytes_in);
  traffic_.add(traffic_kind::bytes_out, bytes_out);
  if (status >= 300) traffic_.forget(traffic_kind::messages_out);
  using proof = traffic_meter::proof;
  if (access_.is_refused() || status >= 500)
    traffic_.charge(*table, {}, proof::none);
  else if (home_.gate().is_on())
    traffic_.charge(*table, request_.tenant, proof::credential);
  else
    traffic_.charge(*table, spoken.account_of(request_), status < 400 ? proof::success : proof::none);
}

bool call_runner::is_revoked_long_poll() const {
  return is_waiting() && call_->plan.operation && call_->plan.operation->wait.count() > 0 && access_.is_revoked();
}

bool call_runner::abandon_long_poll() {
  const bool long_poll = call_ && is_claim(*call_->plan.operation) && call_->plan.operation->wait.count() > 0;
  if (!long_poll || connection_.is_established()) return false;
  home_.unclaim(std::exchange(call_, nullptr));
  return true;
}

std::unique_ptr<resumer> call_runner::withdraw_call() {
  if (call_->plan.operation->client) call_->plan.operation->client->gone = true;
  if (call_->resume)
    home_.withdraw(call_);
  else
    home_.unclaim(call_);
  return std::move(call_->resume);
}

void call_runner::client_gone() {
  gone_ = true;
  auto waiting = withdraw_call();
  if (preceding_) waiting = std::move(preceding_->resume); // that operation is not withdrawn
  waiting->go();
}

void call_runner::dispatcher_lost() {
  if (!is_waiting()) return;
  const auto lost = preceding_ ? preceding_ : call_;
  lost->outcome = std::make_shared<operation_result>();
  std::exchange(lost->resume, nullptr)->go();
}

} // namespace burrow
