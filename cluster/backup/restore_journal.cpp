#include "cluster/backup/restore_journal.hpp"

#include "cluster/backup/shard_requests.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

constexpr std::size_t journal_entries_max = 64, journal_entry_bytes_max = 60'000;
/// After this time, a command that names no backup probably means a new restore.
constexpr duration implied_backup_age_max = std::chrono::hours{24};

error cannot_continue(const std::string& reason) {
  return {errc::config_invalid, reason + "; --start-over restores everything again"};
}

result<void> read_journal(restore_access& cluster, restore_record& latest,
                          std::map<std::string, unfinished_restore>& entries) {
  for (const auto prefix : {std::string_view(restore_key), journal_prefix}) {
    const auto found = read_from<queue::registry_answer>(cluster, {0}, {{}, queue::registry_get{std::string(prefix)}});
    if (!found) return found.error();
    for (const auto& [key, value] : found->items) {
      if (key == restore_key)
        latest = decode_restore_record(value);
      else if (auto entry = decode_unfinished_restore(value))
        entries.emplace(key, std::move(*entry));
    }
  }
  return {};
}

} // namespace

std::string encode(const unfinished_restore& value) {
  std::string bytes;
  byte_writer out(bytes);
  out.sized(value.backup_id);
  out.u8(value.restarts_ttl ? 1 : 0);
  out.u64(value.tenant_number);
  out.u64(static_cast<std::uint64_t>(value.began.ms));
  out.u64(value.life);
  out.u8(value.is_settled ? 1 : 0);
  out.hash(value.plan.placement.value_or(hash128{}));
  out.u16(static_cast<std::uint16_t>(value.delivered.size()));
  for (const auto& [shard, number] : value.delivered) {
    out.u16(shard.value);
    out.varint(number);
  }
  const auto flag_at = bytes.size();
  out.u8(value.plan.is_truncated ? 1 : 0);
  std::uint64_t previous = 0;
  for (const auto& range : value.plan.present) {
    if (bytes.size() > journal_entry_bytes_max) {
      bytes[flag_at] = 1;
      break;
    }
    out.varint(range.first - previous);
    out.varint(range.last - range.first);
    previous = range.last;
  }
  return bytes;
}

std::optional<unfinished_restore> decode_unfinished_restore(std::string_view bytes) {
  byte_reader in(bytes);
  unfinished_restore value{
      std::string(in.sized()), in.u8() != 0, in.u64(), {static_cast<std::int64_t>(in.u64())}, in.u64(), in.u8() != 0};
  value.plan.placement = in.hash();
  for (auto shards = in.u16(); shards > 0 && in.ok(); --shards) {
    const shard_id shard{in.u16()};
    value.delivered[shard] = in.varint();
  }
  value.plan.is_truncated = in.u8() != 0;
  for (std::uint64_t previous = 0; in.ok() && in.left() > 0;) {
    const std::uint64_t first = previous + in.varint();
    previous = first + in.varint();
    value.plan.present.push_back({first, previous});
  }
  return in.ok() ? std::optional(std::move(value)) : std::nullopt;
}

result<std::set<std::string>> backups_in_use(restore_access& cluster) {
  restore_record latest;
  std::map<std::string, unfinished_restore> entries;
  if (auto read = read_journal(cluster, latest, entries); !read) return read.error();
  std::set<std::string> ids;
  for (const auto& [key, entry] : entries)
    if (!latest.finished || entry.life != latest.life) ids.insert(entry.backup_id);
  return ids;
}

std::string restore_journal::own_key() const {
  const auto& names = options_;
  return std::string(journal_prefix) +
         hex_of(hash_of(names.tenant + '/' + names.queue, names.as + '/' + names.as_queue));
}

result<void> restore_journal::put(const std::string& key, std::string value) {
  return send_command(cluster_, {{0}, {{}, {}, queue::registry_put{key, std::move(value)}}});
}

result<void> restore_journal::open(std::uint64_t tenant_number, bool starts_over) {
  if (auto read = read_journal(cluster_, latest_, stored_); !read) return read;
  if (auto settled = settle_latest(); !settled) return settled;
  own_.tenant_number = tenant_number;
  starts_over_ = starts_over;
  const auto found = stored_.find(own_key());
  if (found == stored_.end()) return {};
  const auto earlier_tenant = found->second.tenant_number;
  starts_over_ = starts_over || (earlier_tenant != 0 && earlier_tenant != tenant_number);
  if (!starts_over_) interrupted_ = found->second;
  return {};
}

