// Keeps an account's limits when its shards are led by several nodes. Each node checks inserts against the usage that
// it knows (tenant_account), and that figure ages while other nodes store and delete. The gate decides whether it is
// recent enough for a request, or must be read again from the leaders first. One per tenant and node; thread-safe.
//
// After a refresh that found `left` of a limit unused, a node admits only a part of that before the next one:
// left / 2k in the first 100 ms and left / 20k later, for an account on k shards. Stale figures therefore let in less
// than 5 % of the limit on all nodes together. An account far below its limits rarely waits; near a limit each request
// waits for a refresh that began after it arrived, so a refusal never rests on old figures.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

namespace burrow {

struct account_usage {
  std::uint64_t queues = 0, bytes = 0, subscriptions = 0, schedules = 0;
};

class usage_gate {
 public:
  /// A request waits no longer than this; then it is checked against the figures that the node has.
  static constexpr duration wait_max{1'000};

  struct request {
    account_usage limit;        ///< 0 = none
    account_usage amount;       ///< the most that it is expected to add
    bool needs_refresh = false; ///< it was refused on old figures
    duration arrived{0};
    std::optional<std::uint64_t> refreshes_before{}; ///< set by the first admit()
    bool confirmed = false;                          ///< set by admit(): the figures were read after it arrived
    std::optional<account_usage> charged{};          ///< set when it is admitted; pass it to release() afterwards
  };

  /// `shards`: how many the account has.
  explicit usage_gate(std::size_t shards)
      : shards_(shards) {}

  /// Admits the request by setting `charged`, or leaves it to try again. True: the caller must start a refresh.
  [[nodiscard]] bool admit(request& one, duration now);
  /// An admitted request was applied, or never will be.
  void release(const account_usage& charged);

  /// Returns the number of the refresh.
  std::uint64_t begin_refresh();
  void record(shard_id shard, const account_usage& usage);
  /// A wide account also has the shards that hold its partitions.
  void set_shards(std::size_t shards);
  /// Shards that did not respond (`complete` is false) keep their last figures.
  void end_refresh(duration now, bool complete);
  /// Forgets a refresh that was requested or begun, because the actor that runs it has exited.
  void cancel_refresh();

 private:
  using quantity = std::uint64_t account_usage::*;
  [[nodiscard]] std::uint64_t left(const request& one, quantity which) const;
  [[nodiscard]] std::uint64_t slack(const request& one, quantity which) const;
  [[nodiscard]] std::uint64_t unobserved(quantity which) const { return admitted_.*which - observed_.*which; }
  [[nodiscard]] bool has_room(const request& one, quantity which, duration age) const;
  [[nodiscard]] bool may_pass(const request& one, duration now) const;
  [[nodiscard]] bool should_prefetch(const request& one, duration now) const;

  std::mutex guard_;
  std::uint64_t shards_;
  std::map<shard_id, account_usage> by_shard_;
  account_usage total_;
  account_usage admitted_, released_;  ///< running sums
  account_usage observing_, observed_; ///< `released_` when the running and the last finished refresh began
  std::uint64_t uncharged_ = 0;        ///< requests since the last refresh whose queue was assumed to exist
  std::uint64_t begun_ = 0, finished_ = 0;
  duration finished_at_{0};
  bool refreshing_ = false, complete_ = false;
};

} // namespace burrow
