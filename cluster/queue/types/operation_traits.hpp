// One row per operation: everything that admission, routing and the retry cache need to know about its kind. There is
// no default row, so an operation without one does not compile. The rows of operations that never reach a shard are in
// cluster/routing/operation_traits.hpp.
#pragma once

#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/query.hpp"
#include "cluster/queue/types/version.hpp"

#include <cstddef>
#include <cstdint>
#include <variant>

namespace burrow::queue {

enum class access_mode : std::uint8_t { reads, writes };
/// An operation `on_account` is split by the dispatcher, and one `on_shard` comes from the cluster itself.
enum class operation_scope : std::uint8_t { on_queue, on_account, on_shard };
/// Under overload, operations that add messages are refused before those that remove them (native.md section 14).
enum class admission_rank : std::uint8_t { refused_first, refused_next, refused_last };
/// The retry of a `deduplicated` operation gets the original reply (retry_cache.hpp). Any other runs again, and
/// must be harmless the second time.
enum class retry_mode : std::uint8_t { deduplicated, runs_again };
/// An operation that `grows` the store is refused when the disk is nearly full. A redrive counts, because it may bring
/// bodies to another shard.
enum class store_effect : std::uint8_t { grows, no_growth };

template <class Operation>
struct traits_row {
  access_mode access;
  operation_scope scope;
  admission_rank rank;
  retry_mode retry;
  store_effect store;
  /// The share of an entry's work limit that it reserves, in messages (shares.hpp).
  std::size_t (*work)(const Operation&);
};

template <class Operation>
inline constexpr auto traits = Operation::needs_a_row_in_operation_traits_hpp;

/// Values for the columns.
namespace columns {

using enum access_mode;
using enum operation_scope;
using enum admission_rank;
using enum retry_mode;
using enum store_effect;

inline constexpr auto not_logged = [](const auto&) -> std::size_t { return 0; };
inline constexpr auto one_message = [](const auto&) -> std::size_t { return 1; };
inline constexpr auto whole_entry = [](const auto&) -> std::size_t { return limits::entry_messages_max; };
inline constexpr auto per_item = [](const auto& command) -> std::size_t { return command.items.size(); };
inline constexpr auto per_target = [](const auto& command) -> std::size_t { return command.targets.size(); };
[[nodiscard]] std::size_t work_of(const insert& command);
[[nodiscard]] std::size_t work_of(const purge& command);
[[nodiscard]] std::size_t work_of(const subscribe& command);
[[nodiscard]] std::size_t work_of(const take& command);
[[nodiscard]] std::size_t work_of(const renew& command);
[[nodiscard]] std::size_t work_of(const unclaim& command);
[[nodiscard]] std::size_t work_of(const redrive& command);
[[nodiscard]] std::size_t work_of(const left& command);

} // namespace columns

// A macro, because an explicit specialization would name the operation twice and double the width of the table.
#define BURROW_OPERATION(operation, ...)                                                                               \
  template <>                                                                                                          \
  inline constexpr auto traits<operation> = [] {                                                                       \
    using namespace columns;                                                                                           \
    return traits_row<operation>{__VA_ARGS__};                                                                         \
  }()

// clang-format off
//               operation      access  scope       rank           retry         store      work
BURROW_OPERATION(insert,        writes, on_queue,   refused_first, deduplicated, grows,     work_of);
BURROW_OPERATION(take,          writes, on_queue,   refused_next,  deduplicated, no_growth, work_of);
BURROW_OPERATION(change,        writes, on_queue,   refused_last,  deduplicated, no_growth, per_target);
BURROW_OPERATION(remove,        writes, on_queue,   refused_last,  deduplicated, no_growth, per_target);
BURROW_OPERATION(settle,        writes, on_queue,   refused_last,  deduplicated, no_growth, per_target);
BURROW_OPERATION(renew,         writes, on_queue,   refused_last,  deduplicated, no_growth, work_of);
BURROW_OPERATION(retry_jobs,    writes, on_queue,   refused_next,  deduplicated, no_growth, one_message);
BURROW_OPERATION(erase_job,     writes, on_queue,   refused_next,  deduplicated, no_growth, one_message);
BURROW_OPERATION(purge,         writes, on_queue,   refused_next,  deduplicated, no_growth, work_of);
BURROW_OPERATION(unclaim,       writes, on_queue,   refused_last,  deduplicated, no_growth, work_of);
BURROW_OPERATION(configure,     writes, on_queue,   refused_next,  deduplicated, no_growth, one_message);
BURROW_OPERATION(subscribe,     writes, on_queue,   refused_next,  deduplicated, no_growth, work_of);
BURROW_OPERATION(redrive,       writes, on_queue,   refused_first, deduplicated, grows,     work_of);
BURROW_OPERATION(cancel_task,   writes, on_queue,   refused_next,  deduplicated, no_growth, one_message);
BURROW_OPERATION(redrive_step,  writes, on_queue,   refused_next,  runs_again,   no_growth, whole_entry);
BURROW_OPERATION(arrive,        writes, on_shard,   refused_next,  runs_again,   no_growth, per_item);
BURROW_OPERATION(left,          writes, on_shard,   refused_next,  runs_again,   no_growth, work_of);
BURROW_OPERATION(clock,         writes, on_shard,   refused_next,  runs_again,   no_growth, whole_entry);
BURROW_OPERATION(registry_put,  writes, on_shard,   refused_next,  runs_again,   no_growth, one_message);
BURROW_OPERATION(set_version,   writes, on_shard,   refused_next,  runs_again,   no_growth, whole_entry);
BURROW_OPERATION(begin_life,    writes, on_shard,   refused_next,  runs_again,   no_growth, one_message);
BURROW_OPERATION(hold_arrivals, writes, on_shard,   refused_last,  runs_again,   no_growth, one_message);
BURROW_OPERATION(list_messages, reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(get_claim,     reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(get_message,   reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(get_jobs,      reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(list_endings,  reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(queue_stats,   reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(look,          reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(get_settings,  reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(list_tasks,    reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(get_task,      reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(list_queues,   reads,  on_account, refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(list_tenants,  reads,  on_account, refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(list_subscriptions, reads, on_queue, refused_next, runs_again,  no_growth, not_logged);
BURROW_OPERATION(change_schedule, writes, on_queue, refused_next,  deduplicated, no_growth, one_message);
BURROW_OPERATION(list_schedules, reads, on_queue,   refused_next,  runs_again,   no_growth, not_logged);
BURROW_OPERATION(seal_parts,    writes, on_queue,   refused_next,  deduplicated, no_growth, one_message);
BURROW_OPERATION(report_parts,  writes, on_shard,   refused_last,  runs_again,   no_growth, per_item);
BURROW_OPERATION(revise_tallies, writes, on_shard,  refused_last,  runs_again,   no_growth, per_item);
BURROW_OPERATION(list_parts,    reads,  on_queue,   refused_next,  runs_again,   no_growth, not_logged);
// clang-format on

/// The columns of a row that do not depend on the operation's type.
struct operation_kind {
  access_mode access;
  operation_scope scope;
  admission_rank rank;
  retry_mode retry;
  store_effect store;
};

template <class... Operations>
[[nodiscard]] constexpr operation_kind kind_of(const std::variant<Operations...>& operation) {
  return std::visit(
      []<class Operation>(const Operation&) {
        constexpr auto row = traits<Operation>;
        static_assert(row.work != nullptr, "the row lacks a column");
        return operation_kind{row.access, row.scope, row.rank, row.retry, row.store};
      },
      operation);
}

/// Calls `visit` with the targets of a command or operation that names single messages. False for any other.
template <class Operation, class Visit>
bool visit_targets(Operation& operation, Visit visit) {
  const auto visit_if = [&](auto* command) {
    if (command != nullptr) visit(command->targets);
    return command != nullptr;
  };
  return visit_if(std::get_if<remove>(&operation)) || visit_if(std::get_if<change>(&operation)) ||
         visit_if(std::get_if<settle>(&operation));
}

/// The `store` column, except for a `redrive` that starts a purge or cancels a part: those must work on a full disk.
/// Of the changes to a schedule, only a put grows the store.
[[nodiscard]] inline bool grows_store(const action& command) {
  const auto* const task = std::get_if<redrive>(&command);
  if (task != nullptr && task->plan && (task->plan->older_than || (task->plan->part && task->plan->part->cancels)))
    return false;
  if (const auto* const change = std::get_if<change_schedule>(&command)) return change->action == schedule_action::put;
  return kind_of(command).store == store_effect::grows;
}

} // namespace burrow::queue
