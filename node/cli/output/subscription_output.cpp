#include "node/cli/output/subscription_output.hpp"

#include "cluster/queue/types/moves.hpp"
#include "node/base/files/private_file.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace burrow {
namespace {

std::string subscription_source(const cli_json& subscription) {
  return text_of(subscription, "account") + '/' + text_of(subscription, "source");
}

/// The receiver's status, or the reason why there was none.
std::string last_attempt_result(const cli_json& subscription) {
  const auto& attempt = subscription.at("last_attempt");
  if (!attempt.is_object()) return "-";
  return attempt.at("status").is_number() ? number_of(attempt, "status") : text_of(attempt, "error");
}

std::string receiver_as_written(const cli_json& subscription, const char* field) {
  return subscription.value(std::string{field} + "_arn", text_of(subscription, field));
}

void print_subscription_line(const char* name, const std::string& value) {
  fmt::print("{:16}{}\n", name, one_line(value, 2048));
}

void print_subscription_controls(const cli_json& subscription) {
  const auto line = print_subscription_line;
  line("copies",
       subscription.value("copy_arrivals", false)
           ? "every message that enters the source"
           : "messages that clients send; not dead letters, redriven messages or copies (see --copy-arrivals)");
  if (const auto filter = subscription.value("filter", cli_json()); filter.is_object())
    line("filter", fmt::format("{} on the {}", filter.dump(), text_of(subscription, "filter_scope")));
  if (subscription.contains("envelope"))
    line("SNS delivery", subscription.at("envelope") == true ? "in an envelope" : "raw");
  if (subscription.at("url").is_null() && subscription.at("dead_letter").is_string())
    line("dead letters",
         "move to " + receiver_as_written(subscription, "dead_letter") + " while the target does not exist");
  if (const auto limit = count_in(subscription, "max_backlog"); limit > 0)
    line("max backlog", human_count(limit, "message"));
  if (count_in(subscription, "rate") > 0)
    line("rate", fmt::format("{} per {} s", number_of(subscription, "rate"), number_of(subscription, "rate_period")));
  if (count_in(subscription, "concurrency") == 0) return;
  line("requests", fmt::format("{} at a time, with a timeout of {} s", number_of(subscription, "concurrency"),
                               number_of(subscription, "timeout")));
  line("order", subscription.at("ordered") == true ? "each group in order" : "none");
  if (subscription.at("send_attributes") == true) line("attributes", "sent as headers");
}

void print_recent_attempts(const cli_json& subscription) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& attempt : subscription.value("recent_attempts", cli_json::array()))
    rows.push_back({text_of(attempt, "time"), text_of(attempt, "webhook_id"), number_of(attempt, "attempt"),
                    number_of(attempt, "duration_ms") + " ms", attempt_result(attempt)});
  if (!rows.empty())
    fmt::print("\n{}", table_text({"TIME", "WEBHOOK-ID", "ATTEMPT", "DURATION", "RESULT"}, rows, true));
}

void print_subscription(const cli_json& subscription) {
  const auto line = print_subscription_line;
  const auto& backlog = subscription.at("backlog");
  line("id", text_of(subscription, "id"));
  line("source", subscription_source(subscription));
  line("target", subscription_target(subscription));
  line("state", subscription_state(subscription));
  if (subscription.value("failing_since", cli_json()).is_string())
    line("failing since", text_of(subscription, "failing_since"));
  line("backlog",
       fmt::format("{} waiting, {} delayed, {} being sent or retried", human_count(count_in(backlog, "visible")),
                   human_count(count_in(backlog, "delayed")), human_count(count_in(backlog, "claimed"))));
  if (const auto& attempt = subscription.at("last_attempt"); attempt.is_object()) {
    const bool has_remark = attempt.at("status").is_number() && attempt.at("error").is_string();
    const std::string remark = has_remark ? "; " + text_of(attempt, "error") : "";
    line("last attempt", fmt::format("{}: {}{}", text_of(attempt, "time"), last_attempt_result(subscription), remark));
  }
  if (subscription.at("url").is_string()) {
    std::string target;
    if (subscription.at("dead_letter").is_string())
      target = receiver_as_written(subscription, "dead_letter");
    else if (text_of(subscription, "format") == "raw" && count_in(subscription, "max_backlog") == 0)
      target = queue::default_dead_letter_queue(text_of(subscription, "source"));
    line("on failure", fmt::format("{} after {}", target.empty() ? "drop" : "move to " + target,
                                   human_count(count_in(subscription, "max_attempts"), "attempt")));
    std::vector<std::string> names; // the values are often credentials
    for (const auto& header : subscription.at("headers").items()) names.push_back(header.key());
    if (!names.empty()) line("headers", fmt::format("{}", fmt::join(names, ", ")));
    line("format", text_of(subscription, "format"));
  }
  print_subscription_controls(subscription);
  line("delivery queue", text_of(subscription, "account") + '/' + text_of(subscription, "delivery_queue"));
  line("created", text_of(subscription, "created"));
  if (subscription.at("expires").is_string()) line("expires", text_of(subscription, "expires"));
  if (subscription.at("previous_secret_expires").is_string())
    line("old secret", "signs until " + text_of(subscription, "previous_secret_expires"));
}

} // namespace

