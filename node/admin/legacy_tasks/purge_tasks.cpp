#include "node/admin/legacy_tasks/purge_tasks.hpp"

#include "node/admin/common/cluster_names.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using namespace std::chrono_literals;

/// A shard that elects is asked again for a while.
constexpr int tries_max = 60;
constexpr auto next_try = 500ms;
/// What an entry has due comes off what it may change.
constexpr std::uint32_t removed_at_once = 500;

} // namespace

result<json> purge_tasks::begin(const queue_partitions& partitions, duration older_than) {
  const auto now = clock_().wall;
  auto one = std::make_shared<task>();
  one->older_than = older_than;
  one->partitions = partitions;
  one->began = now;
  one->cut = now - older_than;
  const std::lock_guard lock(mutex_);
  const auto is_running = [](const auto& other) { return other->state == "running"; };
  for (const auto& other : all_)
    if (is_running(other) && other->partitions.name == partitions.name) return errc::task_running;
  if (std::cmp_greater_equal(std::ranges::count_if(all_, is_running), running_max)) return errc::busy;
  one->name = fmt::format("p-{}", last_number_ + 1);
  one->worker = jobs_.start([this, one](job& self) { carry_out(self, *one); });
  if (!one->worker) return errc::busy;
  ++last_number_;
  all_.push_front(one);
  static_assert(running_max < kept_max, "a full list must contain a finished task to drop");
  if (all_.size() > kept_max) all_.erase(std::next(std::find_if_not(all_.rbegin(), all_.rend(), is_running)).base());
  return json_of(*one);
}

result<json> purge_tasks::cancel(const std::string& name) {
  const std::lock_guard lock(mutex_);
  for (const auto& one : all_) {
    if (one->name != name) continue;
    one->worker->cancel();
    return json_of(*one);
  }
  return errc::task_not_found;
}

json purge_tasks::shown() {
  json out = json::array();
  const std::lock_guard lock(mutex_);
  for (const auto& one : all_) out.push_back(json_of(*one));
  return out;
}

void purge_tasks::carry_out(job& self, task& one) {
  std::string state = "done";
  for (std::size_t partition = 0; partition < one.partitions.size() && state == "done"; ++partition)
    state = purge_partition(self, one, partition);
  const std::lock_guard lock(mutex_);
  one.state = state;
  one.ended = clock_().wall;
  spdlog::info("purge {} of {}/{}: {}, {} removed", one.name, one.partitions.name.tenant, one.partitions.name.queue,
               state, one.removed);
}

/// Messages lie in the order in which they were put, but those that moved here keep the time of their insert: so all
/// that is there at the start is looked at.
std::string purge_tasks::purge_partition(job& self, task& one, std::size_t partition) {
  queue::message_cursor cursor;
  for (int tries = 0;;) {
    if (self.is_cancelled()) return "cancelled";
    auto next = cursor; // a page whose removal fails is read again
    const auto page = shards_.read_page(one.partitions.page_query(partition, cursor, removed_at_once), next);
    std::vector<queue::message> old;
    if (page)
      for (const auto& m : page->items)
        if (m.created <= one.cut) old.push_back(m);
    const auto did = page && !old.empty() ? remove(one.partitions, partition, old) : removal{};
    {
      const std::lock_guard lock(mutex_);
      one.removed += did.removed;
      one.skipped += did.skipped;
    }
    if (!page || did.failed) {
      if (++tries < tries_max) {
        self.sleep_for(next_try);
        continue;
      }
      return "failed";
    }
    tries = 0;
    // What has been put since is none of it.
    const bool all_new = std::ranges::all_of(page->items, [&](const auto& m) { return m.created > one.began; });
    if (next.at_end() || (all_new && !page->items.empty())) return "done";
    cursor = next;
  }
}

purge_tasks::removal purge_tasks::remove(const queue_partitions& from, std::size_t partition,
                                         const std::vector<queue::message>& which) const {
  removal out;
  queue::remove order;
  for (const auto& m : which) {
    // One that was replaced, claimed or changed since it was looked at is another message.
    auto& target = order.targets.emplace_back();
    target.id = m.shown_id();
    target.guard.if_match = {m.version()};
  }
  const auto done = shards_.propose_one(from.shards[partition], from.command(std::move(order)));
  const auto* const reply = done ? std::get_if<queue::targets_reply>(&*done) : nullptr;
  out.failed = reply == nullptr;
  if (out.failed) return out;
  std::vector<place> want_receipts;
  for (std::size_t i = 0; i < std::min(which.size(), reply->items.size()); ++i) {
    const auto problem = reply->items[i].problem;
    if (problem == errc::ok)
      ++out.removed;
    else if (problem == errc::busy)
      out.failed = true; // of these: the entry had done enough
    else if (problem == errc::receipt_required)
      want_receipts.push_back(which[i].place);
    else if (problem != errc::message_not_found)
      ++out.skipped;
  }
  if (want_receipts.empty()) return out;
  const auto rest = remove_without_receipt(from, partition, std::move(want_receipts));
  return {out.removed + rest.removed, out.skipped + rest.skipped, out.failed || rest.failed};
}

/// As DELETE on the queue does, which asks for none.
purge_tasks::removal purge_tasks::remove_without_receipt(const queue_partitions& from, std::size_t partition,
                                                         std::vector<place> which) const {
  const auto count = which.size();
  queue::take order;
  order.action = queue::take_action::remove;
  order.limit = static_cast<std::uint32_t>(count);
  order.match_hidden = true;
  order.only = std::move(which);
  const auto done = shards_.propose_one(from.shards[partition], from.command(std::move(order)));
  const auto* const reply = done ? std::get_if<queue::take_reply>(&*done) : nullptr;
  if (reply == nullptr) return {0, 0, true};
  return {reply->count, count - std::min<std::uint64_t>(count, reply->count), false};
}

json purge_tasks::json_of(const task& one) {
  return {{"task", one.name},
          {"account", one.partitions.name.tenant},
          {"queue", one.partitions.name.queue},
          {"older_than_s", one.older_than.count() / 1000},
          {"state", one.state},
          {"removed", one.removed},
          {"skipped", one.skipped},
          {"started", at_text(one.began)},
          {"finished", one.ended == no_instant ? json() : json(at_text(one.ended))}};
}

} // namespace burrow
