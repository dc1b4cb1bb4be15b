#include "actors/gateway/aws/dialect_sqs.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/gateway/api/step.hpp"
#include "actors/gateway/aws/common/arn_spelling.hpp"
#include "actors/gateway/aws/common/body_hasher.hpp"
#include "actors/gateway/aws/common/sigv4_canonical.hpp"
#include "actors/gateway/aws/sns/confirmation.hpp"
#include "actors/gateway/aws/sns/services.hpp"
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "actors/gateway/aws/sts/web_identity.hpp"
#include "actors/text/percent.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

constexpr std::uint32_t body_max = 1'048'576;
constexpr std::int64_t ttl_s = 345'600;
constexpr std::size_t sender_bytes_max = 64;

/// What nobody has set has the defaults of this API, within the bounds of the server.
queue::defaults defaults_of(queue::defaults server) {
  server.ttl = std::chrono::seconds(ttl_s);
  server.is_ttl_unset = false;
  server.hide = duration{0};
  server.body_bytes_max = std::min(server.body_bytes_max, body_max);
  return server;
}

sns::service likely_service(const http_request& request) {
  return uses_json(request) ? sns::service::sqs : sns::guess_service(request);
}

/// For a request that has not been read.
http_response refused_in_any_service(const refusal& why, const http_request& request) {
  const auto service = likely_service(request);
  if (service != sns::service::sqs) return sns::common_refusal(service, why, request);
  return refusal_response(why, request);
}

/// Of a refused request, whose form is not worth parsing and may not have been read.
bool may_be_receive(const http_request& request) {
  if (uses_json(request)) return request.field("x-amz-target").ends_with(".ReceiveMessage");
  if (likely_service(request) != sns::service::sqs) return false;
  const auto says = [&](std::string_view text) {
    return request.query.find(text) != text.npos || request.body.find(text) != text.npos;
  };
  return says("Action=ReceiveMessage") || !says("Action=");
}

bool is_settling_action(std::string_view name) {
  return name == "DeleteMessage" || name == "DeleteMessageBatch" || name == "ChangeMessageVisibility" ||
         name == "ChangeMessageVisibilityBatch";
}

bool only_settles(const http_request& request) {
  if (uses_json(request)) {
    const auto target = request.field("x-amz-target");
    return is_settling_action(target.substr(target.find('.') + 1));
  }
  const std::string_view body = is_form(request) ? std::string_view{request.body} : std::string_view{};
  if (is_form(request) && body.empty()) return false; // it may be unread, and name another action
  constexpr std::string_view handle = "ReceiptHandle=";
  if (body.size() > settling_form_bytes_max ||
      (body.find(handle) == body.npos && request.query.find(handle) == body.npos))
    return false;
  const auto decoded = decode_form(request.query, body);
  const auto* const form = std::get_if<pairs>(&decoded);
  return form != nullptr && std::ranges::all_of(*form, [](const auto& parameter) {
           return parameter.first != "Action" || is_settling_action(parameter.second);
         });
}

/// The access key id of a signature, for show. For temporary credentials it is KEY:SUBJECT.
std::string signer_of(const http_request& request) {
  if (const auto& key = request.signer) return (key->id + ':' + key->holder->subject).substr(0, limits::name_bytes_max);
  const auto text = request.field("authorization");
  constexpr std::string_view name = "Credential=";
  const auto at = text.find(name);
  if (at == text.npos) return {};
  const auto id = text.substr(at + name.size(), text.find('/', at) - at - name.size());
  const bool plain = std::ranges::all_of(id, [](char c) { return c > 0x20 && c < 0x7F; });
  return plain && id.size() <= sender_bytes_max ? std::string{id} : std::string{};
}

/// The third part of `Credential=KEY/DAY/REGION/...`. The signature need not be valid.
std::string signed_region_of(const http_request& request) {
  const auto header = request.field("authorization");
  const std::string text = header.empty() ? percent_decoded_leniently(request.query) : std::string{header};
  auto start = text.find("Credential=");
  for (int part = 0; part < 2 && start != std::string::npos; ++part) start = text.find('/', start + 1);
  const auto region = start == std::string::npos ? "" : text.substr(start + 1, text.find('/', start + 1) - start - 1);
  return aws::is_region_name(region) ? region : std::string{aws::default_region};
}

