#include "actors/gateway/server/response_size.hpp"

namespace burrow {

std::size_t expected_response_bytes(const operation_result& outcome) {
  std::size_t bytes = 0;
  for (const auto& body : outcome.bodies) bytes += body.size() / 3 * 4; // as Base64
  if (const auto* const listed = std::get_if<queue::messages_answer>(&outcome.what))
    bytes += listed->items.size() * listed_message_bytes;
  if (const auto* const taken = std::get_if<queue::take_reply>(&outcome.what); taken && !outcome.bodies.empty())
    bytes += taken->items.size() * listed_message_bytes;
  if (const auto* const jobs = std::get_if<queue::jobs_answer>(&outcome.what))
    for (const auto& job : jobs->items) bytes += job ? job->result.size() : 0;
  if (const auto* const endings = std::get_if<queue::endings_answer>(&outcome.what))
    for (const auto& ending : endings->items) bytes += listed_message_bytes + ending.job.result.size();
  if (const auto* const parts = std::get_if<queue::parts_answer>(&outcome.what))
    for (const auto& part : parts->items) bytes += listed_message_bytes + part.job.result.size();
  return bytes;
}

} // namespace burrow
