// What /admin/v1/queues, history, messages, why, dead and purge do, apart from HTTP.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "cluster/queue/types/settings.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/shard_usage.hpp"
#include "node/admin/queues/queue_lists.hpp"
#include "node/base/files/audit.hpp"

#include "actors/gateway/api/problem.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <variant>

namespace burrow {

class identity_store;
class message_views;
class purge_requests;
class queue_survey;

struct queue_api_options {
  const shard_client& shards;
  clock_source clock;
  std::shared_ptr<audit_log> audit;
  std::uint64_t claimed_max = 0; ///< of queues that do not say; 0 = no bound
  bool operators_see_bodies = true;
  bool (*has_deny_policy)(const queue::settings&) = nullptr;
  std::size_t scan_limit = 0;          ///< limits.scan_messages
  std::size_t examined_queues_max = 0; ///< limits.scan_queues
  bool is_default_ttl_unset = false;   ///< limits.default_ttl
};

/// Relates a search to its account's byte rate.
struct search_meter {
  std::uint64_t rate = 0;       ///< bytes per second; 0 = no limit
  std::uint64_t bytes_read = 0; ///< set by the search
};

/// What people of an account are told who ask about another: the same whether it is there or not.
[[nodiscard]] problem not_theirs();

class queue_api {
 public:
  queue_api(job_runner& jobs, const queue_api_options& options);
  ~queue_api();

  using answer = std::variant<nlohmann::ordered_json, problem>;
  /// Who asks, if not an operator: then the answer is about their account alone.
  using viewer = std::optional<account_view>;
  // These take the query string as it was sent. Any thread.
  [[nodiscard]] answer queues(std::string_view query, const viewer& of);
  [[nodiscard]] answer history(std::string_view query, const viewer& of);
  [[nodiscard]] answer messages(std::string_view query, const viewer& of, search_meter& meter);
  [[nodiscard]] answer selection(std::string_view query, const viewer& of, search_meter& meter);
  [[nodiscard]] answer retry_errors(std::string_view query, const viewer& of);
  [[nodiscard]] answer kinds(std::string_view query, const viewer& of);
  [[nodiscard]] answer why(std::string_view query, const viewer& of);
  [[nodiscard]] answer parts(std::string_view query, const viewer& of);
  /// Returns each node's takers_told() for a queue, or for an account if the queue's name is empty.
  using taker_source = std::function<std::vector<std::string>(const queue_ref&)>;
  [[nodiscard]] answer takers(std::string_view query, const viewer& of, const taker_source& ask_nodes,
                              const identity_store& keys);
  [[nodiscard]] answer dead(std::string_view query, const viewer& of);
  [[nodiscard]] answer purges(std::string_view query, const viewer& of);
  /// Returns the members of a response that depend on the dialects.
  using access_describer =
      std::function<nlohmann::ordered_json(const queue_ref&, const std::optional<queue::settings>&)>;
  [[nodiscard]] answer one_queue(std::string_view query, const viewer& of, const access_describer& describe);

  /// The sum over the queues that the viewer's patterns cover, from the latest survey.
  [[nodiscard]] usage_page usage_seen_by(const account_view& of);
  /// Null if the first survey takes longer than a moment.
  [[nodiscard]] std::shared_ptr<const survey> latest_survey();
  [[nodiscard]] std::vector<cluster_event> subscription_events() const;

  struct order {
    const nlohmann::ordered_json& body;
    std::string who, request_id;
    const viewer& of;
  };
  [[nodiscard]] answer purge(const order& what);
  [[nodiscard]] answer delete_messages(const order& command);
  [[nodiscard]] answer retry_messages(const order& command);

 private:
  [[nodiscard]] std::shared_ptr<const survey> seen_by(const viewer& of);

  struct shown_page {
    std::string query;
    std::weak_ptr<const std::vector<surveyed_queue>> queues;
    instant at;
    nlohmann::ordered_json page;
  };

  queue_api_options o_;
  std::mutex mutex_;
  shown_page last_; ///< that an operator was given
  const std::unique_ptr<queue_survey> survey_;
  const std::unique_ptr<message_views> views_;
  const std::unique_ptr<purge_requests> purges_;
};

} // namespace burrow
