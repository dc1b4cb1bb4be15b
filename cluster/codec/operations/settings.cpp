// The settings and the layout of a queue.
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/settings_table.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

/// The settings table lists the members. The callers write `dead_letter`.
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
  const auto& [queue, shard, max_claims, expired, resets_claims, resets_ttl, fallback_ttl_s] = in;
  out.set_queue(queue);
  out.set_shard(shard.value);
  out.set_max_claims(max_claims);
  out.set_expired(expired);
  out.set_keeps_claims(!resets_claims);
  out.set_keeps_ttl(!resets_ttl);
  out.set_fallback_ttl_s(static_cast<std::uint64_t>(fallback_ttl_s));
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
  const auto& [rules, labels, zone, properties] = in;
  write(*out.mutable_rules(), rules);
  write_pairs(*out.mutable_labels(), labels);
  write_pairs(*out.mutable_properties(), properties);
  if (zone) out.set_zone(*zone);
  if (rules.dead_letter) write(*out.mutable_dead_letter(), *rules.dead_letter);
}

queue::settings read(reader& r, const proto::settings_view& in) {
  queue::settings out;
  read(r, in.rules(), out.rules);
  out.labels = read_pairs(r, in.labels());
  out.properties = read_pairs(r, in.properties());
  if (in.has_zone()) out.zone = in.zone();
  if (in.has_dead_letter()) out.rules.dead_letter = read(r, in.dead_letter());
  if (!queue::is_valid(out)) r.ok = false;
  return out;
}

void write(proto::layout& out, const queue::layout& in) {
  const auto& [shards, keyed, revision, ending, created, retention_revision, retention_fallback, spreads] = in;
  if (shards.empty()) return;
  for (const shard_id shard : shards) out.add_shards(shard.value);
  out.set_keyed(keyed);
  out.set_spreads(spreads);
  out.set_revision(revision);
  out.set_ending(ending);
  out.set_created(created);
  out.set_retention_revision(retention_revision);
  out.set_retention_fallback_ms(ms(retention_fallback));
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
  const auto& [action, to, guard, fallback, applies_retention, deletes_queue, new_shards, others_blank, copied,
               erases_layout] = in;
  auto& encoded = *out.mutable_configure();
  encoded.set_action(static_cast<std::uint32_t>(action));
  encoded.set_applies_retention(applies_retention);
  encoded.set_deletes_queue(deletes_queue);
  for (const shard_id shard : new_shards) encoded.add_new_shards(shard.value);
  encoded.set_others_blank(others_blank);
  if (copied) write(*encoded.mutable_copied(), *copied);
  encoded.set_erases_layout(erases_layout);
  const auto& [named, values, labels_erased] = to;
  encoded.set_named(named);
  const auto& [rules, labels, zone, properties] = values;
  write(*encoded.mutable_rules(), rules);
  write_pairs(*encoded.mutable_labels(), labels);
  write_pairs(*encoded.mutable_properties(), properties);
  for (const auto& name : labels_erased) encoded.add_labels_erased(name);
  if (zone) encoded.set_zone(*zone);
  if (const auto& rule = rules.dead_letter) write(*encoded.mutable_dead_letter(), *rule);
  if (!is_plain(guard)) write(*encoded.mutable_guard(), guard);
  if (fallback != queue::defaults{}) write(*encoded.mutable_fallback(), fallback);
}

queue::configure read(reader& r, const proto::configure& in) {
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
  out.to.values.labels = read_pairs(r, in.labels());
  out.to.values.properties = read_pairs(r, in.properties());
  out.to.labels_erased.assign(in.labels_erased().begin(), in.labels_erased().end());
  if (in.has_zone()) out.to.values.zone = in.zone();
  if (in.has_dead_letter()) out.to.values.rules.dead_letter = read(r, in.dead_letter());
  out.guard = read(in.guard());
  out.fallback = read(r, in.fallback());
  return out;
}

void write(proto::reply& out, const queue::settings_reply& in) {
  const auto& [problem, created, value, revision, layout, extends_ttls] = in;
  auto& encoded = *out.mutable_settings();
  encoded.set_problem(write_code(problem));
  encoded.set_created(created);
  encoded.set_extends_ttls(extends_ttls);
  write(*encoded.mutable_value(), value);
  encoded.set_revision(revision);
  if (layout.revision != 0) write(*encoded.mutable_layout(), layout);
}

queue::settings_reply read(reader& r, const proto::settings_reply& in) {
  return {read_code(r, in.problem()), in.created(),     read(r, in.value()), in.revision(),
          read(r, in.layout()),       in.extends_ttls()};
}

void write(proto::query& out, const queue::get_settings&) {
  static_assert(std::is_empty_v<queue::get_settings>);
  out.mutable_get_settings();
}

void write(proto::answer& out, const queue::settings_answer& in) {
  const auto& [value, revision, layout, blank, is_deleted] = in;
  auto& encoded = *out.mutable_settings();
  write(*encoded.mutable_value(), value);
  encoded.set_revision(revision);
  if (layout.revision != 0) write(*encoded.mutable_layout(), layout);
  encoded.set_blank(blank);
  encoded.set_is_deleted(is_deleted);
}

queue::settings_answer read(reader& r, const proto::settings_answer& in) {
  return {read(r, in.value()), in.revision(), read(r, in.layout()), in.blank(), in.is_deleted()};
}

void write(proto::layout_mismatch& out, const queue::layout_mismatch& in) {
  const auto& [problem, current] = in;
  out.set_behind(problem == errc::behind);
  write(*out.mutable_current(), current);
}

void write(proto::reply& out, const queue::layout_mismatch& in) { write(*out.mutable_mismatch(), in); }

void write(proto::answer& out, const queue::layout_mismatch& in) { write(*out.mutable_mismatch(), in); }

queue::layout_mismatch read(reader& r, const proto::layout_mismatch& in) {
  return {in.behind() ? errc::behind : errc::moved, read(r, in.current())};
}

} // namespace burrow::codec
