// `burrow key` and `burrow auth`: who may do what. Secrets come from standard input and are shown once.
#include "actors/common/text_file.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/base/files/private_file.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/cluster_reader.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <iterator>

namespace burrow {
namespace {

constexpr std::uint64_t life_s_max = 10ULL * 366 * 86'400;

/// A time as an operator says it, put into an order.
void add_seconds(const cli_context& context, const char* flag, cli_json& order, const char* member,
                 std::uint64_t least = 0) {
  if (!context.has(flag)) return;
  const auto seconds = parse_seconds(context.option(flag));
  if (!seconds || *seconds < least || *seconds > life_s_max)
    throw cli_failure(exit_usage, "--{} must be a duration like 90d or 24h, not \"{}\"", flag,
                      one_line(context.option(flag), 40));
  order[member] = *seconds;
}

cli_json send_key_change(const cli_context& context, const cli_json& change) {
  return json_of(cli_client(context).send("POST", "/admin/v1/keys", {.json = change}), "missing");
}

/// A new key: to a file, or to people with what to do with it.
int show_new(const cli_context& context, const cli_json& made) {
  const int code = warn_of_missing(made);
  if (made.contains("issuer")) {
    if (made.contains("warning")) fmt::print(stderr, "warning: {}\n", text_of(made, "warning"));
    if (!print_json_list(context, made))
      fmt::print("id       {}\nissuer   {}\n", text_of(made, "id"), text_of(made, "issuer"));
    return code;
  }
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
      throw cli_failure(exit_failed, "{}; the key {} was created, but its secret is lost: delete the key",
                        wrote.error().context, text_of(made, "id"));
    if (!context.quiet) fmt::print("id       {}\nsecret   in {}\n", text_of(made, "id"), file);
    return code;
  }
  if (print_json_list(context, made)) return code;
  fmt::print("id       {}\nsecret   {}   (shown only once)\n", text_of(made, "id"), text_of(made, "secret"));
  fmt::print("TOKEN={}\n", token);
  if (!context.quiet) fmt::print("curl -H \"Authorization: Bearer $TOKEN\" http://HOST:PORT/v1.0/ACCOUNT/QUEUE\n");
  return code;
}

/// What `create` and `import` have in common.
void describe(const cli_context& context, cli_json& out) {
  if (!context.words.empty()) out["tenant"] = context.target.account;
  out["role"] = context.option("role", "owner");
  out["queues"] = cli_json::array();
  for (const auto& [name, value] : context.options)
    if (name == "queue") out["queues"].push_back(value);
  if (context.has("label")) out["label"] = context.option("label");
  add_seconds(context, "expires", out, "expires_s", 1);
}

int create_key(const cli_context& context) {
  cli_json what{{"action", "create"}};
  describe(context, what);
  if (context.has("certificate")) what["certificate"] = context.option("certificate");
  if (context.has("certificate") && context.has("out"))
    throw cli_failure(exit_usage, "--out cannot be used with --certificate: such a key has no secret");
  if (context.has("issuer") != context.has("claim"))
    throw cli_failure(exit_usage, "--issuer and --claim must be used together");
  if (context.has("issuer") && context.has("out"))
    throw cli_failure(exit_usage, "--out cannot be used with --issuer: such a key has no secret");
  if (context.has("issuer")) what["issuer"] = context.option("issuer");
  for (const auto& [name, value] : context.options)
    if (name == "claim") what["claims"].push_back(value);
  return show_new(context, send_key_change(context, what));
}

/// One line from a terminal, or else all of standard input, which may be a file that was saved on Windows.
result<std::string> read_secret_input() {
  if (::isatty(STDIN_FILENO) == 0) return read_text_input("-");
  fmt::print(stderr, "Enter the secret: ");
  std::string line;
  std::getline(std::cin, line);
  return decode_text(line);
}

int import_key(const cli_context& context) {
  cli_json what{{"action", "import"}, {"id", context.option("id")}};
  describe(context, what);
  const auto input = or_fail(read_secret_input(), exit_usage, "cannot read the secret: ");
  const auto secret = input.substr(0, input.find_last_not_of(" \n") + 1);
  if (secret.find('\n') != secret.npos)
    throw cli_failure(exit_usage, "standard input has more than one line; the secret must be a single line");
  what["secret"] = secret;
  const auto made = send_key_change(context, what);
  if (!print_json_list(context, made)) fmt::print("id       {}\n", text_of(made, "id"));
  return warn_of_missing(made);
}

/// The strings of a list in a key, separated by spaces.
std::string key_list_text(const cli_json& key, const char* field) {
  std::string text;
  for (const auto& one : key.value(field, cli_json::array()))
    text += (text.empty() ? "" : " ") + (one.is_string() ? one.get<std::string>() : "-");
  return text;
}

void print_token_explanation(const cli_context& context, const cli_json& explained) {
  std::vector<std::vector<std::string>> claims, checks, keys;
  const auto all_claims = explained.value("claims", cli_json());
  for (const auto& claim : all_claims.items())
    claims.push_back({one_line(claim.key(), 60), one_line(claim.value().dump(), 1000)});
  for (const auto& check : explained.value("checks", cli_json::array()))
    checks.push_back({text_of(check, "check"), check.value("passed", false) ? "ok" : text_of(check, "detail")});
  for (const auto& key : explained.value("keys", cli_json::array())) {
    const auto queues = key_list_text(key, "queues"), unmet = key_list_text(key, "unmet");
    keys.push_back({text_of(key, "id"), one_line(text_of(key, "tenant"), 40), text_of(key, "role"),
                    queues.empty() ? "all" : one_line(queues, 40), one_line(text_of(key, "label"), 40),
                    unmet.empty() ? "matches, " + text_of(key, "state") : "needs " + one_line(unmet, 400)});
  }
  if (!claims.empty()) fmt::print("{}\n", table_text({"CLAIM", "VALUE"}, claims, context.heads));
  fmt::print("{}\n", table_text({"CHECK", "RESULT"}, checks, context.heads));
  if (!keys.empty())
    fmt::print("{}\n", table_text({"KEY", "TENANT", "ROLE", "QUEUES", "LABEL", "RESULT"}, keys, context.heads));
  else if (const auto issuer = text_of(explained, "issuer"); issuer != "-")
    fmt::print("no key has the issuer {}\n", issuer);
  for (const auto& key : explained.value("keys", cli_json::array()))
    for (const auto& warning : key.value("warnings", std::vector<std::string>{}))
      fmt::print("warning: key {}: {}\n", text_of(key, "id"), one_line(warning, 1500));
  fmt::print("the token is {}\n", explained.value("accepted", false) ? "accepted" : "refused");
}

int explain_token(const cli_context& context) {
  const auto input = or_fail(read_secret_input(), exit_usage, "cannot read the token: ");
  auto token = input;
  std::erase_if(token, [](char c) { return c == ' ' || c == '\n' || c == '\t'; });
  if (token.empty() || !utf8_is_valid(token))
    throw cli_failure(exit_usage, "standard input must contain the token\nusage: burrow key explain < TOKEN");
  const auto explained =
      json_of(cli_client(context).send("POST", "/admin/v1/keys/explain", {.json = {{"token", token}}}), "accepted");
  if (!print_json_list(context, explained)) print_token_explanation(context, explained);
  return explained.value("accepted", false) ? exit_done : exit_refused;
}

int rotate_key(const cli_context& context) {
  cli_json what{{"action", "rotate"}, {"id", context.words[0]}};
  add_seconds(context, "overlap", what, "overlap_s");
  add_seconds(context, "expires", what, "expires_s", 1);
  return show_new(context, send_key_change(context, what));
}

int change_key(const cli_context& context, const char* action) {
  const auto done = send_key_change(context, {{"action", action}, {"id", context.words[0]}});
  if (!print_json_list(context, done) && !context.quiet) fmt::print("{} {}d\n", context.words[0], action);
  return warn_of_missing(done);
}

/// An order about all keys, a part at a time: no other order waits for all of them. The last answer, with the sum of
/// what was changed, and the exit code.
std::pair<cli_json, int> order_in_parts(const cli_context& context, cli_json what) {
  for (std::uint64_t changed = 0;;) {
    auto done = send_key_change(context, what);
    const int code = warn_of_missing(done);
    changed += done.value("changed", std::uint64_t{0});
    const auto next = done.find("next");
    if (next != done.end() && next->is_number_unsigned()) {
      what["page"] = *next;
      continue;
    }
    done["changed"] = changed;
    done.erase("next");
    done.erase("missing");
    return {done, code};
  }
}

int enable_keys(const cli_context& context) {
  if (context.has("restored") == !context.words.empty())
    throw cli_failure(exit_usage, "specify either an ID or --restored\nusage: burrow key enable ID | --restored");
  if (!context.has("restored")) return change_key(context, "enable");
  const auto [done, code] = order_in_parts(context, {{"action", "enable"}, {"restored", true}});
  if (!print_json_list(context, done) && !context.quiet)
    fmt::print("enabled {} keys that the restore had disabled\n", number_of(done, "changed"));
  return code;
}

int reseal_keys(const cli_context& context) {
  const auto [done, code] = order_in_parts(context, {{"action", "reseal"}});
  if (!print_json_list(context, done) && !context.quiet)
    fmt::print("{} secrets were re-encrypted\n", number_of(done, "changed"));
  const auto locked = done.value("locked", std::uint64_t{0});
  if (locked == 0) return code;
  fmt::print(stderr, "warning: {} secrets are unchanged because the node lacks the key that encrypted them\n", locked);
  return exit_warnings;
}

std::string state_of(const cli_json& key) {
  if (key.value("disabled", false)) return "disabled";
  if (key.value("restored", false)) return "off since a restore";
  const auto until = text_of(key, "expires");
  return until == "-" ? "" : "until " + until.substr(0, 16);
}

int list_keys(const cli_context& context) {
  cli_client client(context);
  const auto query = context.words.empty() ? "" : "?tenant=" + url_segment(context.target.account);
  const auto all = read_all(client, "/admin/v1/keys" + query, "keys");
  if (print_json_list(context, all)) return exit_done;
  std::vector<std::vector<std::string>> rows;
  for (const auto& key : all) {
    const auto queues = key_list_text(key, "queues");
    auto label = text_of(key, "label");
    if (const auto certificate = text_of(key, "certificate"); certificate != "-")
      label += (label.empty() ? "" : " ") + certificate;
    const auto claims = key_list_text(key, "claims");
    if (!claims.empty()) label += (label.empty() ? "" : " ") + text_of(key, "issuer") + ": " + claims;
    rows.push_back({text_of(key, "id"), one_line(text_of(key, "tenant"), 40), text_of(key, "role"),
                    queues.empty() ? "all" : one_line(queues, 40), one_line(label, claims.empty() ? 60 : 120),
                    text_of(key, "last_used").substr(0, 16), state_of(key)});
  }
  print_table(context, {"ID", "TENANT", "ROLE", "QUEUES", "LABEL", "LAST USED", "STATE"}, rows,
              "no keys; create one with burrow key create");
  return exit_done;
}

int auth_off(const cli_context& context) {
  if (!context.has("force") || context.option("force").empty())
    throw cli_failure(exit_refused, "once nodes start with auth = none, any client that reaches a port has full access "
                                    "to all accounts; to proceed, run burrow auth off --force REASON");
  const cli_json what{{"action", "off"}, {"reason", context.option("force")}};
  const auto done = json_of(cli_client(context).send("POST", "/admin/v1/auth", {.json = what}), "was");
  if (!print_json_list(context, done) && !context.quiet)
    fmt::print("nodes may start with auth = none again; running nodes are not affected\n");
  return warn_of_missing(done);
}

constexpr const char* an_id = "BK3QWX7R2MZD5TNA6JVE";

constexpr cli_flag key_role{
    "role", "ROLE",
    "reader, producer, consumer, worker or owner for a tenant; operator or monitor for the cluster. Default: owner."};
constexpr cli_flag key_queue{
    "queue", "PATTERN",
    "Restrict the key to a queue (orders) or a prefix (orders*). Repeat for up to 16 patterns. Default: all queues.",
    flag_repeats};
constexpr cli_flag key_label{"label", "TEXT", "Description shown by burrow key list. Default: none."};
constexpr cli_flag key_expires{"expires", "DURATION", "Lifetime, such as 90d or 24h. Default: the key never expires."};
constexpr cli_flag key_out{"out", "FILE", "Write the new key to a private file. Default: print it."};
constexpr cli_flag key_create_flags[] = {
    key_role,
    key_queue,
    key_expires,
    key_label,
    key_out,
    {"certificate", "SUBJECT",
     "Authenticate by a client certificate with this subject, such as CN=till-7. "
     "The key then has no secret. Default: generate a secret."},
    {"issuer", "NAME",
     "Authenticate by OpenID Connect tokens of this entry in oidc.issuers. The key then has no secret. "
     "Default: generate a secret."},
    {"claim", "NAME=VALUE",
     "A claim that the token must have. NAME may be a JSON Pointer. Repeat for up to 8 claims, which "
     "must all match. Required with --issuer.",
     flag_repeats}};
constexpr cli_flag key_enable_flags[] = {
    {"restored", "",
     "Enable all keys that a restore disabled. Keys that were disabled before the backup stay disabled."}};
constexpr cli_flag key_rotate_flags[] = {
    {"overlap", "DURATION", "Time that the old key stays valid. Default: 0."},
    {"expires", "DURATION", "Lifetime of the new key. Default: that of the old key, counted from now."},
    key_out};
constexpr cli_flag key_import_flags[] = {
    {"id", "ID", "Id of the key, 16 to 64 letters and digits. Required."}, key_role, key_queue, key_label, key_expires};
constexpr cli_flag auth_off_flags[] = {
    {"force", "REASON", "Confirm the change. REASON is written to the audit log. Required."}};

/// A verb that takes the id of a key and nothing else.
cli_command of_id(const char* verb, const char* summary) {
  return {fmt::format("key {}", verb),
          fmt::format("burrow key {} ID", verb),
          summary,
          fmt::format("  burrow key {} {}\n", verb, an_id),
          no_flags,
          arg::list(arg::key),
          [verb](const cli_context& context) { return change_key(context, verb); }};
}

/// What concerns every key.
std::vector<cli_command> commands_of_all() {
  return {
      {"key explain", "burrow key explain < TOKEN",
       "Show an OpenID Connect token's claims, the result of each check, and the keys that it matches.",
       "  burrow key explain < /run/burrow/token\n", no_flags, arg::list(), explain_token},
      {"key reseal", "burrow key reseal",
       "Re-encrypt the secrets of all keys, and the secrets and headers of all webhooks, with the last key in "
       "secret_key_file.",
       "  burrow cert secrets --out /etc/burrow     # copy the file to each node; restart them in turn\n"
       "  burrow key reseal\n",
       no_flags, arg::list(), reseal_keys},
      {"auth off", "burrow auth off --force REASON",
       "Allow nodes to start with auth = none after authentication was enabled.",
       "  burrow auth off --force 'moving to a closed network'\n", auth_off_flags, arg::list(), auth_off},
  };
}

} // namespace

