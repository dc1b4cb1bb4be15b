#include "cluster/routing/reads/read_jobs.hpp"

#include "cluster/queue/types/layout.hpp"

namespace burrow::partitioning {
namespace {

/// Whether the take asks for particular messages or for all of them, so that one partition is not enough.
bool needs_scan(const operation& what, const queue::take& take) {
  return what.in_steps || what.cursor || take.action == queue::take_action::change || take.match_hidden ||
         !take.only.empty() || take.from.after;
}

} // namespace

job_ptr make_job_for(const queue_context& queue, const operation& what) {
  const auto* const list = std::get_if<queue::list_messages>(&what.what);
  if (list != nullptr && !list->filter.ids.empty()) return make_id_lookup();
  if (what.cursor) return make_scan(*what.cursor, 0);
  const queue::position& from = position_of(what);
  if (!from.after && !from.marker.empty()) return make_marker_lookup();
  if (list == nullptr && !needs_scan(what, std::get<queue::take>(what.what))) return nullptr;
  // A cursor from before the queue had partitions is a place in the home.
  return make_scan({.places = {{queue.layout().shards.front(), from.after.value_or(place{})}}}, 0);
}

const queue::position& position_of(const operation& what) {
  const auto* const take = std::get_if<queue::take>(&what.what);
  return take != nullptr ? take->from : std::get<queue::list_messages>(what.what).from;
}

bool is_lifo_list(const operation& what) {
  const auto* const list = std::get_if<queue::list_messages>(&what.what);
  return list != nullptr && list->lifo;
}

bool has_client_left(const operation& what) { return what.client && what.client->gone.load(std::memory_order_acquire); }

operation read_part(operation_body body, duration wait) {
  operation out;
  out.what = std::move(body);
  out.wait = wait;
  return out;
}

operation take_part(const operation& whole, queue::take take) {
  operation out;
  out.what = std::move(take);
  out.want_bodies = whole.want_bodies;
  out.in_steps = whole.in_steps;
  out.client = whole.client;
  return out;
}

error error_in(const operation_result& outcome) {
  return outcome.failed() != nullptr ? *outcome.failed() : error{errc::malformed};
}

} // namespace burrow::partitioning
