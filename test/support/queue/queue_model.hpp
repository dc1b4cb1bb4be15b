// The queue machine once more, slow and obvious: vectors of messages, every rule applied to all of them. It knows no
// keys, no bounds of work and no deltas. Numbers that only the machine can draw it learns from the machine's replies.
#pragma once

#include "cluster/queue/machine.hpp"
#include "test/support/queue/endings_model.hpp"
#include "test/support/queue/group_limits_model.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace burrow::test {

/// What the model holds, and what it answers to questions about that.
struct queue_model_state {
  struct entry {
    queue::message m;
    bool changed = false;
    bool reprieved = false; ///< its dead-letter queue refused it
    std::uint64_t surcharge = 0;
    instant visible_since{}; ///< the end of its last hide, or its arrival
  };
  using messages = std::vector<entry>; ///< by place

  /// What gateways may send again (queue_model_repeats.cpp). What is finished with stays, and is never told.
  struct kept_gateway {
    instant heard;
    std::uint64_t below = 0, last = 0;
    std::map<std::pair<std::uint64_t, std::uint32_t>, queue::reply> replies; ///< by number and step
  };
  struct kept_settings {
    queue::settings value;
    std::uint64_t revision = 0;
    std::uint64_t created = 0; ///< the first revision, from version 5
  };
  /// What is remembered of requests. It counts until the entry that removes it, which comes with its ten seconds.
  struct kept_key {
    hash128 request;
    instant expires;
    queue::insert_reply inserted; ///< as the machine said
    bool is_claim = false, answered_again = false;
    claim_id claim;
    queue::take_reply taken;
    std::optional<queue::task_reply> task;
  };
  struct kept_producer {
    std::uint64_t sequence = 0;
    instant used, looked_at;
    bool is_forgotten = false; ///< by a deletion of the queue. Its marker has the empty name.
  };
  struct kept_memory {
    std::map<std::string, kept_key> keys; ///< of later steps with their number behind a colon
    std::map<std::string, kept_producer> producers;
    std::map<std::string, std::pair<instant, queue::insert_result>> ids; ///< until when, and the first message

    [[nodiscard]] std::size_t remembered_producers() const;
    [[nodiscard]] instant time_of_use(instant now) const;
    void forget_producers(instant now);
  };
  struct leaving_one {
    queue_ref from;
    std::uint64_t size = 0, task = 0;
    std::optional<entry> original{}; ///< if its target may refuse it
    bool purged = false;
    std::uint64_t surcharge = 0;
  };
  /// What is left of a burst, in messages times the milliseconds of the period.
  struct credit {
    std::int64_t amount = 0;
    instant at;
  };
  struct source {
    queue::move_number below{0, 0};
    std::map<queue::move_number, errc> known;
  };
  struct model_task {
    queue::task_view view;
    queue::redrive what;
    std::uint64_t next = 0, until = 0, open = 0, matched = 0;
    bool walked = false, lacks_queue = false;
    instant looked_at = no_instant; ///< when it was kept on, though it might have been forgotten
  };

  [[nodiscard]] const messages* of(const queue_ref& ref) const;
  [[nodiscard]] bool is_remembered(instant now, const queue_ref& ref, const std::string& key) const;
  [[nodiscard]] queue::queue_rules rules_of(const queue_ref& ref) const;
  [[nodiscard]] std::uint64_t queue_count(const tenant_id& tenant) const;
  [[nodiscard]] std::uint64_t stored_bytes(const tenant_id& tenant) const;
  [[nodiscard]] bool starts_ttl_late(duration delay, duration ttl) const {
    return version >= 6 && delay > std::chrono::minutes(15) && ttl.count() > 0 && delay > ttl / 2;
  }
  /// What a message counts beyond its body, next to so many `others`.
  [[nodiscard]] std::uint64_t surcharge(const queue::message& m, std::uint64_t others) const;
  [[nodiscard]] std::uint64_t memory_bytes(const tenant_id& tenant) const;
  [[nodiscard]] std::uint64_t moving(const queue_ref& ref) const;
  [[nodiscard]] std::uint64_t moving_bytes(const queue_ref& ref) const;
  [[nodiscard]] std::int64_t rate_credit(const queue_ref& ref, instant now) const;
  [[nodiscard]] std::uint64_t rate_allows(const queue_ref& ref, instant now) const;
  /// Whether it counts as a queue of its tenant even without a message.
  [[nodiscard]] bool counts(const queue_ref& ref) const;

