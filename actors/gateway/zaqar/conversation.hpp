// What a handler gets: its request, and what all requests share. It returns a step (api/step.hpp).
#pragma once

#include "actors/gateway/api/step.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "actors/gateway/zaqar/query_string.hpp"
#include "actors/gateway/zaqar/signed_url.hpp"
#include "cluster/identity/credential.hpp"

#include <string>

namespace burrow::zaqar {

/// What all requests of a thread share.
struct tools {
  queue::defaults defaults;
  queue::dedupe_bounds claim_bounds;
  const sealer& seals;
  url_signer urls;
  bool authenticates = false;
  subscription_rules subscriptions;
};

/// A request whose headers have passed the checks. It lives until the response, so steps may refer to it.
struct request {
  const tools& with;
  const http_request& http;
  query_string query;
  std::string account{}, client{};
  std::string queue{};   ///< empty if the path names none
  std::string_view id{}; ///< the path's message, claim or subscription, not decoded

  [[nodiscard]] std::string queue_path() const { return "/v2/queues/" + queue; }
  [[nodiscard]] queue_ref ref() const { return {account, queue}; }
};

using handler = step (*)(request&);

} // namespace burrow::zaqar
