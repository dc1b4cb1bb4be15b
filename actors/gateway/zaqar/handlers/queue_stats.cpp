// GET of a queue's statistics (proto/api/zaqar.md section 3).
#include "actors/gateway/zaqar/document.hpp"
#include "actors/gateway/zaqar/handlers/handlers.hpp"
#include "actors/gateway/zaqar/message_json.hpp"

namespace burrow::zaqar {
namespace {

/// Finds the oldest and the newest message, with one read for each end of a partition that may hold them.
class end_search : public std::enable_shared_from_this<end_search> {
 public:
  end_search(const request& r, std::string counts, const std::vector<partition_stats>& partitions)
      : r_(r)
      , counts_(std::move(counts)) {
    const partition_stats* oldest = nullptr;
    for (const auto& one : partitions) {
      if (one.summary.oldest_created == no_instant) continue;
      if (oldest == nullptr || one.summary.oldest_created < oldest->summary.oldest_created) oldest = &one;
      reads_.push_back({one.shard, true});
    }
    if (oldest == nullptr) reads_.push_back({shard_id{}, true});
    reads_.push_back({oldest != nullptr ? oldest->shard : shard_id{}, false});
  }

  step read_next() {
    if (reads_.empty()) return json_response(200, "{\"messages\": {" + counts_ + oldest_ + newest_ + "}}");
    const auto read = reads_.back();
    reads_.pop_back();
    queue::list_messages end;
    end.limit = 1;
    end.match_hidden = true;
    end.lifo = read.newest;
    auto next = perform<queue::messages_answer>(r_.ref(), std::move(end),
                                                [self = shared_from_this(), read](const queue::messages_answer& found) {
                                                  if (!found.items.empty())
                                                    self->note(found.items.front(), found.now, read.newest);
                                                  return self->read_next();
                                                });
    next.what->shard = read.shard;
    if (read.shard != shard_id{}) next.what->layout_revision = queue::any_revision;
    return next;
  }

 private:
  struct end_read {
    shard_id shard; ///< 0: the queue has one partition
    bool newest;
  };

  void note(const queue::message& m, instant now, bool newest) {
    const auto object = "{\"age\": " + std::to_string(seconds_between(m.created, now)) + R"(, "created": ")" +
                        iso_time(m.created) + R"(Z", "href": ")" + r_.queue_path() + "/messages/" + id_of(m) + "\"}";
    if (!newest) {
      oldest_ = ", \"oldest\": " + object;
    } else if (newest_.empty() || m.created > newest_created_) {
      newest_ = ", \"newest\": " + object;
      newest_created_ = m.created;
    }
  }

  const request& r_;
  std::string counts_, oldest_, newest_; ///< JSON fields
  instant newest_created_;
  std::vector<end_read> reads_; ///< the last is next
};

} // namespace

step show_stats(request& r) {
  return perform<queue::stats_answer>(
      r.ref(), queue::queue_stats{}, [&r](const queue::stats_answer& stats, const operation_result& outcome) -> step {
        const auto claimed = stats.summary.claimed, unclaimed = stats.summary.visible + stats.summary.delayed;
        auto counts = "\"claimed\": " + std::to_string(claimed) + ", \"free\": " + std::to_string(unclaimed) +
                      ", \"total\": " + std::to_string(claimed + unclaimed);
        if (claimed + unclaimed == 0) return json_response(200, "{\"messages\": {" + counts + "}}");
        return std::make_shared<end_search>(r, std::move(counts), outcome.partitions)->read_next();
      });
}

} // namespace burrow::zaqar
