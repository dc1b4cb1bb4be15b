// What the arguments of a command name. Its row says so; the parser, resolve_target() and completion read it there.
#pragma once

#include "node/cli/client/client.hpp"

namespace burrow {

enum class argument_kind : std::uint8_t {
  text,
  file,
  account,
  tenant,           ///< an account that is registered
  queue,            ///< ACCOUNT/QUEUE, or QUEUE in the account of the context or the key
  topic,            ///< written like a queue
  scope,            ///< an ACCOUNT that the key may use, or else a queue; always a queue if another argument follows
  queue_filter,     ///< the same, but an empty part matches everything
  queue_or_account, ///< a queue, unless the default account has none of that name and the key may use such an account
  shard_or_queue,
  shard,
  subscription,
  key,
  node,
  context,
  shell,
};

struct cli_argument {
  std::string_view label;
  argument_kind kind = argument_kind::text;
  bool is_required = true;
  std::size_t count_max = 1;

  [[nodiscard]] constexpr cli_argument optional() const { return {label, kind, false, count_max}; }
  [[nodiscard]] constexpr cli_argument up_to(std::size_t count) const { return {label, kind, is_required, count}; }
};

/// The parts of a row, as in `arg::list(arg::queue, arg::text("BODY").optional())`.
namespace arg {

template <class... Arguments>
std::vector<cli_argument> list(Arguments... arguments) {
  return {arguments...};
}
constexpr cli_argument text(std::string_view label) { return {label}; }
constexpr cli_argument file(std::string_view label) { return {label, argument_kind::file}; }
inline constexpr cli_argument account{"ACCOUNT", argument_kind::account};
inline constexpr cli_argument tenant{"TENANT", argument_kind::tenant};
inline constexpr cli_argument queue{"ACCOUNT/QUEUE", argument_kind::queue};
inline constexpr cli_argument topic{"ACCOUNT/TOPIC", argument_kind::topic};
inline constexpr cli_argument scope{"ACCOUNT[/QUEUE]", argument_kind::scope};
inline constexpr cli_argument queue_filter{"ACCOUNT[/QUEUE]", argument_kind::queue_filter};
inline constexpr cli_argument queue_or_account{"ACCOUNT[/QUEUE]", argument_kind::queue_or_account};
inline constexpr cli_argument shard_or_queue{"SHARD|ACCOUNT/QUEUE", argument_kind::shard_or_queue};
inline constexpr cli_argument shard{"SHARD", argument_kind::shard};
inline constexpr cli_argument subscription{"ID", argument_kind::subscription};
inline constexpr cli_argument key{"ID", argument_kind::key};
inline constexpr cli_argument node{"NODE", argument_kind::node};
inline constexpr cli_argument context{"NAME", argument_kind::context};
inline constexpr cli_argument shell{"bash|zsh|fish", argument_kind::shell};
inline constexpr cli_argument settings = text("NAME=VALUE").optional().up_to(63);

} // namespace arg

/// Sets `context.target` if the first argument, which is of this kind, names an account, a queue or a topic. A default
/// account is also added to the argument itself. `retries` applies to the request for the key's account.
void resolve_target(argument_kind kind, cli_context& context, retry_policy retries);
/// Empty for an operator, without a key, and if the endpoint does not tell.
[[nodiscard]] std::string account_of_key(cli_client& client);
/// The account of the first argument, or else that of the key, or else all accounts.
[[nodiscard]] std::vector<std::string> accounts_in_scope(const cli_context& context, cli_client& client);

} // namespace burrow
