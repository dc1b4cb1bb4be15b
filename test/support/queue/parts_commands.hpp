// The commands that the gateway sends for jobs with parts.
#pragma once

#include "test/support/queue/parts_shards.hpp"

namespace burrow::test {

[[nodiscard]] inline queue::condition receipt_of_job(const queue::message& job) {
  queue::condition guard;
  guard.receipt = job.claim;
  guard.receipt_place = job.place;
  return guard;
}

[[nodiscard]] inline queue::insert job_insert(const std::string& name, const std::string& body) {
  queue::insert command;
  queue::insert_item& item = command.items.emplace_back();
  item.name = name;
  item.body_size = static_cast<std::uint32_t>(body.size());
  item.body_hash = hash_of(body);
  command.waits_for_receipt = true;
  return command;
}

[[nodiscard]] inline queue::take job_claim(std::uint32_t limit = 1) {
  queue::take command;
  command.limit = limit;
  command.hide = std::chrono::seconds(30);
  return command;
}

[[nodiscard]] inline queue::configure dead_letter_change(const placed_queue& target, std::uint16_t max_claims) {
  queue::configure command;
  command.action = queue::configure_action::merge;
  command.to.named = queue::bit_of(queue::setting::dead_letter);
  command.to.values.rules.dead_letter = {.queue = target.name, .shard = target.shard, .max_claims = max_claims};
  return command;
}

[[nodiscard]] inline queue::change round_change(const queue::message& job, const placed_queue& parts,
                                                std::optional<std::uint32_t> total = {}) {
  return {{{.id = job.shown_id(), .guard = receipt_of_job(job), .parts = queue::parts_plan{parts.name, {}, total}}},
          {},
          {}};
}

/// `parent` is as round_change() has returned it.
[[nodiscard]] inline queue::parts_sender sender_of(const placed_queue& holder, const queue::message& parent) {
  const queue::parent_link link = parent.parent.value_or(queue::parent_link{});
  return {link.key, link.round, {holder.name, link.shard, parent.id, parent.revision}};
}

[[nodiscard]] inline queue::insert parts_insert(const placed_queue& holder, const queue::message& parent,
                                                std::uint32_t from, std::uint32_t to) {
  queue::insert command;
  command.sender = sender_of(holder, parent);
  for (std::uint32_t number = from; number < to; ++number) {
    queue::insert_item& item = command.items.emplace_back(job_insert({}, "part").items.front());
    item.part = number;
    item.attributes.group = queue::parts_plan{}.group_for(parent);
  }
  return command;
}

[[nodiscard]] inline queue::settle job_outcome_of(const queue::message& job, queue::job_outcome outcome,
                                                  std::string result = {}) {
  queue::settle_target target{.id = job.shown_id(), .guard = receipt_of_job(job), .outcome = outcome};
  target.result = std::move(result);
  if (outcome == queue::job_outcome::wait && job.parent) target.parts = job.parent->key;
  return {{std::move(target)}};
}

} // namespace burrow::test
