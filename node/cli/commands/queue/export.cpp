// `burrow queue export`: a queue's messages as JSON Lines, one page in memory at a time. The queue is not changed.
#include "actors/text/json_document.hpp"
#include "actors/text/timestamp.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/output.hpp"
#include "node/base/text.hpp"
#include "node/cli/output/progress.hpp"
#include "node/cli/commands/queue/export_limit.hpp"
#include "node/cli/commands/queue/line_file.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/output/job_output.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <limits>
#include <system_error>

namespace burrow {
namespace {

struct export_position {
  std::string cursor; ///< after the last message that was written; empty at the start
  std::uint64_t written = 0;
};

cli_failure export_file_error(const std::string& path) {
  return cli_failure(exit_failed, "cannot write {}: {}", path, std::generic_category().message(errno));
}

/// Finds the last whole line of an interrupted export, and cuts off what follows it. Errors: io_failed, too_large.
result<export_position> resume_position(std::FILE* file) {
  export_position out;
  std::uint64_t end = 0;
  for (line_reader lines(file);;) {
    const auto line = lines.next();
    if (!line) return line.error();
    if (!*line || !lines.is_terminated()) break;
    const auto message = parse_json(**line);
    if (!message.contains("cursor")) break; // after a power failure, the end of the file can hold anything
    out.cursor = text_of(message, "cursor");
    ++out.written;
    end = lines.offset();
  }
  if (::ftruncate(::fileno(file), static_cast<off_t>(end)) != 0 || std::fseek(file, 0, SEEK_END) != 0)
    return error{errc::io_failed, std::generic_category().message(errno)};
  return out;
}

/// SQS shows the `producer` of a message in a FIFO queue as its deduplication id. A dead letter may return to one.
bool has_deduplication_id(const cli_json& message, const std::string& queue_name) {
  if (!message.value("producer", cli_json()).is_string()) return false;
  const auto origin = message.value("dead_letter", cli_json());
  return queue_name.ends_with(".fifo") || (origin.is_object() && text_of(origin, "queue").ends_with(".fifo"));
}

/// The line for a message of a list with detail=full. It is an entry of POST ~messages.
std::string message_line(cli_json message, const std::string& queue_name) {
  cli_json out{{"id", message.at("id")}};
  out[message.contains("body_encoding") ? "body_base64" : "body"] = std::move(message.at("body"));
  out["content_type"] = message.at("content_type");
  // A ttl that starts at a due time can end later than a new one can.
  out["ttl"] = std::min(message.at("ttl").get<std::int64_t>(), limits::ttl_s_max);
  if (message.contains("default_ttl")) out["default_ttl"] = message.at("default_ttl");
  if (has_deduplication_id(message, queue_name)) out["original_deduplication_id"] = message.at("producer");
  if (job_waits_for_parts(message)) { // its copy has no parts to wait for
    message.erase("due");
    message["hide"] = 0;
  }
  // A delay is kept. A claim is not, because its worker cannot finish the copy.
  out["hide"] = message.at("claims") == 0 || message.contains("due") ? message.at("hide") : cli_json(0);
  if (message.contains("replacement_hide")) out["hide"] = message.at("replacement_hide");
  if (message.contains("due")) out["due"] = message.at("due");
  if (message.at("priority") != 0) out["priority"] = message.at("priority");
  if (message.contains("trace") && !message.at("trace").is_null()) out.update(message.at("trace"));
  // An import ignores created, claims, sender and cursor.
  for (const auto* const name : {"group", "persistent", "meta", "dialect_data", "created", "claims", "sender",
                                 "dead_letter", "last_error", "topic", "cursor"})
    if (message.contains(name) && !message.at(name).empty()) out[name] = std::move(message.at(name));
  return out.dump();
}

/// Returns false if a write fails.
bool write_page(cli_json& page, const std::string& queue_name, std::FILE* out, export_position& at,
                export_limit& limit) {
  std::string oldest; // these times sort as text
  for (auto& message : page) {
    if (auto created = text_of(message, "created"); oldest.empty() || created < oldest) oldest = std::move(created);
    const auto line = message_line(std::move(message), queue_name) + '\n';
    if (std::fwrite(line.data(), 1, line.size(), out) != line.size()) return false;
    ++at.written;
  }
  limit.add_page(page.size(), parse_timestamp(oldest).value_or(no_instant).ms / 1000);
  return std::fflush(out) == 0;
}

/// `name` is that of the stream, for errors.
void write_messages(const cli_context& context, cli_client& client, const std::string& name, std::FILE* out,
                    export_position& at) {
  const auto path = context.target.path();
  const auto reply = client.send("GET", path + "/~stats");
  const auto stats = json_of(reply, "visible");
  std::uint64_t total = 0;
  // A moving message returns to its old position if its destination refuses it.
  for (const auto* const state : {"visible", "delayed", "claimed", "moving"}) total += count_in(stats, state);
  const auto started = parse_http_date(reply.field("date"));
  export_limit limit(total, started ? started->ms / 1000 : std::numeric_limits<std::int64_t>::max());
  progress_bar bar("exporting", !context.quiet, "messages");
  // The first page is requested even from an empty queue, so that the node checks the cursor of a resumed export.
  for (bool is_partitioned = count_in(stats, "partitions") > 1; !limit.is_reached(is_partitioned);) {
    const auto target = fmt::format("{}?detail=full&match_hidden=true&on_empty=200&limit=1000{}{}", path,
                                    at.cursor.empty() ? "" : "&cursor=", url_segment(at.cursor));
    const auto listed = client.send("GET", target);
    auto page = json_of(listed, json_array);
    if (!write_page(page, context.target.name, out, at, limit)) throw export_file_error(name);
    bar.show(std::min(at.written, total), total);
    const bool is_at_end = listed.field("link").empty();
    if (is_at_end && (page.empty() || limit.is_reached(false))) break;
    at.cursor = listed.field("burrow-cursor");
    if (is_partitioned || !limit.is_reached(false)) continue;
    // The queue may have got partitions meanwhile.
    is_partitioned = count_in(read_stats(client, context.target), "partitions") > 1;
  }
}

/// The file gets its name only when it is complete.
void export_to_file(const cli_context& context, cli_client& client, export_position& at) {
  namespace fs = std::filesystem;
  const auto name = context.option("out"), partial = name + ".partial";
  std::error_code failed;
  if (fs::exists(name, failed)) throw cli_failure(exit_refused, "{} already exists", name);
  const bool resumes = fs::exists(partial, failed);
  if (resumes && !context.has("resume"))
    throw cli_failure(exit_refused, "{} is an unfinished export; pass --resume, or delete it", partial);
  const owned_stream file(std::fopen(partial.c_str(), resumes ? "r+e" : "wxe"));
  if (!file) throw export_file_error(partial);
  if (resumes) at = or_fail(resume_position(file.get()), exit_failed, fmt::format("cannot resume {}: ", partial));
  const auto resumed = at.written;
  try {
    write_messages(context, client, partial, file.get(), at);
  } catch (const cli_failure& failure) {
    if (failure.code == exit_usage && resumed > 0 && at.written == resumed)
      throw failure.followed_by(partial +
                                " was exported from another queue or cluster; resume it with that queue, or delete it");
    if (at.written > 0) throw failure.followed_by(partial + " is incomplete; repeat the command with --resume");
    fs::remove(partial, failed);
    throw;
  }
  if (::fsync(::fileno(file.get())) != 0 || std::rename(partial.c_str(), name.c_str()) != 0)
    throw export_file_error(name);
  or_fail(sync_directory(fs::absolute(name, failed).parent_path().string()), exit_failed);
}

int export_messages(const cli_context& context) {
  if (context.has("resume") && !context.has("out")) throw cli_failure(exit_usage, "--resume requires --out FILE");
  cli_client client(context);
  client.retry(retry_policy::all);
  keep_piped_output_exact();
  export_position at;
  if (context.has("out"))
    export_to_file(context, client, at);
  else
    write_messages(context, client, "standard output", stdout, at);
  if (at.written == 0) fmt::print(stderr, "warning: {} is empty or does not exist\n", one_line(context.words[0], 80));
  if (at.written > 0 && !context.quiet)
    fmt::print(stderr, "note: an import resets each message's claim, claim counts, creation time and sender\n");
  if (!context.quiet) fmt::print(stderr, "exported {}\n", human_count(at.written, "message"));
  return exit_done;
}

constexpr cli_flag export_messages_flags[] = {
    {"out", "FILE", "Write to this new file; it is named FILE.partial until it is complete. Default: standard output."},
    {"resume", "", "Continue FILE.partial after an interruption."},
};

} // namespace

std::vector<cli_command> queue_export_commands() {
  return {{"queue export", "burrow queue export ACCOUNT/QUEUE [--out FILE] [--resume]",
           "Write a queue's messages as JSON Lines. Claimed and delayed messages are included, and the queue is not "
           "changed.",
           "  burrow queue export demo/jobs --out jobs.jsonl\n  burrow queue export demo/jobs | gzip > jobs.jsonl.gz\n",
           export_messages_flags, arg::list(arg::queue), export_messages}};
}

} // namespace burrow