  /// Answers as things stand: what time has done is done already.
  [[nodiscard]] queue::answer ask_settled(instant now, const queue::query& question) const;
  [[nodiscard]] queue::answer list(instant now, const queue_ref& ref, const queue::list_messages& what) const;
  [[nodiscard]] queue::answer stats(instant now, const queue_ref& ref) const;
  [[nodiscard]] queue::answer list(instant now, const queue::list_queues& what) const;
  [[nodiscard]] queue::answer tenants() const;
  // Named claims (queue_model_claims.cpp) are kept among the keys; `taken.now` is the time of the last renewal.
  [[nodiscard]] static std::string claim_key(claim_id claim);
  /// Including those that have expired or whose queue was deleted.
  [[nodiscard]] std::vector<claim_id> claims_on_record(const queue_ref& ref) const;
  [[nodiscard]] const kept_key* named_claim(instant now, const queue_ref& ref, claim_id claim) const;
  [[nodiscard]] queue::answer show_claim(instant now, const queue_ref& ref, claim_id claim) const;
  [[nodiscard]] queue::answer list_tasks(const queue_ref& ref) const;
  static queue::task_view shown_task(const model_task& t);
  /// How a take goes through a queue with groups.
  struct line_rules {
    errc problem = errc::ok;
    bool from_line = false; ///< it begins at the front, whatever its cursor says
    bool by_place = true;   ///< groups make no difference to it
  };
  [[nodiscard]] line_rules rules_for(const queue_ref& ref, const queue::take& what, bool lifo) const;
  /// Checks a change of groups, and may carry it out.
  errc regroup(const queue_ref& ref, const queue::queue_rules& was, const queue::queue_rules& next, bool carry_out);
  void end_regrouping();
  [[nodiscard]] bool takes_by_priority(const queue_ref& ref, const messages& list, const queue::take& what) const;
  /// What a take may get, in order. Of `fair` that is the machine's choice, which is looked at.
  [[nodiscard]] std::vector<place> order_for(const queue_ref& ref, const messages& list, const queue::take& what,
                                             const queue::take_reply& real, bool lifo, std::string& wrong) const;
  [[nodiscard]] std::vector<place> takeable(const queue_ref& ref, const messages& list, bool claims) const;
  [[nodiscard]] bool can_take(const queue_ref& ref) const;
  [[nodiscard]] bool may_take(const queue_ref& ref, const messages& list, const queue::message& m) const;

  std::uint16_t version = 1; ///< of the machine
  std::map<queue_ref, messages> queues;
  std::map<queue_ref, kept_settings> settings;
  std::map<queue_ref, kept_memory> memories;
  std::map<std::uint64_t, kept_gateway> gateways;
  std::map<queue::move_key, leaving_one> leaving;
  std::map<shard_id, source> sources;
  std::set<queue_ref> deleted_by_sqs;
  std::map<queue_ref, credit> credits;
  mutable std::map<queue_ref, group_limits_model> limits_of_groups; ///< reads add entries that have no limits
  mutable std::map<queue_ref, endings_model> endings;               ///< likewise
  std::map<queue_ref, std::vector<model_task>> tasks;               ///< oldest first
  std::map<queue_ref, bool> regrouping; ///< until the entry ends; whether takes have to wait for that
};

class queue_model : public queue_model_state {
 public:
  /// What time alone does.
  void settle(instant now);
  /// Carries a command out; `real` is what the machine replied. Returns the reply that was due.
  queue::reply run(const queue::command& c, const queue::apply_meta& meta, const queue::reply& real);
  [[nodiscard]] queue::answer ask(instant now, const queue::query& question) const;

  /// Whether a take finds something there at that time.
  [[nodiscard]] bool can_take(instant now, const queue_ref& ref) const;
  using queue_model_state::can_take;

  void begin_entry();
  std::map<queue_ref, std::uint64_t> shown; ///< became visible since begin_entry()
  std::string wrong; ///< numbers that the machine drew wrongly

