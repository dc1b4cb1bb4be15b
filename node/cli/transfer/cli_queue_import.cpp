// `burrow queue import`: inserts JSON Lines in order, one batch per partition in memory at a time.
//
// The import is a producer whose sequence is the line number (native.md section 10), so the queue itself drops the
// lines that it already has. That makes a retry and a second run safe without a state file. Batches are atomic, because
// a later line that was stored would make the queue drop an earlier one that failed. Each partition
// remembers its own sequence, and an atomic batch cannot span partitions, so there is one batch per partition.
#include "actors/gateway/text/json_document.hpp"
#include "cluster/base/ids.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/queue/types/item_key.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/text.hpp"
#include "node/cli/cli_client.hpp"
#include "node/cli/partitions.hpp"
#include "node/cli/progress.hpp"
#include "node/cli/transfer/line_file.hpp"
#include "node/cli/transfer/message_lines.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

namespace burrow {
namespace {

constexpr std::size_t import_batch_bytes = std::size_t{1} << 20;
/// Leaves room for the envelope and the added fields in a JSON request of 8 MiB.
constexpr std::size_t import_entry_bytes_max = (std::size_t{8} << 20) - 1024;
constexpr std::size_t import_id_bytes_max = 50;

/// A function that returns an exit code other than exit_done has printed the error.
class message_importer {
 public:
  message_importer(cli_client& client, std::string path, const std::string& id, queue::layout layout)
      : client_(client)
      , path_(std::move(path))
      , producer_("import-" + id)
      , layout_(std::move(layout))
      , batches_(layout_.partitions()) {}

  int add(std::string_view line, std::uint64_t number) {
    auto& batch = batches_[partition_of_line(line)];
    if (batch.numbers.size() == limits::batch_entries_max || batch.entries.size() + line.size() > import_batch_bytes)
      if (const int code = send(batch); code != exit_done) return code;
    if (line.size() > import_entry_bytes_max) return send_raw(line, number);
    batch.entries += (batch.entries.empty() ? "" : ",") + batch_entry_of(line, producer_, number);
    batch.numbers.push_back(number);
    return exit_done;
  }

  int flush() {
    for (auto& batch : batches_)
      if (const int code = send(batch); code != exit_done) return code;
    return exit_done;
  }

  [[nodiscard]] std::uint64_t imported() const { return imported_; }
  [[nodiscard]] std::uint64_t skipped() const { return skipped_; }
  /// Of the imported messages.
  [[nodiscard]] std::uint64_t replaced() const { return replaced_; }
  /// If so, the same id cannot resume the import: the queue would skip the lines that it has dropped.
  [[nodiscard]] bool has_dropped() const { return has_dropped_; }

 private:
  struct pending_lines {
    std::string entries;
    std::vector<std::uint64_t> numbers; ///< the lines of `entries`
  };

  [[nodiscard]] std::size_t partition_of_line(std::string_view line) const {
    if (!layout_.is_partitioned()) return 0;
    const auto message = parse_json(line);
    const auto text = [&](const char* field) {
      return message.contains(field) && message.at(field).is_string() ? message.at(field).get<std::string>() : "";
    };
    return queue::keyed_partition(layout_, text("group"), text("id"))
        .value_or(queue::partition_of(producer_, layout_.keyed));
  }

  int send(pending_lines& batch) {
    if (batch.numbers.empty()) return exit_done;
    const auto body = R"({"atomic":true,"messages":[)" + std::exchange(batch.entries, {}) + "]}";
    const auto numbers = std::exchange(batch.numbers, {});
    const auto reply = client_.call("POST", path_ + "/~messages", body, {{"Content-Type", "application/json"}});
    if (!reply && layout_.is_partitioned())
      return cli_error(client_.code(), fmt::format("cannot import these lines, of which /messages/0 is the first: {}",
                                                   fmt::join(numbers, ", ")));
    if (!reply)
      return cli_error(client_.code(), fmt::format("cannot import lines {0} to {1}; /messages/0 is line {0}",
                                                   numbers.front(), numbers.back()));
    const auto outcome = parse_answer(*reply);
    if (!outcome) return exit_failed;
    for (const auto& entry : outcome->at("results")) {
      if (entry.at("status") >= 300) return cli_error(exit_failed, "the queue refused a line: " + entry.dump());
      ++(entry.at("status") == 208 ? skipped_ : imported_);
      replaced_ += entry.at("status") == 204 ? 1 : 0;
    }
    return stop_if_dropped(reply->field("burrow-dropped"));
  }

