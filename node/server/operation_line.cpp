#include "node/server/operation_line.hpp"

#include "cluster/identity/credential.hpp"
#include "cluster/queue/types/settings_table.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

/// `unset` if the change removes the value.
std::string setting_value_text(const queue::setting_row& row, const queue::settings& values) {
  using type = queue::setting_type;
  if (row.type == type::zone) return values.zone.value_or("unset");
  if (const auto& rule = values.rules.dead_letter; row.type == type::dead_letter && rule)
    return fmt::format("{},{}", rule->queue, rule->max_claims);
  std::optional<std::uint64_t> number;
  queue::each_rule([&](queue::setting which, auto field) {
    if (const auto& value = values.rules.*field; which == row.number && value)
      number = static_cast<std::uint64_t>(*value);
  });
  if (!number) return "unset";
  if (row.type == type::boolean) return *number != 0 ? "true" : "false";
  const bool is_choice = row.type == type::choice && *number < row.choices.size();
  return is_choice ? std::string(row.choices[*number]) : std::to_string(*number);
}

/// `default_ttl=60 labels`. Labels and properties are the client's own data, so their values are not logged.
std::string changes_text(const queue::settings_change& change) {
  std::string out;
  for (const auto& row : queue::setting_rows) {
    if (!row.number || row.type == queue::setting_type::labels || (change.named & bit_of(*row.number)) == 0) continue;
    out += fmt::format("{}={} ", row.name, setting_value_text(row, change.values));
  }
  if ((change.named & bit_of(queue::setting::labels)) != 0 || !change.values.labels.empty() ||
      !change.labels_erased.empty())
    out += "labels ";
  if (!change.values.properties.empty()) out += "properties ";
  if (!out.empty()) out.pop_back();
  return out;
}

void describe_configure(const queue::configure& change, audit_event& line) {
  using action = queue::configure_action;
  line.event = change.deletes_queue ? "queue-delete" : "queue-settings";
  if (change.deletes_queue) return;
  line.facts.emplace_back("action", change.action == action::merge     ? "merge"
                                    : change.action == action::replace ? "replace"
                                                                       : "reset");
  if (auto text = changes_text(change.to); !text.empty()) line.facts.emplace_back("changes", std::move(text));
}

/// The path and query of a URL often contain a token, so they are not logged.
std::string_view url_without_path(std::string_view url) {
  const auto slashes = url.find("://");
  return url.substr(0, url.find_first_of("/?#", slashes == std::string_view::npos ? 0 : slashes + 3));
}

void describe_subscribe(const queue::subscribe& command, const operation_result* outcome, audit_event& line) {
  using action = queue::subscribe_action;
  line.event = command.action == action::create   ? "subscription-create"
               : command.action != action::change ? "subscription-delete"
               : command.secret                   ? "subscription-rotate"
                                                  : "subscription-change";
  const auto* const reply = outcome != nullptr ? std::get_if<queue::subscription_reply>(&outcome->what) : nullptr;
  auto id = command.action == action::erase_all ? "all" : command.id;
  if (command.action == action::create && reply != nullptr && reply->item) id = reply->item->record.id;
  if (!id.empty()) line.facts.emplace_back("subscription", std::move(id));
  if (const auto& options = command.options) {
    if (!options->url.empty()) line.facts.emplace_back("url", url_without_path(options->url));
    if (!options->queue.empty()) line.facts.emplace_back("to", options->queue);
    if (!options->dead_letter.empty()) line.facts.emplace_back("dead_letter", options->dead_letter);
  }
  if (command.ttl) line.facts.emplace_back("ttl", std::to_string(*command.ttl / std::chrono::seconds{1}));
  if (command.paused) line.facts.emplace_back("paused", *command.paused ? "true" : "false");
  if (command.confirmed) line.facts.emplace_back("confirmed", *command.confirmed ? "true" : "false");
}

void describe_schedule(const queue::change_schedule& command, audit_event& line) {
  using action = queue::schedule_action;
  line.event = command.action == action::put     ? "schedule-set"
               : command.action == action::erase ? "schedule-delete"
                                                 : "schedule-change";
  line.facts.emplace_back("schedule", command.run.name);
  if (command.action != action::erase) line.facts.emplace_back("paused", command.paused ? "true" : "false");
}

