#include "cluster/routing/limits/trim_job.hpp"

#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/limits/usage_survey.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

#include <algorithm>
#include <utility>

namespace burrow::partitioning {
namespace {

class trim_job final : public job {
 public:
  void start(queue_context& queue, request trim) override {
    number_ = trim.number;
    layout_ = queue.layout();
    only_counts_ = std::get<queue::purge>(trim.what->what).unless_configured;
    queue.send(*this, layout_.shards.front(), read_part(queue::get_settings{}), 0);
  }

  void completed(queue_context& queue, const part&, result_ptr outcome) override {
    if (queue.layout() != layout_) return queue.restart(number_);
    if (std::holds_alternative<queue::purge_reply>(outcome->what)) return succeed(queue);
    const auto* const settings = std::get_if<queue::settings_answer>(&outcome->what);
    if (settings == nullptr) return queue.finish(number_, failure(read_error(*outcome)));
    const queue::queue_rules& rules = settings->value.rules;
    limits_ = {.messages = rules.max_messages.value_or(0), .bytes = rules.max_bytes.value_or(0)};
    if (rules.overflow != queue::overflow_rule::drop_oldest || is_zero(limits_)) return succeed(queue);
    begin_survey(queue);
  }

 private:
  void begin_survey(queue_context& queue) {
    survey_->begin(queue, only_counts_ ? queue_usage{} : limits_, {},
                   [this, alive = shared_from_this()](queue_context& context, std::uint64_t dropped) {
                     end_survey(context, dropped);
                   });
  }

  void end_survey(queue_context& queue, std::uint64_t dropped) {
    dropped_ += dropped;
    if (queue.layout() != layout_) return queue.restart(number_);
    const bool is_complete =
        std::ranges::all_of(survey_->partitions(), [](const auto& entry) { return entry.second.is_current; });
    const bool has_excess = !is_zero(limited_part(minus(survey_->total(), limits_), limits_));
    if (is_complete && !has_excess) return succeed(queue);
    if (has_excess && only_counts_) {
      queue.send(*this, layout_.shards.front(), trim_operation(queue.name(), trim_role::drop), 0);
      return;
    }
    if (dropped > 0 && !queue.is_draining()) return begin_survey(queue); // one survey drops a limited number
    queue.finish(number_, failure({errc::busy, "A partition of the queue did not respond."}));
  }

  void succeed(queue_context& queue) const {
    auto outcome = std::make_shared<operation_result>();
    outcome->what = queue::purge_reply{dropped_};
    queue.finish(number_, std::move(outcome));
  }

  request_number number_ = 0;
  queue::layout layout_;
  bool only_counts_ = false;
  queue_usage limits_;
  std::shared_ptr<usage_survey> survey_ = std::make_shared<usage_survey>();
  std::uint64_t dropped_ = 0;
};

} // namespace

operation trim_operation(queue_ref queue, trim_role role) {
  operation trim;
  trim.queue = std::move(queue);
  trim.what = queue::purge{.unless_configured = role == trim_role::count, .overflow = queue::overflow_range{}};
  return trim;
}

bool is_trim(const operation& command) {
  const auto* const purge = std::get_if<queue::purge>(&command.what);
  return purge != nullptr && purge->overflow == queue::overflow_range{};
}

job_ptr make_trim_job() { return std::make_shared<trim_job>(); }

} // namespace burrow::partitioning
