// The part of an exchange that runs the operations of the request's dialect.
#include "actors/gateway/api/warning.hpp"
#include "actors/gateway/server/connection/connection.hpp"

#include "actors/gateway/server/connection/merged_operation.hpp"
#include "actors/gateway/server/connection/resubmission.hpp"

#include <utility>

namespace burrow {

void http_exchange::plan_call() {
  if (call_) return;
  call_ = std::make_shared<client_call>();
  request_.is_over_rate = access_.rate().claim_refusal().has_value();
  call_->plan = dialect_->begin(request_);
  route_ = call_->plan.route;
}

void http_exchange::finish_merged(operation_result outcome) {
  answer_ = call_->plan.finish(request_, outcome);
  add_queue_warnings(answer_, outcome);
  hold_answer();
}

io_task<bool> http_exchange::ask_limit() {
  call_ = std::make_shared<client_call>();
  call_->plan = dialect_->ask_body_limit(request_);
  result<std::size_t> most = errc::body_too_large;
  if (call_->plan.operation) {
    const bool there = co_await calls_.carry_out();
    if (!there) co_return false;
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
  for (;;) { // room_.wait() has one deadline for all rounds
    const bool connected = co_await run_request();
    if (connected && is_repeatable_ && missing_bytes_ == 0) hold_answer();
    is_repeatable_ = false;
    const auto bytes = std::exchange(missing_bytes_, 0);
    if (!connected || bytes == 0) co_return connected;
    const bool has_room = co_await room_.wait(access_.payer(*dialect_), bytes);
    if (connection_.is_closed()) co_return false;
    if (has_room) continue;
    refuse_for_room();
    co_return true;
  }
}

io_task<bool> http_exchange::run_request() {
  plan_call();
  if (call_->plan.response) {
    answer_ = std::move(*call_->plan.response);
    call_.reset();
    co_return true;
  }
  if (call_->plan.needs && home_.gate().rehearses()) access_.rehearse_signer(*dialect_, *call_->plan.needs);
  if (!access_.authorize(call_->plan)) {
    refuse_sender();
    co_return true;
  }
  auto& producers = connection_.pipeline().producers();
  if (const auto why = producers.admit(*call_->plan.operation)) {
    producers.note_refusal(*call_->plan.operation, why->type);
    answer_ = dialect_->refuse(request_, *why);
    call_.reset();
    co_return true;
  }
  co_return co_await run_plan();
}

io_task<bool> http_exchange::run_plan() {
  const auto account = access_.payer(*dialect_);
  auto& requested = *call_->plan.operation;
  // Nothing is taken for a client that lets its account's answers lie.
  bool has_room = !requested.want_bodies || room_.may_run(account, requested);
  // The client of a preceding operation must not wait for that outcome.
  is_repeatable_ = !call_->plan.preceding;
  if (!has_room && is_repeatable_) {
    has_room = co_await room_.wait(account, 0);
    if (connection_.is_closed()) co_return false;
  }
  room_.begin_page(account, requested);
  if (call_->plan.preceding) {
    const bool connected = co_await calls_.carry_out_preceding(has_room);
    if (!connected) co_return false;
    if (auto& first = *call_->plan.preceding->outcome; first.failed() != nullptr) {
      answer_ = call_->plan.finish(request_, first);
      call_.reset();
      co_return true;
    }
  }
  if (!has_room) {
    refuse_for_room();
    call_.reset();
    co_return true;
  }
  if (is_mergeable(call_->plan)) connection_.pipeline().gather(requested);
  const bool has_client = co_await calls_.carry_out_all();
  if (!has_client) co_return false; // the outcome may be under way: it is not ours to look at
  connection_.pipeline().distribute(request_, requested, *call_->outcome);
  co_return co_await follow_steps();
}

io_task<bool> http_exchange::follow_steps() {
  const bool node_runs_tasks = home_.shared().options.redrive_part != nullptr;
  for (;;) {
    room_.end_page();
    // The room may have run out meanwhile. The next step must not build a response that could only be thrown away.
    const auto bytes = std::min(expected_response_bytes(*call_->outcome), home_.shared().buffers.bytes_max());
    if (room_.should_give_up(access_.payer(*dialect_), bytes) && give_up_answer(bytes)) co_return true;
    const bool has_only_read = is_read(*call_->plan.operation);
    const bool continues = prepare_resubmission(call_->plan, *call_->outcome, node_runs_tasks) ||
                           call_->plan.resume(request_, *call_->outcome);
    if (!continues) break;
    is_repeatable_ = is_repeatable_ && has_only_read;
    auto following = std::make_shared<client_call>();
    following->plan = std::move(call_->plan);
    call_ = std::move(following);
    if (call_->plan.delay > duration{0}) {
      const bool has_stayed = co_await calls_.wait_for_delay();
      if (!has_stayed) co_return false;
    }
    if (!access_.authorize(call_->plan)) {
      refuse_sender();
      co_return true;
    }
    room_.begin_page(access_.payer(*dialect_), *call_->plan.operation);
    const bool connected = co_await calls_.carry_out_all();
    if (!connected) co_return false;
  }
  answer_ = std::move(*call_->plan.response);
  add_queue_warnings(answer_, *call_->outcome);
  if (const auto& preceding = call_->plan.preceding) add_queue_warnings(answer_, *preceding->outcome);
  if (!call_->plan.next_events) std::vector<shared_bytes>{}.swap(call_->outcome->bodies); // they are in the response
  co_return true;
}

} // namespace burrow