void describe_operation(const operation& what, const operation_result* outcome, audit_event& line) {
  if (!what.queue.queue.empty()) line.facts.emplace_back("queue", what.queue.tenant + '/' + what.queue.queue);
  if (const auto* const change = std::get_if<queue::configure>(&what.what)) {
    describe_configure(*change, line);
  } else if (const auto* const redrive = std::get_if<queue::redrive>(&what.what)) {
    line.event = "queue-redrive";
    if (redrive->to) line.facts.emplace_back("to", *redrive->to);
  } else if (const auto* const cancel = std::get_if<queue::cancel_task>(&what.what)) {
    line.event = "task-cancel";
    line.facts.emplace_back("task", queue::text_of(cancel->task));
  } else if (const auto* const subscribe = std::get_if<queue::subscribe>(&what.what)) {
    describe_subscribe(*subscribe, outcome, line);
  } else if (const auto* const schedule = std::get_if<queue::change_schedule>(&what.what)) {
    describe_schedule(*schedule, line);
  } else if (const auto* const insert = std::get_if<queue::insert>(&what.what)) {
    line.event = "schedule-run";
    if (insert->scheduled) line.facts.emplace_back("schedule", insert->scheduled->name);
  } else if (const auto* const retry = std::get_if<queue::retry_jobs>(&what.what)) {
    line.event = "queue-retry";
    if (!retry->group.empty()) line.facts.emplace_back("group", retry->group);
  } else if (const auto* const erasure = std::get_if<queue::erase_job>(&what.what)) {
    line.event = "job-erase";
    line.facts.emplace_back("job", erasure->id);
  } else if (const auto* const queues = std::get_if<delete_queues>(&what.what)) {
    line.event = "account-purge";
    if (!queues->which.prefix.empty()) line.facts.emplace_back("prefix", queues->which.prefix);
  } else if (const auto* const accounts = std::get_if<delete_tenants>(&what.what)) {
    line.event = "all-accounts-purge";
    if (!accounts->which.prefix.empty()) line.facts.emplace_back("prefix", accounts->which.prefix);
  } else {
    line.event = "queue-purge";
  }
}

errc problem_of_result(const operation_result* outcome) {
  if (outcome == nullptr) return errc::unknown_outcome;
  if (const auto* const failure = outcome->failed()) return failure->code;
  if (const auto* const reply = std::get_if<queue::settings_reply>(&outcome->what)) return reply->problem;
  if (const auto* const reply = std::get_if<queue::task_reply>(&outcome->what)) return reply->problem;
  if (const auto* const reply = std::get_if<queue::take_reply>(&outcome->what)) return reply->problem;
  if (const auto* const reply = std::get_if<queue::insert_reply>(&outcome->what))
    return reply->items.empty() ? reply->problem : reply->items.front().problem;
  if (const auto* const reply = std::get_if<queue::done_reply>(&outcome->what)) return reply->problem;
  if (const auto* const reply = std::get_if<queue::subscription_reply>(&outcome->what)) return reply->problem;
  return errc::ok;
}

std::optional<std::uint64_t> messages_removed(const operation_result* outcome) {
  if (outcome == nullptr) return std::nullopt;
  if (const auto* const reply = std::get_if<queue::purge_reply>(&outcome->what)) return reply->count;
  if (const auto* const reply = std::get_if<queue::take_reply>(&outcome->what)) return reply->count;
  return std::nullopt;
}

std::string outcome_word(errc problem) {
  if (problem == errc::ok) return "done";
  if (problem == errc::unknown_outcome) return "unknown";
  const bool is_our_fault = problem == errc::unavailable || problem == errc::not_leader || problem == errc::busy ||
                            problem == errc::timed_out;
  return is_our_fault ? "failed" : "refused";
}

bool is_empty_step(const audited_operation& done) {
  if (const auto* const purge = std::get_if<queue::purge>(&done.what.what))
    return purge->unless_configured && messages_removed(done.outcome) == 0U;
  // Aodh creates the same subscription again with every alarm. After a lost race the gateway repeats the change.
  if (const auto* const subscribe = std::get_if<queue::subscribe>(&done.what.what))
    return problem_of_result(done.outcome) ==
           (subscribe->action == queue::subscribe_action::create ? errc::subscription_exists : errc::etag_mismatch);
  return std::holds_alternative<queue::configure>(done.what.what) &&
         problem_of_result(done.outcome) == errc::already_exists;
}

} // namespace

std::optional<audit_event> audit_line_of(const audited_operation& done) {
  if (is_empty_step(done)) return std::nullopt;
  const auto problem = problem_of_result(done.outcome);
  audit_event line{{},
                   audit_name(done.key != nullptr ? identity::shown_name(*done.key) : "", done.request.client),
                   outcome_word(problem),
                   done.request.request_id};
  describe_operation(done.what, done.outcome, line);
  if (const auto count = messages_removed(done.outcome)) line.facts.emplace_back("messages", std::to_string(*count));
  if (problem != errc::ok) line.facts.emplace_back("error", to_string(problem));
  if (!done.what.queue.tenant.empty()) line.facts.emplace_back("tenant", done.what.queue.tenant);
  if (done.key != nullptr) line.facts.emplace_back("role", to_string(done.key->role));
  return line;
}

} // namespace burrow
