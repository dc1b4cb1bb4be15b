#include "node/admin/tasks/redrive_forecast.hpp"

#include "cluster/queue/types/tasks/stamp.hpp"

#include <fmt/format.h>

#include <map>
#include <set>
#include <span>

namespace burrow {
namespace {

class forecaster {
 public:
  forecaster(const task_source& source, const queue::redrive& request, const queue::task_filter& filter, bool is_fifo)
      : source_(source)
      , request_(request)
      , filter_(filter)
      , is_fifo_(is_fifo) {}

  /// Returns false if a shard did not respond.
  bool add(const queue::messages_answer& page) {
    if (is_at_limit()) return true;
    if (!read_destinations(page)) return false;
    for (const auto& message : page.items) {
      if (is_at_limit()) break;
      const auto& group = message.attributes.group;
      if (!count(message, page.now) && is_fifo_ && !group.empty()) blocked_groups_.insert(group);
    }
    return true;
  }

  /// Finds the chosen messages of a fifo queue that follow one which is not chosen. Returns false as add() does.
  bool read_group_order() {
    if (!is_fifo_ || (request_.ids.empty() && !filter_.is_selective())) return true;
    const std::set<std::string> ids(request_.ids.begin(), request_.ids.end());
    const auto is_chosen = [&](const queue::message& message) {
      if (ids.empty()) return filter_.selects(message);
      return ids.contains(message.shown_id()) || ids.contains(queue::stamped_id(message));
    };
    std::set<std::string> staying_groups;
    std::map<std::string, std::uint64_t> group_sizes;
    const auto visit = [&](const queue::messages_answer& page) {
      for (const auto& message : page.items) {
        const auto& group = message.attributes.group;
        if (group.empty()) continue;
        const auto position = ++group_sizes[group];
        if (!is_chosen(message))
          staying_groups.insert(group);
        else if (staying_groups.contains(group))
          note_blocked(message, position);
      }
      return std::optional<std::uint64_t>(0);
    };
    return source_.survey({}, visit).has_value();
  }

  [[nodiscard]] bool is_at_limit() const { return request_.limit > 0 && result_.messages >= request_.limit; }
  [[nodiscard]] const redrive_forecast& result() const { return result_; }

 private:
  using destination = std::pair<std::string, shard_id>;

  void note_blocked(const queue::message& message, std::uint64_t position_in_group) {
    constexpr std::size_t reported_groups_max = 10;
    blocked_ids_.insert(queue::stamped_id(message));
    auto& reported = result_.blocked_groups;
    if (reported.size() < reported_groups_max || reported.contains(message.attributes.group))
      reported[message.attributes.group] = position_in_group;
  }

  [[nodiscard]] queue_ref ref_of(const destination& to) const { return {source_.partitions.name.tenant, to.first}; }

  /// Nothing if the message stays for a reason of its own.
  [[nodiscard]] std::optional<destination> destination_of(const queue::message& message, instant now) const {
    if (!filter_.selects(message) || !message.is_visible(now)) return std::nullopt;
    if (request_.to) return destination{*request_.to, request_.to_shard};
    const auto* const origin = filter_.origin_of(message);
    if (origin == nullptr || origin->queue == source_.partitions.name.queue) return std::nullopt;
    return destination{origin->queue, origin->shard};
  }

  bool read_destinations(const queue::messages_answer& page) {
    std::map<destination, std::vector<std::string>> names;
    for (const auto& message : page.items) {
      const auto to = destination_of(message, page.now);
      if (!to) continue;
      if (!message.name.empty()) names[*to].push_back(message.name);
      if (!obstacles_.contains(to->first) && !read_obstacle(*to)) return false;
    }
    for (const auto& [to, all] : names)
      for (std::size_t first = 0; first < all.size(); first += limits::move_batch_messages_max)
        if (!read_names(to, std::span(all).subspan(first))) return false;
    return true;
  }

