#include "cluster/queue/commands/retries/retry_gateways.hpp"

#include "cluster/queue/commands/retries/retry_cache.hpp"
#include "cluster/queue/records/times.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::uint64_t last_gateway_id = ~std::uint64_t{0}, gateway_bucket_mask = last_gateway_id >> 8U;
/// forget_gateways() reads this many records at a time, and spends one unit of work on each `gateways_per_unit`.
constexpr std::size_t gateways_per_page = 128, gateways_per_unit = 16;
static_assert(gateways_per_page > limits::gateways_max, "before version_many_gateways one page must hold them all");

/// No gateway has id 0. From version_many_gateways on, its record holds the state of the table itself, if there is any.
class gateway_table {
 public:
  explicit gateway_table(work& w)
      : w_(w)
      , state_(w.gateways().open(0)) {}

  /// When `gateways_lost` was first seen set; no_instant if it was not.
  [[nodiscard]] instant loss_seen() const { return state_.record.heard; }
  /// The id at which an unfinished pass of forget_gateways() continues; 0 if there is none.
  [[nodiscard]] std::uint64_t cursor() const { return state_.record.below; }
  /// The earliest expiry among the gateways before the cursor.
  [[nodiscard]] instant next_due() const { return {static_cast<std::int64_t>(state_.record.last)}; }

  /// Stores the state. This object must not be used afterwards.
  void store(instant seen, std::uint64_t id, instant due) {
    state_.record = {seen, id, id == 0 ? 0 : ms(due), {}};
    if (state_.record == gateway_record{}) w_.gateways().erase(state_);
  }

 private:
  work& w_;
  gateway_state& state_;
};

instant expiry_of(const gateway_record& gateway) { return removed_at(gateway.heard + limits::gateway_silence_max); }

/// Drops a silent gateway's replies until the work bound falls to `floor`.
void expire_replies(work& w, gateway_state& gateway, std::size_t floor) {
  forget_replies(gateway.record);
  const auto pages = std::min(gateway.record.pages.size(), w.budget() - std::min(w.budget(), floor));
  static_cast<void>(w.spend(pages));
  drop_finished_replies(w, gateway, pages);
}

/// Returns the earliest expiry of those that still keep replies.
instant expire_silent_gateways(work& w, const std::vector<gateway_state*>& some, std::size_t floor) {
  instant next = no_instant;
  for (auto* const gateway : some) {
    if (is_silent(gateway->record, w.now())) expire_replies(w, *gateway, floor);
    if (gateway->keeps()) next = earlier(next, expiry_of(gateway->record));
  }
  return next;
}

} // namespace

bool is_silent(const gateway_record& gateway, instant now) {
  return gateway.heard + limits::gateway_silence_max <= now;
}

void forget_replies(gateway_record& gateway) { gateway.below = std::max(gateway.below, gateway.last + 1); }

void drop_finished_replies(work& w, gateway_state& gateway, std::size_t pages_max) {
  const auto below = gateway.record.below;
  while (!gateway.fresh.empty() && gateway.fresh.begin()->first.number < below) {
    gateway.fresh_bytes -= gateway.fresh.begin()->second.size();
    gateway.fresh.erase(gateway.fresh.begin());
  }
  std::erase_if(gateway.record.pages, [&](const kept_page& page) {
    if (pages_max == 0 || !page.finished(below)) return false;
    --pages_max;
    w.state().erase_hashed(key::kept(gateway.id, page.entry), page.hash);
    return true;
  });
}

bool make_room_for_gateway(work& w, std::uint64_t id) {
  const bool bucketed = w.version() >= version_many_gateways;
  const auto mask = bucketed ? gateway_bucket_mask : last_gateway_id;
  const auto known = w.gateways().list(std::max<std::uint64_t>(id & ~mask, 1), id | mask, gateways_per_page).items;
  if (!w.ok() || known.size() < limits::gateways_max) return w.ok();
  auto& oldest = **std::ranges::min_element(known, {}, [](const auto* one) { return one->record.heard; });
  if (bucketed && !is_silent(oldest.record, w.now())) return false;
  expire_replies(w, oldest, 0);
  if (oldest.keeps()) return false;
  w.gateways().erase(oldest);
  if (!bucketed) w.edit_shard().gateways_lost = true;
  return true;
}

void schedule_gateway_expiry(work& w, const gateway_state& gateway) {
  const instant due = w.shard_state().gateways_due, expiry = expiry_of(gateway.record);
  if (due == no_instant) {
    // Later commands do not move it: when it is due, forget_gateways() looks up how long each gateway has been silent.
    w.edit_shard().gateways_due = expiry;
    w.note_due(expiry);
  } else if (due <= w.now() && w.version() >= version_many_gateways) {
    gateway_table table(w); // an unfinished pass may already be past this gateway
    if (w.ok()) table.store(table.loss_seen(), table.cursor(), earlier(table.next_due(), expiry));
  }
}

void expire_gateway_loss(work& w) {
  if (w.version() < version_many_gateways || !w.shard_state().gateways_lost) return;
  gateway_table table(w);
  if (!w.ok()) return;
  const instant seen = table.loss_seen() == no_instant ? w.now() : table.loss_seen();
  const bool over = seen + limits::gateway_silence_max <= w.now();
  if (over) w.edit_shard().gateways_lost = false;
  table.store(over ? no_instant : seen, table.cursor(), table.next_due());
}

void forget_gateways(work& w, std::size_t floor) {
  const instant due = w.shard_state().gateways_due;
  if (due == no_instant || due > w.now()) return;
  if (w.version() < version_many_gateways) {
    const auto next = expire_silent_gateways(w, w.gateways().list(1, last_gateway_id, gateways_per_page).items, floor);
    if (w.ok()) w.edit_shard().gateways_due = next;
    return;
  }
  gateway_table table(w);
  auto cursor = table.cursor();
  auto next = table.next_due();
  do {
    const auto page = w.gateways().list(std::max<std::uint64_t>(cursor, 1), last_gateway_id, gateways_per_page);
    if (!w.ok()) return;
    next = earlier(next, expire_silent_gateways(w, page.items, floor));
    cursor = page.next;
    const auto available = w.budget() - std::min(w.budget(), floor);
    static_cast<void>(w.spend(std::min(available, page.items.size() / gateways_per_unit)));
  } while (cursor != 0 && w.budget() > floor);
  if (cursor == 0) w.edit_shard().gateways_due = next; // otherwise it stays due, and the next entry continues
  table.store(table.loss_seen(), cursor, next);
}

} // namespace burrow::queue
