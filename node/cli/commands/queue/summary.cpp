#include "node/cli/commands/queue/summary.hpp"

#include "cluster/queue/types/settings.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/queue/failures.hpp"
#include "node/cli/output/subscription_output.hpp"
#include "node/cli/client/partitions.hpp"
#include "node/cli/commands/queue/lifecycle.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

using summary_lines = std::vector<std::string>;

std::string duration_in(const cli_json& from, const char* key) {
  const auto seconds = count_in(from, key);
  if (seconds > 0 && seconds % 86'400 == 0) return human_count(seconds / 86'400, "day");
  return human_time(static_cast<double>(seconds));
}

bool pauses(const cli_json& rules, const char* direction) {
  return rules.value("paused", cli_json::object()).value(direction, false);
}

std::string state_summary(const cli_json& stats, const cli_json& rules) {
  summary_lines parts;
  if (pauses(rules, "insert")) parts.emplace_back("inserts paused");
  if (pauses(rules, "take")) parts.emplace_back("takes paused");
  if (parts.empty() && !rules.empty()) parts.emplace_back("active");
  if (const auto waiting = count_in(stats, "waiters"); waiting > 0)
    parts.push_back(human_count(waiting, "worker") + " waiting");
  if (stats.contains("rate_due")) parts.push_back("at its rate limit until " + text_of(stats, "rate_due"));
  if (const auto count = count_in(stats, "partitions"); count > 1) parts.push_back(human_count(count, "partition"));
  parts.push_back("leader in zone " + text_of(stats, "leader_zone"));
  return fmt::format("{}", fmt::join(parts, ", "));
}

void add_waiting_groups(const cli_json& stats, const std::string& reason, summary_lines& lines) {
  const auto groups = stats.find(reason + "_groups");
  if (groups == stats.end()) return;
  const auto count = count_in(*groups, "count");
  lines.push_back(
      fmt::format("{} {}, the first until {}", human_count(count, "group"), reason, text_of(*groups, "first_until")));
  const auto named = groups->value("first", cli_json::array()); // only of held groups
  if (named.empty()) return;
  for (const auto& one : named)
    lines.push_back(fmt::format("  {} until {}", text_of(one, "group"), text_of(one, "until")));
  if (count > named.size()) {
    lines.push_back(fmt::format("  and {} more", human_count(count - named.size())));
    if (const auto last = groups->find("last"); last != groups->end())
      lines.push_back(
          fmt::format("  the last to end is {}, until {}", text_of(*last, "group"), text_of(*last, "until")));
  }
  lines.emplace_back("  to end one hold, use burrow queue retry with --group");
}

summary_lines backlog_summary(const cli_json& stats, const cli_json& rules) {
  const auto count = [&](const char* key) { return human_count(count_in(stats, key)); };
  summary_lines lines{fmt::format("{} visible, {} claimed, {} delayed; {}", count("visible"), count("claimed"),
                                  count("delayed"), human_size(count_in(stats, "bytes")))};
  const auto parts = stats.value("parts", cli_json::object());
  if (count_in(parts, "waiting") > 0)
    lines.push_back(human_count(count_in(parts, "waiting"), "delayed job") + " waiting for parts");
  if (count_in(parts, "tallies") > 0)
    lines.push_back(fmt::format("keeps the states and results of the parts of {}; {}",
                                human_count(count_in(parts, "tallies"), "job"), human_size(count_in(parts, "bytes"))));
  if (count_in(stats, "visible") > 0)
    lines.push_back("the oldest visible message has waited " + duration_in(stats, "oldest_visible_age"));
  if (count_in(stats, "oldest_ttl") > 0)
    lines.push_back("the oldest message expires in " + duration_in(stats, "oldest_ttl"));
  const bool groups_wait = stats.contains("held_groups") || stats.contains("limited_groups") ||
                           count_in(rules, "group_rate") > 0 || text_of(rules, "groups") == "fair";
  if (count_in(stats, "blocked") > 0)
    lines.push_back(count("blocked") +
                    (groups_wait ? " blocked by their group" : " blocked by earlier messages of their group"));
  for (const char* const reason : {"held", "limited"}) add_waiting_groups(stats, reason, lines);
  if (count_in(stats, "moving") > 0) lines.push_back(count("moving") + " moving to another queue");
  return lines;
}

