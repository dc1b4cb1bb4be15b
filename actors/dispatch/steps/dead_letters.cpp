// Where messages move to is another queue's business, too: the dispatcher says on which shard that queue lies, and
// follows a dead-letter rule from queue to queue before it is set. Whoever changes two rules at once may still form a
// loop; the machine ends that at the message.
#include "actors/dispatch/steps/steps.hpp"

#include <algorithm>
#include <chrono>

namespace burrow {
namespace {

constexpr unsigned changes_max = 8; ///< tries to change what another changes at the same time

queue::configure* with_rule(operation& what) {
  auto* const change = std::get_if<queue::configure>(&what.what);
  return change != nullptr && change->to.values.rules.dead_letter ? change : nullptr;
}

/// Reads the queue's own settings if the rule is given in part, then those of each queue that it leads to,
/// and then sets it.
class set_rule final : public dispatcher_job {
public:
  explicit set_rule(call_ptr owner) : owner_(std::move(owner)) {}

  void begin(dispatcher_state& dispatcher) {
    auto what = std::make_shared<operation>(*owner_->made.what);
    change_ = with_rule(*what);
    what_ = std::move(what);
    chain_.clear();
    if (owner_->made.options.rule_kept != 0)
      read(dispatcher, what_->queue.queue, step::own);
    else follow(dispatcher, rule().queue);
  }

  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    if (const auto* answer = std::get_if<queue::settings_answer>(&outcome->what)) {
      const auto& next = answer->value.rules.dead_letter;
      if (step_ == step::own) return complete(dispatcher, *answer);
      if (step_ == step::chain && chain_.size() == 1 && answer->value.rules.is_topic())
        return fail(dispatcher, topic_cannot_receive(chain_.front()));
      if (step_ == step::chain) return next ? follow(dispatcher, next->queue) : change(dispatcher);
    }
    const auto* reply = std::get_if<queue::settings_reply>(&outcome->what);
    const bool overtaken = own_guard_ && reply != nullptr && reply->problem == errc::etag_mismatch;
    if (!overtaken) return dispatcher.finish(owner_, std::move(outcome));
    if (++tries_ < changes_max) return begin(dispatcher);
    fail(dispatcher, errc::busy);
  }

private:
  enum class step : std::uint8_t { own, chain, change };

  [[nodiscard]] queue::dead_letter_rule& rule() { return *change_->to.values.rules.dead_letter; }

  void read(dispatcher_state& dispatcher, const std::string& queue, step for_what) {
    step_ = for_what;
    auto question = std::make_shared<operation>();
    question->queue = {what_->queue.tenant, queue};
    question->what = queue::get_settings{};
    dispatcher.send(std::move(question), shared_from_this());
  }

  /// Takes from the rule that the queue has what the new one leaves out, and sees to it that it is still that rule when
  /// it is replaced.
  void complete(dispatcher_state& dispatcher, const queue::settings_answer& own) {
    const auto kept = owner_->made.options.rule_kept;
    auto old = own.value.rules.dead_letter;
    if (old && !identity::matches(owner_->made.options.patterns, old->queue)) old.reset();
    if (!old && (kept & (rule_queue | rule_max_claims)) != 0) return fail(dispatcher, errc::invalid_settings);
    if (old && (kept & rule_queue) != 0) rule().queue = old->queue;
    if (old && (kept & rule_max_claims) != 0) rule().max_claims = old->max_claims;
    if (old && (kept & rule_expired) != 0) rule().expired = old->expired;
    auto& guard = change_->guard.if_match;
    own_guard_ = guard.empty();
    if (!own_guard_ && std::find(guard.begin(), guard.end(), own.revision) == guard.end())
      return fail(dispatcher,
                  {errc::etag_mismatch, "The settings have changed since you read them. Read them again and retry."});
    guard = {own.revision};
    follow(dispatcher, rule().queue);
  }

  void follow(dispatcher_state& dispatcher, const std::string& next) {
    chain_.push_back(next);
    if (next == what_->queue.queue) return loop(dispatcher, "The dead-letter rules would form a loop: ");
    if (chain_.size() > limits::dead_letter_hops_max) return loop(dispatcher, "The chain would be too long: ");
    read(dispatcher, next, step::chain);
  }

  void change(dispatcher_state& dispatcher) {
    step_ = step::change;
    rule().shard = placement::shard_of({what_->queue.tenant, rule().queue}, dispatcher.routing());
    check_copy_loops(
        dispatcher, owner_, rule().queue,
        [change = what_, self = shared_from_this()](dispatcher_state& state) { state.send(change, self); });
  }

  void loop(dispatcher_state& dispatcher, std::string text) {
    text += what_->queue.queue;
    for (const auto& name : chain_) text += " -> " + name;
    fail(dispatcher, {errc::dead_letter_loop, text + "."});
  }
  void fail(dispatcher_state& dispatcher, error why) { dispatcher.finish(owner_, failed_result(std::move(why))); }

  call_ptr owner_;
  std::shared_ptr<operation> what_;    ///< of this try
  queue::configure* change_ = nullptr; ///< in what_
  std::vector<std::string> chain_;     ///< the target, and where its messages would go on to
  unsigned tries_ = 0;
  step step_ = step::own;
  bool own_guard_ = false; ///< the change depends on a revision that the client did not name
};

/// A new id starts with the time, so that ids ascend. The rest comes from the target, which is unique in its queue.
void place_subscription(const queue_ref& source, queue::subscribe& what, const placement::routing& how) {
  if (!what.options) return;
  auto& options = *what.options;
  options.shard = placement::shard_of({source.tenant, options.url.empty() ? options.queue : options.dead_letter}, how);
  const bool has_two_queues = options.url.empty() && !options.dead_letter.empty();
  options.topic.dead_letter_shard =
      has_two_queues ? placement::shard_of({source.tenant, options.dead_letter}, how) : shard_id{};
  if (what.action != queue::subscribe_action::create) return;
  const auto us =
      std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch())
          .count();
  const auto start = message_id::make(us / 1000, {static_cast<std::uint16_t>(us % 1000)},
                                      queue::subscription_id_seed(source.queue, options));
  what.id = placement::colocated_id(source, queue::delivery_queue_name(source.queue, {}), start, how).text26();
}

} // namespace

bool start_set_rule(dispatcher_state& dispatcher, const call_ptr& what) {
  if (with_rule(*what->made.what) == nullptr) return false;
  std::make_shared<set_rule>(what)->begin(dispatcher);
  return true;
}

void place_target(operation& what, const placement::routing& how) {
  if (auto* const subscribe = std::get_if<queue::subscribe>(&what.what))
    place_subscription(what.queue, *subscribe, how);
  if (auto* const insert = std::get_if<queue::insert>(&what.what))
    for (auto& item : insert->items)
      if (item.origin) item.origin->shard = placement::shard_of({what.queue.tenant, item.origin->queue}, how);
  auto* const move = std::get_if<queue::redrive>(&what.what);
  if (move != nullptr && move->to) move->to_shard = placement::shard_of({what.queue.tenant, *move->to}, how);
}

} // namespace burrow