  // Moves (queue_model_moves.cpp). Places of what has moved, and numbers of what leaves, are the machine's to draw.
  struct drawn {
    burrow::place place;
    message_id id;
    std::string name;
  };
  bool learns = true; ///< false: in a read, which draws numbers of its own
  std::function<std::optional<drawn>(const queue_ref&, const queue::body_ref&)> learn;
  std::function<std::optional<queue::move_key>(const queue::body_ref&)> learn_leaving;
  shard_id own_shard;
  [[nodiscard]] model_task* running(const queue_ref& ref);

private:
  struct turn;
  struct sqs_rules;
  struct claim_rules;
  struct job_rules;
  queue::reply run_anew(const queue::command& c, const queue::apply_meta& meta, const queue::reply& real);
  queue::reply tell_again(const queue::command& c, const queue::apply_meta& meta, const queue::reply& first);
  [[nodiscard]] bool is_doomed(const queue_ref& ref, const queue::message& m) const;
  /// What a move does to the ttl of a message, and what comes back if it is refused.
  struct move_terms {
    std::optional<duration> ttl;
    bool keeps_start = false;
    std::optional<entry> original{};
    bool is_copy = false;
  };
  void deliver(const queue_ref& to, entry e, const move_terms& terms, instant now);
  void move(const queue_ref& from, const queue_ref& to, shard_id shard, entry e, const move_terms& terms, instant now,
            std::uint64_t task);
  void take_matches(turn& t, const queue::take& what, const queue::take_reply& real,
                    const std::function<bool(const queue::message&)>& in_range, queue::take_reply& out);
  void send_off(const queue_ref& ref, entry e, instant now, bool expired);
  void settle_queue(const queue_ref& ref, instant now);
  void forget_tasks(instant now);
  queue::reply arrive(const queue::arrive& what, const queue::apply_meta& meta);
  queue::reply left(const queue::left& what, const queue::apply_meta& meta);
  queue::task_reply redrive(turn& t, const queue::redrive& what, const queue::task_reply& real);
  queue::reply step(turn& t, const queue::redrive_step& what);
  queue::reply cancel(turn& t, const queue::cancel_task& what);
  void redrive_one(turn& t, model_task& task, messages::iterator at, const std::vector<place>& taken);
  std::optional<queue::reply> run_move(const queue::command& c, const queue::apply_meta& meta, turn& t,
                                       const queue::reply& real);
  std::uint64_t local_dead_letters_ = 0;                   ///< all that have moved within this shard
  std::set<std::pair<queue_ref, std::string>> ids_before_; ///< shown when the entry began
  queue::insert_reply insert_rest(turn& t, const queue::insert& what, const queue::insert_reply& real,
                                  kept_key& first);
  queue::reply keyed_insert(turn& t, const queue::insert& what, const queue::insert_reply& real);
  queue::insert_reply insert(turn& t, const queue::insert& what, const queue::insert_reply& real);
  errc insert_one(turn& t, const queue::insert_item& item, const queue::insert& whole,
                  const queue::insert_result* real, queue::insert_result& out, std::uint64_t& dropped);
  errc store_one(turn& t, const queue::insert_item& item, const queue::insert& whole, bool new_producer,
                 const queue::insert_result* real, queue::insert_result& out, std::uint64_t& dropped);
  queue::reply keyed_take(turn& t, const queue::take& what, const queue::take_reply& real);
  queue::take_reply take(turn& t, const queue::take& what, const queue::take_reply& real);
  queue::reply keyed_redrive(turn& t, const queue::redrive& what, const queue::task_reply& real);
  queue::take_reply claim_again(turn& t, kept_key& first);
  void forget_old(instant now);
  queue::reply targets(turn& t, const std::vector<queue::target>& list, const queue::change* change);
  queue::reply unclaim(turn& t, const queue::unclaim& what);
  queue::reply configure(turn& t, const queue::configure& what, const queue::settings_reply& real);
  static std::function<bool(const queue::message&)> range_of(turn& t, const queue::take& what, bool lifo,
                                                             bool priorities);
  errc overflow(turn& t, const queue::insert_item& item, bool replaces, std::uint64_t& dropped);
  /// True: it was sent away.
  bool change(turn& t, entry& e, const queue::ttl_choice& ttl, const std::optional<duration>& hide);
  void grant(turn& t, entry& e, const queue::take& what, claim_id claim);
  void show(turn& t, entry& e);
  std::uint64_t highest_ = 0;
  std::uint64_t floor_ = 0; ///< `highest_` before this command, whose moves come in any order
};

/// Whether messages are taken by priority first.
[[nodiscard]] bool by_priority(const queue::queue_rules& rules, const queue_model::messages& list);
/// All messages in the order in which they are taken or listed.
[[nodiscard]] std::vector<queue::message> in_order(const queue_model::messages& list, bool lifo, bool priorities);

} // namespace burrow::test
