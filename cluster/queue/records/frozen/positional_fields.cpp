#include "cluster/queue/records/frozen/positional_fields.hpp"

#include "cluster/queue/records/frozen/version_5_fields.hpp"
#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/records/times.hpp"
#include "cluster/queue/types/settings_table.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// Precedes a shard's dates, which its numbers follow. No varint is written like this.
constexpr std::string_view shard_dates_marker{"\x80\x00", 2};

using shard_numbers = std::array<std::uint64_t, 16>;

shard_numbers numbers_of(const shard_record& shard) {
  return {ms(shard.due),
          shard.sweeps,
          shard.life,
          shard.moving,
          shard.lines,
          std::uint64_t{shard.line_moves},
          shard.turn.value,
          shard.steps,
          shard.ended,
          ms(shard.gateways_due),
          std::uint64_t{shard.gateways_lost},
          shard.version,
          shard.regrouping,
          shard.quiet_since.value,
          ms(shard.held_until),
          shard.schedules};
}

void set_numbers(shard_record& shard, const shard_numbers& numbers) {
  const auto& [due, sweeps, life, moving, lines, line_moves, turn, steps, ended, gateways_due, gateways_lost, version,
               regrouping, quiet_since, held_until, schedules] = numbers;
  shard.due = {static_cast<std::int64_t>(due)};
  shard.sweeps = sweeps;
  shard.life = life;
  shard.moving = moving;
  shard.lines = lines;
  shard.line_moves = line_moves == 1;
  shard.turn = {turn};
  shard.steps = steps;
  shard.ended = ended;
  shard.gateways_due = {static_cast<std::int64_t>(gateways_due)};
  shard.gateways_lost = gateways_lost == 1;
  shard.version = static_cast<std::uint16_t>(version);
  shard.regrouping = regrouping;
  shard.quiet_since = {quiet_since};
  shard.held_until = {static_cast<std::int64_t>(held_until)};
  shard.schedules = schedules;
}

/// How many of its numbers the shard stores. Each length is that of an earlier machine version.
std::size_t stored_number_count(const shard_record& shard) {
  if (shard.schedules > 0) return 16;
  if (shard.version != version_first) return shard.quiet_since.value > 0 ? 15 : shard.regrouping > 0 ? 13 : 12;
  if (shard.gateways_due != no_instant || shard.gateways_lost) return 11;
  return numbers_of(shard) == numbers_of({.due = shard.due, .sweeps = shard.sweeps}) ? 2 : 9;
}

// A word that says which are there, then their values in the order of their numbers.
void write_rule(byte_writer& out, const dead_letter_rule& x) {
  out.sized(x.queue);
  out.varint(x.shard.value);
  out.varint(x.max_claims);
  out.u8(static_cast<std::uint8_t>((x.expired ? 1 : 0) | (x.resets_claims ? 0 : 2) | (x.resets_ttl ? 0 : 4)));
  out.varint(static_cast<std::uint64_t>(x.fallback_ttl_s));
}
bool read_rule(byte_reader& in, std::optional<dead_letter_rule>& to) {
  dead_letter_rule x;
  x.queue = in.sized();
  const auto shard = in.varint(), claims = in.varint();
  const auto flags = in.u8();
  const auto ttl = in.varint();
  if (shard > 0xFFFF || claims > limits::dead_letter_claims_max || flags > 7 || ttl > limits::ttl_s_max) return false;
  x.shard = {static_cast<std::uint16_t>(shard)};
  x.max_claims = static_cast<std::uint16_t>(claims);
  x.expired = (flags & 1) != 0;
  x.resets_claims = (flags & 2) == 0;
  x.resets_ttl = (flags & 4) == 0;
  x.fallback_ttl_s = static_cast<std::int64_t>(ttl);
  const bool fine = is_valid(x);
  to = std::move(x);
  return fine;
}

void write_rules(byte_writer& out, const queue_rules& x) {
  setting_bits there = x.dead_letter ? bit_of(setting::dead_letter) : 0U;
  each_rule([&](setting which, auto member) { there |= x.*member ? bit_of(which) : 0U; });
  out.varint(there);
  each_rule([&](setting, auto member) {
    if (x.*member) out.varint(static_cast<std::uint64_t>(*(x.*member)));
  });
  if (x.dead_letter) write_rule(out, *x.dead_letter);
}
bool read_rules(byte_reader& in, queue_rules& x) {
  const auto there = in.varint();
  std::uint64_t known = bit_of(setting::dead_letter);
  bool fine = true;
  each_rule([&]<class T>(setting which, std::optional<T> queue_rules::*member) {
    known |= bit_of(which);
    if ((there & bit_of(which)) == 0) return;
    const auto n = in.varint();
    const auto [low, high] = range_of(which);
    fine = fine && n >= low && n <= high;
    x.*member = static_cast<T>(n);
  });
  if ((there & bit_of(setting::dead_letter)) != 0) fine = fine && read_rule(in, x.dead_letter);
  return fine && (there & ~known) == 0;
}

} // namespace

