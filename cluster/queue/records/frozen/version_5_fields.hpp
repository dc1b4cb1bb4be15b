// The end of a queue's record: the fields that machine versions 5 to 12 added. Private to positional_fields.cpp.
#pragma once

#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

[[nodiscard]] inline bool has_accounting_fields(const queue_record& record) {
  return record.surcharge != queue_surcharge{} || record.retention.spares_delays;
}

/// A delivery queue stores its upkeep with its part in subscriptions.
[[nodiscard]] inline bool has_plain_upkeep(const queue_record& record) {
  return !record.fanout.is_delivery && record.fanout.upkeep.due != no_instant;
}

[[nodiscard]] inline bool has_version_5_fields(const queue_record& x) {
  return x.retention != retention_change{} || x.incarnation != queue_incarnation{} || x.fanout.is_used() ||
         x.partition.has_layout() || has_accounting_fields(x) || x.discards != queue_discards{} || x.rate.debt != 0 ||
         x.retrying > 0 || x.schedules.count > 0 || has_plain_upkeep(x) || !x.setbacks.empty() ||
         x.group_timers.is_stored() || x.endings.horizon != no_instant || x.republished > 0;
}
void write_version_5_fields(byte_writer& out, const queue_record& x);
[[nodiscard]] bool read_version_5_fields(byte_reader& in, queue_record& x);

} // namespace burrow::queue
