#include "cluster/queue/commands/read_ahead.hpp"

#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/retries/retry_cache.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/records/loaded_message.hpp"
#include "cluster/queue/records/part_records.hpp"
#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/queue/types/operation_traits.hpp"

#include <algorithm>
#include <map>
#include <span>

namespace burrow::queue {
namespace {

bool has_valid_queue(const command& request) {
  return kind_of(request.what).scope != operation_scope::on_queue || is_valid(request.queue);
}

struct key_collector {
  std::set<std::string>& keys;
  const queue_ref& queue;

  void add_queue(bool uses_memory) const {
    keys.insert(key::queue(queue));
    keys.insert(key::tenant(queue.tenant));
    if (uses_memory) keys.insert(key::memory(queue));
  }

  void operator()(const insert& batch) const {
    const auto is_remembered = [](const insert_item& item) {
      return is_sequenced(item) || item.once != once_in::always;
    };
    if (batch.scheduled) keys.insert(key::schedule(queue, batch.scheduled->name));
    if (batch.sender) keys.insert(key::tally(queue, batch.sender->key));
    add_queue(!batch.idempotency_key.empty() || std::ranges::any_of(batch.items, is_remembered));
  }
  void operator()(const take& request) const { add_queue(!request.idempotency_key.empty() || request.named); }
  void operator()(const redrive& request) const { add_queue(!request.idempotency_key.empty()); }
  void operator()(const renew&) const { add_queue(true); }
  void operator()(const one_of<change, remove, settle, purge, retry_jobs, erase_job, subscribe, cancel_task,
                               redrive_step> auto&) const {
    add_queue(false);
  }
  void operator()(const change_schedule& command) const {
    add_queue(false);
    keys.insert(key::schedule(queue, command.run.name));
  }
  void operator()(const seal_parts& command) const {
    add_queue(false);
    keys.insert(key::tally(queue, command.sender.key));
  }
  void operator()(const report_parts& batch) const {
    for (const auto& report : batch.items) keys.insert(key::queue({report.tally.queue.tenant, report.parent.queue}));
  }
  void operator()(const revise_tallies& batch) const {
    for (const auto& revision : batch.items) {
      key_collector{keys, revision.tally.queue}.add_queue(false);
      keys.insert(key::tally(revision.tally.queue, revision.tally.key));
    }
  }
  void operator()(const configure&) const {
    add_queue(false);
    keys.insert(key::more_settings(queue));
  }
  void operator()(const unclaim& request) const {
    keys.insert(key::queue(queue));
    if (!request.idempotency_key.empty()) keys.insert(key::memory(queue));
  }
  void operator()(const arrive& batch) const {
    keys.insert(key::source(batch.from));
    for (const auto& item : batch.items) {
      keys.insert(key::arrived(batch.from, item.number));
      if (is_valid(item.to)) key_collector{keys, item.to}.add_queue(false);
    }
  }
  void operator()(const left& batch) const {
    keys.insert(key::pair(batch.to));
    for (const auto& number : batch.numbers) keys.insert(key::leaving(batch.to, number));
  }
  void operator()(const one_of<clock, registry_put, set_version, begin_life, hold_arrivals> auto&) const {}
};

class prefetcher {
 public:
  explicit prefetcher(work& txn)
      : txn_(txn) {}