void write_positional(byte_writer& out, const shard_record& shard) {
  if (shard.dates != shard_dates{}) {
    out.raw(shard_dates_marker);
    out.u64(static_cast<std::uint64_t>(shard.dates.offset.count()));
    out.sized(shard.dates.next_key);
    out.sized(shard.dates.next_deadline);
  }
  const auto numbers = numbers_of(shard);
  std::for_each_n(numbers.begin(), stored_number_count(shard), [&](std::uint64_t n) { out.varint(n); });
}

bool read_positional(byte_reader& in, shard_record& shard) {
  if (skip_marker(in, shard_dates_marker)) {
    shard.dates.offset = duration{static_cast<std::int64_t>(in.u64())};
    shard.dates.next_key = in.sized();
    shard.dates.next_deadline = in.sized();
    if (shard.dates == shard_dates{} || skip_marker(in, shard_dates_marker)) return false;
  }
  auto numbers = numbers_of({});
  std::size_t count = 0;
  for (; count < numbers.size() && in.left() > 0; ++count) numbers.at(count) = in.varint();
  set_numbers(shard, numbers);
  const bool is_known = shard.version >= version_first && shard.version <= version_supported;
  return in.done() && is_known && numbers == numbers_of(shard) && count == stored_number_count(shard);
}

void write_positional(byte_writer& out, const queue_record& x) {
  for (const std::uint64_t n : {x.number.value, x.revision, x.visible, x.delayed, x.claimed, x.bytes, x.ready,
                                x.id_like, x.first.value, x.head.value, x.tail == place_end ? 0 : x.tail.value + 1,
                                ms(x.ttl_last), ms(x.ttl_due), x.ttl_from.value, ms(x.group_due), ms(x.registered)})
    out.varint(n);
  // What few queues have is not there for the others.
  const queue_moves& m = x.moves;
  const queue_groups& g = x.groups;
  const bool has_more = has_version_5_fields(x);
  const bool has_groups = g != queue_groups{} || has_more, has_moves = m != queue_moves{} || has_groups;
  if (x.raised == 0 && !x.has_settings() && !has_moves) return;
  for (const std::uint64_t n : {x.raised, x.raised_ready, x.settings_revision}) out.varint(n);
  if (x.has_settings()) write_rules(out, x.rules);
  if (has_moves)
    for (const std::uint64_t n : {m.moving, m.moving_bytes, m.lined, m.lettered, m.tasks, m.task}) out.varint(n);
  if (has_groups)
    for (const std::uint64_t n : {g.behind, g.sorted.value, std::uint64_t{g.was}}) out.varint(n);
  if (has_more) write_version_5_fields(out, x);
}

bool read_positional(byte_reader& in, queue_record& x) {
  x.number = {in.varint()};
  for (auto* n : {&x.revision, &x.visible, &x.delayed, &x.claimed, &x.bytes, &x.ready, &x.id_like, &x.first.value,
                  &x.head.value, &x.tail.value})
    *n = in.varint();
  x.tail = x.tail.value == 0 ? place_end : place{x.tail.value - 1};
  x.ttl_last = read_instant(in);
  x.ttl_due = read_instant(in);
  x.ttl_from = {in.varint()};
  x.group_due = read_instant(in);
  x.registered = read_instant(in);
  if (in.ok() && in.left() > 0) {
    for (auto* n : {&x.raised, &x.raised_ready, &x.settings_revision}) *n = in.varint();
    if (x.has_settings() && !read_rules(in, x.rules)) return false;
    queue_moves& m = x.moves;
    const bool has_moves = in.ok() && in.left() > 0;
    if (has_moves)
      for (auto* n : {&m.moving, &m.moving_bytes, &m.lined, &m.lettered, &m.tasks, &m.task}) *n = in.varint();
    const bool has_groups = in.ok() && in.left() > 0;
    if (has_groups) {
      x.groups.behind = in.varint();
      x.groups.sorted = {in.varint()};
      const auto was = in.varint();
      if (was > static_cast<std::uint64_t>(group_mode::fifo) + 1) return false;
      x.groups.was = static_cast<std::uint8_t>(was);
    }
    const bool has_more = in.ok() && in.left() > 0;
    if (has_more && !read_version_5_fields(in, x)) return false;
    if (has_more && !has_version_5_fields(x)) return false;
    if (!has_more && has_groups == (x.groups == queue_groups{})) return false;
    if (!has_groups && has_moves == (m == queue_moves{})) return false;
    if (x.raised == 0 && !x.has_settings() && !has_moves) return false;
  }
  return in.done();
}

void write_positional(byte_writer& out, const tenant_record& x) {
  out.varint(x.queues);
  out.varint(x.messages);
  out.varint(x.bytes);
  if (x.subscriptions > 0 || x.discarding_queues > 0 || x.schedules > 0) out.varint(x.subscriptions);
  if (x.discarding_queues > 0 || x.schedules > 0) out.varint(x.discarding_queues);
  if (x.schedules > 0) out.varint(x.schedules);
}

bool read_positional(byte_reader& in, tenant_record& x) {
  x.queues = in.varint();
  x.messages = in.varint();
  x.bytes = in.varint();
  bool is_canonical = true; // zeros at the end are left out
  for (auto* n : {&x.subscriptions, &x.discarding_queues, &x.schedules}) {
    if (!in.ok() || in.left() == 0) break;
    *n = in.varint();
    is_canonical = *n > 0;
  }
  return in.done() && is_canonical;
}

} // namespace burrow::queue