result<void> restore_journal::settle_latest() {
  const auto found = std::ranges::find_if(stored_, [&](const auto& one) { return one.second.life == latest_.life; });
  if (found == stored_.end()) return {};
  // Its node stopped in finish(), or a node of 0.2.0 has completed it.
  if (latest_.finished) return put(stored_.extract(found).key(), {});
  auto& entry = found->second;
  // A shard that cannot tell must not block other restores.
  bool has_all_shards = true;
  for (unsigned n = 1; n <= options_.routing.shards && has_all_shards; ++n) {
    const shard_id shard{static_cast<std::uint16_t>(n)};
    const auto reply = exchange_command(cluster_, {shard, {{}, {}, queue::arrive{{0}, {1, 1}, {}}}});
    if (reply.code() == stopped) return reply.error();
    const auto* const arrived = reply ? std::get_if<queue::arrive_reply>(&*reply) : nullptr;
    const auto highest = arrived != nullptr ? arrived->latest : std::nullopt;
    has_all_shards = highest.has_value();
    if (highest && highest->life == entry.life)
      entry.delivered[shard] = std::max(entry.delivered[shard], highest->number);
  }
  entry.is_settled = entry.is_settled || has_all_shards;
  return put(found->first, encode(entry));
}

result<manifest> restore_journal::choose_backup(target& from, const std::string& id) const {
  if (!id.empty() || !interrupted_) return backup::choose_backup(from, id);
  const auto& earlier = interrupted_->backup_id;
  if (cluster_.now() > interrupted_->began + implied_backup_age_max)
    return cannot_continue("a restore of backup " + earlier + " was interrupted more than a day ago; add --id " +
                           earlier + " to continue it");
  auto found = backup::choose_backup(from, earlier);
  if (found.code() != errc::config_invalid) return found;
  return cannot_continue("the interrupted restore cannot continue: " + found.error().context);
}

result<bool> restore_journal::prepare(const std::string& backup_id) {
  if (interrupted_ && interrupted_->backup_id != backup_id) interrupted_.reset();
  // For a tenant, 0.2.0 computes the same hash, so a restore that it began can continue.
  const auto suffix = [](const std::string& name) { return name.empty() ? name : '/' + name; };
  const auto request =
      hash_of(backup_id + (options_.restarts_ttl ? " true " : " false ") + options_.tenant + suffix(options_.queue),
              options_.as + suffix(options_.as_queue));
  if (starts_over_) latest_.finished = true;
  const bool keeps_life = latest_.is_continued_by(request);
  if (interrupted_) {
    if (interrupted_->restarts_ttl != options_.restarts_ttl)
      return cannot_continue(std::string("the interrupted restore continues only with --ttl ") +
                             (interrupted_->restarts_ttl ? "restart" : "keep"));
    if (!interrupted_->is_settled && !(keeps_life && interrupted_->life == latest_.life))
      return cannot_continue("the interrupted restore cannot continue, because another one has begun while a shard was "
                             "unavailable or ran 0.2.0");
    options_.earlier_plan = interrupted_->plan;
    options_.delivered = own_.delivered = interrupted_->delivered;
  }
  latest_ = latest_.followed_by(request, cluster_.now());
  options_.life = own_.life = latest_.life;
  own_.backup_id = backup_id;
  own_.restarts_ttl = options_.restarts_ttl;
  options_.before_sending = [this](const restore_plan& plan) { return begin(plan); };
  return keeps_life || interrupted_.has_value();
}

result<void> restore_journal::begin(const restore_plan& plan) {
  stored_.erase(own_key());
  if (stored_.size() >= journal_entries_max) {
    const auto oldest = std::ranges::min_element(stored_, {}, [](const auto& one) { return one.second.life; });
    if (auto erased = put(oldest->first, {}); !erased) return erased;
  }
  own_.began = cluster_.now();
  own_.plan = plan;
  if (auto written = put(restore_key, encode(latest_)); !written) return written;
  return put(own_key(), encode(own_));
}

result<void> restore_journal::finish() {
  if (options_.is_dry_run) return {};
  latest_.finished = true;
  if (auto written = put(restore_key, encode(latest_)); !written) return written;
  // The restore is complete even if this fails, and the next one removes the entry.
  static_cast<void>(put(own_key(), {}));
  return {};
}

} // namespace burrow::backup
