// The SQS dialect (proto/api/sqs.md): two protocols on one port, told apart by the request. What a request takes from
// its first operation to its answer is a conversation (conversation.hpp).
#pragma once

#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/sqs/conversation.hpp"
#include "actors/gateway/sqs/options.hpp"
#include "actors/gateway/sqs/sigv4.hpp"

#include <string>
#include <vector>

namespace burrow::sqs {

/// Of the account that serves whoever does not say who they are.
inline constexpr std::string_view nobodys_number = "000000000000";

class dialect_sqs final : public dialect {
 public:
  /// `lives`: as of sealer.
  dialect_sqs(options with, const std::vector<seal_key>& keys, const queue::defaults& server,
              sealer::life_of lives = nullptr);

  /// Whether a request is in this dialect: on its own listener all but the paths of others, elsewhere what says so.
  [[nodiscard]] bool speaks(const http_request& head) const;

  [[nodiscard]] bool acts_on_get() const override { return true; }
  [[nodiscard]] bool is_signed() const override { return true; }
  [[nodiscard]] std::unique_ptr<request_signature> signature_of(const http_request& head) const override;
  [[nodiscard]] identity::demand demand_of(const http_request& head) const override;
  [[nodiscard]] body_rule body_limit(const http_request& head) const override;
  [[nodiscard]] plan ask_body_limit(const http_request& head) const override;
  [[nodiscard]] result<std::size_t> body_limit_by(const operation_result& answer) const override;
  [[nodiscard]] plan begin(http_request& request) const override;
  [[nodiscard]] bool goes_on(const http_request& request, plan& made, operation_result& outcome) const override;
  [[nodiscard]] http_response finish(const http_request& request, const plan& made,
                                     operation_result& outcome) const override;
  [[nodiscard]] http_response refuse(const http_request& request, const problem& why) const override;
  [[nodiscard]] event_page events(const http_request& request, plan& made, operation_result& outcome) const override;

 private:
  [[nodiscard]] caller caller_of(const http_request& request) const;

  const options options_;
  const tools tools_;
  const signature_checker signatures_;
};

} // namespace burrow::sqs
