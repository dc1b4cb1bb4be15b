#include "actors/queue/queue_request.hpp"

#include "cluster/routing/operation_traits.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Each such step permanently passes up to 1000 hidden or expired messages.
constexpr std::uint32_t empty_steps_max = 100'000;
/// Each page examines about 10 000 messages. Beyond this number the client gets the empty page with its cursor.
constexpr std::uint32_t empty_pages_max = 200;

template <class... Ts>
bool is_any(const operation_body& what) {
  return (std::holds_alternative<Ts>(what) || ...);
}

queue::take step_of(const queue_request& r, const queue::take& whole) {
  auto out = whole;
  if (r.what->in_steps) {
    const auto left = r.what->steps_limit == 0 ? limits::entry_messages_max : r.what->steps_limit - r.counted;
    out.limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::entry_messages_max));
  }
  if (!r.further) return out;
  out.from = r.next;
  if (r.below) out.below = r.below;
  if (r.lifo) out.order = *r.lifo ? queue::take_order::lifo : queue::take_order::fifo;
  out.step = r.step;
  return out;
}

} // namespace

int rank_of(const operation& what) { return static_cast<int>(queue::kind_of(what.what).rank); }

std::size_t places_for(int rank, std::size_t max) {
  const auto tenth = std::max<std::size_t>(1, max / 10);
  const auto kept = static_cast<std::size_t>(2 - rank) * tenth;
  return kept < max ? max - kept : 1;
}

bool may_look_first(const queue_request& r) { return !r.further && has_no_effect_if_empty(*r.what); }

bool added_visible_message(const operation& insert, const queue::insert_reply& reply) {
  const auto* const request = std::get_if<queue::insert>(&insert.what);
  if (request == nullptr || reply.replayed) return false;
  for (std::size_t i = 0; i < std::min(request->items.size(), reply.items.size()); ++i) {
    const auto status = reply.items[i].status;
    const bool stored = status == queue::insert_status::created || status == queue::insert_status::replaced;
    const auto& sent = request->items[i];
    if (stored && !sent.due && sent.hide.value_or(request->fallback.hide) == duration{0}) return true;
  }
  return false;
}

bool is_same_operation(const operation& a, const operation& b) {
  return a.retry_id.gateway != 0 && a.retry_id.gateway == b.retry_id.gateway &&
         a.retry_id.number == b.retry_id.number;
}

bool lacks_messages(const operation& what, const queue::reply& again) {
  if (const auto* taken = std::get_if<queue::take_reply>(&again))
    return !what.in_steps && taken->count > taken->items.size();
  const auto* targets = std::get_if<queue::targets_reply>(&again);
  return targets != nullptr && what.want_bodies && std::ranges::any_of(targets->items, [](const auto& t) {
           return t.problem == errc::ok && !t.item;
         });
}

bool can_wait(const operation& what) {
  return what.wait > duration{0} && is_any<queue::take, queue::list_messages, queue::look>(what.what);
}

bool is_to_wait(const operation& what, const queue::messages_answer& came) {
  if (!came.items.empty() || came.more || came.remembered || came.problem != errc::ok) return false;
  if (!can_wait(what)) return false;
  return !came.revision || std::ranges::find(what.known_revisions, *came.revision) == what.known_revisions.end();
}

bool client_gone(const queue_request& r) {
  return r.what->client && r.what->client->gone.load(std::memory_order_acquire);
}

std::optional<queue::command> command_of(const queue_request& r) {
  queue::command out{r.what->queue, r.what->retry_id, {}, r.what->layout_revision};
  const auto made = std::visit(
    [&]<class T>(const T& body) {
      if constexpr (std::is_same_v<T, queue::take>) {
        out.what = step_of(r, body);
        return true;
      } else if constexpr (std::is_constructible_v<queue::action, const T&>) {
        out.what = body;
        return true;
      } else {
        return false;
      }
    },
    r.what->what);
  // A partition exists already, and only the home counts among the account's queues.
  if (auto* const put = out.revision != 0 ? std::get_if<queue::insert>(&out.what) : nullptr)
    put->fallback.tenant_queues_max = 0;
  return made ? std::optional{std::move(out)} : std::nullopt;
}