/// Empty if nothing has happened in the last minute.
std::string rate_summary(const cli_json& stats) {
  const std::pair<const char*, const char*> events[] = {{"insert", stats.contains("topic") ? "published" : "sent"},
                                                        {"claim", "claimed"},
                                                        {"delete", "deleted"},
                                                        {"fail", "failed"},
                                                        {"retry", "retried"},
                                                        {"reject", "rejected"},
                                                        {"expire", "expired"},
                                                        {"dead", "dead-lettered"}};
  const auto per_second = stats.value("per_second", cli_json::object());
  summary_lines parts;
  for (const auto& [key, word] : events)
    if (const double rate = per_second.value(key, 0.0); rate > 0)
      parts.push_back(fmt::format("{:.{}f}/s {}", rate, rate < 1 ? 2 : 1, word));
  return parts.empty() ? "" : fmt::format("{} (last minute)", fmt::join(parts, ", "));
}

summary_lines rule_summary(const optional_read& stored) {
  if (stored.value.is_null()) return {stored.is_forbidden ? "not readable with this key" : "unknown"};
  const auto& rules = stored.value;
  const auto has = [&](const char* key) { return count_in(rules, key) > 0; };
  summary_lines lines;
  if (!rules.value("topic", false))
    lines.push_back(has("default_ttl") ? "messages expire after " + duration_in(rules, "default_ttl")
                                       : "messages do not expire");
  if (has("default_hide")) lines.push_back("new messages are delayed by " + duration_in(rules, "default_hide"));
  if (text_of(rules, "groups") == "fifo") lines.emplace_back("each group is delivered in order");
  if (text_of(rules, "groups") == "fair") lines.emplace_back("groups take turns");
  if (text_of(rules, "order") == "lifo") lines.emplace_back("the newest message is delivered first");
  if (count_in(rules, "priorities") > 1) lines.push_back(number_of(rules, "priorities") + " priorities");
  const char* const overflow =
      text_of(rules, "overflow") == "reject" ? "inserts are refused" : "the oldest are dropped";
  if (has("max_messages"))
    lines.push_back(fmt::format("above {}, {}", human_count(count_in(rules, "max_messages"), "message"), overflow));
  if (has("max_bytes"))
    lines.push_back(fmt::format("above {}, {}", human_size(count_in(rules, "max_bytes")), overflow));
  if (has("rate"))
    lines.push_back(
        fmt::format("at most {} taken per {}", number_of(rules, "rate"), duration_in(rules, "rate_period")));
  if (has("group_rate"))
    lines.push_back(fmt::format("at most {} of each group taken per {}", number_of(rules, "group_rate"),
                                has("group_rate_period") ? duration_in(rules, "group_rate_period") : "second"));
  if (has("group_rate") && has("group_rate_burst"))
    lines.back() += fmt::format(", in bursts of up to {}", number_of(rules, "group_rate_burst"));
  if (rules.value("release_holds_group", false)) lines.emplace_back("a release with a delay holds its group");
  if (has("retry_delay"))
    lines.push_back(fmt::format("retries back off from {} to {}", duration_in(rules, "retry_delay"),
                                duration_in(rules, "retry_delay_max")));
  if (const auto rule = rules.value("dead_letter", cli_json()); rule.is_object())
    lines.push_back(fmt::format("dead letters go to {} after {}{}", text_of(rule, "queue"),
                                human_count(count_in(rule, "max_claims"), "claim"),
                                rule.value("expired", false) ? ", or when they expire" : ""));
  return lines;
}

