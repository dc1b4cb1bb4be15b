// `burrow completion`: what a shell asks when somebody presses tab. The scripts are thin; what may come next is
// answered here, from the one table of commands and flags, and names from the node that is meant, if it answers soon.
#include "node/base/settings/settings.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/contexts.hpp"
#include "node/cli/commands/top/screen.hpp"
#include "node/cli/commands/serve/serve_options.hpp"
#include "node/cli/table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace burrow {
namespace {

constexpr double ask_s = 1;
constexpr std::string_view files_word = ":files"; ///< the shell completes files itself

// COMP_WORDBREAKS has = and :, which stand in our words.
constexpr std::string_view bash_script = R"(# bash completion of burrow: source <(burrow completion bash)
_burrow() {
  local cur words cword prefix IFS=$'\n'
  if declare -F _get_comp_words_by_ref >/dev/null; then _get_comp_words_by_ref -n =: cur words cword
  else cur=${COMP_WORDS[COMP_CWORD]} words=("${COMP_WORDS[@]}") cword=$COMP_CWORD; fi
  COMPREPLY=($("${words[0]}" completion candidates -- "${words[@]:1:cword}" 2>/dev/null))
  if [ "${COMPREPLY[*]}" = :files ]; then
    COMPREPLY=($(compgen -f -- "$cur"))
    compopt -o filenames 2>/dev/null
    return
  fi
  if [ ${#COMPREPLY[@]} = 1 ] && [ "${COMPREPLY[0]: -1}" = / ]; then compopt -o nospace 2>/dev/null; fi
  if declare -F __ltrim_colon_completions >/dev/null; then __ltrim_colon_completions "$cur"; fi
}
complete -F _burrow burrow
)";
constexpr std::string_view zsh_script = R"(#compdef burrow
# zsh completion of burrow: source <(burrow completion zsh), after compinit; or as _burrow in a directory of $fpath
_burrow() {
  local -a found
  found=("${(@f)$("${words[1]}" completion candidates -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [ "$found" = ":files" ]; then _files; return; fi
  found=(${found:#})
  if (( ${#found} == 1 )) && [[ ${found[1]} == */ ]]; then compadd -S '' -- $found; else compadd -- $found; fi
}
if [ "$funcstack[1]" = _burrow ]; then _burrow "$@"; else compdef _burrow burrow; fi
)";
constexpr std::string_view fish_script = R"(# fish completion of burrow: burrow completion fish | source
function __burrow_candidates
  set -l words (commandline -opc)
  set -l found ($words[1] completion candidates -- $words[2..-1] (commandline -ct) 2>/dev/null)
  if test "$found" = ":files"
    __fish_complete_path (commandline -ct)
  else
    printf '%s\n' $found
  end
end
complete -c burrow -f -a '(__burrow_candidates)'
)";

using candidates = std::vector<std::string>;

/// Names that the node has in a list of /admin/v1.
candidates listed(const cli_context& context, const char* list, const char* name) {
  const auto page = cli_client(context).get(fmt::format("/admin/v1/{}", list), list);
  candidates out;
  for (const auto& one : page.at(list))
    out.push_back(one.at(name).is_string() ? text_of(one, name) : number_of(one, name));
  return out;
}

/// What may stand for the value of a flag.
candidates values_of(const std::string& command, const cli_context& context, const std::string& flag) {
  if (flag == "sort" && command == "queue list")
    return {"visible", "oldest", "claimed", "in", "taken", "growth", "dead", "bytes", "discarded", "health"};
  if (flag == "where" && command == "queue list")
    return {"growing", "old", "idle", "dead", "paused", "discarded", "expiring", "failing", "problem"};
  if (flag == "state" && command == "queue messages")
    return {"visible", "claimed", "delayed", "waiting", "deferred", "retrying", "backoff"};
  if (flag == "state" && command == "queue parts") return {"live", "done", "failed"};
  if (flag == "state") return {"visible", "claimed", "delayed"};
  if (flag == "sort") return {std::begin(top_sorts), std::end(top_sorts)};
  const bool of_node =
      (command.starts_with("shard ") && (flag == "from" || flag == "to")) || (command == "doctor" && flag == "node");
  if (of_node) return listed(context, "members", "node");
  if (flag == "output") return {"table", "json", "jsonl"};
  if (flag == "role") return {"reader", "producer", "consumer", "worker", "owner", "operator", "monitor"};
  if (flag == "if-claimed") return {"replace", "wait"};
  if (flag == "persistent") return {"true", "false"};
  if (flag == "keys") return {"off", "keep"};
  if (flag == "mode") return {"insert", "batch", "take", "longpoll", "latency", "queues", "tenants"};
  if (flag == "from" && command == "queue tail") return {"start", "now"};
  if (flag == "context") {
    candidates out;
    if (const auto all = contexts::load())
      for (const auto& [name, saved] : all->by_name) out.push_back(name);
    return out;
  }
  constexpr std::string_view of_files[] = {
      "config", "data", "file", "from", "json", "ca", "out", "key-file", "tls-ca", "client-certificate", "secret-file"};
  const bool file = std::find(std::begin(of_files), std::end(of_files), flag) != std::end(of_files);
  return file ? candidates{std::string(files_word)} : candidates{};
}

/// The names in a list of the native API that start with `prefix`, each between `before` and `after`.
candidates names_like(const cli_context& context, const std::string& list, const std::string& prefix,
                      const std::string& before, const std::string& after) {
  const auto target = with_query(list, {{"prefix", prefix}, {"limit", "100"}, {"detail", "id"}});
  candidates out;
  for (const auto& name : cli_client(context).get(target, json_array))
    out.push_back(before + name.get<std::string>() + after);
  return out;
}

/// Accounts with a slash behind, or the queues of one.
candidates queues_like(const cli_context& context, const std::string& begin) {
  const auto [account, name] = named_queue::split(begin);
  if (account == begin) return names_like(context, "/v1.0", account, "", "/");
  return names_like(context, "/v1.0/" + url_segment(account) + "?include_empty=true", name, account + '/', "");
}

/// The ids of the subscriptions of the queue that the first argument names.
candidates subscription_ids(cli_context context) {
  resolve_target(argument_kind::queue, context, retry_policy::none);
  candidates out;
  for (const auto& one : cli_client(context).get(context.target.path() + "/~subscriptions", json_array))
    out.push_back(text_of(one, "id"));
  return out;
}

argument_kind next_argument_kind(const cli_command& command, std::size_t position) {
  for (const auto& argument : command.arguments) {
    if (position < argument.count_max) return argument.kind;
    position -= argument.count_max;
  }
  return argument_kind::text;
}

candidates words_for(const cli_command& command, const cli_context& context, const std::string& begin) {
  switch (next_argument_kind(command, context.words.size())) {
  case argument_kind::text: break;
  case argument_kind::file: return {std::string(files_word)};
  case argument_kind::account: return names_like(context, "/v1.0", begin, "", "");
  case argument_kind::tenant: return listed(context, "tenants", "tenant");
  case argument_kind::queue:
  case argument_kind::topic:
  case argument_kind::scope:
  case argument_kind::queue_or_account:
  case argument_kind::queue_filter: return queues_like(context, begin);
  case argument_kind::shard_or_queue:
    if (begin.find_first_not_of("0123456789") != std::string::npos) return queues_like(context, begin);
    [[fallthrough]];
  case argument_kind::shard: return listed(context, "shards", "shard");
  case argument_kind::subscription: return subscription_ids(context);
  case argument_kind::key: return listed(context, "keys", "id");
  case argument_kind::node: return listed(context, "members", "node");
  case argument_kind::context: return values_of(command.name, context, "context");
  case argument_kind::shell: return {"bash", "zsh", "fish"};
  }
  return {};
}

candidates flags_of(const cli_command& command) {
  candidates out{"--help"};
  if (command.name == "serve") {
    out.emplace_back("--config");
    for (const auto& flag : serve_only_flags) out.push_back(fmt::format("--{}", flag.name));
    for (const auto& row : settings_table()) out.push_back(flag_of(row));
    return out;
  }
  for (const auto& flag : command.flags) out.push_back(fmt::format("--{}", flag.name));
  for (const auto& flag : shared_flags()) out.push_back(fmt::format("--{}", flag.name));
  return out;
}

bool takes_value(const cli_command* command, const std::string& flag) {
  if (const auto* common = find_flag(shared_flags(), flag)) return !common->value.empty();
  if (!command) return false;
  if (command->name == "serve") return flag != "dev";
  const auto* own = find_flag(command->flags, flag);
  return own != nullptr && !own->value.empty();
}

/// All that may be the last of these words, which is only begun.
candidates after(const std::vector<std::string>& words) {
  const auto all = all_commands();
  const auto named = [&](const std::string& name) {
    const auto at = std::find_if(all.begin(), all.end(), [&](const auto& c) { return c.name == name; });
    return at == all.end() ? nullptr : &*at;
  };
  const std::string begin = words.empty() ? "" : words.back();
  cli_context context;
  context.timeout_s = ask_s;
  const cli_command* command = nullptr;
  std::string noun, flag;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const auto& word = words[i];
    if (!flag.empty()) {
      if (flag == "endpoint") context.endpoint = word;
      if (flag == "context") context.named_context = word;
      if (flag == "proxy") context.proxy = word;
      flag.clear();
    } else if (word.starts_with("--")) {
      const auto equals = word.find('=');
      if (equals == std::string::npos && takes_value(command, word.substr(2))) flag = word.substr(2);
      if (word.starts_with("--endpoint=")) context.endpoint = word.substr(11);
      if (word.starts_with("--context=")) context.named_context = word.substr(10);
      if (word.starts_with("--proxy=")) context.proxy = word.substr(8);
    } else if (command) {
      context.words.push_back(word);
    } else if (noun.empty()) {
      command = named(word);
      if (!command) noun = word;
    } else {
      command = named(noun + " " + word);
      if (!command) return {};
    }
  }
  if (!flag.empty()) return values_of(command ? command->name : "", context, flag);
  if (command && begin.starts_with("--")) return flags_of(*command);
  if (command) return words_for(*command, context, begin);
  candidates out;
  for (const auto& c : all) {
    const auto space = c.name.find(' ');
    if (noun.empty())
      out.push_back(c.name.substr(0, space));
    else if (c.name.starts_with(noun + " "))
      out.push_back(c.name.substr(space + 1));
  }
  if (noun.empty() && begin.starts_with("--"))
    for (const auto& one : shared_flags()) out.push_back(fmt::format("--{}", one.name));
  return out;
}

int completion(const cli_context& context) {
  const auto& shell = context.words[0];
  if (shell == "candidates") {
    candidates found;
    try {
      found = after({context.words.begin() + 1, context.words.end()});
    } catch (const cli_failure&) {
      return exit_done; // an error would garble the line that the user is typing
    }
    const std::string begin = context.words.size() > 1 ? context.words.back() : "";
    std::sort(found.begin(), found.end());
    found.erase(std::unique(found.begin(), found.end()), found.end());
    for (const auto& one : found)
      if (one == files_word || one.starts_with(begin)) fmt::print("{}\n", one_line(one, 1000));
    return exit_done;
  }
  const std::map<std::string, std::string_view> scripts{
      {"bash", bash_script}, {"zsh", zsh_script}, {"fish", fish_script}};
  const auto found = scripts.find(shell);
  if (found == scripts.end() || context.words.size() > 1)
    throw cli_failure(exit_usage, "the shell must be bash, zsh or fish, not \"{}\"", one_line(shell, 40));
  fmt::print("{}", found->second);
  return exit_done;
}

} // namespace

std::vector<cli_command> completion_commands() {
  return {{"completion", "burrow completion bash|zsh|fish",
           "Print a shell completion script. It completes commands, flags, and the names of queues, nodes and shards.",
           "  source <(burrow completion bash)\n  burrow completion fish > ~/.config/fish/completions/burrow.fish\n",
           no_flags, arg::list(arg::shell.up_to(200)), completion}};
}

} // namespace burrow
