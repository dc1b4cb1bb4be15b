#include "cluster/backup/copy.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

/// What an object needs for a body besides its bytes, approximately.
constexpr std::uint64_t body_overhead = 15;

/// A range of log indices, and the bodies in it that the state refers to.
struct segment {
  log_index first, last;
  const body_object* earlier = nullptr; ///< an object of the previous backup that has all of them
  std::uint64_t count = 0, bytes = 0;
  body_sum named{};
};

class shard_copier {
 public:
  shard_copier(checkpoint_access& cluster, const cut& from, shard_id shard, target& to, const copy_options& options,
               job_progress& progress, const manifest& backup)
      : cluster_(cluster)
      , cut_(from)
      , to_(to)
      , options_(options)
      , progress_(progress)
      , backup_(backup) {
    copy_.shard = shard;
  }

  /// Reads the shard's records and its tenants' counters.
  result<void> open() {
    const auto shard = copy_.shard;
    const auto record = get(family::raft_state, keys::raft_state(shard));
    const auto replica = record ? codec::decode_replica(shard, *record) : record.error();
    if (!replica) return replica.error();
    prefix_ = keys::prefix(shard, replica->generation);
    const auto stored = get(family::queue, prefix_ + std::string(keys::applied_relative));
    const auto applied = stored ? codec::decode_applied(shard, *stored) : stored.error();
    if (!applied) return applied.error();
    if (applied->index < cut_.reached.at(shard)) return error{errc::unavailable, "the checkpoint is too old"};
    const auto state = get(family::queue, prefix_ + queue::key::shard());
    if (!state) return state.error();
    copy_.applied = *applied;
    copy_.life = std::max(replica->life, queue::decode_shard(*state).value_or(queue::shard_record{}).life);
    const auto tenants = prefix_ + queue::key::tenant_family;
    return scan(family::queue, tenants, keys::after_prefix(tenants), [&](std::string_view, std::string_view value) {
      const auto tenant = queue::decode_tenant(value).value_or(queue::tenant_record{});
      copy_.messages += tenant.messages;
      copy_.message_bytes += tenant.bytes;
      return result<void>{};
    });
  }

  result<void> run() {
    plan_segments();
    if (auto done = copy_state(); !done) return done;
    for (const auto& range : segments_) {
      if (range.count == 0) continue;
      auto done = !is_worth_sharing(range)    ? copy_bodies(range)
                  : is_intact(*range.earlier) ? share_bodies(range)
                                              : replace_bodies(range);
      if (!done) return done;
    }
    return store_bodies();
  }

  [[nodiscard]] const shard_copy& copy() const { return copy_; }

 private:
  /// Visits the pairs in [from, to) with their full keys.
  result<void> scan(family where, std::string from, const std::string& to, const pair_visitor& visit) {
    for (bool complete = false; !complete;) {
      const auto page = cluster_.scan(cut_.nodes.at(copy_.shard), cut_.id, where, from, to);
      if (!page) return page.error();
      for (const auto& [key, value] : page->items) {
        if (key < from || key >= to) return error{errc::corrupt, "a node returned a key outside the requested range"};
        progress_.transferred += key.size() + value.size();
        if (auto visited = visit(key, value); !visited) return visited;
      }
      if (auto reported = cluster_.report(progress_); !reported) return reported;
      complete = page->complete || page->items.empty();
      if (!complete) from = page->items.back().first + '\0';
    }
    return {};
  }

  /// Returns an empty string if the key is absent.
  result<std::string> get(family where, const std::string& key) {
    std::string found;
    const auto done = scan(where, key, key + '\0', [&](std::string_view, std::string_view value) {
      found = value;
      return result<void>{};
    });
    return done ? result<std::string>(std::move(found)) : done.error();
  }

  /// A body never changes and its key begins with its log index, so within one history an earlier object still has
  /// every body of its range.
  void plan_segments() {
    const auto* const before = options_.previous != nullptr ? options_.previous->find(copy_.shard) : nullptr;
    log_index next;
    if (before != nullptr && before->life == copy_.life && before->applied.index <= copy_.applied.index) {
      for (const auto& object : before->bodies) {
        segments_.push_back({next, object.last, &object});
        next = {object.last.value + 1};
      }
    }
    // The checkpoint also has bodies of entries that are not applied yet.
    segments_.push_back({next, copy_.applied.index});
  }

  result<void> count_body(const queue::body_ref& body) {
    if (body.shared) return {};
    const auto range = std::ranges::lower_bound(segments_, body.index, {}, &segment::last);
    if (range == segments_.end()) return error{errc::corrupt, "a message is newer than the state"};
    if (range->earlier != nullptr && body.index < range->earlier->first) range->earlier = nullptr;
    ++range->count;
    range->bytes += body.size;
    range->named.add(body);
    return {};
  }

