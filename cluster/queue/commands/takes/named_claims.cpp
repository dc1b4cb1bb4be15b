#include "cluster/queue/commands/takes/named_claims.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/records/rate_limit.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// Part of the disk format. No idempotency key starts with a zero byte.
std::string key_of_claim(claim_id claim) {
  std::string key(1, '\0');
  byte_writer(key).u64(claim.value);
  return key;
}

struct live_claim {
  keyed_request key;
  std::vector<held> members;
};

std::vector<held> members_of(work& w, const queue_state& q, const remembered_claim& claim) {
  std::vector<held> members;
  if (!q.exists()) return members;
  for (const place at : claim.places) { // continues after a miss, so that all are loaded at once
    auto h = read(w, q, at);
    if (!h) continue;
    const message& m = h->item();
    if (m.claim == claim.claim && m.claimed && m.hidden_until > w.now() && !m.is_gone(w.now()))
      members.push_back(std::move(*h));
  }
  return members;
}

/// The `request` of a claim on a queue without settings. Part of the disk format.
constexpr hash128 claimed_without_settings{0, 1};

/// Records are kept by the queue's name, so they may belong to an earlier queue of that name. Deleting a queue without
/// settings cannot be told from deleting its last message, so its claims stay until they expire.
bool is_of_deleted_queue(const queue_state& q, const remembered_key& record, claim_id claim) {
  if (record.request == claimed_without_settings) return false;
  return !q.record.has_settings() || q.record.incarnation.created > claim.value;
}

std::optional<live_claim> find_live_claim(work& w, queue_state& q, claim_id claim) {
  live_claim found{recall(w, q, key_of_claim(claim)), {}};
  if (!found.key.is_repeat) return std::nullopt;
  const auto* const record = std::get_if<remembered_claim>(&found.key.record->answer);
  if (record == nullptr) return std::nullopt;
  found.members = members_of(w, q, *record);
  if (!w.ok() || (found.members.empty() && is_of_deleted_queue(q, *found.key.record, claim))) return std::nullopt;
  return found;
}

} // namespace

bool is_named_claim(work& w, const take& what) {
  return what.named && is_claim(what) && w.version() >= version_named_claims;
}

bool has_room_for_name(work& w, queue_state& q, const dedupe_bounds& bounds) {
  return bounds.keys_max == 0 || w.memory(q).keys < bounds.keys_max;
}

ttl_choice ttl_with_grace(const work& w, const queue_record& q, const message& m, duration hide, duration grace) {
  if (m.expires == no_instant || m.ttl_end() > w.now() + hide) return std::nullopt;
  duration ttl = hide + bounded_hide(grace, {});
  if (q.rules.too_long(ttl)) ttl = std::chrono::seconds(*q.rules.max_ttl_s);
  return w.now() + ttl > m.ttl_end() ? ttl_choice{ttl} : std::nullopt;
}

void name_claim(work& w, queue_state& q, const std::vector<message>& taken, duration hide) {
  remembered_claim record;
  record.claim = taken.front().claim;
  // A take of hidden messages at given places can take one of them twice.
  for (const auto& m : taken)
    if (std::ranges::find(record.places, m.place) == record.places.end()) record.places.push_back(m.place);
  keyed_request key; // a claim's id is new, so there is nothing to look up
  key.rest = key_of_claim(record.claim);
  key.window = hide;
  ++w.memory(q).keys;
  remember(w, q, key, q.record.has_settings() ? hash128{} : claimed_without_settings, std::move(record));
}

void forget_named_claim(work& w, queue_state& q, claim_id claim) {
  if (w.version() < version_named_claims) return;
  const auto key = recall(w, q, key_of_claim(claim));
  if (key.record) forget(w, q, key);
}

messages_answer read_named_claim(work& w, queue_state& q, claim_id claim) {
  messages_answer out;
  out.now = w.now();
  out.queue_exists = q.exists();
  auto found = find_live_claim(w, q, claim);
  if (!found) return out;
  out.claim = claim_view{found->key.record->at, found->key.record->expires};
  for (held& h : found->members) out.items.push_back(std::move(h.item()));
  return out;
}

targets_reply run(work& w, queue_state& q, const renew& what) {
  targets_reply out;
  out.now = w.now();
  out.queue_exists = q.exists();
  auto found = find_live_claim(w, q, what.claim);
  if (!found || !w.spend(std::max<std::size_t>(found->members.size(), 1))) {
    out.items.push_back({found ? errc::busy : errc::message_not_found, std::nullopt});
    return out;
  }
  const duration hide = bounded_hide(what.hide, {});
  const bool releases = hide.count() == 0;
  for (held& h : found->members) {
    const auto ttl = releases ? ttl_choice{} : ttl_with_grace(w, q.record, h.item(), hide, what.grace);
    if (const auto move = change_attributes(w, q, h, ttl, hide)) out.moves.push_back(*move);
    if (!w.ok()) return out;
    out.items.push_back({errc::ok, as_seen(q.record, std::move(h.item()), w.now())});
  }
  found->key.window = hide;
  if (releases)
    forget(w, q, found->key);
  else
    remember(w, q, found->key, found->key.record->request, found->key.record->answer);
  out.visible_left = can_take_now(q.record, w.now());
  return out;
}

} // namespace burrow::queue
