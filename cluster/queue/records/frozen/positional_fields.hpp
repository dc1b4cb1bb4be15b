// The fields that the records of a shard, a queue and a tenant had up to machine version 12. They follow the record's
// tagged section, and are recognized by their position. Private to records.cpp.
#pragma once

#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

void write_positional(byte_writer& out, const shard_record& shard);
void write_positional(byte_writer& out, const queue_record& x);
void write_positional(byte_writer& out, const tenant_record& x);

/// They read to the end of the record. False if it is malformed.
[[nodiscard]] bool read_positional(byte_reader& in, shard_record& shard);
[[nodiscard]] bool read_positional(byte_reader& in, queue_record& x);
[[nodiscard]] bool read_positional(byte_reader& in, tenant_record& x);

} // namespace burrow::queue
