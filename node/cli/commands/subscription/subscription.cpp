// `burrow subscription`: copies of a queue's messages for other queues and for webhooks.
#include "actors/common/text_file.hpp"
#include "actors/gateway/api/subscription_table.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_syntax.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/managed_queues.hpp"
#include "node/cli/output/subscription_output.hpp"
#include "node/cli/output/progress.hpp"
#include "node/cli/names/reference_check.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <iterator>
#include <tuple>

namespace burrow {
namespace {

// ---- requests

std::string subscription_path(const cli_context& context) {
  if (context.words[1].empty()) throw cli_failure(exit_usage, "ID is empty; burrow subscription list shows the ids");
  return context.target.path() + "/~subscriptions/" + url_segment(context.words[1]);
}

/// Checked before the request, because a secret is returned only once.
void check_secret_file(const cli_context& context) {
  if (!context.has("out")) return;
  const std::filesystem::path file = context.option("out");
  const auto directory = file.parent_path() / ".";
  std::error_code ignored;
  if (file.has_filename() && !std::filesystem::is_directory(file, ignored) && ::access(directory.c_str(), W_OK) == 0)
    return;
  throw cli_failure(exit_usage, "--out: cannot create the file \"{}\"; check its directory", file.string());
}

/// Sends one request and prints the subscription that it returns.
int change_subscription(const cli_context& context, const char* method, const cli_json& body, const char* suffix = "") {
  const auto target = subscription_path(context) + suffix;
  print_subscription_reply(context, json_of(cli_client(context).send(method, target, {.json = body}), "id"));
  return exit_done;
}

void add_subscription_headers(const cli_context& context, cli_json& body) {
  if (!context.has("header")) return;
  auto headers = cli_json::object();
  for (const auto& [flag, text] : context.options) {
    if (flag != "header" || text.empty()) continue;
    const auto colon = text.find(':');
    if (colon == 0 || colon == std::string::npos) throw cli_failure(exit_usage, "--header must be 'NAME: VALUE'");
    headers[text.substr(0, colon)] = text.substr(std::min(text.find_first_not_of(' ', colon + 1), text.size()));
  }
  body["headers"] = std::move(headers);
}

void add_subscription_secret(const cli_context& context, cli_json& body) {
  if (!context.has("secret-file")) return;
  const auto secret =
      plain_spaces(or_fail(read_text_input(context.option("secret-file")), exit_usage, "--secret-file: "));
  const auto first = std::min(secret.find_first_not_of(" \t\n"), secret.size());
  body["secret"] = secret.substr(first, secret.find_last_not_of(" \t\n") + 1 - first);
}

/// `create` has the flags that turn an option on, and `set` also those that turn it off.
void add_subscription_controls(const cli_context& context, cli_json& body) {
  for (const auto& row : subscription_rows) {
    const std::string negation = std::string("no-") + row.flag;
    const bool is_given = context.has(row.flag), is_negated = row.is_switch() && context.has(negation);
    if (is_given && is_negated) throw cli_failure(exit_usage, "specify either --{} or --{}", row.flag, negation);
    if (!is_given && !is_negated) continue;
    if (row.is_switch())
      body[row.name] = is_given;
    else if (row.type == queue::setting_type::seconds)
      body[row.name] = context.seconds(row.flag, 0, row.min, row.max);
    else if (std::string_view(row.name) == "rate")
      body[row.name] = context.number(row.flag, 0, row.min, row.max, "messages per --rate-period");
    else
      body[row.name] = context.number(row.flag, 0, row.min, row.max);
  }
}

/// The policy is sent as text, so that the node reads its numbers and reports its errors.
void add_subscription_filter(const cli_context& context, cli_json& body) {
  if (context.has("filter-scope")) body["filter_scope"] = context.option("filter-scope");
  if (!context.has("filter")) return;
  const std::string given = context.option("filter");
  const auto policy =
      given.starts_with('@') ? or_fail(read_text_input(given.substr(1)), exit_usage, "--filter: ") : given;
  if (!utf8_is_valid(policy)) throw cli_failure(exit_usage, "--filter: the policy must be UTF-8");
  // Only an explicit '' may remove a filter, and not a file that is empty by mistake.
  if (policy.empty() && !given.empty())
    throw cli_failure(exit_usage, "--filter: the file is empty; to have no filter, write {}");
  if (const auto mistake = given.starts_with('@') ? json_syntax_error(policy) : ""; !mistake.empty())
    throw cli_failure(exit_usage, "--filter {}: {}", given, mistake);
  body["filter"] = policy;
}

/// The fields that the flags of `create` and `set` name. The node checks their values.
cli_json subscription_fields(const cli_context& context) {
  auto body = cli_json::object();
  for (const char* flag : {"url", "queue"})
    if (context.has(flag)) body[flag] = context.option(flag);
  if (const auto queue = context.option("dead-letter"); context.has("dead-letter"))
    body["dead_letter"] = queue.empty() ? cli_json() : cli_json(queue);
  if (context.has("max-attempts"))
    body["max_attempts"] = context.number("max-attempts", 0, 1, limits::dead_letter_claims_max);
  if (const auto ttl = context.seconds("ttl", 0, 0, limits::ttl_s_max); context.has("ttl"))
    body["ttl"] = ttl == 0 ? cli_json() : cli_json(ttl);
  if (context.has("paused")) body["paused"] = true;
  add_subscription_controls(context, body);
  add_subscription_headers(context, body);
  add_subscription_secret(context, body);
  add_subscription_filter(context, body);
  return body;
}

/// The subscriptions of the queue or account that the arguments name, or else of all accounts.
std::vector<cli_json> subscriptions_in_scope(const cli_context& context, cli_client& client) {
  if (!context.target.name.empty()) return read_subscriptions(client, context.target);
  const auto accounts = accounts_in_scope(context, client);
  std::vector<cli_json> all;
  progress_bar bar("reading subscriptions", !context.quiet && accounts.size() > 1, "accounts");
  std::uint64_t done = 0;
  for (const auto& account : accounts) {
    auto listing = read_account(client, account);
    warn_of_unmanaged(listing.unmanaged);
    std::ranges::move(listing.subscriptions, std::back_inserter(all));
    bar.show(++done, accounts.size());
  }
  return all;
}

struct receiver_flag {
  const char* flag;
  reference_role role;
};
constexpr receiver_flag receiver_flags[] = {{"queue", reference_role::target},
                                            {"dead-letter", reference_role::dead_letter}};

/// Warns of receiving queues that lead nowhere.
void check_receivers(const cli_context& context, reference_check& check) {
  for (const auto& [flag, role] : receiver_flags) {
    const auto written = context.option(flag);
    if (written.empty()) continue;
    std::ignore = queue_in_flag(flag, written); // refuses an invalid name
    print_resolution(context, check.resolve({role, written}));
  }
}

// ---- commands

template <int (*Command)(const cli_context&)>
int on_subscribed_source(const cli_context& context) {
  return Command(with_existing_source(context, "/~subscriptions"));
}

int create_subscription(const cli_context& context) {
  if (context.has("url") == context.has("queue"))
    throw cli_failure(exit_usage, "specify either --url URL or --queue QUEUE");
  std::vector<const char*> url_flags{"header", "dead-letter", "max-attempts", "secret-file", "out"};
  for (const auto& row : subscription_rows)
    if (row.needs_url != nullptr) url_flags.push_back(row.flag);
  for (const char* flag : url_flags)
    if (context.has(flag) && context.has("queue"))
      throw cli_failure(exit_usage, "--{} needs --url; it does not apply to a queue", flag);
  if (context.has("rate-period") && !context.has("rate")) throw cli_failure(exit_usage, "--rate-period needs --rate");
  // The file may hold the only copy of another subscription's secret.
  if (std::error_code ignored; context.has("out") && std::filesystem::exists(context.option("out"), ignored))
    throw cli_failure(exit_refused, "--out: {} exists; choose a new file", context.option("out"));
  const auto body = subscription_fields(context);
  check_secret_file(context);
  cli_client client(context);
  reference_check check(client, context.target.account);
  check_receivers(context, check);
  const auto resolved = with_new_source(context, check);
  const auto reply = client.send("POST", resolved.target.path() + "/~subscriptions", {.json = body});
  print_subscription_reply(resolved, json_of(reply, "id"));
  return exit_done;
}

int set_subscription(const cli_context& context) {
  const auto body = subscription_fields(context);
  if (body.empty()) throw cli_failure(exit_usage, "nothing to change; see burrow subscription set --help");
  const auto resolved = with_existing_source(context, "/~subscriptions");
  cli_client client(context);
  reference_check check(client, context.target.account);
  check_receivers(context, check);
  const auto reply = client.send("PATCH", subscription_path(resolved), {.json = body});
  print_subscription_reply(resolved, json_of(reply, "id"));
  return exit_done;
}

int show_subscription(const cli_context& context) {
  cli_client client(context);
  const auto subscription = client.get(subscription_path(context), "id");
  print_subscription_reply(context, subscription);
  if (context.output != output_format::table) return exit_done;
  optional_reads reads(client);
  const named_queue backlog{context.target.account, text_of(subscription, "delivery_queue")};
  print_subscription_history(subscription, reads.get("its delivery queue", backlog.path() + "/~stats", "visible"));
  return reads.exit_code();
}

int rotate_subscription(const cli_context& context) {
  auto body = cli_json::object();
  add_subscription_secret(context, body);
  check_secret_file(context);
  const auto target = subscription_path(context) + "/~rotate";
  const auto subscription = json_of(cli_client(context).send("POST", target, {.json = body}), "id");
  print_subscription_reply(context, subscription);
  if (subscription.at("previous_secret_expires").is_null())
    fmt::print(stderr, "warning: no old secret signs, so the receiver needs this secret before the next delivery\n");
  return exit_done;
}

int retry_subscription(const cli_context& context) {
  return change_subscription(context, "POST", cli_json::object(), "/~retry");
}

int test_subscription(const cli_context& context) {
  const auto path = subscription_path(context);
  cli_client client(context);
  const auto reply = client.send("POST", path + "/~test");
  const auto attempt = json_of(reply, "duration_ms");
  const bool is_delivered = count_in(attempt, "status") / 100 == 2;
  if (!print_json_list(context, attempt))
    fmt::print("{} after {} ms: {}\n", is_delivered ? "delivered" : "failed", number_of(attempt, "duration_ms"),
               attempt_result(attempt));
  return is_delivered ? exit_done : exit_failed;
}

int list_subscriptions_command(const cli_context& context) {
  cli_client client(context);
  print_subscription_list(context, subscriptions_in_scope(context, client));
  return exit_done;
}

int set_all_paused(const cli_context& context, bool paused) {
  cli_client client(context);
  auto all = subscriptions_in_scope(context, client);
  const auto unchanged = std::erase_if(all, [&](const cli_json& one) { return one.at("paused") == paused; });
  if (all.empty() && unchanged > 0 && context.output == output_format::table) {
    if (!context.quiet)
      fmt::print(stderr, "{}\n", paused ? "all subscriptions are already paused" : "no subscription is paused");
    return exit_done;
  }
  const auto question =
      fmt::format("This {} {}.", paused ? "pauses" : "resumes", human_count(all.size(), "subscription"));
  if (!all.empty()) confirm(context, question);
  client.retry(retry_policy::all);
  std::vector<cli_json> changed;
  for (auto& one : all) {
    const auto path = fmt::format("/v1.0/{}/{}/~subscriptions/{}", url_segment(text_of(one, "account")),
                                  url_segment(text_of(one, "source")), url_segment(text_of(one, "id")));
    try {
      const auto reply = client.send("PATCH", path, {.json = {{"paused", paused}}, .expected = {404}});
      if (reply.status == 404) continue; // it has expired or was deleted meanwhile
    } catch (const cli_failure& failure) {
      throw failure.followed_by(fmt::format("{} of {} subscriptions were changed. Fix the cause and repeat the command",
                                            changed.size(), all.size()));
    }
    one["paused"] = paused;
    changed.push_back(std::move(one));
  }
  print_subscription_list(context, changed);
  return exit_done;
}

int set_subscription_paused(const cli_context& context, bool paused) {
  if (context.has("all") == (context.words.size() == 2))
    throw cli_failure(exit_usage, "specify either ACCOUNT/QUEUE and ID, or --all");
  if (context.has("all"))
    return set_all_paused(with_existing_source(context, "/~subscriptions", retry_policy::all), paused);
  return change_subscription(with_existing_source(context, "/~subscriptions"), "PATCH", {{"paused", paused}});
}

int pause_subscription(const cli_context& context) { return set_subscription_paused(context, true); }
int resume_subscription(const cli_context& context) { return set_subscription_paused(context, false); }

int delete_subscription(const cli_context& context) {
  const auto path = subscription_path(context);
  cli_client client(context);
  const auto subscription = client.get(path, "id");
  const auto what = fmt::format("the subscription of {} and its {}", one_line(subscription_target(subscription), 80),
                                human_count(backlog_size(subscription), "undelivered message"));
  confirm(context, fmt::format("This deletes {}.", what));
  client.send("DELETE", path);
  const cli_json outcome{{"id", text_of(subscription, "id")}, {"deleted", true}};
  if (!print_json_list(context, outcome) && !context.quiet) fmt::print("deleted {}\n", what);
  return exit_done;
}

enum class control_use : std::uint8_t { create_for_queue, create, set };

std::string_view control_placeholder(const subscription_row& row) {
  return row.is_switch() ? "" : row.type == queue::setting_type::seconds ? "DURATION" : "N";
}

std::string controls_usage(control_use use) {
  std::string usage;
  for (const auto& row : subscription_rows) {
    if (use == control_use::create_for_queue && row.needs_url != nullptr) continue;
    usage += fmt::format("[--{}", row.flag);
    if (!row.is_switch()) usage += fmt::format(" {}", control_placeholder(row));
    if (row.is_switch() && use == control_use::set) usage += fmt::format(" | --no-{}", row.flag);
    usage += "] ";
  }
  return usage;
}

/// Inserts the flags of the table before --filter.
std::vector<cli_flag> with_control_flags(std::span<const cli_flag> others, control_use use) {
  static std::deque<std::string> negations; // a flag does not own its name
  const auto filter = std::ranges::find(others, std::string_view("filter"), &cli_flag::name);
  std::vector<cli_flag> flags(others.begin(), filter);
  const bool sets = use == control_use::set;
  for (const auto& row : subscription_rows) {
    flags.push_back({row.flag, control_placeholder(row), sets && !row.is_switch() ? row.set_help : row.create_help});
    if (sets && row.is_switch())
      flags.push_back({negations.emplace_back(std::string("no-") + row.flag), "", row.set_help});
  }
  flags.insert(flags.end(), filter, others.end());
  return flags;
}

constexpr cli_flag subscription_secret_flag{
    "secret-file", "FILE", "Use the whsec_ secret in this file, or - for standard input. Default: generate a secret."};
constexpr cli_flag subscription_out_flag{"out", "FILE", "Write the secret to a private file. Default: print it."};
constexpr cli_flag subscription_create_flags[] = {
    {"url", "URL", "POST each message to this http:// or https:// URL. Required without --queue."},
    {"queue", "QUEUE", "Copy each message to this queue of the same account. Required without --url."},
    {"header", "HEADER", "Add 'NAME: VALUE' to each request. Repeat for more headers. Default: none.", flag_repeats},
    {"dead-letter", "QUEUE", "Move a message here after its last failed attempt. Default: SOURCE-dead."},
    {"max-attempts", "N", "Attempts per message, 1 to 1000. Default: 30."},
    {"filter", "POLICY", "On a topic, copy only messages that match this JSON policy, or that in @FILE. Default: all."},
    {"filter-scope", "SCOPE", "What the filter looks at: attributes or body. Default: attributes."},
    {"ttl", "DURATION", "Delete the subscription after this time, such as 12h. Default: never."},
    {"paused", "", "Collect messages, but deliver none until the subscription is resumed."},
    subscription_secret_flag,
    subscription_out_flag,
};
constexpr cli_flag subscription_set_flags[] = {
    {"url", "URL", "New URL of a webhook. Default: unchanged."},
    {"queue", "QUEUE", "New target of a subscription that copies to a queue. Default: unchanged."},
    {"header", "HEADER", "Replace all headers with 'NAME: VALUE'. Repeat for more; '' removes all. Default: unchanged.",
     flag_repeats | flag_may_be_empty},
    {"dead-letter", "QUEUE", "Queue for failed messages; '' means SOURCE-dead. Default: unchanged.", flag_may_be_empty},
    {"max-attempts", "N", "Attempts per message, 1 to 1000. Default: unchanged."},
    {"filter", "POLICY", "New JSON policy, or @FILE; '' removes the filter. Default: unchanged.", flag_may_be_empty},
    {"filter-scope", "SCOPE", "What the filter looks at: attributes or body. Default: unchanged."},
    {"ttl", "DURATION", "Time from now until the subscription is deleted; 0 means never. Default: unchanged."},
};
constexpr cli_flag subscription_rotate_flags[] = {subscription_secret_flag, subscription_out_flag};
constexpr cli_flag subscription_pause_flags[] = {
    {"all", "",
     "Apply to all subscriptions of the queue, of the account, or of the cluster. With a key that is restricted to "
     "exact queue names, specify the queue."}};

std::string subscription_example(const char* verb, const char* flags = "") {
  return fmt::format("  burrow subscription {} shop/orders 01JG8Z3V5T9KQ2M7X4C6B1N0RD{}\n", verb, flags);
}

std::vector<cli_command> webhook_commands() {
  return {
      {"subscription rotate", "burrow subscription rotate ACCOUNT/QUEUE ID [--secret-file FILE] [--out FILE]",
       "Replace the secret of a webhook. The old one also signs for 24 hours, if it can be decrypted.",
       subscription_example("rotate", " --out hook.secret"), subscription_rotate_flags,
       arg::list(arg::queue, arg::subscription), on_subscribed_source<rotate_subscription>},
      {"subscription retry", "burrow subscription retry ACCOUNT/QUEUE ID",
       "Send the messages that wait for a retry now, for example after the receiver was repaired.",
       subscription_example("retry"), no_flags, arg::list(arg::queue, arg::subscription),
       on_subscribed_source<retry_subscription>},
      {"subscription test", "burrow subscription test ACCOUNT/QUEUE ID",
       "Send one signed sample to a webhook, and print the result. The exit code is 1 unless the status is 2xx.",
       subscription_example("test"), no_flags, arg::list(arg::queue, arg::subscription),
       on_subscribed_source<test_subscription>},
  };
}

cli_command subscription_create_command() {
  static const auto flags_of_create = with_control_flags(subscription_create_flags, control_use::create);
  return {
      "subscription create",
      "burrow subscription create ACCOUNT/QUEUE --queue QUEUE " + controls_usage(control_use::create_for_queue) +
          "[--filter POLICY] [--filter-scope SCOPE] [--ttl DURATION] [--paused]\n"
          "burrow subscription create ACCOUNT/QUEUE --url URL [--header HEADER]... [--dead-letter QUEUE] "
          "[--max-attempts N] " +
          controls_usage(control_use::create) +
          "[--filter POLICY] [--filter-scope SCOPE] "
          "[--ttl DURATION] [--paused] [--secret-file FILE] [--out FILE]",
      "Deliver a copy of each new message to a queue or a URL. The secret that signs the requests to a URL is shown "
      "only once.",
      "  burrow subscription create shop/orders --queue audit\n"
      "  burrow subscription create shop/orders --url https://erp.example/hook --dead-letter orders-failed\n",
      flags_of_create,
      arg::list(arg::queue),
      create_subscription};
}

} // namespace

std::vector<cli_command> subscription_commands() {
  static const auto flags_of_set = with_control_flags(subscription_set_flags, control_use::set);
  std::vector<cli_command> all{
      subscription_create_command(),
      {"subscription list", "burrow subscription list [ACCOUNT | ACCOUNT/QUEUE]",
       "List subscriptions with their state and backlog. Without an argument, list those of all accounts. With a key "
       "that is restricted to exact queue names, specify the queue.",
       "  burrow subscription list shop/orders\n  burrow subscription list --output json\n", no_flags,
       arg::list(arg::scope.optional()), on_subscribed_source<list_subscriptions_command>},
      {"subscription show", "burrow subscription show ACCOUNT/QUEUE ID",
       "Show a subscription with its backlog and its recent attempts.", subscription_example("show"), no_flags,
       arg::list(arg::queue, arg::subscription), on_subscribed_source<show_subscription>},
      {"subscription set",
       "burrow subscription set ACCOUNT/QUEUE ID [--url URL | --queue QUEUE] [--header HEADER]... "
       "[--dead-letter QUEUE] [--max-attempts N] " +
           controls_usage(control_use::set) + "[--filter POLICY] [--filter-scope SCOPE] [--ttl DURATION]",
       "Change a subscription. It keeps its backlog and its secret.", subscription_example("set", " --max-attempts 10"),
       flags_of_set, arg::list(arg::queue, arg::subscription), set_subscription},
      {"subscription pause",
       "burrow subscription pause ACCOUNT/QUEUE ID\nburrow subscription pause [ACCOUNT | ACCOUNT/QUEUE] --all",
       "Stop deliveries. New messages are added to the backlog.", subscription_example("pause"),
       subscription_pause_flags, arg::list(arg::scope.optional(), arg::subscription.optional()), pause_subscription},
      {"subscription resume",
       "burrow subscription resume ACCOUNT/QUEUE ID\nburrow subscription resume [ACCOUNT | ACCOUNT/QUEUE] --all",
       "Resume deliveries, starting with the backlog.",
       subscription_example("resume") + "  burrow subscription resume --all     # after a restore\n",
       subscription_pause_flags, arg::list(arg::scope.optional(), arg::subscription.optional()), resume_subscription},
      {"subscription delete", "burrow subscription delete ACCOUNT/QUEUE ID",
       "Delete a subscription and its undelivered messages. Copies on their way to a queue still arrive.",
       subscription_example("delete"), no_flags, arg::list(arg::queue, arg::subscription),
       on_subscribed_source<delete_subscription>},
  };
  std::ranges::move(webhook_commands(), std::inserter(all, all.end() - 1));
  return all;
}

} // namespace burrow
