// Fields that version 5 added to commands which 0.1.0 also serves. Until every node knows that version, such a command
// is logged without them, and has its earlier meaning.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <algorithm>

namespace burrow {

inline constexpr std::uint16_t version_optional_fields = 5;

[[nodiscard]] inline bool has_optional_fields(const queue::action& what) {
  if (const auto* c = std::get_if<queue::configure>(&what)) return c->applies_retention || c->deletes_queue;
  if (const auto* c = std::get_if<queue::purge>(&what)) return c->unless_configured;
  if (const auto* c = std::get_if<queue::redrive>(&what)) return c->needs_queue;
  const auto* c = std::get_if<queue::arrive>(&what);
  return c != nullptr && std::ranges::any_of(c->items, [](const queue::moved_message& m) {
           return m.needs_queue || m.keeps_ttl_start || m.what.ttl_from != queue::ttl_source::unknown ||
                  m.what.ttl_restarted != no_instant || m.what.first_claimed != no_instant;
         });
}

/// False for an arrival. Its source runs version 5, so it only has to wait until this node learns that all nodes do.
[[nodiscard]] inline bool clear_optional_fields(queue::action& what) {
  if (auto* c = std::get_if<queue::configure>(&what)) c->applies_retention = c->deletes_queue = false;
  if (auto* c = std::get_if<queue::purge>(&what)) c->unless_configured = false;
  if (auto* c = std::get_if<queue::redrive>(&what)) c->needs_queue = false;
  return !has_optional_fields(what);
}

} // namespace burrow
