#include "cluster/queue/commands/retries/retry_cache.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/retries/retry_gateways.hpp"
#include "cluster/queue/commands/subscriptions/views.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/records/rate_limit.hpp"
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/queue/types/replies.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

// Pages: more than an entry adds, so that what is answered goes sooner than it comes.
constexpr std::size_t dropped_with_each = 8;
/// A first attempt that was refused for the account's limits is not kept. The leader may have proposed it under too
/// tight a bound, and then proposes it again under the same number.
constexpr std::uint16_t version_reruns_quota_refusals = 5;

// ---- the first reply once more --------------------------------------------------------------------------------------

std::optional<message> message_at(work& w, queue_state& q, place at) {
  auto h = at.value != 0 && q.exists() ? read(w, q, at) : std::nullopt;
  if (!h || h->item().is_gone(w.now())) return std::nullopt;
  return as_seen(q.record, std::move(h->item()), w.now());
}

struct reteller {
  work& w;
  const command& again;
  const kept_reply& kept;

  reply operator()(insert_reply x) const {
    const auto* what = std::get_if<insert>(&again.what);
    if (what == nullptr || what->items.size() != x.items.size()) return refused_reply{};
    for (std::size_t n = 0; n < x.items.size(); ++n)
      if (!x.items[n].name.empty()) x.items[n].name = what->items[n].name;
    return x;
  }
  reply operator()(take_reply x) const {
    const auto* what = std::get_if<take>(&again.what);
    if (what == nullptr) return refused_reply{};
    x.now = w.now();
    if (!is_name(again.queue.tenant) || !is_name(again.queue.queue)) return x;
    queue_state& q = w.open(again.queue);
    // What was only shown may carry a claim too, an earlier one, and each another.
    const bool claims = is_claim(*what);
    for (const place at : kept.places) {
      auto m = message_at(w, q, at);
      // A claim that has ended meanwhile may be another's by now.
      if (m && (!claims || m->claim == kept.claim)) x.items.push_back(std::move(*m));
    }
    if (claims) x.count = x.items.size();
    x.queue_exists = q.exists();
    note_what_is_left(x, q.record, w.now());
    return x;
  }
  reply operator()(targets_reply x) const {
    const bool fits = std::holds_alternative<change>(again.what) || std::holds_alternative<remove>(again.what) ||
                      std::holds_alternative<renew>(again.what) || std::holds_alternative<settle>(again.what);
    if (!fits) return refused_reply{};
    x.now = w.now();
    if (!is_name(again.queue.tenant) || !is_name(again.queue.queue)) return x;
    queue_state& q = w.open(again.queue);
    for (std::size_t n = 0; n < x.items.size(); ++n) x.items[n].item = message_at(w, q, kept.places.at(n));
    x.visible_left = can_take_now(q.record, w.now());
    return x;
  }
  reply operator()(settings_reply x) const {
    if (!std::holds_alternative<configure>(again.what)) return refused_reply{};
    if (x.problem != errc::ok) return x;
    queue_state& q = w.open(again.queue);
    x.value = settings_of(w, q);
    x.revision = q.record.settings_revision;
    x.layout = q.record.partition.layout;
    return x;
  }
  reply operator()(task_reply x) const {
    if (const auto* what = std::get_if<redrive>(&again.what)) {
      x.task.to = what->to;
      x.task.limit = what->limit;
      x.task.max_per_second = what->max_per_second;
      return x;
    }
    return std::holds_alternative<cancel_task>(again.what) ? reply{x} : reply{refused_reply{}};
  }
  reply operator()(subscription_reply x) const {
    if (!std::holds_alternative<subscribe>(again.what)) return refused_reply{};
    if (!x.item) return x;
    x.item->source = again.queue;
    if (const auto now = read_subscription(w, key::subscription(again.queue, x.item->record.id)))
      x.item = view_of(w, *now);
    return x;
  }
  reply operator()(purge_reply x) const {
    return std::holds_alternative<purge>(again.what) ? reply{x} : reply{refused_reply{}};
  }
  reply operator()(done_reply x) const {
    const bool fits = std::holds_alternative<unclaim>(again.what) ||
                      std::holds_alternative<change_schedule>(again.what) ||
                      std::holds_alternative<retry_jobs>(again.what) || std::holds_alternative<erase_job>(again.what) ||
                      std::holds_alternative<seal_parts>(again.what);
    return fits ? reply{x} : reply{refused_reply{}};
  }
  reply operator()(const one_of<arrive_reply, refused_reply, layout_mismatch> auto&) const { return refused_reply{}; }
};

void let_bodies_go(work& w, const command& c) {
  if (const auto* what = std::get_if<insert>(&c.what))
    for (const auto& item : what->items) not_stored(w, item);
}

reply refuse(work& w, const command& c, errc problem) {
  let_bodies_go(w, c);
  return refused_reply{problem};
}