/// Empty if the queue keeps no endings. `rules` is empty for a key that cannot read them.
summary_lines ending_summary(const cli_json& stats, const cli_json& rules) {
  const auto kept = stats.find("finished");
  if (kept == stats.end()) return {};
  summary_lines lines{fmt::format("{} kept, {}; they reach back to {}", human_count(count_in(*kept, "count"), "ending"),
                                  human_size(count_in(*kept, "bytes")), text_of(*kept, "kept_since"))};
  if (count_in(rules, "keep_finished") == 0) return lines;
  const auto bytes_max = rules.value("keep_finished_bytes", queue::keep_finished_bytes_default);
  lines.push_back("each is kept for " + duration_in(rules, "keep_finished"));
  if (bytes_max > 0) lines.back() += fmt::format("; above {}, the oldest are removed", human_size(bytes_max));
  return lines;
}

summary_lines discard_summary(const cli_json& stats) {
  constexpr std::pair<const char*, const char*> discards[] = {
      {"expired", "expired"},
      {"dropped", "dropped to make room"},
      {"given_up", "discarded after failed deliveries"},
      {"subscription_expired", "discarded with an expired subscription"},
      {"subscription_deleted", "discarded with a deleted subscription"}};
  summary_lines lines;
  for (const auto& [key, words] : discards)
    if (const auto count = count_in(stats.value("discarded", cli_json::object()), key); count > 0)
      lines.push_back(fmt::format("{} {}", human_count(count, "message"), words));
  if (!lines.empty())
    lines.back() += fmt::format("; the last discard was {} ago", duration_in(stats, "last_discard_age"));
  return lines;
}

void add_if_unknown(const optional_read& read, summary_lines& lines) {
  if (!read.reason.empty()) lines.push_back("unknown: " + read.reason);
}

/// `detail` is the response of /admin/v1/queue.
summary_lines problem_summary(const optional_read& detail) {
  if (!detail.reason.empty()) return {"unknown: " + detail.reason};
  if (detail.value.is_null()) return {"unknown: the node does not report health on this port"};
  summary_lines lines;
  for (const auto& one : detail.value.at("problems")) {
    lines.push_back(fmt::format("{}: {}", text_of(one, "severity"), text_of(one, "cause")));
    lines.push_back("  " + text_of(one, "next_step"));
  }
  return lines;
}

bool reports_dead_letters(const cli_json& detail) {
  if (detail.is_null()) return false;
  const auto& problems = detail.at("problems");
  return std::any_of(problems.begin(), problems.end(),
                     [](const cli_json& one) { return text_of(one, "state") == "dead_letters"; });
}

/// The settings do not show these cases. `lines` starts with what they say about the ttl.
void add_ttl_exceptions(const cli_json& detail, const cli_json& rules, summary_lines& lines) {
  const auto ttl = count_in(rules, "default_ttl");
  if (ttl > 0 && reports_dead_letters(detail))
    lines.front() += ", but a dead letter can have a longer ttl from its source";
  if (rules.empty() || detail.is_null()) return;
  if (ttl == 0 && detail.contains("originals_ttl"))
    lines.front() = fmt::format("originals expire after {}, because the queue only feeds subscriptions: no client has "
                                "taken from it. To keep them, set default_ttl=0. Copies and dead letters stay",
                                duration_in(detail, "originals_ttl"));
  if (detail.contains("sqs_ttl") && count_in(detail, "sqs_ttl") != ttl)
    lines.insert(lines.begin() + 1, fmt::format("SQS messages expire after {}, because the queue has no default_ttl",
                                                duration_in(detail, "sqs_ttl")));
}

summary_lines address_summary(const cli_json& detail, const std::string& endpoint, const named_queue& target) {
  // A tenant is not told the address of the port that it has reached.
  auto addresses = cli_json::object({{"native", with_endpoint_host(endpoint, endpoint) + target.path()}});
  addresses.update(detail.at("addresses"));
  summary_lines lines;
  for (const auto& address : addresses.items())
    lines.push_back(
        fmt::format("{:7}{}", address.key(), with_endpoint_host(address.value().get<std::string>(), endpoint)));
  return lines;
}

