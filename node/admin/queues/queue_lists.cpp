#include "node/admin/queues/queue_lists.hpp"

#include "node/admin/common/cluster_names.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/health/discard_views.hpp"
#include "node/admin/health/queue_health.hpp"
#include "node/admin/survey/survey.hpp"
#include "node/admin/survey/dead_letter_target.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr std::array<std::string_view, 9> conditions{"growing",   "old",      "idle",    "dead",   "paused",
                                                     "discarded", "expiring", "failing", "problem"};
constexpr std::array<std::string_view, 11> orders{"name",   "visible", "oldest", "claimed",   "in",    "taken",
                                                  "growth", "dead",    "bytes",  "discarded", "health"};

json a_second(std::uint64_t in_60_s) { return std::round(static_cast<double>(in_60_s) / 6) / 10; }

json rates_json(const queue::activity& a) {
  return {{"insert", a_second(a.inserted)}, {"claim", a_second(a.claimed)}, {"delete", a_second(a.deleted)},
          {"expire", a_second(a.expired)},  {"dead", a_second(a.dead)},     {"finish", a_second(a.finished)},
          {"fail", a_second(a.failed)}};
}

std::int64_t age_of(const surveyed_queue& q, instant now) { return q.waited(now).count() / 1000; }

std::uint64_t dead_letters_of(const survey& all, const surveyed_queue& q) {
  const auto* const found = all.dead_letter_queue_of(q);
  return found == nullptr ? 0 : found->messages();
}

/// Whether it holds dead letters that no listed queue shows as its own, for example because their source was deleted.
bool holds_orphaned_dead_letters(const survey& all, const surveyed_queue& queue) {
  if (!queue.is_dead_letter_queue() || queue.keeps_dead_letters || queue.messages() == 0) return false;
  const auto* const source = all.find({queue.account, default_source_of(queue.name())});
  return source == nullptr || all.dead_letter_queue_of(*source) != &queue;
}

/// One bit for each of `conditions`, in their order. A list asks for all of them of a hundred thousand queues.
unsigned conditions_of(const survey& all, const surveyed_queue& q) {
  const duration age = std::chrono::seconds(age_of(q, all.at));
  const bool growing = q.summary().visible > 0 && q.rise() >= static_cast<double>(growth_in_60_s);
  const queue_health health = judge_queue(all, q);
  const bool idle = health.has(health_state::no_workers) || health.has(health_state::stalled);
  const bool failing = health.has(health_state::failing) || health.has(health_state::delivery_failing);
  const bool paused = q.settings.insert_paused || q.settings.take_paused;
  const bool has_dead_letters = dead_letters_of(all, q) > 0 || holds_orphaned_dead_letters(all, q);
  return unsigned{growing} | unsigned{age >= old_queue_age} << 1 | unsigned{idle} << 2 |
         unsigned{has_dead_letters} << 3 | unsigned{paused} << 4 | unsigned{!q.summary().discards.empty()} << 5 |
         unsigned{health.has(health_state::expiring)} << 6 | unsigned{failing} << 7 | unsigned{!health.is_ok()} << 8;
}
/// 0: it is none, so that every queue is like that.
unsigned bit_of(std::string_view condition) {
  const auto at = std::ranges::find(conditions, condition) - conditions.begin();
  return condition.empty() ? 0 : 1U << at;
}

json subscription_row_json(const survey& all, const surveyed_queue& delivery) {
  const auto or_null = [](const std::string& name) { return name.empty() ? json() : json(name); };
  const auto target = delivery.settings.target ? *delivery.settings.target : delivery_target{};
  const auto source = queue::source_of(delivery.ref()).queue;
  return {{"id", delivery.name().substr(source.size() + 1)},
          {"source", source},
          {"queue", or_null(target.queue)},
          {"webhook", target.is_url},
          {"host", or_null(target.host)},
          {"dead_letter", or_null(target.dead_letter)},
          {"filtered", target.has_filter},
          {"failing", is_failing(delivery, all.at)}};
}

bool has_listed_source(const survey& all, const surveyed_queue& q) {
  const auto* const source = q.summary().is_delivery_queue ? all.find(queue::source_of(q.ref())) : nullptr;
  return source != nullptr && source->summary().subscriptions > 0;
}

/// The view through the strongest key for one queue, so that no key's role applies to another's patterns.
account_view view_of_queue(const account_view& viewer, std::string_view name) {
  for (const auto& key : viewer.keys)
    if (identity::matches(key->queues, name)) return {viewer.account, key->queues, key->role};
  return viewer;
}

