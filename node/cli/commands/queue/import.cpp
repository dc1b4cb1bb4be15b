// `burrow queue import`: checks a file, inserts its messages, and reports the result.
#include "actors/common/text_file.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/base/ids.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/partitions.hpp"
#include "node/cli/names/names.hpp"
#include "node/cli/output/progress.hpp"
#include "node/cli/commands/queue/line_file.hpp"
#include "node/cli/commands/queue/message_importer.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <system_error>
#include <utility>

namespace burrow {
namespace {

constexpr std::size_t import_id_bytes_max = 50;

/// The file or pipe of an import.
class import_input {
 public:
  /// Gets each message, and the number of bytes that have been read.
  using visitor = std::function<void(const import_entry&, const message_record&, std::uint64_t)>;

  explicit import_input(std::string name)
      : name_(std::move(name)) {
    if (name_ == "-") return;
    file_.reset(std::fopen(name_.c_str(), "re"));
    if (!file_) throw cli_failure(exit_usage, "cannot read {}: {}", name_, std::generic_category().message(errno));
    if (struct stat about{}; ::fstat(descriptor(), &about) == 0 && S_ISREG(about.st_mode))
      size_ = static_cast<std::uint64_t>(about.st_size);
  }

  /// No value unless it is a regular file, which can be read twice.
  [[nodiscard]] std::optional<std::uint64_t> size() const { return size_; }

  void for_each(const visitor& visit) {
    if (size_ && ::lseek(descriptor(), 0, SEEK_SET) != 0)
      throw failure({errc::io_failed, std::generic_category().message(errno)});
    const auto translate = [this](const error& why) { return failure(why); };
    text_stream stream(descriptor());
    for (message_splitter splitter([&] { return stream.next(); });;) {
      const auto record = or_fail(splitter.next(), translate);
      if (!record) return;
      if (const auto entry = or_fail(import_entry_of(*record, ignored_), translate))
        visit(*entry, *record, stream.bytes_read());
    }
  }

  void warn_of_ignored_fields() {
    if (const auto warning = ignored_.take_warning(); !warning.empty()) fmt::print(stderr, "warning: {}\n", warning);
  }

 private:
  [[nodiscard]] int descriptor() const { return file_ ? ::fileno(file_.get()) : STDIN_FILENO; }
  [[nodiscard]] cli_failure failure(const error& why) const {
    return cli_failure(why == errc::io_failed ? exit_failed : exit_usage,
                       fmt::format("{}: {}", file_ ? name_ : "standard input", why.context));
  }

