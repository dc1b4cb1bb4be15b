// What a handler of SQS gets, and what all handlers use. A handler returns a step (api/step.hpp).
#pragma once

#include "actors/common/operation.hpp"
#include "actors/gateway/api/seal.hpp"
#include "actors/gateway/api/step.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "actors/gateway/aws/sqs/message_attributes.hpp"
#include "actors/gateway/aws/sqs/queue_attributes.hpp"
#include "actors/gateway/aws/common/reply.hpp"

#include <memory>
#include <optional>
#include <string>

namespace burrow::sqs {

/// What all requests of a thread share.
struct tools {
  queue::defaults defaults; ///< where settings and requests are silent
  sealer seals;
  digester digests;
  std::int64_t max_delay_s = 0; ///< of a send
  subscription_rules subscriptions{};
  bool authenticates = false;
  naming::alias_test has_alias{};
  bool is_lenient = false; ///< common/leniency.hpp
};

/// What is known of a request beside its parameters.
struct caller {
  naming names;
  std::string base_url;   ///< scheme, host and port, by which it came
  std::string sender;     ///< the access key id; empty: it was not signed
  std::string path_queue; ///< the queue that the path names; empty: none
  instant now;
};

/// It lives until the response, so steps may refer to it.
struct request {
  const tools& with;
  const http_request& http;
  caller by;
  input in;
  std::string name{};     ///< of its queue; the signer's rights are checked against it
  identity::right need{}; ///< for its first operation

  [[nodiscard]] queue_ref ref() const { return ref_of(name); }
  [[nodiscard]] queue_ref ref_of(std::string queue) const { return {by.names.tenant, std::move(queue)}; }
  [[nodiscard]] std::string url_of(std::string_view queue) const;
  [[nodiscard]] bool is_batch() const { return facts_of(in.what).is_batch; }
  /// The response of an action without output.
  [[nodiscard]] http_response no_result() const { return reply{in}.done(http.request_id); }
  /// The response of an action whose output is one text.
  [[nodiscard]] http_response text_result(std::string_view field, std::string_view value) const;
};

[[nodiscard]] bool is_form(const http_request& http);
/// Whether it uses the JSON protocol, and not the Query protocol.
[[nodiscard]] bool uses_json(const http_request& http);
[[nodiscard]] http_response refusal_response(const refusal& why, const http_request& http);
[[nodiscard]] refusal queue_missing();
[[nodiscard]] refusal parameter_missing(std::string_view parameter);

/// Sets `r.name` from QueueUrl or the path.
[[nodiscard]] std::optional<refusal> find_queue(request& r);

/// Reads the settings of the request's queue. A queue without settings does not exist.
template <class Then>
[[nodiscard]] step read_queue(const request& r, Then then) {
  return perform<queue::settings_answer>(r.ref(), queue::get_settings{},
                                         [next = std::move(then)](const queue::settings_answer& found) -> step {
                                           if (found.revision == 0) return queue_missing();
                                           return next(found);
                                         });
}

/// What is wrong with a batch as a whole; nothing for an action that is none.
[[nodiscard]] std::optional<refusal> check_batch(const input& given);

/// An entry of a batch that failed, or was refused before the operation.
struct failed_entry {
  std::string id;
  refusal why;
};
void answer_failed(reply& to, const std::vector<failed_entry>& failed);

} // namespace burrow::sqs
