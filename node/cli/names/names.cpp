#include "node/cli/names/names.hpp"

#include "node/base/text.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

optional_read queues_with_prefix(optional_reads& reads, const std::string& account, const std::string& prefix,
                                 std::size_t limit) {
  const auto list =
      fmt::format("/v1.0/{}?include_empty=true&detail=full&on_empty=200&limit={}", url_segment(account), limit);
  return reads.get("the account's queues", with_query(list, {{"prefix", prefix}}), json_array);
}

bool is_twin_queue(optional_reads& reads, const named_queue& target) {
  const named_queue topic{target.account, target.name + sns_topic_suffix()};
  const auto stats = reads.get("whether an SNS topic has this name", topic.path() + "/~stats", "visible").value;
  if (!stats.contains("topic")) return false;
  const auto first = queues_with_prefix(reads, target.account, target.name, 1).value;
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

void warn_of_twin_queue(const cli_context& context, cli_client& client) {
  if (is_sns_topic(context.target.name)) return;
  // The topic would be on another shard, whose outage must not hold up the command.
  constexpr double lookup_timeout_s = 2;
  client.retry(cli_client::retries::none);
  client.set_timeout(std::min(context.timeout_s, lookup_timeout_s));
  if (optional_reads reads(client); is_twin_queue(reads, context.target))
    fmt::print(stderr,
               "warning: {0} is a queue, and the subscribers of the SNS topic with that name get nothing from it; to "
               "publish, write {0}{1}\n",
               context.target.shown(), sns_topic_suffix());
}

} // namespace burrow
