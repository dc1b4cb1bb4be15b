// The part of an exchange that runs the operations of the request's dialect.
#include "actors/gateway/server/connection/connection.hpp"

#include "actors/gateway/access/queue_rights.hpp"
#include "actors/gateway/router/dispatcher.hpp"
#include "actors/gateway/server/connection/merged_operation.hpp"
#include "cluster/base/limits.hpp"

#include <utility>

namespace burrow {
namespace {

/// Serves `get_settings` from the cache, if the plan allows it. Returns false on a miss.
bool serve_cached_settings(const recent_settings& cache, call& pending) {
  const auto& what = *pending.made.what;
  if (!pending.made.options.allow_cached_settings || !std::holds_alternative<queue::get_settings>(what.what))
    return false;
  const auto known = cache.find(what.queue, std::chrono::steady_clock::now());
  if (!known) return false;
  pending.outcome = std::make_shared<operation_result>();
  pending.outcome->what = *known;
  return true;
}

void note_settings(recent_settings& cache, const call& done) {
  const auto& what = *done.made.what;
  if (std::holds_alternative<queue::configure>(what.what)) cache.forget(what.queue);
  const auto* read = std::get_if<queue::settings_answer>(&done.outcome->what);
  if (read == nullptr) return;
  // Any read corrects a cached copy.
  const auto now = std::chrono::steady_clock::now();
  if (done.made.options.allow_cached_settings || cache.find(what.queue, now)) cache.keep(what.queue, *read, now);
}

void note_taker(recent_takers& takers, const call& done, const identity::credential* key, const http_request& request) {
  const auto* const took = std::get_if<queue::take_reply>(&done.outcome->what);
  const auto* const asked = std::get_if<queue::take>(&done.made.what->what);
  if (took == nullptr || asked == nullptr || took->items.empty()) return;
  if (asked->action == queue::take_action::change) return;
  recent_takers::held claim{};
  if (asked->action == queue::take_action::claim) claim = {took->items.front().claim, took->items.front().hidden_until};
  const auto who = key != nullptr ? std::string_view(key->id) : std::string_view{};
  takers.note(done.made.what->queue, {who, request.client, claim, took->count, request.received});
}

/// For a plan that the node runs, because no queue can do it alone. `owner` stays alive until the node is done.
void submit_to_node(io_thread& home, const std::shared_ptr<connection>& owner, const call_ptr& waiting) {
  const auto done = [&home, owner, waiting](operation_result outcome) {
    net::post(home.io(), [owner, waiting, outcome = std::move(outcome)]() mutable {
      if (!waiting->resume) return; // the connection was closed meanwhile
      waiting->outcome = std::make_shared<operation_result>(std::move(outcome));
      std::exchange(waiting->resume, nullptr)->go();
    });
  };
  home.shared().options.redrive_part(waiting->made.what, waiting->made.part, done);
}

/// Marks a call as wanted while the coroutine waits for another one. Without it, its claim would be undone.
struct keep_outcome final : resumer {
  void go() override {}
};

} // namespace

void http_exchange::plan_call() {
  if (call_) return;
  call_ = std::make_shared<call>();
  call_->made = dialect_->begin(request_);
  route_ = call_->made.route;
}

std::size_t http_exchange::merge_ahead(operation& first) {
  if (dialect_->is_signed(request_) || foreign_page_problem() || !is_for_dialect()) return 0;
  accept_request();
  plan_call();
  auto& made = call_->made;
  if (!is_mergeable(made) || !can_merge(first, *made.what) || !access_.authorize(made)) return 0;
  const auto items = item_count(*made.what);
  merge_into(first, *made.what);
  return items;
}

void http_exchange::finish_merged(operation_result outcome) {
  answer_ = dialect_->finish(request_, call_->made, outcome);
  hold_answer();
}

io_task<bool> http_exchange::ask_limit() {
  call_ = std::make_shared<call>();
  call_->made = dialect_->ask_body_limit(request_);
  result<std::size_t> most = errc::body_too_large;
  if (call_->made.what) {
    connection_.enter(connection::phase::busy);
    co_await suspend([this](std::unique_ptr<resumer> resume) {
      call_->resume = std::move(resume);
      home_.submit(call_);
    });
    if (gone_) co_return false;
    most = dialect_->body_limit_by(*call_->outcome);
  }
  call_.reset();
  connection_.set_deadline(connection::phase::body, limits::http_body_pause_max);
  if (!most) {
    co_await refuse(problem_of(most.code()));
    co_return false;
  }
  parser_->allow(*most);
  co_return true;
}

io_task<bool> http_exchange::ask_dialect() {
  while (access_.hash_some()) {
    co_await suspend([this](std::unique_ptr<resumer> resume) { home_.yield(std::move(resume)); });
    if (connection_.is_closed()) co_return false;
  }
  bool verified = access_.verify_signature();
  if (access_.is_pending()) {
    verified = co_await access_.finish_signature();
    if (connection_.is_closed()) co_return false;
  }
  if (!verified) {
    refuse_sender();
    co_return true;
  }
  plan_call();
  if (call_->made.answer) {
    answer_ = std::move(*call_->made.answer);
    call_.reset();
    co_return true;
  }
  if (call_->made.needs && home_.gate().rehearses()) access_.rehearse_signer(*dialect_, *call_->made.needs);
  if (!access_.authorize(call_->made)) {
    refuse_sender();
    co_return true;
  }
  co_return co_await run_plan();
}

io_task<bool> http_exchange::run_plan() {
  auto& buffers = home_.shared().buffers;
  const auto account = access_.payer(*dialect_);
  auto& what = *call_->made.what;
  // Nothing is taken for a client that lets its account's answers lie.
  const bool has_room = !what.want_bodies || !buffers.is_full(account);
  bool runs = has_room;
  if (call_->made.preceding)
    runs = co_await run_preceding(has_room);
  else if (!has_room)
    refuse_for_room(call_->made);
  if (!runs) {
    call_.reset();
    co_return !gone_;
  }
  std::optional<removal_share> removal;
  if (auto* take = std::get_if<queue::take>(&what.what);
      take != nullptr && what.want_bodies && take->action == queue::take_action::remove) {
    removal.emplace(buffers, account);
    const auto most = removal->bytes_max();
    take->bytes_max = take->bytes_max == 0 ? most : std::min<std::uint64_t>(take->bytes_max, most);
  }
  if (is_mergeable(call_->made)) connection_.pipeline().gather(what);
  bool there = co_await carry_out_all();
  if (there) connection_.pipeline().distribute(*call_->outcome);
  if (there) there = co_await go_on();
  if (!there) co_return false; // the outcome may be under way: it is not ours to look at
  if (!call_) co_return true;
  // Many may have been under way when the room ran out: no answer is made that could only be thrown away.
  if (call_->made.what->want_bodies && buffers.is_full(account) && give_up_answer()) co_return true;
  answer_ = dialect_->finish(request_, call_->made, *call_->outcome);
  if (!call_->made.streams) std::vector<shared_bytes>{}.swap(call_->outcome->bodies); // they are in the answer
  co_return true;
}

io_task<bool> http_exchange::run_preceding(bool has_room) {
  preceding_ = std::make_shared<call>();
  preceding_->made.what = std::move(call_->made.preceding);
  connection_.enter(connection::phase::busy);
  // Both go to the dispatcher in one message, and from there into one log entry.
  co_await suspend([this, has_room](std::unique_ptr<resumer> resume) {
    preceding_->resume = std::move(resume);
    home_.submit(preceding_);
    if (!has_room) return;
    call_->resume = std::make_unique<keep_outcome>();
    home_.submit(call_);
  });
  const auto done = std::exchange(preceding_, nullptr);
  if (gone_) co_return false;
  call_->made.preceding_outcome = done->outcome;
  if (done->outcome->failed() != nullptr) {
    withdraw_call();
    answer_ = dialect_->finish(request_, call_->made, *done->outcome);
    co_return false;
  }
  if (!has_room) refuse_for_room(call_->made);
  submitted_ = has_room;
  co_return has_room;
}

io_task<bool> http_exchange::go_on() {
  while (dialect_->goes_on(request_, call_->made, *call_->outcome)) {
    auto following = std::make_shared<call>();
    following->made = std::move(call_->made);
    call_ = std::move(following);
    if (!access_.authorize(call_->made)) {
      refuse_sender();
      co_return true;
    }
    const bool there = co_await carry_out_all();
    if (!there) co_return false;
  }
  co_return true;
}

io_task<bool> http_exchange::carry_out_all() {
  const auto* const key = access_.credential();
  const bool ranged = key != nullptr && !key->queues.empty() && reads_whole_account(*call_->made.what);
  bool there = false;
  if (ranged)
    there = co_await list_in_ranges();
  else
    there = co_await carry_out();
  co_return there;
}

io_task<bool> http_exchange::list_in_ranges() {
  const auto asked = std::move(call_);
  const auto all = read_in_ranges(access_.credential()->queues, asked->made);
  for (auto part = all->next(); part; part = all->next()) {
    call_ = std::make_shared<call>();
    call_->made.what = std::move(part);
    const bool there = co_await carry_out();
    if (!there) co_return false;
    if (!all->take(*call_->outcome)) break;
  }
  call_ = asked;
  call_->outcome = std::make_shared<operation_result>(all->result());
  co_return true;
}

io_task<bool> http_exchange::carry_out() {
  if (serve_cached_settings(home_.shared().known_settings, *call_)) co_return true;
  connection_.enter(connection::phase::busy);
  const bool submitted = std::exchange(submitted_, false);
  if (!submitted || is_waiting()) {
    co_await suspend([this, submitted](std::unique_ptr<resumer> resume) {
      call_->resume = std::move(resume);
      if (call_->made.part) return submit_to_node(home_, connection_.shared_from_this(), call_);
      if (call_->made.what->wait.count() > 0) connection_.watch_client(call_);
      if (!submitted) home_.submit(call_);
    });
  }
  connection_.stop_watching();
  report_operation(home_.shared().options.audited, request_, access_.credential(), *call_->made.what,
                   gone_ ? nullptr : call_->outcome.get());
  if (gone_) co_return false;
  // The sweep may not have noticed yet that a waiter's key was revoked. What a DELETE removed cannot be put back, so
  // it is still delivered.
  const auto& what = *call_->made.what;
  const auto* const key = access_.credential();
  const bool revoked = what.wait.count() > 0 && key != nullptr && !home_.gate().is_still_good(*key);
  if (revoked && (is_claim(what) || is_read(what))) {
    if (is_claim(what)) home_.unclaim(std::exchange(call_, nullptr));
    connection_.close();
    co_return false;
  }
  note_settings(home_.shared().known_settings, *call_);
  if (const auto& takers = home_.shared().options.takers) note_taker(*takers, *call_, key, request_);
  access_.filter_outcome(*call_->outcome);
  co_return true;
}

bool http_exchange::is_revoked_long_poll() const {
  return is_waiting() && call_->made.what && call_->made.what->wait.count() > 0 && access_.is_revoked();
}

std::unique_ptr<resumer> http_exchange::withdraw_call() {
  if (call_->made.what->client) call_->made.what->client->gone = true;
  if (call_->resume)
    home_.withdraw(call_);
  else
    home_.unclaim(call_);
  return std::move(call_->resume);
}

void http_exchange::client_gone() {
  keep_ = false;
  gone_ = true;
  auto waiting = withdraw_call();
  if (preceding_) waiting = std::move(preceding_->resume); // that operation is not withdrawn
  waiting->go();
}

void http_exchange::dispatcher_lost() {
  if (!is_waiting()) return;
  const auto lost = preceding_ ? preceding_ : call_;
  lost->outcome = std::make_shared<operation_result>();
  std::exchange(lost->resume, nullptr)->go();
}

} // namespace burrow
