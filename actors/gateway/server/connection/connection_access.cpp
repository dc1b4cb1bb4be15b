// The part of a connection that asks who sends a request. With auth = none it costs a comparison.
#include "actors/gateway/server/connection/connection.hpp"

#include "actors/gateway/access/forwarded.hpp"
#include "actors/gateway/access/queue_rights.hpp"

#include <boost/asio/redirect_error.hpp>

#include <charconv>
#include <utility>

namespace burrow {
namespace {

/// What a request says that its body has; 0 if it comes in chunks.
std::uint64_t body_bytes_of(const http_request& head) {
  const auto text = head.field("content-length");
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

/// The secret of the key that a signature names. The signature is refused if there is none.
signing_secret secret_for(const gate& by, request_signature& signature) {
  if (signature.why != identity::refusal::none) return {};
  auto out = by.secret_of(signature.key);
  if (out.is == signing_secret::state::unknown) {
    const auto why = by.knows_all() ? identity::refusal::unknown : identity::refusal::stale;
    signature.refuse(why, why == identity::refusal::stale ? problem_of({why, nullptr}).detail : "");
  }
  if (out.is == signing_secret::state::locked)
    signature.refuse(identity::refusal::stale, "This node lacks the file that keys are sealed with.");
  return out;
}

/// What a request needs of its sender, unless the dialect signs it.
identity::demand demand_of_unsigned(const http_request& head, const gate& by, const dialect& spoken) {
  if (!is_of_admin(head.path)) return spoken.demand_of(head);
  identity::demand out;
  out.need = by.account_right(head).value_or(by.admin_right(head));
  return out;
}

} // namespace

void connection::take_origin() {
  request_.admin = admin_;
  request_.sqs = sqs_;
  request_.tls = tls_.has_value();
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  request_.received = {std::chrono::duration_cast<duration>(now).count()};
  request_.loopback = loopback_;
  request_.near = near_;
  request_.tenant.clear();
  request_.viewer.reset();
  request_.account.clear();
  if (!proxy_.empty()) client_ = home_.shared().options.proxies.client_of(request_, proxy_);
  request_.client = client_;
  if (!proxy_.empty()) request_.forwarded = forwarded_url_of(request_);
  request_.certificate = tls_ ? tls_->client() : nullptr;
}

std::span<const page_file> connection::pages() const {
  const auto& all = home_.shared().options;
  return admin_ ? all.pages : sqs_ ? std::span<const page_file>{} : all.account_pages;
}

bool connection::admit() {
  const auto& gate = home_.gate();
  admitted_ = {};
  signature_.reset();
  request_.who.clear();
  take_origin();
  // Whatever would answer it, and whoever asks.
  if (gate.asks(request_) && shows_secret(request_)) {
    admitted_.why = identity::refusal::exposed;
    return false;
  }
  if (asks_for_page(request_, pages())) return true;
  // The command on the admin listener goes on with a key of its own (operator.key); whether a signature is good shows
  // only with the body.
  if (!admin_ && gate.rehearses() && !dialect().is_signed())
    home_.shared().metrics.would_turn_away(gate.rehearse(request_, dialect().demand_of(request_)));
  if (!gate.asks(request_)) return true;
  identity::demand what;
  if (is_of_admin(request_.path) || !dialect().is_signed())
    what = demand_of_unsigned(request_, gate, dialect());
  else if (!gate.is_on())
    what.account = payer();
  else
    return may_be_signed(); // who is a stranger all the same shows when the body is there
  check_credential(what);
  return admitted_.why == identity::refusal::none && take_of_rates(what);
}

void connection::check_credential(const identity::demand& what) {
  const auto& gate = home_.gate();
  const bool of_account = is_of_admin(request_.path) && gate.account_right(request_).has_value();
  needed_ = what.need;
  admitted_ = gate.admit(request_, what);
  // The listener of operators serves nobody else, but for what monitors look at.
  if (admin_ && admitted_.why == identity::refusal::none && admitted_.who && what.need < identity::right::watch &&
      !may(admitted_.who->role, identity::right::operate)) {
    admitted_.why = identity::refusal::forbidden;
    needed_ = identity::right::operate;
  }
  if ((admin_ || of_account) && admitted_.who) request_.who = identity::shown_name(*admitted_.who);
  // Views of an account are for its own people: operators belong to none, and have a listener of their own.
  if (of_account && admitted_.why == identity::refusal::none && admitted_.who && !gate.tenant_of(*admitted_.who))
    admitted_.why = identity::refusal::forbidden;
}

void connection::admit_again() {
  // A signed request has no credential yet: know_signer() checks it.
  if (!admitted_.who || is_refused()) return;
  check_credential(demand_of_unsigned(request_, home_.gate(), dialect()));
}

void connection::take_viewer() {
  if (!admitted_.who || home_.gate().is_local(*admitted_.who)) return;
  request_.viewer = admitted_.who;
  // The handler refuses a request on a public listener that has no tenant.
  if (const auto owner = home_.gate().tenant_of(*admitted_.who)) request_.tenant = owner->name;
}

/// Only who has a good key comes so far: strangers cannot use up what is an account's. Operators belong to none.
bool connection::take_of_rates(const identity::demand& what) {
  auto* const rates = home_.gate().rates();
  if (rates == nullptr) return true;
  std::shared_ptr<const identity::tenant> owner;
  if (admitted_.who) owner = home_.gate().tenant_of(*admitted_.who);
  auto account = owner ? owner->name : admitted_.who ? std::string{} : what.account;
  return account.empty() || rate_.begin(*rates, std::move(account), home_.gate().rates_of(owner.get()),
                                        arena_.text.size() + body_bytes_of(request_));
}

void connection::tell_limits(operation& what) const {
  auto& shown = std::get<read_limits>(what.what);
  const auto& gate = home_.gate();
  const auto owner = gate.is_on() ? gate.tenant_named(what.queue.tenant) : nullptr;
  if (owner) apply_bounds(*owner, what);
  if (gate.rates() == nullptr) return;
  shown.rates = gate.rates_of(owner.get());
  shown.used = gate.rates()->used(what.queue.tenant, shown.rates);
}

void connection::refuse_sender() {
  if (rate_.is_refused()) {
    home_.shared().metrics.rate_limited(rate_.over());
    route_ = "none";
    answer_ = dialect().refuse(request_, rate_.refusal());
    rate_.set_wait(answer_);
    return;
  }
  home_.shared().metrics.turned_away(admitted_.why);
  if (const auto& tell = home_.shared().options.refused) tell(admitted_.why, request_.client, admitted_.who.get());
  route_ = "none";
  // Neither logs nor the answer repeat a path that a key stands in.
  if (admitted_.why == identity::refusal::exposed) request_.path = request_.query = request_.target = {};
  // What is not here is not here for anybody; who is near may learn where it is.
  if (!admin_ && is_of_admin(request_.path) && !home_.gate().account_right(request_)) {
    answer_ = problem_response(request_, {problem_type::not_found, home_.shared().where_admin_is(request_), {}});
    return;
  }
  const bool by_signature = signature_ && signature_->why != identity::refusal::none;
  answer_ = by_signature ? signature_->answer(request_) : dialect().refuse(request_, problem_of(admitted_, needed_));
  if (answer_.status == 401) answer_.fields.emplace_back("WWW-Authenticate", "Bearer realm=\"burrow\"");
}

connection::task<void> connection::await_turn() {
  // Whose signature is wrong shows only when the body has been read.
  const auto turns = 1 + static_cast<unsigned>(body_read_ / (64 * limits::kib));
  const auto wait = home_.refusals().next(std::chrono::steady_clock::now(), turns);
  if (wait.count() <= 0) co_return;
  home_.shared().metrics.refusal_delayed();
  set_deadline(phase::idle, home_.shared().options.idle_max); // where there are too many connections it may go
  error_code ec;
  steady_timer turn{home_.io(), wait};
  co_await turn.async_wait(net::redirect_error(use, ec));
  enter(phase::busy);
  began_ += wait; // what requests take is measured, and this is no work
}

/// A small one costs both sides less than a new connection for the next request.
bool connection::drops_body() const {
  const auto size = body_bytes_of(request_);
  return size > 0 && size <= limits::http_uncharged_bytes && !parser_->wants_continue() && !parser_->wants_limit();
}

bool connection::may_be_signed() {
  signature_ = dialect().signature_of(request_);
  secret_ = secret_for(home_.gate(), *signature_);
  admitted_.why = signature_->why;
  return admitted_.why == identity::refusal::none;
}

bool connection::know_signer() {
  using identity::refusal;
  const auto secret = std::exchange(secret_, {});
  signature_->check(request_, secret.text, secret.who);
  admitted_.why = signature_->why;
  if (admitted_.why == refusal::none) {
    admitted_ = home_.gate().admit_signer(secret.who, {});
    const auto said = problem_of(admitted_);
    if (admitted_.why != refusal::none && said.type == problem_type::unauthorized)
      signature_->refuse(admitted_.why, said.detail);
  }
  const auto owner = admitted_.why == refusal::none ? home_.gate().tenant_of(*admitted_.who) : nullptr;
  if (!owner && admitted_.why == refusal::none) admitted_.why = refusal::forbidden;
  if (owner) {
    request_.tenant = owner->name;
    request_.account = std::to_string(owner->number);
  }
  if (owner && take_of_rates({})) return true;
  refuse_sender();
  return false;
}

void connection::rehearse_signer() {
  const auto signature = dialect().signature_of(request_);
  const auto secret = secret_for(home_.gate(), *signature);
  if (signature->why == identity::refusal::none) signature->check(request_, secret.text, secret.who);
  const auto why = signature->why;
  const auto who = why == identity::refusal::none ? secret.who : nullptr;
  home_.shared().metrics.would_turn_away(home_.gate().rehearse_signer(why, who, *call_->made.needs));
}

bool connection::bound_by_credential() {
  auto& what = *call_->made.what;
  if (std::holds_alternative<read_limits>(what.what)) tell_limits(what);
  if (!admitted_.who) return true;
  if (const auto& needs = call_->made.needs) {
    needed_ = needs->need;
    admitted_ = home_.gate().admit_signer(admitted_.who, *needs);
    if (admitted_.why != identity::refusal::none) return false;
  }
  const auto& who = *admitted_.who;
  // The operation decides, not the method, so that nothing is claimed or deleted unseen.
  if (what.want_bodies && !home_.gate().shows_bodies_to(who)) {
    admitted_.why = identity::refusal::bodies;
    return false;
  }
  if (const auto& tell = home_.shared().options.bodies_read;
      tell && what.want_bodies && who.role == identity::role::operator_)
    tell(what.queue, identity::shown_name(who), client_);
  if (!confine_to_patterns(who.queues, call_->made, home_.shared().options.redrive_part != nullptr)) {
    admitted_.why = identity::refusal::forbidden;
    return false;
  }
  if (const auto owner = home_.gate().tenant_of(who)) apply_bounds(*owner, what);
  return true;
}

void connection::filter_outcome() {
  if (admitted_.who && !admitted_.who->queues.empty()) hide_other_queues(admitted_.who->queues, *call_->outcome);
}

connection::task<bool> connection::list_in_ranges() {
  const auto asked = std::move(call_);
  const auto all = read_in_ranges(admitted_.who->queues, asked->made);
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

} // namespace burrow
