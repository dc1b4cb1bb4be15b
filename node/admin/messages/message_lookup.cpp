#include "node/admin/messages/message_lookup.hpp"

#include "actors/text/uuid.hpp"
#include "cluster/base/name_patterns.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/survey/dead_letter_target.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace burrow {
namespace {

/// One lookup. Its steps return false if a shard did not respond.
class message_lookup {
 public:
  message_lookup(const message_scanner& scanner, const lookup_request& request)
      : scanner_(scanner)
      , request_(request)
      , names_{request.queue.queue} {}

  result<lookup_result> run() {
    if (!open_next_queue() || !read_by_id(queues_.front())) return errc::not_leader;
    if (!found_.empty()) return lookup_result{std::move(found_)};
    if (!follow_rules(queues_.front(), sizes_.front())) return errc::not_leader;
    while (queues_.size() < names_.size())
      if (!open_next_queue() || !follow_rules(queues_.back(), sizes_.back())) return errc::not_leader;
    const auto shares = scan_shares(sizes_, scanner_.limit);
    for (std::size_t i = 0; i < queues_.size(); ++i)
      if (sizes_[i] > 0 && !search(queues_[i], shares[i])) return errc::not_leader;
    return lookup_result{std::move(found_), notes(), std::move(partial_task_queues_)};
  }

 private:
  static constexpr std::size_t queues_max = 200, named_queues_max = 5;

  [[nodiscard]] bool is_followed(const std::string& name) const { return std::ranges::count(names_, name) > 0; }

  void follow(const std::string& name) {
    if (name.empty() || is_followed(name) || !matches_patterns(request_.access.patterns, name)) return;
    if (names_.size() < queues_max)
      names_.push_back(name);
    else
      omits_queues_ = true;
  }

  bool open_next_queue() {
    auto partitions = scanner_.partitions_of({request_.queue.tenant, names_[queues_.size()]});
    if (!partitions) return false;
    const auto size = scanner_.count(*partitions);
    if (!size) return false;
    queues_.push_back(std::move(*partitions));
    sizes_.push_back(*size);
    return true;
  }

  /// Every queue has a default target, so the chain would not end. Past empty queues, it is followed only as far as
  /// the dead letters of the requested queue's own dead letters.
  void follow_default_target(const std::string& source, std::uint64_t size, const std::string& target) {
    const bool is_too_far = default_targets_.contains(source) && default_source_of(source) != request_.queue.queue;
    if (is_followed(target) || (size == 0 && is_too_far)) return;
    default_targets_.insert(target);
    follow(target);
  }

  bool follow_rules(const queue_partitions& source, std::uint64_t size) {
    const auto stored = scanner_.shards.read_one<queue::settings_answer>(source.query(0, queue::get_settings{}));
    if (!stored) return false;
    if (const auto target = dead_letter_target_of(source.name.queue, stored->value.rules); target.is_default)
      follow_default_target(source.name.queue, size, target.queue);
    else
      follow(target.queue);
    const auto subscriptions =
        scanner_.shards.read_one<queue::subscriptions_answer>(source.query(0, queue::list_subscriptions{}));
    omits_queues_ = omits_queues_ || !subscriptions || subscriptions->more;
    if (!subscriptions) return true;
    // Only the id of a publish leads to a copy in a target queue.
    const bool is_publish = stored->value.rules.is_topic() && request_.id.generated.has_value();
    for (const auto& one : subscriptions->items) {
      if (one.record.options.queue.empty() || is_publish)
        follow(queue::delivery_queue_name(source.name.queue, one.record.id));
      if (!is_publish || !request_.sees_targets) continue;
      follow(one.record.options.queue);
      follow(one.record.options.dead_letter);
    }
    return true;
  }

  /// Queues can share a dead-letter queue, so a name counts there only if its message came along a followed rule.
  [[nodiscard]] bool is_sought(const queue_ref& holder, const queue::message& message) const {
    if (request_.id.identifies(message)) return true;
    if (!request_.id.names(message) && !request_.id.names_task_of(message)) return false;
    if (holder == request_.queue) return true;
    if (message.dead_letter && is_followed(message.dead_letter->queue)) return true;
    return queue::looks_like_delivery_queue(holder.queue) && queue::source_of(holder) == request_.queue;
  }

