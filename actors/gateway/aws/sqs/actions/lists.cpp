// Lists of queues: all of the account, or those whose dead letters go to one (proto/api/sqs.md section 4).
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/gateway/aws/sqs/queue_walk.hpp"

namespace burrow::sqs {
namespace {

constexpr std::int64_t results_max = 1000;

class list_all final : public conversation {
 public:
  list_all(const tools& with, const caller& by, input& given)
      : conversation(with, by, std::move(given))
      , sources_(in_.what == action::list_dead_letter_source_queues) {}

  operation_ptr next(operation_result* last) override {
    if (last == nullptr) return start();
    if (sources_ && !walk_) {
      if (std::get<queue::settings_answer>(last->what).revision == 0) return refuse_missing_queue();
      return walk(queue_);
    }
    return go_on(last);
  }

  void answer(reply& to, operation_result*) override {
    auto& names = walk_->names();
    const bool cut = names.size() > most();
    names.resize(std::min(names.size(), most()));
    std::vector<std::string> urls;
    for (const auto& name : names) urls.push_back(url_of(name));
    if (!urls.empty() || sources_) to.texts(sources_ ? "queueUrls" : "QueueUrls", "QueueUrl", urls);
    // Who asks without MaxResults reads no further.
    if (cut && in_.results_max) to.text("NextToken", with_.seals.seal_name(by_.names.tenant, names.back()));
  }

 private:
  [[nodiscard]] std::size_t most() const { return static_cast<std::size_t>(in_.results_max.value_or(results_max)); }

  operation_ptr start() {
    if (in_.results_max && (*in_.results_max < 1 || *in_.results_max > results_max))
      return refuse(fault::invalid_parameter, "Value for parameter MaxResults is invalid. Reason: Must be an integer "
                                              "value between 1 and 1000.");
    if (!in_.next_token.empty()) {
      const auto last = with_.seals.open_name(by_.names.tenant, in_.next_token);
      if (!last) return refuse(fault::invalid_parameter, "Invalid or expired next token.");
      after_ = *last;
    }
    if (!sources_) return walk(std::nullopt);
    return find_queue() ? on_queue(queue::get_settings{}) : nullptr;
  }

  operation_ptr walk(std::optional<std::string> dead_letters_to) {
    walk_.emplace(queue_walk::range{by_.names.tenant, in_.prefix, after_, most() + 1, std::move(dead_letters_to)});
    return go_on(nullptr);
  }

  operation_ptr go_on(const operation_result* last) {
    auto step = walk_->next(last);
    return step ? on(std::move(step->queue), std::move(step->what)) : nullptr;
  }

  const bool sources_;
  std::string after_;
  std::optional<queue_walk> walk_; ///< once the queue is known whose sources are asked for
};

} // namespace

conversation_ptr talk_of_lists(const tools& with, const caller& by, input& given) {
  if (given.what != action::list_queues && given.what != action::list_dead_letter_source_queues) return nullptr;
  return std::make_unique<list_all>(with, by, given);
}

} // namespace burrow::sqs