class sigv4_signature final : public request_signature {
 public:
  sigv4_signature(const http_request& head, const signature_checker& by)
      : by_(by) {
    auto read = read_signature(head);
    if (auto* wrong = std::get_if<refusal>(&read)) {
      refuse(std::move(*wrong));
    } else {
      given_ = std::move(std::get<signature>(read));
      key = given_.id;
    }
  }

  bool hash_some(const http_request& request) override {
    if (request.body.size() <= body_hasher::slice_bytes) return false;
    given_.body_hash = hasher_.next(request.body);
    return given_.body_hash.empty();
  }
  void check(const http_request& request, std::string_view secret, std::shared_ptr<const void> owner) override {
    if (auto wrong = by_.check(request, given_, secret, std::move(owner))) refuse(std::move(*wrong));
  }
  [[nodiscard]] std::vector<signed_parts> candidates(const http_request& request) const override {
    return signed_candidates(request, given_);
  }
  void refuse(identity::refusal because, std::string detail) override {
    const bool ours = because == identity::refusal::stale;
    const auto theirs = because == identity::refusal::token ? fault::wrong_signature : fault::unknown_key;
    if (detail.empty()) detail = "The security token included in the request is invalid.";
    refusal_ = {ours ? fault::unavailable : theirs, std::move(detail)};
    if (because == identity::refusal::lapsed) refusal_.why = fault::token_expired;
    why = because;
  }
  [[nodiscard]] http_response answer(const http_request& request) const override {
    return refused_in_any_service(refusal_, request);
  }

 private:
  void refuse(refusal wrong) {
    refusal_ = std::move(wrong);
    why = refusal_.why == fault::missing_token          ? identity::refusal::missing
          : refusal_.why == fault::incomplete_signature ? identity::refusal::malformed
                                                        : identity::refusal::unknown;
  }

  const signature_checker& by_;
  signature given_;
  body_hasher hasher_;
  refusal refusal_;
};

} // namespace

std::shared_ptr<const dialect_description> describe(const options& own) {
  auto out = std::make_shared<dialect_description>();
  out->name = "sqs";
  out->create = [own](const dialect_environment& node) { return std::make_unique<dialect_sqs>(own, node); };
  out->routes = {"sqs", "sqs_send", "sqs_receive", "sqs_delete", "sqs_change"};
  out->routes.insert(out->routes.end(), sns::metric_routes.begin(), sns::metric_routes.end());
  out->rename_queues = rename_allowed_sources;
  return out;
}

dialect_sqs::dialect_sqs(options with, const dialect_environment& node)
    : web_identities_(node.web_identities)
    , options_(std::move(with))
    , tools_{defaults_of(node.defaults),
             sealer{node.seal_keys, node.account_life},
             {},
             options_.max_delay_s,
             {node.webhooks, defaults_of(node.defaults), node.subscriptions_max},
             node.keys,
             node.has_alias,
             options_.is_lenient} {}

bool dialect_sqs::recognizes(const http_request& head) const {
  const bool asks = head.query.starts_with("Action=") || head.query.find("&Action=") != head.query.npos;
  return asks || !head.field("x-amz-target").empty() || (head.method == http_method::post && is_form(head)) ||
         sns::asks_for_certificate(head);
}

std::string_view dialect_sqs::account_of(const http_request& head) const {
  // A stranger must not use up the buffers of an account.
  return tools_.authenticates && !is_signed(head) ? head.client : std::string_view{options_.account};
}

bool dialect_sqs::may_assume_role(const http_request& head) const {
  return web_identities_ && sts::may_assume_role(head);
}

bool dialect_sqs::is_signed(const http_request& head) const {
  return !sns::asks_for_certificate(head) && !sns::unsigned_confirmation(head) && !may_assume_role(head);
}

