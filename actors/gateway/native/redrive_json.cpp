#include "actors/gateway/native/redrive_json.hpp"

#include "actors/text/json_members.hpp"
#include "actors/text/json_write.hpp"
#include "actors/gateway/api/names.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <unordered_set>

namespace burrow {
namespace {

problem other_shape() {
  return {problem_type::invalid_json,
          "The body must be valid JSON of the form {\"to\", \"ids\", \"stamps\", \"from\", \"reason\", "
          "\"limit\", \"max_per_second\", \"dry_run\"}.",
          {}};
}

problem refused_member(problem_type type, std::string_view member, std::string_view why) {
  return {type, "`" + std::string{member} + "` " + std::string{why}, json_object_with("parameter", member)};
}

/// The raw values; of a name given twice the last counts.
struct raw_redrive {
  std::string_view to = "null", ids = "null", stamps = "null", limit = "0", max_per_second = "100";
  std::string_view from = "null", reason = "null", dry_run = "false";

  std::string_view* member(std::string_view name) {
    if (name == "to") return &to;
    if (name == "ids") return &ids;
    if (name == "stamps") return &stamps;
    if (name == "limit") return &limit;
    if (name == "max_per_second") return &max_per_second;
    if (name == "from") return &from;
    if (name == "reason") return &reason;
    if (name == "dry_run") return &dry_run;
    return nullptr;
  }
};

std::optional<problem> read_queue(std::string_view member, std::string_view raw, std::optional<std::string>& out) {
  if (raw == "null") return std::nullopt;
  if (raw.front() != '"') return other_shape();
  out = json_unquoted(raw);
  if (name_problem(*out).empty()) return std::nullopt;
  return refused_member(problem_type::invalid_name, member, "must be a valid queue name.");
}

/// Makes `out` if the request is for a part, or to be counted only.
std::optional<problem> read_part(const raw_redrive& raw, std::shared_ptr<partial_redrive>& out) {
  std::optional<std::string> from;
  if (auto p = read_queue("from", raw.from, from)) return p;
  if (raw.reason != "null" && raw.reason.front() != '"') return other_shape();
  const auto reason = raw.reason == "null" ? std::string{} : json_unquoted(raw.reason);
  if (raw.reason != "null" && reason != "max_claims" && reason != "expired" && reason != "rejected" &&
      reason != "max_backlog" && reason != "queue_missing" && reason != "none")
    return refused_member(problem_type::invalid_parameter, "reason",
                          "must be max_claims, expired, rejected, max_backlog, queue_missing or none.");
  if (raw.dry_run != "true" && raw.dry_run != "false") return other_shape();
  if (!from && reason.empty() && raw.dry_run == "false") return std::nullopt;
  if (raw.ids != "null" && (from || !reason.empty()))
    return refused_member(problem_type::invalid_parameter, "ids", "cannot be combined with `from` or `reason`.");
  out = std::make_shared<partial_redrive>();
  out->filter.from = from.value_or("");
  out->filter.reason = reason;
  out->dry_run = raw.dry_run == "true";
  return std::nullopt;
}

std::optional<problem> read_ids(std::string_view raw, std::vector<std::string>& out) {
  if (raw == "null") return std::nullopt;
  json_scan scan{raw};
  if (!scan.take('[')) return other_shape();
  std::size_t count = 0;
  while (scan.peek() == '"') {
    if (++count > limits::redrive_ids_max) break;
    const char* const from = scan.at();
    if (!scan.string()) return other_shape();
    auto id = json_unquoted({from, static_cast<std::size_t>(scan.at() - from)});
    if (!name_problem(id).empty())
      return refused_member(problem_type::invalid_name, "ids", "contains an invalid message id.");
    out.push_back(std::move(id));
    if (!scan.take(',')) break;
  }
  if (count <= limits::redrive_ids_max && !scan.take(']')) return other_shape();
  if (count >= 1 && count <= limits::redrive_ids_max) return std::nullopt;
  return refused_member(problem_type::invalid_parameter, "ids", "must be null or have 1 to 1000 entries.");
}
static_assert(limits::redrive_ids_max == 1000);

/// Turns `ids` into stamped ids.
std::optional<problem> read_stamps(std::string_view raw, std::vector<std::string>& ids) {
  if (raw == "null") return std::nullopt;
  const auto invalid = [] {
    return refused_member(problem_type::invalid_parameter, "stamps", "must have a stamp for each entry of `ids`.");
  };
  json_scan scan{raw};
  for (auto& id : ids) {
    if (!scan.take(&id == &ids.front() ? '[' : ',') || scan.peek() != '"') return invalid();
    const char* const start = scan.at();
    const auto stamp = scan.string() ? json_unquoted({start, scan.at()}) : std::string{};
    if (!queue::is_stamp(stamp)) return invalid();
    id = queue::stamped_id(id, stamp);
  }
  if (!scan.take(']')) return invalid();
  return std::nullopt;
}

std::optional<problem> read_number(std::string_view member, std::string_view raw, std::uint64_t low, std::uint64_t high,
                                   std::uint64_t& out) {
  if (raw.front() != '-' && (raw.front() < '0' || raw.front() > '9')) return other_shape();
  const auto n = json_natural(raw);
  out = static_cast<std::uint64_t>(n.value_or(0));
  if (n && out >= low && out <= high) return std::nullopt;
  return refused_member(problem_type::invalid_parameter, member,
                        "must be an integer from " + std::to_string(low) + " to " + std::to_string(high) + ".");
}

std::string failure_of(const queue::task_view& task) {
  if (!task.to)
    return "Some messages came from a queue or subscription that was deleted, from a queue that is now a topic, or "
           "from a subscription that has reached its max_backlog. They are still in this queue; redrive them to "
           "another queue, or again when that backlog has room.";
  if (queue::looks_like_delivery_queue(*task.to))
    return "The subscription of the delivery queue " + *task.to +
           " was deleted, or has reached its max_backlog. The messages that did not move are still in this queue; "
           "redrive them to another queue, or again when that backlog has room.";
  return "The queue " + *task.to +
         " was deleted or is now a topic. The messages that did not move are still in this queue; redrive them to "
         "another queue.";
}

} // namespace

std::variant<queue::redrive, problem> read_redrive(std::string_view text, std::shared_ptr<partial_redrive>& part) {
  if (!utf8_is_valid(text)) return other_shape();
  raw_redrive raw;
  json_scan scan{text};
  scan.space();
  const bool shaped = json_object(scan, [&](std::string_view name, std::string_view value) {
    auto* const member = raw.member(name);
    if (member != nullptr) *member = value;
    return member != nullptr;
  });
  if (!shaped || !scan.done()) return other_shape();
  constexpr std::uint64_t most = 999'999'999'999'999'999; // what json_natural() reads
  queue::redrive out;
  std::uint64_t rate = 0;
  if (auto p = read_queue("to", raw.to, out.to)) return *p;
  if (auto p = read_ids(raw.ids, out.ids)) return *p;
  if (auto p = read_stamps(raw.stamps, out.ids)) return *p;
  std::unordered_set<std::string> seen;
  std::erase_if(out.ids, [&](const std::string& id) { return !seen.insert(id).second; });
  if (auto p = read_number("limit", raw.limit, 0, most, out.limit)) return *p;
  if (auto p = read_number("max_per_second", raw.max_per_second, 1, limits::redrive_rate_max, rate)) return *p;
  out.max_per_second = static_cast<std::uint32_t>(rate);
  if (auto p = read_part(raw, part)) return *p;
  return out;
}

std::string task_json(const queue::task_view& task) {
  json_writer json;
  json.begin_object();
  json.member("task", queue::text_of(task.id));
  json.member("state", queue::to_string(task.state));
  json.member("moved", task.moved);
  json.member("skipped", task.skipped);
  json.member("failed", task.failed);
  json.member("remaining", task.remaining);
  json.member("started", task.started);
  json.member("finished", task.finished);
  if (task.state == queue::task_state::failed) json.member("error", failure_of(task));
  return json.end_object().take();
}

std::string forecast_json(const redrive_forecast& forecast) {
  json_writer json;
  json.begin_object();
  json.member("messages", forecast.messages);
  json.member("skipped", forecast.skipped);
  json.member("exact", forecast.exact);
  if (forecast.failed > 0) json.member("failed", forecast.failed);
  if (!forecast.error.empty()) json.member("error", forecast.error);
  if (!forecast.blocked_groups.empty()) {
    json.begin_array("blocked_groups");
    for (const auto& [group, messages] : forecast.blocked_groups)
      json.begin_object().member("group", group).member("messages", messages).end_object();
    json.end_array();
  }
  return json.end_object().take();
}

} // namespace burrow
