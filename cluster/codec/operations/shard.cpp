// The clock, the version and the registry of a shard.
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/version.hpp"

namespace burrow::codec {

void write(proto::command& out, const queue::clock&) { out.mutable_clock(); }

void write(proto::command& out, const queue::set_version& in) { out.mutable_set_version()->set_number(in.version); }

void write(proto::command& out, const queue::registry_put& in) {
  auto& c = *out.mutable_registry_put();
  c.set_key(in.key);
  c.set_value(in.value);
  c.set_only_if_absent(in.only_if_absent);
  if (in.if_hash) {
    c.mutable_if_hash()->set_high(in.if_hash->high);
    c.mutable_if_hash()->set_low(in.if_hash->low);
  }
}

queue::action read(const proto::registry_put& in) {
  queue::registry_put out{in.key(), in.value(), in.only_if_absent(), std::nullopt};
  if (in.has_if_hash()) out.if_hash = read(in.if_hash());
  return out;
}

void write(proto::query& out, const queue::registry_get& in) { out.mutable_registry_get()->set_prefix(in.prefix); }

void write(proto::answer& out, const queue::registry_answer& in) {
  auto& m = *out.mutable_registry();
  for (const auto& [key, value] : in.items) {
    auto& item = *m.add_items();
    item.set_name(key);
    item.set_value(value);
  }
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
