// The clock, the version and the registry of a shard.
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/version.hpp"

namespace burrow::codec {

void write(proto::command& out, const queue::clock&) {
  static_assert(std::is_empty_v<queue::clock>);
  out.mutable_clock();
}

void write(proto::command& out, const queue::set_version& in) {
  const auto& [version] = in;
  out.mutable_set_version()->set_number(version);
}

queue::set_version read(reader& r, const proto::set_version& in) {
  // A replica that does not know the version must not apply the entries that follow.
  if (in.number() > queue::version_supported) r.ok = false;
  return {r.narrow<std::uint16_t>(in.number())};
}

void write(proto::command& out, const queue::registry_put& in) {
  const auto& [key, value, only_if_absent, if_hash] = in;
  auto& encoded = *out.mutable_registry_put();
  encoded.set_key(key);
  encoded.set_value(value);
  encoded.set_only_if_absent(only_if_absent);
  if (if_hash) write(*encoded.mutable_if_hash(), *if_hash);
}

queue::registry_put read(const proto::registry_put& in) {
  queue::registry_put out{in.key(), in.value(), in.only_if_absent(), std::nullopt};
  if (in.has_if_hash()) out.if_hash = read(in.if_hash());
  return out;
}

void write(proto::query& out, const queue::registry_get& in) {
  const auto& [prefix] = in;
  out.mutable_registry_get()->set_prefix(prefix);
}

queue::registry_get read(reader& r, const proto::registry_get& in) { return {read_name(r, in.prefix())}; }

void write(proto::answer& out, const queue::registry_answer& in) {
  const auto& [items] = in;
  auto& encoded = *out.mutable_registry();
  write_pairs(*encoded.mutable_items(), items);
}

queue::registry_answer read(reader& r, const proto::registry_answer& in) {
  queue::registry_answer out;
  for (const auto& item : in.items()) {
    if (item.name().size() > limits::name_bytes_max) r.ok = false;
    out.items.emplace_back(item.name(), item.value());
  }
  return out;
}

} // namespace burrow::codec
