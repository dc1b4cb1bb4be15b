#include "node/cli/names/arguments.hpp"

#include "node/base/text.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/client/keys.hpp"
#include "node/cli/names/names.hpp"
#include "node/server/dialects.hpp"

namespace burrow {
namespace {

std::string default_account(const cli_context& context, retry_policy retries) {
  auto saved = saved_account_of(context, split_endpoints(endpoint_list_of(context).urls).front());
  if (!saved.empty()) return saved;
  cli_client client(context);
  client.retry(retries);
  return account_of_key(client);
}

/// For a name that could mean an account or a queue. An operator may use every account, and a person several.
bool may_use_account(const cli_context& context, const std::string& name) {
  cli_client client(context);
  client.retry(retry_policy::refusals);
  const auto own = account_of_key(client);
  if (own.empty() || own == name) return true;
  return client.send("GET", with_query("/admin/v1/endpoints", {{"account", name}}), {.expected = {403}}).status != 403;
}

/// The queue must exist. Otherwise a command for an account, given the wrong key, would succeed without doing anything.
bool means_own_queue(const cli_context& context, const std::string& name) {
  if (may_use_account(context, name)) return false;
  const auto account = default_account(context, retry_policy::refusals);
  cli_client client(context);
  client.retry(retry_policy::refusals);
  optional_reads reads(client);
  return !is_unknown_queue(reads, {account, name}) || !is_unknown_queue(reads, {account, name + sns_topic_suffix()});
}

bool means_account(const cli_context& context, const std::string& name, retry_policy retries) {
  const auto account = default_account(context, retries);
  if (account.empty()) return true;
  if (!may_use_account(context, name)) return false;
  cli_client client(context);
  client.retry(retry_policy::refusals);
  optional_reads reads(client);
  return is_unknown_queue(reads, {account, name});
}

} // namespace

void resolve_target(argument_kind kind, cli_context& context, retry_policy retries) {
  auto& word = context.words.front();
  const bool has_slash = word.find('/') != std::string::npos;
  switch (kind) {
  case argument_kind::queue:
  case argument_kind::topic: break;
  case argument_kind::queue_or_account:
    if (has_slash || word.empty() || !means_account(context, word, retries)) break;
    context.target.account = word;
    return;
  case argument_kind::shard_or_queue:
    if (has_slash) break;
    return;
  case argument_kind::scope:
    if (has_slash || context.words.size() > 1) break;
    if (word.empty()) throw cli_failure(exit_usage, "ACCOUNT is empty");
    if (means_own_queue(context, word)) break;
    [[fallthrough]];
  case argument_kind::account:
  case argument_kind::tenant: context.target.account = word; return;
  case argument_kind::queue_filter:
    if (!has_slash && !word.empty() && means_own_queue(context, word)) break;
    context.target = named_queue::split(word);
    return;
  default: return;
  }
  if (!has_slash && !word.empty())
    if (const auto account = default_account(context, retries); !account.empty()) word.insert(0, account + '/');
  context.target = named_queue::split(word);
  const auto& [account, name] = context.target;
  if (account.empty() || name.empty() || name.find('/') != std::string::npos)
    throw cli_failure(exit_usage, "a queue name must be ACCOUNT/QUEUE, not \"{}\"", one_line(word, 60));
}

std::string account_of_key(cli_client& client) {
  if (!client.connection().has_credential()) return {};
  const auto reply = client.send("GET", "/admin/v1/endpoints", {.expected = {403, 404}});
  const auto account = reply.status == 200 ? json_of(reply, "urls").value("account", cli_json()) : cli_json();
  return account.is_string() ? account.get<std::string>() : std::string{};
}

std::vector<std::string> accounts_in_scope(const cli_context& context, cli_client& client) {
  const auto account = context.words.empty() ? account_of_key(client) : context.target.account;
  return account.empty() ? read_account_names(client) : std::vector{account};
}

} // namespace burrow
