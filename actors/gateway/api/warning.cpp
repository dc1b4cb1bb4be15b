#include "actors/gateway/api/warning.hpp"

#include "cluster/routing/operation.hpp"

namespace burrow {

void add_warning(http_response& response, warning_code code, std::string_view text) {
  if (response.status >= 300) return;
  std::string value{warning_code_names.at(static_cast<std::size_t>(code))};
  value += ' ';
  for (const char c : text) value += c >= ' ' && c <= '~' ? c : '?';
  response.fields.emplace_back(warning_header, std::move(value));
}

void add_queue_warnings(http_response& response, const operation_result& outcome) {
  if (outcome.has_unknown_part)
    add_warning(response, warning_code::partition_outcome_unknown,
                std::holds_alternative<queue::take_reply>(outcome.what)
                    ? "A partition failed, and may have claimed or deleted messages that are not in this response."
                    : "A partition failed or stayed busy, so any jobs of the group in that partition may still wait.");
  unsigned caveats = 0;
  if (const auto* const inserted = std::get_if<queue::insert_reply>(&outcome.what))
    for (const auto& item : inserted->items) caveats |= item.caveats;
  if (const auto* const changed = std::get_if<queue::targets_reply>(&outcome.what))
    for (const auto& item : changed->items) caveats |= item.caveats;
  if ((caveats & queue::caveat::priority_lowered) != 0)
    add_warning(response, warning_code::priority_lowered,
                "A priority was lowered to the highest that the queue has. Its setting priorities can be raised unless "
                "it has groups or partitions.");
  if ((caveats & queue::caveat::expires_before_due) != 0)
    add_warning(response, warning_code::expires_before_due,
                "A message will expire before it is due, because its ttl includes its delay; use a longer ttl.");
  if ((caveats & queue::caveat::copies_remain) != 0)
    add_warning(response, warning_code::copies_remain,
                "Some copies of the delayed message for subscriptions are unchanged, and will still be delivered.");
  if ((caveats & queue::caveat::result_omitted) != 0)
    add_warning(response, warning_code::result_omitted,
                "A job is done, but its result was not stored; result_omitted in ~jobs gives the reason.");
}

} // namespace burrow
