// `burrow key` and `burrow auth`: who may do what. Secrets come from standard input and are shown once.
#include "cluster/identity/token.hpp"
#include "node/base/operator_key.hpp"
#include "node/base/private_file.hpp"
#include "node/base/text.hpp"
#include "node/cli/cli_client.hpp"
#include "node/cli/keys.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <iterator>

namespace burrow {
namespace {

constexpr std::uint64_t life_s_max = 10ULL * 366 * 86'400;

/// A time as an operator says it, put into an order; false after an error on stderr.
bool add_seconds(const cli_context& context, const char* flag, cli_json& order, const char* member,
                 std::uint64_t least = 0) {
  if (!context.has(flag)) return true;
  const auto seconds = parse_seconds(context.option(flag));
  if (seconds && *seconds >= least && *seconds <= life_s_max)
    order[member] = *seconds;
  else
    cli_error(exit_usage,
              fmt::format("--{} is a time like 90d or 24h, not \"{}\"", flag, one_line(context.option(flag), 40)));
  return order.contains(member);
}

/// Sends an order. The nodes that do not know of it yet are named, and make the exit code one of a warning.
std::optional<cli_json> send_order(const cli_context& context, const char* path, const cli_json& what, int& code) {
  auto client = cli_client::make(context, code);
  if (!client) return std::nullopt;
  const auto reply = client->call("POST", path, what.dump(), {{"Content-Type", "application/json"}});
  if (!reply) return code = client->code(), std::nullopt;
  auto done = parse_answer(*reply);
  if (!done) return code = exit_failed, std::nullopt;
  code = warn_of_missing(*done);
  return done;
}

/// A new key: to a file, or to people with what to do with it.
int show_new(const cli_context& context, const cli_json& made, int code) {
  if (made.contains("certificate")) {
    if (print_json_list(context, made)) return code;
    fmt::print("id           {}\ncertificate  {}\n", text_of(made, "id"), text_of(made, "certificate"));
    if (!context.quiet)
      fmt::print("curl --cacert http-ca.pem --cert NAME.pem --key NAME.key https://HOST:PORT/v1.0/ACCOUNT/QUEUE\n");
    return code;
  }
  const auto token = text_of(made, "token");
  if (const auto file = context.option("out"); !file.empty()) {
    if (const auto wrote = write_private_file(file, text_of_key({"", token})); !wrote)
      return cli_error(exit_failed, fmt::format("{}; the key {} is made, and its secret is lost: delete it",
                                                wrote.error().context, text_of(made, "id")));
    if (!context.quiet) fmt::print("id       {}\nsecret   in {}\n", text_of(made, "id"), file);
    return code;
  }
  if (print_json_list(context, made)) return code;
  fmt::print("id       {}\nsecret   {}   (shown this once)\n", text_of(made, "id"), text_of(made, "secret"));
  fmt::print("TOKEN={}\n", token);
  if (!context.quiet) fmt::print("curl -H \"Authorization: Bearer $TOKEN\" http://HOST:PORT/v1.0/ACCOUNT/QUEUE\n");
  return code;
}

/// What `create` and `import` have in common; false after an error.
bool describe(const cli_context& context, cli_json& out) {
  if (!context.words.empty()) out["tenant"] = context.words[0];
  out["role"] = context.option("role", "owner");
  out["queues"] = cli_json::array();
  for (const auto& [name, value] : context.options)
    if (name == "queue") out["queues"].push_back(value);
  if (context.has("label")) out["label"] = context.option("label");
  return add_seconds(context, "expires", out, "expires_s", 1);
}

int create_key(const cli_context& context) {
  cli_json what{{"action", "create"}};
  int code = exit_usage;
  if (!describe(context, what)) return code;
  if (context.has("certificate")) what["certificate"] = context.option("certificate");
  if (context.has("certificate") && context.has("out"))
    return cli_error(exit_usage, "a key with a certificate has no secret that --out could write");
  const auto made = send_order(context, "/admin/v1/keys", what, code);
  return made ? show_new(context, *made, code) : code;
}

int import_key(const cli_context& context) {
  cli_json what{{"action", "import"}, {"id", context.option("id")}};
  int code = exit_usage;
  if (!describe(context, what)) return code;
  if (::isatty(STDIN_FILENO) != 0) fmt::print(stderr, "the secret, and Enter: ");
  std::string secret, more;
  std::getline(std::cin, secret);
  while (::isatty(STDIN_FILENO) == 0 && more.find_first_not_of(" \r") == more.npos && std::getline(std::cin, more)) {
  }
  if (more.find_first_not_of(" \r") != more.npos)
    return cli_error(exit_usage, "standard input has more than one line, and a secret is one");
  while (secret.ends_with('\r') || secret.ends_with(' ')) secret.pop_back();
  what["secret"] = secret;
  const auto made = send_order(context, "/admin/v1/keys", what, code);
  if (made && !print_json_list(context, *made)) fmt::print("id       {}\n", text_of(*made, "id"));
  return code;
}

int rotate_key(const cli_context& context) {
  cli_json what{{"action", "rotate"}, {"id", context.words[0]}};
  int code = exit_usage;
  if (!add_seconds(context, "overlap", what, "overlap_s")) return code;
  if (!add_seconds(context, "expires", what, "expires_s", 1)) return code;
  const auto made = send_order(context, "/admin/v1/keys", what, code);
  return made ? show_new(context, *made, code) : code;
}

int change_key(const cli_context& context, const char* action) {
  int code = exit_done;
  const auto done = send_order(context, "/admin/v1/keys", {{"action", action}, {"id", context.words[0]}}, code);
  if (done && !print_json_list(context, *done) && !context.quiet) fmt::print("{} {}d\n", context.words[0], action);
  return code;
}

/// An order about all keys, a part at a time: no other order waits for all of them. The last answer, with the sum of
/// what was changed; nothing after an error.
std::optional<cli_json> order_in_parts(const cli_context& context, cli_json what, int& code) {
  for (std::uint64_t changed = 0;;) {
    auto done = send_order(context, "/admin/v1/keys", what, code);
    if (!done) return std::nullopt;
    changed += done->value("changed", std::uint64_t{0});
    const auto next = done->find("next");
    if (next != done->end() && next->is_number_unsigned()) {
      what["page"] = *next;
      continue;
    }
    (*done)["changed"] = changed;
    done->erase("next");
    done->erase("missing");
    return done;
  }
}

int enable_keys(const cli_context& context) {
  if (context.has("restored") == !context.words.empty())
    return cli_error(exit_usage, "either an ID or --restored\nusage: burrow key enable ID | --restored");
  if (!context.has("restored")) return change_key(context, "enable");
  int code = exit_done;
  const auto done = order_in_parts(context, {{"action", "enable"}, {"restored", true}}, code);
  if (done && !print_json_list(context, *done) && !context.quiet)
    fmt::print("{} keys were off since the restore\n", number_of(*done, "changed"));
  return code;
}

int reseal_keys(const cli_context& context) {
  int code = exit_done;
  const auto done = order_in_parts(context, {{"action", "reseal"}}, code);
  if (!done) return code;
  if (!print_json_list(context, *done) && !context.quiet)
    fmt::print("{} secrets were sealed anew\n", number_of(*done, "changed"));
  const auto locked = done->value("locked", std::uint64_t{0});
  if (locked == 0) return code;
  fmt::print(stderr, "warning: {} stay as they are, since the node has not got the key that sealed them\n", locked);
  return exit_warnings;
}

std::string state_of(const cli_json& key) {
  if (key.value("disabled", false)) return "disabled";
  if (key.value("restored", false)) return "off since a restore";
  const auto until = text_of(key, "expires");
  return until == "-" ? "" : "until " + until.substr(0, 16);
}

int list_keys(const cli_context& context) {
  int code = exit_done;
  auto client = cli_client::make(context, code);
  if (!client) return code;
  const auto tenant = context.words.empty() ? std::string{} : "&tenant=" + url_segment(context.words[0]);
  cli_json all = cli_json::array();
  for (std::string after;;) {
    const auto page = ask_list(*client, "/admin/v1/keys?after=" + after + tenant, "keys");
    if (!page) return client->code() != exit_done ? client->code() : exit_failed;
    for (const auto& one : page->at("keys")) all.push_back(one);
    if (!page->contains("next") || !page->at("next").is_string()) break;
    after = page->at("next").get<std::string>();
  }
  if (print_json_list(context, all)) return exit_done;
  std::vector<std::vector<std::string>> rows;
  for (const auto& key : all) {
    std::string queues;
    for (const auto& one : key.value("queues", cli_json::array()))
      queues += (queues.empty() ? "" : " ") + (one.is_string() ? one.get<std::string>() : "-");
    auto label = text_of(key, "label");
    if (const auto certificate = text_of(key, "certificate"); certificate != "-")
      label += (label.empty() ? "" : " ") + certificate;
    rows.push_back({text_of(key, "id"), one_line(text_of(key, "tenant"), 40), text_of(key, "role"),
                    queues.empty() ? "all" : one_line(queues, 40), one_line(label, 60),
                    text_of(key, "last_used").substr(0, 16), state_of(key)});
  }
  if (rows.empty() && !context.quiet) fmt::print(stderr, "none\n");
  if (!rows.empty())
    fmt::print("{}",
               table_text({"ID", "TENANT", "ROLE", "QUEUES", "LABEL", "LAST USED", "STATE"}, rows, context.heads));
  return exit_done;
}

int auth_off(const cli_context& context) {
  if (!context.has("force") || context.option("force").empty())
    return cli_error(exit_refused, "afterwards whoever reaches a port owns all accounts, once nodes start with auth = "
                                   "none. To mean it: burrow auth off --force REASON");
  int code = exit_done;
  const cli_json what{{"action", "off"}, {"reason", context.option("force")}};
  const auto done = send_order(context, "/admin/v1/auth", what, code);
  if (done && !print_json_list(context, *done) && !context.quiet)
    fmt::print("nodes may start with auth = none again; those that run go on as they are\n");
  return code;
}

} // namespace

int warn_of_missing(const cli_json& done) {
  std::string names;
  for (const auto& one : done.value("missing", cli_json::array()))
    names += (names.empty() ? "" : ", ") + (one.is_string() ? one.get<std::string>() : "-");
  if (names.empty()) return exit_done;
  fmt::print(stderr,
             "warning: done, but {} does not know of it yet. A node that is cut off refuses all keys after "
             "auth.stale (30 s)\n",
             names);
  return exit_warnings;
}

namespace {

constexpr const char* an_id = "BK3QWX7R2MZD5TNA6JVE";

/// A verb that takes the id of a key and nothing else.
cli_command of_id(const char* verb, const char* summary) {
  return {fmt::format("key {}", verb),
          fmt::format("burrow key {} ID", verb),
          summary,
          fmt::format("  burrow key {} {}\n", verb, an_id),
          {},
          1,
          1,
          [verb](const cli_context& context) { return change_key(context, verb); }};
}

/// What concerns every key.
std::vector<cli_command> commands_of_all() {
  return {
      {"key reseal",
       "burrow key reseal",
       "Seals the secrets of all keys with the last key of secret_key_file.",
       "  burrow cert secrets --out /etc/burrow     # the same file to each node, restart them one by one, then\n"
       "  burrow key reseal\n",
       {},
       0,
       0,
       reseal_keys},
      {"auth off",
       "burrow auth off --force REASON",
       "Lets nodes start with auth = none where identity was on.",
       "  burrow auth off --force 'moving to a closed network'\n",
       {"force="},
       0,
       0,
       auth_off},
  };
}

} // namespace

std::vector<cli_command> key_commands() {
  std::vector<cli_command> out{
      {"key create",
       "burrow key create [TENANT] [--role reader|producer|consumer|owner|operator|monitor] [--queue NAME|NAME*]... "
       "[--expires 90d] [--label TEXT] [--out FILE | --certificate SUBJECT]",
       "Makes a key, an owner's if no role is named, and shows its secret this once. With a certificate it has none.",
       "  burrow key create shop --role producer --queue 'orders*' --label till-7\n"
       "  burrow key create shop --role consumer --certificate CN=till-7\n"
       "  burrow key create --role operator --label anna --out anna.key\n",
       {"role=", "queue=", "label=", "expires=", "out=", "certificate="},
       0,
       1,
       create_key},
      {"key list",
       "burrow key list [TENANT]",
       "Lists keys, without their secrets, and when each was last used, as far as the nodes that run have seen.",
       "  burrow key list shop\n  burrow key list --output json\n",
       {},
       0,
       1,
       list_keys},
      of_id("disable", "Refuses a key until it is enabled; held requests of it end."),
      {"key enable",
       "burrow key enable ID | --restored",
       "Lets a disabled key in again; or all that are off since a backup was restored, but for those disabled before.",
       fmt::format("  burrow key enable {}\n  burrow key enable --restored\n", an_id),
       {"restored"},
       0,
       1,
       enable_keys},
      of_id("delete", "Ends a key for good."),
      {"key rotate",
       "burrow key rotate ID [--overlap 24h] [--expires 90d] [--out FILE]",
       "Creates a key with the same rights and, by default, lifetime. The old key expires after the overlap.",
       fmt::format("  burrow key rotate {} --overlap 24h\n", an_id),
       {"overlap=", "expires=", "out="},
       1,
       1,
       rotate_key},
      {"key import",
       "burrow key import TENANT --id ID [--role ROLE] [--queue NAME|NAME*]... [--label TEXT] [--expires 90d] < SECRET",
       "Makes a key with a secret of your own, of 32 letters, digits and -._~+/= or more, for tests and deployments.",
       "  burrow key import shop --id deployment0000000001 --role producer < secret.txt\n",
       {"id=", "role=", "queue=", "label=", "expires="},
       1,
       1,
       import_key},
  };
  std::ranges::move(commands_of_all(), std::back_inserter(out));
  return out;
}

} // namespace burrow
