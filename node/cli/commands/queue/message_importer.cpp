#include "node/cli/commands/queue/message_importer.hpp"

#include "actors/text/json_document.hpp"
#include "cluster/queue/types/layout.hpp"
#include "node/base/text.hpp"
#include "actors/text/json_write.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

constexpr std::size_t import_batch_bytes = std::size_t{1} << 20;
/// Leaves room for the envelope in a JSON request of 8 MiB.
constexpr std::size_t import_entry_bytes_max = (std::size_t{8} << 20) - 512;

constexpr const char* origin_obstacle =
    "that needs the role owner (or worker, if no message has a topic), and access to the queues that they came from";

} // namespace

message_importer::message_importer(cli_client& client, std::string path, const std::string& id, queue::layout layout,
                                   bool skips_copies)
    : client_(client)
    , path_(std::move(path))
    , producer_("import-" + id)
    , layout_(std::move(layout))
    , skips_copies_(skips_copies)
    , batches_(layout_.partitions())
    , unconfirmed_(layout_.partitions()) {}

void message_importer::add(import_entry entry, std::int64_t line) {
  // With one message per line this is the line number, as in earlier releases, whose imports can thus be resumed.
  sequence_ = std::max(sequence_ + 1, static_cast<std::uint64_t>(line));
  const std::size_t partition = !layout_.is_partitioned()
                                    ? 0
                                    : queue::keyed_partition(layout_, entry.text("group"), entry.text("id"))
                                          .value_or(queue::partition_of(producer_, layout_.keyed));
  // Otherwise SQS would show the import's producer as the deduplication id of every message.
  if (path_.ends_with(".fifo"))
    entry.fields.try_emplace("original_deduplication_id", fmt::format("\"{}-{}\"", producer_, sequence_));
  needs_from_export_ = needs_from_export_ || history::of(entry).needs_from_export();
  auto& batch = batches_[partition];
  auto json = entry.batch_json(producer_, sequence_);
  if (batch.entries.size() >= batch_entries_max_ || batch.bytes + json.size() > import_batch_bytes) send_all(partition);
  if (json.size() > import_entry_bytes_max) return send_raw(entry, line, partition);
  batch.bytes += json.size();
  batch.entries.push_back({std::move(json), line, history::of(entry)});
}

void message_importer::flush() {
  for (std::size_t partition = 0; partition < batches_.size(); ++partition) send_all(partition);
}

void message_importer::send_all(std::size_t partition) {
  const auto entries = std::exchange(batches_[partition], {}).entries;
  // Each round sends entries, or halves the size of a batch.
  for (std::span rest{entries}; !rest.empty();) {
    const auto part = rest.first(std::min(rest.size(), batch_entries_max_));
    json_writer json(json_style::compact);
    json.begin_object().member("atomic", true).begin_array("messages");
    for (const auto& entry : part) json.raw(entry.json);
    json.end_array().end_object();
    const raw_insert request{"POST", "/~messages", json.take(), {{"Content-Type", "application/json"}}};
    http_reply reply;
    try {
      reply =
          send(request, std::ranges::any_of(part, &history::needs_keep_origin, &pending_entry::past), part.size() > 1);
    } catch (const cli_failure& failure) {
      throw failure.followed_by("cannot import " + describe_batch(part));
    }
    if (reply.status == 413) {
      // The copies for subscribers count towards the size of an atomic batch.
      batch_entries_max_ = part.size() / 2;
      continue;
    }
    count_results(reply, part, partition);
    rest = rest.subspan(part.size());
  }
}

void message_importer::count_results(const http_reply& reply, std::span<const pending_entry> entries,
                                     std::size_t partition) {
  const auto outcome = json_of(reply, "results");
  // The batch is atomic, so an earlier attempt has stored all of it or nothing.
  const auto is_duplicate = [](const cli_json& one) { return count_in(one, "status") == 208; };
  const bool is_unconfirmed = client_.may_have_repeated() && std::ranges::all_of(outcome.at("results"), is_duplicate);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto& one = outcome.at("results").at(i);
    const auto status = count_in(one, "status");
    if (status >= 300) throw cli_failure(exit_failed, "the queue refused line {}: {}", entries[i].line, one.dump());
    if (is_unconfirmed)
      count_unconfirmed(partition, entries[i].past);
    else if (is_duplicate(one))
      count_skipped(partition);
    else
      count_imported(status == 204, entries[i].past);
  }
  count_dropped(reply);
}

std::string message_importer::describe_batch(std::span<const pending_entry> entries) {
  const auto first = entries.front().line, last = entries.back().line;
  if (last - first + 1 == std::ssize(entries))
    return fmt::format("lines {0} to {1}; /messages/0 is line {0}", first, last);
  if (first == last) return fmt::format("the next {} messages of line {}", entries.size(), first);
  std::string lines;
  for (const auto& entry : entries) lines += fmt::format("{}{}", lines.empty() ? "" : ", ", entry.line);
  return "these lines, of which /messages/0 is the first: " + lines;
}

void message_importer::send_raw(const import_entry& entry, std::int64_t line, std::size_t partition) {
  const auto request = or_fail(entry.raw_request(producer_, sequence_), exit_usage, fmt::format("line {}: ", line));
  try {
    const auto reply = send(request, history::of(entry).needs_keep_origin(), false);
    if (reply.field("burrow-duplicate") != "true")
      count_imported(reply.status == 204, history::of(entry));
    else if (client_.may_have_repeated())
      count_unconfirmed(partition, history::of(entry));
    else
      count_skipped(partition);
    count_dropped(reply);
  } catch (const cli_failure& failure) {
    throw failure.followed_by(fmt::format("cannot import line {}", line));
  }
}

http_reply message_importer::send(const raw_insert& request, bool has_history, bool may_shrink) {
  const auto target = with_query(path_ + request.target, {{"copies", skips_copies_ ? "false" : ""},
                                                          {"from_export", needs_from_export_ ? "true" : ""}});
  request_options options{.body = request.body, .headers = request.fields};
  if (may_shrink) options.expected.push_back(413);
  if (has_history && totals_.origin_obstacle.empty()) {
    auto with_origin = options;
    with_origin.expected.push_back(403);
    auto reply = client_.send(request.method, with_query(target, {{"keep_origin", "true"}}), with_origin);
    if (reply.status != 403) return reply;
    totals_.origin_obstacle = origin_obstacle;
  }
  return client_.send(request.method, target, options);
}

void message_importer::count_skipped(std::size_t partition) {
  // The earlier run has also stored all previous lines of the partition.
  const auto previous = std::exchange(unconfirmed_[partition], 0);
  totals_.unconfirmed -= previous;
  totals_.imported -= previous;
  totals_.skipped += previous + 1;
}

void message_importer::count_unconfirmed(std::size_t partition, history past) {
  ++unconfirmed_[partition];
  ++totals_.unconfirmed;
  count_imported(false, past);
}

void message_importer::count_imported(bool has_replaced, history past) {
  ++totals_.imported;
  if (has_replaced) ++totals_.replaced;
  if (totals_.origin_obstacle.empty()) return;
  if (past.has_origin) ++totals_.lost_origins;
  if (past.has_error) ++totals_.lost_errors;
  if (past.has_topic) ++totals_.lost_topics;
}

void message_importer::count_dropped(const http_reply& reply) {
  totals_.dropped += parse_number(reply.field("burrow-dropped")).value_or(0);
}

} // namespace burrow
