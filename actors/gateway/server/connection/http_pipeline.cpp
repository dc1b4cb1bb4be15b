#include "actors/gateway/server/connection/http_pipeline.hpp"

#include "actors/gateway/server/connection/connection.hpp"
#include "actors/gateway/server/connection/merged_operation.hpp"
#include "cluster/replica/replica_limits.hpp"

#include <algorithm>

namespace burrow {

http_pipeline::http_pipeline(io_thread& home, connection& owner, const connection_peer& peer)
    : home_(home)
    , connection_(owner)
    , peer_(peer)
    , current_(std::make_unique<http_exchange>(home, owner, peer)) {}

io_task<void> http_pipeline::serve() {
  bool open = current_->keeps_alive();
  while (open && !connection_.is_closed()) {
    const bool served = co_await current_->serve();
    has_pipelined_ = has_pipelined_ || has_next();
    merged_.clear();
    open = served && current_->keeps_alive();
    if (open && next_) current_ = std::move(next_); // it is served even if it has asked to close
  }
  next_.reset();
}

bool http_pipeline::has_next() const { return next_ || has_merged() || !connection_.input().unread().empty(); }

bool http_pipeline::detect_pipelining(const http_request& current) {
  has_pipelined_ = has_pipelined_ || has_next() || connection_.read_available() > 0;
  return has_pipelined_ || current.prefers("pipelined");
}

bool http_pipeline::is_over_share() const {
  return current_->is_over_share() || (next_ && next_->is_over_share()) ||
         std::ranges::any_of(merged_, [](const merged_request& one) { return one.exchange->is_over_share(); });
}

bool http_pipeline::read_more(std::size_t& budget) {
  if (budget == 0) return false;
  const auto bytes = connection_.read_available();
  // Small reads are rounded up, so that a client cannot hold the thread with tiny TLS records.
  budget -= std::min(budget, std::max(bytes, input_buffer::bytes_min));
  return bytes > 0;
}

bool http_pipeline::read_next(std::size_t& budget) {
  next_ = std::make_unique<http_exchange>(home_, connection_, peer_);
  auto state = next_->read_ahead();
  while (state == http_exchange::ahead::incomplete && read_more(budget)) state = next_->read_ahead();
  return state == http_exchange::ahead::complete;
}

void http_pipeline::gather(operation& first) {
  if (!connection_.is_client_ahead() || home_.shared().draining) return;
  std::size_t budget = limits::entry_joined_bytes_max;
  bool open = current_->keeps_alive();
  while (open && merged_.size() + 1 < limits::http_pipeline_max) {
    if (connection_.input().unread().empty() && !read_more(budget)) break;
    if (!read_next(budget)) break;
    const auto items = next_->merge_ahead(first);
    if (items == 0) break;
    open = next_->keeps_alive();
    merged_.push_back({std::move(next_), items});
  }
  if (has_merged()) home_.shared().metrics.pipelined(merged_.size());
}

void http_pipeline::distribute(const http_request& current, const operation& merged, operation_result& outcome) {
  if (producer_order::has_refusals(merged, outcome) && detect_pipelining(current))
    producers_.note_outcome(merged, outcome);
  for (auto one = merged_.rbegin(); one != merged_.rend(); ++one)
    one->exchange->finish_merged(split_off(outcome, one->items));
}

bool http_pipeline::append_responses(std::string& out, bool keep) {
  keep = keep && merged_.back().exchange->keeps_alive();
  // All of them were carried out, so only the last response may announce the end of the connection.
  for (const auto& one : merged_) one.exchange->append_response(out, keep || &one != &merged_.back());
  return keep;
}

} // namespace burrow
