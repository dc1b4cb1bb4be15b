// ~ack, ~settle and ~extend: batches of receipts. With take=true, the first two also claim the next messages.
#include "actors/gateway/api/unread_input.hpp"
#include "actors/gateway/native/handlers/batch.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/job_values.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <span>

namespace burrow::native {
namespace {

/// A batch whose entries have been checked.
struct checked_receipts {
  std::vector<entry_result> results;  ///< one per entry, with the failures so far
  std::shared_ptr<operation> command; ///< has a target for each of the others; null if there are none
};
using receipts_or_problem = std::variant<checked_receipts, problem>;

/// Whether an entry of ~ack says more than the deletion that ~ack means.
bool reports_outcome(const receipt_entry& entry) {
  const auto& report = entry.report;
  const bool is_done = report.outcome.empty() || report.kind() == queue::job_outcome::done;
  return !is_done || !report.after.empty() || (!report.error.empty() && report.error != R"("")");
}

std::optional<problem> add_receipt(const request& r, std::string_view sealed, queue::condition& guard) {
  if (sealed.empty()) return refused_part(request_part::field, "receipt", empty_receipt_rule);
  const auto opened = r.with.seals.open_receipt(r.queue, sealed);
  if (!opened) return refusal(problem_type::receipt_stale);
  opened->add_to(guard);
  return std::nullopt;
}

std::optional<problem> read_entry_guard(const request& r, const receipt_entry& entry, queue::condition& guard) {
  if (!entry.unknown.empty()) return invalid_request(entry.unknown);
  return entry.receipt ? add_receipt(r, *entry.receipt, guard) : std::nullopt;
}

/// Only the first reason of a request is reported.
void warn_of_ignored_time(request& r, std::string_view reason) {
  if (std::ranges::count(r.warnings, warning_code::diagnostics_ignored, &warning::code) == 0)
    r.warnings.push_back({warning_code::diagnostics_ignored,
                          "The running_ms of a job was not stored because " + std::string(reason) + "."});
}

/// Earlier releases ignored this field in ~ack and ~extend, so no value of it fails an entry.
std::optional<duration> running_time_of(request& r, const receipt_entry& entry) {
  if (entry.report.running_ms.empty()) return std::nullopt;
  const auto running = entry.receipt ? entry.report.running_time() : std::nullopt;
  if (!running) warn_of_ignored_time(r, entry.receipt ? "it is not a whole number" : "its entry has no receipt");
  return running;
}

/// Gives `command` a target for each entry that `read_target` accepts.
template <class Command, class Entry, class ReadTarget>
checked_receipts check_entries(const request& r, Command command, std::vector<Entry>& entries, ReadTarget read_target) {
  checked_receipts checked;
  checked.results.reserve(entries.size());
  command.targets.reserve(entries.size());
  for (Entry& entry : entries) {
    auto& target = command.targets.emplace_back();
    auto failure = read_target(entry, target);
    checked.results.push_back({target.id, std::move(failure)});
    if (checked.results.back().failure) command.targets.pop_back();
  }
  if (!command.targets.empty()) checked.command = make_operation(r.queue, std::move(command));
  return checked;
}

checked_receipts check_plain_entries(request& r, receipt_batch& batch) {
  return check_entries(r, queue::remove{}, batch.entries, [&r](receipt_entry& entry, queue::target& target) {
    target.id = std::move(entry.id);
    target.running = running_time_of(r, entry);
    return read_entry_guard(r, entry, target.guard);
  });
}

/// For an ~ack in which some entry reports an outcome.
checked_receipts check_ack_outcomes(request& r, receipt_batch& batch) {
  const auto read_target = [&r](receipt_entry& entry, queue::settle_target& target) -> std::optional<problem> {
    target.id = std::move(entry.id);
    target.running = running_time_of(r, entry);
    if (entry.unknown.empty() && reports_outcome(entry))
      entry.unknown = entry.report.read_into(target, "done, retry, reject or release");
    if (target.outcome == queue::job_outcome::wait) entry.unknown = "Send the outcome wait to ~settle.";
    return read_entry_guard(r, entry, target.guard);
  };
  return check_entries(r, queue::settle{.targets = {}, .fallback = r.with.options.defaults}, batch.entries,
                       read_target);
}

receipts_or_problem read_ack_body(request& r) {
  auto parsed = read_receipt_batch(r.http.body, r.query.has_take);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& batch = std::get<receipt_batch>(parsed);
  const bool has_outcomes = std::ranges::any_of(batch.entries, reports_outcome);
  return has_outcomes ? check_ack_outcomes(r, batch) : check_plain_entries(r, batch);
}

receipts_or_problem read_settle_body(request& r) {
  auto parsed = read_settle_batch(r.http.body, r.query.has_take);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  const auto read_target = [&](settle_entry& entry, queue::settle_target& target) -> std::optional<problem> {
    target = std::move(entry.target);
    if (auto invalid = add_receipt(r, entry.receipt, target.guard)) return invalid;
    if (target.id.size() > limits::name_bytes_max) return refusal(problem_type::message_not_found);
    return std::nullopt;
  };
  queue::settle command;
  command.fallback = r.with.options.defaults;
  return check_entries(r, std::move(command), std::get<std::vector<settle_entry>>(parsed), read_target);
}

/// Only the first reason of a request is reported.
void warn_of_ignored_progress(request& r, const std::string& reason) {
  if (std::ranges::count(r.warnings, warning_code::progress_ignored, &warning::code) == 0)
    r.warnings.push_back(
        {warning_code::progress_ignored, "The progress of a job was not stored because " + reason + "."});
}

/// Empty if the entry has no progress that can be stored.
std::string storable_progress(request& r, const receipt_entry& entry) {
  if (entry.progress.empty()) return {};
  job_value progress = read_job_progress(entry.progress);
  if (!entry.receipt)
    warn_of_ignored_progress(r, "its entry has no receipt");
  else if (progress.omitted == queue::result_omission::too_large)
    warn_of_ignored_progress(r, "it has more than " + std::to_string(queue::job_progress_bytes_max) + " bytes");
  else if (progress.text.empty())
    warn_of_ignored_progress(r, "it is nested too deeply or has too large a number");
  else
    return std::move(progress.text);
  return {};
}

void drop_invalid_progress(request& r) {
  if (json_is_valid(r.http.body)) return;
  auto repaired = replace_invalid_members(r.http.body, "progress", R"("progress": null)");
  if (!repaired || !json_is_valid(*repaired)) return;
  r.http.body = std::move(*repaired);
  warn_of_ignored_progress(r, "it is not valid JSON");
}

/// The caller ends the object. `items` are those of the command's reply.
json_writer begin_receipts_json(const checked_receipts& batch, std::span<const queue::target_result> items) {
  auto results = batch.results;
  auto item = items.begin();
  for (entry_result& entry : results) {
    if (entry.failure) continue;
    if (item == items.end()) {
      entry.failure = refusal(problem_type::internal);
      continue;
    }
    if (entry.id.empty() && item->item) entry.id = item->item->shown_id();
    if (item->problem != errc::ok) entry.failure = refusal(problem_of_message(item->problem));
    if (std::holds_alternative<queue::settle>(batch.command->what)) entry.settled = &*item;
    ++item;
  }
  return begin_batch_json(results);
}

http_response receipts_response(json_writer json, const std::optional<problem>& take_error) {
  if (take_error) {
    json.begin_array("messages").end_array();
    write_entry_result(json.key("take_error"), {{}, take_error});
  }
  return with_durability(json_response(200, json.end_object().take()));
}

/// `take_error` says why a request with take=true claims nothing.
step submit_receipts(checked_receipts checked, const std::optional<problem>& take_error = {}) {
  auto command = checked.command;
  if (!command) return receipts_response(begin_batch_json(checked.results), take_error);
  auto respond = [batch = std::move(checked), take_error](const queue::targets_reply& reply) {
    return receipts_response(begin_receipts_json(batch, reply.items), take_error);
  };
  step next = perform<queue::targets_reply>(std::move(command), std::move(respond));
  next.options.mergeable = true;
  return next;
}

/// Submits the batch together with `claim`, and puts the results of both into one response.
step submit_before_claim(checked_receipts checked, step claim) {
  if (checked.command) {
    claim.preceding = std::make_shared<preceding_operation>();
    claim.preceding->operation = checked.command;
  }
  claim.then = [batch = std::move(checked), preceding = claim.preceding,
                respond_to_claim = std::move(claim.then)](const operation_result& outcome) -> step {
    std::span<const queue::target_result> items;
    if (preceding) {
      if (const error* const failure = preceding->outcome->failed()) return *failure;
      if (const auto* const reply = std::get_if<queue::targets_reply>(&preceding->outcome->what)) items = reply->items;
    }
    json_writer json = begin_receipts_json(batch, items);
    step last = respond_to_claim(outcome);
    if (!last.response) {
      const error why = last.failure ? *last.failure : error{std::get<queue::take_reply>(outcome.what).problem};
      return receipts_response(std::move(json), problem_from(why));
    }
    std::string& body = last.response->body;
    json.key("messages").reserve(json.size() + body.size() + 1);
    body = json.raw(body).end_object().take();
    return last;
  };
  return claim;
}

step finish_messages(request& r, receipts_or_problem (*read_body)(request&)) {
  parameters& query = r.query;
  if (query.take && query.hide.value_or(0) == 0)
    return invalid_request("take=true requires `hide` of at least 1 second.");
  if (query.take && query.detail == detail_level::none)
    return invalid_request("take=true cannot be combined with detail=none.");
  auto parsed = read_body(r);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& batch = std::get<checked_receipts>(parsed);
  if (const auto* const outcomes = batch.command ? std::get_if<queue::settle>(&batch.command->what) : nullptr;
      outcomes != nullptr && r.with.version < queue::version_0_10 &&
      std::ranges::contains(outcomes->targets, queue::job_outcome::wait, &queue::settle_target::outcome))
    return queue::upgrade_required(queue::version_0_10);
  if (!query.take) return submit_receipts(std::move(batch));
  // By default the messages have receipts, and the next request can acknowledge all of them.
  query.detail = query.detail.value_or(detail_level::full);
  query.limit = query.limit.value_or(limits::batch_entries_max);
  query.empty_is_ok = true;
  step claim = take_messages(r);
  if (!claim.operation) return claim;
  if (!r.http.is_over_rate) return submit_before_claim(std::move(batch), std::move(claim));
  return submit_receipts(std::move(batch),
                         refusal(problem_type::rate_limited, "The account is over a rate, so nothing was claimed."));
}

} // namespace

step acknowledge_messages(request& r) { return finish_messages(r, read_ack_body); }

step settle_messages(request& r) { return finish_messages(r, read_settle_body); }

step extend_claims(request& r) {
  drop_invalid_progress(r);
  auto parsed = read_receipt_batch(r.http.body);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& batch = std::get<receipt_batch>(parsed);
  if (!batch.hide) return invalid_request("~extend requires `hide`.");
  const auto read_target = [&r](receipt_entry& entry, queue::target& target) -> std::optional<problem> {
    target.id = std::move(entry.id);
    for (const char* const name : {"outcome", "after", "error"})
      if (!entry.report.field(name)->empty())
        return refused_part(request_part::field, name, "does not apply to ~extend; send the entry to ~settle.");
    target.running = running_time_of(r, entry);
    target.progress = storable_progress(r, entry);
    return read_entry_guard(r, entry, target.guard);
  };
  auto checked = check_entries(r, queue::change{{}, {}, std::chrono::seconds{*batch.hide}}, batch.entries, read_target);
  return submit_receipts(std::move(checked));
}

} // namespace burrow::native
