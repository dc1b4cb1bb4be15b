#include "node/cli/client/erased_endings.hpp"
#include "node/cli/client/unstored_defaults.hpp"
#include "node/cli/commands/queue/lifecycle.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/managed_queues.hpp"
#include "node/cli/names/reference_check.hpp"
#include "node/cli/output/subscription_output.hpp"
#include "node/server/dialects.hpp"
#include "node/server/queue_addresses.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

/// Each takes one request.
constexpr std::size_t searched_rules_max = 2000;

// ---- addresses

/// By API. `obstacle` is set if SQS is on, but has no address for the queue.
cli_json queue_addresses(cli_client& client, const named_queue& target, bool is_topic, std::string& obstacle) {
  const auto node =
      optional_reads(client)
          .get("the node's addresses", "/admin/v1/endpoints?account=" + url_segment(target.account), "urls")
          .value;
  const auto urls = node.is_null() ? cli_json::object() : node.at("urls");
  const std::string endpoint = client.connection().url();
  const queue_ref name{target.account, target.name};
  obstacle = aws_obstacle(node, name, is_topic);
  auto addresses =
      cli_json::object({{"http", with_endpoint_host(urls.value("http", endpoint), endpoint) + target.path()}});
  addresses.update(dialect_addresses(node, name, is_topic));
  for (auto& address : addresses) address = with_endpoint_host(address.get<std::string>(), endpoint);
  return addresses;
}

std::string described_queue(const named_queue& target, bool is_topic) {
  if (!is_topic) return "the queue " + target.shown();
  return (is_sns_topic(target.name) ? "the SNS topic " : "the topic ") +
         named_queue{target.account, own_topic_name(target.name)}.shown();
}

// ---- create

/// Whether they were stored.
bool store_first_settings(cli_client& client, const named_queue& target, const cli_json& wanted) {
  const request_options options{.json = wanted, .headers = {{"If-None-Match", "*"}}, .expected = {412}};
  return client.send("PUT", target.path() + "/~settings", options).status != 412;
}

/// The first named setting that has another value, as in `rate is 5, not 10`. Empty if there is none.
std::string first_other_setting(const cli_json& wanted, const cli_json& stored, const std::string& parent = {}) {
  for (const auto& field : wanted.items()) {
    const auto current = stored.contains(field.key()) ? stored.at(field.key()) : cli_json();
    if (current.is_null() && is_unstored_default(parent + field.key(), field.value())) continue;
    if (field.value().is_object()) {
      if (auto inner = first_other_setting(field.value(), current, field.key() + '.'); !inner.empty()) return inner;
    } else if (!field.value().is_null() && field.value() != current) {
      return fmt::format("{}{} is {}, not {}", parent, field.key(), current.is_null() ? "unset" : current.dump(),
                         field.value().dump());
    }
  }
  return {};
}

void check_existing_queue(cli_client& client, const named_queue& target, const cli_json& wanted, bool is_topic) {
  const auto stored = client.get(target.path() + "/~settings", "paused");
  if (stored.value("topic", false) != is_topic)
    throw cli_failure(exit_refused, "{} already exists as a {}; choose another name", target.shown(),
                      is_topic ? "queue" : "topic");
  const auto difference = first_other_setting(wanted, stored);
  if (difference.empty()) return;
  throw cli_failure(exit_refused, "{} already exists, and its {}; change it with burrow queue settings", target.shown(),
                    one_line(difference, 400));
}

/// For a name that holds messages. Only the node knows whether they were sent to a topic that had been deleted.
bool recreate_topic(cli_client& client, const named_queue& target, const cli_json& wanted) {
  const request_options options{.json = wanted, .headers = {{"If-None-Match", "*"}}, .expected = {400, 412}};
  const auto reply = client.send("PUT", target.path() + "/~settings", options);
  if (reply.status == 400 && reply.body.find("Only an empty queue") == std::string::npos) throw failure_of(reply);
  return reply.status < 400;
}

