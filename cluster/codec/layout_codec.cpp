#include "cluster/codec/layout_codec.hpp"

#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::codec {

void write(proto::layout& out, const queue::layout& in) {
  if (in.shards.empty()) return;
  for (const shard_id shard : in.shards) out.add_shards(shard.value);
  out.set_keyed(in.keyed);
  out.set_spreads(in.spreads);
  out.set_revision(in.revision);
  out.set_ending(in.ending);
  out.set_created(in.created);
  out.set_retention_revision(in.retention_revision);
  out.set_retention_fallback_ms(static_cast<std::uint64_t>(in.retention_fallback.count()));
}

queue::layout read(reader& r, const proto::layout& in) {
  queue::layout out;
  if (in.shards_size() > limits::partitions_max) r.ok = false;
  if (in.shards().empty() || !r.ok) return out;
  for (const auto shard : in.shards()) out.shards.push_back({r.narrow<std::uint16_t>(shard)});
  out.keyed = r.narrow<std::uint8_t>(in.keyed());
  out.spreads = in.spreads();
  out.revision = in.revision();
  out.ending = in.ending();
  out.created = in.created();
  out.retention_revision = in.retention_revision();
  out.retention_fallback = r.time(in.retention_fallback_ms());
  if (!queue::is_valid(out)) r.ok = false;
  return out;
}

void write(proto::layout_mismatch& out, const queue::layout_mismatch& in) {
  out.set_behind(in.problem == errc::behind);
  write(*out.mutable_current(), in.current);
}

queue::layout_mismatch read(reader& r, const proto::layout_mismatch& in) {
  return {in.behind() ? errc::behind : errc::moved, read(r, in.current())};
}

} // namespace burrow::codec
