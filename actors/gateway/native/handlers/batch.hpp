// What the handlers of ~messages, ~parts, ~ack, ~extend and ~settle share (native.md section 9).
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

// inserts.cpp has these, for ~messages and ~parts.
/// A batch reads the attributes of its messages only from its entries, and has no conditions.
[[nodiscard]] std::optional<problem> check_batch_headers(const http_request& http, const message_batch& batch);
/// Adds an item to the insert, even for an entry that is refused. Returns the reason for that.
[[nodiscard]] std::optional<problem> add_batch_item(const request& r, batch_message& entry, operation& command);
/// Completes the results of the entries that had not failed before the insert.
void add_insert_results(const request& r, const queue::insert_reply& reply, std::vector<entry_result>& results);

} // namespace burrow::native
