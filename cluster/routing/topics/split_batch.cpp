#include "cluster/routing/topics/split_batch.hpp"

#include "cluster/queue/types/compat/settings_guard.hpp"
#include "cluster/routing/inserts/keys.hpp"

#include <utility>

namespace burrow::publishing {
namespace {

/// The first item that does not fit into a part which starts at `begin`.
std::size_t end_of_part(const queue::insert& command, std::size_t begin) {
  std::size_t messages = 0;
  for (std::size_t i = begin; i < command.items.size(); ++i) {
    if (command.items[i].refused == errc::ok) messages += 1 + command.items[i].recipients.count();
    if (messages > queue::atomic_messages_max) return i;
  }
  return command.items.size();
}

errc own_refusal_or(const queue::insert_item& item, errc problem) {
  return item.refused != errc::ok ? item.refused : problem;
}

errc problem_of_part(const operation_result& outcome) {
  if (const auto* const reply = std::get_if<queue::insert_reply>(&outcome.what)) return reply->problem;
  return outcome.failed() != nullptr ? outcome.failed()->code : errc::unknown_outcome;
}

} // namespace

bool needs_split(const queue::insert& command) {
  return !command.atomic && command.audience &&
         command.audience->subscriptions.size() > queue::subscriptions_per_queue_max &&
         end_of_part(command, 0) < command.items.size();
}

void split_batch::address(std::shared_ptr<const operation> whole) { whole_ = std::move(whole); }

std::shared_ptr<operation> split_batch::next_part() {
  const std::size_t begin = reply_.items.size();
  part_end_ = end_of_part(command(), begin);
  auto part = std::make_shared<operation>();
  part->queue = whole_->queue;
  part->client = whole_->client;
  queue::insert insert = partitioning::without_items(command());
  // The first part has confirmed the settings. A new subscription raises their revision, and must not end the batch.
  if (begin > 0 && insert.request_hash.high == queue::settings_guard_tag)
    insert.request_hash = queue::incarnation_guard(insert.request_hash.low);
  insert.items.resize(command().items.size());
  for (std::size_t i = 0; i < insert.items.size(); ++i) {
    const queue::insert_item& item = command().items[i];
    if (i < begin || i >= part_end_ || item.refused != errc::ok) {
      insert.items[i].refused = own_refusal_or(item, errc::busy);
      continue;
    }
    insert.items[i] = item;
    insert.items[i].body = static_cast<std::uint32_t>(part->bodies.size());
    part->bodies.push_back(whole_->bodies.at(item.body));
  }
  part->what = std::move(insert);
  return part;
}

bool split_batch::advance(const operation_result& outcome) {
  if (problem_of_part(outcome) != errc::ok) return false;
  const auto& part = std::get<queue::insert_reply>(outcome.what);
  if (reply_.items.empty()) reply_.replayed = part.replayed;
  reply_.dropped += part.dropped;
  errc temporary = errc::ok;
  for (std::size_t i = reply_.items.size(); i < part_end_; ++i) {
    const queue::insert_result& item = reply_.items.emplace_back(part.items.at(i));
    if (queue::is_passing(item.problem)) temporary = item.problem;
  }
  if (temporary != errc::ok) fail_rest(temporary);
  return reply_.items.size() < command().items.size();
}

std::shared_ptr<operation_result> split_batch::result_after(std::shared_ptr<operation_result> last) {
  if (reply_.items.empty()) return last;
  fail_rest(problem_of_part(*last));
  auto joined = std::make_shared<operation_result>();
  joined->zone = last->zone;
  joined->what = std::move(reply_);
  return joined;
}

void split_batch::fail_rest(errc problem) {
  for (std::size_t i = reply_.items.size(); i < command().items.size(); ++i)
    reply_.items.emplace_back().problem = own_refusal_or(command().items[i], problem);
}

} // namespace burrow::publishing
