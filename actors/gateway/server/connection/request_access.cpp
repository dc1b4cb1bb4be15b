#include "actors/gateway/server/connection/request_access.hpp"

#include "actors/gateway/access/forwarded.hpp"
#include "actors/gateway/access/keystone/authenticator.hpp"
#include "actors/gateway/access/keystone/project_tenants.hpp"
#include "actors/gateway/access/oidc/access.hpp"
#include "actors/gateway/access/queue_rights.hpp"
#include "actors/gateway/access/session.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/text/json_members.hpp"
#include "cluster/identity/token.hpp"
#include "cluster/queue/types/machine_limits.hpp"

#include <boost/asio/redirect_error.hpp>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <tuple>
#include <utility>

namespace burrow {
namespace {

/// Workers create a key with each `~settle`, and can do without it. Their keys may use neither the last quarter of a
/// queue's idempotency keys nor more than a sixteenth of the account's stored bytes. Other claims may use the whole
/// limit, because their clients do not expect a refusal, and a Zaqar claim always needs a key.
void leave_keys_to_senders(const http_request& request, const queue::dedupe_bounds& node, operation& planned) {
  auto* const claim = std::get_if<queue::take>(&planned.what);
  if (claim == nullptr || claim->bounds.keys_max == 0 || node.keys_max == 0) return;
  if (!request.path.ends_with("/~settle")) return;
  auto& keys_max = claim->bounds.keys_max;
  keys_max = std::min(keys_max, node.keys_max - node.keys_max / 4);
  if (const auto quota = claim->fallback.tenant_bytes_max; quota > 0)
    keys_max = std::clamp<std::uint64_t>(quota / 16 / limits::dedupe_record_bytes, 1, keys_max);
}

/// Above the time that a validation can take in its queue and at its provider, so exceeding it counts as an outage.
constexpr duration keystone_wait_max{15'000}, issuer_wait_max{22'000};

/// The secret of the key that a signature names. The signature is refused if there is none.
signing_secret secret_for(const gate& by, request_signature& signature, const http_request& head) {
  if (signature.why != identity::refusal::none) return {};
  if (by.oidc_tokens() != nullptr && signature.key.starts_with(identity::temporary_id_begin)) {
    auto opened = oidc::open_temporary_secret(*by.oidc_tokens(), signature.key, head);
    if (opened.why == identity::refusal::unknown) signature.refuse(opened.why, {});
    if (opened.why == identity::refusal::lapsed) signature.refuse(opened.why, problem_of({opened.why, nullptr}).detail);
    if (opened.why == identity::refusal::stale)
      signature.refuse(opened.why, "This node cannot verify the session token. It has lost contact with the cluster, "
                                   "or its secret_key_file is out of date.");
    return std::move(opened.secret);
  }
  const bool knows_all = by.knows_all(); // before the lookup, because the table can catch up in between
  auto out = by.secret_of(signature.key);
  if (out.is == signing_secret::state::unknown) {
    const auto why = knows_all ? identity::refusal::unknown : identity::refusal::stale;
    signature.refuse(why, why == identity::refusal::stale ? problem_of({why, nullptr}).detail : "");
  }
  if (out.is == signing_secret::state::locked)
    signature.refuse(identity::refusal::stale,
                     "This node cannot verify the signature, because it lacks the file that decrypts stored keys.");
  return out;
}

/// Whether the tenant of a pre-signed URL is in service. `owner` may be null. Read `knows_all` before it.
identity::refusal judge_tenant(bool knows_all, const identity::tenant* owner) {
  if (!knows_all) return identity::refusal::stale;
  if (owner == nullptr || owner->deleted) return identity::refusal::ownerless;
  return owner->suspended ? identity::refusal::suspended : identity::refusal::none;
}

bool adds_data(const operation& requested) {
  const auto& action = requested.what;
  return std::holds_alternative<queue::insert>(action) || std::holds_alternative<queue::configure>(action) ||
         std::holds_alternative<queue::subscribe>(action) || std::holds_alternative<queue::change_schedule>(action);
}

/// What a request needs of its sender, unless it is signed.
identity::demand demand_of_unsigned(const http_request& head, const gate& by, const dialect& spoken) {
  if (!is_of_admin(head.path)) return spoken.demand_of(head);
  identity::demand out;
  out.need = by.account_right(head).value_or(by.admin_right(head));
  return out;
}

/// The account and queue that a request below /admin/ names in its query or body. Its handler checks them.
identity::demand demand_of_view(const http_request& request, identity::right need) {
  identity::demand named;
  named.need = need;
  const auto note = [&named](std::string_view name, std::optional<std::string> value) {
    if (value && name == "account") named.account = *value;
    if (value && name == "queue") named.queue = *value;
  };
  for (auto rest = request.query; !rest.empty();) {
    const auto parameter = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(rest.size(), parameter.size() + 1));
    const auto equals = parameter.find('=');
    note(parameter.substr(0, equals), percent_decoded(parameter.substr(equals + 1), true));
  }
  json_scan scan{request.body};
  std::ignore = json_object(scan, [&](std::string_view name, std::string_view value) {
    if (value.starts_with('"')) note(name, json_unquoted(value));
    return true;
  });
  return named;
}

} // namespace

