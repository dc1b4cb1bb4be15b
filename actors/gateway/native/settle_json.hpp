// The body of ~settle, and its results (native.md section 9.5). Unlike other batches, it is refused as a whole for any
// unknown field or invalid value: the worker would otherwise believe in an outcome that was not applied.
// The exception is a result, which is left out instead (job_values.hpp).
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/command.hpp"

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace burrow {

struct settle_entry {
  queue::settle_target target; ///< without its guard
  std::string receipt;
};

/// The JSON text of each field; empty if it is absent or null.
struct outcome_fields {
  std::string_view outcome, after, error, running_ms;

  /// Null for any other name.
  [[nodiscard]] std::string_view* field(std::string_view name);
  /// Nothing unless `outcome` is the name of one.
  [[nodiscard]] std::optional<queue::job_outcome> kind() const;
  /// Nothing unless `running_ms` is valid.
  [[nodiscard]] std::optional<duration> running_time() const;
  /// Reads all but `running_ms`. Returns what is wrong with them; empty if nothing is.
  /// `allowed` lists the outcomes of the route, for the message.
  [[nodiscard]] std::string read_into(queue::settle_target& target, std::string_view allowed) const;
};

/// Errors: invalid_json, invalid_parameter, batch_too_large.
[[nodiscard]] std::variant<std::vector<settle_entry>, problem> read_settle_batch(std::string_view text,
                                                                                 bool may_be_empty);
/// Writes the members `state` and `hide`.
void write_settled_state(json_writer& json, const queue::target_result& result);
/// The longest prefix of valid UTF-8 that a message can keep as its error, stack or reason.
[[nodiscard]] std::string cut_error_text(std::string text, std::size_t bytes_max = queue::job_error_bytes_max);

} // namespace burrow
