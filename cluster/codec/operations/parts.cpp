// Jobs with parts.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

const std::string& read_required_name(reader& r, const std::string& name) {
  if (!queue::is_name(name)) r.ok = false;
  return name;
}

void write(proto::part_counts& out, const queue::part_counts& in) {
  const auto& [total, done, failed] = in;
  if (total) out.set_total(*total);
  out.set_done(done);
  out.set_failed(failed);
}

queue::part_counts read(reader& r, const proto::part_counts& in) {
  return {in.has_total() ? std::optional(read_count(r, in.total(), queue::parts_max)) : std::nullopt,
          read_count(r, in.done(), queue::parts_max), read_count(r, in.failed(), queue::parts_max)};
}

void write(proto::parent_address& out, const queue::parent_address& in) {
  const auto& [queue, shard, id, revision] = in;
  out.set_queue(queue);
  out.set_shard(shard.value);
  out.set_id_high(id.high);
  out.set_id_low(id.low);
  out.set_revision(revision);
}

queue::parent_address read(reader& r, const proto::parent_address& in) {
  return {read_required_name(r, in.queue()),
          {r.narrow<std::uint16_t>(in.shard())},
          {in.id_high(), in.id_low()},
          in.revision()};
}

void write(proto::tally_ref& out, const queue::tally_ref& in) {
  const auto& [queue, key] = in;
  out.set_tenant(queue.tenant);
  out.set_queue(queue.queue);
  write(*out.mutable_key(), key);
}

queue::tally_ref read(reader& r, const proto::tally_ref& in) {
  return {{read_required_name(r, in.tenant()), read_required_name(r, in.queue())}, read(in.key())};
}

using report_fields = google::protobuf::RepeatedPtrField<proto::tally_report>;

void write_reports(report_fields& out, const std::vector<queue::tally_report>& in) {
  for (const auto& [tally, parent, round, counts, revision] : in) {
    auto& report = *out.Add();
    write(*report.mutable_tally(), tally);
    write(*report.mutable_parent(), parent);
    report.set_round(round);
    write(*report.mutable_counts(), counts);
    report.set_revision(revision.value);
  }
}

std::vector<queue::tally_report> read_reports(reader& r, const report_fields& in) {
  std::vector<queue::tally_report> out;
  bounded(r, in.size(), queue::tally_batch_max);
  if (!r.ok) return out;
  for (const auto& one : in)
    out.push_back({read(r, one.tally()), read(r, one.parent()), one.round(), read(r, one.counts()), {one.revision()}});
  return out;
}

} // namespace

void write(proto::parts_key& out, const queue::parts_key& in) {
  const auto& [serial, group_hash] = in;
  out.set_serial(serial);
  out.set_group_hash(group_hash);
}

queue::parts_key read(const proto::parts_key& in) { return {in.serial(), in.group_hash()}; }

void write(proto::parent_link& out, const queue::parent_link& in) {
  const auto& [key, queue, round, state, counts, shard, claim, reported, progressed] = in;
  stays_local(claim, reported); // only the machine uses these
  write(*out.mutable_key(), key);
  out.set_queue(queue);
  out.set_round(round);
  out.set_state(static_cast<std::uint32_t>(state));
  write(*out.mutable_counts(), counts);
  out.set_shard(shard.value);
  out.set_progressed_ms(progressed.ms);
}

queue::parent_link read(reader& r, const proto::parent_link& in) {
  return {.key = read(in.key()),
          .queue = read_required_name(r, in.queue()),
          .round = in.round(),
          .state = r.one_of(in.state(), queue::parent_state::resumed),
          .counts = read(r, in.counts()),
          .shard = {r.narrow<std::uint16_t>(in.shard())},
          .progressed = {in.progressed_ms()}};
}

void write(proto::part_link& out, const queue::part_link& in) {
  const auto& [key, number, tally] = in;
  write(*out.mutable_key(), key);
  out.set_number(number);
  out.set_tally(tally.value);
}

queue::part_link read(reader& r, const proto::part_link& in) {
  return {read(in.key()), read_count(r, in.number(), queue::parts_max - 1), {in.tally()}};
}

void write(proto::parts_plan& out, const queue::parts_plan& in) {
  const auto& [queue, group, total] = in;
  out.set_queue(queue);
  out.set_group(group);
  if (total) out.set_total(*total);
}

queue::parts_plan read(reader& r, const proto::parts_plan& in) {
  return {read_name(r, in.queue()), in.group(), in.has_total() ? std::optional(in.total()) : std::nullopt};
}

void write(proto::parts_sender& out, const queue::parts_sender& in) {
  const auto& [key, round, parent] = in;
  write(*out.mutable_key(), key);
  out.set_round(round);
  write(*out.mutable_parent(), parent);
}

queue::parts_sender read(reader& r, const proto::parts_sender& in) {
  return {read(in.key()), in.round(), read(r, in.parent())};
}

void write(proto::parts_summary& out, const queue::parts_summary& in) {
  const auto& [waiting, stalled, tallies, tally_bytes] = in;
  out.set_waiting(waiting);
  out.set_tallies(tallies);
  out.set_tally_bytes(tally_bytes);
  if (!stalled) return;
  out.set_stalled_id(stalled->id);
  write(*out.mutable_stalled_link(), stalled->link);
}