  void add(const queue_ref& ref, const insert& batch) {
    queue_state& queue = txn_.open(ref);
    ask_ahead(txn_, queue, batch);
    for (const queue_state* const delivery : open_delivery_queues(txn_, queue)) {
      const auto& target = delivery->record.fanout.target;
      const bool is_local = target && target->shard == txn_.shard();
      load_groups(is_local ? txn_.open({ref.tenant, target->queue}) : *delivery, batch);
    }
    load_groups(queue, batch);
    std::vector<place> places;
    for (const auto& item : batch.items) add_place_of(queue, item.name, places);
    load_messages(queue, places);
  }
  void add(const queue_ref& ref, const take& request) {
    queue_state& queue = txn_.open(ref);
    ask_ahead(txn_, queue, request);
    if (!request.only.empty()) return load_messages(queue, request.only);
    demand& takes = takes_[queue.key];
    takes = {&queue, takes.total + request.limit, std::max<std::size_t>(takes.largest, request.limit)};
  }
  void add(const queue_ref& ref, const one_of<change, remove, settle> auto& request) {
    const queue_state& queue = txn_.open(ref);
    std::vector<place> places;
    for (const auto& one : request.targets) {
      if (one.guard.receipt_place)
        places.push_back(*one.guard.receipt_place);
      else
        add_place_of(queue, one.id, places);
    }
    load_messages(queue, places);
  }
  void add(const queue_ref& ref, const unclaim& request) { load_messages(txn_.open(ref), request.places); }
  void add(const queue_ref& ref, const one_of<renew, purge, retry_jobs, erase_job, configure, subscribe,
                                              change_schedule, redrive, cancel_task, redrive_step, seal_parts> auto&) {
    static_cast<void>(txn_.open(ref));
  }
  void add(const queue_ref&, const arrive& batch) {
    for (const auto& item : batch.items) {
      if (!is_valid(item.to)) continue;
      const queue_state& queue = txn_.open(item.to);
      if (!queue.exists()) continue;
      if (!item.what.name.empty()) load(key::name(queue.record.number, item.what.name));
      load(key::id(queue.record.number, item.what.id));
    }
  }
  void add(const queue_ref&, const one_of<left, clock, registry_put, set_version, begin_life, hold_arrivals,
                                          report_parts, revise_tallies> auto&) {}

  /// All takes of a queue start at the front of its line, so they are predicted together.
  void finish() {
    for (const auto& [key, takes] : takes_) load_line(*takes.queue, takes.total, takes.largest);
  }

 private:
  static constexpr std::size_t followers_max = 64;
  struct demand {
    const queue_state* queue = nullptr;
    std::size_t total = 0, largest = 0; ///< of the limits of its takes
  };

  void load(const std::string& key) { static_cast<void>(txn_.state().get(key)); }

  void add_place_of(const queue_state& queue, const std::string& name, std::vector<place>& places) {
    if (name.empty() || !queue.exists()) return;
    if (const auto at = txn_.state().get(key::name(queue.record.number, name)))
      places.push_back(decode_places(*at).front());
  }

  std::optional<group_record> load_group(const queue_state& queue, group_mode mode, const std::string& name) {
    const auto bytes = txn_.state().get(key::message_group(queue.record.number, mode, name));
    return bytes ? decode_group(*bytes) : std::nullopt;
  }

  /// Loads the keys of up to `count` followers, and the first `messages` of them.
  void load_followers(const queue_state& queue, group_mode mode, const std::string& name, const group_record& group,
                      std::size_t count, std::size_t messages) {
    const queue_number number = queue.record.number;
    const auto load_message = [&](place at) {
      if (messages == 0) return;
      --messages;
      load(key::message(number, at));
    };
    for (const place at : group.ahead) load_message(at);
    if (!group.followers || count <= group.ahead.size()) return;
    const place last = group.ahead.empty() ? group.next : group.ahead.back();
    const auto page = txn_.state().scan({.from = key::follower(number, mode, name, {last.value + 1}),
                                         .to = key::follower(number, mode, name, place_end),
                                         .order = direction::ascending,
                                         .items_max = std::clamp(count, few_places::most, followers_max)});
    for (const auto& [key, none] : page.items) load_message({key::last_number(key)});
  }

