// Verified tokens by their hash, within a limit of bytes. The least recently used go first. Pure.
#pragma once

#include "cluster/identity/claims.hpp"

#include <list>
#include <map>

namespace burrow::oidc {

struct cached_token {
  std::string issuer_name;
  std::vector<std::string> facts;
  std::shared_ptr<const identity::token_holder> holder;
  instant until;             ///< when the token expires, or its signing key becomes stale
  identity::digest table{};  ///< of the table in which `keys` were looked up
  identity::key_list keys{}; ///< with `holder`
};

class token_cache {
 public:
  using token_ptr = std::shared_ptr<const cached_token>;

  explicit token_cache(std::size_t bytes_max)
      : bytes_max_(bytes_max) {}

  /// Null if it is absent or too old.
  [[nodiscard]] token_ptr find(const identity::secret_hash& hash, instant now);
  void put(const identity::secret_hash& hash, token_ptr token);
  void clear();

 private:
  struct entry {
    identity::secret_hash hash;
    token_ptr token;
    std::size_t bytes = 0;
  };
  void erase(std::list<entry>::iterator position);

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::list<entry> by_use_;
  std::map<identity::secret_hash, std::list<entry>::iterator> by_hash_;
};

} // namespace burrow::oidc
