#include "cluster/queue/types/version_needed.hpp"

#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/queue/types/settings_table.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

std::uint16_t version_if(bool used, std::uint16_t version) { return used ? version : version_first; }

std::uint16_t version_for(const message_attributes& attributes) {
  if (attributes.topic) return version_topics;
  if (attributes.copy_hops > 0 || !attributes.original_id.empty()) return version_webhook_controls;
  return version_if(attributes.trailer_bytes > 0, version_trailers);
}

std::uint16_t version_for(const job_error& failure) { return failure.stack.empty() ? version_jobs : version_0_8; }

std::uint16_t version_for(const defaults& fallback) {
  return version_if(fallback.other_partitions.has_value(), version_whole_queue_limits);
}

bool has_running_time(const auto& targets) {
  return std::ranges::any_of(targets, [](const auto& one) { return one.running.has_value(); });
}

std::uint16_t version_for(const std::vector<target>& targets) {
  if (has_running_time(targets)) return version_0_9;
  if (std::ranges::any_of(targets, [](const target& one) { return !one.progress.empty(); })) return version_0_6;
  if (std::ranges::any_of(targets, [](const target& one) { return one.guard.accepts_earlier_claim; }))
    return version_job_progress;
  return version_if(std::ranges::any_of(targets, [](const target& t) { return t.guard.held; }), version_groups);
}

/// Whether it sets a property, or erases more or longer names than labels can have.
bool uses_properties(const settings_change& change) {
  const auto& erased = change.labels_erased;
  return !change.values.properties.empty() || erased.size() > limits::labels_max ||
         std::ranges::any_of(erased, [](const auto& name) { return name.size() > limits::label_name_bytes_max; });
}

/// Whether a day field has `?`, `L` or `#`. A leader of 0.3.0 could store such an expression, but not run it.
bool has_relative_days(std::string_view cron) {
  constexpr std::string_view blanks = " \t\r\n";
  for (int field = 0; field < 5; ++field) {
    cron.remove_prefix(std::min(cron.find_first_not_of(blanks), cron.size()));
    const auto word = cron.substr(0, cron.find_first_of(blanks));
    if ((field == 2 || field == 4) && word.find_first_of("?Ll#") != std::string_view::npos) return true;
    cron.remove_prefix(word.size());
  }
  return false;
}

} // namespace

std::uint16_t version_needed(const settings_change& change) {
  std::uint16_t version = version_if(uses_properties(change), version_properties);
  const setting_bits used = (change.named & (bit_of(setting::partitions) - 1)) | later_settings_in(change.values.rules);
  for (const auto& row : setting_rows)
    if (row.number && (used & bit_of(*row.number)) != 0) version = std::max(version, row.version);
  return version;
}

std::uint16_t version_of(const insert& command) {
  std::uint16_t version = std::max({version_if(command.copies > 0, version_subscriptions),
                                    version_for(command.fallback), version_if(command.skips_copies, version_imports)});
  if (command.only_replays) version = std::max(version, version_0_4);
  if (command.waits_for_claim) version = std::max(version, version_jobs);
  if (command.audience) version = std::max(version, version_topics);
  if (command.audience && command.audience->read_during_request) version = std::max(version, version_0_5);
  if (command.copies > subscriptions_per_queue_max ||
      (command.audience && command.audience->subscriptions.size() > subscriptions_per_queue_max))
    version = std::max(version, version_0_5);
  if (command.scheduled)
    version = std::max(version, command.scheduled->is_manual() ? version_job_progress : version_schedules);
  for (const auto& item : command.items) {
    if (item.default_ttl || !item.deduplication_id.empty()) version = std::max(version, version_0_5);
    if (item.last_error) version = std::max(version, version_for(*item.last_error));
    if (item.due || item.hide > std::chrono::seconds(limits::hide_s_max))
      version = std::max(version, version_long_delays);
    version = std::max({version, version_if(item.once != once_in::always, version_groups), version_for(item.attributes),
                        version_if(item.origin.has_value(), version_imports)});
  }
  return version;
}

std::uint16_t version_of(const arrive& command) {
  std::uint16_t version = version_first;
  for (const auto& item : command.items) {
    version = std::max(
        {version, version_for(item.what.attributes), version_if(item.delayed_until != no_instant, version_backups)});
    if (item.is_copy || item.route.revision != 0) version = std::max(version, version_arrivals);
    if (item.what.due_date != no_instant) version = std::max(version, version_0_4);
    if (item.what.redriven.count != 0) version = std::max(version, version_0_5);
    if (item.naming != dead_letter_name::none) version = std::max(version, version_0_7);
    if (item.what.last_error) version = std::max(version, version_for(*item.what.last_error));
  }
  return version;
}

