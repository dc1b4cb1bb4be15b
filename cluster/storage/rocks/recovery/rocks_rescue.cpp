#include "cluster/storage/rocks/recovery/rocks_rescue.hpp"

#include "cluster/storage/rocks/blobs/blob_format.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"

#include <rocksdb/iterator.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <functional>

namespace burrow {
namespace {

constexpr std::size_t batch_bytes = std::size_t{4} << 20;
/// Keys as numbers, for looking where a broken block ends: longer ones differ before this, or are of one queue.
constexpr std::size_t number_bytes = 24;
using key_number = std::array<unsigned char, number_bytes>;

key_number number_of(std::string_view key) {
  key_number out{};
  std::copy_n(key.begin(), std::min(key.size(), number_bytes), out.begin());
  return out;
}
/// The first of all keys that have this number.
std::string key_of(const key_number& n) {
  std::string key(n.begin(), n.end());
  while (!key.empty() && key.back() == '\0') key.pop_back();
  return key;
}

/// n + 2^bit; false if that is beyond the last number.
bool add_power(key_number& n, std::size_t bit) {
  std::size_t at = number_bytes - 1 - bit / 8;
  unsigned carry = 1U << (bit % 8);
  while (carry != 0) {
    const unsigned sum = n[at] + carry;
    n[at] = static_cast<unsigned char>(sum);
    carry = sum >> 8;
    if (carry != 0 && at-- == 0) return false;
  }
  return true;
}

/// The pairs of a family, or of one table of it, from a key on.
class reader {
public:
  using source = std::function<rocksdb::Iterator*(const rocksdb::ReadOptions&)>;
  reader(source from, family where, std::string begin = {})
    : from_(std::move(from)), where_(where), last_(std::move(begin)) {
    seek(last_);
  }

  /// The next pair, past whatever cannot be read; false at the end.
  bool next(std::string& key, std::string& value, std::vector<unreadable_range>& gaps) {
    if (started_ && at_->Valid()) at_->Next();
    started_ = true;
    if (!at_->Valid() && (at_->status().ok() || failed() || !pass_gap(gaps))) return false;
    last_ = at_->key().ToString();
    key = last_;
    value = at_->value().ToString();
    return true;
  }
  [[nodiscard]] bool failed() const { return !at_->status().ok() && !rocks_unreadable(at_->status()); }

private:
  /// With a new iterator each time: one that has met a broken block may meet it again at places that are not in it.
  void seek(const std::string& key) {
    at_.reset(from_(rocks_whole_read()));
    at_->Seek(key);
  }

  /// What stands in the way at this place: an error that names the block, or nothing. The index of a table may end a
  /// block with a shortened key, which is just below the first key of the next one: so it is looked at behind that.
  std::string obstacle_at(const key_number& n) {
    seek(key_of(n) + '\0');
    return at_->status().ok() ? std::string{} : at_->status().ToString();
  }

  /// The first number beyond `begin` where this obstacle, which is in one piece, is not in the way: in steps that
  /// double, then between the last two. False if there is none.
  bool end_of(const std::string& obstacle, key_number& begin) {
    std::size_t bit = 0;
    auto reached = begin;
    for (;; ++bit) {
      reached = begin;
      if (bit >= number_bytes * 8 || !add_power(reached, bit)) return false;
      if (obstacle_at(reached) != obstacle) break;
    }
    if (bit > 0) add_power(begin, bit - 1);
    for (std::size_t step = bit > 0 ? bit - 1 : 0; step-- > 0;) {
      auto middle = begin;
      if (add_power(middle, step) && middle < reached && obstacle_at(middle) == obstacle) begin = middle;
    }
    return add_power(begin, 0);
  }

  /// Goes on behind what cannot be read, one block after the other.
  bool pass_gap(std::vector<unreadable_range>& gaps) {
    auto place = number_of(last_);
    while (!at_->status().ok()) {
      if (!end_of(at_->status().ToString(), place)) break;
      seek(key_of(place));
      if (!at_->status().ok()) static_cast<void>(obstacle_at(place));
    }
    const bool more = at_->status().ok() && at_->Valid();
    gaps.push_back({where_, last_, more ? at_->key().ToString() : std::string{}});
    return more;
  }

