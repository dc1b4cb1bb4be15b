#include "actors/gateway/access/queue_rights.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/routing/accounts/paging.hpp"

#include <algorithm>
#include <iterator>

namespace burrow {
namespace {

using pattern_list = std::vector<std::string>;

/// Shown in settings in place of a name. No queue can have it, so a client cannot write such a rule back by mistake.
constexpr std::string_view hidden_queue = "~hidden";

/// The queues that a key may see, and the dialects that may have stored the names of others.
struct queue_visibility {
  const pattern_list& patterns;
  const dialect_list& dialects;
};

void hide_parts_queue(const pattern_list& patterns, std::optional<queue::parent_link>& link) {
  if (link && !identity::matches(patterns, link->queue)) link->queue = hidden_queue;
}

void hide_in(const queue_visibility& visible, queue::message& what) { hide_origin(visible.patterns, what); }

void hide_in(const queue_visibility& visible, std::optional<queue::job_status>& job) {
  if (job) hide_dead_letter_queue(visible.patterns, *job);
}

void hide_in(const queue_visibility& visible, queue::one_of<queue::listed_ending, queue::listed_part> auto& listed) {
  hide_dead_letter_queue(visible.patterns, listed.job);
}

void hide_in(const queue_visibility& visible, queue::task_view& task) {
  if (task.to && !identity::matches(visible.patterns, *task.to)) task.to = std::string{hidden_queue};
}

void hide_in(const queue_visibility& visible, queue::settings& value) {
  auto& rule = value.rules.dead_letter;
  if (rule && !identity::matches(visible.patterns, rule->queue)) rule->queue = hidden_queue;
  const queue_renamer shown = [&](std::string_view name) {
    return identity::matches(visible.patterns, name) ? name : hidden_queue;
  };
  for (const auto& one : visible.dialects)
    if (one->rename_queues != nullptr) one->rename_queues(value, shown);
}

void hide_in(const queue_visibility& visible, queue::subscription_view& view) {
  for (auto* const name : {&view.record.options.queue, &view.record.options.dead_letter})
    if (!name->empty() && !identity::matches(visible.patterns, *name)) *name = hidden_queue;
}

void hide_in(const queue_visibility& /*visible*/, error& why) {
  if (why == errc::dead_letter_loop) why.context = "The dead-letter rules would form a loop or too long a chain.";
}

/// Types that name no other queue.
template <class T>
constexpr bool names_no_other_queue =
    std::is_same_v<T, queue::insert_reply> || std::is_same_v<T, queue::purge_reply> ||
    std::is_same_v<T, queue::done_reply> || std::is_same_v<T, queue::stats_answer> ||
    std::is_same_v<T, queue::look_answer> || std::is_same_v<T, queue::layout_mismatch> ||
    std::is_same_v<T, queue::queues_answer> || std::is_same_v<T, queue::tenants_answer>; // see ranged_read

/// A reply or answer: looks into the field that holds its messages, settings, tasks or subscriptions.
template <class Result>
void hide_in([[maybe_unused]] const queue_visibility& visible, [[maybe_unused]] Result& found) {
  if constexpr (names_no_other_queue<Result> || std::is_same_v<Result, queue::schedules_answer>) {
    return;
  } else if constexpr (requires { found.items; }) {
    for (auto& one : found.items) hide_in(visible, one);
  } else if constexpr (requires { found.item; }) {
    if (found.item) hide_in(visible, *found.item);
  } else if constexpr (requires { found.task; }) {
    hide_in(visible, found.task);
  } else {
    hide_in(visible, found.value);
  }
}

/// A page of the list of queues.
class ranged_list final : public ranged_read {
 public:
  ranged_list(const std::vector<std::string>& patterns, const operation& what, bool after_is_marker);
  std::shared_ptr<operation> next() override;
  bool take(operation_result& outcome) override;

