// Lists queues, for the views and for /metrics. Each pass starts from the records of the previous one:
//
// 1. It lists the shards that may have changed. A shard that does not respond keeps its records, marked as silent.
// 2. A queue that is listed again keeps its details.
// 3. It reads the details of a limited number of queues.
#pragma once

#include "node/admin/common/shard_usage.hpp"
#include "node/admin/survey/survey.hpp"

#include <functional>
#include <map>
#include <optional>

namespace burrow {

class shard_client;

enum class lister_scope : std::uint8_t {
  /// Every queue of every shard. If their details exceed the limit, successive passes read them in turn.
  cluster,
  /// The shards that this node leads, so no read leaves the node. Partitions are not added up. It keeps only the
  /// records that could get series, and reads the details of the sampled ones (queue_selection.hpp).
  led_shards,
};

struct lister_options {
  lister_scope scope = lister_scope::cluster;
  std::size_t limit = 0; ///< of the queues whose details one pass reads
  std::function<clock_reading()> clock{};
  bool (*has_deny_policy)(const queue::settings&) = nullptr;
};

/// The sum of the queues that have messages, including those whose records are not kept.
struct account_total {
  std::uint64_t visible = 0, delayed = 0, claimed = 0, bytes = 0;
  std::uint64_t queues = 0;  ///< counted by their first partition
  std::uint64_t records = 0; ///< counts every partition

  [[nodiscard]] std::uint64_t messages() const { return visible + delayed + claimed; }
  account_total& operator+=(const account_total& more);
};
using account_totals = std::map<shard_id, std::map<tenant_id, account_total>>;
/// What counts towards the quotas. Unlike account_total, it includes empty queues, endings and remembered keys.
using shard_holdings = std::map<shard_id, std::map<tenant_id, account_holdings>>;

/// Not thread-safe.
class queue_lister {
 public:
  /// Gets the number of queues that the pass has counted so far.
  using stop_test = std::function<bool(std::size_t)>;

  queue_lister(const shard_client& shards, lister_options options)
      : shards_(shards)
      , options_(std::move(options)) {}

  /// Runs one pass, and blocks its caller. Returns null if it cannot tell which shards the node leads, or if
  /// `should_stop` returns true. The latter also frees all records.
  [[nodiscard]] std::shared_ptr<const survey> list(const stop_test& should_stop);
  /// These two are of the latest pass, and only for lister_scope::led_shards.
  [[nodiscard]] const account_totals& accounts() const { return accounts_; }
  [[nodiscard]] const shard_holdings& holdings() const { return holdings_; }

 private:
  struct shard_state {
    std::optional<std::uint64_t> commands_applied{}; ///< before it was listed; no value: list it again
    duration listed_at{0};
  };
  struct pass;

  [[nodiscard]] bool is_local() const { return options_.scope == lister_scope::led_shards; }
  [[nodiscard]] instant date_at(const clock_reading& own) const;
  [[nodiscard]] bool find_changed_shards(pass& current);
  void forget(shard_id shard);
  void list_shards(pass& current);
  void list_unnamed_accounts(pass& current);
  void request(pass& current, shard_id shard, const tenant_id& account) const;
  void read_pages(pass& current);
  void add_page(pass& current, shard_id shard, const tenant_id& account, const queue::queues_answer& page) const;
  void trim(queue_list& records, const clock_reading& now) const;
  [[nodiscard]] survey finish(pass& current);
  [[nodiscard]] queue_list merge(pass& current) const;
  [[nodiscard]] bool read_in_turn(queue_list& parts, const pass& current) const;
  [[nodiscard]] bool read_sampled(queue_list& parts, const pass& current) const;

  const shard_client& shards_;
  const lister_options options_;
  survey previous_;
  std::map<shard_id, shard_state> states_; ///< the shards whose records are kept
  account_totals accounts_;
  shard_holdings holdings_;
  std::optional<clock_reading> shard_date_; ///< the date in the latest page, and when that was read
};

} // namespace burrow
