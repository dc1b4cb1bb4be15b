// The settings and the layout of a queue.
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/settings_table.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write(rule_fields& out, const queue::queue_rules& in) {
  queue::each_rule([&](queue::setting which, auto member) {
    const auto& value = in.*member;
    if (!value) return;
    auto& rule = *out.Add();
    rule.set_number(static_cast<std::uint32_t>(which));
    rule.set_value(static_cast<std::uint64_t>(*value));
  });
}

void read(reader& r, const rule_fields& in, queue::queue_rules& out) {
  for (const auto& one : in) {
    bool known = false;
    queue::each_rule([&]<class T>(queue::setting which, std::optional<T> queue::queue_rules::*member) {
      if (static_cast<std::uint32_t>(which) != one.number()) return;
      const auto [low, high] = queue::range_of(which);
      known = !(out.*member) && one.value() >= low && one.value() <= high;
      out.*member = static_cast<T>(one.value());
    });
    if (!known) r.ok = false;
  }
}

void write(proto::dead_letter_rule& out, const queue::dead_letter_rule& in) {
  out.set_queue(in.queue);
  out.set_shard(in.shard.value);
  out.set_max_claims(in.max_claims);
  out.set_expired(in.expired);
  out.set_keeps_claims(!in.resets_claims);
  out.set_keeps_ttl(!in.resets_ttl);
  out.set_fallback_ttl_s(static_cast<std::uint64_t>(in.fallback_ttl_s));
}

queue::dead_letter_rule read(reader& r, const proto::dead_letter_rule& in) {
  if (in.fallback_ttl_s() > static_cast<std::uint64_t>(limits::ttl_s_max)) r.ok = false;
  return {in.queue(),
          {r.narrow<std::uint16_t>(in.shard())},
          r.narrow<std::uint16_t>(in.max_claims()),
          in.expired(),
          !in.keeps_claims(),
          !in.keeps_ttl(),
          static_cast<std::int64_t>(in.fallback_ttl_s())};
}

void write(proto::settings_view& out, const queue::settings& in) {
  write(*out.mutable_rules(), in.rules);
  for (const auto& [name, value] : in.labels) {
    auto& label = *out.add_labels();
    label.set_name(name);
    label.set_value(value);
  }
  for (const auto& [name, value] : in.properties) {
    auto& property = *out.add_properties();
    property.set_name(name);
    property.set_value(value);
  }
  if (in.zone) out.set_zone(*in.zone);
  if (in.rules.dead_letter) write(*out.mutable_dead_letter(), *in.rules.dead_letter);
}

queue::settings read(reader& r, const proto::settings_view& in) {
  queue::settings out;
  read(r, in.rules(), out.rules);
  for (const auto& label : in.labels())
    if (!out.labels.emplace(label.name(), label.value()).second) r.ok = false;
  for (const auto& property : in.properties())
    if (!out.properties.emplace(property.name(), property.value()).second) r.ok = false;
  if (in.has_zone()) out.zone = in.zone();
  if (in.has_dead_letter()) out.rules.dead_letter = read(r, in.dead_letter());
  if (!queue::is_valid(out)) r.ok = false;
  return out;
}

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

} // namespace

void write(proto::command& out, const queue::configure& in) {
  auto& c = *out.mutable_configure();
  c.set_action(static_cast<std::uint32_t>(in.action));
  c.set_applies_retention(in.applies_retention);
  c.set_deletes_queue(in.deletes_queue);
  for (const shard_id shard : in.new_shards) c.add_new_shards(shard.value);
  c.set_others_blank(in.others_blank);
  if (in.copied) write(*c.mutable_copied(), *in.copied);
  c.set_erases_layout(in.erases_layout);
  c.set_named(in.to.named);
  write(*c.mutable_rules(), in.to.values.rules);
  for (const auto& [name, value] : in.to.values.labels) {
    auto& label = *c.add_labels();
    label.set_name(name);
    label.set_value(value);
  }
  for (const auto& [name, value] : in.to.values.properties) {
    auto& property = *c.add_properties();
    property.set_name(name);
    property.set_value(value);
  }
  for (const auto& name : in.to.labels_erased) c.add_labels_erased(name);
  if (in.to.values.zone) c.set_zone(*in.to.values.zone);
  if (const auto& rule = in.to.values.rules.dead_letter) write(*c.mutable_dead_letter(), *rule);
  if (!is_plain(in.guard)) write(*c.mutable_guard(), in.guard);
  if (in.fallback != queue::defaults{}) write(*c.mutable_fallback(), in.fallback);
}

queue::action read(reader& r, const proto::configure& in) {
  queue::configure out;
  out.action = static_cast<queue::configure_action>(r.narrow<std::uint8_t>(in.action()));
  out.applies_retention = in.applies_retention();
  out.deletes_queue = in.deletes_queue();
  for (const auto shard : in.new_shards()) out.new_shards.push_back({r.narrow<std::uint16_t>(shard)});
  out.others_blank = in.others_blank();
  if (in.has_copied()) out.copied = read(r, in.copied());
  out.erases_layout = in.erases_layout();
  out.to.named = in.named();
  read(r, in.rules(), out.to.values.rules);
  for (const auto& label : in.labels()) {
    if (!out.to.values.labels.emplace(label.name(), label.value()).second) r.ok = false;
  }
  for (const auto& property : in.properties()) {
    if (!out.to.values.properties.emplace(property.name(), property.value()).second) r.ok = false;
  }
  out.to.labels_erased.assign(in.labels_erased().begin(), in.labels_erased().end());
  if (in.has_zone()) out.to.values.zone = in.zone();
  if (in.has_dead_letter()) out.to.values.rules.dead_letter = read(r, in.dead_letter());
  out.guard = read(in.guard());
  out.fallback = read(r, in.fallback());
  return out;
}

void write(proto::reply& out, const queue::settings_reply& in) {
  auto& m = *out.mutable_settings();
  m.set_problem(code(in.problem));
  m.set_created(in.created);
  m.set_extends_ttls(in.extends_ttls);
  write(*m.mutable_value(), in.value);
  m.set_revision(in.revision);
  if (in.layout.revision != 0) write(*m.mutable_layout(), in.layout);
}

void write(proto::query& out, const queue::get_settings&) { out.mutable_get_settings(); }

void write(proto::answer& out, const queue::settings_answer& in) {
  auto& m = *out.mutable_settings();
  write(*m.mutable_value(), in.value);
  m.set_revision(in.revision);
  if (in.layout.revision != 0) write(*m.mutable_layout(), in.layout);
  m.set_blank(in.blank);
  m.set_is_deleted(in.is_deleted);
}

queue::settings_answer read(reader& r, const proto::settings_answer& in) {
  return {read(r, in.value()), in.revision(), read(r, in.layout()), in.blank(), in.is_deleted()};
}

void write(proto::layout_mismatch& out, const queue::layout_mismatch& in) {
  out.set_behind(in.problem == errc::behind);
  write(*out.mutable_current(), in.current);
}

void write(proto::reply& out, const queue::layout_mismatch& in) { write(*out.mutable_mismatch(), in); }

void write(proto::answer& out, const queue::layout_mismatch& in) { write(*out.mutable_mismatch(), in); }

queue::layout_mismatch read(reader& r, const proto::layout_mismatch& in) {
  return {in.behind() ? errc::behind : errc::moved, read(r, in.current())};
}

} // namespace burrow::codec
