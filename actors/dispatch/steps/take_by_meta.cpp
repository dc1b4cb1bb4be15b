// A take with match_meta. The log has no such filter, so the dispatcher lists first.
#include "actors/dispatch/dispatcher_state.hpp"

namespace burrow {
namespace {

/// Looks for the places that match, then takes just these. What another took in between is not taken.
class take_by_meta final : public dispatcher_job {
 public:
  explicit take_by_meta(call_ptr owner)
      : owner_(std::move(owner)) {}

  void begin(dispatcher_state& dispatcher) {
    const auto& given = *owner_->made.what;
    const auto& take = std::get<queue::take>(given.what);
    queue::list_messages list;
    list.limit = std::min<std::uint32_t>(take.limit, limits::list_items_max);
    list.match_hidden = take.match_hidden;
    list.taking = take.action;
    list.order = take.order;
    list.from = take.from;
    list.match_meta = owner_->made.options.match_meta;
    list.examine_max = limits::meta_scan_messages_max;
    list.idempotency_key = take.idempotency_key;
    auto what = std::make_shared<operation>();
    what->queue = given.queue;
    what->wait = given.wait;
    what->client = given.client;
    what->cursor = given.cursor;
    what->what = std::move(list);
    dispatcher.send(std::move(what), shared_from_this());
  }

  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    auto* found = std::get_if<queue::messages_answer>(&outcome->what);
    if (found != nullptr && found->remembered) return take(dispatcher, *found, *outcome);
    if (found != nullptr && !found->items.empty()) {
      last_ = found->last;
      last_priority_ = found->last_priority;
      more_ = found->more;
      cursor_before_ = outcome->cursor_before;
      cursor_ = outcome->cursor;
      return take(dispatcher, *found, *outcome);
    }
    if (found != nullptr) {
      queue::take_reply reply;
      reply.last = found->last;
      reply.last_priority = found->last_priority;
      reply.lifo = found->lifo;
      reply.by_priority = found->by_priority;
      reply.problem = found->problem;
      reply.more = found->more;
      reply.queue_exists = found->queue_exists;
      reply.now = found->now;
      outcome->what = std::move(reply);
    } else if (auto* reply = std::get_if<queue::take_reply>(&outcome->what); reply != nullptr && !reply->replayed) {
      // A cursor of this call stands where the search stopped.
      reply->last = last_;
      reply->last_priority = last_priority_;
      reply->more = more_;
      outcome->cursor_before = std::move(cursor_before_);
      outcome->cursor = std::move(cursor_);
    }
    dispatcher.finish(owner_, std::move(outcome));
  }

 private:
  void take(dispatcher_state& dispatcher, const queue::messages_answer& found, const operation_result& listed) {
    auto what = std::make_shared<operation>(*owner_->made.what);
    auto& take = std::get<queue::take>(what->what);
    take.only.clear();
    for (const auto& m : found.items) take.only.push_back(m.place);
    // Should what is remembered go meanwhile, nothing is taken: no message has this place.
    if (found.remembered) take.only.push_back({});
    if (listed.shard_of(0).value != 0)
      for (std::size_t i = 0; i < take.only.size(); ++i) what->only_shards.push_back(listed.shard_of(i));
    take.from = {};
    what->cursor.reset();
    what->wait = duration{0};
    what->in_steps = false;
    dispatcher.send(std::move(what), shared_from_this());
  }

  call_ptr owner_;
  burrow::place last_;
  std::optional<partition_cursor> cursor_before_, cursor_;
  std::uint8_t last_priority_ = 0;
  bool more_ = false;
};

} // namespace

void start_take_by_meta(dispatcher_state& dispatcher, call_ptr what) {
  std::make_shared<take_by_meta>(std::move(what))->begin(dispatcher);
}

} // namespace burrow
