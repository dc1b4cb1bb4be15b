#include "actors/gateway/native/target_path.hpp"

#include "actors/gateway/api/names.hpp"

namespace burrow::native {
namespace {

/// The place of a path with more than four segments. The fifth is an id.
place_kind place_below_tail(const std::vector<std::string_view>& segments) {
  const auto tail = percent_decoded(segments[3]);
  if (segments.size() == 5 && tail == "~jobs") return place_kind::job;
  if (segments.size() == 5 && tail == "~parts") return place_kind::tally;
  if (segments.size() == 5 && tail == "~tasks") return place_kind::task;
  if (segments.size() == 5 && tail == "~schedules") return place_kind::schedule;
  if (segments.size() == 6 && tail == "~schedules" && percent_decoded(segments[5]) == "~run") return place_kind::run;
  if (tail != "~subscriptions") return place_kind::nowhere;
  if (segments.size() == 5) return place_kind::subscription;
  if (segments.size() != 6 || segments[4].empty()) return place_kind::nowhere;
  const auto action = percent_decoded(segments[5]);
  if (action == "~retry") return place_kind::retry;
  if (action == "~test") return place_kind::test;
  return action == "~rotate" ? place_kind::rotate : place_kind::nowhere;
}

} // namespace

target_path target_path::of(std::string_view path) {
  target_path out;
  const auto segments = path_segments(path);
  if (path == "/") return out.kind = place_kind::root, out;
  if (!segments.empty() && segments[0] != "v1.0") {
    if (path == route_of(place_kind::openapi).path) out.kind = place_kind::openapi;
    if (segments[0] != "problems" || segments.size() != 2) return out;
    out.kind = place_kind::problem;
    out.id = segments[1];
    return out;
  }
  if (segments.empty() || (segments.size() > 4 && place_below_tail(segments) == place_kind::nowhere)) return out;
  if (segments.size() > 1 && segments.back().empty()) return out; // ends in a slash
  const auto name = [&](std::size_t i, std::string& into) {
    auto decoded = percent_decoded(segments[i]);
    constexpr std::string_view broken = "A name in the path has invalid percent-encoding.";
    const auto why = decoded ? name_problem(*decoded) : broken;
    if (decoded) into = std::move(*decoded);
    if (i > 1 && into.starts_with('~')) return true;
    if (!why.empty() && out.bad_name.empty()) out.bad_name = why;
    return why.empty();
  };
  std::string last;
  const auto depth = segments.size();
  const bool named = (depth < 2 || name(1, out.queue.tenant)) && (depth < 3 || name(2, out.queue.queue)) &&
                     (depth < 4 || name(3, last));
  if (!named) return out;
  if (out.queue.queue.starts_with('~')) {
    // These belong to an account.
    if (depth == 3 && out.queue.queue == "~limits") out.kind = place_kind::limits;
    if (depth == 3 && out.queue.queue == "~resolve") out.kind = place_kind::resolve;
    out.queue.queue.clear();
    return out;
  }
  if (depth > 4) {
    const auto below = place_below_tail(segments);
    if (below == place_kind::schedule || below == place_kind::run || below == place_kind::job) {
      if (name(4, out.id)) out.bad_name = name_problem(out.id);
      return out.kind = below, out;
    }
    // A malformed id is reported as one that does not exist.
    out.id = percent_decoded(segments[4]).value_or("");
    return out.kind = below, out;
  }
  constexpr place_kind by_depth[] = {place_kind::service, place_kind::account, place_kind::queue, place_kind::message};
  out.kind = by_depth[depth - 1];
  if (last.starts_with('~'))
    out.kind = last == "~limits" || last == "~resolve" || last == "~rotate" || last == "~run" || last == "~test"
                   ? place_kind::nowhere
                   : place_of_tail(last);
  if (out.kind == place_kind::message) out.id = std::move(last);
  return out;
}

} // namespace burrow::native