 private:
  queue::list_queues asked_;
  std::vector<identity::name_range> ranges_;
  std::size_t at_ = 0;
  queue::queues_answer found_;
};

ranged_list::ranged_list(const std::vector<std::string>& patterns, const operation& what, bool after_is_marker)
    : asked_(std::get<queue::list_queues>(what.what))
    , ranges_(identity::ranges_of(patterns, asked_.prefix)) {
  // Whether a name that may not be seen is there must make no difference: as a marker it is an unknown one.
  if (after_is_marker && !identity::matches(patterns, asked_.after)) asked_.after.clear();
}

std::shared_ptr<operation> ranged_list::next() {
  // What lies behind a full page is not asked for; there may be something.
  if (found_.items.size() >= asked_.limit && at_ < ranges_.size()) found_.more = true, at_ = ranges_.size();
  if (at_ == ranges_.size()) {
    out_.what = std::move(found_);
    return nullptr;
  }
  const auto& range = ranges_[at_];
  auto part = asked_;
  part.prefix = range.prefix;
  part.limit = range.whole ? 1 : asked_.limit - static_cast<std::uint32_t>(found_.items.size());
  auto out = std::make_shared<operation>();
  out->queue.tenant = asked_.tenant;
  out->what = std::move(part);
  return out;
}

bool ranged_list::take(operation_result& outcome) {
  auto* const part = std::get_if<queue::queues_answer>(&outcome.what);
  if (part == nullptr) {
    out_ = std::move(outcome);
    return false;
  }
  const auto& range = ranges_[at_++];
  if (range.whole) {
    std::erase_if(part->items, [&](const auto& one) { return one.name != range.prefix; });
    part->more = false;
  }
  std::ranges::move(part->items, std::back_inserter(found_.items));
  found_.now = std::max(found_.now, part->now);
  found_.more = found_.more || part->more;
  if (part->more) at_ = ranges_.size(); // the page goes on within this range
  return true;
}

/// The usage that ~limits shows: the sum over all pages of the list of queues.
class ranged_usage final : public ranged_read {
 public:
  ranged_usage(pattern_list patterns, const tenant_id& tenant)
      : patterns_(std::move(patterns))
      , query_{tenant, {}, {}, limits::list_items_max, true} {
    sum_.name = tenant;
    begin_page();
  }

  std::shared_ptr<operation> next() override {
    for (;;) {
      if (auto part = page_->next()) return part;
      const auto found = std::get<queue::queues_answer>(page_->result().what);
      for (const auto& one : found.items) {
        ++sum_.queues;
        sum_.messages += one.visible + one.delayed + one.claimed;
        sum_.bytes += one.bytes;
        sum_.subscriptions += one.subscriptions;
        sum_.schedules += one.schedules;
      }
      if (!advance_list(query_, found)) break;
      begin_page();
    }
    out_.what = queue::tenants_answer{{sum_}, false};
    return nullptr;
  }

  bool take(operation_result& outcome) override {
    if (page_->take(outcome)) return true;
    out_ = page_->result();
    return false;
  }

 private:
  void begin_page() {
    operation list;
    list.what = query_;
    page_ = std::make_unique<ranged_list>(patterns_, list, false);
  }