/// As in ~subscriptions, only an owner sees targets, and only those that its key covers.
std::shared_ptr<const delivery_target> target_seen_by(const account_view& viewer, delivery_target target) {
  const bool is_owner = identity::may(viewer.role, identity::right::manage);
  if (!is_owner) target.host.clear();
  for (std::string* const name : {&target.queue, &target.dead_letter})
    if (!is_owner || !viewer.covers({viewer.account, *name})) name->clear();
  return std::make_shared<const delivery_target>(std::move(target));
}

json queue_json(const survey& all, const surveyed_queue& q) {
  const auto* const holder = all.dead_letter_queue_of(q);
  const std::string& dead_letters = holder != nullptr ? holder->name() : q.settings.dead_letters;
  json row{{"account", q.account},
           {"queue", q.name()},
           {"visible", q.summary().visible},
           {"delayed", q.summary().delayed},
           {"claimed", q.summary().claimed},
           {"moving", q.summary().moving},
           {"bytes", q.summary().bytes},
           {"oldest_visible_age", q.summary().visible == 0 ? json() : json(age_of(q, all.at))},
           {"per_second", rates_json(q.stats.last_minute)},
           {"growth", std::round(growth_of(q) * 10) / 10},
           {"paused", {{"insert", q.settings.insert_paused}, {"take", q.settings.take_paused}}},
           {"partitions", q.summary().partitions},
           {"health", health_json(judge_queue(all, q).verdict(), all, q)},
           {"idle", is_in("idle", all, q)},
           {"dead_letter_queue", dead_letters.empty() ? json() : json(dead_letters)},
           {"dead", dead_letters.empty() ? json() : json(dead_letters_of(all, q))}};
  if (q.is_topic()) row["topic"] = true;
  if (q.summary().subscriptions > 0) row["subscriptions"] = q.summary().subscriptions;
  if (q.summary().schedules > 0) row["schedules"] = q.summary().schedules;
  if (q.summary().is_delivery_queue) row["subscription"] = subscription_row_json(all, q);
  put_discards(row, q.summary().discards, q.summary().next_expiry, all.at);
  if (is_failing(q, all.at)) row["notes"].push_back("The subscription " + failure_text(q) + '.');
  if (const auto note = stranded_note(q); !note.empty()) row["notes"].push_back(note);
  return row;
}

/// What to sort by, but for the name.
double figure_of(std::string_view order, const survey& all, const surveyed_queue& q) {
  if (order == "health") return -static_cast<double>(judge_queue(all, q).verdict());
  if (order == "visible") return static_cast<double>(q.summary().visible);
  if (order == "oldest") return static_cast<double>(age_of(q, all.at));
  if (order == "claimed") return static_cast<double>(q.summary().claimed);
  if (order == "in") return static_cast<double>(q.stats.last_minute.inserted);
  if (order == "taken") return static_cast<double>(q.stats.last_minute.claimed);
  if (order == "growth") return growth_of(q);
  if (order == "dead") return static_cast<double>(dead_letters_of(all, q));
  if (order == "discarded") return static_cast<double>(q.summary().discards.unexpected.last.ms);
  return static_cast<double>(q.summary().bytes);
}

bool has_text(const surveyed_queue& q, const std::string& text) {
  if (text.empty() || q.name().find(text) != q.name().npos) return true;
  return (q.account + '/' + q.name()).find(text) != std::string::npos;
}

/// Users give their own queues the label workers=none too, so the name must also fit. It may have any prefix.
bool is_healthy_framework_queue(const survey& all, const surveyed_queue& q) {
  constexpr std::string_view names[] = {"celery.results", "celery.chords", "celery.revoked", "celery.control",
                                        "celery.replies", "celery.events", "django.results"};
  if (!q.settings.is_unattended) return false;
  const bool has_framework_name = q.name().find("celery.broadcast.") != std::string::npos ||
                                  std::ranges::any_of(names, [&](auto name) { return q.name().ends_with(name); });
  return has_framework_name && judge_queue(all, q).is_ok();
}

struct queue_sum {
  std::uint64_t visible = 0, delayed = 0, claimed = 0, moving = 0, bytes = 0;
  std::int64_t oldest = 0;
  queue::activity minute;

  void add(const surveyed_queue& q, instant now) {
    visible += q.summary().visible;
    delayed += q.summary().delayed;
    claimed += q.summary().claimed;
    moving += q.summary().moving;
    bytes += q.summary().bytes;
    oldest = std::max(oldest, age_of(q, now));
    minute += q.stats.last_minute;
  }
  [[nodiscard]] json shown() const {
    return {{"visible", visible},
            {"delayed", delayed},
            {"claimed", claimed},
            {"moving", moving},
            {"bytes", bytes},
            {"oldest_visible_age", oldest},
            {"per_second", rates_json(minute)}};
  }
};

} // namespace

