// The list of dialects. No other file outside a dialect's folder may include its headers.
#include "node/server/dialects.hpp"

#include "actors/gateway/native/dialect_native.hpp"
#include "actors/gateway/sqs/dialect_sqs.hpp"
#include "actors/gateway/zaqar/dialect_zaqar.hpp"

#include <fmt/format.h>

namespace burrow {

std::vector<configured_dialect> configured_dialects(const settings& s) {
  return {
      {describe_native({.unknown_parameters = s.unknown_parameters}), s.http, {}},
      {sqs::describe({.account = s.sqs_account, .region = s.sqs_region, .url = s.sqs_url}), s.sqs,
       fmt::format("account {}, region {}", s.auth != "none" ? "of the key" : s.sqs_account, s.sqs_region)},
      {zaqar::describe(std::chrono::seconds(s.zaqar_url_lifetime)), s.zaqar, {}},
  };
}

} // namespace burrow
