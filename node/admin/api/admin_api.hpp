// The entry point of /admin/v1 (admin_routes.cpp has the routes). Handlers block on actors, so requests wait in bounded
// queues, each with one thread: for operators, for tenants, for redrives and for other nodes. The thread that replies
// to other nodes never queries them, so two nodes cannot wait for each other.
#pragma once

#include "node/admin/api/admin_context.hpp"
#include "node/base/background_thread.hpp"

#include <map>
#include <mutex>

namespace burrow {

/// How many requests of an account wait or are answered: a few, so that others find room, too. Any thread.
class account_turns {
 public:
  static constexpr std::size_t most = 8;
  /// Counts until it is let go. Null: there are too many.
  [[nodiscard]] std::shared_ptr<void> begin(const std::string& account) {
    const std::lock_guard lock(all_->mutex);
    auto& count = all_->counts[account];
    if (count == most) return nullptr;
    ++count;
    return {all_.get(), [all = all_, account](void*) {
              const std::lock_guard again(all->mutex);
              if (--all->counts[account] == 0) all->counts.erase(account);
            }};
  }

 private:
  struct table {
    std::mutex mutex;
    std::map<std::string, std::size_t> counts;
  };
  std::shared_ptr<table> all_ = std::make_shared<table>();
};

class admin_api {
 public:
  admin_api(caf::actor_system& system, caf::actor supervisor, const shard_client& shards, admin_facts facts);
  ~admin_api();
  admin_api(const admin_api&) = delete;
  admin_api& operator=(const admin_api&) = delete;

  /// `done` is called once, from the thread of this or from the caller's. Over requests_max waiting ones: 503.
  void handle(const http_request& request, std::function<void(http_response)> done);
  /// Any thread; `done` likewise.
  void redrive(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
               std::function<void(operation_result)> done);
  /// The part of /metrics that is not in the registry. Any thread; blocks for less than half a second.
  [[nodiscard]] std::string metrics(bool with_names) { return context_.scrape->text(with_names); }
  /// Any thread; blocks for a few seconds if shard 0 has no leader.
  [[nodiscard]] std::optional<cluster_groups> cluster() const { return context_.cluster(); }
  /// For the gateway, which counts.
  [[nodiscard]] std::shared_ptr<account_traffic> traffic() const { return context_.traffic; }
  /// Called once the listeners have their ports. `dialects` has the URLs of the other dialects, by name.
  void set_client_urls(const std::vector<std::string>& http,
                       const std::map<std::string_view, std::vector<std::string>>& dialects);
  /// Answers what waits and ends the thread.
  void stop();
  static constexpr std::size_t requests_max = 64;

 private:
  admin_context context_;
  background_thread own_{requests_max}, for_others_{requests_max};
  background_thread for_backups_{requests_max}; ///< checkpoints take long enough to delay the other nodes' queries
  account_turns views_, redrive_turns_;
  background_thread for_accounts_{requests_max}; ///< whatever they ask, operators do not wait for it
  background_thread for_redrives_{requests_max};
  account_turns issuer_turns_; ///< by client address, because a sign-in needs no key
  background_thread for_issuers_{requests_max};
};

} // namespace burrow
