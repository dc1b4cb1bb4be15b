#include "cluster/queue/types/schedule.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/stored_size.hpp"

namespace burrow::queue {

bool is_valid(const schedule_timing& timing) {
  if (timing.cron.empty())
    return timing.time_zone.empty() && timing.every_s >= schedule_every_s_min && timing.every_s <= schedule_every_s_max;
  return timing.every_s == 0 && timing.cron.size() <= cron_bytes_max && !timing.time_zone.empty() &&
         timing.time_zone.size() <= schedule_word_bytes_max;
}

bool is_valid(const change_schedule& command) {
  const schedule_message& message = command.message;
  const bool has_timing = command.action == schedule_action::put || command.timing != schedule_timing{};
  return command.action <= schedule_action::postpone && command.run.name.size() <= limits::name_bytes_max &&
         (!has_timing || is_valid(command.timing)) && message.body.size() <= schedule_body_bytes_max &&
         message.attributes.trailer_bytes <= message.body.size() && message.ttl_s.value_or(0) <= limits::ttl_s_max &&
         command.result.size() <= schedule_word_bytes_max;
}

std::uint64_t counted_bytes(const schedule_message& message) {
  return counted_bytes(message.body.size(), attribute_bytes(message.attributes), small_messages_free);
}

} // namespace burrow::queue