/// A confirmation with a bad token demands a key, so that it is counted and paced like any refused credential.
identity::demand dialect_sqs::demand_of(const http_request& head) const {
  identity::demand out;
  if (sns::asks_for_certificate(head) || may_assume_role(head)) {
    out.need = identity::right::open;
  } else if (auto form = sns::unsigned_confirmation(head)) {
    out.account = sns::confirming_tenant(tools_.seals, std::move(*form));
    if (!out.account.empty()) out.need = identity::right::open;
  }
  return out;
}

body_rule dialect_sqs::body_limit(const http_request& head) const {
  if (may_assume_role(head)) return {sts::request_bytes_max, problem_type::request_too_large};
  return {is_signed(head) ? limits::http_json_bytes_max : limits::kib, problem_type::request_too_large};
}

rate_class dialect_sqs::rate_class_of(const http_request& request) const {
  return only_settles(request) ? rate_class::settles : rate_class::ordinary;
}

caller dialect_sqs::caller_of(const http_request& request) const {
  caller out;
  out.names = {request.tenant, request.account, options_.region, tools_.defaults.body_bytes_max};
  if (options_.region == aws::client_region) out.names.region = signed_region_of(request);
  if (tools_.has_alias) out.names.has_alias = &tools_.has_alias;
  if (request.tenant.empty()) { // nobody was asked
    out.names.tenant = options_.account;
    out.names.account = nobodys_number;
    out.names.is_anonymous = true;
  }
  out.base_url = options_.url;
  if (out.base_url.empty()) {
    out.base_url = request.is_public_https() ? "https://" : "http://";
    out.base_url += request.public_host().empty() ? "localhost" : request.public_host();
    out.base_url += request.forwarded.prefix;
  }
  out.sender = signer_of(request);
  if (request.path != "/") out.path_queue = request.path;
  out.now = request.received;
  return out;
}

plan dialect_sqs::begin(http_request& request) const {
  // Nothing else in a request without a signature may select another action.
  if (may_assume_role(request)) {
    if (auto planned = sts::begin_assume_role(*web_identities_, request)) return std::move(*planned);
    return begin_action(request, refusal{fault::missing_token, "Request is missing Authentication Token"});
  }
  if (sns::asks_for_certificate(request)) return sns::begin_certificate_request(*tools_.subscriptions.policy, request);
  if (auto confirmation = sns::unsigned_confirmation(request))
    return sns::begin_request(sns::service::sns, tools_, request, caller_of(request), std::move(*confirmation));
  if (uses_json(request)) return begin_action(request, read_json(request.field("x-amz-target"), request.body));
  auto decoded = decode_form(request.query, is_form(request) ? std::string_view{request.body} : std::string_view{});
  if (auto* const why = std::get_if<refusal>(&decoded)) return begin_action(request, std::move(*why));
  auto& form = std::get<pairs>(decoded);
  const auto service = sns::service_of(form);
  if (service == sns::service::sqs) return begin_action(request, read_form(std::move(form)));
  return sns::begin_request(service, tools_, request, caller_of(request), std::move(form));
}

plan dialect_sqs::begin_action(const http_request& request, std::variant<input, refusal> read) const {
  if (const auto* why = std::get_if<refusal>(&read)) {
    plan refusing;
    refusing.route = "sqs";
    refusing.response = refused_in_any_service(*why, request);
    return refusing;
  }
  return plan_action(tools_, request, caller_of(request), std::move(std::get<input>(read)));
}

http_response dialect_sqs::refuse(const http_request& request, const problem& why) const {
  if (why.type == problem_type::unauthorized && sns::unsigned_confirmation(request))
    return sns::refusal_response(sns::invalid_token(), request);
  auto told = refusal_of(why);
  // A 403 to a receive ends a Celery worker (proto/api/sqs.md section 5.5).
  if (told.why == fault::throttled && may_be_receive(request)) told.why = fault::unavailable;
  return refused_in_any_service(told, request);
}

std::unique_ptr<request_signature> dialect_sqs::signature_of(const http_request& head) const {
  return std::make_unique<sigv4_signature>(head, signatures_);
}

} // namespace burrow::sqs
