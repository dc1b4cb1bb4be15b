// The entry point for Keystone credentials, shared by all HTTP threads. A check never blocks: it is answered from the
// cache, or it returns a validation to wait for. Requests with the same token share one validation.
#pragma once

#include "actors/gateway/access/keystone/cache.hpp"
#include "actors/gateway/access/source_queue.hpp"
#include "actors/gateway/access/keystone/validator.hpp"
#include "actors/gateway/api/http.hpp"

namespace burrow {
class request_signature;
}

namespace burrow::keystone {

struct authenticator_parts {
  std::unique_ptr<http_pool> pool;
  password_source password;
  std::shared_ptr<const identity_store> identities;
  tenant_changes tenants;
  std::function<clock_reading()> clock;
  std::shared_ptr<prometheus::Registry> registry;
};

class authenticator {
 public:
  static constexpr std::size_t running_max = 16, queued_max = 4096, queued_per_source_max = 256;
  /// A validation that has waited this long for its turn fails.
  static constexpr duration queue_time_max{5000};

  /// Starts to sign in, without waiting for Keystone.
  authenticator(options with, authenticator_parts parts);
  ~authenticator() { stop(); }
  authenticator(const authenticator&) = delete;
  authenticator& operator=(const authenticator&) = delete;

  /// `token` satisfies may_be_token(), and `hash` is its SHA-256. `source` is the client's address.
  [[nodiscard]] check_result check_token(std::string_view token, const cache_key& hash, std::string_view source);
  /// Whether a signature with this access key id, which is not one of Burrow's keys, is for Keystone to verify.
  [[nodiscard]] bool verifies(std::string_view key_id) const { return options_.ec2 && is_ec2_access_id(key_id); }
  /// Checks the signature of a complete request. A wrong one is refusal::token, and an unknown id refusal::unknown.
  [[nodiscard]] check_result check_signature(request_signature& signature, const http_request& request);
  /// Checks that the project of a pre-signed URL is still enabled. The timing is the same as for a token.
  [[nodiscard]] check_result check_project(const std::string& id, std::string_view source);
  /// Asks Keystone, without the cache. `done` runs on the pool's thread. The caller limits the reads in flight.
  void read_project(const std::string& id, const project_reader::completion& done) const;

  [[nodiscard]] const std::string& url() const { return options_.url; }
  [[nodiscard]] service_health health() const;
  /// Validations in progress never finish after this.
  void stop() { parts_.pool->stop(); }

 private:
  struct job {
    cache_key key{};
    std::string token{};                    ///< empty for a signature
    std::vector<signed_parts> candidates{}; ///< empty for a token
    std::string project{};                  ///< set instead of both, for a pre-signed URL
    /// Whether the outcome holds for every request with this key. False for a signature that this node could not
    /// verify.
    bool is_shared = true;
    duration queued_at{};
    std::shared_ptr<validation> pending{};
  };

  [[nodiscard]] cache::advice consult_cache(const cache_key& key);
  [[nodiscard]] check_result follow(const cache::advice& advice, job next, std::string_view source);
  /// Null if too many are waiting.
  [[nodiscard]] std::shared_ptr<validation> enqueue(job next, std::string_view source);
  // On the pool's thread.
  void start_queued();
  void start(const job& next);
  void finish(const job& done, outcome validated);
  [[nodiscard]] outcome record(const job& done, outcome validated);

  const options options_;
  const authenticator_parts parts_;
  metrics metrics_;
  client client_;
  project_reader projects_;
  validator validator_;
  std::size_t running_ = 0; ///< only the pool's thread uses it
  std::mutex mutex_;        ///< guards the next three
  cache cache_;
  source_queue<job> queue_{queued_max, queued_per_source_max};
  std::map<cache_key, std::shared_ptr<validation>> shared_; ///< queued or running
};

} // namespace burrow::keystone
