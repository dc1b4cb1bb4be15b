// Reads the messages of a queue in pages. Several partitions are merged by the time of insert.
#pragma once

#include "node/admin/common/shard_client.hpp"

#include <string>
#include <string_view>

namespace burrow {

/// For each partition, the place of the last message that was read. A missing one is 0, the beginning.
using read_position = std::vector<place>;
/// Decimal numbers, separated by dots.
[[nodiscard]] std::string text_of_position(const read_position& at);
[[nodiscard]] std::optional<read_position> parse_position(std::string_view text);

struct read_options {
  read_position after{};
  bool newest_first = false;
  std::size_t messages_max = 0; ///< how many the caller reads at most; above 0
  std::uint64_t bytes_max = 0;  ///< the same for the bytes of their bodies; 0 = bodies are not read
};

class message_reader {
 public:
  /// `partitions` must outlive the reader.
  message_reader(const shard_client& shards, const queue_partitions& partitions, const read_options& options);

  struct item {
    queue::message* message; ///< valid until the next peek()
    instant now;             ///< by the clock of its shard
    std::size_t partition;
    std::string_view stored_body; ///< valid until the next peek(); empty unless bodies are read
  };
  /// The next message; nothing at the end. Blocks its caller. Error: not_leader, if a shard did not respond.
  [[nodiscard]] result<std::optional<item>> peek();
  /// Passes the message that peek() returned.
  void pop(std::size_t partition);

  [[nodiscard]] const read_position& position() const { return position_; }
  [[nodiscard]] bool has_more() const;
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  struct page {
    std::vector<queue::message> items{};
    std::vector<shared_bytes> bodies{}; ///< none, or one for each item
    std::size_t next = 0;
    instant now{};
    queue::message_cursor cursor{}; ///< behind `items`
    [[nodiscard]] bool is_used_up() const { return next == items.size(); }
    [[nodiscard]] bool needs_read() const { return is_used_up() && !cursor.at_end(); }
  };
  [[nodiscard]] bool read_pages();

  const shard_client& shards_;
  const queue_partitions& partitions_;
  read_position position_;
  std::vector<page> pages_;
  bool newest_first_;
  std::size_t page_messages_;
  std::uint64_t page_bytes_; ///< 0 = without bodies
  std::uint64_t bytes_read_ = 0;
};

} // namespace burrow
