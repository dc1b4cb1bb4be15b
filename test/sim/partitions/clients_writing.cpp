// Producers, and operators who change the settings, add partitions, purge, redrive and delete the queue.
#include "test/sim/partitions/clients.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partition_sim {
namespace {

constexpr std::size_t repeatable_max = 6;

/// In half of the runs the queues have their own dedupe_window, so that routers stop searching for former keys.
bool has_own_window(const plan& setup) { return setup.seed % 2 == 0; }
constexpr std::uint32_t own_window_s = 2;

/// Gives each item a new body. A repeat gets new ones too, so that the checkers can tell which attempt was stored.
void attach_bodies(context& world, operation& insert) {
  insert.bodies.clear();
  for (auto& item : std::get<queue::insert>(insert.what).items) {
    if (item.refused != errc::ok) continue;
    item.body = static_cast<std::uint32_t>(insert.bodies.size());
    const auto& body = insert.bodies.emplace_back(world.new_body());
    item.body_size = static_cast<std::uint32_t>(body.size());
    item.body_hash = hash_of(body.view());
  }
}

} // namespace

// ---- producers ------------------------------------------------------------------------------------------------------

queue::insert_item clients::draw_item(bool is_deduplicated, bool is_sequenced) {
  queue::insert_item item;
  const auto number = ++last_number_;
  item.attributes.sender = name_.queue + " item " + std::to_string(number); // the same in every repeat
  if (role_ == role::groups) item.attributes.group = "group-" + std::to_string(world_.chance.below(5));
  if (role_ == role::names && world_.chance.chance(700)) item.name = "name-" + std::to_string(world_.chance.below(8));
  if (is_deduplicated) {
    item.attributes.producer = "id-" + std::to_string(number);
    item.once = queue::once_in::group;
  } else if (is_sequenced) {
    item.attributes.producer = "producer-" + std::to_string(world_.chance.below(3));
    item.sequence = number;
  }
  // Some dead letters have a key. A sequence needs all messages of its producer in one partition.
  if (role_ == role::jobs && world_.setup.has_dead_letters && !is_sequenced && number % 3 == 0)
    item.attributes.group = "group-" + std::to_string(number % 5);
  if (role_ != role::log && world_.chance.chance(50)) item.hide = world_.draw(1ms, 500ms);
  if (world_.chance.chance(20)) item.refused = errc::body_too_large;
  return item;
}

operation clients::draw_insert() {
  queue::insert insert;
  const bool is_deduplicated = role_ == role::groups && world_.chance.chance(300);
  const bool is_sequenced = world_.setup.has_sequences && world_.chance.chance(200);
  for (auto left = world_.chance.between(1, 3); left > 0; --left)
    insert.items.push_back(draw_item(is_deduplicated, is_sequenced));
  // The replay of a batch stores what a full queue has refused, and the checkers take a replay to store nothing.
  const bool may_have_key = !is_deduplicated && !is_sequenced && world_.setup.max_messages == 0;
  if (may_have_key && world_.chance.chance(400)) {
    insert.idempotency_key = "key-" + std::to_string(++last_number_);
    insert.request_hash = hash_of(insert.idempotency_key);
  }
  const bool is_repeatable = is_deduplicated || is_sequenced || !insert.idempotency_key.empty();
  if (is_repeatable) insert.bounds.window = world_.draw(500ms, 4s);
  if (is_repeatable && has_own_window(world_.setup)) insert.bounds.window = std::chrono::seconds(own_window_s);
  insert.fallback.body_bytes_max = 1'000;
  auto out = operation_on(name_, std::move(insert));
  attach_bodies(world_, out);
  if (is_repeatable) repeatable_.push_back(out);
  if (repeatable_.size() > repeatable_max) repeatable_.pop_front();
  return out;
}

operation clients::repeat_insert() {
  auto out = repeatable_[world_.chance.below(repeatable_.size())];
  attach_bodies(world_, out);
  return out;
}

void clients::produce() {
  if (!is_writing_) return;
  for (auto left = world_.chance.chance(200) ? world_.chance.between(2, 5) : 1; left > 0; --left) {
    const bool repeats = !repeatable_.empty() && world_.chance.chance(250);
    const auto next = then(world_.setup.producer_pause_max, [this] { produce(); });
    send(repeats ? repeat_insert() : draw_insert(), left == 1 ? next : ignore_result);
  }
}

// ---- operators ------------------------------------------------------------------------------------------------------

queue::configure clients::ordinary_settings() {
  using queue::setting;
  queue::configure out;
  out.action = queue::configure_action::merge;
  out.to.named = bit_of(setting::pause_insert) | bit_of(setting::max_messages) | bit_of(setting::groups) |
                 bit_of(setting::dead_letter) | bit_of(setting::dedupe_window);
  out.to.values.labels["change"] = std::to_string(++last_number_);
  auto& rules = out.to.values.rules;
  if (has_own_window(world_.setup)) rules.dedupe_window_s = own_window_s;
  if (world_.setup.max_messages > 0) rules.max_messages = world_.setup.max_messages;
  if (world_.setup.keeps_endings) {
    out.to.named |= bit_of(setting::keep_finished);
    rules.keep_finished_s = 86'400;
  }
  if (role_ == role::groups) rules.groups = queue::group_mode::fifo;
  if (role_ == role::jobs && world_.setup.has_dead_letters)
    rules.dead_letter = queue::dead_letter_rule{dead_letter_queue().queue, world_.setup.home_of(dead_letter_queue())};
  return out;
}

queue::configure clients::more_partitions(std::uint64_t added) {
  auto out = ordinary_settings();
  const auto wanted = std::min<std::uint64_t>(stored_.layout_of(name_).partitions() + added, world_.setup.shards);
  out.to.named |= bit_of(queue::setting::partitions);
  if (wanted > 1) out.to.values.rules.partitions = static_cast<std::uint8_t>(wanted);
  return out;
}

/// What the manual prescribes to spread keys over more partitions. The operator does not always wait long enough.
void clients::pause_and_grow() {
  auto pause = ordinary_settings();
  pause.to.values.rules.pause_insert = true;
  const auto grow = [this] {
    if (!is_writing_) return;
    send(operation_on(name_, more_partitions(world_.chance.chance(800) ? 1 : 0)), then(2s, [this] { operate(); }));
  };
  send(operation_on(name_, pause), [this, grow](const operation_result&) { world_.after(world_.draw(1s, 6s), grow); });
}

void clients::operate() {
  if (!is_writing_) return;
  const auto next = then(2s, [this] { operate(); });
  const auto choice = world_.chance.below(100);
  const auto keyed = stored_.layout_of(name_).keyed;
  if (choice < (keyed > 1 ? 30U : 10U)) return pause_and_grow();
  if (choice < 45) return send(operation_on(name_, more_partitions(1)), next);
  if (choice < 52) return send(operation_on(name_, queue::purge{}), next);
  if (choice < 66) {
    queue::configure deletion;
    deletion.action = queue::configure_action::forget;
    deletion.deletes_queue = true;
    return send(operation_on(name_, deletion), next);
  }
  if (choice < 85 && role_ == role::jobs && world_.setup.has_dead_letters) {
    queue::redrive redrive;
    if (choice % 2 == 0) redrive.to = name_.queue;
    redrive.to_shard = world_.setup.home_of(name_);
    return send(operation_on(dead_letter_queue(), redrive), next);
  }
  send(operation_on(name_, ordinary_settings()), next);
}

} // namespace burrow::partition_sim
