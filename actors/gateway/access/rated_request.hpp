// What one request takes of its account's rates, and what its client is told of them.
#pragma once

#include "actors/gateway/api/dialect.hpp"
#include "actors/identity/rate_keeper.hpp"

#include <string>

namespace burrow {

class rated_request {
 public:
  /// Asked when the head is read; `bytes` of the request are known by then. False: the account is over a rate, and the
  /// request takes nothing.
  [[nodiscard]] bool begin(rate_keeper& rates, std::string account, const identity::rate_bounds& most,
                           std::uint64_t bytes, rate_class kind = rate_class::ordinary);
  /// The next request is another one's affair.
  void clear() { rates_ = nullptr; }
  [[nodiscard]] bool is_refused() const { return rates_ != nullptr && now_.refused; }
  /// The rate that keeps an admitted request from claiming, if there is one.
  [[nodiscard]] std::optional<identity::rate_kind> claim_refusal() const {
    return rates_ != nullptr ? claim_refusal_ : std::nullopt;
  }
  [[nodiscard]] identity::rate_kind over() const { return now_.kind; }
  /// The request and its answer, or another piece of it, had so many bytes.
  void took(std::uint64_t bytes);
  /// For streams: takes as many of `wanted` bytes as may be sent now under the rates `most`, and returns that number.
  [[nodiscard]] std::uint64_t take_up_to(std::uint64_t wanted, const identity::rate_bounds& most);
  /// RateLimit-Policy and RateLimit, each with the line's end before it.
  void write_fields(std::string& head) const;
  [[nodiscard]] problem refusal() const;
  /// Puts into a refusal when to come again.
  void set_wait(http_response& refused) const;

 private:
  rate_keeper* rates_ = nullptr; ///< null: nobody counts
  std::string account_;
  identity::rate_bounds most_{};
  identity::rate_standing now_;
  std::optional<identity::rate_kind> claim_refusal_;
  std::uint64_t paid_ = 0; ///< bytes that begin() took
};

} // namespace burrow
