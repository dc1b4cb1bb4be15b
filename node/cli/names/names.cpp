#include "node/cli/names/names.hpp"

#include "cluster/base/name_patterns.hpp"
#include "node/base/text.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace burrow {
namespace {

std::string queue_list_target(const std::string& account, const std::string& prefix, std::size_t limit) {
  const auto list =
      fmt::format("/v1.0/{}?include_empty=true&detail=full&on_empty=200&limit={}", url_segment(account), limit);
  return with_query(list, {{"prefix", prefix}});
}

optional_read queues_with_prefix(optional_reads& reads, const std::string& account, const std::string& prefix,
                                 std::size_t limit) {
  return reads.get("the account's queues", queue_list_target(account, prefix, limit), json_array);
}

/// Null if the node, or a proxy before it, does not serve the request.
cli_json read_if_served(cli_client& client, const std::string& target, json_shape shape) {
  const auto reply = client.send("GET", target, {.expected = {400, 401, 403, 404}});
  return reply.status == 200 ? json_of(reply, shape) : cli_json();
}

/// Trying the read instead would count as a refusal, in the metrics and the audit log.
bool is_known_readable(cli_client& client, const named_queue& target) {
  if (!client.connection().has_credential()) return true;
  const auto caller = read_if_served(client, "/admin/v1/endpoints", "urls");
  if (!caller.contains("readable_queues")) return false;
  if (caller.at("account").is_string() && text_of(caller, "account") != target.account) return false;
  const auto patterns = caller.at("readable_queues").get<std::vector<std::string>>();
  return !patterns.empty() && matches_patterns(patterns, target.name);
}

bool is_twin_queue(cli_client& client, const named_queue& target) {
  const named_queue topic{target.account, target.name + sns_topic_suffix()};
  if (!is_known_readable(client, topic)) return false;
  if (!read_if_served(client, topic.path() + "/~stats", "visible").contains("topic")) return false;
  const auto first = read_if_served(client, queue_list_target(target.account, target.name, 1), json_array);
  if (!first.is_array()) return false;
  return first.empty() || text_of(first.front(), "id") != target.name || !first.front().value("has_settings", false);
}

} // namespace

bool is_sns_topic(std::string_view stored_name) { return stored_name.ends_with(sns_topic_suffix()); }

std::string own_topic_name(const std::string& stored_name) {
  return stored_name.substr(0, stored_name.size() - (is_sns_topic(stored_name) ? sns_topic_suffix().size() : 0));
}

std::string short_target(const cli_json& subscription) {
  if (!subscription.at("url").is_string()) return text_of(subscription, "queue");
  const auto url = text_of(subscription, "url");
  const auto rest = url.substr(url.find("//") + 2);
  return "webhook " + rest.substr(0, rest.find_first_of("/?#"));
}

bool is_unknown_queue(optional_reads& reads, const named_queue& target) {
  const auto first = queues_with_prefix(reads, target.account, target.name, 1).value;
  return first.is_array() && (first.empty() || text_of(first.front(), "id") != target.name);
}

void look_up_name(optional_reads& reads, const named_queue& target, name_catalog& catalog) {
  while (const auto lookup = catalog.next_lookup(target.name)) {
    const auto page = queues_with_prefix(reads, target.account, lookup->prefix, lookup->limit);
    if (!page.reason.empty()) return catalog.fail_lookups(page.reason);
    for (const auto& item : page.value)
      catalog.add(text_of(item, "id"), {.is_topic = item.value("topic", false),
                                        .is_declared = item.value("has_settings", false),
                                        .is_source = count_in(item, "schedules") > 0});
    catalog.finish_lookup(*lookup, page.value.size() == lookup->limit);
  }
}

std::string unknown_name_text(optional_reads& reads, const named_queue& target, std::string_view kind) {
  name_catalog catalog(target.account);
  look_up_name(reads, target, catalog);
  return one_line(catalog.unknown_text(target.name, kind == "topic"), 1500);
}

bool note_unknown_queue(const cli_context& context, optional_reads& reads) {
  const auto& target = context.target;
  if (context.quiet || !is_unknown_queue(reads, target)) return false;
  // A queue without settings is not listed while it is empty, although it may be in use.
  const auto stats = reads.get("the queue's counters", target.path() + "/~stats", "visible").value;
  if (stats.is_null() || count_in(stats, "waiters") > 0) return false;
  for (const auto& rate : stats.value("per_second", cli_json::object()))
    if (rate.get<double>() > 0) return false;
  fmt::print(stderr, "note: {}\n", unknown_name_text(reads, target, "queue"));
  return true;
}

void note_unknown_account(const cli_context& context, optional_reads& reads) {
  if (context.quiet) return;
  const auto first = queues_with_prefix(reads, context.target.account, "", 1).value;
  if (first.is_array() && first.empty())
    fmt::print(stderr, "note: no queue is known in the account {0}; to name a queue, write ACCOUNT/{0}\n",
               one_line(context.target.account, 255));
}

void warn_of_twin_queue(const cli_context& context, cli_client& client) {
  if (is_sns_topic(context.target.name) || !client.has_spare_requests()) return;
  // The topic would be on another shard, whose outage must neither hold up the command nor make it warn.
  constexpr double lookup_min_s = 0.3; // for a distant or busy node
  const std::chrono::duration<double> timeout(
      std::min(context.timeout_s, std::max(context.timeout_s / 100, lookup_min_s)));
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  client.retry(retry_policy::none);
  client.set_timeout(timeout.count());
  try {
    if (!is_twin_queue(client, context.target)) return;
    fmt::print(stderr,
               "warning: {0} is a queue, and the subscribers of the SNS topic with that name get nothing from it; to "
               "publish, write {0}{1}\n",
               context.target.shown(), sns_topic_suffix());
  } catch (const cli_failure& failure) {
    if (std::chrono::steady_clock::now() < deadline)
      fmt::print(stderr, "warning: cannot read whether an SNS topic has this name: {}\n", failure.what());
  }
}

} // namespace burrow
