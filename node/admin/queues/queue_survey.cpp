#include "node/admin/queues/queue_survey.hpp"

#include "cluster/replica/time/clock_steps.hpp"
#include "node/admin/common/list_cursor.hpp"
#include "node/admin/common/shard_client.hpp"
#include "node/admin/survey/queue_details.hpp"
#include "node/admin/health/queue_health.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <tuple>
#include <utility>

namespace burrow {
namespace {

using namespace std::chrono_literals;

/// Somebody who looked so long ago has gone.
constexpr duration watched_for = 30s;
/// Between two surveys: so long that they take a three-hundredth of the time, as far as what somebody sees is no older
/// than old_after then; and a fifth of the time at most. Those of nobody take a hundredth.
constexpr duration watched_pause = 2s, watched_pause_max = 7s, unwatched_pause = 60s;
constexpr int wanted_share = 300, watched_share = 4, unwatched_share = 100;
/// An older one is not shown while a new one may come at once.
constexpr duration old_after = 10s, first_wait = 2s, old_wait = 1s, thorough_wait = 5s;
/// One incomplete survey may have begun before an election. More of them mean that a shard is down.
constexpr int incomplete_surveys_max = 2;
/// A survey that ended this long ago gives no verdicts.
constexpr duration overdue_after = 30s;
/// A follower may be handed a whole state, which counts as no command.
constexpr duration followed_for = 60s;
/// A replica does nothing else meanwhile.
constexpr std::uint32_t queues_a_question = 200, tenants_a_question = 500;
/// Neither attempts nor a change of settings need show in a listing, so the queues of a changed shard are read again:
/// at once if they are few, and otherwise after this long.
constexpr duration details_reread_after = 30s;

auto name_of_queue(const surveyed_queue& q) { return std::tie(q.account, q.queue); }
bool comes_first(const surveyed_queue& a, const surveyed_queue& b) {
  return std::tie(a.account, a.queue, a.shard) < std::tie(b.account, b.queue, b.shard);
}
bool is_partition(const surveyed_queue& q) { return q.partitions > 1; }

const surveyed_queue* find_part(const queue_list& parts, const surveyed_queue& like) {
  const auto found = std::ranges::lower_bound(parts, like, comes_first);
  return found != parts.end() && !comes_first(like, *found) ? &*found : nullptr;
}

/// Calls `each` with the entries of one name after the other.
template <class Visitor>
void for_each_name(const queue_list& parts, Visitor each) {
  for (auto first = parts.begin(); first != parts.end();) {
    const auto is_other = [&](const surveyed_queue& q) { return name_of_queue(q) != name_of_queue(*first); };
    const auto end = std::find_if(first, parts.end(), is_other);
    each(std::span<const surveyed_queue>(first, end));
    first = end;
  }
}

void add_partition(surveyed_queue& sum, const surveyed_queue& part) {
  sum.visible += part.visible;
  sum.blocked += part.blocked;
  sum.delayed += part.delayed;
  sum.claimed += part.claimed;
  sum.moving += part.moving;
  sum.bytes += part.bytes;
  sum.minute += part.minute;
  sum.retrying += part.retrying;
  sum.oldest_is_dead_letter = sum.oldest_is_dead_letter || part.oldest_is_dead_letter;
  sum.looked_into = sum.looked_into && part.looked_into;
  sum.is_silent = sum.is_silent || part.is_silent;
  sum.is_outdated = sum.is_outdated || part.is_outdated;
  sum.read_at = std::min(sum.read_at, part.read_at);
  sum.minute_full_at = std::max(sum.minute_full_at, part.minute_full_at);
  sum.rate_due = std::max(sum.rate_due, part.rate_due);
  sum.discards += part.discards;
  sum.next_expiry.merge(part.next_expiry);
  if (part.oldest != no_instant && (sum.oldest == no_instant || part.oldest < sum.oldest)) sum.oldest = part.oldest;
}

bool is_active(const surveyed_queue& q) { return q.minute != queue::activity{}; }
bool needs_reading(const surveyed_queue& q) { return is_active(q) || q.is_outdated || !q.looked_into; }

bool holds_the_same(const surveyed_queue& a, const surveyed_queue& b) {
  return std::tie(a.visible, a.delayed, a.claimed, a.moving, a.bytes, a.blocked) ==
         std::tie(b.visible, b.delayed, b.claimed, b.moving, b.bytes, b.blocked);
}

void keep_details(surveyed_queue& fresh, const surveyed_queue& then) {
  if (fresh.has_settings != then.has_settings) return;
  static_cast<queue_details&>(fresh) = then;
  if (holds_the_same(fresh, then))
    fresh.oldest = then.oldest;
  else
    fresh.is_outdated = true;
}

bool judges_every_queue(const survey& all) {
  const auto is_unknown = [&](const surveyed_queue& one) { return judge_queue(all, one).has(health_state::unknown); };
  return all.complete && !all.is_old && std::ranges::none_of(*all.queues, is_unknown);
}

queue::list_queues queues_of(const tenant_id& tenant) {
  queue::list_queues list{tenant, {}, {}, queues_a_question, true};
  list.include_discards = true;
  return list;
}

} // namespace

void mark_dead_letter_queues(queue_list& all) {
  std::set<queue_ref> named;
  for (const auto& q : all) {
    if (!q.dead_letters.empty()) named.insert({q.account, q.dead_letters});
    if (q.target && !q.target->dead_letter.empty()) named.insert({q.account, q.target->dead_letter});
  }
  for (auto& q : all) q.keeps_dead_letters = !named.empty() && named.contains(q.ref());
}

queue_list join_partitions(const queue_list& parts) {
  queue_list out;
  for_each_name(parts, [&](std::span<const surveyed_queue> named) {
    const auto& first = *std::ranges::min_element(named, {}, &surveyed_queue::partition);
    out.push_back(first);
    for (const auto& part : named)
      if (&part != &first) add_partition(out.back(), part);
  });
  return out;
}

const surveyed_queue* survey::find(const queue_ref& which) const {
  const auto found = std::ranges::lower_bound(*queues, std::tie(which.tenant, which.queue), {}, name_of_queue);
  return found != queues->end() && found->account == which.tenant && found->queue == which.queue ? &*found : nullptr;
}

const surveyed_queue* survey::dead_letter_queue_of(const surveyed_queue& source) const {
  return source.dead_letters.empty() ? nullptr : find({source.account, source.dead_letters});
}

std::vector<const surveyed_queue*> survey::deliveries_of(const surveyed_queue& source) const {
  std::vector<const surveyed_queue*> found;
  if (source.subscriptions == 0) return found;
  const std::string prefix = source.queue + '@';
  for (auto next = std::ranges::lower_bound(*queues, std::tie(source.account, prefix), {}, name_of_queue);
       next != queues->end() && next->account == source.account && next->queue.starts_with(prefix); ++next)
    if (next->is_delivery_queue && next->queue.size() == prefix.size() + queue::subscription_id_bytes)
      found.push_back(&*next);
  return found;
}

queue_survey::queue_survey(job_runner& jobs, survey_options options)
    : o_(std::move(options))
    , ended_(o_.clock().steady)
    , job_(jobs.start_permanent([this](job& self) { run(self); })) {}

std::shared_ptr<const survey> queue_survey::latest() { return await(std::nullopt); }

std::shared_ptr<const survey> queue_survey::latest_complete() {
  const auto deadline = job::clock::now() + thorough_wait;
  auto seen = latest();
  for (int incomplete = 0; incomplete < incomplete_surveys_max && job::clock::now() < deadline;) {
    if (seen && judges_every_queue(*seen)) break;
    if (!seen || !seen->complete) ++incomplete;
    seen = await(deadline);
  }
  return seen;
}

std::shared_ptr<const survey> queue_survey::cached() {
  const std::lock_guard lock(mutex_);
  return latest_;
}

std::shared_ptr<const survey> queue_survey::await(std::optional<job::clock::time_point> new_by) {
  std::unique_lock lock(mutex_);
  const auto now = o_.clock();
  looked_at_ = now.steady;
  job_->wake(); // its pauses are shorter from now on
  const auto before = latest_;
  if (!before || ended_ - took_ + old_after < now.steady || new_by) {
    hurry_ = true;
    const auto deadline = new_by.value_or(job::clock::now() + (before ? old_wait : first_wait));
    for (bool progressed = true; progressed && latest_ == before;) {
      const auto surveys = job_->progress();
      lock.unlock();
      progressed = job_->await_progress(surveys, deadline);
      lock.lock();
    }
  }
  if (!latest_ || now.steady < ended_ + overdue_after) return latest_;
  auto old = std::make_shared<survey>(*latest_);
  old->is_old = true;
  return old;
}

duration queue_survey::pause() const {
  const bool watched = looked_at_.count() >= 0 && looked_at_ + watched_for > o_.clock().steady;
  if (!watched) return std::max(unwatched_pause, took_ * unwatched_share);
  return std::max(std::clamp(took_ * wanted_share, watched_pause, watched_pause_max), took_ * watched_share);
}

void queue_survey::run(job& self) {
  while (!self.is_cancelled()) {
    std::unique_lock lock(mutex_);
    const auto left = ended_ + pause() - o_.clock().steady;
    if (!hurry_ && left.count() > 0) {
      lock.unlock();
      self.sleep_for(left); // latest() interrupts this, because a viewer shortens the pause
      continue;
    }
    const bool watched = std::exchange(hurry_, false) || pause() < unwatched_pause;
    const auto before = latest_;
    lock.unlock();
    const auto begin = o_.clock().steady;
    auto made = take(before ? *before : survey{}, watched ? ~std::size_t{0} : unwatched_queues_max);
    if (made) events_.observe(*made);
    if (made) {
      survey point = *made;
      point.at = o_.clock().wall - (o_.clock().steady - begin); // the history is read by this node's clock
      history_.add(point);
    } else {
      seen_.clear();
    }
    lock.lock();
    latest_ = std::move(made);
    ended_ = o_.clock().steady;
    took_ = ended_ - begin;
    self.add_progress(1);
  }
}

/// Those that something was written to since they were listed, and all of which that cannot be told.
std::set<shard_id> queue_survey::changed_shards(duration now) {
  std::set<shard_id> out;
  std::map<shard_id, std::uint64_t> applied;
  for (const auto& [shard, replica] : o_.shards.local_replicas().value_or(shard_client::replica_map{})) {
    const auto seen = seen_.find(shard);
    const bool followed = !replica.leads && seen != seen_.end() && seen->second.at + followed_for < now;
    if (!followed) applied[shard] = replica.commands_applied;
  }
  for (std::uint16_t n = 1; n <= o_.shards.routing().shards; ++n) {
    const auto here = applied.find({n});
    const auto seen = seen_.find({n});
    if (here != applied.end() && seen != seen_.end() && seen->second.applied == here->second) continue;
    out.insert({n});
    seen_[{n}] = {here == applied.end() ? 0 : here->second, now};
  }
  return out;
}

/// Reads the cursor's lists, and the queues of every tenant in them.
void queue_survey::follow(list_cursor& cursor, listing& into, std::size_t most) {
  const auto on_tenant = [&](shard_id shard, const queue::tenant_summary& tenant) {
    into.count += tenant.queues;
    into.asked.emplace(tenant.name, shard);
    cursor.add(shard, queues_of(tenant.name));
  };
  const auto on_queues = [&](shard_id shard, const tenant_id& tenant, const queue::queues_answer& page) {
    into.date = page.now;
    for (const auto& listed : page.items) {
      auto& one = into.queues.emplace_back();
      one.account = tenant;
      one.queue = listed.name;
      one.shard = shard;
      one.oldest = listed.visible > 0 ? listed.oldest_created : no_instant;
      take_counts(one, listed);
    }
  };
  while (!cursor.is_done() && into.count <= most) cursor.advance({on_tenant, on_queues});
}

std::optional<bool> queue_survey::list_queues(const std::set<shard_id>& of, const queue_list& before, queue_list& into,
                                              std::size_t most) {
  if (of.empty()) return true;
  listing all;
  list_cursor cursor(o_.shards);
  for (const auto shard : of) {
    queue::list_tenants tenants;
    tenants.limit = tenants_a_question;
    tenants.include_empty = tenants.include_discards = true;
    cursor.add(shard, tenants);
  }
  follow(cursor, all, most);
  if (all.date != no_instant) shard_date_ = {o_.clock().steady, all.date};
  // A leader of an earlier release may name only the tenants that have messages there.
  std::set<tenant_id> known;
  for (const auto& [tenant, shard] : all.asked) known.insert(known.end(), tenant);
  for (const auto& q : before) known.insert(q.account);
  for (const auto& tenant : known)
    for (const auto shard : placement::shards_of(tenant, o_.shards.routing()))
      if (of.contains(shard) && all.asked.emplace(tenant, shard).second) cursor.add(shard, queues_of(tenant));
  follow(cursor, all, most);
  // A partition can be on any shard, and has rates even while it is empty.
  std::set<tenant_id> wide;
  for (const auto* const list : {&before, &std::as_const(all.queues)})
    for (const auto& q : *list)
      if (is_partition(q)) wide.insert(q.account);
  for (const auto& tenant : wide)
    for (const auto shard : of)
      if (!all.asked.contains({tenant, shard})) cursor.add(shard, queues_of(tenant));
  follow(cursor, all, most);
  into = std::move(all.queues);
  return all.count <= most ? std::optional(cursor.failed().empty()) : std::nullopt;
}

/// Reads the details that may have changed, as far as the limit allows. Returns whether all of these queues responded.
bool queue_survey::look_into(queue_list& queues, const std::set<shard_id>& listed, instant now) {
  const auto is_listed = [&](const surveyed_queue& one) { return listed.contains(one.shard); };
  const bool are_few = std::cmp_less_equal(std::ranges::count_if(queues, is_listed), o_.examined_max / 2);
  std::vector<surveyed_queue*> chosen;
  for (auto& one : queues) {
    one.is_outdated = one.is_outdated || is_active(one);
    const bool may_differ = is_listed(one) && (are_few || one.read_at + details_reread_after <= now);
    if (!one.is_silent && (needs_reading(one) || may_differ)) chosen.push_back(&one);
  }
  choose_for_reading(chosen, o_.examined_max);
  return read_queue_details(o_.shards, chosen, o_.has_deny_policy);
}

instant queue_survey::date_at(const clock_reading& own) const {
  const instant date = shard_date_ ? shard_date_->wall + (own.steady - shard_date_->steady) : own.wall;
  return clocks_agree(date, own.wall) ? own.wall : date;
}

/// Null: there are more queues than `most`.
std::shared_ptr<const survey> queue_survey::take(const survey& before, std::size_t most) {
  if (before.queues->size() > most) return nullptr;
  const auto now = o_.clock();
  auto out = std::make_shared<survey>();
  out->at = now.wall;
  if (date_at(now) != now.wall) { // either of them may have been stepped, so ask the shards again
    shard_date_.reset();
    seen_.clear();
  }
  const auto listed = changed_shards(now.steady);
  if (listed.empty() && before.calm) {
    out->calm = true;
    out->complete = before.complete;
    out->queues = before.queues;
    out->parts = before.parts;
    return out;
  }
  queue_list all;
  const auto whole = list_queues(listed, *before.parts, all, most);
  if (!whole) return nullptr;
  out->at = date_at(now);
  out->complete = *whole;
  std::ranges::sort(all, comes_first);
  for (auto& fresh : all)
    if (const auto* const then = find_part(*before.parts, fresh)) keep_details(fresh, *then);
  // A shard that did not answer shows what it had.
  queue_list others;
  for (const auto& q : *before.parts)
    if (!listed.contains(q.shard) || (!out->complete && !std::ranges::binary_search(all, q, comes_first)))
      others.emplace_back(q).is_silent = listed.contains(q.shard);
  std::ranges::move(others, std::back_inserter(all));
  if (!look_into(all, listed, out->at)) out->complete = false;
  if (!out->complete) seen_.clear();
  std::ranges::sort(all, comes_first);
  mark_dead_letter_queues(all);
  out->calm = std::ranges::none_of(all, needs_reading);
  out->parts = std::make_shared<queue_list>(std::move(all));
  const bool has_partitions = std::ranges::any_of(*out->parts, is_partition);
  out->queues = has_partitions ? std::make_shared<const queue_list>(join_partitions(*out->parts)) : out->parts;
  return out;
}

} // namespace burrow
