// Requests to the SQS dialect: whatever is taken keeps its form, and both readers stay within what they were given.
#include "actors/text/json_scan.hpp"
#include "actors/gateway/aws/sqs/message_attributes.hpp"
#include "actors/gateway/aws/sqs/queue_attributes.hpp"
#include "actors/gateway/aws/common/sigv4.hpp"
#include "cluster/base/assert.hpp"

#include <algorithm>

namespace {

using namespace burrow;

void check(sqs::input& in) {
  BURROW_ASSERT(sqs::facts_of(in.what).is_batch || in.entries.size() == 1);
  for (auto& one : in.entries) {
    BURROW_ASSERT(utf8_is_valid(one.body) && utf8_is_valid(one.id));
    if (!sqs::put_in_order(one.attributes).empty() || !sqs::check_system(one.system).empty()) continue;
    // What may be sent comes back the same.
    queue::message_attributes kept;
    const auto stored = one.body + sqs::keep(one, kept);
    const auto back = sqs::attributes_of(kept, stored);
    BURROW_ASSERT(back.sent == one.attributes);
    BURROW_ASSERT(back.trace_header == (one.system.empty() ? "" : one.system[0].value));
  }
}

void check_as_name_policy_and_date(const std::string& text) {
  const sqs::naming names{"default", "000000000000", "us-east-1", 0, true};
  const auto queue = names.queue_at(text);
  BURROW_ASSERT(!queue || sqs::is_queue_name(*queue));

  sqs::input permission;
  permission.what = sqs::action::add_permission;
  permission.label = "a";
  permission.account_ids = {"1"};
  permission.actions = {"*"};
  const auto policy = sqs::policy_after(permission, text, names.arn_of("q"));
  if (const auto* written = std::get_if<std::string>(&policy)) BURROW_ASSERT(json_is_valid(*written));

  http_request request;
  request.fields = {{"Authorization", "AWS4-HMAC-SHA256 Credential=A/20150830/r/sqs/aws4_request, SignedHeaders=host"},
                    {"Date", text}};
  request.received = instant{1'440'938'160'000};
  const auto signature = sqs::read_signature(request);
  if (const auto* accepted = std::get_if<sqs::signature>(&signature)) BURROW_ASSERT(accepted->date.size() == 16);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text{reinterpret_cast<const char*>(data), size};
  const auto half = text.find('\n');
  const auto first = text.substr(0, half), rest = half == text.npos ? std::string{} : text.substr(half + 1);
  for (auto read : {sqs::read_form(first, rest), sqs::read_json("AmazonSQS." + first, rest)}) {
    if (auto* in = std::get_if<sqs::input>(&read)) check(*in);
  }
  check_as_name_policy_and_date(text);
  queue::message_attributes any;
  any.meta["sqs-attributes"] = text;
  any.trailer_bytes = static_cast<std::uint32_t>(rest.size());
  static_cast<void>(sqs::attributes_of(any, text));
  return 0;
}
