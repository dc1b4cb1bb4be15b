#include "cluster/queue/commands/message_list.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/group_limits.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// A shorter search is repeated, because following the writes to its queue would cost more.
constexpr std::size_t marked_search_messages_min = 64;

bool matches(const message& m, const std::vector<std::pair<std::string, std::string>>& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&](const auto& pair) {
    const auto at = m.attributes.meta.find(pair.first);
    return at != m.attributes.meta.end() && at->second == pair.second;
  });
}

/// Takes the message from as_seen().
bool passes(const message& m, const message_filter& filter, instant now) {
  if (!filter.not_sender.empty() && m.attributes.sender == filter.not_sender) return false;
  return m.hidden_until <= now || !(m.claimed ? filter.skips_claimed : filter.skips_delayed);
}

// A walk of visible messages does not have to step over hidden ones.
bool wants_hidden(const queue_record& r, const list_messages& what) {
  const auto& filter = what.filter;
  if (!filter.skips_claimed && !filter.skips_delayed) return what.match_hidden;
  return what.match_hidden && ((r.claimed > 0 && !filter.skips_claimed) || (r.delayed > 0 && !filter.skips_delayed));
}

/// Whether it looks for a take that obeys the limits of groups, as counts_towards_rate() decides.
bool skips_waiting_groups(const list_messages& query) {
  return query.taking == take_action::claim || (query.taking == take_action::remove && !query.match_hidden);
}

void add_by_ids(work& w, queue_state& q, const list_messages& what, messages_answer& a) {
  std::uint64_t bytes = 0;
  for (const auto& id : what.filter.ids) {
    auto h = find(w, q, id);
    if (!h) continue;
    message seen = as_seen(q.record, std::move(h->item()), w.now());
    if (!passes(seen, what.filter, w.now()) || (!what.match_hidden && !seen.is_visible(w.now()))) continue;
    bytes += seen.body.size;
    a.more = !a.items.empty() && (a.items.size() >= what.limit || (what.bytes_max > 0 && bytes > what.bytes_max));
    if (a.more) return;
    a.items.push_back(std::move(seen));
  }
}

// Time alone changes what a list shows only when something is due: then no tag is the same as another.
std::uint64_t revision_at(const queue_state& q, bool had_due, instant now) {
  return had_due ? q.before.revision + static_cast<std::uint64_t>(now.ms) : q.before.revision;
}

/// Whether a message can begin to match only when its record or its ready key is written.
bool is_resumable(const queue_state& queue, const list_messages& request) {
  return request.searched && request.filter == message_filter{} && queue.record.groups.was == 0;
}

/// Whether only the messages in `request.written` can match.
bool resumes(const queue_state& queue, const list_messages& request) {
  return is_resumable(queue, request) && request.written &&
         request.searched->queue_number == queue.record.number.value &&
         request.searched->settings_revision == queue.record.settings_revision;
}

/// The place before which a resumed search can find nothing; place_end if that holds for the whole queue.
place first_possible_match(work& txn, const queue_state& queue, const list_messages& request) {
  for (const place at : *request.written) {
    const auto loaded = read(txn, queue, at); // after a miss the loop continues, so that all load together
    if (!loaded || !txn.ok() || !matches(loaded->item(), request.match_meta)) continue;
    if (!request.match_hidden && !loaded->item().is_visible(txn.now())) continue;
    // The deadlines that this read has processed are in no entry yet, and may have shown an earlier message.
    return queue.changed ? place{} : at;
  }
  return place_end;
}

/// Returns false if it has passed a match whose group is waiting.
bool fill_page(work& txn, queue_state& queue, const list_messages& request, walk_request range, messages_answer& page) {
  const std::size_t limit = std::max<std::size_t>(request.limit, 1);
  range.page = std::min<std::size_t>(limit, 255) + 1;
  walk messages(txn, queue, range);
  std::uint64_t bytes = 0;
  bool has_all_matches = true;
  while (page.items.size() < limit) {
    auto loaded = messages.next();
    if (!loaded) break;
    message item = as_seen(queue.record, std::move(loaded->item()), txn.now());
    const bool is_match = matches(item, request.match_meta) && passes(item, request.filter, txn.now());
    const bool waits = is_match && skips_waiting_groups(request) && is_group_waiting(txn, queue, item.attributes.group);
    const bool is_wanted = is_match && !waits;
    has_all_matches = has_all_matches && !waits;
    if (is_wanted && request.bytes_max > 0 && !page.items.empty() && bytes + item.body.size > request.bytes_max) {
      page.more = true;
      return has_all_matches;
    }
    page.last = messages.last();
    page.last_priority = messages.last_priority();
    if (!is_wanted) continue;
    bytes += item.body.size;
    page.items.push_back(std::move(item));
  }
  if (messages.stopped()) {
    page.last = messages.last();
    page.last_priority = messages.last_priority();
  }
  page.more = messages.stopped() || (page.items.size() == limit && messages.more());
  page.queue_exists = queue.exists();
  return has_all_matches;
}

void search_queue(work& txn, queue_state& queue, const list_messages& request, messages_answer& page) {
  const auto [from, to, priority] = range_of(txn, queue, request.from, page.lifo);
  if (!txn.ok() || !queue.exists()) return;
  // Where there is an order, a take finds only what comes next.
  const bool in_line = request.taking && *request.taking != take_action::change && !page.lifo &&
                       queue.record.rules.grouping() == group_mode::fifo;
  if (in_line && queue.record.sorts_first()) return;
  const bool is_resumed = resumes(queue, request);
  const place first = is_resumed ? first_possible_match(txn, queue, request) : place{};
  if (!txn.ok()) return;
  const std::size_t budget = txn.budget();
  const walk_request range{.match_hidden = wants_hidden(queue.record, request),
                           .lifo = page.lifo,
                           .by_priority = page.by_priority,
                           .priority = priority,
                           .in_line = in_line,
                           .from = std::max(from, first),
                           .to = to};
  // The end of a group's wait writes no message.
  if (first != place_end && !fill_page(txn, queue, request, range, page)) return;
  const bool is_long = is_resumed || budget - txn.budget() >= marked_search_messages_min;
  if (is_long && page.items.empty() && !page.more && is_resumable(queue, request))
    page.searched = search_mark{queue.record.number.value, queue.record.settings_revision};
}

} // namespace

bool is_remembered(work& txn, queue_state& queue, const std::string& key) {
  return !key.empty() && recall(txn, queue, key).is_repeat;
}

messages_answer read_messages(work& txn, queue_state& queue, const list_messages& request) {
  messages_answer page;
  page.now = txn.now();
  page.revision = revision_at(queue, queue.changed, txn.now());
  page.queue_exists = queue.exists();
  page.remembered = is_remembered(txn, queue, request.idempotency_key);
  if (page.remembered) return page;
  if (!request.filter.ids.empty()) {
    add_by_ids(txn, queue, request, page);
    return page;
  }
  page.lifo = request.lifo;
  if (request.taking) {
    const taking_order order = order_of(txn, queue.record, *request.taking, request.order, request.from);
    page.lifo = order.lifo;
    page.by_priority = order.by_priority;
    page.problem = order.problem;
    if (page.problem != errc::ok) return page;
  }
  search_queue(txn, queue, request, page);
  return page;
}

} // namespace burrow::queue
