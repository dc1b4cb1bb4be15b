// The bounds of a logged command, asked when it is proposed and again when it is decoded.
#include "cluster/base/limits.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <algorithm>
#include <functional>

namespace burrow::codec {
namespace {

constexpr std::size_t revisions_max = limits::batch_entries_max;
constexpr std::size_t selected_max = limits::meta_scan_messages_max;
constexpr std::size_t results_bytes_max = limits::batch_entries_max * queue::job_result_bytes_max; ///< of a command
constexpr std::uint8_t priority_max = 9;
constexpr std::int64_t ttl_start_ms_max = std::int64_t{1} << 62; ///< adding a ttl cannot overflow

bool fits(const std::string& text, std::size_t bytes_max) { return text.size() <= bytes_max; }
bool fits(const std::optional<duration>& ttl, std::int64_t seconds_max) {
  return !ttl || (ttl->count() >= 0 && ttl->count() <= seconds_max * 1000);
}

bool fits_running_time(const std::optional<duration>& running) {
  return !running || (*running >= duration{0} && *running <= queue::running_time_max);
}

bool fits(const queue::condition& c) { return c.if_match.size() <= revisions_max; }

bool fits(const queue::defaults& d) {
  return fits(std::optional{d.ttl}, limits::ttl_s_max) && fits(std::optional{d.hide}, limits::hide_s_max);
}

bool fits(const queue::dedupe_bounds& b) { return fits(std::optional{b.window}, limits::dedupe_window_s_max); }

bool fits(const queue::message_attributes& a) {
  std::size_t bytes = 0;
  for (const auto& [name, value] : a.meta) {
    if (!fits(name, limits::meta_name_bytes_max)) return false;
    bytes += name.size() + value.size();
  }
  return a.meta.size() <= limits::meta_count_max && bytes <= limits::meta_bytes_max && a.priority <= priority_max &&
         fits(a.content_type, limits::content_type_bytes_max) && fits(a.group, limits::name_bytes_max) &&
         fits(a.sender, limits::name_bytes_max) && fits(a.producer, limits::dedupe_id_bytes_max) &&
         fits(a.traceparent, limits::name_bytes_max) && fits(a.tracestate, limits::tracestate_bytes_max) &&
         fits(a.original_id, limits::name_bytes_max) && (!a.topic || queue::is_valid(*a.topic));
}

bool fits(const queue::dead_letter_origin& origin) {
  return fits(origin.queue, limits::name_bytes_max) && fits(origin.id, limits::name_bytes_max) &&
         fits(origin.reason, limits::name_bytes_max);
}

bool fits(const std::optional<instant>& due) { return !due || (due->ms >= 0 && due->ms <= ttl_start_ms_max); }

bool fits(const std::optional<queue::job_error>& last) {
  return !last || (!last->text.empty() && fits(last->text, queue::job_error_bytes_max) && last->at.ms >= 0 &&
                   fits(last->stack, queue::job_stack_bytes_max));
}

bool fits(const queue::topic_audience& audience) {
  const auto& ids = audience.subscriptions;
  return ids.size() + audience.omitted <= queue::subscriptions_per_topic_max &&
         std::ranges::adjacent_find(ids, std::greater_equal<>{}) == ids.end();
}

bool fits(const queue::parts_sender& sender) {
  return sender.key.serial != 0 && sender.round > 0 && queue::is_name(sender.parent.queue);
}
bool fits(const queue::parts_plan& plan) {
  return queue::is_name(plan.queue) && fits(plan.group, limits::name_bytes_max) &&
         plan.total.value_or(0) <= queue::parts_max;
}
bool fits(const queue::seal_parts& command) {
  return fits(command.sender) && command.total <= queue::parts_max && fits(command.fallback);
}
bool fits(const queue::report_parts& command) {
  const auto is_valid = [](const queue::tally_report& report) {
    return queue::is_valid(report.tally.queue) && queue::is_name(report.parent.queue) &&
           report.counts.total.value_or(0) <= queue::parts_max;
  };
  return command.items.size() <= queue::tally_batch_max && std::ranges::all_of(command.items, is_valid);
}
bool fits(const queue::revise_tallies& command) {
  const auto is_valid = [](const queue::tally_revision& revision) {
    return queue::is_valid(revision.tally.queue) && (!revision.moved_to || queue::is_name(revision.moved_to->queue));
  };
  return command.items.size() <= queue::tally_batch_max && std::ranges::all_of(command.items, is_valid);
}

/// A part is always a new message, whose record the machine writes at once.
bool fits_as_parts(const queue::insert& command, const queue::parts_sender& sender) {
  const auto is_part = [](const queue::insert_item& item) {
    return item.part < queue::parts_max && item.name.empty() && item.sequence == 0 &&
           item.once == queue::once_in::always;
  };
  return fits(sender) && !command.atomic && !command.scheduled && !command.audience &&
         command.idempotency_key.empty() && std::ranges::all_of(command.items, is_part);
}

bool fits(const queue::insert& c) {
  if (c.sender && !fits_as_parts(c, *c.sender)) return false;
  if (c.audience && !fits(*c.audience)) return false;
  if (c.scheduled && !fits(c.scheduled->name, limits::name_bytes_max)) return false;
  for (const auto& i : c.items) {
    if ((i.origin && !fits(*i.origin)) || !fits(i.due) || !fits(i.last_error)) return false;
    if (!fits(i.default_ttl, limits::ttl_s_max) || !fits(i.deduplication_id, limits::dedupe_id_bytes_max)) return false;
    if (!fits(i.name, limits::name_bytes_max) || i.body_size > limits::body_bytes_max || !fits(i.guard) ||
        !fits(i.ttl, limits::ttl_s_max) || !fits(i.hide, limits::delay_s_max) || !fits(i.attributes) ||
        i.sequence > limits::sequence_max || (i.refused == errc::ok && i.attributes.trailer_bytes > i.body_size)) {
      return false;
    }
  }
  return c.items.size() <= limits::entry_messages_max && c.copies <= queue::subscriptions_per_topic_max &&
         fits(c.fallback) && fits(c.bounds) && fits(c.idempotency_key, limits::idempotency_key_bytes_max);
}

bool fits(const queue::renew& c) {
  return fits(std::optional{c.hide}, limits::hide_s_max) && fits(std::optional{c.grace}, limits::hide_s_max);
}

bool fits(const queue::take& c) {
  if (!c.worker.empty() && !queue::is_worker_name(c.worker)) return false;
  if (!fits(std::optional{c.grace}, limits::hide_s_max) || (c.named && c.limit > queue::named_claim_messages_max))
    return false;
  return c.action <= queue::take_action::remove && c.order <= queue::take_order::lifo && c.limit >= 1 &&
         c.limit <= limits::entry_messages_max && fits(c.ttl, limits::ttl_s_max) && fits(c.hide, limits::hide_s_max) &&
         fits(c.from.marker, limits::name_bytes_max) &&
         c.from.priority.value_or(0) <= priority_max && c.only.size() <= selected_max && fits(c.fallback) &&
         fits(c.bounds) && fits(c.idempotency_key, limits::idempotency_key_bytes_max);
}

bool fits(const std::vector<queue::target>& targets) {
  for (const auto& t : targets) {
    if (!fits(t.id, limits::name_bytes_max) || !fits(t.guard) || !fits(t.progress, queue::job_progress_bytes_max))
      return false;
    if (!fits_running_time(t.running) || (t.parts && !fits(*t.parts))) return false;
  }
  return targets.size() <= limits::entry_messages_max;
}

bool fits(const queue::change& c) {
  return fits(c.targets) && fits(c.ttl, limits::ttl_s_max) && fits(c.hide, limits::hide_s_max) && fits(c.due);
}
bool fits(const queue::settle& c) {
  std::size_t results_bytes = 0;
  for (const auto& one : c.targets) {
    if (!fits(one.id, limits::name_bytes_max) || !fits(one.guard) || one.outcome > queue::job_outcome::wait ||
        !fits(one.after, limits::hide_s_max) || !fits(one.error, queue::job_error_bytes_max))
      return false;
    if (!fits(one.result, queue::job_result_bytes_max) || one.result_omitted > queue::result_omission::invalid)
      return false;
    if (!fits(one.stack, queue::job_stack_bytes_max) || !fits(one.reason, queue::release_reason_bytes_max))
      return false;
    if (!fits_running_time(one.running)) return false;
    results_bytes += one.result.size();
  }
  return c.targets.size() <= limits::entry_messages_max && results_bytes <= results_bytes_max && fits(c.fallback);
}
bool fits(const queue::remove& c) { return fits(c.targets); }
bool fits(const queue::unclaim& c) {
  return c.places.size() <= limits::entry_messages_max && fits(c.idempotency_key, limits::idempotency_key_bytes_max);
}
bool fits(const queue::registry_put& c) {
  return fits(c.key, limits::name_bytes_max) && fits(c.value, limits::registry_value_bytes_max);
}
bool fits(const queue::configure& c) {
  for (const auto& name : c.to.labels_erased) {
    if (!fits(name, queue::property_name_bytes_max)) return false;
  }
  if (c.new_shards.size() > limits::shards_max || (c.copied && !queue::is_valid(*c.copied))) return false;
  return c.action <= queue::configure_action::forget && queue::is_valid(c.to.values) &&
         c.to.labels_erased.size() <= limits::labels_max + queue::properties_max && fits(c.guard) && fits(c.fallback);
}
bool fits(const queue::subscribe& c) {
  return c.action <= queue::subscribe_action::erase_all && fits(c.id, limits::name_bytes_max) &&
         (!c.options || queue::is_valid(*c.options)) && fits(c.ttl, limits::ttl_s_max) &&
         (!c.secret || fits(*c.secret, queue::webhook_secret_bytes_max)) &&
         fits(std::optional{c.secret_overlap}, limits::ttl_s_max) && queue::has_valid_controls(c) && fits(c.fallback);
}
bool fits(const queue::change_schedule& c) {
  return queue::is_valid(c) && fits(c.message.attributes) && fits(c.fallback);
}
bool fits(const queue::task_plan& plan, const queue::redrive& c) {
  for (const auto& pattern : plan.filter.origins) {
    if (!fits(pattern, limits::name_bytes_max + 1)) return false;
  }
  for (const auto& part : plan.parts) {
    if (!c.ids.empty() && (part.from >= part.until || part.until > c.ids.size())) return false;
  }
  const auto age = plan.older_than;
  if (age && (age->count() < 0 || *age > queue::purge_age_max || !c.ids.empty() || c.to)) return false;
  if (plan.part && (!plan.parts.empty() || plan.part->parent.started.ms < 0)) return false;
  return fits(plan.filter.from, limits::name_bytes_max) && fits(plan.filter.reason, limits::name_bytes_max) &&
         plan.filter.origins.size() <= queue::task_origins_max && plan.parts.size() <= limits::partitions_max;
}
bool fits(const queue::redrive& c) {
  if (c.plan && !fits(*c.plan, c)) return false;
  for (const auto& id : c.ids) {
    if (queue::chosen_id(id).id.size() > limits::name_bytes_max) return false;
  }
  return c.ids.size() <= limits::redrive_ids_max && (!c.to || fits(*c.to, limits::name_bytes_max)) &&
         c.max_per_second >= 1 && c.max_per_second <= limits::redrive_rate_max && fits(c.fallback) &&
         fits(c.bounds) && fits(c.idempotency_key, limits::idempotency_key_bytes_max);
}
bool fits(const queue::redrive_step& c) { return c.taken.size() <= limits::entry_messages_max; }
bool fits(const queue::message& m) {
  return fits(m.name, limits::name_bytes_max) && m.body.size <= limits::body_bytes_max && fits(m.attributes) &&
         m.attributes.trailer_bytes <= m.body.size && (!m.dead_letter || fits(*m.dead_letter)) && fits(m.last_error);
}
bool fits(const queue::arrive& c) {
  for (const auto& i : c.items) {
    if (!fits(i.to.tenant, limits::name_bytes_max) || !fits(i.to.queue, limits::name_bytes_max) || !fits(i.what) ||
        !fits(i.ttl, limits::ttl_s_max)) {
      return false;
    }
    if (i.delayed_until.ms < 0 || i.delayed_until.ms > ttl_start_ms_max) return false;
    if (i.keeps_ttl_start && (i.what.ttl_start().ms < 0 || i.what.ttl_start().ms > ttl_start_ms_max)) return false;
  }
  return c.items.size() <= limits::move_batch_messages_max;
}
bool fits(const queue::left& c) {
  return c.numbers.size() <= limits::move_batch_messages_max &&
         c.refused.size() + c.redirected.size() <= c.numbers.size();
}
bool fits(const queue::cancel_task&) { return true; }
bool fits(const queue::begin_life&) { return true; }
bool fits(const queue::hold_arrivals& c) { return c.length >= duration{0} && c.length <= std::chrono::minutes{1}; }
bool fits(const queue::purge& c) {
  return !c.overflow || (c.overflow->count >= 1 && c.overflow->count <= limits::entry_messages_max);
}
bool fits(const queue::retry_jobs& command) { return command.group.size() <= limits::name_bytes_max; }
bool fits(const queue::erase_job& command) { return command.id.size() <= limits::name_bytes_max; }
bool fits(const queue::clock&) { return true; }
bool fits(const queue::set_version&) { return true; }

} // namespace

bool within_limits(const queue::message& m) { return fits(m); }

result<void> check_limits(const queue::command& command) {
  if (!fits(command.queue.tenant, limits::name_bytes_max) || !fits(command.queue.queue, limits::name_bytes_max)) {
    return error{errc::too_large, "account or queue name"};
  }
  if (!std::visit([](const auto& what) { return fits(what); }, command.what)) {
    return error{errc::invalid_parameter, "part of the command exceeds its limit"};
  }
  return {};
}

} // namespace burrow::codec