  int send_raw(std::string_view line, std::uint64_t number) {
    const auto request = raw_insert_of(line, producer_, number);
    if (!request) return cli_error(exit_usage, fmt::format("line {}: {}", number, request.error().context));
    const auto reply = client_.call(request->method, path_ + request->target, request->body, request->fields);
    if (!reply) return cli_error(client_.code(), fmt::format("cannot import line {}", number));
    const bool is_duplicate = reply->field("burrow-duplicate") == "true";
    ++(is_duplicate ? skipped_ : imported_);
    replaced_ += !is_duplicate && reply->status == 204 ? 1 : 0;
    return stop_if_dropped(reply->field("burrow-dropped"));
  }

  /// `count` is the header Burrow-Dropped.
  int stop_if_dropped(std::string_view count) {
    if (count.empty()) return exit_done;
    has_dropped_ = true;
    return cli_error(exit_limited,
                     fmt::format("the queue is full and dropped {} of its oldest messages, which may include imported "
                                 "ones (overflow=drop_oldest); raise max_messages or max_bytes, and import the file "
                                 "again with a new --id",
                                 count));
  }

  cli_client& client_;
  const std::string path_, producer_;
  const queue::layout layout_;
  std::vector<pending_lines> batches_; ///< by partition
  std::uint64_t imported_ = 0, skipped_ = 0, replaced_ = 0;
  bool has_dropped_ = false;
};

/// The next line, checked. Errors: invalid_parameter, and those of line_reader.
result<std::optional<std::string_view>> next_message_line(line_reader& lines) {
  auto line = lines.next();
  if (!line || !*line) return line;
  const auto mistake = message_line_mistake(**line);
  if (mistake.empty()) return line;
  return error{errc::invalid_parameter, fmt::format("line {}: {}", lines.number(), mistake)};
}

/// Checks every line before anything is sent, and derives the import's id from them. Rewinds the file.
result<std::string> id_of_import_file(std::FILE* file) {
  std::string id;
  for (line_reader lines(file);;) {
    const auto line = next_message_line(lines);
    if (!line) return line.error();
    if (!*line) break;
    const auto hash = hash_of(id + std::to_string(lines.number()), **line);
    id = fmt::format("{:016x}{:016x}", hash.high, hash.low);
  }
  if (std::fseek(file, 0, SEEK_SET) != 0) return error{errc::io_failed, std::generic_category().message(errno)};
  return id;
}

int import_input_error(const std::string& name, const error& why) {
  return cli_error(why == errc::io_failed ? exit_failed : exit_usage, fmt::format("{}: {}", name, why.context));
}

/// `size` is 0 if it is unknown.
int send_lines(const cli_context& context, std::FILE* input, std::uint64_t size, message_importer& importer) {
  progress_bar bar("importing", !context.quiet && size > 0);
  for (line_reader lines(input);;) {
    const auto line = next_message_line(lines);
    if (!line) return import_input_error(context.words[1], line.error());
    if (!*line) return importer.flush();
    if (const int code = importer.add(**line, lines.number()); code != exit_done) return code;
    bar.show(lines.offset(), size);
  }
}

bool is_import_id(std::string_view id) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  return !id.empty() && id.size() <= import_id_bytes_max && std::ranges::all_of(id, is_allowed);
}

/// Returns the exit code. `held_before` is the number of messages in the queue before the import, if that is known.
int print_import(const cli_context& context, const message_importer& importer, const std::string& id,
                 std::optional<std::uint64_t> held_before) {
  // In a queue that was empty, a line can only have replaced an earlier line.
  const bool has_merged = held_before == 0U && importer.replaced() > 0;
  const bool skips_missing = importer.imported() == 0 && held_before && importer.skipped() > *held_before;
  const std::uint64_t stored = importer.imported() - (has_merged ? importer.replaced() : 0);
  if (has_merged || (importer.replaced() > 0 && !context.quiet))
    fmt::print(stderr, "warning: {} replaced {} with the same id\n", human_count(importer.replaced(), "line"),
               has_merged ? "an earlier line" : "a message");
  if (skips_missing)
    fmt::print(stderr, "warning: nothing was imported, and the queue no longer has all messages of the earlier run; "
                       "to import them again, pass a new --id\n");
  const int code = has_merged || skips_missing ? exit_warnings : exit_done;
  const bool is_json = print_json_list(
      context, {{"imported", stored}, {"skipped", importer.skipped()}, {"replaced", importer.replaced()}, {"id", id}});
  if (is_json || context.quiet) return code;
  fmt::print("imported {}\n", human_count(stored, "message"));
  if (importer.skipped() > 0)
    fmt::print("skipped {} that an earlier run imported; to import them again, pass a new --id\n",
               human_count(importer.skipped(), "message"));
  return code;
}

struct import_target {
  queue::layout layout;
  /// A key that may only insert cannot read the layout. Its import works if the queue has one partition.
  bool is_known = false;
  std::optional<std::uint64_t> messages{};
};

std::optional<import_target> read_import_target(const cli_context& context, const std::string& path, int& code) {
  auto client = cli_client::make(context, code);
  if (!client) return std::nullopt;
  client->retry(cli_client::retries::all);
  client->allow_403();
  client->allow_404();
  const auto reply = client->call("GET", path + "/~stats");
  if (reply && reply->status == 404) return import_target{{}, false, 0U};
  if (reply && reply->status >= 400) return import_target{};
  if (const auto stats = reply ? parse_answer(*reply) : std::nullopt) {
    std::uint64_t messages = 0;
    for (const char* const state : {"visible", "delayed", "claimed"}) messages += stats->at(state).get<std::uint64_t>();
    return import_target{layout_in(*stats), true, messages};
  }
  code = reply ? exit_failed : client->code();
  return std::nullopt;
}

int import_messages(const cli_context& context) {
  const auto path = queue_path(context.words[0]);
  if (!path) return exit_usage;
  if (context.has("id") && !is_import_id(context.option("id")))
    return cli_error(exit_usage, fmt::format("--id must be 1 to {} letters, digits or ._-", import_id_bytes_max));
  const auto& name = context.words[1];
  const owned_stream file(name == "-" ? nullptr : std::fopen(name.c_str(), "re"));
  if (!file && name != "-")
    return cli_error(exit_usage, fmt::format("cannot read {}: {}", name, std::generic_category().message(errno)));
  struct stat about {};
  const bool is_regular = file && ::fstat(::fileno(file.get()), &about) == 0 && S_ISREG(about.st_mode);
  const auto own_id = is_regular ? id_of_import_file(file.get()) : fmt::format("{:016x}", random_number());
  if (!own_id) return import_input_error(name, own_id.error());
  const auto id = context.option("id", *own_id);
  if (!is_regular && !context.has("id") && !context.quiet)
    fmt::print(stderr, "if this import is interrupted, repeat it with --id {}\n", id);
  int code = exit_done;
  auto client = cli_client::make(context, code);
  if (!client) return code;
  client->retry(cli_client::retries::all);
  const auto target = read_import_target(context, *path, code);
  if (!target) return code;
  const bool is_partitioned = target->layout.is_partitioned();
  message_importer importer(*client, *path, id, target->layout);
  code = send_lines(context, file ? file.get() : stdin, is_regular ? static_cast<std::uint64_t>(about.st_size) : 0,
                    importer);
  if (client->code() == exit_usage && !target->is_known)
    fmt::print(stderr, "if the queue has partitions, use a key that may also read its ~stats, such as an owner's\n");
  if (code == exit_done) return print_import(context, importer, id, target->messages);
  if (const auto done = importer.imported() + importer.skipped(); done > 0 && !importer.has_dropped())
    fmt::print(stderr, "the queue has {}{}; fix the cause and repeat the command with --id {}{}\n",
               is_partitioned ? "" : "the first ", human_count(done, "message"), id,
               is_partitioned ? ", but do not change the id or group of any line" : "");
  return code;
}

constexpr cli_flag import_messages_flags[] = {
    {"id", "NAME",
     "Identifies this import. The queue skips lines that it received under the same id within 7 days. Default: a hash "
     "of the file, or a random id for a pipe."}};

} // namespace

std::vector<cli_command> queue_import_commands() {
  return {{"queue import", "burrow queue import ACCOUNT/QUEUE FILE [--id NAME]",
           "Insert messages from a file of burrow queue export. FILE can be - for standard input. To resume an "
           "interrupted import, repeat the command; no message is inserted twice.",
           "  burrow queue import demo/jobs jobs.jsonl\n  zcat jobs.jsonl.gz | burrow queue import demo/jobs - --id "
           "jobs-1\n",
           import_messages_flags, 2, 2, import_messages}};
}

} // namespace burrow
