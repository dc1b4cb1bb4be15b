// Making, reading, changing and ending queues (proto/api/sqs.md section 4).
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

/// What a standard queue is made with: no group of messages waits behind a larger one.
void take_turns(queue::settings_change& out) {
  out.named |= bit_of(queue::setting::groups);
  out.values.rules.groups = queue::group_mode::fair;
}

/// CreateQueue and the actions that change attributes, tags or permissions read the settings and then change them. The
/// settings of a new dead-letter target are read in between.
class change_queue final : public conversation {
 public:
  change_queue(const tools& with, const caller& by, input& given)
      : conversation(with, by, std::move(given)) {
    // Whoever works with a queue may begin with this, as long as it is there and the same.
    if (creates()) need_ = identity::right::known;
  }

  operation_ptr next(operation_result* last) override {
    if (last == nullptr) return start();
    switch (step_) {
    case step::own: now_ = std::get<queue::settings_answer>(last->what); return plan_change();
    case step::target: return judge_target(std::get<queue::settings_answer>(last->what));
    case step::change: return judge(std::get<queue::settings_reply>(last->what));
    }
    return nullptr;
  }

  void answer(reply& to, operation_result*) override {
    if (creates()) to.text("QueueUrl", url_of(queue_));
  }

 private:
  enum class step : std::uint8_t { own, target, change };
  static constexpr unsigned tries_max = 8;

  [[nodiscard]] bool creates() const { return in_.what == action::create_queue; }
  [[nodiscard]] bool edits_policy() const {
    return in_.what == action::add_permission || in_.what == action::remove_permission;
  }

  operation_ptr start() {
    if (!creates()) {
      if (!find_queue()) return nullptr;
    } else if (auto why = check_new_name(in_.queue_name, in_.attributes)) {
      return refuse(std::move(*why));
    }
    if (creates()) queue_ = in_.queue_name;
    return read();
  }

  operation_ptr read() {
    step_ = step::own;
    return on_queue(queue::get_settings{});
  }

  operation_ptr plan_change() {
    const bool there = now_.revision != 0;
    if (!there && !creates()) return refuse_missing_queue();
    change_ = {};
    if (auto why = read_change()) return refuse(std::move(*why));
    if (there && creates()) return compare();
    if (creates() && !is_fifo(queue_)) take_turns(change_.to);
    if (creates() || in_.what == action::set_queue_attributes || edits_policy())
      note_times(now_.value, by_.now, change_.to);
    fit_into_labels(now_.value, change_.to);
    change_.action = queue::configure_action::merge;
    if (there)
      change_.guard.if_match = {now_.revision};
    else
      change_.guard.if_none_match = true;
    change_.fallback = with_.defaults;
    change_.applies_retention = there && (change_.to.named & bit_of(queue::setting::default_ttl)) != 0;
    const auto& rule = change_.to.values.rules.dead_letter;
    if (!rule) return carry_out();
    if (rule->queue == queue_) return refuse(fault::invalid_parameter, "A queue cannot be its own dead-letter queue.");
    if (is_fifo(rule->queue) != is_fifo(queue_))
      return refuse(fault::invalid_parameter,
                    "A queue and its dead-letter queue must both be FIFO queues or both be standard queues.");
    step_ = step::target;
    return on(rule->queue, queue::get_settings{});
  }

  std::optional<refusal> read_change() {
    auto& to = change_.to;
    if (in_.what == action::untag_queue) {
      if (in_.tag_keys.empty()) return missing("TagKeys");
      remove_tags(in_.tag_keys, to);
      return std::nullopt;
    }
    if (edits_policy()) return change_policy();
    if (in_.what == action::tag_queue && in_.tags.empty()) return missing("Tags");
    if (in_.what == action::set_queue_attributes && in_.attributes.empty()) return missing("Attributes");
    // CreateQueue never adds its tags to those of an existing queue.
    if (auto why = add_tags(in_.tags, creates() ? queue::settings{} : now_.value, to)) return why;
    return change_attributes(in_.attributes, queue_, now_.value, by_.names, to);
  }

  std::optional<refusal> change_policy() {
    const auto current = value_of("Policy", now_.value, by_.names).value_or("");
    const auto policy = policy_after(in_, current, by_.names.arn_of(queue_));
    if (const auto* why = std::get_if<refusal>(&policy)) return *why;
    return change_attributes({{"Policy", std::get<std::string>(policy)}}, queue_, now_.value, by_.names, change_.to);
  }

  static refusal missing(std::string_view parameter) {
    return {fault::missing_parameter, "The request must contain the parameter " + std::string{parameter} + "."};
  }

  /// A queue of that name is there: it is the one that is asked for if all attributes given are as they are.
  operation_ptr compare() {
    const auto wanted = after_change(now_.value, change_.to);
    for (const auto& [name, value] : in_.attributes) {
      if (value_of(name, wanted, by_.names) == value_of(name, now_.value, by_.names)) continue;
      return refuse(fault::queue_exists,
                    "A queue already exists with the same name and a different value for attribute " + name);
    }
    return nullptr;
  }