bool is_registered_queue(cli_client& client, const named_queue& target) {
  return client.get(target.path() + "/~settings", "paused").at("labels").contains(registered_label);
}

/// Whether the queue is new.
bool create_unless_different(cli_client& client, const named_queue& target, const cli_json& wanted, bool is_topic) {
  const auto stats = read_stats(client, target);
  if (is_topic && message_count(stats) > 0 && recreate_topic(client, target, wanted)) return true;
  // A queue that its messages have created must keep its behaviour too.
  const bool is_used = message_count(stats) > 0 || (is_topic && count_in(stats, "waiters") > 0);
  if (is_used && (is_topic || !is_registered_queue(client, target)))
    check_existing_queue(client, target, wanted, is_topic);
  const bool is_stored = store_first_settings(client, target, wanted);
  if (!is_stored) check_existing_queue(client, target, wanted, is_topic);
  return is_stored && !is_used;
}

int create_queue_command(const cli_context& context) {
  const auto& target = context.target;
  auto wanted = settings_in_arguments(context);
  if (is_sns_topic(target.name))
    throw cli_failure(exit_usage, "SNS topics are stored under such names; use burrow topic create --sns");
  if (context.has("max-claims") && !context.has("dead-letter"))
    throw cli_failure(exit_usage, "--max-claims requires --dead-letter");
  if (context.has("dead-letter")) {
    auto name = context.option("dead-letter");
    if (name.starts_with(target.account + '/')) name.erase(0, target.account.size() + 1);
    auto& rule = wanted["dead_letter"];
    if (!rule.is_object()) rule = cli_json::object();
    rule["queue"] = queue_in_flag("dead-letter", name);
    if (context.has("max-claims") || !rule.contains("max_claims"))
      rule["max_claims"] = context.number("max-claims", 5, 1, limits::dead_letter_claims_max);
  }
  cli_client client(context);
  // The command is meant to create the dead-letter queue, so a new name is suspect only if it resembles another.
  const auto dead_letters = resolve_dead_letter_queue(client, target.account, wanted);
  if (!dead_letters.is_unknown || !dead_letters.nearest.empty()) print_resolution(context, dead_letters);
  return create_with_settings(context, client, target, std::move(wanted));
}

// ---- delete

struct deletion_effects {
  std::vector<std::string> contents, references;
};

void find_subscription_effects(cli_client& client, const named_queue& target, const account_listing& listing,
                               deletion_effects& effects) {
  for (const auto& one : read_subscriptions(client, target))
    effects.contents.push_back(fmt::format("the subscription to {}, with {}", short_target(one),
                                           human_count(backlog_size(one), "undelivered message")));
  for (const auto& one : listing.subscriptions) {
    const auto source = text_of(one, "source");
    if (source == target.name) continue;
    if (one.at("queue") == target.name)
      effects.references.push_back(fmt::format("subscription {} of {} delivers to it", text_of(one, "id"), source));
    if (one.at("dead_letter") == target.name)
      effects.references.push_back(
          fmt::format("subscription {} of {} sends its dead letters to it", text_of(one, "id"), source));
  }
}