  bool read_obstacle(const destination& to) {
    const auto settings =
        source_.shards.read_one<queue::settings_answer>({to.second, {ref_of(to), queue::get_settings{}}});
    if (!settings) return false;
    const auto is_delivery_queue = request_.to ? queue::may_be_delivery_queue : queue::looks_like_delivery_queue;
    std::string& obstacle = obstacles_[to.first];
    if (settings->value.rules.is_topic()) obstacle = fmt::format("The queue {} is a topic", to.first);
    if (is_delivery_queue(to.first) && settings->revision == 0)
      obstacle = fmt::format("The subscription of the delivery queue {} was deleted", to.first);
    return true;
  }

  /// Reads as many of the names as fit into one query. A partitioned destination is searched as a whole.
  bool read_names(const destination& to, std::span<const std::string> names) {
    names = names.first(std::min(names.size(), limits::move_batch_messages_max));
    const auto settings =
        source_.shards.read_one<queue::settings_answer>({to.second, {ref_of(to), queue::get_settings{}}});
    if (!settings) return false;
    const queue::query query{ref_of(to), queue::names_taken{{names.begin(), names.end()}}};
    std::vector<shard_read> questions;
    for (const shard_id shard : settings->layout.shards.empty() ? std::vector{to.second} : settings->layout.shards)
      questions.push_back({shard, query});
    return source_.shards.read(questions, [&](std::size_t, answer_effect& response) {
      const auto* const found = std::get_if<queue::names_answer>(&*response.outcome);
      for (std::size_t i = 0; found != nullptr && i < std::min(names.size(), found->taken.size()); ++i)
        if (found->taken[i]) taken_names_.emplace(to.first, names[i]);
    });
  }

  /// Returns true if the message would move.
  bool count(const queue::message& message, instant now) {
    if (!filter_.selects(message)) return false;
    const auto to = destination_of(message, now);
    const bool is_blocked =
        blocked_groups_.contains(message.attributes.group) || blocked_ids_.contains(queue::stamped_id(message));
    if (!to || is_blocked || taken_names_.contains({to->first, message.name})) {
      ++result_.skipped;
      return false;
    }
    if (const std::string& obstacle = obstacles_.at(to->first); !obstacle.empty()) {
      ++result_.failed;
      result_.error = obstacle + ", so messages cannot return to it. Redrive them to another queue.";
      return false;
    }
    if (!message.name.empty()) taken_names_.emplace(to->first, message.name);
    ++result_.messages;
    return true;
  }

  const task_source& source_;
  const queue::redrive& request_;
  const queue::task_filter& filter_;
  const bool is_fifo_;
  redrive_forecast result_;
  std::set<std::string> blocked_groups_;                      ///< one of their messages stays, so the later ones do too
  std::set<std::string> blocked_ids_;                         ///< an earlier message of their group was not chosen
  std::map<std::string, std::string> obstacles_;              ///< why a destination refuses; empty = it does not
  std::set<std::pair<std::string, std::string>> taken_names_; ///< queue and name
};

} // namespace

std::optional<bool> has_settings(const shard_client& shards, const queue_ref& name, shard_id home) {
  const auto settings = shards.read_one<queue::settings_answer>({home, {name, queue::get_settings{}}});
  return settings ? std::optional(settings->revision != 0) : std::nullopt;
}

std::optional<redrive_forecast> forecast_redrive(const task_source& source, const queue::redrive& request,
                                                 const queue::task_filter& filter) {
  const auto settings =
      source.shards.read_one<queue::settings_answer>(source.partitions.query(0, queue::get_settings{}));
  if (!settings) return std::nullopt;
  forecaster counter(source, request, filter, settings->value.rules.grouping() == queue::group_mode::fifo);
  if (!counter.read_group_order()) return std::nullopt;
  const auto survey = source.survey(request.ids, [&](const queue::messages_answer& page) {
    return counter.add(page) ? std::optional<std::uint64_t>(0) : std::nullopt;
  });
  if (!survey) return std::nullopt;
  auto forecast = counter.result();
  forecast.failed += survey->missing_ids.size();
  forecast.exact = survey->exact || counter.is_at_limit();
  return forecast;
}

} // namespace burrow