std::string subscription_summary_table(const cli_json& subscriptions, bool heads) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& one : subscriptions) {
    const auto filter = one.value("filter", cli_json());
    rows.push_back({text_of(one, "id"), one_line(short_target(one), 60), subscription_state(one),
                    human_count(backlog_size(one)),
                    filter.is_object() ? one_line(text_of(one, "filter_scope") + ' ' + filter.dump(), 80) : "none"});
  }
  return table_text({"SUBSCRIPTION", "TARGET", "STATE", "BACKLOG", "FILTER"}, rows, heads);
}

void print_summary_group(std::string_view label, const summary_lines& lines) {
  for (const auto& line : lines) fmt::print("{:10}{}\n", std::exchange(label, ""), one_line(line, 600));
}

} // namespace

int print_queue_summary(const cli_context& context, cli_client& client, const named_queue& target,
                        const cli_json& stats) {
  optional_reads reads(client);
  const auto stored = reads.get("its settings", target.path() + "/~settings", "paused");
  const auto rules = stored.value.is_null() ? cli_json::object() : stored.value;
  const auto rates = rate_summary(stats);
  const auto discards = discard_summary(stats);
  const bool is_topic = stats.contains("topic");
  optional_reads hints(client); // the view is complete without them
  if (!is_topic && discards.empty() && note_unknown_queue(context, hints)) return reads.exit_code();
  const auto subscribed = reads.get("its subscriptions", target.path() + "/~subscriptions", json_array);
  const auto& subscriptions = subscribed.value;
  const auto detail = reads.get(
      "its health", with_query("/admin/v1/queue", {{"account", target.account}, {"queue", target.name}}), "problems");
  auto problems = problem_summary(detail);
  add_if_unknown(stored, problems);
  add_if_unknown(subscribed, problems);
  auto rule_lines = rule_summary(stored);
  add_ttl_exceptions(detail.value, rules, rule_lines);
  if (detail.value.contains("visibility_timeout"))
    rule_lines.push_back("the SQS visibility timeout is " + duration_in(detail.value, "visibility_timeout"));
  const auto schedules = reads.get("its schedules", target.path() + "/~schedules?detail=attributes", json_array);
  if (!rules.empty()) add_if_unknown(schedules, rule_lines);
  if (const auto count = schedules.value.size(); count > 0)
    rule_lines.push_back(
        fmt::format("{}; see burrow schedule list {}", human_count(count, "schedule"), target.shown()));

  std::string title = target.shown();
  if (is_topic && is_sns_topic(target.name))
    title = fmt::format("{} (SNS; other commands call it {})", own_topic_name(title), title);
  print_summary_group(is_topic ? "topic" : "queue", {title});
  print_summary_group("state", {state_summary(stats, rules)});
  if (is_topic) {
    const auto total = [&](const char* key) { return human_count(count_in(stats.at("topic"), key)); };
    print_summary_group("totals", {fmt::format("{} published; copies: {} filtered out, {} dropped", total("published"),
                                               total("filtered"), total("dropped"))});
  } else {
    print_summary_group("backlog", backlog_summary(stats, rules));
    print_summary_group("finished", ending_summary(stats, rules));
  }
  print_summary_group("rates", {rates.empty() ? std::string("no activity in the last minute") : rates});
  print_summary_group("rules", rule_lines);
  if (!detail.value.is_null())
    print_summary_group("addresses", address_summary(detail.value, client.connection().url(), target));
  print_summary_group("discards", discards);
  if (problems.empty()) problems.emplace_back("none");
  print_summary_group("problems", problems);
  const auto errors = message_count(stats) > 0 ? retry_error_lines(reads, target) : std::vector<std::string>{};
  print_summary_group("errors", errors);
  if (!subscriptions.empty()) fmt::print("\n{}", subscription_summary_table(subscriptions, context.heads));
  if (const auto table = partitions_table(stats, context.heads); !table.empty()) fmt::print("\n{}", table);
  if (!context.quiet) note_unkeyed_partitions(stats);
  return reads.exit_code();
}

} // namespace burrow
