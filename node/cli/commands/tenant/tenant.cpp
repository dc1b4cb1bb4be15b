// `burrow tenant`: what each account holds, over all shards; who has one, and its bounds.
#include "node/base/text.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/optional_reads.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <thread>

namespace burrow {
namespace {

/// Of the last hour, and why: "12 rate, 3 rights".
std::string refusals_of(const cli_json& account) {
  if (!account.contains("refused")) return "-";
  std::string out;
  const auto refused = account.value("refused", cli_json::object());
  for (const auto& [why, count] : refused.items())
    if (count != 0)
      out += fmt::format("{}{} {}", out.empty() ? "" : ", ", human_count(count.get<std::uint64_t>()), why);
  return out.empty() ? "0" : out;
}

int usage(const cli_context& context) {
  cli_client client(context);
  cli_json all = cli_json::array();
  bool exact = true;
  const auto query = context.words.empty() ? "" : "?account=" + url_segment(context.target.account);
  const auto add_page = [&](const cli_json& page) {
    for (const auto& one : page.at("accounts")) all.push_back(one);
    exact = exact && page.value("exact", false);
    return true;
  };
  client.each_page("/admin/v1/accounts" + query, "accounts", add_page);
  if (!exact) fmt::print(stderr, "warning: some shards did not respond; these figures are lower bounds\n");
  const int done = exact ? exit_done : exit_warnings;
  if (print_json_list(context, all)) return done;
  std::vector<std::vector<std::string>> rows;
  for (const auto& one : all) {
    const auto number = [&](const char* key) { return one.value(key, std::uint64_t{0}); };
    rows.push_back({one_line(one.value("account", ""), 48), human_count(number("queues")),
                    human_count(number("messages")), human_size(number("bytes")), refusals_of(one),
                    one.value("deleted", false)     ? "being removed"
                    : one.value("suspended", false) ? "suspended"
                                                    : ""});
  }
  print_table(context, {"TENANT", "QUEUES", "MESSAGES", "SIZE", "REFUSED/H", "STATE"}, rows, "no accounts");
  return done;
}

int send_tenant_change(const cli_context& context, const char* path, const cli_json& body) {
  cli_client client(context);
  const auto reply = client.send("POST", path, {.json = body});
  const auto done = json_of(reply, "missing");
  const auto action = text_of(body, "action");
  const char* const outcome = action == "create"    ? "created"
                              : action == "suspend" ? "suspended"
                              : action == "resume"  ? "resumed"
                              : action == "set"     ? "changed"
                                                    : "revoked the pre-signed URLs of";
  if (!print_json_list(context, done) && !context.quiet)
    fmt::print("{} the tenant {}\n", outcome, one_line(context.target.account, 60));
  const bool needs_auth = count_in(body, "requests") > 0 || count_in(body, "bytes") > 0 ||
                          count_in(body, "weight") > 1 || text_of(body, "action") == "suspend";
  optional_reads reads(client);
  if (needs_auth && text_of(reads.get("the setting auth", "/admin/v1/session", "auth").value, "auth") == "none")
    fmt::print(stderr, "warning: a tenant's rates, weight and suspension have no effect while auth = none\n");
  return warn_of_missing(done);
}

int revoke_urls(const cli_context& context) {
  return send_tenant_change(context, "/admin/v1/signed-urls/revoke", {{"tenant", context.target.account}});
}

int order_tenant(const cli_context& context, const char* action) {
  cli_json what{{"action", action}, {"tenant", context.target.account}};
  for (const auto& [option, member] : {std::pair{"stored-bytes", "stored_bytes"}, {"bytes", "bytes"}}) {
    const auto text = context.option(option);
    if (text.empty()) continue;
    const auto size = parse_size(text);
    if (!size) throw cli_failure(exit_usage, "--{} must be a size like 50GiB, not \"{}\"", option, one_line(text, 40));
    what[member] = *size;
  }
  if (context.has("weight")) what["weight"] = context.number("weight", 1, 1, 100);
  if (context.has("queues")) what["queues"] = context.number("queues", 0, 0, 1'000'000'000);
  if (context.has("requests")) what["requests"] = context.number("requests", 0, 0, 1'000'000'000, "per second");
  if (context.has("label")) what["label"] = context.option("label");
  return send_tenant_change(context, "/admin/v1/tenants", what);
}

/// What an account holds.
cli_json held_by(cli_client& client, const std::string& tenant) {
  auto usage = cli_json::object();
  const auto read_usage = [&](const http_reply& reply) {
    if (reply.status == 404 && problem_type_of(reply) == "-") throw foreign_response(reply);
    if (reply.status != 404) usage = json_of(reply, "accounts").at("accounts").at(0);
  };
  client.send("GET", "/admin/v1/usage?account=" + url_segment(tenant), {.expected = {404}, .read = read_usage});
  return usage;
}

/// Whether nothing is remembered of a tenant that held the last of its messages a moment ago.
bool is_free(cli_client& client, const std::string& tenant) {
  client.retry(retry_policy::other_node);
  for (int tries = 0; tries < 15; ++tries) {
    const auto page = optional_reads(client).get("the tenants", "/admin/v1/tenants", "tenants").value;
    if (page.is_null()) return false;
    const auto& all = page.at("tenants");
    if (std::ranges::none_of(all, [&](const cli_json& one) { return text_of(one, "tenant") == tenant; })) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  return false;
}

/// Outlasts a short outage. After a longer one it fails, because success would mean that the data is gone.
void wait_for_deletion(cli_client& client, const std::string& tenant) {
  client.retry(retry_policy::short_outage);
  try {
    while (true) {
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
      const auto held = held_by(client, tenant);
      if (count_in(held, "messages") + count_in(held, "queues") == 0) return;
    }
  } catch (const cli_failure& failure) {
    throw failure.followed_by("the deletion continues; burrow tenant list shows its progress");
  }
}

int remove_tenant(const cli_context& context) {
  const auto& tenant = context.target.account;
  const auto shown = one_line(tenant, 60);
  cli_client client(context);
  const auto keys = client.get("/admin/v1/keys?tenant=" + url_segment(tenant), "keys");
  const auto held = held_by(client, tenant);
  const auto number = [&](const char* key) { return held.value(key, std::uint64_t{0}); };
  const auto count = keys.at("keys").size();
  const bool more = keys.contains("next") && !keys.at("next").is_null();
  const auto question =
      fmt::format("This permanently deletes {}: {} messages in {} queues ({}), all kept endings, and {}{} keys.", shown,
                  human_count(number("messages")), human_count(number("queues")), human_size(number("bytes")),
                  more ? "over " : "", count);
  confirm(context, question, tenant);
  const cli_json order{{"action", "delete"}, {"tenant", tenant}};
  const auto reply = client.send("POST", "/admin/v1/tenants", {.json = order, .expected = {404}});
  if (reply.status == 404) throw cli_failure(exit_not_found, "no tenant {}", shown);
  const auto done = json_of(reply, "missing");
  // The nodes go on with it whatever becomes of this command.
  if (!context.has("no-wait") && number("messages") + number("queues") > 0) wait_for_deletion(client, tenant);
  const bool free = !context.has("no-wait") && is_free(client, tenant);
  if (!print_json_list(context, done) && !context.quiet)
    fmt::print("{}: {}\n", shown, context.has("no-wait") ? "being removed" : "all its data is deleted");
  if (!context.quiet && !free)
    fmt::print(stderr, "the name can be reused once burrow tenant list no longer shows it: queues keep idempotency "
                       "keys for their dedupe_window (10 minutes by default), and tasks for a week\n");
  return warn_of_missing(done);
}

/// The tenants that `tenant prune` would delete, with what they hold.
cli_json find_orphans(cli_client& client) {
  cli_json out = cli_json::array();
  for (const auto& one : read_all(client, "/admin/v1/tenants/orphans", "orphans")) {
    if (one.value("certain", false))
      out.push_back({{"tenant", text_of(one, "tenant")}, {"label", text_of(one, "label")}});
    else
      fmt::print(stderr,
                 "note: {} has no project, but it has keys and may never have had one; to delete it, use "
                 "burrow tenant delete\n",
                 one_line(text_of(one, "tenant"), 64));
  }
  for (auto& one : out) {
    const auto held = held_by(client, text_of(one, "tenant"));
    for (const char* key : {"queues", "messages", "bytes"}) one[key] = count_in(held, key);
  }
  return out;
}

int prune_tenants(const cli_context& context) {
  cli_client client(context);
  const auto orphans = find_orphans(client);
  std::vector<std::vector<std::string>> rows;
  for (const auto& one : orphans)
    rows.push_back({one_line(text_of(one, "tenant"), 64), one_line(text_of(one, "label"), 40),
                    human_count(count_in(one, "queues")), human_count(count_in(one, "messages")),
                    human_size(count_in(one, "bytes"))});
  if (!print_json_list(context, orphans) && !rows.empty())
    fmt::print("{}", table_text({"TENANT", "LABEL", "QUEUES", "MESSAGES", "SIZE"}, rows, context.heads));
  if (rows.empty() && !context.quiet) fmt::print(stderr, "no tenants of deleted projects\n");
  if (rows.empty() || context.has("dry-run")) return exit_done;
  const auto count = human_count(rows.size(), "tenant");
  std::fflush(stdout);
  confirm(context, fmt::format("This permanently deletes {} with all messages and keys.", count));
  cli_json last = cli_json::object();
  for (const auto& one : orphans) {
    const cli_json order{{"action", "delete"}, {"tenant", one.at("tenant")}};
    const auto reply = client.send("POST", "/admin/v1/tenants", {.json = order, .expected = {404}});
    if (reply.status == 404) continue; // another operator was faster
    const auto done = json_of(reply, "missing");
    if (!done.value("missing", cli_json::array()).empty()) last = done;
  }
  if (!context.quiet) fmt::print(stderr, "removing {}; burrow tenant list shows the progress\n", count);
  return warn_of_missing(last);
}

int list_tenants(const cli_context& context) {
  cli_client client(context);
  cli_json all = cli_json::array();
  for (const auto& one : read_all(client, "/admin/v1/tenants", "tenants"))
    if (context.words.empty() || text_of(one, "tenant") == context.target.account) all.push_back(one);
  if (!context.words.empty() && all.empty())
    throw cli_failure(exit_not_found, "no tenant {}", one_line(context.target.account, 60));
  if (print_json_list(context, all)) return exit_done;
  std::vector<std::vector<std::string>> rows;
  for (const auto& one : all) {
    const auto bytes = one.value("stored_bytes", std::uint64_t{0}), queues = one.value("queues", std::uint64_t{0});
    const auto requests = one.value("requests", std::uint64_t{0}), rate = one.value("bytes", std::uint64_t{0});
    rows.push_back({one_line(text_of(one, "tenant"), 48), number_of(one, "number"),
                    bytes == 0 ? "default" : human_size(bytes), queues == 0 ? "default" : human_count(queues),
                    requests == 0 ? "default" : human_count(requests), rate == 0 ? "default" : human_size(rate),
                    number_of(one, "weight"), one_line(text_of(one, "label"), 40),
                    one.value("deleted", false)     ? "being removed"
                    : one.value("suspended", false) ? "suspended"
                                                    : ""});
  }
  print_table(context, {"TENANT", "NUMBER", "STORED", "QUEUES", "REQUESTS/S", "BYTES/S", "WEIGHT", "LABEL", "STATE"},
              rows, "no tenants; create one with burrow tenant create");
  return exit_done;
}

constexpr cli_flag tenant_limit_flags[] = {
    {"stored-bytes", "SIZE",
     "Maximum stored bytes, such as 50GiB. Default: 0, which uses the node setting limits.stored_bytes."},
    {"queues", "N", "Maximum number of queues. Default: 0, which uses limits.queues."},
    {"requests", "N", "Maximum requests per second, across all nodes. Default: 0, which uses limits.requests."},
    {"bytes", "SIZE", "Maximum bytes per second, across all nodes. Default: 0, which uses limits.bytes."},
    {"weight", "N", "Share of a busy node relative to other tenants, 1 to 100. Default: 1."},
    {"label", "TEXT", "Description shown by burrow tenant list. Default: none.", flag_may_be_empty},
};
constexpr cli_flag tenant_delete_flags[] = {{"no-wait", "", "Return without waiting for the data to be deleted."}};
constexpr cli_flag tenant_prune_flags[] = {{"dry-run", "", "Only list the tenants."}};

std::vector<cli_command> openstack_tenant_commands() {
  return {
      {"tenant prune", "burrow tenant prune [--dry-run]",
       "List the tenants whose Keystone project was deleted, and delete them after confirmation. If Keystone fails, "
       "nothing is deleted.",
       "  burrow tenant prune --dry-run\n  burrow tenant prune --yes\n", tenant_prune_flags, arg::list(),
       prune_tenants},
      {"tenant revoke-urls", "burrow tenant revoke-urls TENANT",
       "Revoke all pre-signed Zaqar URLs of a tenant. An owner can run this against a client listener.",
       "  burrow tenant revoke-urls shop\n", no_flags, arg::list(arg::tenant), revoke_urls},
  };
}

} // namespace

std::vector<cli_command> tenant_commands() {
  constexpr const char* options = "[--stored-bytes 50GiB] [--queues N] [--requests N] [--bytes 64MiB] [--weight N] "
                                  "[--label TEXT]";
  constexpr cli_argument any_account{"TENANT", argument_kind::account}; // it need not be registered
  const auto orders = [](const char* action) {
    return [action](const cli_context& context) { return order_tenant(context, action); };
  };
  std::vector<cli_command> out{
      {"tenant usage", "burrow tenant usage [TENANT]",
       "Show each tenant's queues, messages, bytes, and requests refused in the last hour.",
       "  burrow tenant usage\n  burrow tenant usage demo --output json\n", no_flags, arg::list(any_account.optional()),
       usage},
      {"tenant create", fmt::format("burrow tenant create TENANT {}", options),
       "Register an account as a tenant, so that it can have keys. The account keeps its existing data.",
       "  burrow tenant create shop --stored-bytes 50GiB --requests 2000\n", tenant_limit_flags, arg::list(any_account),
       orders("create")},
      {"tenant set", fmt::format("burrow tenant set TENANT {}", options),
       "Change a tenant's limits, weight or label. Values that you omit stay unchanged; the defaults below are those "
       "of a new tenant.",
       "  burrow tenant set shop --stored-bytes 100GiB\n  burrow tenant set shop --requests 5000 --weight 3\n",
       tenant_limit_flags, arg::list(arg::tenant), orders("set")},
      {"tenant list", "burrow tenant list [TENANT]", "List tenants and their limits.",
       "  burrow tenant list\n  burrow tenant list shop --output json\n", no_flags, arg::list(arg::tenant.optional()),
       list_tenants},
      {"tenant suspend", "burrow tenant suspend TENANT", "Refuse all keys of a tenant. Its messages are kept.",
       "  burrow tenant suspend shop\n", no_flags, arg::list(arg::tenant), orders("suspend")},
      {"tenant resume", "burrow tenant resume TENANT", "Accept the keys of a suspended tenant again.",
       "  burrow tenant resume shop\n", no_flags, arg::list(arg::tenant), orders("resume")},
      {"tenant delete", "burrow tenant delete TENANT [--no-wait]",
       "Delete a tenant: first its keys, then its messages and queues. The command shows what the tenant holds and "
       "asks you to type its name. The name stays reserved while its queues keep idempotency keys (dedupe_window, 10 "
       "minutes by default).",
       "  burrow tenant delete shop\n", tenant_delete_flags, arg::list(arg::tenant), remove_tenant},
  };
  std::ranges::move(openstack_tenant_commands(), std::back_inserter(out));
  return out;
}

} // namespace burrow
