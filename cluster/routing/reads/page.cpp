#include "cluster/routing/reads/page.hpp"

#include "cluster/routing/reads/read_jobs.hpp"
#include "cluster/routing/undo.hpp"

#include <algorithm>

namespace burrow::partitioning {

page::page(const operation& whole) {
  if (const auto* const take = std::get_if<queue::take>(&whole.what)) {
    messages_max_ = whole.in_steps ? whole.steps_limit : std::max<std::uint32_t>(take->limit, 1);
    bytes_max_ = take->bytes_max;
  } else {
    const auto& list = std::get<queue::list_messages>(whole.what);
    messages_max_ = std::max<std::uint32_t>(list.limit, 1);
    bytes_max_ = list.bytes_max;
  }
}

bool page::is_full() const {
  return (messages_max_ != 0 && counted_ >= messages_max_) || (bytes_max_ != 0 && bytes_ >= bytes_max_);
}

bool page::has_room_for(const queue::message& first) const {
  return is_empty() || bytes_max_ == 0 || bytes_ + first.body.size <= bytes_max_;
}

void page::add_listed(shard_id shard, operation_result& part) {
  auto& listed = std::get<queue::messages_answer>(part.what);
  count_ += listed.items.size();
  counted_ += listed.items.size();
  now_ = std::max(now_, listed.now);
  note_queue_exists(listed.queue_exists);
  add_items(shard, listed.items, part);
}

void page::add_taken(const operation& whole, shard_id shard, operation_result& part) {
  for (auto& undo : part.claimed_before) joined_.claimed_elsewhere.push_back({shard, std::move(undo)});
  auto* const taken = std::get_if<queue::take_reply>(&part.what);
  if (taken == nullptr) return;
  for (auto& undo : undo_of(whole, *taken, part.step)) joined_.claimed_elsewhere.push_back({shard, std::move(undo)});
  count_ += taken->count;
  if (taken->count > 0) groups_ = taken->groups;
  if (taken->max_claims) max_claims_ = taken->max_claims;
  keep_finished_s_ = std::max(keep_finished_s_, taken->keep_finished_s);
  counted_ += taken->replayed ? std::max(taken->count, taken->first_count) : taken->count;
  replayed_ = replayed_ || taken->replayed;
  now_ = std::max(now_, taken->now);
  note_queue_exists(taken->queue_exists);
  if (!whole.in_steps) add_items(shard, taken->items, part); // a call in steps reports only a count
}

void page::add_items(shard_id shard, std::vector<queue::message>& items, operation_result& part) {
  for (auto& item : items) {
    bytes_ += item.body.size;
    items_.push_back(std::move(item));
    joined_.shards.push_back(shard);
  }
  for (auto& body : part.bodies) joined_.bodies.push_back(std::move(body));
  joined_.zone = part.zone;
}

result_ptr page::join(const operation& whole, bool more) {
  const auto fill = [&](auto& out) {
    out.items = std::move(items_);
    out.more = more;
    out.last = place{more ? 1U : 0U}; // only says that the page can be continued; the position is in the cursor
    out.queue_exists = queue_exists_;
    out.now = now_;
  };
  if (std::holds_alternative<queue::take>(whole.what)) {
    auto& reply = joined_.what.emplace<queue::take_reply>();
    fill(reply);
    reply.count = count_;
    reply.groups = groups_;
    reply.max_claims = max_claims_;
    reply.keep_finished_s = keep_finished_s_;
    reply.replayed = replayed_;
    reply.first_count = replayed_ ? counted_ : 0;
  } else {
    auto& answer = joined_.what.emplace<queue::messages_answer>();
    fill(answer);
    answer.lifo = is_lifo_list(whole);
  }
  return std::make_shared<operation_result>(std::move(joined_));
}

} // namespace burrow::partitioning