std::optional<queue::query> query_of(const queue_request& r) {
  if (r.list_cursor) {
    auto list = std::get<queue::list_messages>(r.what->what);
    list.from = r.list_cursor->from();
    return queue::query{r.what->queue, std::move(list), r.what->layout_revision};
  }
  if (const auto* const waiting = std::get_if<queue::list_messages>(&r.what->what); waiting && can_wait(*r.what)) {
    auto list = *waiting;
    list.searched = r.searched;
    return queue::query{r.what->queue, std::move(list), r.what->layout_revision};
  }
  return std::visit(
      [&]<class T>(const T& body) -> std::optional<queue::query> {
        constexpr auto row = queue::traits<T>;
        if constexpr (row.access == queue::access_mode::reads && row.scope == queue::operation_scope::on_queue)
          return queue::query{r.what->queue, body, r.what->layout_revision};
        else
          return std::nullopt;
      },
      r.what->what);
}

bool continue_list(queue_request& r, const queue::messages_answer& page) {
  const auto* const list = std::get_if<queue::list_messages>(&r.what->what);
  if (list == nullptr || !page.items.empty() || !page.more) return false;
  // The APIs promise that a search by a filter stops after a limited number of messages.
  if (!list->match_meta.empty() || list->filter != queue::message_filter{}) return false;
  if (client_gone(r) || ++r.empty_steps > empty_pages_max) return false;
  if (!r.list_cursor) r.list_cursor.emplace();
  return r.list_cursor->advance(page);
}

bool continue_take(queue_request& r, queue::take_reply& step) {
  const auto whole = step.replayed ? step.first_count : step.count;
  r.counted += whole;
  r.found += step.count;
  // A take from a line of groups has no cursor: the queue itself notes how far the step came.
  const bool is_empty_step = step.problem == errc::ok && step.more && whole == 0 && step.last == place{};
  if (is_empty_step && ++r.empty_steps <= empty_steps_max) {
    if (r.step > 0) ++r.step;
    return true;
  }
  const auto done = step.problem != errc::ok || !step.more || step.last == place{} ||
                    (r.further && r.next.after == step.last && r.next.priority.value_or(0) == step.last_priority);
  const auto full = r.what->in_steps ? r.what->steps_limit != 0 && r.counted >= r.what->steps_limit : r.counted > 0;
  if (done || full) {
    step.count = r.found;
    return false;
  }
  if (r.claimed_places < limits::undo_places_max) {
    for (auto& undo : undo_of(*r.what, step, r.step)) {
      r.claimed_places += undo.places.size();
      r.claimed.push_back(std::move(undo));
    }
  }
  // What comes in meanwhile lies at or beyond the place that the first step found free.
  if (!r.below && step.next_place != place{}) r.below = step.next_place;
  r.lifo = step.lifo;
  r.next.after = step.last;
  r.next.priority = step.by_priority ? std::optional(step.last_priority) : std::nullopt;
  r.next.lifo.reset();
  r.next.marker.clear();
  // A key remembers the first step that found something, and each after it whatever that found.
  r.step += whole > 0 || r.step > 0 ? 1 : 0;
  r.further = true;
  return true;
}

namespace {

void count_dedupe(actor_metrics& metrics, errc problem, bool replayed) {
  if (replayed) metrics.deduped(dedupe::replayed);
  else if (problem == errc::idempotency_key_reused) metrics.deduped(dedupe::reused);
  else if (problem == errc::dedupe_full) metrics.deduped(dedupe::full);
}

} // namespace

void count_rules(actor_metrics& metrics, const queue::reply& reply) {
  const auto count = [&](errc problem) {
    switch (problem) {
      case errc::queue_paused: return metrics.refused_by(rule::paused);
      case errc::queue_full: return metrics.refused_by(rule::full);
      case errc::ttl_too_long: return metrics.refused_by(rule::ttl);
      case errc::receipt_required: return metrics.refused_by(rule::receipt);
      case errc::durability_unavailable: return metrics.refused_by(rule::durability);
      default: return;
    }
  };
  if (const auto* inserted = std::get_if<queue::insert_reply>(&reply)) {
    count_dedupe(metrics, inserted->problem, inserted->replayed);
    for (const auto& item : inserted->items) {
      count(item.problem);
      if (inserted->replayed) continue;
      if (item.status == queue::insert_status::duplicate) metrics.deduped(dedupe::duplicate);
      if (inserted->problem == errc::ok) count_dedupe(metrics, item.problem, false);
    }
    if (inserted->dropped > 0) metrics.dropped(inserted->dropped);
  } else if (const auto* taken = std::get_if<queue::take_reply>(&reply)) {
    count(taken->problem);
    count_dedupe(metrics, taken->problem, taken->replayed);
  } else if (const auto* targets = std::get_if<queue::targets_reply>(&reply)) {
    for (const auto& item : targets->items) count(item.problem);
  } else if (const auto* task = std::get_if<queue::task_reply>(&reply)) {
    count_dedupe(metrics, task->problem, task->replayed);
  }
}

} // namespace burrow
