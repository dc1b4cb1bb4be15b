#include "node/cli/names/reference_check.hpp"

#include "node/base/text.hpp"
#include "node/cli/names/names.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

namespace burrow {

bool is_polled_queue(optional_reads& reads, const named_queue& target) {
  const auto stats = reads.get("the queue's counters", target.path() + "/~stats", "visible").value;
  return stats.is_object() && (count_in(stats, "waiters") > 0 || stats.value("polled", false));
}

reference_check::reference_check(cli_client& client, const std::string& account)
    : reads_(client)
    , account_(account)
    , catalog_(account) {}

resolution reference_check::resolve(const reference& wanted) {
  const auto name = referenced_name(wanted.written);
  if (!name) return catalog_.resolve(wanted);
  const named_queue target{account_, *name};
  look_up_name(reads_, target, catalog_);
  auto resolved = catalog_.resolve(wanted);
  // A list shows neither the workers of an empty queue nor subscriptions.
  if (resolved.is_unknown && is_polled_queue(reads_, target)) {
    catalog_.add(target.name, {});
  } else if (resolved.name != target.name && catalog_.contains(target.name)) {
    const auto own = reads_.get("the queue's subscriptions", target.path() + "/~subscriptions", json_array);
    catalog_.add(target.name, {.is_source = !own.value.empty() || !own.reason.empty()});
  }
  resolved = catalog_.resolve(wanted);
  // A file declares which of the two it means, but a command does not.
  const named_queue topic{account_, target.name + sns_topic_suffix()};
  const bool may_mean_topic = wanted.role == reference_role::source || wanted.role == reference_role::queue;
  if (may_mean_topic && resolved.name == wanted.written && resolved.warning.empty() && catalog_.contains(topic.name))
    resolved.warning = fmt::format("{} means a queue here; for the SNS topic, write {}", target.shown(), topic.shown());
  return resolved;
}

void print_resolution(const cli_context& context, const resolution& resolved, std::string_view prefix) {
  constexpr std::size_t line_bytes_max = 1500;
  if (!resolved.note.empty() && !context.quiet)
    fmt::print(stderr, "note: {}{}\n", prefix, one_line(resolved.note, line_bytes_max));
  if (!resolved.warning.empty())
    fmt::print(stderr, "warning: {}{}\n", prefix, one_line(resolved.warning, line_bytes_max));
}

std::string queue_in_flag(std::string_view flag, const std::string& written) {
  return or_fail(referenced_name(written), exit_usage,
                 fmt::format("--{} must name a queue of the same account, without ACCOUNT/. ", flag));
}

resolution resolve_dead_letter_queue(cli_client& client, const std::string& account, cli_json& settings) {
  if (!settings.contains("dead_letter") || !settings.at("dead_letter").contains("queue")) return {};
  auto& written = settings.at("dead_letter").at("queue");
  if (!written.is_string()) return {};
  auto resolved = reference_check(client, account).resolve({reference_role::dead_letter, written.get<std::string>()});
  written = resolved.name;
  return resolved;
}

cli_context with_new_source(cli_context context, reference_check& check) {
  const auto source = check.resolve({reference_role::source, context.target.name});
  print_resolution(context, source);
  context.target.name = source.name;
  return context;
}

cli_context with_existing_source(cli_context context, const char* list, retry_policy retries) {
  if (context.target.name.empty() || is_sns_topic(context.target.name)) return context;
  cli_client client(context);
  client.retry(retries);
  // The list of queues needs every shard, and a command on a queue's own items must work while another one is down.
  const auto own = client.send("GET", context.target.path() + list, {.expected = {403}});
  const bool is_readable = own.status != 403;
  if (is_readable && !json_of(own, json_array).empty()) return context;
  client.retry(retry_policy::none);
  const auto source =
      reference_check(client, context.target.account).resolve({reference_role::source, context.target.name});
  if (!source.is_unknown && is_readable) print_resolution(context, source);
  context.target.name = source.name;
  return context;
}

} // namespace burrow
