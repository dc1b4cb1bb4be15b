#include "node/admin/messages/message_reader.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "node/base/text.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// The partitions share one page of list_items_max, but each is asked for at least this many messages.
constexpr std::size_t partition_page_min = 100;
/// They share this limit too, but each returns at least one body.
constexpr std::uint64_t reader_page_bytes_max = limits::mib;

} // namespace

std::string text_of_position(const read_position& at) {
  std::string text;
  for (const auto one : at) text.append(text.empty() ? "" : ".").append(std::to_string(one.value));
  return text;
}

std::optional<read_position> parse_position(std::string_view text) {
  read_position at;
  while (at.size() < limits::partitions_max) {
    const auto dot = text.find('.');
    const auto number = parse_number(text.substr(0, dot));
    if (!number) break;
    at.push_back({*number});
    if (dot == std::string_view::npos) return at;
    text.remove_prefix(dot + 1);
  }
  return std::nullopt;
}

message_reader::message_reader(const shard_client& shards, const queue_partitions& partitions,
                               const read_options& options)
    : shards_(shards)
    , partitions_(partitions)
    , position_(options.after)
    , pages_(partitions.size())
    , newest_first_(options.newest_first)
    , page_messages_(
          std::min(options.messages_max, std::max(limits::list_items_max / pages_.size(), partition_page_min)))
    , page_bytes_((std::min(options.bytes_max, reader_page_bytes_max) + pages_.size() - 1) / pages_.size()) {
  position_.resize(partitions.size());
  for (std::size_t i = 0; i < pages_.size(); ++i) pages_[i].cursor = queue::message_cursor{position_[i]};
}

bool message_reader::read_pages() {
  std::vector<shard_read> queries;
  std::vector<std::size_t> asked;
  for (std::size_t partition = 0; partition < pages_.size(); ++partition) {
    if (!pages_[partition].needs_read()) continue;
    queries.push_back(partitions_.page_query(partition, pages_[partition].cursor, page_messages_, newest_first_));
    queries.back().want_bodies = page_bytes_ > 0;
    std::get<queue::list_messages>(queries.back().query.what).bytes_max = page_bytes_;
    asked.push_back(partition);
  }
  std::size_t received = 0;
  shards_.read(queries, [&](std::size_t i, answer_effect& reply) {
    auto* const found = std::get_if<queue::messages_answer>(&*reply.outcome);
    if (found == nullptr || (page_bytes_ > 0 && reply.bodies.size() != found->items.size())) return;
    auto& own = pages_[asked[i]];
    if (!own.cursor.advance(*found)) return;
    ++received;
    own.bodies = std::move(reply.bodies);
    for (const auto& body : own.bodies) bytes_read_ += body.view().size();
    own.items = std::move(found->items);
    own.next = 0;
    own.now = found->now;
  });
  return received == queries.size();
}

result<std::optional<message_reader::item>> message_reader::peek() {
  while (std::ranges::any_of(pages_, &page::needs_read))
    if (!read_pages()) return errc::not_leader;
  const auto created = [&](std::size_t partition) { return pages_[partition].items[pages_[partition].next].created; };
  std::optional<std::size_t> first;
  for (std::size_t partition = 0; partition < pages_.size(); ++partition) {
    if (pages_[partition].is_used_up()) continue;
    if (!first || (newest_first_ ? created(partition) > created(*first) : created(partition) < created(*first)))
      first = partition;
  }
  if (!first) return std::optional<item>{};
  auto& own = pages_[*first];
  const auto body = own.bodies.empty() ? std::string_view{} : own.bodies[own.next].view();
  return std::optional<item>{item{&own.items[own.next], own.now, *first, body}};
}

void message_reader::pop(std::size_t partition) {
  auto& own = pages_[partition];
  position_[partition] = own.items[own.next++].place;
}

bool message_reader::has_more() const {
  return std::ranges::any_of(pages_, [](const page& one) { return !one.cursor.at_end() || !one.is_used_up(); });
}

} // namespace burrow
