#include "cluster/storage/rocks/rocks_memtable.hpp"

#include "cluster/storage/rocks/rocks_internal.hpp"

#include <algorithm>
#include <cstring>
#include <endian.h>
#include <numeric>

namespace burrow {
namespace {

/// An internal key is the key and 8 bytes, little endian: the sequence number above one byte of type. Keys ascend, and
/// the later write of one key comes first. In a memtable its length stands before it, as a varint.
class internal_key_order final : public rocksdb::MemTableRep::KeyComparator {
 public:
  [[nodiscard]] rocksdb::Slice decode_key(const char* entry) const override {
    std::size_t size = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto byte = static_cast<unsigned char>(*entry++);
      size |= std::size_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return {entry, size};
    }
  }
  int operator()(const char* a, const char* b) const override { return compare(decode_key(a), decode_key(b)); }
  int operator()(const char* a, const rocksdb::Slice& b) const override { return compare(decode_key(a), b); }

 private:
  static std::uint64_t word(const char* at) {
    std::uint64_t out = 0;
    std::memcpy(&out, at, sizeof out);
    return out;
  }
  static int order(std::uint64_t a, std::uint64_t b) { return a < b ? -1 : a > b ? 1 : 0; }

  static int compare(const rocksdb::Slice a, const rocksdb::Slice b) {
    const std::size_t size_a = a.size() - 8, size_b = b.size() - 8, common = std::min(size_a, size_b);
    for (std::size_t at = 0; at < common; at += 8) {
      const std::uint64_t x = word(a.data() + at), y = word(b.data() + at);
      if (x == y) continue;
      // The last word may reach into the 8 bytes behind the shorter key.
      const std::size_t beyond = 8 * (8 - std::min<std::size_t>(8, common - at));
      if (const int found = order(be64toh(x) >> beyond, be64toh(y) >> beyond)) return found;
    }
    if (size_a != size_b) return order(size_a, size_b);
    return order(le64toh(word(b.data() + size_b)) >> 8U, le64toh(word(a.data() + size_a)) >> 8U);
  }
};

class bytewise_factory final : public rocksdb::SkipListFactory {
 public:
  using SkipListFactory::CreateMemTableRep;
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator&, rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform* prefix, rocksdb::Logger* log) override {
    return SkipListFactory::CreateMemTableRep(order_, allocator, prefix, log);
  }

 private:
  internal_key_order order_; ///< a family keeps its factory for longer than its memtables
};

/// A memtable keeps 300 bytes for each hint and does not count them, so queues share a fixed number of hints. A wrong
/// one only costs time.
class hashed_hints final : public rocksdb::SliceTransform {
 public:
  hashed_hints() { std::iota(names_.begin(), names_.end(), std::uint16_t{0}); }
  [[nodiscard]] const char* Name() const override { return "burrow.hashed_hints"; }
  [[nodiscard]] bool InDomain(const rocksdb::Slice& key) const override { return key.size() >= hinted_prefix_bytes; }
  [[nodiscard]] rocksdb::Slice Transform(const rocksdb::Slice& key) const override {
    const auto hash = std::hash<std::string_view>{}(key.ToStringView().substr(0, queue_and_kind_bytes));
    return {reinterpret_cast<const char*>(&names_[hash % names_.size()]), sizeof(std::uint16_t)};
  }

 private:
  static constexpr std::size_t queue_and_kind_bytes = keys::prefix_bytes + 10; ///< queue/records/records.hpp
  std::array<std::uint16_t, 8192> names_{};
};

} // namespace

std::shared_ptr<const rocksdb::SliceTransform> hints_by_queue() { return std::make_shared<hashed_hints>(); }
std::shared_ptr<rocksdb::MemTableRepFactory> bytewise_skip_list() { return std::make_shared<bytewise_factory>(); }

} // namespace burrow
