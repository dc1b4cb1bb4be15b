// Proxies in front of the node (proxy.trusted), whose word counts for where a request began: for logs, the audit and
// what is counted by address. It gives nobody a right.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/text/ip_network.hpp"
#include "cluster/base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace burrow {

class trusted_proxies {
 public:
  /// Addresses and networks such as 10.0.0.0/8, separated by commas. Error: config_invalid.
  [[nodiscard]] static result<trusted_proxies> of(std::string_view list);
  [[nodiscard]] bool has(std::string_view address) const;
  /// Where a request began that `proxy`, which is one of these, has passed on: the last address in X-Forwarded-For that
  /// is none of them. What stands before it may be anybody's invention.
  [[nodiscard]] std::string client_of(const http_request& head, std::string_view proxy) const;

 private:
  std::vector<ip_network> all_;
};

} // namespace burrow
