#include "cluster/codec/rates_codec.hpp"

#include "cluster/base/limits.hpp"
#include "cluster/codec/wire_limits.hpp"
#include "proto/identity.pb.h"

#include <algorithm>

namespace burrow::codec {
namespace {

/// What one account takes at most, with its tags and lengths.
constexpr std::size_t rates_entry_bytes_max = limits::name_bytes_max + 32;
constexpr std::size_t rates_entries_max = limits::control_order_bytes_max / rates_entry_bytes_max;

} // namespace

std::vector<std::string> encode_rates(const std::vector<identity::account_use>& uses) {
  std::vector<std::string> out;
  for (std::size_t begin = 0; begin < uses.size(); begin += rates_entries_max) {
    proto::rates_told message;
    for (std::size_t i = begin; i < std::min(uses.size(), begin + rates_entries_max); ++i) {
      const auto& [requests, bytes] = uses[i].use;
      auto& one = *message.add_accounts();
      one.set_account(uses[i].account);
      one.set_requests_us(requests.used_us);
      one.set_requests_refused(requests.refused);
      one.set_bytes_us(bytes.used_us);
      one.set_bytes_refused(bytes.refused);
    }
    out.push_back(message.SerializeAsString());
  }
  return out;
}

result<std::vector<identity::account_use>> decode_rates(std::string_view bytes) {
  if (bytes.size() > limits::control_order_bytes_max) return errc::too_large;
  proto::rates_told in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || in.accounts().empty()) return errc::malformed;
  std::vector<identity::account_use> out;
  for (const auto& one : in.accounts()) {
    if (one.account().empty() || one.account().size() > limits::name_bytes_max) return errc::malformed;
    out.push_back(
        {one.account(), {{{one.requests_us(), one.requests_refused()}, {one.bytes_us(), one.bytes_refused()}}}});
  }
  return out;
}

} // namespace burrow::codec
