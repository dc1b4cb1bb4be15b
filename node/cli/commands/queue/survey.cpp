// What an operator asks about queues: `burrow queue list`, `queue purge --older-than`.
#include "node/base/text.hpp"
#include "node/cli/commands/queue/endings.hpp"
#include "node/cli/commands/queue/listing.hpp"
#include "node/cli/names/names.hpp"
#include "node/cli/commands/queue/survey.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/cluster_reader.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <thread>

namespace burrow {
namespace {

constexpr auto purge_poll = std::chrono::milliseconds{200};
constexpr std::uint64_t queues_a_page = 1000;

std::string rate_in(const cli_json& from, const char* key) { return fmt::format("{:.1f}/s", from.value(key, 0.0)); }

std::string age_in(const cli_json& from, const char* key) {
  return from.at(key).is_null() ? "-" : human_time(static_cast<double>(count_in(from, key)));
}

/// The node's verdict; empty if it is ok.
std::string verdict_label(const cli_json& queue) {
  const auto& health = queue.at("health");
  return text_of(health, "severity") == "ok" ? "" : text_of(health, "label");
}

/// The column STATE: the kind of queue, its verdict and its discards.
std::string trouble_of(const cli_json& queue) {
  std::vector<std::string> parts;
  if (queue.value("topic", false)) parts.emplace_back(is_sns_topic(text_of(queue, "queue")) ? "SNS topic" : "topic");
  if (queue.contains("subscription")) parts.emplace_back("subscription");
  if (auto label = verdict_label(queue); !label.empty()) parts.push_back(std::move(label));
  std::uint64_t discarded = 0;
  for (const auto& count : queue.value("discarded", cli_json::object())) discarded += count.get<std::uint64_t>();
  if (discarded > 0) parts.push_back(human_count(discarded) + " discarded");
  return fmt::format("{}", fmt::join(parts, ", "));
}

/// A delivery queue appears as the source and target of its subscription.
std::string surveyed_name(const cli_json& row) {
  if (!row.contains("subscription"))
    return row.value("topic", false) ? own_topic_name(text_of(row, "queue")) : text_of(row, "queue");
  const auto& subscription = row.at("subscription");
  const auto target = subscription.at("queue").is_string()  ? text_of(subscription, "queue")
                      : subscription.at("host").is_string() ? "webhook " + text_of(subscription, "host")
                                                            : "subscription " + text_of(subscription, "id");
  return own_topic_name(text_of(subscription, "source")) + " -> " + target;
}

std::vector<std::string> row_of(const cli_json& q) {
  const auto& rates = q.at("per_second");
  return {one_line(text_of(q, "account") + "/" + surveyed_name(q), 72),
          human_count(count_in(q, "visible")),
          age_in(q, "oldest_visible_age"),
          human_count(count_in(q, "claimed")),
          rate_in(rates, "insert"),
          rate_in(rates, "claim"),
          fmt::format("{:+.1f}/s", q.value("growth", 0.0)),
          q.at("dead").is_null() ? "-" : human_count(count_in(q, "dead")),
          human_count(count_in(q, "delayed")),
          trouble_of(q)};
}

/// Returns the task once it has ended. Interrupting the command does not stop the task.
cli_json await_purge(cli_client& client, cli_json task) {
  const auto target =
      with_query("/admin/v1/purge", {{"account", text_of(task, "account")}, {"queue", text_of(task, "queue")}});
  client.retry(retry_policy::reads);
  while (text_of(task, "state") == "running") {
    std::this_thread::sleep_for(purge_poll);
    const auto tasks = read_all(client, target, "tasks");
    const auto found = std::find_if(tasks.begin(), tasks.end(),
                                    [&](const cli_json& one) { return text_of(one, "task") == text_of(task, "task"); });
    if (found == tasks.end())
      throw cli_failure(exit_failed,
                        "the purge no longer exists, because its queue was deleted or its node restarted. Old "
                        "messages may be left; run the command again");
    task = *found;
  }
  return task;
}

int list_all_queues(const cli_context& context) {
  const auto most = context.number("limit", 100, 1, 1'000'000);
  const auto target = with_query(fmt::format("/admin/v1/queues?limit={}", std::min(queues_a_page, most)),
                                 {{"text", context.option("text")},
                                  {"account", context.target.account},
                                  {"where", context.option("where")},
                                  {"sort", context.option("sort")}});
  cli_client client(context);
  cli_json all = cli_json::array();
  std::uint64_t total = 0;
  bool whole = true;
  std::string surveyed_at;
  client.each_page(target, "queues", [&](const cli_json& page) {
    for (const auto& item : page.at("queues"))
      if (all.size() < most) all.push_back(item);
    total = count_in(page, "total");
    if (surveyed_at.empty()) surveyed_at = text_of(page, "as_of");
    whole = whole && page.value("complete", false);
    return all.size() < most;
  });
  if (!whole)
    fmt::print(stderr, "warning: some shards did not respond; the figures of some queues may be out of date\n");
  const int done = whole ? exit_done : exit_warnings;
  if (!print_json_list(context, all)) {
    std::vector<std::vector<std::string>> rows;
    for (const auto& q : all) rows.push_back(row_of(q));
    print_table(context, {"QUEUE", "VISIBLE", "OLDEST", "CLAIMED", "IN", "TAKEN", "GROWTH", "DEAD", "DELAYED", "STATE"},
                rows, "no queues");
    if (!context.quiet)
      fmt::print(stderr, "as of {}; burrow queue show has a queue's current figures\n", one_line(surveyed_at, 40));
  }
  if (total > all.size() && !context.quiet)
    fmt::print(stderr, "showing {} of {}; raise --limit to see more\n", human_count(all.size()), human_count(total));
  return done;
}

int list(const cli_context& context) {
  if (context.has("all")) return list_all_queues(context);
  for (const char* flag : {"text", "where", "sort", "limit"})
    if (context.has(flag)) throw cli_failure(exit_usage, "--{} requires --all", flag);
  return list_queue_names(context);
}

constexpr cli_flag queue_list_flags[] = {
    {"prefix", "P", "Without --all, list only names that start with P. Default: all names."},
    {"all", "", "List the queues of all accounts, or of ACCOUNT, with their rates and problems."},
    {"text", "T", "With --all, list only queues whose ACCOUNT/QUEUE contains T. Default: all queues."},
    {"where", "CONDITION",
     "With --all, list only queues that are growing, old (a message has waited 5 minutes), idle (no worker takes), "
     "dead (have dead letters), paused, discarded (have discarded messages), expiring (a message has used 80 % of "
     "its ttl), failing (jobs or deliveries fail) or problem (not healthy). Default: all queues."},
    {"sort", "COLUMN", "With --all, sort by this column. Default: name."},
    {"limit", "N", "With --all, the maximum number of queues. Default: 100."},
};

} // namespace

int purge_older(const cli_context& context) {
  const auto age = context.seconds("older-than", 0, 0, 315'360'000);
  cli_json order{
      {"account", context.target.account}, {"queue", context.target.name}, {"older_than_s", age}, {"dry_run", true}};
  cli_client client(context);
  const auto plan = json_of(client.send("POST", "/admin/v1/purge", {.json = order}), "messages");
  const auto shown = one_line(context.words[0], 60);
  if (!context.quiet)
    fmt::print(stderr,
               "{}{} messages of {} are older than {}; workers hold {} of them. A purge deletes them permanently.\n",
               plan.value("exact", true) ? "" : "at least ", human_count(count_in(plan, "messages")), shown,
               human_time(static_cast<double>(age)), human_count(count_in(plan, "claimed")));
  note_endings_kept_by_purge(context, client);
  if (context.has("dry-run")) return print_json_list(context, plan), exit_done;
  confirm(context, "");
  order["dry_run"] = false;
  const auto begun = json_of(client.send("POST", "/admin/v1/purge", {.json = order}), "task");
  const auto task = await_purge(client, begun.at("task"));
  if (!print_json_list(context, task))
    fmt::print("{}: {} removed\n", text_of(task, "state"), human_count(count_in(task, "removed")));
  return text_of(task, "state") == "done" ? exit_done : exit_failed;
}

std::vector<cli_command> survey_commands() {
  return {
      {"queue list",
       "burrow queue list [ACCOUNT] [--prefix P]\n"
       "       burrow queue list --all [ACCOUNT] [--text T] [--where CONDITION]\n"
       "       [--sort visible|oldest|claimed|in|taken|growth|dead|bytes|health] [--limit N]",
       "List the queues and topics of an account. Without ACCOUNT, a tenant gets its own, and an operator the accounts "
       "that have messages. Without --all, JSON output has only queues with messages.",
       "  burrow queue list demo\n  burrow queue list --all --sort growth\n  burrow queue list --all --where problem\n",
       queue_list_flags, arg::list(arg::account.optional()), list},
  };
}

} // namespace burrow
