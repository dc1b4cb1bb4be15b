// All webhook subscriptions of one account whose shards lead on this node. It gives the account's budget to their
// consumers, and matches replies and responses to them. Pure: feed it inputs, then carry out take_effects().
#pragma once

#include "actors/webhooks/consumer.hpp"

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace burrow::webhooks {

/// The account's side of the budget.
struct account_budget {
  std::function<bool(resource, std::size_t)> acquire;
  std::function<void(resource, std::size_t)> release;
  std::function<void(resource)> withdraw;
  budget_limits limits;
};

struct sender_effects {
  struct shard_calls {
    std::vector<proposal> proposals;
    std::vector<question> questions;
  };
  struct request {
    std::uint64_t number = 0;                        ///< for responded()
    result<outbound_request> http = errc::too_large; ///< an error is the attempt's outcome
    bool to_relay = false;
  };
  std::map<shard_id, shard_calls> calls;
  std::vector<request> requests;
  std::vector<disposition> settled;
  std::vector<std::string> log_lines;
  duration wake_at = duration::max(); ///< steady time by which take_effects() must be called again
};

class sender {
 public:
  explicit sender(account_budget share)
      : budget_(std::move(share)) {}

  /// Replaces the subscriptions of one queue.
  void assign(const std::string& source, const std::vector<destination_ptr>& destinations, duration now);
  void notice(const std::string& delivery_queue, bool visible, duration now);
  void replied(reply_effect reply, const clock_reading& at);
  void answered(const answer_effect& answer, const clock_reading& at);
  void responded(std::uint64_t number, const attempt_outcome& outcome, duration now);
  /// Starts nothing more. What has begun is finished.
  void stop();

  [[nodiscard]] sender_effects take_effects(const clock_reading& at);
  [[nodiscard]] bool is_stopped() const { return is_stopping_ && entries_.empty(); }

 private:
  struct entry {
    consumer state;
    std::size_t calls = 0;              ///< that point to it
    per_resource<std::size_t> memory{}; ///< acquired for it
    bool is_in_line = false;
  };
  struct open_call {
    entry* owner = nullptr;
    std::optional<queue::command> command{}; ///< nothing: a look
    duration began{0};
    duration due{0}; ///< then it has failed, or is sent again
  };
  struct open_request {
    entry* owner = nullptr;
    claimed_message sent{};
    destination_ptr to{};
    bool is_extra = false; ///< beyond the default concurrency of its subscription
  };

  void call(entry& owner, std::optional<queue::command> command, duration now);
  void send_call(std::uint64_t number, open_call& open, duration now);
  void end_call(std::uint64_t number, reply_effect* reply, const clock_reading& at);
  void expire_calls(const clock_reading& at);
  void begin_request(entry& owner, const clock_reading& at);
  void advance(entry& one, duration now);
  void begin_take(entry& owner, duration now);
  [[nodiscard]] bool acquire(resource kind, std::size_t amount);
  void release(resource kind, std::size_t amount);
  [[nodiscard]] bool is_scarce(resource kind) const;
  [[nodiscard]] bool lacks_slow_slot(const consumer& state) const;
  [[nodiscard]] std::deque<entry*>::iterator next_in_line(duration now);
  void use_budget(const clock_reading& at);

  account_budget budget_;
  std::map<std::string, entry> entries_; ///< by delivery queue
  std::set<entry*> changed_;
  std::deque<entry*> line_; ///< those that need a slot
  std::map<std::uint64_t, open_call> calls_;
  std::map<std::uint64_t, open_request> requests_;
  std::uint64_t last_number_ = 0;
  std::size_t extra_requests_ = 0;
  per_resource<std::size_t> used_;
  per_resource<bool> is_refused_; ///< in this call of use_budget()
  per_resource<bool> is_waiting_; ///< as the budget knows it
  sender_effects effects_;
  duration wake_at_ = duration::max();
  bool is_stopping_ = false;
};

} // namespace burrow::webhooks
