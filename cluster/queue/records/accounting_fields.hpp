// An optional section of a queue's record, from machine version 6: its surcharges, and how a change of retention treats
// delayed messages. Private to the encoding of that record.
#pragma once

#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

[[nodiscard]] inline bool has_accounting_fields(const queue_record& record) {
  return record.surcharge != queue_surcharge{} || record.retention.spares_delays;
}

/// No other section starts with this byte.
inline constexpr std::uint8_t accounting_marker = 0x90;

/// Writes nothing if the record has no such fields.
inline void write_accounting_fields(byte_writer& out, const queue_record& record) {
  if (!has_accounting_fields(record)) return;
  const queue_surcharge& surcharge = record.surcharge;
  out.u8(accounting_marker);
  for (const std::uint64_t n : {surcharge.messages, surcharge.moving, surcharge.settings, surcharge.subscription})
    out.varint(n);
  out.u8(record.retention.spares_delays ? 1 : 0);
}

/// Reads the section if it comes next. False if it is malformed.
[[nodiscard]] inline bool read_accounting_fields(byte_reader& in, queue_record& record) {
  if (!in.ok() || in.left() == 0 || byte_reader(in).u8() != accounting_marker) return true;
  queue_surcharge& surcharge = record.surcharge;
  static_cast<void>(in.u8());
  for (auto* n : {&surcharge.messages, &surcharge.moving, &surcharge.settings, &surcharge.subscription})
    *n = in.varint();
  const auto spares_delays = in.u8();
  record.retention.spares_delays = spares_delays == 1;
  return spares_delays <= (record.retention.is_running() ? 1 : 0) && has_accounting_fields(record);
}

} // namespace burrow::queue
