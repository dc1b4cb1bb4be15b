#include "node/cli/client/cluster_reader.hpp"

#include "actors/gateway/api/names.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/managed_queues.hpp"

#include <set>

namespace burrow {
namespace {

std::vector<cli_json> subscriptions_with_account(const cli_json& subscriptions, const std::string& account) {
  std::vector<cli_json> out;
  for (const auto& subscription : subscriptions) {
    out.push_back(cli_json::object({{"account", account}}));
    out.back().update(subscription);
  }
  return out;
}

} // namespace

cli_json read_all(cli_client& client, const std::string& target, json_shape list) {
  auto all = cli_json::array();
  client.each_page(target, list, [&](const cli_json& page) {
    if (page.is_object() && !page.value("exact", true))
      throw cli_failure(exit_unreachable, "some shards did not respond; retry when burrow status shows no problem");
    if (page.is_object() && !page.value("complete", true))
      fmt::print(stderr, "warning: the metadata shard did not respond (see burrow doctor); showing this node's view\n");
    for (const auto& item : page.is_array() ? page : page.at(std::string(list))) all.push_back(item);
    return true;
  });
  return all;
}

std::vector<std::string> read_account_names(cli_client& client) {
  std::vector<std::string> names;
  for (const auto& item : read_all(client, "/admin/v1/usage?include_empty=true", "accounts"))
    names.push_back(text_of(item, "account"));
  return names;
}

void each_queue(cli_client& client, const std::string& account, const std::function<void(const cli_json&)>& visit) {
  const auto target = fmt::format("/v1.0/{}?include_empty=true&detail=full&on_empty=200", url_segment(account));
  client.each_page(target, json_array, [&](const cli_json& page) {
    for (const auto& item : page) visit(item);
    return true;
  });
}

account_listing read_account(cli_client& client, const std::string& account) {
  // A delivery queue is named SOURCE@ID and is listed even when it is empty, so only those sources need a request.
  // Other queues may have such a name too; the subscriptions say which ones are delivery queues.
  std::set<std::string> configured, possible_sources;
  account_listing out;
  each_queue(client, account, [&](const cli_json& item) {
    const auto id = text_of(item, "id");
    out.queues.push_back(account + '/' + id);
    if (item.at("has_settings") == true) configured.insert(id);
    if (count_in(item, "schedules") > 0) out.scheduled.push_back(id);
    if (queue::looks_like_delivery_queue(id)) possible_sources.insert(id.substr(0, id.rfind('@')));
  });
  for (const auto& source : possible_sources)
    if (name_problem(source).empty()) add_subscriptions_of(client, {account, source}, out);
  for (const auto& subscription : out.subscriptions) configured.erase(text_of(subscription, "delivery_queue"));
  for (const auto& queue : configured) out.configured.push_back(account + '/' + queue);
  return out;
}

void add_subscriptions_of(cli_client& client, const named_queue& source, account_listing& listing) {
  const auto reply = client.send("GET", source.path() + "/~subscriptions", {.expected = {403}});
  if (is_unmanaged(client, reply)) {
    listing.unmanaged.insert(source.account + '/' + source.name);
    return;
  }
  for (auto& subscription : subscriptions_with_account(json_of(reply, json_array), source.account))
    listing.subscriptions.push_back(std::move(subscription));
}

cli_json read_stats(cli_client& client, const named_queue& target) {
  return client.get(target.path() + "/~stats", "visible");
}

std::vector<cli_json> read_subscriptions(cli_client& client, const named_queue& source) {
  return subscriptions_with_account(client.get(source.path() + "/~subscriptions", json_array), source.account);
}

std::vector<cli_json> read_schedules(cli_client& client, const named_queue& target, bool with_messages) {
  const auto list = target.path() + "/~schedules?detail=" + (with_messages ? "full" : "attributes");
  std::vector<cli_json> out;
  for (const auto& item : read_all(client, list, json_array)) {
    out.push_back(cli_json::object({{"account", target.account}, {"queue", target.name}}));
    out.back().update(item);
  }
  return out;
}

} // namespace burrow