  bool read_by_id(const queue_partitions& holder) {
    std::vector<std::string> ids{request_.id.text};
    if (const auto& generated = request_.id.generated) ids.push_back(generated->text26());
    std::vector<shard_read> queries;
    for (const auto& id : ids)
      for (std::size_t i = 0; i < holder.size(); ++i) queries.push_back(holder.query(i, queue::get_message{id}));
    std::vector<queue::message_answer> replies(queries.size());
    const bool responded = scanner_.shards.read(queries, [&](std::size_t i, answer_effect& reply) {
      if (auto* const one = std::get_if<queue::message_answer>(&*reply.outcome)) replies[i] = std::move(*one);
    });
    for (std::size_t i = 0; i < replies.size(); ++i) {
      auto& message = replies[i].item;
      if (!message) continue;
      request_.access.redact(*message);
      if (!is_sought(holder.name, *message)) continue;
      found_.push_back({holder, i % holder.size(), std::move(*message), replies[i].now});
      break;
    }
    return responded;
  }

  /// The scan comes first: of two dead letters that had the same name, the older one keeps it.
  bool search(const queue_partitions& holder, std::size_t share) {
    const auto found_before = found_.size();
    // A flood of other messages may follow Celery's tasks, whose ids are UUIDs by default.
    bool may_have_task = request_.access.shows_content && parse_message_uuid(request_.id.text).has_value();
    const auto visit = [&](const message_reader::item& item) {
      may_have_task = may_have_task || is_celery_task(*item.message);
      if (!is_sought(holder.name, *item.message)) return true;
      found_.push_back({holder, item.partition, *item.message, item.now});
      return false;
    };
    const auto scanned = scanner_.scan(holder, {.newest_first = true, .messages_max = share}, request_.access, visit);
    if (!scanned) return false;
    if (found_.size() > found_before || !scanned->more) return true;
    partly_scanned_.push_back(holder.name.queue);
    if (may_have_task) partial_task_queues_.push_back(holder.name.queue);
    return read_by_id(holder);
  }

  static std::string list_of(std::span<const std::string> names) {
    const auto shown = names.first(std::min(names.size(), named_queues_max));
    const auto others = names.size() - shown.size();
    return fmt::format("{}{}", fmt::join(shown, ", "), others > 0 ? fmt::format(" and {} more", others) : "");
  }

  [[nodiscard]] std::vector<std::string> notes() const {
    std::vector<std::string> sentences;
    std::vector<std::string> others;
    for (std::size_t i = 1; i < names_.size(); ++i)
      if (sizes_[i] > 0 || !default_targets_.contains(names_[i])) others.push_back(names_[i]);
    if (!others.empty()) sentences.push_back(fmt::format("Also searched: {}.", list_of(others)));
    if (!partly_scanned_.empty())
      sentences.push_back(fmt::format("Only the newest messages of {} were compared with other forms of the id; to "
                                      "compare all, search for the id as text.",
                                      list_of(partly_scanned_)));
    if (omits_queues_) sentences.emplace_back("The rules may lead to further queues, which were not searched.");
    if (!request_.access.patterns.empty())
      sentences.emplace_back("Queues outside the key's patterns were not searched.");
    return sentences;
  }

  const message_scanner& scanner_;
  const lookup_request& request_;
  std::vector<std::string> names_;        ///< of the queues to search, the nearest first
  std::vector<queue_partitions> queues_;  ///< those of names_ that have been opened
  std::vector<std::uint64_t> sizes_;      ///< of queues_
  std::set<std::string> default_targets_; ///< those of names_ that no rule has named
  std::vector<found_message> found_;
  std::vector<std::string> partly_scanned_, partial_task_queues_;
  bool omits_queues_ = false;
};

} // namespace

result<lookup_result> look_up_message(const message_scanner& scanner, const lookup_request& request) {
  return message_lookup(scanner, request).run();
}

} // namespace burrow
