#include "node/cli/commands/definitions/owner_scope.hpp"

#include "cluster/queue/types/subscription.hpp"
#include "node/base/text.hpp"

#include <algorithm>
#include <set>

namespace burrow {
namespace {

/// What the native API shows in place of a name outside the key's patterns.
constexpr std::string_view hidden_name_marker = "~hidden";

/// The queues to which settings or a subscription send messages.
std::vector<std::string> receivers_named_in(const cli_json& item) {
  std::vector<std::string> names;
  for (const char* const field : {"queue", "dead_letter"}) {
    if (!item.contains(field)) continue;
    const auto& value = item.at(field);
    if (value.is_string()) names.push_back(value.get<std::string>());
    if (value.contains("queue")) names.push_back(text_of(value, "queue"));
  }
  return names;
}

bool names_hidden_queue(const cli_json& item) {
  if (std::ranges::count(receivers_named_in(item), hidden_name_marker) > 0) return true;
  // The ARNs of a RedriveAllowPolicy are stored in these.
  const auto attributes = item.value("labels", cli_json()).dump() + item.value("dialect_data", cli_json()).dump();
  return attributes.find(fmt::format(":{}", hidden_name_marker)) != std::string::npos;
}

} // namespace

account_listing read_own_account(cli_client& client, const std::string& account) {
  auto listing = read_account(client, account);
  std::set<std::string> known;
  for (const auto& subscription : listing.subscriptions)
    known.insert({text_of(subscription, "source"), text_of(subscription, "delivery_queue")});
  for (const auto& name : listing.queues) {
    const auto source = named_queue::split(name);
    if (!known.contains(source.name)) add_subscriptions_of(client, source, listing);
  }
  auto& unmanaged = listing.unmanaged;
  std::erase_if(listing.configured, [&](const std::string& name) { return unmanaged.contains(name); });
  std::erase_if(listing.scheduled, [&](const std::string& name) { return unmanaged.contains(account + '/' + name); });
  // No export has these.
  std::erase_if(unmanaged,
                [](const std::string& name) { return queue::is_reserved_for_delivery(named_queue::split(name).name); });
  return listing;
}

void check_own_account(const definitions& wanted, const std::string& account) {
  if ((wanted.tenants && !wanted.tenants->empty()) || (wanted.keys && !wanted.keys->empty()))
    throw cli_failure(exit_not_allowed, "only an operator can apply tenants and keys; remove those sections");
  for (const auto* const section : {&wanted.queues, &wanted.subscriptions, &wanted.schedules}) {
    if (!*section) continue;
    for (const auto& entry : **section)
      if (!entry.first.starts_with(account + '/'))
        throw cli_failure(exit_not_allowed, "{} is outside this key's account {}, so nothing was changed",
                          one_line(entry.first, 200), account);
  }
}

std::vector<std::string> omit_hidden_routes(definitions& current, const definitions& wanted) {
  std::vector<std::string> notes;
  const auto omit = [&](const char* kind, auto& existing, const auto& declared) {
    std::erase_if(existing, [&](const auto& entry) {
      if (!names_hidden_queue(entry.second)) return false;
      const auto reason =
          fmt::format("{} {} names a queue outside this key's patterns", kind, one_line(entry.first, 200));
      if (declared && declared->contains(entry.first))
        throw cli_failure(exit_not_allowed, "{}; remove it from the file, or use a key that covers both", reason);
      notes.push_back(reason + ", so it is left out");
      return true;
    });
  };
  for (const auto& entry : current.subscriptions.value())
    if (names_hidden_queue(entry.second)) current.shared_sources.insert(text_of(entry.second, "source"));
  // A registered queue does not record which queue sends to it.
  for (const auto& [name, values] : current.queues.value())
    if (names_hidden_queue(values) || values.value("labels", cli_json()).contains(registered_label))
      current.shared_sources.insert(name);
  omit("queue", current.queues.value(), wanted.queues);
  omit("subscription", current.subscriptions.value(), wanted.subscriptions);
  return notes;
}

void check_queue_rights(cli_client& client, const apply_plan& plan) {
  std::set<std::string> names;
  for (const auto& step : plan.steps) {
    if (step.action == "delete") continue; // read_own_account() has needed the same right
    const auto& source = step.kind == "queue" ? step.name : step.source;
    names.insert(source);
    for (const auto& receiver : receivers_named_in(step.body))
      names.insert(named_queue::split(source).account + '/' + receiver);
  }
  // Listing a queue's subscriptions needs the same role and patterns as changing the queue.
  for (const auto& name : names) {
    const auto target = named_queue::split(name);
    if (const auto reply = client.send("GET", target.path() + "/~subscriptions", {.expected = {403}});
        reply.status == 403)
      throw failure_of(reply).followed_by(
          fmt::format("this key cannot manage {}, so nothing was changed", target.shown()));
  }
}

} // namespace burrow
