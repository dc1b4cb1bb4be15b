// What makes inserts into RocksDB's skip lists cheaper. None of it shows on disk.
#pragma once

#include <memory>
#include <rocksdb/memtablerep.h>
#include <rocksdb/slice_transform.h>

namespace burrow {

/// RocksDB's skip list, for families with the bytewise comparator. Debian's build checks the list after each insert
/// with some forty comparisons, and RocksDB's own comparison passes two virtual calls and a thread-local counter.
[[nodiscard]] std::shared_ptr<rocksdb::MemTableRepFactory> bytewise_skip_list();

/// For family queue. Each kind of key of a queue is written about in order, so a search begins where the last one of
/// its queue and kind ended.
[[nodiscard]] std::shared_ptr<const rocksdb::SliceTransform> hints_by_queue();

} // namespace burrow
