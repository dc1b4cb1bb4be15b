// The part of a connection that goes by what the request's dialect says: how much body it may have, and which
// operations are carried out for it.
#include "actors/gateway/server/connection/connection.hpp"

#include "actors/gateway/access/queue_rights.hpp"
#include "actors/gateway/router/dispatcher.hpp"
#include "actors/gateway/server/connection/suspend.hpp"
#include "cluster/base/limits.hpp"

#include <utility>

namespace burrow {

body_rule connection::body_limit(const http_request& head) {
  take_origin(); // which also tells the dialect
  return home_.dialect(head).body_limit(head);
}

std::string_view connection::payer() const {
  if (!dialect().is_signed()) return account_of(request_.path);
  if (!home_.gate().is_on()) return home_.shared().options.sqs.account;
  // Who has signed a body is not known before all of it is there: until then it counts where it comes from.
  return request_.tenant.empty() ? client_ : request_.tenant;
}

connection::task<bool> connection::ask_limit() {
  call_ = std::make_shared<call>();
  call_->made = dialect().ask_body_limit(request_);
  result<std::size_t> most = errc::body_too_large;
  if (call_->made.what) {
    enter(phase::busy);
    co_await suspend([this](std::unique_ptr<resumer> resume) {
      call_->resume = std::move(resume);
      home_.submit(call_);
    });
    if (gone_) co_return false;
    most = dialect().body_limit_by(*call_->outcome);
  }
  call_.reset();
  set_deadline(phase::body, limits::http_body_pause_max);
  if (!most) {
    co_await refuse(problem_of(most.code()));
    co_return false;
  }
  parser_->allow(*most);
  co_return true;
}

connection::task<bool> connection::go_on() {
  while (dialect().goes_on(request_, call_->made, *call_->outcome)) {
    auto following = std::make_shared<call>();
    following->made = std::move(call_->made);
    call_ = std::move(following);
    if (admitted_.who && !bound_by_credential()) {
      refuse_sender();
      call_.reset();
      co_return true;
    }
    const bool there = co_await carry_out_all();
    if (!there) co_return false;
  }
  co_return true;
}

connection::task<bool> connection::carry_out_all() {
  const bool ranged = admitted_.who && !admitted_.who->queues.empty() && reads_whole_account(*call_->made.what);
  bool there = false;
  if (ranged)
    there = co_await list_in_ranges();
  else
    there = co_await carry_out();
  co_return there;
}

/// Whether what is known already will do.
bool connection::answer_by_recent() {
  const auto& what = *call_->made.what;
  if (!call_->made.recent_will_do || !std::holds_alternative<queue::get_settings>(what.what)) return false;
  const auto known = home_.shared().known_settings.find(what.queue, std::chrono::steady_clock::now());
  if (!known) return false;
  call_->outcome = std::make_shared<operation_result>();
  call_->outcome->what = *known;
  return true;
}

void connection::note_settings() {
  const auto& what = *call_->made.what;
  auto& known = home_.shared().known_settings;
  if (std::holds_alternative<queue::configure>(what.what)) known.forget(what.queue);
  const auto* read = std::get_if<queue::settings_answer>(&call_->outcome->what);
  if (read == nullptr) return;
  // Any read corrects a cached copy.
  const auto now = std::chrono::steady_clock::now();
  if (call_->made.recent_will_do || known.find(what.queue, now)) known.keep(what.queue, *read, now);
}

void connection::note_taker() const {
  const auto* const took = std::get_if<queue::take_reply>(&call_->outcome->what);
  const auto* const asked = std::get_if<queue::take>(&call_->made.what->what);
  const auto& to = home_.shared().options.takers;
  if (!to || took == nullptr || asked == nullptr || took->items.empty()) return;
  if (asked->action == queue::take_action::change) return;
  recent_takers::held claim{};
  if (asked->action == queue::take_action::claim) claim = {took->items.front().claim, took->items.front().hidden_until};
  const auto who = admitted_.who ? std::string_view(admitted_.who->id) : std::string_view{};
  to->note(call_->made.what->queue, {who, client_, claim, took->count, request_.received});
}

void connection::ask_node() {
  const auto& asked = call_->made;
  home_.shared().options.redrive_part(asked.what, asked.part,
                                      [this, self = shared_from_this(), waits = call_](operation_result told) {
                                        net::post(home_.io(), [self, waits, told = std::move(told)]() mutable {
                                          if (!waits->resume) return; // the connection was closed meanwhile
                                          waits->outcome = std::make_shared<operation_result>(std::move(told));
                                          std::exchange(waits->resume, nullptr)->go();
                                        });
                                      });
}

connection::task<bool> connection::carry_out() {
  if (answer_by_recent()) co_return true;
  enter(phase::busy);
  co_await suspend([this](std::unique_ptr<resumer> resume) {
    call_->resume = std::move(resume);
    if (call_->made.part) return ask_node();
    if (call_->made.what->wait.count() > 0) watch_client();
    home_.submit(call_);
  });
  if (watching_) {
    error_code ec;
    socket_.cancel(ec);
  }
  data_ahead_ = false;
  if (gone_) co_return false;
  // The sweep may not have noticed yet that a waiter's key was revoked. What a DELETE removed cannot be put back, so
  // it is still delivered.
  const auto& what = *call_->made.what;
  const bool revoked = what.wait.count() > 0 && admitted_.who && !home_.gate().is_still_good(*admitted_.who);
  if (revoked && (is_claim(what) || is_read(what))) {
    if (is_claim(what)) home_.unclaim(std::exchange(call_, nullptr));
    close();
    co_return false;
  }
  note_settings();
  note_taker();
  filter_outcome();
  co_return true;
}

} // namespace burrow