reply tell_again(work& w, const command& c, const std::string& bytes) {
  const auto kept = decode_kept(bytes);
  BURROW_ASSERT(kept);
  if (!w.spend(kept->places.size())) return refuse(w, c, errc::busy);
  let_bodies_go(w, c);
  return std::visit(reteller{w, c, *kept}, kept->what);
}

// ---- one command ----------------------------------------------------------------------------------------------------

std::uint32_t step_of(const command& c) {
  const auto* what = std::get_if<take>(&c.what);
  return what == nullptr ? 0 : what->step;
}

/// The kept reply, encoded; nothing if there is none, or it has to be loaded first.
std::optional<std::string> kept_of(work& w, const gateway_state& g, const kept_number& which) {
  if (const auto at = g.fresh.find(which); at != g.fresh.end()) return at->second;
  const auto& pages = g.record.pages;
  const auto at = std::find_if(pages.begin(), pages.end(), [&](const auto& p) { return p.has(which); });
  if (at == pages.end()) return std::nullopt;
  const auto bytes = w.state().get(key::kept(g.id, at->entry));
  if (!bytes) return std::nullopt;
  auto page = decode_page(*bytes);
  BURROW_ASSERT(page && page->contains(which));
  return std::move(page->at(which));
}

/// The client is told that nothing was deleted, so an earlier copy that is still on its way must delete nothing either.
/// Other empty replies are not kept, because their take may be held. A delete with a request id never is.
bool ends_resent_delete(work& txn, const command& sent, const reply& result) {
  const auto* const what = std::get_if<take>(&sent.what);
  const auto* const taken = std::get_if<take_reply>(&result);
  if (!sent.request.again || what == nullptr || taken == nullptr || txn.version() < version_0_9) return false;
  return what->action == take_action::remove && taken->count == 0 && taken->problem == errc::ok && !taken->more;
}

// The gateway's command, which is none that is finished with.
reply run_or_repeat(work& w, const command& c, gateway_state& g, const std::function<reply()>& run, bool& repeated) {
  // A new command may have created the record again after it was lost. Then a retry finds no reply, though it was run.
  const bool unsure = c.request.again && w.version() >= version_many_gateways && w.shard_state().gateways_lost;
  const kept_number which{c.request.number, step_of(c)};
  const auto kept = kept_of(w, g, which);
  if (!w.ok()) return {};
  if (kept) {
    repeated = true;
    return tell_again(w, c, *kept);
  }
  if (unsure) return refuse(w, c, errc::session_lost);
  if (g.replies() >= limits::gateway_replies_max ||
      g.bytes() + kept_bytes_max(c) > limits::gateway_reply_bytes_max)
    return refuse(w, c, errc::busy);
  reply made = run();
  if (!w.ok()) return made;
  if (!c.request.again && w.version() >= version_reruns_quota_refusals && lacked_room(made)) return made;
  const auto what = ends_resent_delete(w, c, made) ? std::optional(kept_reply{take_reply{}, {}, {}}) : to_keep(c, made);
  if (!what) return made;
  auto bytes = encode(*what);
  g.fresh_bytes += bytes.size();
  g.fresh.emplace(which, std::move(bytes));
  g.record.last = std::max(g.record.last, which.number);
  return made;
}

} // namespace

bool is_numbered(const command& c) {
  return c.request.gateway != 0 && kind_of(c.what).retry == retry_mode::deduplicated;
}

reply once(work& w, const command& c, const std::function<reply()>& run, bool& repeated) {
  expire_gateway_loss(w);
  auto& g = w.gateways().open(c.request.gateway);
  if (!w.ok()) return {};
  if (!g.known) {
    // One that was pushed out may have had this done, and so may one whose record was lost.
    if (c.request.again && w.shard_state().gateways_lost) return refuse(w, c, errc::session_lost);
    if (!make_room_for_gateway(w, g.id)) return refuse(w, c, errc::busy);
    g.known = true;
  } else if (is_silent(g.record, w.now())) {
    forget_replies(g.record);
  }
  g.record.heard = w.now();
  g.record.below = std::max(g.record.below, c.request.answered_below);
  drop_finished_replies(w, g, dropped_with_each);
  reply out = c.request.number < g.record.below ? refuse(w, c, errc::session_lost)
                                                : run_or_repeat(w, c, g, run, repeated);
  if (w.ok() && g.keeps()) schedule_gateway_expiry(w, g);
  return out;
}

void ask_ahead(work& w, const command& c) {
  if (!is_numbered(c)) return;
  const auto kept = kept_of(w, w.gateways().open(c.request.gateway), {c.request.number, step_of(c)});
  const auto read = kept ? decode_kept(*kept) : std::nullopt;
  if (!read) return;
  const queue_state& q = w.open(c.queue);
  if (!q.exists()) return;
  for (const auto at : read->places)
    if (at.value != 0) static_cast<void>(w.state().get(key::message(q.record.number, at)));
}

} // namespace burrow::queue
