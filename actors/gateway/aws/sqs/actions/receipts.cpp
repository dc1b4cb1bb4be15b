// What is done by a receipt handle: deleting, and changing how long a message stays hidden (proto/api/sqs.md section
// 5.3).
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/text/hex.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>
#include <charconv>

namespace burrow::sqs {
namespace {

constexpr std::int64_t hidden_max = 43'200; ///< seconds since the receive

/// A receipt of the native kind, and the second in which the message was received.
struct handle_parts {
  receipt what;
  std::int64_t received_s = 0;
};

std::optional<handle_parts> read_handle(const sealer& seals, const queue_ref& queue, std::string_view text) {
  const auto decoded = hex_decoded(text);
  if (decoded) text = *decoded;
  const auto dot = text.rfind('.');
  if (dot == text.npos) return std::nullopt;
  handle_parts out;
  const auto digits = text.substr(dot + 1);
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), out.received_s);
  const auto opened = seals.open_receipt(queue, text.substr(0, dot));
  if (!opened || code != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
  out.what = *opened;
  return out;
}

struct handle_target {
  const entry* source = nullptr;
  receipt claim;
  duration hide{0};
};

struct handle_progress {
  std::vector<handle_target> targets;
  std::size_t done = 0; ///< of `targets`
  bool found_any = false;
  std::vector<std::string_view> successful;
  std::vector<failed_entry> failed;
};

bool is_deletion(const request& r) {
  return r.in.what == action::delete_message || r.in.what == action::delete_message_batch;
}

std::optional<refusal> add_target(const request& r, const entry& one, std::vector<handle_target>& targets) {
  if (one.handle.empty()) return parameter_missing("ReceiptHandle");
  if (r.in.what == action::change_message_visibility && !one.visibility) return parameter_missing("VisibilityTimeout");
  const auto handle = read_handle(r.with.seals, r.ref(), one.handle);
  if (!handle)
    return refusal{fault::receipt_invalid,
                   "The input receipt handle \"" + one.handle.substr(0, 1024) + "\" is not a valid receipt handle."};
  duration hide{0};
  if (!is_deletion(r)) {
    const auto value = one.visibility.value_or(0); // some versions of the Go SDK omit a 0 from a batch entry
    const auto invalid = [value](const char* reason) {
      return refusal{fault::invalid_parameter, "Value " + std::to_string(value) +
                                                   " for parameter VisibilityTimeout is invalid. Reason: " + reason};
    };
    if (value < 0 || value > hidden_max) return invalid("Must be between 0 and 43200, if provided.");
    if (r.by.now.ms / 1000 - handle->received_s + value > hidden_max)
      return invalid("Total VisibilityTimeout for the message is beyond the limit [43200 seconds]");
    // A release would invalidate the handle, which must still delete the message until it is received again.
    hide = value == 0 ? duration{1} : duration{std::chrono::seconds(value)};
  }
  targets.push_back({&one, handle->what, hide});
  return std::nullopt;
}

bool is_message_gone(errc problem) { return problem == errc::message_not_found || problem == errc::queue_not_found; }

std::optional<refusal> handle_refusal(const request& r, const entry& one, errc problem) {
  const auto invalid = [&](const char* reason) {
    return refusal{fault::invalid_parameter,
                   "Value " + one.handle + " for parameter ReceiptHandle is invalid. Reason: " + reason};
  };
  if (problem == errc::ok) return std::nullopt;
  if (!is_message_gone(problem) && problem != errc::receipt_stale) return refusal_of(error{problem});
  if (!is_deletion(r)) return invalid("Message does not exist or is not available for visibility timeout change.");
  if (problem == errc::receipt_stale && is_fifo(r.name)) return invalid("The receipt handle has expired.");
  return std::nullopt;
}

step handles_response(const request& r, const handle_progress& progress) {
  if (!r.is_batch()) return progress.failed.empty() ? step{r.no_result()} : step{progress.failed.front().why};
  const std::string item = std::string{facts_of(r.in.what).name} + "ResultEntry";
  reply out{r.in};
  out.begin_list("Successful");
  for (const auto id : progress.successful) {
    out.begin_item(item);
    out.text("Id", id);
    out.end_item(item);
  }
  out.end_list();
  answer_failed(out, progress.failed);
  return out.done(r.http.request_id);
}

/// One command has the next targets that get the same timeout.
step settle_next(const request& r, const std::shared_ptr<handle_progress>& progress) {
  const auto& all = progress->targets;
  if (progress->done == all.size()) {
    if (progress->found_any) return handles_response(r, *progress); // so the queue exists
    return read_queue(r, [&r, progress](const queue::settings_answer&) { return handles_response(r, *progress); });
  }
  std::vector<queue::target> targets;
  const duration hide = all[progress->done].hide;
  for (auto i = progress->done; i < all.size() && all[i].hide == hide; ++i) {
    auto& guard = targets.emplace_back().guard;
    all[i].claim.add_to(guard);
    guard.held = is_fifo(r.name); // after the timeout, another worker may have the group
    guard.accepts_earlier_claim = !guard.held;
  }
  auto record = [&r, progress](const queue::targets_reply& results) {
    for (const auto& item : results.items) {
      const entry& one = *progress->targets.at(progress->done++).source;
      if (!is_message_gone(item.problem)) progress->found_any = true;
      if (auto why = handle_refusal(r, one, item.problem))
        progress->failed.push_back({one.id, std::move(*why)});
      else
        progress->successful.push_back(one.id);
    }
    return settle_next(r, progress);
  };
  if (is_deletion(r))
    return perform<queue::targets_reply>(r.ref(), queue::remove{std::move(targets)}, std::move(record));
  return perform<queue::targets_reply>(r.ref(), queue::change{std::move(targets), {}, hide}, std::move(record));
}

} // namespace

std::string receipt_handle(const request& r, const receipt& claim, instant received) {
  const auto plain = r.with.seals.seal(r.ref(), claim) + "." + std::to_string(received.ms / 1000);
  // Amazon's extended client for Python keeps only what follows the last hyphen.
  std::string digits;
  append_hex(digits, {reinterpret_cast<const unsigned char*>(plain.data()), plain.size()});
  return digits;
}

step settle_by_handles(request& r) {
  if (auto why = check_batch(r.in)) return std::move(*why);
  const auto progress = std::make_shared<handle_progress>();
  for (const auto& one : r.in.entries)
    if (auto why = add_target(r, one, progress->targets)) progress->failed.push_back({one.id, std::move(*why)});
  return settle_next(r, progress);
}

} // namespace burrow::sqs