void find_deletion_effects(cli_client& client, const named_queue& target, deletion_effects& effects) {
  auto listing = read_account(client, target.account);
  find_subscription_effects(client, target, listing, effects);
  if (std::ranges::count(listing.scheduled, target.name) > 0)
    for (const auto& one : read_schedules(client, target, false))
      effects.contents.push_back("the schedule " + text_of(one, "name"));
  const auto& configured = listing.configured;
  for (std::size_t i = 0; i < std::min(configured.size(), searched_rules_max); ++i) {
    const named_queue source{target.account, configured[i].substr(target.account.size() + 1)};
    if (queue::is_reserved_for_delivery(source.name)) continue; // of an unmanaged queue
    const auto reply = client.send("GET", source.path() + "/~settings", {.expected = {403}});
    if (is_unmanaged(client, reply)) {
      listing.unmanaged.insert(configured[i]);
      continue;
    }
    const auto stored = json_of(reply, "paused");
    if (source.name == target.name) effects.contents.emplace_back("its settings");
    if (const auto& rule = stored.at("dead_letter"); rule.is_object() && rule.at("queue") == target.name)
      effects.references.push_back(fmt::format("the queue {} sends its dead letters to it", source.name));
  }
  if (!listing.unmanaged.empty())
    effects.references.push_back(
        fmt::format("perhaps {} that you cannot manage", human_count(listing.unmanaged.size(), "queue")));
  if (configured.size() > searched_rules_max)
    effects.references.push_back(fmt::format("perhaps the dead-letter rules of {}, which were not read",
                                             human_count(configured.size() - searched_rules_max, "more queue")));
}

void print_deletion_effects(const std::string& subject, const deletion_effects& effects) {
  fmt::print(stderr, "This permanently deletes {}, with:\n", subject);
  for (const auto& line : effects.contents) fmt::print(stderr, "  {}\n", one_line(line, 400));
  if (effects.references.empty()) return;
  fmt::print(stderr, "These still point to it. Their messages can create it again, wait, or be discarded:\n");
  for (const auto& line : effects.references) fmt::print(stderr, "  {}\n", one_line(line, 400));
}

int delete_queue_command(const cli_context& context) {
  const auto& target = context.target;
  if (queue::is_reserved_for_delivery(target.name))
    throw cli_failure(exit_refused, "this is the backlog of a subscription; use burrow subscription delete");
  cli_client client(context);
  optional_reads reads(client);
  if (!is_unknown_queue(reads, target)) return confirm_and_delete(context, client, target);
  throw cli_failure(exit_not_found, unknown_name_text(reads, target, "queue"));
}

constexpr cli_flag queue_create_flags[] = {
    {"fifo", "", "Deliver the messages of each group in order. A name that ends in .fifo implies this."},
    {"dead-letter", "QUEUE", "Move messages that keep failing to this queue, and create it too. Default: none."},
    {"max-claims", "N", "Attempts before a message becomes a dead letter, 1 to 1000. Default: 5."},
};

} // namespace

std::string with_endpoint_host(std::string url, const std::string& endpoint) {
  const auto rest = endpoint.substr(endpoint.find("//") + 2);
  const auto host = rest.substr(0, rest.starts_with('[') ? rest.find(']') + 1 : rest.find_first_of(":/"));
  for (const std::string_view wildcard : {"//0.0.0.0:", "//[::]:"})
    if (const auto at = url.find(wildcard); at != std::string::npos) url.replace(at + 2, wildcard.size() - 3, host);
  while (url.ends_with('/')) url.pop_back();
  return url;
}

