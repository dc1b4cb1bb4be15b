#include "cluster/queue/records/move_records.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/records/times.hpp"
#include "cluster/queue/types/subscription.hpp"

namespace burrow::queue {
namespace {

std::string of_shard(char family, shard_id shard) {
  std::string key(1, family);
  byte_writer(key).u16(shard.value);
  return key;
}
std::string of_move(char family, shard_id shard, const move_number& n) {
  std::string key = of_shard(family, shard);
  byte_writer out(key);
  out.u64(n.life);
  out.u64(n.number);
  return key;
}
std::string keyed_by_task(char family, const queue_ref& of, task_id task) {
  std::string key(1, family);
  key.append(of.tenant).push_back('\0');
  key.append(of.queue).push_back('\0');
  byte_writer(key).u64(task.value);
  return key;
}
std::string timed(char family, instant at, task_id task) {
  std::string key(1, family);
  byte_writer out(key);
  out.u64(static_cast<std::uint64_t>(at.ms));
  out.u64(task.value);
  return key;
}

// A leaving message with fields of version 5 starts with a zero byte, which is the length of no tenant's name.
constexpr std::string_view leaving_prefix_marker("\0", 1);
enum leaving_flag : std::uint8_t {
  keeps_ttl_start = 1,
  needs_queue = 2, ///< it has an original too
  is_delayed = 4,
  has_surcharge = 8,
  has_original = 16,
  has_route = 32,
  has_weight = 64,
  is_required_copy = 128 ///< a copy with `needs_queue`; other copies are recognized by their source
};
constexpr char redirection_marker = 'm';

std::uint32_t tenant_slot(const tenant_id& tenant) { return static_cast<std::uint32_t>(hash_of(tenant).low); }

void write_route(byte_writer& out, const move_route& route) {
  out.u16(route.shard.value);
  out.varint(route.revision);
  out.varint(ms(route.chosen));
}
move_route read_route(byte_reader& in) { return {{in.u16()}, in.varint(), read_instant(in)}; }

std::uint8_t flags_of(const leaving_message& x) {
  const moved_message& moved = x.moved;
  return static_cast<std::uint8_t>(
      (moved.keeps_ttl_start ? keeps_ttl_start : 0) | (moved.needs_queue ? needs_queue : 0) |
      (moved.delayed_until != no_instant ? is_delayed : 0) | (x.surcharge > 0 ? has_surcharge : 0) |
      (!moved.needs_queue && x.original.place != place{} ? has_original : 0) |
      (moved.route.revision != 0 ? has_route : 0) | (x.weight > 0 ? has_weight : 0) |
      (moved.is_copy && moved.needs_queue ? is_required_copy : 0));
}

/// Comes before the prefix, from version_0_7. It differs from that, whose flags are never 0.
constexpr std::string_view naming_marker("\0\0", 2);

void write_naming(byte_writer& out, dead_letter_name naming) {
  if (naming == dead_letter_name::none) return;
  out.raw(naming_marker);
  out.u8(static_cast<std::uint8_t>(naming));
}

/// Reads it if it comes next. False if it is malformed.
bool read_naming(byte_reader& in, dead_letter_name& naming) {
  if (!skip_marker(in, naming_marker)) return true;
  naming = static_cast<dead_letter_name>(in.u8());
  return naming == dead_letter_name::kept || naming == dead_letter_name::lost;
}

void write_leaving_prefix(byte_writer& out, const leaving_message& x) {
  const std::uint8_t flags = flags_of(x);
  if (flags == 0) return;
  out.raw(leaving_prefix_marker);
  out.u8(flags);
  if ((flags & has_surcharge) != 0) out.varint(x.surcharge);
  if ((flags & is_delayed) != 0) out.varint(ms(x.moved.delayed_until));
  if ((flags & has_route) != 0) write_route(out, x.moved.route);
  if ((flags & has_weight) != 0) out.varint(x.weight);
  if ((flags & (needs_queue | has_original)) == 0) return;
  out.varint(x.original.place.value);
  out.sized(encode(stored_message{.item = x.original}));
}
bool read_leaving_prefix(byte_reader& in, leaving_message& x) {
  const auto flags = in.u8();
  x.moved.keeps_ttl_start = (flags & keeps_ttl_start) != 0;
  x.moved.needs_queue = (flags & needs_queue) != 0;
  x.moved.is_copy = (flags & is_required_copy) != 0;
  if ((flags & has_surcharge) != 0) x.surcharge = static_cast<std::uint32_t>(in.varint());
  if ((flags & is_delayed) != 0) x.moved.delayed_until = read_instant(in);
  if ((flags & has_route) != 0) x.moved.route = read_route(in);
  if ((flags & has_weight) != 0) x.weight = static_cast<std::uint32_t>(in.varint());
  if ((flags & (needs_queue | has_original)) != 0) {
    const place at{in.varint()};
    auto original = decode_message(at, in.sized());
    if (!original) return false;
    x.original = std::move(original->item);
  }
  return flags != 0 && flags == flags_of(x);
}

// The fields of version_task_parts follow the older ones. Each group is present only if its flag is set, and the flags
// only if one of them is.
enum task_flag : std::uint8_t {
  task_has_filter = 1,
  task_purges = 2,
  task_waits = 4,
  task_has_parent = 8,
  task_has_parts = 16,
  task_is_delegated = 32,
  task_is_cancelled = 64,
};

void write_task_suffix(byte_writer& out, const task_record& x) {
  const auto flag = [](bool is_set, task_flag bit) { return is_set ? unsigned{bit} : 0U; };
  const unsigned flags = flag(x.filter != task_filter{}, task_has_filter) |
                         flag(x.view.older_than.has_value(), task_purges) | flag(x.waits, task_waits) |
                         flag(x.parent.has_value(), task_has_parent) | flag(!x.parts.empty(), task_has_parts) |
                         flag(x.delegated, task_is_delegated) | flag(x.cancelled, task_is_cancelled);
  if (flags == 0) return;
  out.u8(static_cast<std::uint8_t>(flags));
  if ((flags & task_has_filter) != 0) {
    out.sized(x.filter.from);
    out.sized(x.filter.reason);
    out.sized(encode(x.filter.origins));
  }
  if (x.view.older_than) out.varint(static_cast<std::uint64_t>(x.view.older_than->count()));
  if (x.parent)
    for (const std::uint64_t n : {x.parent->id.value, ms(x.parent->started)}) out.varint(n);
  if (!x.parts.empty()) out.varint(x.parts.size());
  for (const auto& part : x.parts)
    for (const std::uint64_t n : {std::uint64_t{part.shard.value}, part.from, part.until}) out.varint(n);
  if (x.delegated)
    for (const auto n : {x.reported.id.value, x.reported.moved, x.reported.skipped, x.reported.failed}) out.varint(n);
}

bool read_task_suffix(byte_reader& in, task_record& x) {
  const auto flags = in.u8();
  if ((flags & task_has_filter) != 0) {
    x.filter.from = in.sized();
    x.filter.reason = in.sized();
    auto origins = decode_ids(in.sized());
    if (!origins) return false;
    x.filter.origins = std::move(*origins);
  }
  if ((flags & task_purges) != 0) x.view.older_than = duration{static_cast<std::int64_t>(in.varint())};
  if ((flags & task_has_parent) != 0) x.parent = task_parent{{in.varint()}, read_instant(in)};
  const std::uint64_t parts = (flags & task_has_parts) != 0 ? in.varint() : 0;
  if (parts > limits::partitions_max) return false;
  for (std::uint64_t n = 0; n < parts; ++n)
    x.parts.push_back({{static_cast<std::uint16_t>(in.varint())}, in.varint(), in.varint()});
  x.waits = (flags & task_waits) != 0;
  x.delegated = (flags & task_is_delegated) != 0;
  x.cancelled = (flags & task_is_cancelled) != 0;
  if (x.delegated) x.reported = {{in.varint()}, in.varint(), in.varint(), in.varint()};
  return flags != 0 && flags < 2 * task_is_cancelled && (!x.delegated || parts > 0);
}

using pair_section = tagged_section<>;
using leaving_section = tagged_section<>;
using task_section = tagged_section<>;

} // namespace

namespace key {

std::string pair(shard_id to) { return of_shard(pair_family, to); }
std::string leaving(shard_id to, const move_number& n) { return of_move(leaving_family, to, n); }
std::string line_of(queue_number number) {
  std::string key(1, line_family);
  byte_writer(key).u64(number.value);
  return key;
}
std::string source(shard_id from) { return of_shard(source_family, from); }
std::string arrived(shard_id from, const move_number& n) { return of_move(arrived_family, from, n); }
std::string task(const queue_ref& of, task_id task) {
  return keyed_by_task(is_purge(task) ? purge_family : task_family, of, task);
}
std::string task_ids(const queue_ref& of, task_id task) { return keyed_by_task(ids_family, of, task); }
std::string step(instant due, task_id task) { return timed(step_family, due, task); }
std::string forget(instant deadline, task_id task) { return timed(forget_family, deadline, task); }
shard_id shard_of(std::string_view key) {
  BURROW_ASSERT(key.size() >= 3);
  return {byte_reader(key.substr(1)).u16()};
}
move_number move_of(std::string_view key) {
  BURROW_ASSERT(key.size() == 19);
  byte_reader in(key.substr(3));
  const auto life = in.u64();
  return {life, in.u64()};
}
bool is_leaving(std::string_view key) { return key.size() == 19 && key[0] == leaving_family; }

} // namespace key

std::uint64_t pair_record::weight_of(const tenant_id& tenant) const {
  const auto found = weights.empty() ? weights.end() : weights.find(tenant_slot(tenant));
  return found == weights.end() ? 0 : found->second;
}
void pair_record::add_weight(const tenant_id& tenant, std::uint64_t weight) {
  if (weight > 0) weights[tenant_slot(tenant)] += weight;
}
void pair_record::remove_weight(const tenant_id& tenant, std::uint64_t weight) {
  if (weight == 0) return;
  const auto found = weights.find(tenant_slot(tenant));
  BURROW_ASSERT(found != weights.end() && found->second >= weight);
  found->second -= weight;
  if (found->second == 0) weights.erase(found);
}

bool leaving_message::is_copy() const {
  const auto& origin = moved.what.dead_letter;
  if (moved.needs_queue) return moved.is_copy;
  return task == 0 && looks_like_delivery_queue(from.queue) && (!origin || origin->queue != from.queue);
}

message leaving_message::as_returned() const {
  if (original.place != place{}) {
    message back = original;
    back.attributes = moved.what.attributes;
    return back;
  }
  message back = moved.what;
  back.place = {back.id.number()};
  back.hidden_until = moved.delayed_until;
  back.ttl_from = ttl_source::queue;
  back.expires = back.ttl_start() + std::chrono::seconds(limits::default_ttl_s);
  return back;
}

std::string encode_redirection(const move_route& route) {
  std::string bytes(1, redirection_marker);
  byte_writer out(bytes);
  write_route(out, route);
  return bytes;
}
std::optional<move_route> decode_redirection(std::string_view bytes) {
  if (!bytes.starts_with(redirection_marker)) return std::nullopt;
  byte_reader in(bytes.substr(1));
  const move_route route = read_route(in);
  return in.done() ? std::optional(route) : std::nullopt;
}

std::string encode(const pair_record& x) {
  std::string bytes;
  byte_writer out(bytes);
  pair_section::write(out, x);
  for (const auto n : {x.last, x.open, x.lowest.life, x.lowest.number}) out.varint(n);
  for (const auto& [slot, weight] : x.weights) {
    out.u32(slot);
    out.varint(weight);
  }
  return bytes;
}
std::optional<pair_record> decode_pair(std::string_view bytes) {
  byte_reader in(bytes);
  pair_record x;
  if (!pair_section::read(in, x)) return std::nullopt;
  for (auto* n : {&x.last, &x.open, &x.lowest.life, &x.lowest.number}) *n = in.varint();
  while (in.ok() && in.left() > 0) {
    const std::uint32_t slot = in.u32();
    x.weights[slot] = in.varint();
  }
  if (!in.done()) return std::nullopt;
  return x;
}

std::string encode(const move_number& x) {
  std::string bytes;
  byte_writer out(bytes);
  out.varint(x.life);
  out.varint(x.number);
  return bytes;
}
std::optional<move_number> decode_move(std::string_view bytes) {
  byte_reader in(bytes);
  move_number x;
  x.life = in.varint();
  x.number = in.varint();
  if (!in.done()) return std::nullopt;
  return x;
}

std::string encode(const leaving_message& x) {
  std::string bytes;
  byte_writer out(bytes);
  leaving_section::write(out, x);
  write_naming(out, x.moved.naming);
  write_leaving_prefix(out, x);
  out.sized(x.from.tenant);
  out.sized(x.from.queue);
  out.sized(x.moved.to.queue); // of the same tenant
  out.varint(x.task);
  out.varint(x.moved.ttl ? static_cast<std::uint64_t>(x.moved.ttl->count()) + 1 : 0);
  stored_message stored;
  stored.item = x.moved.what;
  stored.item.place = {};
  out.raw(encode(stored));
  return bytes;
}
std::optional<leaving_message> decode_leaving(const move_number& number, std::string_view bytes) {
  leaving_message x;
  byte_reader in(bytes);
  if (!leaving_section::read(in, x) || !read_naming(in, x.moved.naming)) return std::nullopt;
  x.moved.number = number;
  if (skip_marker(in, leaving_prefix_marker) && !read_leaving_prefix(in, x)) return std::nullopt;
  x.from.tenant = in.sized();
  x.from.queue = in.sized();
  x.moved.to = {x.from.tenant, std::string(in.sized())};
  x.task = in.varint();
  if (const auto ttl = in.varint(); ttl > 0) x.moved.ttl = duration{static_cast<std::int64_t>(ttl - 1)};
  auto stored = decode_message({}, in.rest());
  if (!in.ok() || !stored || x.from.tenant.empty()) return std::nullopt;
  x.moved.what = std::move(stored->item);
  return x;
}

std::string encode(const task_record& x) {
  std::string bytes;
  byte_writer out(bytes);
  task_section::write(out, x);
  const task_view& v = x.view;
  out.u8(static_cast<std::uint8_t>(v.state));
  out.u8(static_cast<std::uint8_t>((v.to ? 1 : 0) | (x.has_ids ? 2 : 0) | (x.walked ? 4 : 0) | (x.needs_queue ? 8 : 0) |
                                   (x.lacks_queue ? 16 : 0)));
  if (v.to) out.sized(*v.to);
  for (const std::uint64_t n :
       {v.moved, v.skipped, v.failed, v.remaining, ms(v.started), ms(v.finished), v.limit,
        std::uint64_t{v.max_per_second}, std::uint64_t{x.to_shard.value}, static_cast<std::uint64_t>(x.fallback_ttl_ms),
        x.next, x.until, x.open, x.paced_us, ms(x.due)})
    out.varint(n);
  write_task_suffix(out, x);
  return bytes;
}
std::optional<task_record> decode_task(task_id id, std::string_view bytes) {
  byte_reader in(bytes);
  task_record x;
  if (!task_section::read(in, x)) return std::nullopt;
  task_view& v = x.view;
  v.id = id;
  v.state = static_cast<task_state>(in.u8());
  const auto flags = in.u8();
  if (flags & 1) v.to = std::string(in.sized());
  x.has_ids = (flags & 2) != 0;
  x.walked = (flags & 4) != 0;
  x.needs_queue = (flags & 8) != 0;
  x.lacks_queue = (flags & 16) != 0;
  for (auto* n : {&v.moved, &v.skipped, &v.failed, &v.remaining}) *n = in.varint();
  v.started = read_instant(in);
  v.finished = read_instant(in);
  v.limit = in.varint();
  v.max_per_second = static_cast<std::uint32_t>(in.varint());
  x.to_shard = {static_cast<std::uint16_t>(in.varint())};
  x.fallback_ttl_ms = static_cast<std::int64_t>(in.varint());
  for (auto* n : {&x.next, &x.until, &x.open, &x.paced_us}) *n = in.varint();
  x.due = read_instant(in);
  if (in.ok() && in.left() > 0 && !read_task_suffix(in, x)) return std::nullopt;
  if (!in.done() || v.state > task_state::failed || flags > 31) return std::nullopt;
  return x;
}

std::string encode(const std::vector<std::string>& ids) {
  std::string bytes;
  byte_writer out(bytes);
  for (const auto& id : ids) out.sized(id);
  return bytes;
}
std::optional<std::vector<std::string>> decode_ids(std::string_view bytes) {
  std::vector<std::string> ids;
  byte_reader in(bytes);
  while (in.ok() && in.left() > 0) ids.emplace_back(in.sized());
  if (!in.done()) return std::nullopt;
  return ids;
}

} // namespace burrow::queue