std::uint64_t body_bytes_of(const http_request& head) {
  const auto text = head.field("content-length");
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

void request_access::take_origin() {
  request_.admin = peer_.listener.admin;
  request_.serves_dashboard = peer_.listener.dialect->serves_dashboard;
  request_.tls = peer_.listener.tls;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  request_.received = {std::chrono::duration_cast<duration>(now).count()};
  request_.loopback = peer_.loopback;
  request_.near = peer_.near;
  request_.tenant.clear();
  request_.viewer.reset();
  request_.viewer_keys.clear();
  request_.signer.reset();
  request_.account.clear();
  if (peer_.is_proxy) {
    forwarded_client_ = home_.shared().options.proxies.client_of(request_, peer_.address);
    request_.forwarded = forwarded_url_of(request_);
  }
  request_.client = peer_.is_proxy ? forwarded_client_ : peer_.address;
  request_.certificate = peer_.certificate;
}

std::span<const page_file> request_access::pages() const {
  const auto& all = home_.shared().options;
  if (peer_.listener.admin) return all.pages;
  return peer_.listener.dialect->serves_dashboard ? all.account_pages : std::span<const page_file>{};
}

bool request_access::admit(const dialect& spoken, std::size_t head_bytes) {
  const auto& gate = home_.gate();
  head_bytes_ = head_bytes;
  dialect_ = &spoken;
  defers_rates_ = false;
  admitted_ = {};
  owner_.reset();
  url_owner_.reset();
  checked_ = {};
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
  if (!request_.admin && gate.rehearses() && !spoken.is_signed(request_))
    home_.shared().metrics.would_turn_away(gate.rehearse(request_, spoken.demand_of(request_)));
  if (!gate.asks(request_)) return true;
  identity::demand what;
  if (is_of_admin(request_.path) || !spoken.is_signed(request_))
    what = demand_of_unsigned(request_, gate, spoken);
  else if (!gate.is_on())
    what.account = spoken.account_of(request_);
  else
    return may_be_signed(spoken); // who is a stranger all the same shows when the body is there
  accept_verdict(gate.admit(request_, what, &checked_), what);
  return conclude_admit(what);
}

io_task<bool> request_access::finish_admit(const dialect& spoken) {
  co_await await_validation();
  if (url_owner_) {
    // The tenant may have been suspended during the wait.
    if (conclude_url(std::exchange(url_owner_, nullptr))) admit_again(spoken);
    co_return !is_refused();
  }
  const auto what = demand_of_unsigned(request_, home_.gate(), spoken);
  accept_verdict(home_.gate().admit_validated(checked_.known, what, request_.admin, request_.path), what);
  co_return conclude_admit(what);
}

bool request_access::conclude_admit(const identity::demand& what) {
  const auto& gate = home_.gate();
  if (admitted_.why != identity::refusal::none) return false;
  if (admitted_.who) {
    owner_ = gate.tenant_of(*admitted_.who);
  } else if (gate.is_on() && !what.account.empty()) {
    // A pre-signed URL, which the dialect has verified. It needs no credential, but its tenant must be in service.
    const bool knows_all = gate.knows_all();
    auto owner = gate.tenant_named(what.account);
    admitted_.why = judge_tenant(knows_all, owner.get());
    if (admitted_.why != identity::refusal::none) return false;
    if (auto* const tokens = gate.keystone_tokens(); tokens != nullptr && keystone::may_be_project(*owner)) {
      checked_ = tokens->check_project(owner->name, request_.client);
      if (!is_pending()) return conclude_url(std::move(owner));
      url_owner_ = std::move(owner);
      admitted_.why = identity::refusal::keystone;
      return false;
    }
    owner_ = std::move(owner);
  }
  name_owner();
  if (!gate.is_on() && !what.account.empty() && dialect_->is_signed(request_)) {
    const auto body_bytes = body_bytes_of(request_);
    defers_rates_ = body_bytes > 0 && body_bytes <= settling_form_bytes_max;
  }
  return defers_rates_ || take_of_rates(what);
}

bool request_access::conclude_url(identity::table::tenant_ptr owner) {
  admitted_.why = checked_.known.why;
  if (admitted_.why != identity::refusal::none) return false;
  owner_ = std::move(owner);
  name_owner();
  return take_of_rates({});
}

void request_access::name_owner() {
  if (!owner_) return;
  request_.tenant = owner_->name;
  request_.account = std::to_string(owner_->number);
}

void request_access::accept_verdict(identity::verdict found, const identity::demand& what) {
  const auto& gate = home_.gate();
  const bool of_account = is_of_admin(request_.path) && gate.account_right(request_).has_value();
  needed_ = what.need;
  admitted_ = std::move(found);
  // The listener of operators serves nobody else, but for what monitors look at.
  if (request_.admin && admitted_.why == identity::refusal::none && admitted_.who &&
      what.need < identity::right::watch && !may(admitted_.who->role, identity::right::operate)) {
    admitted_.why = identity::refusal::forbidden;
    needed_ = identity::right::operate;
  }
  if ((request_.admin || of_account) && admitted_.who) request_.who = identity::shown_name(*admitted_.who);
  // Views of an account are for its own people: operators belong to none, and have a listener of their own.
  if (of_account && admitted_.why == identity::refusal::none && admitted_.who && !gate.tenant_of(*admitted_.who))
    admitted_.why = identity::refusal::forbidden;
}

void request_access::admit_again(const dialect& spoken) {
  if (is_refused()) return;
  const auto& gate = home_.gate();
  if (!admitted_.who && owner_) { // a pre-signed URL
    const bool knows_all = gate.knows_all();
    const auto now = gate.tenant_named(owner_->name);
    admitted_.why = judge_tenant(knows_all, now && now->number == owner_->number ? now.get() : nullptr);
  }
  // A signed request has no credential yet: verify_signature() checks it.
  if (!admitted_.who) return;
  const auto what = demand_of_unsigned(request_, gate, spoken);
  if (!identity::is_keystone_id(admitted_.who->id) && !admitted_.who->holder)
    return accept_verdict(gate.admit(request_, what), what);
  // The token's validation may have left the cache, and this check cannot wait for another one.
  accept_verdict(gate.admit_signer(admitted_.who, what, request_.path), what);
  if (is_refused()) return;
  authn::check_result again;
  const auto why = gate.admit(request_, what, &again).why;
  if (why != identity::refusal::keystone && why != identity::refusal::issuer) admitted_.why = why;
}

identity::key_list request_access::keys_in_account(identity::right need) const {
  identity::key_list keys;
  const auto is_allowed = [&](const identity::table::credential_ptr& key) {
    if (key->id == admitted_.who->id) return true;
    return key->tenant == admitted_.who->tenant && identity::may(key->role, need) && home_.gate().is_still_good(*key);
  };
  if (checked_.known.keys) std::ranges::copy_if(*checked_.known.keys, std::back_inserter(keys), is_allowed);
  if (keys.empty()) keys.push_back(admitted_.who);
  return keys;
}

std::vector<std::string> request_access::listed_patterns() const {
  return needed_ == identity::right::read ? combined_patterns(keys_in_account(needed_)) : admitted_.who->queues;
}

void request_access::take_viewer() {
  if (!admitted_.who || home_.gate().is_local(*admitted_.who)) return;
  if (checked_.known.keys && !request_.admin) {
    const auto view = demand_of_view(request_, needed_);
    auto fitting = home_.gate().admit_validated(checked_.known, view, false);
    if (fitting.why == identity::refusal::none && fitting.who->tenant != 0) admitted_ = std::move(fitting);
    request_.who = identity::shown_name(*admitted_.who);
    if (is_safe(request_.method) && view.queue.empty()) request_.viewer_keys = keys_in_account(needed_);
  }
  request_.viewer = admitted_.who;
  // The handler refuses a request on a public listener that has no tenant.
  if (const auto owner = home_.gate().tenant_of(*admitted_.who)) request_.tenant = owner->name;
}

/// Only who has a good key comes so far: strangers cannot use up what is an account's. Operators belong to none.
bool request_access::take_of_rates(const identity::demand& what) {
  auto* const rates = home_.gate().rates();
  if (rates == nullptr) return true;
  auto account = owner_ ? owner_->name : admitted_.who ? std::string{} : what.account;
  if (account.empty()) return true;
  if (!rate_.begin(*rates, std::move(account), home_.gate().rates_of(owner_.get()),
                   head_bytes_ + body_bytes_of(request_), dialect_->rate_class_of(request_)))
    return false;
  if (const auto over = rate_.claim_refusal()) home_.shared().metrics.rate_limited(*over);
  return true;
}

void request_access::tell_limits(operation& what) const {
  auto& shown = std::get<read_limits>(what.what);
  const auto& gate = home_.gate();
  const auto owner = gate.is_on() ? gate.tenant_named(what.queue.tenant) : nullptr;
  if (owner) apply_bounds(*owner, what);
  if (gate.rates() == nullptr) return;
  shown.rates = gate.rates_of(owner.get());
  shown.used = gate.rates()->used(what.queue.tenant, shown.rates);
}

bool request_access::seeks_client_port() const {
  if (!request_.admin || !peer_.near || admitted_.why != identity::refusal::forbidden || !admitted_.who) return false;
  if (request_.field("burrow-find-client-port").empty() || !home_.gate().tenant_of(*admitted_.who)) return false;
  const auto& rules = home_.shared().options.gate;
  const auto& tenant_right = rules.account_right ? rules.account_right : rules.owner_right;
  return request_.path.starts_with("/v1.0/") || (tenant_right && tenant_right(request_).has_value());
}

http_response request_access::refuse_sender(const dialect& spoken) {
  auto& shared = home_.shared();
  if (rate_.is_refused()) {
    shared.metrics.rate_limited(rate_.over());
    auto out = spoken.refuse(request_, rate_.refusal());
    rate_.set_wait(out);
    return out;
  }
  if (seeks_client_port()) { // the client port checks and counts the request
    auto referral = spoken.refuse(request_, problem_of(admitted_, needed_));
    referral.fields.emplace_back("Burrow-Client-Endpoint", shared.client_url);
    return referral;
  }
  // The CLI learns from this route what its key may do. It cannot know beforehand that the key is an operator's.
  const bool is_operator_probe = admitted_.why == identity::refusal::forbidden && admitted_.who &&
                                 admitted_.who->role == identity::role::operator_ &&
                                 request_.path == "/admin/v1/endpoints";
  if (!is_operator_probe) {
    shared.metrics.turned_away(admitted_.why);
    if (const auto& tell = shared.options.refused) tell(admitted_.why, request_.client, admitted_.who.get());
  }
  // A path that this listener does not serve is 404 with any key, and without one.
  if (!request_.admin && is_of_admin(request_.path) && !home_.gate().account_right(request_))
    return problem_response(request_, {problem_type::not_found, shared.where_admin_is(request_), {}});
  const bool by_signature = signature_ && signature_->why != identity::refusal::none;
  const auto* const tokens = home_.gate().keystone_tokens();
  auto why = problem_of(admitted_, needed_);
  if (request_.admin && admitted_.why == identity::refusal::forbidden && needed_ == identity::right::operate &&
      !is_of_admin(request_.path))
    why.detail += " This is the admin address. Other keys must use the address for clients, by default port 8080.";
  if (!request_.admin && is_of_admin(request_.path) && admitted_.why == identity::refusal::forbidden && admitted_.who &&
      identity::is_of_service(admitted_.who->role))
    why.detail = "On this port the route serves only the keys of an account. " + shared.where_admin_is(request_);
  if (checked_.known.why == admitted_.why && !checked_.known.cause.empty()) why.detail = checked_.known.cause;
  if (tokens != nullptr &&
      (admitted_.why == identity::refusal::missing || admitted_.why == identity::refusal::malformed))
    why.detail = "The request has no valid credentials. Send a Keystone token in the X-Auth-Token header.";
  auto out = by_signature ? signature_->answer(request_) : spoken.refuse(request_, why);
  if (out.status != 401) return out;
  out.fields.emplace_back("WWW-Authenticate", tokens == nullptr
                                                  ? "Bearer realm=\"burrow\""
                                                  : "Keystone uri=\"" + tokens->url() + "\", Bearer realm=\"burrow\"");
  return out;
}

/// With authentication on, a refusal counts for an account only if the request had one of its keys.
void request_access::note_refusal(const dialect& spoken, int status) const {
  const auto& to = home_.shared().options.refusals;
  const bool by_rights = admitted_.why != identity::refusal::none && status < 500;
  if (!to || (!by_rights && status != 429 && !rate_.is_refused()) || seeks_client_port()) return;
  const auto& gate = home_.gate();
  const auto owner = admitted_.who ? gate.tenant_of(*admitted_.who) : owner_;
  const auto account = owner ? owner->name : gate.is_on() ? std::string{} : percent_decoded(payer(spoken)).value_or("");
  if (account.empty()) return;
  to->note(account,
           rate_.is_refused() ? refused_for::rate
           : by_rights        ? refused_for::rights
                              : refused_for::limit,
           request_.received);
}

bool request_access::may_be_signed(const dialect& spoken) {
  signature_ = spoken.signature_of(request_);
  const auto* const tokens = home_.gate().keystone_tokens();
  knew_all_keys_ = tokens != nullptr && home_.gate().knows_all();
  is_ec2_signature_ = tokens != nullptr && tokens->verifies(signature_->key) &&
                      home_.gate().secret_of(signature_->key).is == signing_secret::state::unknown;
  if (!is_ec2_signature_) secret_ = secret_for(home_.gate(), *signature_, request_);
  admitted_.why = signature_->why;
  return admitted_.why == identity::refusal::none;
}

bool request_access::verify_signature() {
  name_owner(); // take_origin() has cleared it
  if (std::exchange(defers_rates_, false)) {
    identity::demand anonymous;
    anonymous.account = dialect_->account_of(request_);
    return take_of_rates(anonymous);
  }
  if (!signature_) return !rate_.is_refused();
  if (is_ec2_signature_) {
    checked_ = home_.gate().keystone_tokens()->check_signature(*signature_, request_);
    checked_.known = checked_.known.for_request(request_.method_text, request_.path);
    if (!is_pending()) return accept_keystone_signature();
    admitted_.why = identity::refusal::keystone;
    return false;
  }
  const auto secret = std::exchange(secret_, {});
  // Temporary credentials have a new `who` for each request, so their signing key is not worth keeping.
  signature_->check(request_, secret.text, secret.who && secret.who->holder ? nullptr : secret.who);
  admitted_.why = signature_->why;
  if (admitted_.why != identity::refusal::none) return false;
  admitted_ = home_.gate().admit_signer(secret.who, {});
  return conclude_signature();
}

io_task<bool> request_access::finish_signature() {
  co_await await_validation();
  co_return accept_keystone_signature();
}

bool request_access::accept_keystone_signature() {
  const auto& validated = checked_.known;
  admitted_ = home_.gate().admit_validated(validated, {}, false);
  // The id may be that of an imported key which this node has not learned of yet.
  if (admitted_.why == identity::refusal::unknown && !knew_all_keys_) admitted_.why = identity::refusal::stale;
  if (admitted_.why == identity::refusal::unknown)
    signature_->refuse(admitted_.why, {});
  else if (admitted_.why == identity::refusal::token && !validated.cause.empty())
    admitted_.why = checked_.known.why = identity::refusal::forbidden; // access rules; SQS calls that AccessDenied
  else if (admitted_.why == identity::refusal::token)
    signature_->refuse(admitted_.why, "The signature does not match these EC2 credentials, or their user has lost "
                                      "access to the project. Check the secret.");
  else
    return conclude_signature();
  return false;
}

bool request_access::conclude_signature() {
  if (admitted_.why != identity::refusal::none) {
    if (const auto why = problem_of(admitted_); why.type == problem_type::unauthorized)
      signature_->refuse(admitted_.why, why.detail);
    return false;
  }
  owner_ = home_.gate().tenant_of(*admitted_.who);
  if (admitted_.who->holder) request_.signer = admitted_.who;
  if (!owner_) admitted_.why = identity::refusal::forbidden;
  name_owner();
  return owner_ && take_of_rates({});
}

io_task<void> request_access::await_validation() {
  const auto checked = std::exchange(checked_, {});
  const auto wait_max = checked.known.why == identity::refusal::issuer ? issuer_wait_max : keystone_wait_max;
  const auto timer = std::make_shared<steady_timer>(home_.io(), wait_max);
  // The waiter ends with this coroutine, so nothing is posted to a thread that is gone.
  const auto wake = [&io = home_.io(), weak = std::weak_ptr<steady_timer>{timer}] {
    net::post(io, [weak] {
      if (const auto alive = weak.lock()) alive->expires_after(duration{0});
    });
  };
  const authn::validation::waiter waiter{checked.pending, wake};
  boost::system::error_code ec;
  co_await timer->async_wait(net::redirect_error(use_io_task, ec));
  checked_.known = checked.pending->outcome_or(checked.known).for_request(request_.method_text, request_.path);
}

void request_access::rehearse_signer(const dialect& spoken, const identity::demand& needs) const {
  const auto signature = spoken.signature_of(request_);
  const auto secret = secret_for(home_.gate(), *signature, request_);
  if (signature->why == identity::refusal::none) signature->check(request_, secret.text, secret.who);
  const auto why = signature->why;
  const auto who = why == identity::refusal::none ? secret.who : nullptr;
  home_.shared().metrics.would_turn_away(home_.gate().rehearse_signer(why, who, needs));
}

bool request_access::authorize(plan& next) {
  auto& what = *next.operation;
  if (std::holds_alternative<read_limits>(what.what)) tell_limits(what);
  if (!admitted_.who) {
    // `owner_` is the tenant of a pre-signed URL. Without authentication, the account in the request names it.
    const bool is_named = home_.gate().rehearses();
    const auto owner = is_named ? home_.gate().tenant_named(what.queue.tenant) : owner_;
    // The account of a deleted tenant is then still reachable, but its removal takes whatever arrives.
    if (is_named && owner && owner->deleted && adds_data(what)) {
      admitted_.why = identity::refusal::ownerless;
      return false;
    }
    if (owner) apply_bounds(*owner, next);
    leave_keys_to_senders(request_, home_.shared().options.dedupe, what);
    return true;
  }
  if (const auto& needs = next.needs) {
    needed_ = needs->need;
    admitted_ = home_.gate().admit_signer(admitted_.who, *needs);
    if (admitted_.why != identity::refusal::none) return false;
  }
  // A detailed list reads each of its queues, with the key that has put it on the list.
  const auto covers_queue = [&](const auto& key) { return identity::matches(key->queues, what.queue.queue); };
  if (needed_ == identity::right::read && !what.queue.queue.empty() && !covers_queue(admitted_.who)) {
    const auto keys = keys_in_account(needed_);
    if (const auto found = std::ranges::find_if(keys, covers_queue); found != keys.end()) admitted_.who = *found;
  }
  const auto& who = *admitted_.who;
  if (who.holder && what.wait.count() > 0) // a long poll returns empty when its token expires
    what.wait = std::clamp<duration>(who.holder->expires - home_.gate().wall_time(), duration{1}, what.wait);
  if (!may_use_import_options(who.role, what)) {
    needed_ = identity::right::manage;
    admitted_.why = identity::refusal::forbidden;
    return false;
  }
  // The operation decides, not the method, so that nothing is claimed or deleted unseen.
  if (reveals_bodies(what) && !next.withholds_bodies && !home_.gate().shows_bodies_to(who)) {
    admitted_.why = identity::refusal::bodies;
    return false;
  }
  if (const auto& tell = home_.shared().options.bodies_read;
      tell && (what.want_bodies || reads_jobs(what)) && who.role == identity::role::operator_)
    tell(what.queue, identity::shown_name(who), request_.client);
  if (!confine_to_patterns(who.queues, next, home_.shared().options.redrive_part != nullptr)) {
    admitted_.why = identity::refusal::forbidden;
    return false;
  }
  if (const auto owner = home_.gate().tenant_of(who)) apply_bounds(*owner, next);
  // Tenants must not see the hosts of operators.
  if (auto* const take = std::get_if<queue::take>(&what.what); take != nullptr && identity::is_of_service(who.role))
    take->worker.clear();
  leave_keys_to_senders(request_, home_.shared().options.dedupe, what);
  return true;
}

void request_access::filter_outcome(operation_result& outcome) const {
  if (admitted_.who && !admitted_.who->queues.empty())
    hide_other_queues(admitted_.who->queues, home_.shared().options.dialects, outcome);
}

bool request_access::is_revoked() const {
  if (!admitted_.who) return false;
  const auto* const certificate = request_.certificate;
  if (certificate != nullptr && certificate->id == admitted_.who->id && std::time(nullptr) >= certificate->until_s)
    return true;
  // A session may be signed out or expire while its key stays valid, and Keystone may revoke a token. A request goes
  // on while its token is being validated again.
  if (!signature_ && (identity::is_keystone_id(admitted_.who->id) || !session_cookie(request_).empty())) {
    authn::check_result again;
    const auto need = admitted_.who->role == identity::role::operator_ ? identity::right::operate : needed_;
    if (home_.gate().admit(request_, {need, {}, {}, false}, &again).why != identity::refusal::none && !again.pending)
      return true;
  }
  return !home_.gate().is_still_good(*admitted_.who);
}

std::string_view request_access::payer(const dialect& spoken) const {
  if (!request_.tenant.empty()) return request_.tenant;
  if (!home_.gate().is_on() || !spoken.is_signed(request_)) return spoken.account_of(request_);
  // The signer is not known until the whole body has arrived. Until then the client's address is charged.
  return request_.client;
}

std::size_t request_access::take_stream_bytes(std::size_t wanted) {
  const auto& gate = home_.gate();
  if (gate.rates() == nullptr) return wanted;
  // The account's rate may change while the stream is open.
  const auto owner = admitted_.who ? gate.tenant_of(*admitted_.who) : nullptr;
  return rate_.take_up_to(wanted, gate.rates_of(owner.get()));
}

} // namespace burrow