const char* subscription_state(const cli_json& subscription) {
  if (subscription.at("paused") == true) return "paused";
  if (!subscription.value("confirmed", true)) return "unconfirmed";
  const auto& attempt = subscription.at("last_attempt");
  return attempt.is_object() && count_in(attempt, "status") / 100 != 2 ? "failing" : "active";
}

std::string subscription_target(const cli_json& subscription) {
  if (subscription.at("url").is_string()) return text_of(subscription, "url");
  return "queue " + receiver_as_written(subscription, "queue");
}

std::string attempt_result(const cli_json& attempt) {
  std::string text = attempt.at("status").is_number() ? "status " + number_of(attempt, "status") : "";
  if (attempt.at("error").is_string()) text += (text.empty() ? "" : ", ") + text_of(attempt, "error");
  return one_line(text, 250);
}

std::uint64_t backlog_size(const cli_json& subscription) { return message_count(subscription.at("backlog")); }

void print_subscription_reply(const cli_context& context, const cli_json& fields) {
  auto subscription = cli_json::object({{"account", context.target.account}});
  subscription.update(fields);
  const bool saves_secret = subscription.contains("secret") && context.has("out");
  if (saves_secret) {
    if (const auto written = write_private_file(context.option("out"), text_of(subscription, "secret") + '\n');
        !written)
      throw cli_failure(exit_failed,
                        "{}; the new secret of subscription {} is lost. Rotate it, and update "
                        "the receiver at once: its current secret then stops signing",
                        written.error().context, text_of(subscription, "id"));
    subscription.erase("secret");
  }
  if (print_json_list(context, subscription)) return;
  print_subscription(subscription);
  if (saves_secret) fmt::print("secret          in {}\n", context.option("out"));
  if (subscription.contains("secret"))
    fmt::print("secret          {}   (shown only once)\n", text_of(subscription, "secret"));
}

void print_subscription_history(const cli_json& subscription, const optional_read& backlog_stats) {
  if (!backlog_stats.reason.empty()) print_subscription_line("discarded", "unknown: " + backlog_stats.reason);
  const auto counts =
      backlog_stats.value.contains("discarded") ? backlog_stats.value.at("discarded") : cli_json::object();
  std::vector<std::string> parts;
  for (const auto& count : counts.items())
    if (count.value() != 0) parts.push_back(fmt::format("{} {}", count.value().dump(), count.key()));
  if (!parts.empty()) fmt::print("discarded       {}\n", fmt::join(parts, ", "));
  print_recent_attempts(subscription);
}

void print_subscription_list(const cli_context& context, const std::vector<cli_json>& subscriptions) {
  if (print_json_list(context, cli_json(subscriptions))) return;
  std::vector<std::vector<std::string>> rows;
  for (const auto& one : subscriptions)
    rows.push_back({one_line(subscription_source(one), 60), text_of(one, "id"), subscription_state(one),
                    human_count(backlog_size(one)), one_line(last_attempt_result(one), 30),
                    one_line(subscription_target(one), 80)});
  print_table(context, {"SOURCE", "ID", "STATE", "BACKLOG", "LAST STATUS", "TARGET"}, rows, "no subscriptions");
}

} // namespace burrow
