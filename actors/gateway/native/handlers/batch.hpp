// What the handlers of ~messages, ~ack, ~extend and ~settle share (native.md section 9).
#pragma once

#include "actors/gateway/native/batch_json.hpp"
#include "actors/gateway/native/request.hpp"

namespace burrow::native {

/// What became of one entry.
struct entry_result {
  std::string id; ///< empty if it is not known
  std::optional<problem> failure;
  int status = 204;                              ///< unless it has failed
  const queue::target_result* settled = nullptr; ///< adds `state` and `hide`
};

void write_entry_result(json_writer& json, const entry_result& entry);
/// Begins the object of a response with `failed` and `results`. The caller ends it.
[[nodiscard]] json_writer begin_batch_json(const std::vector<entry_result>& results);

} // namespace burrow::native