queue::parts_summary read(reader& r, const proto::parts_summary& in) {
  queue::parts_summary out{in.waiting(), {}, in.tallies(), in.tally_bytes()};
  if (in.has_stalled_link()) out.stalled = {read_name(r, in.stalled_id()), read(r, in.stalled_link())};
  return out;
}

// ---- commands -------------------------------------------------------------------------------------------------------

void write(proto::command& out, const queue::seal_parts& in) {
  const auto& [sender, total, fallback] = in;
  auto& encoded = *out.mutable_seal_parts();
  write(*encoded.mutable_sender(), sender);
  encoded.set_total(total);
  write(*encoded.mutable_fallback(), fallback);
}

queue::seal_parts read(reader& r, const proto::seal_parts& in) {
  return {read(r, in.sender()), in.total(), read(r, in.fallback())};
}

void write(proto::command& out, const queue::report_parts& in) {
  const auto& [items] = in;
  write_reports(*out.mutable_report_parts()->mutable_items(), items);
}

queue::report_parts read(reader& r, const proto::report_parts& in) { return {read_reports(r, in.items())}; }

void write(proto::command& out, const queue::revise_tallies& in) {
  auto& encoded = *out.mutable_revise_tallies();
  for (const auto& [tally, round, moved_to] : in.items) {
    auto& item = *encoded.add_items();
    write(*item.mutable_tally(), tally);
    item.set_round(round);
    if (moved_to) write(*item.mutable_moved_to(), *moved_to);
  }
}

queue::revise_tallies read(reader& r, const proto::revise_tallies& in) {
  queue::revise_tallies out;
  for (const auto& item : in.items()) {
    const auto moved_to = item.has_moved_to() ? std::optional(read(r, item.moved_to())) : std::nullopt;
    out.items.push_back({read(r, item.tally()), item.round(), moved_to});
  }
  return out;
}

// ---- queries --------------------------------------------------------------------------------------------------------

void write(proto::query& out, const queue::list_parts& in) {
  const auto& [key, from, state] = in;
  auto& encoded = *out.mutable_list_parts();
  write(*encoded.mutable_key(), key);
  encoded.set_from(from);
  if (state) encoded.set_state(static_cast<std::uint32_t>(*state));
}

queue::list_parts read(reader& r, const proto::list_parts& in) {
  return {read(in.key()), in.from(),
          in.has_state() ? std::optional(r.one_of(in.state(), queue::part_state::failed)) : std::nullopt};
}

void write(proto::answer& out, const queue::parts_answer& in) {
  const auto& [is_found, counts, live, items, next] = in;
  auto& encoded = *out.mutable_parts();
  encoded.set_is_found(is_found);
  write(*encoded.mutable_counts(), counts);
  encoded.set_live(live);
  for (const auto& [number, job] : items) {
    auto& added = *encoded.add_items();
    added.set_number(number);
    write(*added.mutable_job(), job);
  }
  if (next) encoded.set_next(*next);
}

queue::parts_answer read(reader& r, const proto::parts_answer& in) {
  queue::parts_answer out{in.is_found(), read(r, in.counts()), in.live()};
  bounded(r, in.items_size(), queue::part_page_items_max);
  if (!r.ok) return out;
  for (const auto& item : in.items()) out.items.push_back({item.number(), read(r, item.job())});
  if (in.has_next()) out.next = in.next();
  return out;
}

void write(proto::query& out, const queue::list_tallies& in) {
  const auto& [only, after] = in;
  auto& encoded = *out.mutable_list_tallies();
  for (const auto& tally : only) write(*encoded.add_only(), tally);
  if (after) write(*encoded.mutable_after(), *after);
}

queue::list_tallies read(reader& r, const proto::list_tallies& in) {
  queue::list_tallies out;
  bounded(r, in.only_size(), queue::tally_batch_max);
  if (!r.ok) return out;
  for (const auto& tally : in.only()) out.only.push_back(read(r, tally));
  if (in.has_after()) out.after = read(r, in.after());
  return out;
}

void write(proto::answer& out, const queue::tallies_answer& in) {
  const auto& [items, more] = in;
  write_reports(*out.mutable_tallies()->mutable_items(), items);
  out.mutable_tallies()->set_more(more);
}

queue::tallies_answer read(reader& r, const proto::tallies_answer& in) {
  return {read_reports(r, in.items()), in.more()};
}

void write(proto::query& out, const queue::check_parents& in) {
  const auto& [reports] = in;
  write_reports(*out.mutable_check_parents()->mutable_reports(), reports);
}

queue::check_parents read(reader& r, const proto::check_parents& in) { return {read_reports(r, in.reports())}; }

void write(proto::answer& out, const queue::parents_answer& in) {
  auto& encoded = *out.mutable_parents();
  for (const auto& [status, moved_to] : in.items) {
    auto& item = *encoded.add_items();
    item.set_status(static_cast<std::uint32_t>(status));
    if (status == queue::parent_status::moved) write(*item.mutable_moved_to(), moved_to);
  }
}

queue::parents_answer read(reader& r, const proto::parents_answer& in) {
  queue::parents_answer out;
  bounded(r, in.items_size(), queue::tally_batch_max);
  if (!r.ok) return out;
  for (const auto& item : in.items()) {
    queue::parent_check& check = out.items.emplace_back();
    check.status = r.one_of(item.status(), queue::parent_status::gone);
    if (check.status == queue::parent_status::moved) check.moved_to = read(r, item.moved_to());
  }
  return out;
}

} // namespace burrow::codec