  source from_;
  family where_;
  std::unique_ptr<rocksdb::Iterator> at_;
  std::string last_;
  bool started_ = false;
};

/// Collects pairs for a store and writes them in large batches.
class copier {
public:
  copier(rocks_store& to, family where) : to_(to), where_(where) {}
  result<void> put(std::string key, std::string value) {
    batch_.put(where_, std::move(key), std::move(value));
    return batch_.bytes < batch_bytes ? result<void>{} : flush();
  }
  result<void> flush() { return to_.write(std::exchange(batch_, {})); }

private:
  rocks_store& to_;
  family where_;
  write_batch batch_;
};

/// Follows the reference, if that is what the table stores for the key. Returns nothing if the blob is damaged.
std::optional<std::string> value_in(const rocksdb::LiveFileMetaData& table, const std::string& key,
                                    std::string stored) {
  const auto reference = table.oldest_blob_file_number != 0 ? parse_blob_reference(stored) : std::nullopt;
  return reference ? read_blob(table.db_path, key, *reference) : std::optional(std::move(stored));
}

// A broken block of a young table may span all that lies between two of its few keys. The other tables have the keys
// there, and a look-up tells what is the latest: it finds something newer first, and the filter of the broken table
// knows of nearly every key that it is not there. For one in a hundred it says "maybe": such a key keeps its older
// value where `may_be_old` allows that, and is left out otherwise.
result<void> copy_around(rocks_store::implementation& in, const unreadable_range& gap, const age_rule& may_be_old,
                         copier& to) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  in.db->GetLiveFilesMetaData(&tables);
  // Oldest first, so that the latest value is what stays.
  std::ranges::sort(tables, {}, [](const auto& t) { return std::pair(-t.level, t.largest_seqno); });
  auto* const from = in.handle(gap.where);
  for (const auto& table : tables) {
    const bool beside = table.largestkey <= gap.after || (!gap.before.empty() && table.smallestkey >= gap.before);
    rocksdb::SstFileReader file{rocksdb::Options()};
    if (beside || table.column_family_name != from->GetName() || !file.Open(table.db_path + table.name).ok()) continue;
    reader pairs([&](const rocksdb::ReadOptions& options) { return file.NewIterator(options); }, gap.where, gap.after);
    std::vector<unreadable_range> unused;
    for (std::string key, old; pairs.next(key, old, unused) && (gap.before.empty() || key < gap.before);) {
      std::string latest;
      if (key == gap.after) continue;
      const auto found = in.db->Get(rocksdb::ReadOptions(), from, key, &latest);
      if (!found.ok() && !(rocks_unreadable(found) && may_be_old(gap.where, key))) continue;
      auto value = found.ok() ? std::optional(std::move(latest)) : value_in(table, key, std::move(old));
      if (!value) continue;
      if (auto done = to.put(std::move(key), std::move(*value)); !done) return done;
    }
  }
  return {};
}

} // namespace

rocksdb::ReadOptions rocks_whole_read() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  // Iterators of 7.8 that apply range deletions lose the error of a table's first block, and pass over all behind it.
  options.ignore_range_deletions = true;
  return options;
}

std::vector<unreadable_range> find_unreadable(const std::string& table, family where) {
  std::vector<unreadable_range> gaps;
  rocksdb::SstFileReader file{rocksdb::Options()};
  if (!file.Open(table).ok()) return {{where, {}, {}}};
  reader pairs([&](const rocksdb::ReadOptions& options) { return file.NewIterator(options); }, where);
  for (std::string key, value; pairs.next(key, value, gaps);) {}
  return gaps;
}

result<void> check_tables(rocks_store& from) {
  const auto status = from.internals().db->VerifyChecksum(rocks_whole_read());
  if (status.ok()) return {};
  return rocks_error(rocks_unreadable(status) ? errc::corrupt : errc::io_failed, "cannot check tables", status);
}

result<std::vector<unreadable_range>> rescue_tables(rocks_store& from, const rocks_options& to,
                                                    const age_rule& may_be_old) {
  auto made = rocks_store::open(to);
  if (!made) return made.error();
  // So that all is in tables (copy_around). Then no compactions: they would meet the same blocks again and again.
  if (auto flushed = from.flush_idle(); !flushed) return flushed.error();
  if (const auto paused = from.internals().db->PauseBackgroundWork(); !paused.ok())
    return rocks_error(errc::io_failed, "cannot stop compactions", paused);
  std::vector<unreadable_range> gaps;
  for (std::size_t f = 0; f < family_count; ++f) {
    const auto where = static_cast<family>(f);
    auto& in = from.internals();
    reader pairs([&](const rocksdb::ReadOptions& options) { return in.db->NewIterator(options, in.handle(where)); },
                 where);
    copier to_new(**made, where);
    const auto known = gaps.size();
    for (std::string key, value; pairs.next(key, value, gaps);) {
      if (const auto there = in.holds(rocks_whole_read(), where, key); there && !*there) continue;
      if (auto done = to_new.put(std::move(key), std::move(value)); !done) return done.error();
    }
    if (pairs.failed()) return error{errc::io_failed, "cannot read the store"};
    for (auto gap = known; gap < gaps.size(); ++gap)
      if (auto done = copy_around(in, gaps[gap], may_be_old, to_new); !done) return done.error();
    if (auto done = to_new.flush(); !done) return done.error();
  }
  if (auto done = (*made)->close(); !done) return done.error();
  return gaps;
}

result<void> exchange_databases(const std::string& to, const std::string& from) {
  // The mark may be ahead of the new database, whose numbers are its own: until the next start it says nothing.
  if (auto made = synced_marker::create(to, 0); !made) return made.error();
  const auto one = to + "/rocks", other = from + "/rocks";
  if (::renameat2(AT_FDCWD, one.c_str(), AT_FDCWD, other.c_str(), RENAME_EXCHANGE) == 0) return {};
  return error{errc::io_failed, "cannot exchange " + one + " and " + other + ": " + std::strerror(errno)};
}

} // namespace burrow
