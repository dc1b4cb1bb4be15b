// Pre-signed URLs (proto/api/zaqar.md section 6): what one allows, and its signature under the cluster's own keys.
#pragma once

#include "actors/gateway/api/seal.hpp"
#include "actors/gateway/zaqar/response.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace burrow::zaqar {

struct url_grant {
  std::string project;
  std::set<std::string> paths, methods;
  instant expires; ///< whole seconds
};

/// The body of a request to share the queue at `queue_path`. `lifetime_max` is as in url_rules.
[[nodiscard]] checked<url_grant> read_grant(std::string_view body, std::string project, const std::string& queue_path,
                                            instant now, duration lifetime_max);

struct url_rules {
  /// A URL is valid only while this is as it was. Otherwise anyone could sign URLs for any account before
  /// authentication is turned on, and use them afterwards.
  bool authenticates = false;
  duration lifetime_max{0}; ///< 0: no limit
  /// The time of an account's last revocation. The signature covers it, so a new one ends all URLs. May be null.
  std::function<instant(std::string_view account)> revoked{};
};

class url_signer {
 public:
  url_signer(const sealer& seals, url_rules rules)
      : seals_(seals)
      , rules_(std::move(rules)) {}

  [[nodiscard]] duration lifetime_max() const { return rules_.lifetime_max; }
  [[nodiscard]] std::string sign(const url_grant& grant) const;
  /// Whether the URL-* headers are a valid signature that has not expired and covers the request.
  [[nodiscard]] bool allows(const http_request& head) const;

 private:
  [[nodiscard]] std::string signed_text(const url_grant& grant) const;

  const sealer& seals_;
  url_rules rules_;
};

/// A date with an optional time, fraction and zone; UTC if it has no zone. The fraction is dropped.
[[nodiscard]] std::optional<instant> parse_iso_time(std::string_view text);
/// YYYY-MM-DDTHH:MM:SS in UTC.
[[nodiscard]] std::string iso_time(instant at);

} // namespace burrow::zaqar
