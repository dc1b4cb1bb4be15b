// What is done by a receipt handle: deleting, and changing how long a message stays hidden (proto/api/sqs.md section
// 5.3).
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"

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

/// The four actions. The queue is not looked up unless nothing is found: a good handle says that it was there.
class by_handles final : public conversation {
 public:
  by_handles(const tools& with, const caller& by, input& given)
      : conversation(with, by, std::move(given))
      , batch_(facts_of(in_.what).is_batch)
      , deletes_(in_.what == action::delete_message || in_.what == action::delete_message_batch) {}

  operation_ptr next(operation_result* last) override {
    if (last == nullptr) {
      if (!find_queue()) return nullptr;
      if (auto why = check_batch(in_)) return refuse(std::move(*why));
      for (std::size_t i = 0; i < in_.entries.size(); ++i) read_entry(i);
      if (targets_.empty()) return look();
      return next_step();
    }
    if (const auto* settings = std::get_if<queue::settings_answer>(&last->what)) {
      if (settings->revision == 0) return refuse_missing_queue();
      return finish();
    }
    take_results(std::get<queue::targets_reply>(last->what));
    if (done_ < targets_.size()) return next_step();
    return found_ ? finish() : look();
  }

  void answer(reply& to, operation_result*) override {
    if (!batch_) return;
    const std::string item = std::string{facts_of(in_.what).name} + "ResultEntry";
    to.begin_list("Successful");
    for (const auto& id : successful_) {
      to.begin_item(item);
      to.text("Id", id);
      to.end_item(item);
    }
    to.end_list();
    answer_failed(to, failed_);
  }

 private:
  struct target {
    std::size_t entry;
    receipt what;
    duration hide{0};
  };

  operation_ptr look() { return on_queue(queue::get_settings{}); }
  operation_ptr finish() { return batch_ || failed_.empty() ? nullptr : refuse(failed_.front().why); }

  void fail(std::size_t i, fault why, std::string text) {
    failed_.push_back({in_.entries[i].id, {why, std::move(text)}});
  }

  void read_entry(std::size_t i) {
    const auto& one = in_.entries[i];
    const auto missing = [&](const char* name) {
      fail(i, fault::missing_parameter, std::string{"The request must contain the parameter "} + name + ".");
    };
    if (one.handle.empty()) return missing("ReceiptHandle");
    if (!deletes_ && !batch_ && !one.visibility) return missing("VisibilityTimeout");
    const auto handle = read_handle(with_.seals, queue_called(queue_), one.handle);
    if (!handle)
      return fail(i, fault::receipt_invalid,
                  "The input receipt handle \"" + one.handle.substr(0, 1024) + "\" is not a valid receipt handle.");
    if (deletes_) return targets_.push_back({i, handle->what});
    const auto value = one.visibility.value_or(0); // some versions of the Go SDK omit a 0 from a batch entry
    const auto said = "Value " + std::to_string(value) + " for parameter VisibilityTimeout is invalid. Reason: ";
    if (value < 0 || value > hidden_max)
      return fail(i, fault::invalid_parameter, said + "Must be between 0 and 43200, if provided.");
    if (by_.now.ms / 1000 - handle->received_s + value > hidden_max)
      return fail(i, fault::invalid_parameter,
                  said + "Total VisibilityTimeout for the message is beyond the limit [43200 seconds]");
    // Released at once its handle would end, too; but it deletes the message as long as nobody else has received it.
    targets_.push_back({i, handle->what, value == 0 ? duration{1} : duration{std::chrono::seconds(value)}});
  }

  /// Those that follow and are hidden for as long.
  operation_ptr next_step() {
    std::vector<queue::target> targets;
    const auto hide = targets_[done_].hide;
    for (auto i = done_; i < targets_.size() && targets_[i].hide == hide; ++i) {
      queue::target one;
      targets_[i].what.add_to(one.guard);
      one.guard.held = is_fifo(queue_); // who comes too late may meet another who works on the group
      targets.push_back(std::move(one));
    }
    if (deletes_) return on_queue(queue::remove{std::move(targets)});
    return on_queue(queue::change{std::move(targets), {}, hide});
  }

  void take_results(const queue::targets_reply& came) {
    for (const auto& item : came.items) {
      const auto entry = targets_[done_++].entry;
      const bool gone = item.problem == errc::message_not_found || item.problem == errc::queue_not_found;
      const bool moved_on = gone || item.problem == errc::receipt_stale;
      found_ = found_ || !gone;
      if (deletes_ && item.problem == errc::receipt_stale && is_fifo(queue_)) {
        fail(entry, fault::invalid_parameter,
             "Value " + in_.entries[entry].handle +
                 " for parameter ReceiptHandle is "
                 "invalid. Reason: The receipt handle has expired.");
      } else if (item.problem == errc::ok || (deletes_ && moved_on)) {
        successful_.push_back(in_.entries[entry].id);
      } else if (moved_on) {
        fail(entry, fault::invalid_parameter,
             "Value " + in_.entries[entry].handle +
                 " for parameter ReceiptHandle is invalid. Reason: Message does not exist or is not available for "
                 "visibility timeout change.");
      } else {
        const auto why = refusal_of(error{item.problem});
        fail(entry, why.why, why.text);
      }
    }
  }

  const bool batch_, deletes_;
  std::vector<target> targets_;
  std::size_t done_ = 0; ///< of targets_
  bool found_ = false;
  std::vector<std::string> successful_;
  std::vector<failed_entry> failed_;
};

} // namespace

conversation_ptr talk_of_receipts(const tools& with, const caller& by, input& given) {
  switch (given.what) {
  case action::delete_message:
  case action::delete_message_batch:
  case action::change_message_visibility:
  case action::change_message_visibility_batch: return std::make_unique<by_handles>(with, by, given);
  default: return nullptr;
  }
}

} // namespace burrow::sqs