  std::string name_;
  owned_stream file_;
  std::optional<std::uint64_t> size_;
  ignored_fields ignored_;
};

/// Checks every message of a regular file before anything is sent, and derives the import's id from them.
std::string choose_import_id(const cli_context& context, import_input& input) {
  std::string id;
  const auto add_to_hash = [&](const import_entry&, const message_record& record, std::uint64_t) {
    const auto hash = hash_of(id + std::to_string(record.line), record.json);
    id = fmt::format("{:016x}{:016x}", hash.high, hash.low);
  };
  if (input.size()) input.for_each(add_to_hash);
  input.warn_of_ignored_fields();
  id = context.option("id", input.size() ? id : fmt::format("{:016x}", random_number()));
  if (!input.size() && !context.has("id") && !context.quiet)
    fmt::print(stderr, "if this import is interrupted, repeat it with --id {}\n", id);
  return id;
}

/// An exported ttl includes the delay, so it can exceed max_ttl. With a due time it starts after the delay instead.
/// No value if the entry needs no change.
std::optional<import_entry> fit_to_max_ttl(const import_entry& entry, std::int64_t max_ttl) {
  if (max_ttl == 0) return std::nullopt;
  const auto ttl = json_natural(entry.text("ttl")).value_or(0), delay = json_natural(entry.text("hide")).value_or(0);
  if (delay == 0 || ttl <= max_ttl || ttl <= delay) return std::nullopt;
  import_entry changed = entry;
  changed.fields.erase("hide");
  changed.fields["ttl"] = std::to_string(ttl - delay);
  json_time(changed.fields["at"], read_clocks().wall + std::chrono::seconds(delay));
  return changed;
}

/// 0 if the queue has none, or if the key may not read it.
std::int64_t read_max_ttl(cli_client& client, const std::string& path) {
  const auto reply = client.send("GET", path + "/~settings", {.expected = {403, 404}});
  return reply.status == 200 ? static_cast<std::int64_t>(count_in(json_of(reply, "paused"), "max_ttl")) : 0;
}

void send_messages(const cli_context& context, import_input& input, message_importer& importer, std::int64_t max_ttl) {
  const auto size = input.size().value_or(0);
  progress_bar bar("importing", !context.quiet && size > 0);
  input.for_each([&](const import_entry& entry, const message_record& record, std::uint64_t offset) {
    bar.show(offset, size);
    const auto changed = fit_to_max_ttl(entry, max_ttl);
    importer.add(changed ? *changed : entry, record.line);
  });
  importer.flush();
}

bool is_import_id(std::string_view id) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  return !id.empty() && id.size() <= import_id_bytes_max && std::ranges::all_of(id, is_allowed);
}

/// Returns the exit code. `held_before` is the number of messages in the queue before the import, if that is known.
int print_import(const cli_context& context, const import_totals& totals, const std::string& id,
                 std::optional<std::uint64_t> held_before) {
  // In a queue that was empty, a line can only have replaced an earlier line.
  const bool has_merged = held_before == 0U && totals.replaced > 0;
  const bool skips_missing = totals.imported == 0 && held_before && totals.skipped > *held_before;
  const std::uint64_t stored = totals.imported - (has_merged ? totals.replaced : 0);
  if (has_merged || (totals.replaced > 0 && !context.quiet))
    fmt::print(stderr, "warning: {} replaced {} with the same id\n", human_count(totals.replaced, "line"),
               has_merged ? "an earlier line" : "a message");
  if (skips_missing)
    fmt::print(stderr, "warning: nothing was imported, and the queue no longer has all messages of the earlier run; "
                       "to import them again, pass a new --id\n");
  if (totals.unconfirmed > 0 && totals.unconfirmed == totals.imported)
    fmt::print(stderr,
               "note: the response for {} was lost, and the retry confirmed that the queue has received them; if an "
               "earlier run imported this file, this one has added nothing\n",
               human_count(totals.unconfirmed, "message"));
  const int code = totals.dropped > 0 ? exit_limited : has_merged || skips_missing ? exit_warnings : exit_done;
  cli_json summary{{"imported", stored}, {"skipped", totals.skipped}, {"replaced", totals.replaced}, {"id", id}};
  if (totals.unconfirmed > 0) summary["unconfirmed"] = totals.unconfirmed;
  if (totals.lost_origins > 0) summary["lost_origins"] = totals.lost_origins;
  if (totals.dropped > 0) summary["dropped"] = totals.dropped;
  const bool is_json = print_json_list(context, summary);
  if (is_json || context.quiet) return code;
  fmt::print("imported {}\n", human_count(stored, "message"));
  if (totals.skipped > 0)
    fmt::print("skipped {} that an earlier run imported; to import them again, pass a new --id\n",
               human_count(totals.skipped, "message"));
  return code;
}

struct import_target {
  queue::layout layout;
  /// A key that may only insert cannot read the layout. Its import works if the queue has one partition.
  bool is_known = false;
  std::optional<std::uint64_t> messages{};
  bool is_topic = false;
};

import_target read_import_target(cli_client& client, const std::string& path) {
  const auto reply = client.send("GET", path + "/~stats", {.expected = {403, 404}});
  if (reply.status == 403) return {};
  if (reply.status == 404) return {{}, false, 0U};
  const auto stats = json_of(reply, "visible");
  return {layout_in(stats), true, message_count(stats), stats.contains("topic")};
}

void warn_of_copies(const cli_context& context, cli_client& client, const std::string& path) {
  const auto reply = client.send("GET", path + "/~subscriptions", {.expected = {403, 404}});
  const auto name = one_line(context.words[0], 80);
  if (reply.status == 403 && !context.quiet)
    fmt::print(stderr, "this key cannot list the subscriptions of {}; any that exist get a copy of each message\n",
               name);
  if (const auto list = reply.status == 200 ? json_of(reply, json_array) : cli_json(); !list.empty())
    fmt::print(stderr,
               "warning: each imported message is copied to the {} of {}; if the subscribers already have these "
               "messages, pass --skip-copies\n",
               human_count(list.size(), "subscription"), name);
}

void warn_of_unsubscribed_topic(const cli_context& context, cli_client& client, const std::string& path) {
  const auto reply = client.send("GET", path + "/~subscriptions", {.expected = {403, 404}});
  if (reply.status == 200 && json_of(reply, json_array).empty())
    fmt::print(stderr,
               "warning: the topic {} has no subscriptions, so it discards these messages; keep the file, add a "
               "subscription, and import it again with a new --id\n",
               one_line(context.words[0], 80));
}

void warn_of_import_losses(const import_totals& totals) {
  if (totals.lost_origins > 0)
    fmt::print(stderr, "warning: the origin of {} was not kept, because {}; redrive them with --to\n",
               human_count(totals.lost_origins, "dead letter"), totals.origin_obstacle);
  if (totals.lost_errors > 0)
    fmt::print(stderr, "warning: the last error of {} was not kept, because {}\n",
               human_count(totals.lost_errors, "message"), totals.origin_obstacle);
  if (totals.lost_topics > 0)
    fmt::print(stderr, "warning: the topic of {} was not kept, because {}; SQS clients get no SNS envelope\n",
               human_count(totals.lost_topics, "message"), totals.origin_obstacle);
  if (totals.dropped > 0)
    fmt::print(stderr,
               "warning: the queue is full and dropped {} of its oldest messages, which may include imported ones "
               "(overflow=drop_oldest); to keep all, raise max_messages or max_bytes, and import the file again with a "
               "new --id\n",
               totals.dropped);
}

cli_failure with_import_advice(cli_failure failure, const import_totals& totals, const import_target& target,
                               const std::string& id) {
  if (failure.code == exit_usage && failure.http_status != 0 && !target.is_known)
    failure =
        failure.followed_by("if the queue has partitions, use a key that may also read its ~stats, such as an owner's");
  const auto done = totals.imported + totals.skipped;
  if (done == 0 || totals.dropped > 0) return failure;
  const bool is_partitioned = target.layout.is_partitioned();
  return failure.followed_by(fmt::format("the queue has {}{}; fix the cause and repeat the command with --id {}{}",
                                         is_partitioned ? "" : "the first ", human_count(done, "message"), id,
                                         is_partitioned ? ", but do not change the id or group of any line" : ""));
}

int import_messages(const cli_context& context) {
  const auto path = context.target.path();
  if (context.has("id") && !is_import_id(context.option("id")))
    throw cli_failure(exit_usage, "--id must be 1 to {} letters, digits or ._-", import_id_bytes_max);
  import_input input(context.words[1]);
  const auto id = choose_import_id(context, input);
  cli_client client(context);
  client.retry(retry_policy::all);
  const auto target = read_import_target(client, path);
  if (!context.has("skip-copies") && !target.is_topic) warn_of_copies(context, client, path);
  if (target.is_topic) warn_of_unsubscribed_topic(context, client, path);
  const auto max_ttl = read_max_ttl(client, path);
  message_importer importer(client, path, id, target.layout, context.has("skip-copies"));
  const auto warn = [&] {
    input.warn_of_ignored_fields();
    warn_of_import_losses(importer.totals());
  };
  try {
    send_messages(context, input, importer, max_ttl);
  } catch (const cli_failure& failure) {
    warn();
    throw with_import_advice(failure, importer.totals(), target, id);
  }
  warn();
  if (!target.is_topic) warn_of_twin_queue(context, client);
  return print_import(context, importer.totals(), id, target.messages);
}

constexpr cli_flag import_messages_flags[] = {
    {"id", "NAME",
     "Identifies this import. The queue skips lines that it received under the same id within 7 days. Default: a hash "
     "of the file, or a random id for a pipe."},
    {"skip-copies", "",
     "Make no copies for the queue's subscriptions, because their targets already have the messages. Needs the role "
     "owner."}};

} // namespace

std::vector<cli_command> queue_import_commands() {
  return {{"queue import", "burrow queue import ACCOUNT/QUEUE FILE [--id NAME] [--skip-copies]",
           "Insert messages from a file of burrow queue export, a JSON array, or the output of aws sqs "
           "receive-message. FILE can be - for standard input. To resume an "
           "interrupted import, repeat the command; no message is inserted twice.",
           "  burrow queue import demo/jobs jobs.jsonl\n  zcat jobs.jsonl.gz | burrow queue import demo/jobs - --id "
           "jobs-1\n",
           import_messages_flags, arg::list(arg::queue, arg::file("FILE")), import_messages}};
}

} // namespace burrow