  operation_ptr judge_target(const queue::settings_answer& target) {
    if (target.revision == 0) return refuse(fault::queue_missing, "The dead-letter target queue does not exist.");
    if (!allows_source(target.value, queue_, by_.names))
      return refuse(fault::invalid_parameter, "The dead-letter queue does not allow this queue as a source.");
    return carry_out();
  }

  operation_ptr carry_out() {
    step_ = step::change;
    need_ = identity::right::manage;
    return on_queue(change_);
  }

  operation_ptr judge(const queue::settings_reply& came) {
    const bool overtaken = came.problem == errc::etag_mismatch || came.problem == errc::already_exists;
    if (overtaken && ++tries_ < tries_max) return read();
    if (came.problem == errc::invalid_settings)
      return refuse(fault::invalid_parameter, "The attributes conflict with the queue's native settings.");
    return came.problem == errc::ok ? nullptr : refuse(refusal_of(error{came.problem}));
  }

  queue::settings_answer now_;
  queue::configure change_;
  unsigned tries_ = 0;
  step step_ = step::own;
};

/// GetQueueUrl, ListQueueTags, GetQueueAttributes.
class read_queue final : public queue_conversation {
 public:
  read_queue(const tools& with, const caller& by, input& given)
      : queue_conversation(with, by, std::move(given)) {
    if (in_.what != action::get_queue_url) return;
    const bool foreign = !in_.owner.empty() && in_.owner != by_.names.account;
    in_.queue_url = foreign ? "/" + in_.owner + "/" + in_.queue_name : in_.queue_name;
  }

  operation_ptr begin() override {
    if (in_.what != action::get_queue_attributes) return nullptr;
    for (const auto& name : in_.attribute_names) {
      if (equal_ignoring_case(name, "all"))
        wanted_ = attribute_names();
      else if (std::ranges::find(attribute_names(), name) != attribute_names().end())
        wanted_.push_back(name);
      else
        return refuse(fault::invalid_attribute_name, "Unknown Attribute " + name.substr(0, 200) + ".");
    }
    return std::ranges::any_of(wanted_, is_counter) ? on_queue(queue::queue_stats{}) : nullptr;
  }

  void answer(reply& to, operation_result* last) override {
    if (in_.what == action::get_queue_url) return to.text("QueueUrl", url_of(queue_));
    if (in_.what == action::list_queue_tags) return to.map("Tags", "Tag", "Key", tags_of(known.value));
    const auto* counted = std::get_if<queue::stats_answer>(&last->what);
    pairs out;
    for (const auto name : wanted_) {
      auto value = is_counter(name) && counted != nullptr ? std::optional{count_of(name, counted->summary)}
                   : name == "QueueArn"                   ? std::optional{by_.names.arn_of(queue_)}
                                                          : value_of(name, known.value, by_.names);
      const bool again =
          std::ranges::find(out, name, [](const auto& pair) { return std::string_view{pair.first}; }) != out.end();
      if (value && !again) out.emplace_back(std::string{name}, std::move(*value));
    }
    to.map("Attributes", "Attribute", "Name", out);
  }

 private:
  static std::string count_of(std::string_view name, const queue::queue_summary& from) {
    if (name.ends_with("NotVisible")) return std::to_string(from.claimed);
    return std::to_string(name.ends_with("Delayed") ? from.delayed : from.visible);
  }

  std::vector<std::string_view> wanted_;
};

/// PurgeQueue and DeleteQueue. From machine version 5, one command deletes the settings and the messages. Earlier
/// versions need a purge before it, so that an interrupted request can be retried, and one after it for messages sent
/// meanwhile.
class end_queue final : public queue_conversation {
 public:
  end_queue(const tools& with, const caller& by, input& given)
      : queue_conversation(with, by, std::move(given)) {}

  operation_ptr begin() override { return on_queue(queue::purge{is_fifo(queue_)}); }
  operation_ptr go_on(operation_result& last) override {
    if (in_.what == action::purge_queue || forgotten_) return nullptr;
    if (const auto* const deleted = std::get_if<queue::settings_reply>(&last.what)) {
      if (deleted->problem != errc::ok) return refuse(refusal_of(error{deleted->problem}));
      forgotten_ = true;
      return on_queue(queue::purge{.forget_ids = is_fifo(queue_), .unless_configured = true});
    }
    queue::configure change;
    change.action = queue::configure_action::forget;
    change.deletes_queue = true;
    change.hold_copies(); // a queue that a copy created would be invisible to SQS
    change.fallback = with_.defaults;
    return on_queue(std::move(change));
  }
  void answer(reply&, operation_result*) override {}

 private:
  bool forgotten_ = false;
};

} // namespace

conversation_ptr talk_of_queues(const tools& with, const caller& by, input& given) {
  switch (given.what) {
  case action::create_queue:
  case action::set_queue_attributes:
  case action::add_permission:
  case action::remove_permission:
  case action::tag_queue:
  case action::untag_queue: return std::make_unique<change_queue>(with, by, given);
  case action::get_queue_url:
  case action::get_queue_attributes:
  case action::list_queue_tags: return std::make_unique<read_queue>(with, by, given);
  case action::delete_queue:
  case action::purge_queue: return std::make_unique<end_queue>(with, by, given);
  default: return nullptr;
  }
}

} // namespace burrow::sqs
