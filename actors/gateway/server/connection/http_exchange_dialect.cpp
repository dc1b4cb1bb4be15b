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
  call_->planned = dialect_->begin(request_);
  route_ = call_->planned.route;
}

void http_exchange::finish_merged(operation_result outcome) {
  answer_ = dialect_->finish(request_, call_->planned, outcome);
  add_queue_warnings(answer_, outcome);
  hold_answer();
}

io_task<bool> http_exchange::ask_limit() {
  call_ = std::make_shared<client_call>();
  call_->planned = dialect_->ask_body_limit(request_);
  result<std::size_t> most = errc::body_too_large;
  if (call_->planned.what) {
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
  plan_call();
  if (call_->planned.answer) {
    answer_ = std::move(*call_->planned.answer);
    call_.reset();
    co_return true;
  }
  if (call_->planned.needs && home_.gate().rehearses()) access_.rehearse_signer(*dialect_, *call_->planned.needs);
  if (!access_.authorize(call_->planned)) {
    refuse_sender();
    co_return true;
  }
  auto& producers = connection_.pipeline().producers();
  if (const auto why = producers.admit(*call_->planned.what)) {
    producers.note_refusal(*call_->planned.what, why->type);
    answer_ = dialect_->refuse(request_, *why);
    call_.reset();
    co_return true;
  }
  co_return co_await run_plan();
}

io_task<bool> http_exchange::run_plan() {
  auto& buffers = home_.shared().buffers;
  const auto account = access_.payer(*dialect_);
  auto& what = *call_->planned.what;
  // Nothing is taken for a client that lets its account's answers lie.
  const bool has_room = !what.want_bodies || !buffers.is_full(account);
  if (call_->planned.preceding) {
    const bool connected = co_await calls_.carry_out_preceding(has_room);
    if (!connected) co_return false;
    if (auto& first = *call_->planned.preceding_outcome; first.failed() != nullptr) {
      answer_ = dialect_->finish(request_, call_->planned, first);
      call_.reset();
      co_return true;
    }
  }
  if (!has_room) {
    refuse_for_room(call_->planned);
    call_.reset();
    co_return true;
  }
  std::optional<removal_share> removal;
  if (auto* take = std::get_if<queue::take>(&what.what);
      take != nullptr && what.want_bodies && take->action == queue::take_action::remove) {
    removal.emplace(buffers, account);
    const auto most = removal->bytes_max();
    take->bytes_max = take->bytes_max == 0 ? most : std::min<std::uint64_t>(take->bytes_max, most);
  }
  if (is_mergeable(call_->planned)) connection_.pipeline().gather(what);
  bool there = co_await calls_.carry_out_all();
  if (there) connection_.pipeline().distribute(what, *call_->outcome);
  if (there) there = co_await go_on();
  if (!there) co_return false; // the outcome may be under way: it is not ours to look at
  if (!call_) co_return true;
  // Many may have been under way when the room ran out: no answer is made that could only be thrown away.
  if (call_->planned.what->want_bodies && buffers.is_full(account) && give_up_answer()) co_return true;
  answer_ = dialect_->finish(request_, call_->planned, *call_->outcome);
  add_queue_warnings(answer_, *call_->outcome);
  if (const auto& preceding = call_->planned.preceding_outcome) add_queue_warnings(answer_, *preceding);
  if (!call_->planned.streams) std::vector<shared_bytes>{}.swap(call_->outcome->bodies); // they are in the answer
  co_return true;
}

io_task<bool> http_exchange::go_on() {
  const bool node_runs_tasks = home_.shared().options.redrive_part != nullptr;
  while (prepare_resubmission(call_->planned, *call_->outcome, node_runs_tasks) ||
         dialect_->goes_on(request_, call_->planned, *call_->outcome)) {
    auto following = std::make_shared<client_call>();
    following->planned = std::move(call_->planned);
    call_ = std::move(following);
    if (!access_.authorize(call_->planned)) {
      refuse_sender();
      co_return true;
    }
    const bool there = co_await calls_.carry_out_all();
    if (!there) co_return false;
    // The next step may build the response, so this cannot wait until the last one has run.
    const bool lacks_room =
        call_->planned.what->want_bodies && home_.shared().buffers.is_full(access_.payer(*dialect_));
    if (lacks_room && give_up_answer()) {
      call_.reset();
      break;
    }
  }
  co_return true;
}

} // namespace burrow
