#include "actors/gateway/api/idle_settings.hpp"

namespace burrow {

bool has_dependent_setting(const queue::queue_rules& values) {
  return values.max_group_claimed.value_or(0) > 0 || values.group_rate.value_or(0) > 0 ||
         values.release_holds_group.value_or(false) || values.has_back_off();
}

std::vector<idle_setting> new_idle_settings(std::string_view queue_name, const queue::queue_rules& stored,
                                            const queue::queue_rules& next) {
  std::vector<idle_setting> idle;
  // The name can give a queue its groups, and only the queue knows whether it does.
  const bool may_have_groups =
      next.grouping() != queue::group_mode::none || (!next.groups && queue_name.ends_with(".fifo"));
  const auto needs_groups = [&](const char* name, const auto& before, const auto& after) {
    if (!may_have_groups && after && static_cast<bool>(*after) && after != before)
      idle.push_back({name, "has no effect while groups is none; set groups to fifo or fair too."});
  };
  needs_groups("max_group_claimed", stored.max_group_claimed, next.max_group_claimed);
  needs_groups("group_rate", stored.group_rate, next.group_rate);
  needs_groups("release_holds_group", stored.release_holds_group, next.release_holds_group);
  const std::uint32_t delay_max = next.retry_delay_max_s.value_or(queue::retry_delay_max_default_s);
  if (next.retry_delay_s.value_or(0) > delay_max && next.retry_delay_s != stored.retry_delay_s)
    idle.push_back(
        {"retry_delay",
         "exceeds retry_delay_max, which limits every back-off to " + std::to_string(delay_max) + " s; raise that too.",
         delay_max});
  return idle;
}

} // namespace burrow
