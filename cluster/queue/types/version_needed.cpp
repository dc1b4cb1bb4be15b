#include "cluster/queue/types/version_needed.hpp"

#include "cluster/queue/types/jobs/schedule_guard.hpp"
#include "cluster/queue/types/version.hpp"

namespace burrow::queue {

// Only what is newer than version_oldest_served needs a case here.
std::uint16_t version_needed(const action& command) {
  if (const auto* const change = std::get_if<change_schedule>(&command))
    return is_conditional(*change) ? version_0_10 : version_first;
  if (const auto* const insertion = std::get_if<insert>(&command))
    return insertion->scheduled && !insertion->idempotency_key.empty() ? version_0_10 : version_first;
  return version_first;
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
