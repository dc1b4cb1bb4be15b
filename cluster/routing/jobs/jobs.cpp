#include "cluster/routing/jobs/jobs.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partitioning {
namespace {

class unsplit_job final : public job {
 public:
  explicit unsplit_job(std::optional<shard_id> shard)
      : shard_(shard) {}
  unsplit_job(request_number number, part_number sent)
      : number_(number)
      , sent_(sent) {}

  void start(queue_context& queue, request what) override {
    number_ = what.number;
    operation copy = *what.what;
    copy.wait = queue.is_draining() ? duration{0} : std::max(duration{0}, what.held_until - queue.now());
    sent_ = queue.send(*this, shard_.value_or(queue.layout().shards.front()), std::move(copy), 0);
  }

  void completed(queue_context& queue, const part&, result_ptr outcome) override {
    if (is_moved(*outcome)) return queue.restart(number_);
    outcome->shard = {};
    queue.finish(number_, std::move(outcome));
  }

  void withdraw(queue_context& queue, request_number) override { queue.withdraw(sent_); }

 private:
  std::optional<shard_id> shard_; ///< nothing = the home
  request_number number_ = 0;
  part_number sent_ = 0;
};

class refusal_job final : public job {
 public:
  explicit refusal_job(result_ptr refusal)
      : refusal_(std::move(refusal)) {}

  void start(queue_context& queue, request what) override {
    number_ = what.number;
    layout_ = queue.layout();
    operation read;
    read.what = queue::get_settings{};
    queue.send(*this, queue.layout().shards.front(), std::move(read), 0);
  }

  void completed(queue_context& queue, const part&, result_ptr home) override {
    if (queue.layout() != layout_) return queue.restart(number_);
    queue.finish(number_, home->failed() == nullptr ? refusal_ : failure(read_error(*home)));
  }

 private:
  result_ptr refusal_;
  request_number number_ = 0;
  queue::layout layout_;
};

/// Passes the result of one part to a function.
class handler_job final : public job {
 public:
  explicit handler_job(result_handler then)
      : then_(std::move(then)) {}
  void start(queue_context&, request) override {}
  void completed(queue_context& queue, const part&, result_ptr outcome) override { then_(queue, *outcome); }

 private:
  result_handler then_;
};

} // namespace

job_ptr make_home_job() { return std::make_shared<unsplit_job>(std::nullopt); }

job_ptr make_partition_job(shard_id shard) { return std::make_shared<unsplit_job>(shard); }

job_ptr adopt_home_job(request_number number, part_number sent) { return std::make_shared<unsplit_job>(number, sent); }

job_ptr make_refusal_job(result_ptr refusal) { return std::make_shared<refusal_job>(std::move(refusal)); }

void read_settings(queue_context& queue, shard_id shard, result_handler then) {
  operation read;
  read.what = queue::get_settings{};
  const auto reader = std::make_shared<handler_job>(std::move(then));
  queue.send(*reader, shard, std::move(read), 0);
}

bool is_moved(const operation_result& outcome) { return std::holds_alternative<queue::layout_mismatch>(outcome.what); }

result_ptr failure(error why) {
  auto outcome = std::make_shared<operation_result>();
  outcome->what = std::move(why);
  return outcome;
}

result_ptr moved_to(const queue::layout& layout) {
  auto outcome = std::make_shared<operation_result>();
  outcome->what = queue::layout_mismatch{errc::moved, layout};
  return outcome;
}

bool is_unsure(errc code) { return code == errc::unknown_outcome || code == errc::session_lost; }

error error_of(const operation_result& outcome) {
  return outcome.failed() != nullptr ? *outcome.failed() : error{errc::unknown_outcome};
}

error read_error(const operation_result& outcome) {
  auto why = error_of(outcome);
  if (is_unsure(why.code)) return errc::not_leader;
  return why;
}

error being_deleted() { return {errc::busy, "The queue is being deleted. Retry in a moment."}; }

error changing_too_often() { return {errc::busy, "The queue's settings keep changing. Retry in a moment."}; }

error not_copied_yet() {
  return {errc::busy, "A partition of the queue does not have the current settings yet. Retry in a moment."};
}

} // namespace burrow::partitioning
