// AWS Signature Version 4 (proto/api/sqs.md section 3), in a header field or in the query. Says whether a request was
// signed with a secret, and knows nothing of whose that is.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/gateway/aws/common/fault.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace burrow::sqs {

/// What a request says of its signature.
struct signature {
  std::string id;                   ///< of the access key
  std::string day, region, service; ///< what else the signing key is made of
  std::string date;                 ///< yyyymmddThhmmssZ
  std::string headers;              ///< names of the signed ones, as given
  std::string digits;
  std::int64_t expires_s = 0; ///< of a presigned URL; 0: the signature is in a header field
  std::string body_hash;      ///< by a body_hasher, never from the request; empty: the check makes it
};
/// Refuses what no secret could make good, too: no body is read for it.
[[nodiscard]] std::variant<signature, refusal> read_signature(const http_request& head);

/// Keeps contexts, and signing keys of those who have signed well: one a thread.
class signature_checker {
 public:
  signature_checker();
  ~signature_checker();
  signature_checker(const signature_checker&) = delete;
  signature_checker& operator=(const signature_checker&) = delete;

  /// Nothing if the request was signed so with `secret`. `owner` stands for the secret as long as it lives: another one
  /// has another owner. Null: nothing is kept.
  [[nodiscard]] std::optional<refusal> check(const http_request& request, const signature& with,
                                             std::string_view secret, std::shared_ptr<const void> owner) const;

 private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace burrow::sqs
