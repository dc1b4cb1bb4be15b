// If-None-Match with ETags on a change (RFC 9110 section 13.1.2). The log knows no such condition, and needs none: the
// dispatcher asks for the version of what is to be changed, and a version that it no longer has it never has again.
#include "actors/dispatch/dispatcher_state.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// What tells the version that a change would meet. A POST that sets nothing is a read, and is refused like a change.
operation_body question_for(const operation_body& change) {
  if (const auto* one = std::get_if<queue::get_message>(&change)) return *one;
  if (const auto* insert = std::get_if<queue::insert>(&change)) return queue::get_message{insert->items.at(0).name};
  if (const auto* some = std::get_if<queue::change>(&change)) return queue::get_message{some->targets.at(0).id};
  if (const auto* some = std::get_if<queue::remove>(&change)) return queue::get_message{some->targets.at(0).id};
  if (std::holds_alternative<queue::configure>(change)) return queue::get_settings{};
  // A take: what GET with the same visibility would show has the ETag that is meant.
  queue::list_messages list;
  list.limit = 1;
  list.match_hidden = true;
  if (const auto* take = std::get_if<queue::take>(&change)) list.match_hidden = take->match_hidden;
  if (const auto* read = std::get_if<queue::list_messages>(&change)) list.match_hidden = read->match_hidden;
  return list;
}

/// Nothing: it is not there.
std::optional<std::uint64_t> version_in(const operation_result& seen) {
  if (const auto* one = std::get_if<queue::message_answer>(&seen.what))
    return one->item ? std::optional{one->item->version()} : std::nullopt;
  if (const auto* settings = std::get_if<queue::settings_answer>(&seen.what)) return settings->revision;
  const auto* list = std::get_if<queue::messages_answer>(&seen.what);
  return list != nullptr && !list->items.empty() ? std::optional{list->revision.value_or(0)} : std::nullopt;
}

class look_first final : public dispatcher_job {
 public:
  explicit look_first(call_ptr owner)
      : owner_(std::move(owner)) {}

  void begin(dispatcher_state& dispatcher) {
    auto question = std::make_shared<operation>();
    question->queue = owner_->made.what->queue;
    question->client = owner_->made.what->client;
    question->what = question_for(owner_->made.what->what);
    dispatcher.send(std::move(question), shared_from_this());
  }

  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    const auto& made = owner_->made;
    const bool gone = made.what->client && made.what->client->gone;
    if (gone || outcome->failed() != nullptr) return dispatcher.finish(owner_, std::move(outcome));
    if (outcome->cursor) {
      constexpr auto why = "If-None-Match cannot be used here, because a partitioned queue has no ETag.";
      return dispatcher.finish(owner_, failed_result({errc::invalid_parameter, why}));
    }
    const auto version = version_in(*outcome);
    const bool named = made.options.unless_there ||
                       (version && std::ranges::find(made.options.unless, *version) != made.options.unless.end());
    if (!version || !named) return dispatcher.begin(owner_);
    dispatcher.finish(owner_, failed_result({errc::already_exists, "The current ETag matches If-None-Match."}));
  }

 private:
  call_ptr owner_;
};

} // namespace

bool start_look_first(dispatcher_state& dispatcher, const call_ptr& what) {
  if (what->made.options.unless.empty() && !what->made.options.unless_there) return false;
  std::make_shared<look_first>(what)->begin(dispatcher);
  return true;
}

} // namespace burrow
