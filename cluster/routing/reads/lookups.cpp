// Lists that name messages by id. A name does not determine its partition (it may have come with a group or by a move),
// so these jobs ask all of them.
#include "cluster/queue/types/layout.hpp"
#include "cluster/routing/reads/page.hpp"
#include "cluster/routing/reads/read_jobs.hpp"

#include <algorithm>

namespace burrow::partitioning {
namespace {

/// Sends one read to several partitions, and continues when all have responded.
class lookup : public job {
 public:
  void completed(queue_context& queue, const part& sent, result_ptr outcome) final {
    if (has_ended_) return;
    if (is_moved(*outcome)) {
      has_ended_ = true;
      return queue.restart(asked_.number);
    }
    if (!is_expected_(*outcome)) {
      has_ended_ = true;
      return queue.finish(asked_.number, failure(error_in(*outcome)));
    }
    results_[sent.tag] = std::move(outcome);
    if (std::ranges::find(results_, nullptr) == results_.end()) all_responded(queue);
  }

 protected:
  /// Asks the first `count` partitions, at least one.
  template <class Answer>
  void ask(queue_context& queue, std::size_t count, const operation& what) {
    is_expected_ = [](const operation_result& outcome) { return std::holds_alternative<Answer>(outcome.what); };
    results_.assign(count, nullptr);
    for (std::size_t i = 0; i < count; ++i) queue.send(*this, shards_[i], what, i);
  }
  virtual void all_responded(queue_context& queue) = 0;

  request asked_;
  std::vector<shard_id> shards_;
  std::vector<result_ptr> results_; ///< in the order of `shards_`

 private:
  bool (*is_expected_)(const operation_result&) = nullptr;
  bool has_ended_ = false;
};

/// Pages by marker go through the partitions in the order of the layout. The cursor of such a page must not lead back
/// to the partitions before the marker, so it gets their current ends.
class marker_lookup final : public lookup {
 public:
  void start(queue_context& queue, request what) override {
    asked_ = std::move(what);
    shards_ = queue.layout().shards;
    ask<queue::message_answer>(queue, shards_.size(), read_part(queue::get_message{position_of(*asked_.what).marker}));
  }

 private:
  void all_responded(queue_context& queue) override {
    if (start_.places.empty()) return on_marker(queue);
    for (std::size_t i = 0; i < results_.size(); ++i) {
      const auto& end = std::get<queue::messages_answer>(results_[i]->what);
      start_.places.push_back({shards_[i], end.items.empty() ? end.last : end.items.front().place});
    }
    queue.delegate(asked_.number, make_scan(start_, results_.size()));
  }

  void on_marker(queue_context& queue) {
    for (std::size_t i = 0; i < results_.size(); ++i) {
      const auto& item = std::get<queue::message_answer>(results_[i]->what).item;
      if (!item) continue;
      start_ = {.places = {{shards_[i], item->place}}, .first = shards_[i]};
      if (i == 0) break;
      queue::list_messages last;
      last.limit = 1;
      last.match_hidden = true;
      last.lifo = !is_lifo_list(*asked_.what);
      return ask<queue::messages_answer>(queue, i, read_part(std::move(last)));
    }
    queue.delegate(asked_.number, make_scan(start_, 0)); // an unknown marker means the beginning
  }

  partition_cursor start_;
};

class id_lookup final : public lookup {
 public:
  void start(queue_context& queue, request what) override {
    asked_ = std::move(what);
    shards_ = queue.layout().shards;
    operation list = read_part(asked_.what->what);
    list.want_bodies = asked_.what->want_bodies;
    ask<queue::messages_answer>(queue, shards_.size(), list);
  }

 private:
  /// Each partition returns its messages in the order of the ids, so this is a merge.
  void all_responded(queue_context& queue) override {
    page joined{*asked_.what};
    std::vector<std::size_t> used(results_.size());
    bool more = false;
    for (std::size_t i = 0; i < results_.size(); ++i) joined.note_queue_exists(answer_of(i).queue_exists);
    for (const auto& id : std::get<queue::list_messages>(asked_.what->what).filter.ids) {
      bool is_added = false, is_cut = false;
      for (std::size_t i = 0; i < results_.size() && !more; ++i) {
        const auto& items = answer_of(i).items;
        if (used[i] == items.size() || !has_id(items[used[i]], id)) continue;
        const std::size_t at = used[i]++;
        is_cut = is_cut || (used[i] == items.size() && answer_of(i).more);
        if (is_added) continue;
        more = joined.is_full() || !joined.has_room_for(items[at]);
        if (!more) add(joined, i, at);
        is_added = true;
      }
      more = more || is_cut; // a later id may be among those that the partition left out
      if (more) break;
    }
    queue.finish(asked_.number, joined.join(*asked_.what, more));
  }

  static bool has_id(const queue::message& item, const std::string& id) {
    return item.name == id || item.id.text26() == id;
  }

  [[nodiscard]] const queue::messages_answer& answer_of(std::size_t partition) const {
    return std::get<queue::messages_answer>(results_[partition]->what);
  }

  void add(page& joined, std::size_t partition, std::size_t item) const {
    operation_result one;
    auto& answer = one.what.emplace<queue::messages_answer>();
    answer.items.push_back(answer_of(partition).items[item]);
    answer.now = answer_of(partition).now;
    if (item < results_[partition]->bodies.size()) one.bodies.push_back(results_[partition]->bodies[item]);
    joined.add_listed(shards_[partition], one);
  }
};

} // namespace

job_ptr make_marker_lookup() { return std::make_shared<marker_lookup>(); }

job_ptr make_id_lookup() { return std::make_shared<id_lookup>(); }

} // namespace burrow::partitioning
