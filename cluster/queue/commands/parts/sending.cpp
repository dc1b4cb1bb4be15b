#include "cluster/queue/commands/parts/sending.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"

namespace burrow::queue {
namespace {

/// Parts share a group, so a `fifo` queue would run them one at a time. No worker takes from the other kinds.
bool accepts_parts(const queue_state& queue) {
  const queue_record& record = queue.record;
  const bool is_fifo =
      record.has_settings() ? record.rules.grouping() == group_mode::fifo : queue.ref.queue.ends_with(fifo_suffix);
  return !is_fifo && !record.rules.is_topic() && !is_reserved_for_topic(queue.ref.queue) && !record.fanout.is_delivery;
}

} // namespace

std::expected<loaded_tally, errc> begin_sending(work& txn, queue_state& queue, const parts_sender& sender,
                                                const defaults& account) {
  if (txn.version() < version_0_10 || !accepts_parts(queue)) return std::unexpected(errc::parts_unsupported);
  auto tally = read_tally(txn, queue, sender.key);
  const errc problem = tally ? errc::ok : admit(txn, queue, account, tally_fixed_bytes, 0);
  if (!txn.ok()) return std::unexpected(errc::not_here);
  if (problem != errc::ok) return std::unexpected(problem);
  if (!tally)
    tally = {sender.key, {.number = {txn.number()}, .held_under = queue.record.number, .bytes = tally_fixed_bytes}};
  tally_record& record = tally->record;
  if (sender.round < record.round) return std::unexpected(errc::receipt_stale);
  if (sender.round > record.round) {
    record.round = sender.round;
    record.parent = sender.parent;
    record.is_sealed = false;
  }
  save_tally(txn, queue, *tally);
  return *std::move(tally);
}

void request_parts(work& txn, const tally_record& tally, const insert& command) {
  for (const insert_item& item : command.items) static_cast<void>(read_part(txn, tally, item.part));
}

std::expected<part_link, errc> admit_part(work& txn, const queue_state& queue, const parts_key& name,
                                          std::uint32_t number) {
  const auto tally = read_tally(txn, queue, name);
  const auto stored = tally ? read_part(txn, tally->record, number) : std::nullopt;
  if (!txn.ok()) return std::unexpected(errc::not_here);
  BURROW_ASSERT(tally);
  if (tally->record.is_sealed && !stored) return std::unexpected(errc::parts_mismatch);
  if (stored && part_state_of(status_of_part(queue.record, *stored)) != part_state::failed)
    return std::unexpected(errc::already_exists);
  return part_link{name, number, tally->record.number};
}

done_reply run(work& txn, queue_state& queue, const seal_parts& command) {
  done_reply outcome;
  auto tally = begin_sending(txn, queue, command.sender, command.fallback);
  if (!tally) {
    outcome.problem = tally.error();
  } else if (tally->record.parts() != command.total || tally->record.end != command.total) {
    outcome.problem = errc::parts_mismatch;
  } else {
    tally->record.is_sealed = true;
    save_tally(txn, queue, *tally);
  }
  return outcome;
}

} // namespace burrow::queue
