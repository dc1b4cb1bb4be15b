#include "node/cli/cli.hpp"

#include "node/base/output.hpp"
#include "node/base/signals.hpp"
#include "node/base/text.hpp"
#include "node/cli/help.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

namespace burrow {
namespace {

std::string suggest(std::string_view word, const std::vector<std::string>& names) {
  const auto near = nearest(word, names);
  return near ? fmt::format("; did you mean {}?", *near) : std::string{};
}

/// What other queues call a verb of ours.
std::string_view our_word(std::string_view verb) {
  constexpr std::pair<std::string_view, std::string_view> known[] = {
      {"send", "put"},    {"publish", "put"},   {"push", "put"},      {"add", "put"},      {"enqueue", "put"},
      {"get", "take"},    {"receive", "take"},  {"pop", "take"},      {"consume", "take"}, {"claim", "take"},
      {"new", "create"},  {"remove", "delete"}, {"clear", "purge"},   {"rm", "delete"},    {"ls", "list"},
      {"browse", "peek"}, {"stats", "show"},    {"describe", "show"}, {"follow", "tail"},  {"watch", "tail"}};
  const auto found = std::ranges::find(known, verb, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(known) ? verb : found->second;
}

bool asks_for_help(std::string_view word) { return word == "--help" || word == "-h"; }

/// The command that `words` begin with, longest first; takes its name off `words`.
const cli_command* find_command(const std::vector<cli_command>& all, std::vector<std::string>& words) {
  for (std::size_t length = std::min<std::size_t>(2, words.size()); length > 0; --length) {
    const std::string name = length == 2 ? words[0] + " " + words[1] : words[0];
    const auto found = std::find_if(all.begin(), all.end(), [&](const auto& c) { return c.name == name; });
    if (found == all.end()) continue;
    words.erase(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(length));
    return &*found;
  }
  return nullptr;
}

/// What may be meant by `words`, which are no command: one of `noun`, if that is one, or any other.
std::string meant(const std::vector<cli_command>& all, const std::vector<std::string>& words, bool noun_known) {
  std::vector<std::string> verbs, firsts;
  for (const auto& c : all) {
    const auto space = c.name.find(' ');
    const auto noun = c.name.substr(0, space), verb = space == c.name.npos ? "" : c.name.substr(space + 1);
    if (std::ranges::count(firsts, noun) == 0) firsts.push_back(noun);
    if (noun == words[0]) verbs.push_back(verb);
    if (!noun_known && !verb.empty() && verb == our_word(words[0])) return fmt::format("; did you mean {}?", c.name);
  }
  if (noun_known) {
    const std::string ours(our_word(words[1]));
    const auto near = std::ranges::count(verbs, ours) > 0 ? std::optional(ours) : nearest(words[1], verbs);
    if (near) return fmt::format("; did you mean {} {}?", words[0], *near);
    return fmt::format("; expected one of {}", fmt::join(verbs, ", "));
  }
  const auto near = nearest(words[0], firsts);
  if (!near) return "; see burrow --help";
  const auto whole = words.size() > 1 ? *near + " " + words[1] : *near;
  const bool there = std::ranges::find(all, whole, &cli_command::name) != all.end();
  return fmt::format("; did you mean {}?", there ? whole : *near);
}

cli_failure unknown_command(const std::vector<cli_command>& all, const std::vector<std::string>& words) {
  const bool noun_known =
      std::any_of(all.begin(), all.end(), [&](const auto& c) { return c.name.starts_with(words[0] + " "); });
  if (noun_known && (words.size() == 1 || words[1].starts_with('-'))) {
    std::string verbs;
    for (const auto& c : all)
      if (c.name.starts_with(words[0] + " ")) verbs += "\n  " + c.usage;
    return cli_failure(exit_usage, "{} requires a subcommand:{}", words[0], verbs);
  }
  const std::string said = noun_known ? words[0] + " " + words[1] : words[0];
  return cli_failure(exit_usage, "unknown command \"{}\"{}", one_line(said, 60), meant(all, words, noun_known));
}

void check_argument_count(const cli_command& command, const std::vector<std::string>& words) {
  std::size_t accepted = 0;
  for (const auto& argument : command.arguments) {
    if (argument.is_required && words.size() <= accepted)
      throw cli_failure(exit_usage, "{} is missing", argument.label);
    accepted += argument.count_max;
  }
  if (words.size() > accepted)
    throw cli_failure(exit_usage, "unexpected argument \"{}\"; quote an argument that contains spaces",
                      one_line(words[accepted], 60));
}

void apply_shared(cli_context& context, std::string_view name, const std::string& value) {
  if (name == "endpoint") context.endpoint = value;
  if (name == "context") context.named_context = value;
  if (name == "tls-ca") context.tls_ca = value;
  if (name == "client-certificate") context.certificate = value;
  if (name == "proxy") context.proxy = value;
  if (name == "no-headers") context.heads = false;
  if (name == "yes") context.yes = true;
  if (name == "quiet") context.quiet = true;
  if (name == "no-color") context.color = false;
  if (name == "output") {
    if (value == "table")
      context.output = output_format::table;
    else if (value == "json")
      context.output = output_format::json;
    else if (value == "jsonl")
      context.output = output_format::jsonl;
    else
      throw cli_failure(exit_usage, "--output must be table, json or jsonl, not \"{}\"", value);
  }
  if (name == "timeout") {
    const auto seconds = parse_seconds(value);
    if (!seconds || *seconds == 0 || *seconds > 86'400)
      throw cli_failure(exit_usage, "--timeout must be 1 to 86400 seconds, not \"{}\"", value);
    context.timeout_s = static_cast<double>(*seconds);
    context.has_timeout_flag = true;
  }
}

/// An unset variable in a script gives an empty value, which would usually select or allow everything.
void check_value(const cli_flag& flag, const std::string& value) {
  if (!flag.value.empty() && value.empty() && (flag.traits & flag_may_be_empty) == 0)
    throw cli_failure(exit_usage, "--{} must not be empty; give it a value, or omit it", flag.name);
}

/// Only a shared flag can be overridden by a later one, because aliases and wrappers set those.
void add_own_flag(cli_context& context, const cli_flag& flag, const std::string& value) {
  check_value(flag, value);
  if (!flag.value.empty() && (flag.traits & flag_repeats) == 0 && context.has(flag.name))
    throw cli_failure(exit_usage, "--{} takes one value; give it once, or repeat the command for each", flag.name);
  context.options.emplace_back(flag.name, value);
}

void parse_flag(const cli_command& command, cli_context& context, const std::vector<std::string>& words,
                std::size_t& at) {
  const std::string word = words[at].substr(2);
  const auto equals = word.find('=');
  const std::string name = word.substr(0, equals);
  const cli_flag* const own = find_flag(command.flags, name);
  const cli_flag* const flag = own != nullptr ? own : find_flag(shared_flags(), name);
  if (flag == nullptr) {
    std::vector<std::string> names{"--help"};
    for (const auto flags : {shared_flags(), command.flags})
      for (const auto& known : flags) names.push_back(fmt::format("--{}", known.name));
    throw cli_failure(exit_usage, "unknown flag --{}{}", name, suggest("--" + name, names));
  }
  std::string value;
  if (!flag->value.empty()) {
    if (equals != std::string::npos)
      value = word.substr(equals + 1);
    else if (at + 1 < words.size())
      value = words[++at];
    else
      throw cli_failure(exit_usage, "--{} needs a value", name);
  } else if (equals != std::string::npos) {
    throw cli_failure(exit_usage, "--{} takes no value", name);
  }
  if (own != nullptr) return add_own_flag(context, *own, value);
  check_value(*flag, value);
  apply_shared(context, name, value);
}

/// Returns no value if the words ask for help.
std::optional<cli_context> parse_words(const cli_command& command, const std::vector<std::string>& words) {
  cli_context context;
  const char* plain = std::getenv("NO_COLOR");
  if (const char* ca = std::getenv("BURROW_TLS_CA")) context.tls_ca = ca;
  context.color = !(plain && *plain) && ::isatty(STDOUT_FILENO) != 0;
  bool flags = true;
  for (std::size_t at = 0; at < words.size(); ++at) {
    const auto& word = words[at];
    if (flags && asks_for_help(word)) return std::nullopt;
    if (flags && word == "--") {
      flags = false;
    } else if (flags && word.size() > 2 && word.starts_with("--")) {
      parse_flag(command, context, words, at);
    } else if (flags && word == "-f" && find_flag(command.flags, "follow") != nullptr) {
      context.options.emplace_back("follow", "");
    } else if (flags && word == "-f" && find_flag(command.flags, "file") != nullptr) {
      if (++at == words.size()) throw cli_failure(exit_usage, "-f needs a value");
      add_own_flag(context, *find_flag(command.flags, "file"), words[at]);
    } else if (flags && word.size() > 1 && word.front() == '-') {
      throw cli_failure(exit_usage, "unknown flag {}", word);
    } else {
      context.words.push_back(word);
    }
  }
  check_argument_count(command, context.words);
  return context;
}

int run_command(const cli_command& command, const std::vector<std::string>& words) {
  std::optional<cli_context> context;
  try {
    context = parse_words(command, words);
  } catch (const cli_failure& failure) {
    throw failure.followed_by("usage: " + command.usage);
  }
  if (!context) {
    print_command_help(command);
    return exit_done;
  }
  if (context->output != output_format::table || context->has("body")) keep_piped_output_exact();
  // A worker may start before its node.
  const auto retries = command.name == "work" ? retry_policy::startup : retry_policy::none;
  if (!context->words.empty()) resolve_target(command.arguments.front().kind, *context, retries);
  return command.run(*context);
}

int run_words(std::vector<std::string> words) {
  auto all = all_commands();
  if (words.size() > 1 && words[0] == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  if (words.empty() || asks_for_help(words[0]) || words[0] == "help") {
    print_overview();
    return words.empty() ? exit_usage : exit_done;
  }
  if (words[0] == "--version") words[0] = "version";
  // Shared flags may stand before the command; the command's own parser reads them.
  std::vector<std::string> before;
  while (!words.empty() && words[0].starts_with("--")) {
    const cli_flag* const flag = find_flag(shared_flags(), words[0].substr(2));
    const bool valued = flag != nullptr && !flag->value.empty();
    for (int take = valued ? 2 : 1; take > 0 && !words.empty(); --take) {
      before.push_back(words[0]);
      words.erase(words.begin());
    }
  }
  if (words.empty()) throw cli_failure(exit_usage, "no command given; see burrow --help");
  const auto named = words;
  if (words.size() >= 2 && asks_for_help(words[1]) && print_noun_help(all, words[0])) return exit_done;
  const cli_command* command = find_command(all, words);
  if (!command) throw unknown_command(all, named);
  words.insert(words.begin(), before.begin(), before.end());
  // The umask also covers the directories and files that RocksDB creates. The commands of a worker keep the user's.
  if (command->name != "work") ::umask(S_IRWXG | S_IRWXO);
  return command->name == "serve" ? serve_command(words) : run_command(*command, words);
}

} // namespace

int run_cli(int argc, char** argv) {
  open_output();
  end_on_signals_as_process_one();
  try {
    return output_code(run_words({argv + std::min(argc, 1), argv + argc}));
  } catch (const cli_failure& failure) {
    fmt::print(stderr, "error: {}\n", failure.what());
    return output_code(failure.code);
  } catch (const nlohmann::json::exception& failure) {
    fmt::print(stderr, "error: unexpected JSON in a response: {}\n", failure.what());
    return output_code(exit_failed);
  }
}

} // namespace burrow