std::uint16_t version_of(const hold_arrivals&) { return version_backups; }

std::uint16_t version_of(const configure& command) {
  if (command.copied && command.copied->spreads != 0) return version_0_4;
  const bool has_layout =
      command.copied || command.erases_layout || command.others_blank || !command.new_shards.empty();
  return std::max(version_needed(command.to), version_if(has_layout, version_partitions));
}
std::uint16_t version_of(const take& command) {
  if (!command.worker.empty()) return version_0_9;
  if (command.returns_nothing) return version_0_6;
  if (command.batching != group_batching::by_place || command.outlives_ttl) return version_job_progress;
  const bool names = command.named || command.grace != duration{0};
  return std::max({version_if(command.attempt, version_groups), version_if(names, version_named_claims),
                   version_for(command.fallback)});
}
std::uint16_t version_of(const renew&) { return version_named_claims; }
std::uint16_t version_of(const subscribe& command) {
  if (command.options && command.options->needs_topic()) return version_topics;
  const bool has_controls = (command.options && command.options->controls != delivery_controls{}) ||
                            !command.attempts.empty() || command.rate || command.rate_period_s || command.retries ||
                            command.resealed_previous_secret;
  return has_controls ? version_webhook_controls : version_subscriptions;
}
std::uint16_t version_of(const redrive& command) {
  const auto is_stamped = [](const std::string& id) { return !chosen_id(id).stamp.empty(); };
  if (std::ranges::any_of(command.ids, is_stamped)) return version_0_6;
  return version_if(command.plan.has_value(), version_task_parts);
}
std::uint16_t version_of(const redrive_step& command) {
  return version_if(command.report.has_value(), version_task_parts);
}
std::uint16_t version_of(const list_subscriptions&) { return version_subscriptions; }
std::uint16_t version_of(const change_schedule& command) {
  return command.sets_hold || has_relative_days(command.timing.cron) ? version_0_4 : version_schedules;
}
std::uint16_t version_of(const list_schedules&) { return version_schedules; }
std::uint16_t version_of(const get_claim&) { return version_named_claims; }
std::uint16_t version_of(const get_jobs&) { return version_0_6; }
std::uint16_t version_of(const list_endings&) { return version_0_7; }
std::uint16_t version_of(const list_messages& read) {
  return version_if(read.filter != message_filter{}, version_list_filters);
}
std::uint16_t version_of(const change& command) {
  if (command.runs_now) return version_0_9;
  return std::max(version_if(command.due.has_value(), version_long_delays), version_for(command.targets));
}
std::uint16_t version_of(const retry_jobs& command) {
  return command.group.empty() ? version_job_progress : version_0_7;
}
std::uint16_t version_of(const erase_job&) { return version_0_7; }
std::uint16_t version_of(const settle& command) {
  if (has_running_time(command.targets)) return version_0_9;
  if (std::ranges::any_of(command.targets, &settle_target::has_diagnostics)) return version_0_8;
  if (command.has_results()) return version_0_6;
  const auto has_receipt = [](const settle_target& one) { return one.guard.receipt.has_value(); };
  return std::ranges::all_of(command.targets, has_receipt) ? version_jobs : version_job_progress;
}
std::uint16_t version_of(const remove& command) {
  return std::max(version_if(command.is_purge, version_0_5), version_for(command.targets));
}
std::uint16_t version_of(const purge& command) {
  return command.overflow ? version_whole_queue_limits : version_if(command.forget_ids, version_groups);
}

std::uint16_t version_needed(const action& command) {
  return std::visit([]<class Command>(const Command& one) { return traits<Command>.version(one); }, command);
}

std::uint16_t version_needed(const command& whole) {
  // Before that version every queue has one partition, so `any_revision` can be dropped.
  const bool has_revision = whole.revision != 0 && whole.revision != any_revision;
  return std::max(version_needed(whole.what), version_if(has_revision, version_partitions));
}

error upgrade_required(std::uint16_t version) {
  return {errc::unavailable,
          "This request needs version " + std::to_string(version) +
              " of the queue machine, which is not enabled yet. Upgrade all nodes, run burrow upgrade finalize, then "
              "retry.",
          error_cause::upgrade_pending};
}

} // namespace burrow::queue
