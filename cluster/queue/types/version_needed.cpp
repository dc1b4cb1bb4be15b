#include "cluster/queue/types/version_needed.hpp"

#include "cluster/queue/types/jobs/schedule_guard.hpp"
#include "cluster/queue/types/version.hpp"

namespace burrow::queue {
namespace {

bool involves_parts(const insert& command) { return command.sender.has_value(); }
bool involves_parts(const change& command) {
  return std::ranges::any_of(command.targets, [](const target& one) { return one.parts.has_value(); });
}
bool involves_parts(const settle& command) {
  return std::ranges::contains(command.targets, job_outcome::wait, &settle_target::outcome);
}
bool involves_parts(const arrive& command) {
  return std::ranges::any_of(command.items, [](const moved_message& one) { return one.what.parent || one.what.part; });
}
template <class Command>
bool involves_parts(const Command& /*command*/) {
  return one_of<Command, seal_parts, report_parts, revise_tallies>;
}

} // namespace

// Only what is newer than version_oldest_served needs a case here.
std::uint16_t version_needed(const action& command) {
  if (const auto* const change = std::get_if<change_schedule>(&command))
    return is_conditional(*change) ? version_0_10 : version_first;
  const auto* const insertion = std::get_if<insert>(&command);
  if (insertion != nullptr && insertion->scheduled && !insertion->idempotency_key.empty()) return version_0_10;
  return std::visit([](const auto& one) { return involves_parts(one); }, command) ? version_0_10 : version_first;
}

void remove_optional_parts(action& command) {
  std::visit(
      [](auto& one) {
        if constexpr (requires { one.fallback.is_ttl_unset; }) one.fallback.is_ttl_unset = false;
      },
      command);
  if (auto* const insertion = std::get_if<insert>(&command)) {
    insertion->waits_for_receipt = false;
    insertion->untraced_hash.reset();
  } else if (auto* const claim = std::get_if<take>(&command)) {
    claim->omits_receipts = false;
  } else if (auto* const outcomes = std::get_if<settle>(&command)) {
    outcomes->dead_letter_shard.reset();
  }
}

error upgrade_required(std::uint16_t version) {
  return {errc::unavailable,
          "This request needs version " + std::to_string(version) +
              " of the queue machine, which is not enabled yet. Upgrade all nodes, run burrow upgrade finalize, then "
              "retry.",
          error_cause::upgrade_pending};
}

} // namespace burrow::queue
