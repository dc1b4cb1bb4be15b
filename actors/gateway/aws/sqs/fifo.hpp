// What is different where messages stay in order (proto/api/sqs.md section 5.5). A queue's name says whether they do:
// it ends with `.fifo`. Natively its setting `groups` is `fifo`.
#pragma once

#include "actors/gateway/aws/common/input.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/settings.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow::sqs {

inline constexpr std::string_view fifo_suffix = ".fifo";
[[nodiscard]] constexpr bool is_fifo(std::string_view queue) { return queue.ends_with(fifo_suffix); }

// Attributes that only such queues have. Natively they are labels, but for FifoQueue.
[[nodiscard]] bool is_fifo_attribute(std::string_view name);
/// Its value; empty: the queue does not keep messages in order.
[[nodiscard]] std::string flag_in(const queue::settings& of, std::string_view attribute);
[[nodiscard]] std::optional<refusal> set_fifo_attribute(std::string_view name, std::string_view text,
                                                        std::string_view queue, queue::settings_change& out);
/// A higher throughput limit and several partitions both require deduplication by group.
[[nodiscard]] std::optional<refusal> check_deduplication_scope(const queue::settings& now,
                                                               const queue::settings_change& by);

/// How long an id of a message, or of an attempt to receive, is remembered.
inline constexpr duration remembered_for = std::chrono::minutes(5);

/// A group, an id of a message or one of an attempt: 1 to 128 letters, digits and punctuation.
[[nodiscard]] bool is_fifo_id(std::string_view text);

/// What all of a request's messages must have, or none of them is sent.
[[nodiscard]] std::optional<refusal> check_fifo(const input& given, const queue::settings& of);
/// Gives one its group and id; `from` is sent to a queue with these settings.
[[nodiscard]] std::optional<refusal> set_group_and_id(const entry& from, const queue::settings& of,
                                                      queue::insert_item& to);
/// An attempt to receive that may come again.
void set_attempt(std::string_view id, queue::take& to);

/// The deduplication id that ContentBasedDeduplication gives a body: its SHA-256 in lower-case hexadecimal digits.
[[nodiscard]] std::string content_id(std::string_view body);

} // namespace burrow::sqs
