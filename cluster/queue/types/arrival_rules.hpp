// Which rules of a queue apply to a message that enters it, depending on where the message comes from.
// commands/arrivals/ applies them. The manual has the same table, and a test compares the two.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace burrow::queue {

enum class arrival_kind : std::uint8_t { insert, copy, dead_letter, redrive, restore };

enum class arrival_rule : std::uint8_t {
  pause,                 ///< `pause_insert` refuses it
  message_limits,        ///< `max_body`, `max_ttl` and `durability` refuse it
  account_limits,        ///< the account's limits on queues and stored bytes refuse it
  reject,                ///< a full queue refuses it
  drop_oldest,           ///< a full queue drops older messages for it
  default_hide,          ///< it gets the queue's delay
  priorities,            ///< its priority is lowered to the queue's highest
  replacement,           ///< it replaces a message with its name; otherwise it loses a name that is taken
  subscriptions,         ///< the queue's subscriptions get a copy of it
  spread,                ///< without a key, it may go to any partition
  stays_deleted,         ///< it waits at its source instead of creating a queue whose deletion is remembered
  arrival_subscriptions, ///< the queue's subscriptions with `copy_arrivals` get a copy of it
};

/// A row for each rule, and a column for each kind.
inline constexpr std::array<std::array<bool, 5>, 12> arrival_table{{
    // clang-format off
    // insert  copy  dead letter  redrive  restore
    {  true,   false,   false,    false,   false}, // pause
    {  true,   false,   false,    false,   false}, // message_limits
    {  true,   false,   false,    false,   false}, // account_limits
    {  true,   false,   false,    false,   false}, // reject
    {  true,   true,    false,    false,   false}, // drop_oldest
    {  true,   true,    false,    false,   false}, // default_hide
    {  true,   false,   false,    false,   false}, // priorities
    {  true,   false,   false,    false,   false}, // replacement
    {  true,   false,   false,    false,   false}, // subscriptions
    {  true,   true,    true,     true,    false}, // spread; the router spreads inserts
    {  false,  true,    false,    false,   false}, // stays_deleted
    {  true,   true,    true,     true,    false}, // arrival_subscriptions
    // clang-format on
}};

[[nodiscard]] constexpr bool applies(arrival_rule rule, arrival_kind kind) {
  return arrival_table[static_cast<std::size_t>(rule)][static_cast<std::size_t>(kind)];
}

} // namespace burrow::queue