std::vector<cli_command> key_commands() {
  std::vector<cli_command> out{
      {"key create",
       "burrow key create [TENANT] [--role reader|producer|consumer|worker|owner|operator|monitor] "
       "[--queue NAME|NAME*]... [--expires 90d] [--label TEXT] "
       "[--out FILE | --certificate SUBJECT | --issuer NAME --claim NAME=VALUE...]",
       "Create a key and show its secret once.",
       "  burrow key create shop --role producer --queue 'orders*' --label till-7\n"
       "  burrow key create shop --role consumer --certificate CN=till-7\n"
       "  burrow key create shop --role worker --issuer k8s --claim sub=system:serviceaccount:shop:mailer\n"
       "  burrow key create --role operator --label anna --out anna.key\n",
       key_create_flags, arg::list(arg::tenant.optional()), create_key},
      {"key list", "burrow key list [TENANT]",
       "List keys, without their secrets. The time of last use covers only what the running nodes have seen.",
       "  burrow key list shop\n  burrow key list --output json\n", no_flags, arg::list(arg::tenant.optional()),
       list_keys},
      of_id("disable", "Disable a key until it is enabled again. Its long polls are cancelled."),
      {"key enable", "burrow key enable ID | --restored", "Enable a disabled key.",
       fmt::format("  burrow key enable {}\n  burrow key enable --restored\n", an_id), key_enable_flags,
       arg::list(arg::key.optional()), enable_keys},
      of_id("delete", "Delete a key permanently."),
      {"key rotate", "burrow key rotate ID [--overlap 24h] [--expires 90d] [--out FILE]",
       "Replace a key with a new one that has the same permissions.",
       fmt::format("  burrow key rotate {} --overlap 24h\n", an_id), key_rotate_flags, arg::list(arg::key), rotate_key},
      {"key import",
       "burrow key import TENANT --id ID [--role ROLE] [--queue NAME|NAME*]... [--label TEXT] [--expires 90d] < SECRET",
       "Create a key with your own secret, for tests and deployments. The secret is read from standard input and must "
       "have at least 32 characters: letters, digits and -._~+/=",
       "  burrow key import shop --id deployment0000000001 --role producer < secret.txt\n", key_import_flags,
       arg::list(arg::tenant), import_key},
  };
  std::ranges::move(commands_of_all(), std::back_inserter(out));
  return out;
}

} // namespace burrow