  pattern_list patterns_;
  queue::list_queues query_;
  std::unique_ptr<ranged_list> page_;
  queue::tenant_summary sum_;
};

} // namespace

bool confine_to_patterns(const std::vector<std::string>& patterns, plan& planned, bool node_redrives) {
  if (patterns.empty()) return true;
  const auto covers = [&](std::string_view name) { return name.empty() || identity::matches(patterns, name); };
  // A request may read a second queue on its way, such as the destination of a move task.
  if (!covers(planned.operation->queue.queue)) return false;
  if (const auto* const set = std::get_if<queue::configure>(&planned.operation->what)) {
    if (planned.options.rule_kept != 0) planned.options.patterns = patterns;
    const auto& rule = set->to.values.rules.dead_letter;
    return !rule || covers(rule->queue);
  }
  if (const auto* const subscribe = std::get_if<queue::subscribe>(&planned.operation->what)) {
    const auto& options = subscribe->options;
    return !options || (covers(options->queue) && covers(options->dead_letter));
  }
  if (const auto* const insert = std::get_if<queue::insert>(&planned.operation->what))
    return std::ranges::all_of(insert->items,
                               [&](const auto& item) { return !item.origin || covers(item.origin->queue); });
  const auto* const move = std::get_if<queue::redrive>(&planned.operation->what);
  if (move == nullptr) return true;
  if (!move->to && !planned.redrive && !move->plan) {
    if (!node_redrives) return false;
    planned.redrive = std::make_shared<partial_redrive>();
  }
  if (planned.redrive) planned.redrive->filter.origins = patterns;
  return (!move->to || covers(*move->to)) && (!planned.redrive || covers(planned.redrive->filter.from));
}

bool reads_jobs(const operation& requested) {
  return std::holds_alternative<queue::get_jobs>(requested.what) ||
         std::holds_alternative<queue::list_endings>(requested.what) ||
         std::holds_alternative<queue::list_parts>(requested.what);
}

bool reveals_bodies(const operation& what) {
  if (reads_jobs(what)) return true;
  if (const auto* const list = std::get_if<queue::list_schedules>(&what.what)) return list->with_messages;
  const auto* const subscribe = std::get_if<queue::subscribe>(&what.what);
  return what.want_bodies || (subscribe != nullptr && subscribe->options && !subscribe->options->url.empty());
}

bool may_use_import_options(identity::role role, const operation& requested) {
  const auto* const insert = std::get_if<queue::insert>(&requested.what);
  if (insert == nullptr || identity::may(role, identity::right::manage)) return true;
  const auto is_allowed = [role](const queue::insert_item& item) {
    // A publish leaves the name of its topic to the machine.
    if (item.attributes.topic && !item.attributes.topic->topic.empty()) return false;
    return role == identity::role::worker || (!item.origin && !item.last_error);
  };
  return !insert->skips_copies && std::ranges::all_of(insert->items, is_allowed);
}

void apply_bounds(const identity::tenant& owner, queue::defaults& limits) {
  if (owner.stored_bytes > 0) limits.tenant_bytes_max = owner.stored_bytes;
  if (owner.queues > 0) limits.tenant_queues_max = owner.queues;
}

void apply_bounds(const identity::tenant& owner, operation& what) {
  std::visit(
      [&](auto& body) {
        if constexpr (requires { body.fallback.tenant_bytes_max; }) apply_bounds(owner, body.fallback);
      },
      what.what);
}

void apply_bounds(const identity::tenant& owner, plan& planned) {
  apply_bounds(owner, *planned.operation);
  if (planned.preceding) apply_bounds(owner, *planned.preceding->operation);
}

void hide_origin(const std::vector<std::string>& patterns, queue::message& what) {
  if (what.dead_letter && !identity::matches(patterns, what.dead_letter->queue)) what.dead_letter.reset();
  hide_parts_queue(patterns, what.parent);
}

void hide_dead_letter_queue(const std::vector<std::string>& patterns, queue::job_status& job) {
  if (!job.dead_queue.empty() && !identity::matches(patterns, job.dead_queue)) job.dead_queue = hidden_queue;
  hide_parts_queue(patterns, job.parts);
}

void hide_other_queues(const std::vector<std::string>& patterns, const dialect_list& dialects,
                       operation_result& outcome) {
  const queue_visibility visible{patterns, dialects};
  std::visit([&](auto& found) { hide_in(visible, found); }, outcome.what);
}

bool reads_whole_account(const operation& what) {
  return std::holds_alternative<queue::list_queues>(what.what) || std::holds_alternative<read_limits>(what.what);
}

std::unique_ptr<ranged_read> read_in_ranges(const std::vector<std::string>& patterns, const plan& planned) {
  if (std::holds_alternative<read_limits>(planned.operation->what))
    return std::make_unique<ranged_usage>(patterns, planned.operation->queue.tenant);
  return std::make_unique<ranged_list>(patterns, *planned.operation, planned.options.after_is_marker);
}

} // namespace burrow