survey part_of(const survey& all, const account_view& of) {
  queue_list mine;
  const auto name_of = [](const surveyed_queue& q) -> const std::string& { return q.account; };
  auto at = std::ranges::lower_bound(*all.queues, of.account, {}, name_of);
  for (; at != all.queues->end() && at->account == of.account; ++at) {
    if (!of.covers(at->ref())) continue;
    mine.push_back(*at);
    mine.back().hides_dead_letters =
        !at->settings.dead_letters.empty() && !of.covers({at->account, at->settings.dead_letters});
    if (mine.back().hides_dead_letters) mine.back().settings.dead_letters.clear();
    if (auto& stalled = mine.back().stats.parts.stalled; stalled && !of.covers({at->account, stalled->link.queue}))
      stalled->link.queue.clear();
    if (at->settings.target)
      mine.back().settings.target = target_seen_by(view_of_queue(of, at->name()), *at->settings.target);
  }
  survey part = all;
  part.parts = part.queues = std::make_shared<queue_list>(std::move(mine));
  return part;
}

std::span<const std::string_view> queue_conditions() { return conditions; }
std::span<const std::string_view> queue_orders() { return orders; }

double growth_of(const surveyed_queue& q) { return q.rise() / 60; }

bool is_in(std::string_view condition, const survey& all, const surveyed_queue& q) {
  return (bit_of(condition) & ~conditions_of(all, q)) == 0;
}

json page_of(const survey& all, const queue_choice& what) {
  std::vector<std::pair<double, const surveyed_queue*>> found;
  std::array<std::size_t, conditions.size()> counts{};
  std::size_t count = 0, folded = 0;
  queue_sum sum;
  const auto wanted = bit_of(what.where);
  for (const auto& q : *all.queues) {
    if ((!what.account.empty() && q.account != what.account) || !has_text(q, what.text)) continue;
    if (what.folds_framework_queues && is_healthy_framework_queue(all, q)) {
      ++folded;
      continue;
    }
    sum.add(q, all.at);
    if (what.nests_deliveries && has_listed_source(all, q)) continue;
    count += q.is_gone() ? 0 : 1;
    auto is = conditions_of(all, q);
    if (what.nests_deliveries)
      for (const auto* const delivery : all.deliveries_of(q)) is |= conditions_of(all, *delivery);
    for (std::size_t i = 0; i < conditions.size(); ++i) counts[i] += is >> i & 1U;
    if (q.is_gone() && what.where != "discarded" && what.where != "problem") continue;
    if ((wanted & ~is) == 0) found.emplace_back(what.sort == "name" ? 0 : figure_of(what.sort, all, q), &q);
  }
  // They come by name, which settles what is equal.
  const bool by_name = what.sort == "name", down = what.down.value_or(!by_name);
  if (by_name && down) std::ranges::reverse(found);
  if (!by_name)
    std::ranges::stable_sort(
        found, [&](const auto& a, const auto& b) { return down ? a.first > b.first : a.first < b.first; });
  json list = json::array();
  const auto end = std::min(found.size(), what.after + what.limit);
  for (auto i = std::min(what.after, end); i < end; ++i) {
    list.push_back(queue_json(all, *found[i].second));
    if (!what.nests_deliveries) continue;
    for (const auto* const delivery : all.deliveries_of(*found[i].second))
      list.back()["deliveries"].push_back(queue_json(all, *delivery));
  }
  json by_condition{{"all", count}};
  for (std::size_t i = 0; i < conditions.size(); ++i) by_condition[std::string(conditions[i])] = counts[i];
  return {{"as_of", at_text(all.at)},
          {"complete", all.complete && !all.is_old},
          {"total", found.size()},
          {"folded", folded},
          {"counts", std::move(by_condition)},
          {"sum", sum.shown()},
          {"queues", std::move(list)},
          {"next", end < found.size() ? json(std::to_string(end)) : json()}};
}

json detail_of(const survey& all, const surveyed_queue& queue) {
  const queue_health health = judge_queue(all, queue);
  json problems = json::array();
  for (const health_state state : health.problems()) problems.push_back(health_json(state, all, queue));
  return {{"account", queue.account},
          {"queue", queue.name()},
          {"as_of", at_text(all.at)},
          {"health", health_json(health.verdict(), all, queue)},
          {"problems", std::move(problems)},
          {"attempts", {{"finished", queue.stats.last_minute.finished}, {"failed", queue.stats.last_minute.failed}}}};
}

json json_of(const history_page& page) {
  json series = json::object();
  for (std::size_t i = 0; i < history_series.size(); ++i) {
    json values = json::array();
    for (const auto& point : page.points)
      values.push_back(point ? json(std::round(static_cast<double>((*point)[i]) * 10) / 10) : json());
    series[std::string(history_series[i])] = std::move(values);
  }
  return {{"from", at_text(page.from)}, {"step", page.step.count() / 1000}, {"series", std::move(series)}};
}

} // namespace burrow