int create_with_settings(const cli_context& context, cli_client& client, const named_queue& target, cli_json wanted) {
  const bool is_topic = wanted.contains("topic") && wanted.at("topic") == true;
  const bool has_fifo_name = own_topic_name(target.name).ends_with(".fifo");
  if (context.has("fifo") || has_fifo_name) {
    if (wanted.contains("groups") && text_of(wanted, "groups") != "fifo")
      throw cli_failure(exit_usage, "--fifo and names that end in .fifo require groups=fifo");
    wanted["groups"] = "fifo";
  }
  const auto is_new = create_unless_different(client, target, wanted, is_topic);
  std::string text = fmt::format("{}{}{}\n", is_new ? "created " : "", described_queue(target, is_topic),
                                 is_new ? "" : " already exists");
  if (wanted.contains("dead_letter") && wanted.at("dead_letter").contains("queue")) {
    const named_queue dead_letters{target.account, text_of(wanted.at("dead_letter"), "queue")};
    auto its_settings = cli_json::object();
    if (dead_letters.name.ends_with(".fifo")) its_settings["groups"] = "fifo";
    try {
      if (store_first_settings(client, dead_letters, its_settings))
        text += fmt::format("created its dead-letter queue {}\n", dead_letters.shown());
    } catch (const cli_failure& failure) {
      throw failure.followed_by("the queue exists, but its dead-letter queue was not created");
    }
  }
  std::string obstacle;
  const auto addresses = queue_addresses(client, target, is_topic, obstacle);
  const cli_json outcome{{"account", target.account}, {"queue", target.name}, {"created", is_new}, {"urls", addresses}};
  for (const auto& address : addresses.items())
    text += fmt::format("  {:7}{}\n", address.key(), address.value().get<std::string>());
  if (!print_json_list(context, outcome)) fmt::print("{}", text);
  if (context.quiet) return exit_done;
  if (!obstacle.empty()) fmt::print(stderr, "note: {} clients do not see it: {}\n", is_topic ? "SNS" : "SQS", obstacle);
  if (addresses.contains("sqs") && context.has("fifo") && !has_fifo_name)
    fmt::print(stderr, "note: SQS deduplicates messages only in queues whose names end in .fifo\n");
  return exit_done;
}

int confirm_and_delete(const cli_context& context, cli_client& client, const named_queue& target) {
  client.retry(retry_policy::refusals);
  const auto stats = read_stats(client, target);
  const auto subject = described_queue(target, stats.contains("topic"));
  if (!context.yes || !context.quiet) {
    deletion_effects effects;
    const auto claimed = count_in(stats, "claimed");
    const auto stored = message_count(stats);
    if (stored > 0 || !stats.contains("topic"))
      effects.contents.push_back(fmt::format("{} ({}){}", human_count(stored, "message"),
                                             human_size(count_in(stats, "bytes")),
                                             claimed > 0 ? ", of which workers hold " + human_count(claimed) : ""));
    if (const auto endings = ending_count(stats); endings > 0)
      effects.contents.push_back(fmt::format("{} of finished jobs ({}), including all results",
                                             human_count(endings, "ending"),
                                             human_size(count_in(stats.at("finished"), "bytes"))));
    try {
      find_deletion_effects(client, target, effects);
    } catch (const cli_failure& failure) {
      throw failure.followed_by("nothing was deleted; --yes --quiet skips the search for what is affected");
    }
    print_deletion_effects(subject, effects);
  }
  confirm(context, "", own_topic_name(target.name));
  client.send("DELETE", target.path() + "/~settings?purge=true", {.headers = {{"Prefer", "handling=strict"}}});
  const cli_json outcome{{"account", target.account}, {"queue", target.name}, {"deleted", true}};
  if (!print_json_list(context, outcome) && !context.quiet) fmt::print("deleted {}\n", subject);
  return exit_done;
}

std::vector<cli_command> queue_lifecycle_commands() {
  return {
      {"queue create",
       "burrow queue create ACCOUNT/QUEUE [NAME=VALUE ...] [--fifo] [--dead-letter QUEUE [--max-claims N]]",
       "Create a queue and print its URLs. The settings are those of burrow queue settings. If the queue exists, the "
       "command changes nothing, and exits with 5 if a named setting has another value.",
       "  burrow queue create shop/orders\n"
       "  burrow queue create shop/mail default_ttl=1d --dead-letter mail-dead --max-claims 3\n",
       queue_create_flags, arg::list(arg::queue, arg::settings), create_queue_command},
      {"queue delete", "burrow queue delete ACCOUNT/QUEUE [--yes]",
       "Delete a queue with its messages, endings, settings, subscriptions and schedules. The command shows them, and "
       "the "
       "rules that point to the queue, and asks for confirmation.",
       "  burrow queue delete shop/orders\n  burrow queue delete shop/orders --yes --quiet\n", no_flags,
       arg::list(arg::queue), delete_queue_command},
  };
}

} // namespace burrow