  /// Loads what the group needs when this message is taken, changed or removed.
  void load_group_of(const queue_state& queue, const message& item, std::size_t count, std::size_t messages) {
    const group_mode mode = mode_of(queue.record, item);
    if (mode == group_mode::none) return;
    const auto group = load_group(queue, mode, item.attributes.group);
    if (!group || group->next != item.place) return;
    // Only `fifo` reads the message that comes next, because it may be hidden.
    load_followers(queue, mode, item.attributes.group, *group, count, mode == group_mode::fifo ? messages : 0);
  }

  void load_groups(const queue_state& queue, const insert& batch) {
    if (!queue.exists() || !queue.record.has_groups()) return;
    message next;
    next.place = txn_.next_place();
    for (const auto& item : batch.items) {
      next.attributes.group = item.attributes.group;
      const group_mode mode = mode_of(queue.record, next);
      if (mode != group_mode::none) load_group(queue, mode, next.attributes.group);
    }
  }

  /// Loads messages that are about to be changed or removed, with their deadlines and groups.
  void load_messages(const queue_state& queue, std::span<const place> places) {
    if (!queue.exists()) return;
    const auto load_deadline = [&](instant deadline, std::uint64_t group) {
      if (group != 0) load(key::group(queue.record.number, deadline, group));
    };
    std::vector<message> grouped;
    std::map<std::string, std::size_t> per_group;
    for (const place at : places) {
      auto loaded = read(txn_, queue, at);
      if (!loaded) continue;
      load_deadline(loaded->item().hidden_until, loaded->now.hide_group);
      load_deadline(loaded->indexed_expiry(), loaded->now.ttl_group);
      if (const auto& link = loaded->item().part) load(key::tally(queue.ref, link->key));
      if (mode_of(queue.record, loaded->item()) == group_mode::none) continue;
      ++per_group[loaded->item().attributes.group];
      grouped.push_back(std::move(loaded->item()));
    }
    for (const message& item : grouped) {
      const std::size_t count = per_group[item.attributes.group]; // as many followers move up
      load_group_of(queue, item, count, count);
    }
  }

  /// Loads the front of a line with groups.
  void load_line(const queue_state& queue, std::size_t total, std::size_t largest) {
    if (!queue.exists() || !queue.record.has_groups() || queue.record.sorts_first()) return;
    const queue_number number = queue.record.number;
    const auto line = txn_.state().scan({.from = key::ready(number, 0, {}),
                                         .to = key::ready(number, 0, place_end),
                                         .order = direction::ascending,
                                         .items_max = std::clamp<std::size_t>(total, 1, limits::entry_messages_max)});
    if (line.items.empty()) return;
    const group_mode mode = queue.record.rules.grouping();
    const std::size_t turns = 1 + (total - 1) / line.items.size(); // of each group, if it has as many messages
    for (const auto& [key, name] : line.items) {
      if (name.empty()) {
        const auto loaded = read(txn_, queue, {key::last_number(key)});
        if (loaded) load_group_of(queue, loaded->item(), std::max(turns, largest), turns);
      } else if (const auto group = load_group(queue, mode, name)) {
        load(key::message(number, group->next));
        load_followers(queue, mode, name, *group, mode == group_mode::fifo ? std::max(turns, largest) : turns,
                       turns - 1);
      }
    }
  }

  work& txn_;
  std::map<std::string_view, demand> takes_; ///< by the key of the queue
};

} // namespace

std::set<std::string> initial_keys(const entry_command& entry) {
  std::set<std::string> keys{key::shard()};
  for (const command& request : entry.commands) {
    if (is_numbered(request)) keys.insert(key::gateway(request.request.gateway));
    if (has_valid_queue(request)) std::visit(key_collector{keys, request.queue}, request.what);
  }
  return keys;
}

void read_ahead(work& txn, const entry_command& entry) {
  prefetcher reads(txn);
  for (const command& request : entry.commands) {
    ask_ahead(txn, request);
    if (has_valid_queue(request))
      std::visit([&](const auto& operation) { reads.add(request.queue, operation); }, request.what);
  }
  reads.finish();
}

} // namespace burrow::queue
