// `burrow queue settings, pause, resume`: what a queue's owner may set, shown with where each value comes from, and
// changed by name.
#include "actors/text/json_document.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/erased_endings.hpp"
#include "node/cli/client/partitions.hpp"
#include "node/cli/client/setting_text.hpp"
#include "node/cli/commands/queue/lifecycle.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/names/reference_check.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

const http_client::fields patch_fields{{"Content-Type", "application/merge-patch+json"}};

/// `true`, `3`, `null` and `"x"` as JSON has them; everything else is a text. Nothing at all is the default again.
cli_json value_of(const std::string& text) {
  if (text.empty()) return nullptr;
  auto parsed = parse_json(text);
  const bool scalar = !parsed.is_discarded() && !parsed.is_structured() && !parsed.is_number_float();
  return scalar ? parsed : cli_json(text);
}

/// NAME=VALUE; `paused.take` and `labels.team` reach into an object.
void add_change(cli_json& patch, const std::string& word) {
  const auto equals = word.find('=');
  if (equals == 0 || equals == std::string::npos)
    throw cli_failure(exit_usage, "a change must be NAME=VALUE, not \"{}\"", one_line(word, 60));
  const auto name = word.substr(0, equals);
  const auto text = word.substr(equals + 1);
  const auto dot = name.find('.');
  if (dot == std::string::npos) {
    patch[name] = value_of(text);
    return;
  }
  const auto outer = name.substr(0, dot), inner = name.substr(dot + 1);
  auto& object = patch[outer];
  if (!object.is_object()) object = cli_json::object();
  // A label is a text, whatever it looks like, and so is the name of a queue.
  const bool is_text = outer == "labels" || (outer == "dead_letter" && inner == "queue");
  object[inner] = is_text && !text.empty() ? cli_json(text) : value_of(text);
}

std::string shown(const cli_json& value) {
  if (value.is_null()) return "-";
  if (value.is_string()) return one_line(value.get<std::string>(), 60);
  if (!value.is_object()) return value.dump();
  std::string text;
  for (const auto& [name, inner] : value.items()) {
    const auto part = inner.is_string() ? inner.get<std::string>() : inner.dump();
    text += fmt::format("{}{}={}", text.empty() ? "" : " ", name, part);
  }
  return text.empty() ? "-" : one_line(text, 60);
}

void print_settings(const cli_context& context, const cli_json& all) {
  if (print_json_list(context, all)) return;
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, one] : all.items()) {
    const auto source = text_of(one, "from");
    rows.push_back(
        {one_line(name, 32), shown(one.value("value", cli_json())), source == "shipped" ? "default" : source});
  }
  fmt::print("{}", table_text({"SETTING", "VALUE", "SOURCE"}, rows, context.heads));
}

void print_changed_settings(const cli_context& context, optional_reads& reads, const cli_json& patch) {
  const auto path = context.target.path();
  const auto all = reads.get("the settings, which were changed", path + "/~settings?detail=full", "paused");
  if (!all.value.is_null()) print_settings(context, all.value);
  if (count_in(patch, "partitions") < 2) return;
  const auto stats = reads.get("the queue's partitions", path + "/~stats", "visible");
  if (!stats.value.is_null()) note_unkeyed_partitions(stats.value);
}

/// Settings are a usual way to create a queue, so a new name is suspect only if it resembles another.
void warn_of_mistaken_name(const cli_context& context, cli_client& client) {
  const auto resolved =
      reference_check(client, context.target.account).resolve({reference_role::queue, context.target.name});
  if (!resolved.is_unknown || !resolved.nearest.empty()) print_resolution(context, resolved);
}

/// An empty patch resets all settings.
std::string erasure_by_patch(optional_reads& reads, const named_queue& target, const cli_json& patch) {
  if (!patch.empty() && !names_ending_limit(patch)) return {};
  const auto before = reads.get("whether the change erases endings", target.path() + "/~settings", "paused").value;
  auto after = patch.empty() ? patch : before;
  after.merge_patch(patch);
  return erased_endings_warning(reads, target, before, after);
}

