// `burrow topic`. A name finds the native topic if there is one, and otherwise the SNS topic.
#include "cluster/queue/types/subscription.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/commands/queue/lifecycle.hpp"
#include "node/cli/commands/queue/summary.hpp"
#include "node/server/dialects.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/commands/queue/messages.hpp"

#include <fmt/format.h>

#include <map>

namespace burrow {
namespace {

/// The queues that may hold the topic, in the order in which they are tried.
std::vector<named_queue> topic_candidates(const cli_context& context, const named_queue& written) {
  const named_queue of_sns{written.account, own_topic_name(written.name) + sns_topic_suffix()};
  if (context.has("sns") || is_sns_topic(written.name)) return std::vector<named_queue>(1, of_sns);
  std::vector<named_queue> candidates(1, written);
  if (!context.has("native") && of_sns.name.size() <= queue::subscribed_name_bytes_max) candidates.push_back(of_sns);
  return candidates;
}

/// False if the key's patterns do not cover the name.
bool is_visible_topic(cli_client& client, const named_queue& candidate) {
  const auto reply = client.send("GET", candidate.path() + "/~stats", {.expected = {403}});
  return reply.status != 403 && json_of(reply, "visible").contains("topic");
}

/// `replies` has the response for each candidate. A key's patterns may cover only one of them.
cli_failure topic_not_found(const cli_context& context, cli_client& client, const std::vector<http_reply>& replies) {
  if (std::ranges::all_of(replies, [](const http_reply& reply) { return reply.status == 403; }))
    return failure_of(replies.back());
  optional_reads reads(client);
  return {exit_not_found, unknown_name_text(reads, context.target, "topic")};
}

/// The queue that holds the command's topic, and its ~stats.
std::pair<named_queue, cli_json> find_topic(const cli_context& context, cli_client& client) {
  std::vector<http_reply> replies;
  for (const auto& candidate : topic_candidates(context, context.target)) {
    const auto& reply = replies.emplace_back(client.send("GET", candidate.path() + "/~stats", {.expected = {403}}));
    if (reply.status == 403) continue;
    if (auto stats = json_of(reply, "visible"); stats.contains("topic")) return {candidate, std::move(stats)};
  }
  throw topic_not_found(context, client, replies);
}

int create_topic_command(const cli_context& context) {
  const auto& written = context.target;
  auto wanted = settings_in_arguments(context);
  if (wanted.contains("topic")) throw cli_failure(exit_usage, "omit the setting topic, which this command sets");
  wanted["topic"] = true;
  cli_client client(context);
  const auto candidates = topic_candidates(context, written);
  auto target = candidates.front();
  // A new native topic would hide the SNS topic of that name.
  for (auto at = candidates.rbegin(); at != candidates.rend(); ++at)
    if (is_visible_topic(client, *at)) target = *at;
  if (is_sns_topic(target.name)) {
    const auto name = own_topic_name(target.name);
    if (const auto accepted = settings_of_aws_attributes(name, true, {}); !accepted)
      throw cli_failure(exit_usage, "for SNS, " + accepted.error().context);
    if (context.has("fifo") && !name.ends_with(".fifo"))
      throw cli_failure(exit_usage, "the name of an SNS FIFO topic must end in .fifo");
  }
  return create_with_settings(context, client, target, std::move(wanted));
}

void add_account_topics(cli_client& client, const std::string& account, cli_json& topics) {
  std::map<std::string, std::size_t> positions; // a delivery queue is listed after its source
  each_queue(client, account, [&](const cli_json& item) {
    const auto name = text_of(item, "id");
    if (item.value("topic", false)) {
      positions[name] = topics.size();
      topics.push_back({{"account", account},
                        {"topic", own_topic_name(name)},
                        {"queue", name},
                        {"sns", is_sns_topic(name)},
                        {"subscriptions", 0U},
                        {"backlog", 0U}});
    }
    const auto source = positions.find(name.substr(0, name.rfind('@')));
    if (source == positions.end() || !queue::looks_like_delivery_queue(name)) return;
    auto& topic = topics.at(source->second);
    topic["subscriptions"] = count_in(topic, "subscriptions") + 1;
    topic["backlog"] = count_in(topic, "backlog") + count_in(item, "visible") + count_in(item, "hidden");
  });
}

int list_topics_command(const cli_context& context) {
  if (!context.words.empty() && (context.words[0].empty() || context.words[0].find('/') != std::string::npos))
    throw cli_failure(exit_usage, "ACCOUNT must be the name of an account; for one topic, use burrow topic show");
  cli_client client(context);
  auto topics = cli_json::array();
  for (const auto& account : accounts_in_scope(context, client)) add_account_topics(client, account, topics);
  if (print_json_list(context, topics)) return exit_done;
  std::vector<std::vector<std::string>> rows;
  for (const auto& topic : topics)
    rows.push_back({one_line(text_of(topic, "account") + '/' + text_of(topic, "topic"), 80),
                    topic.value("sns", false) ? "SNS" : "native", number_of(topic, "subscriptions"),
                    human_count(count_in(topic, "backlog"))});
  print_table(context, {"TOPIC", "TYPE", "SUBSCRIPTIONS", "BACKLOG"}, rows,
              "no topics; create one with burrow topic create");
  return exit_done;
}

int show_topic_command(const cli_context& context) {
  cli_client client(context);
  const auto [topic, stats] = find_topic(context, client);
  if (context.output == output_format::table) return print_queue_summary(context, client, topic, stats);
  cli_json whole{{"account", topic.account},
                 {"topic", own_topic_name(topic.name)},
                 {"queue", topic.name},
                 {"sns", is_sns_topic(topic.name)}};
  whole.update(stats.at("topic"));
  whole["per_second"] = stats.at("per_second").at("insert");
  optional_reads reads(client);
  whole["subscriptions"] = reads.get("its subscriptions", topic.path() + "/~subscriptions", json_array).value;
  print_json_list(context, whole);
  return reads.exit_code();
}

int delete_topic_command(const cli_context& context) {
  if (context.has("sns") && context.has("native")) throw cli_failure(exit_usage, "specify either --sns or --native");
  cli_client client(context);
  const auto topic = find_topic(context, client).first;
  // Otherwise a repeated command would delete the second one too.
  if (const auto candidates = topic_candidates(context, topic);
      candidates.size() > 1 && is_visible_topic(client, candidates.back()))
    throw cli_failure(exit_refused, "a native and an SNS topic have this name; add --native or --sns");
  return confirm_and_delete(context, client, topic);
}

/// A producer cannot read anything, so the inserts themselves find the topic.
int publish_command(const cli_context& context) {
  const auto& written = context.target;
  if (own_topic_name(written.name).ends_with(".fifo") && !context.has("group"))
    throw cli_failure(exit_usage, "a FIFO topic requires --group");
  const auto outgoing = message_in_arguments(context);
  cli_client client(context);
  const request_options options{.body = outgoing.body, .headers = outgoing.headers, .expected = {400, 403}};
  std::vector<http_reply> replies;
  for (const auto& candidate : topic_candidates(context, written)) {
    const auto& reply = replies.emplace_back(client.send("POST", candidate.path() + "/~raw?publish=true", options));
    if (reply.status == 400 && reply.body.find("never existed") == std::string::npos) throw failure_of(reply);
    if (reply.status >= 400) continue;
    const auto response = json_of(reply, "id");
    const cli_json outcome{{"id", text_of(response, "id")}, {"queue", candidate.name}};
    if (!print_json_list(context, outcome)) fmt::print("{}\n", text_of(response, "id"));
    return exit_done;
  }
  throw topic_not_found(context, client, replies);
}

constexpr cli_flag sns_topic_flag{"sns", "", "Use the SNS topic even if a native topic has the same name."};
constexpr cli_flag topic_name_flags[] = {sns_topic_flag};
constexpr cli_flag topic_delete_flags[] = {sns_topic_flag, {"native", "", "Delete only a native topic."}};
constexpr cli_flag topic_create_flags[] = {
    {"sns", "", "Create a topic that SNS clients see too. It is stored as TOPIC:topic."},
    {"fifo", "", "Deliver the messages of each group in order. A name that ends in .fifo implies this."},
};
constexpr cli_flag topic_publish_flags[] = {
    {"file", "F", "Read the body from a file; - is standard input. Default: BODY."},
    {"type", "T", "Content type. Default: text/plain; charset=utf-8."},
    {"meta", "NAME=VALUE", "An attribute for filters. Repeat for up to 16 names. Default: none.", flag_repeats},
    {"group", "NAME", "Group of the message. Default: none."},
    {"idempotency-key", "K", "Deduplicate retries that use the same key. Default: none."},
    sns_topic_flag,
};

} // namespace

std::vector<cli_command> topic_commands() {
  return {
      {"topic create", "burrow topic create ACCOUNT/TOPIC [NAME=VALUE ...] [--sns] [--fifo]",
       "Create a topic and print its addresses. Like burrow queue create, the command can be repeated.",
       "  burrow topic create shop/events\n  burrow topic create shop/signups --sns\n", topic_create_flags,
       arg::list(arg::topic, arg::settings), create_topic_command},
      {"topic list", "burrow topic list [ACCOUNT]",
       "List topics. Without ACCOUNT, a tenant gets its own, and an operator those of all accounts.",
       "  burrow topic list shop\n  burrow topic list --output json\n", no_flags, arg::list(arg::account.optional()),
       list_topics_command},
      {"topic show", "burrow topic show ACCOUNT/TOPIC [--sns]",
       "Show a topic with its rate, subscriptions and filters.",
       "  burrow topic show shop/events\n  burrow topic show shop/events --output json\n", topic_name_flags,
       arg::list(arg::topic), show_topic_command},
      {"topic publish",
       "burrow topic publish ACCOUNT/TOPIC [BODY | -] [--file F] [--type T] [--meta NAME=VALUE]... [--group NAME] "
       "[--idempotency-key K] [--sns]",
       "Publish one message and print its id. The topic must exist. SNS subscriptions get the message in an envelope, "
       "unless they use raw delivery.",
       "  burrow topic publish shop/events 'order 17' --meta kind=order\n"
       "  burrow topic publish shop/events --type application/json --file event.json\n",
       topic_publish_flags, arg::list(arg::topic, arg::text("BODY").optional()), publish_command},
      {"topic delete", "burrow topic delete ACCOUNT/TOPIC [--sns | --native] [--yes]",
       "Delete a topic with its subscriptions and schedules. The subscribed queues stay. The command asks for "
       "confirmation.",
       "  burrow topic delete shop/events\n  burrow topic delete shop/signups --yes\n", topic_delete_flags,
       arg::list(arg::topic), delete_topic_command},
  };
}

} // namespace burrow
