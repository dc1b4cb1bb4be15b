#include "cluster/queue/commands/moves/job_names.hpp"

#include "cluster/queue/records/endings.hpp"

namespace burrow::queue {

std::string_view lost_name_of(work& txn, const message& item) {
  if (!item.name.empty() || !item.dead_letter || txn.version() < version_0_7) return {};
  const std::string& shown = item.dead_letter->id;
  return is_name(shown) && shown != item.id.text26() ? std::string_view(shown) : std::string_view{};
}

void carry_job_name(work& txn, moved_message& moved) {
  message& item = moved.what;
  if (!item.dead_letter || txn.version() < version_0_7) return;
  if (!item.name.empty()) {
    moved.naming = dead_letter_name::kept;
  } else if (const auto lost = lost_name_of(txn, item); !lost.empty()) {
    item.name = lost;
    moved.naming = dead_letter_name::lost;
  }
}

void settle_job_name(work& txn, const queue_state& target, moved_message& moved) {
  if (moved.naming == dead_letter_name::none) return;
  const auto ending = find_ending(txn, target, moved.what.name);
  const bool is_dead = ending && ending->state == job_state::dead;
  if (is_dead && ending->id == moved.what.id) return;
  // An import gives a dead letter a new internal id. If it is younger than the ending, it counts as a new send.
  const bool keeps_name = moved.naming == dead_letter_name::kept && (!is_dead || moved.what.created > ending->ended);
  if (!keeps_name) moved.what.name.clear();
}

} // namespace burrow::queue