  result<void> copy_state() {
    hash128 state_hash;
    auto done = scan(family::queue, prefix_, keys::after_prefix(prefix_),
                     [&](std::string_view key, std::string_view value) -> result<void> {
                       key.remove_prefix(keys::prefix_bytes);
                       if (key == keys::applied_relative) return {};
                       state_hash = state_hash + hash_of(key, value);
                       append_pair(pending_, key, value);
                       const auto body = body_named_by(key, value);
                       if (!body) return body.error();
                       if (auto counted = *body ? count_body(**body) : result<void>{}; !counted) return counted;
                       return pending_.size() >= options_.object_bytes ? store_state() : result<void>{};
                     });
    if (!done) return done;
    if (state_hash != copy_.applied.state_hash) return error{errc::corrupt, "the state does not match its hash"};
    return store_state();
  }

  [[nodiscard]] bool is_worth_sharing(const segment& range) const {
    if (range.earlier == nullptr) return false;
    const auto size = range.earlier->content.size;
    return size >= options_.object_bytes / small_object_divisor &&
           2 * (range.bytes + range.count * body_overhead) >= size;
  }

  [[nodiscard]] bool is_intact(const body_object& object) const {
    const auto listed = options_.existing->find(body_name(backup_.cluster, copy_.shard, object));
    return listed != options_.existing->end() && listed->second == object.content.size;
  }

  /// Writes the range as an object of its own. If all its bodies are still there, that is the damaged object again, and
  /// the earlier backups are repaired too.
  result<void> replace_bodies(const segment& range) {
    if (auto stored = store_bodies(); !stored) return stored;
    if (auto copied = copy_bodies(range); !copied) return copied;
    return store_bodies();
  }

  result<void> share_bodies(const segment& range) {
    // Another series or life has other bodies at the same indices, and another key cannot read them.
    const manifest& previous = *options_.previous;
    BURROW_ASSERT(previous.cluster == backup_.cluster && previous.key_id == backup_.key_id);
    BURROW_ASSERT(previous.find(copy_.shard)->life == copy_.life);
    if (auto stored = store_bodies(); !stored) return stored;
    copy_.bodies.push_back(*range.earlier);
    progress_.done += range.bytes;
    return {};
  }

  result<void> copy_bodies(const segment& range) {
    const auto key_at = [&](std::uint64_t index) {
      auto key = prefix_;
      byte_writer(key).u64(index);
      return key;
    };
    body_sum found;
    auto done = scan(family::body, key_at(range.first.value), key_at(range.last.value + 1),
                     [&](std::string_view key, std::string_view value) -> result<void> {
                       key.remove_prefix(keys::prefix_bytes);
                       const auto body = decode_body_key(key);
                       if (!body) return error{errc::corrupt, "the key of a body cannot be decoded"};
                       // The bodies of one entry stay together, so that the ranges of objects are disjoint.
                       if (pending_.size() >= options_.object_bytes && body->index != open_.last)
                         if (auto stored = store_bodies(); !stored) return stored;
                       if (pending_.empty()) open_.first = body->index;
                       open_.last = body->index;
                       append_pair(pending_, key, value);
                       found.add(*body, value);
                       progress_.done += value.size();
                       return {};
                     });
    if (done && found != range.named) return error{errc::corrupt, "the stored bodies do not match the messages"};
    return done;
  }

  object_ref close_object() {
    if (to_.cipher) pending_ = to_.cipher->encrypt(pending_);
    return {pending_.size(), hash_of(pending_)};
  }

  result<void> store_state() {
    if (pending_.empty()) return {};
    copy_.state.push_back(close_object());
    return store_as(state_name(backup_.id, copy_.shard, copy_.state.size() - 1));
  }

  result<void> store_bodies() {
    if (pending_.empty()) return {};
    open_.content = close_object();
    copy_.bodies.push_back(open_);
    return store_as(body_name(backup_.cluster, copy_.shard, open_));
  }

  result<void> store_as(const std::string& name) {
    auto stored = to_.put(name, pending_);
    pending_.clear();
    return stored;
  }

  checkpoint_access& cluster_;
  const cut& cut_;
  target& to_;
  const copy_options& options_;
  job_progress& progress_;
  const manifest& backup_;
  shard_copy copy_;
  std::string prefix_;
  std::vector<segment> segments_;
  std::string pending_; ///< the object that is being filled
  body_object open_;    ///< its range, if it holds bodies
};

error with_shard(shard_id shard, const error& problem) {
  const bool is_about_shard = problem == errc::corrupt || problem == errc::unavailable;
  return is_about_shard ? error{problem.code, about(shard) + problem.context} : problem;
}

} // namespace

result<void> copy_shards(checkpoint_access& cluster, const cut& from, target& to, const copy_options& options,
                         job_progress& progress, manifest& out) {
  // All shards are opened first, so that the total is known early.
  std::vector<shard_copier> copiers;
  for (const auto& [shard, index] : from.reached) {
    auto& copier = copiers.emplace_back(cluster, from, shard, to, options, progress, out);
    if (auto opened = copier.open(); !opened) return with_shard(shard, opened.error());
    progress.total += copier.copy().message_bytes;
  }
  for (auto& opened : copiers) {
    auto copier = std::move(opened); // frees its buffer after this shard
    if (auto done = copier.run(); !done) return with_shard(copier.copy().shard, done.error());
    BURROW_ASSERT(copier.copy().applied.index >= from.reached.at(copier.copy().shard));
    out.shards.push_back(copier.copy());
  }
  return {};
}

} // namespace burrow::backup