int settings_of(const cli_context& context) {
  const auto path = context.target.path();
  auto patch = settings_in_arguments(context);
  if (context.has("defaults") && !patch.empty())
    throw cli_failure(exit_usage, "--defaults resets all settings and cannot be combined with NAME=VALUE");
  cli_client client(context);
  optional_reads reads(client);
  if (patch.empty() && !context.has("defaults")) {
    const auto all = client.get(path + "/~settings?detail=full", "paused");
    note_unknown_queue(context, reads);
    print_settings(context, all);
    return exit_done;
  }
  if (!patch.empty()) warn_of_mistaken_name(context, client);
  print_resolution(context, resolve_dead_letter_queue(client, context.target.account, patch));
  client.retry(retry_policy::low_rate); // the reads for warnings must displace neither the change nor its output
  const auto erasure = erasure_by_patch(reads, context.target, patch);
  const auto reply = patch.empty()
                         ? client.send("DELETE", path + "/~settings")
                         : client.send("PATCH", path + "/~settings", {.json = patch, .headers = patch_fields});
  if (!erasure.empty()) fmt::print(stderr, "warning: {}\n", erasure);
  if (context.quiet) return exit_done;
  if (!patch.empty() && !reply.field("burrow-ttl-extended").empty())
    fmt::print(stderr,
               "default_ttl also extends the stored messages that have no ttl of their own, and shortens none\n");
  print_changed_settings(context, reads, patch);
  return exit_done;
}

/// Without a flag both ways are meant.
int set_pause(const cli_context& context, const cli_json& to) {
  cli_client client(context);
  const bool insert = context.has("insert"), take = context.has("take");
  const auto resolved =
      reference_check(client, context.target.account).resolve({reference_role::queue, context.target.name});
  print_resolution(context, resolved);
  const auto path = named_queue{context.target.account, resolved.name}.path();
  cli_json paused = cli_json::object();
  if (insert || !take) paused["insert"] = to;
  if (take || !insert) paused["take"] = to;
  auto fields = patch_fields;
  fields.emplace_back("Prefer", "hold-pause");
  const auto done = client.send("PATCH", path + "/~settings", {.json = {{"paused", paused}}, .headers = fields});
  if (resolved.is_unknown && !context.quiet)
    fmt::print(stderr, "note: it exists now; to undo that, run burrow queue settings {} --defaults\n",
               one_line(context.words[0], 512));
  const auto now = json_of(done, "paused");
  const auto& state = now.at("paused");
  if (print_json_list(context, state)) return exit_done;
  const auto word = [&](const char* name) { return state.value(name, false) ? "paused" : "allowed"; };
  fmt::print("inserts {}, takes {}\n", word("insert"), word("take"));
  return exit_done;
}

int pause(const cli_context& context) { return set_pause(context, true); }
int resume(const cli_context& context) { return set_pause(context, nullptr); }

constexpr cli_flag queue_settings_flags[] = {{"defaults", "", "Reset all settings of the queue to their defaults."}};
constexpr cli_flag pause_flags[] = {
    {"insert", "", "Apply to inserts. Without --insert or --take, the command applies to both."},
    {"take", "", "Apply to takes."},
};

} // namespace

cli_json settings_in_arguments(const cli_context& context) {
  cli_json patch = cli_json::object();
  for (std::size_t n = 1; n < context.words.size(); ++n) add_change(patch, context.words[n]);
  convert_queue_settings(patch); // the node reports the mistakes, with its own ranges
  return patch;
}

std::vector<cli_command> queue_settings_commands() {
  return {
      {"queue settings", "burrow queue settings ACCOUNT/QUEUE [NAME=VALUE ...] [--defaults]",
       "Show or change a queue's settings. The output includes the source of each value. NAME= without a value resets "
       "that setting. A duration or a size can have a unit, such as 15m or 2GiB.",
       "  burrow queue settings demo/jobs\n  burrow queue settings demo/jobs max_messages=1000 overflow=drop_oldest "
       "labels.team=blue\n  burrow queue settings demo/jobs dead_letter.queue=jobs-dead dead_letter.max_claims=5\n"
       "  burrow queue settings demo/jobs partitions=6\n",
       queue_settings_flags, arg::list(arg::queue, arg::settings), settings_of},
      {"queue pause", "burrow queue pause ACCOUNT/QUEUE [--insert] [--take]",
       "Pause inserts, takes or both. Reads and acknowledgements still work.",
       "  burrow queue pause demo/jobs\n  burrow queue pause demo/jobs --take\n", pause_flags, arg::list(arg::queue),
       pause},
      {"queue resume", "burrow queue resume ACCOUNT/QUEUE [--insert] [--take]", "Resume inserts, takes or both.",
       "  burrow queue resume demo/jobs\n  burrow queue resume demo/jobs --insert\n", pause_flags,
       arg::list(arg::queue), resume},
  };
}

} // namespace burrow
