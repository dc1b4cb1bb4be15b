#include "cluster/routing/accounts/scatter_gather.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/routing/accounts/paging.hpp"
#include "cluster/routing/summary_sum.hpp"

#include <algorithm>
#include <map>
#include <type_traits>
#include <utility>

namespace burrow::gathering {
namespace {

constexpr std::size_t concurrent_purges_max = 32; ///< for one list

template <class Query>
using page_of =
    std::conditional_t<std::is_same_v<Query, queue::list_queues>, queue::queues_answer, queue::tenants_answer>;
template <class Query>
using page_handler = std::function<void(result<page_of<Query>>)>;

void add_part(queue::queue_summary& sum, const queue::queue_summary& part) { partitioning::add_summary(sum, part); }

void add_part(queue::tenant_summary& sum, const queue::tenant_summary& part) {
  sum.queues += part.queues;
  sum.messages += part.messages;
  sum.bytes += part.bytes;
  sum.subscriptions += part.subscriptions;
  sum.schedules += part.schedules;
}

/// Sends one query to its shards, and merges their pages by name.
template <class Query>
class page_read : public std::enable_shared_from_this<page_read<Query>> {
 public:
  page_read(shard_access& shards, Query query, std::size_t limit, page_handler<Query> done)
      : shards_(shards)
      , query_(std::move(query))
      , limit_(limit)
      , done_(std::move(done)) {}

  void start() {
    if constexpr (is_of_account) {
      for (const shard_id shard : placement::shards_of(query_.tenant, shards_.routing())) read(shard);
    } else {
      for (std::uint16_t n = 1; n <= shards_.routing().shards; ++n) read(shard_id{n});
    }
  }

 private:
  using page = page_of<Query>;
  static constexpr bool is_of_account = !std::is_same_v<Query, queue::list_tenants>;

  void read(shard_id shard) {
    ++open_;
    shards_.read_shard(shard, {{}, query_},
                       [self = this->shared_from_this()](result<queue::answer> answer) { self->on_answer(answer); });
  }

  void on_answer(const result<queue::answer>& answer) {
    if (!done_) return;
    const page* const part = answer.ok() ? std::get_if<page>(&answer.value()) : nullptr;
    if (part == nullptr) return std::exchange(done_, nullptr)(answer.ok() ? error{errc::malformed} : answer.error());
    merge(*part);
    if constexpr (is_of_account) {
      if (part->wide && !std::exchange(is_wide_, true))
        for (const shard_id shard : placement::other_shards(query_.tenant, shards_.routing())) read(shard);
    }
    if (--open_ == 0) finish();
  }

  void merge(const page& part) {
    for (const auto& item : part.items) {
      const auto [sum, is_new] = items_.try_emplace(item.name, item);
      if (!is_new) add_part(sum->second, item);
    }
    if constexpr (std::is_same_v<page, queue::queues_answer>) merged_.now = std::max(merged_.now, part.now);
    merged_.more = merged_.more || part.more;
    if (part.more && !part.items.empty() && (!known_to_ || part.items.back().name < *known_to_))
      known_to_ = part.items.back().name;
  }

  void finish() {
    for (auto& [name, item] : items_)
      if (merged_.items.size() < limit_ && (!known_to_ || name <= *known_to_)) merged_.items.push_back(std::move(item));
    merged_.more = merged_.more || merged_.items.size() < items_.size();
    std::exchange(done_, nullptr)(std::move(merged_));
  }

  shard_access& shards_;
  const Query query_;
  const std::size_t limit_;
  page_handler<Query> done_; ///< null once it was called
  std::map<std::string, typename decltype(page::items)::value_type> items_;
  std::optional<std::string> known_to_; ///< a shard has further names beyond this one
  page merged_;
  std::size_t open_ = 0;
  bool is_wide_ = false;
};

/// Returns one page of a list. A deletion purges each item, and continues with the next page until its limit.
template <class List>
class list_job : public std::enable_shared_from_this<list_job<List>> {
 public:
  list_job(shard_access& shards, List list, bool deletes, result_handler done)
      : shards_(shards)
      , list_(std::move(list))
      , deletes_(deletes)
      , done_(std::move(done)) {}

  void start(bool after_is_marker) {
    if (!after_is_marker || list_.after.empty()) return read_next_page();
    List marker = list_;
    marker.prefix = std::exchange(marker.after, {});
    read(std::move(marker), 1, &list_job::on_marker);
  }

 private:
  using page = page_of<List>;

  void read(List query, std::size_t limit, void (list_job::*then)()) {
    query.limit = static_cast<std::uint32_t>(limit);
    const auto on_page = [self = this->shared_from_this(), then](result<page> found) {
      if (!found.ok()) return self->finish(found.error());
      self->page_ = std::move(found.value());
      ((*self).*then)();
    };
    std::make_shared<page_read<List>>(shards_, std::move(query), limit, on_page)->start();
  }

  void on_marker() {
    if (page_.items.empty() || page_.items.front().name != list_.after) list_.after.clear();
    read_next_page();
  }

  void read_next_page() {
    next_purge_ = 0;
    read(list_, std::min<std::size_t>(list_.limit - count_, limits::list_items_max),
         deletes_ ? &list_job::purge_more : &list_job::end_page);
  }

  void purge_more() {
    const auto on_purged = [self = this->shared_from_this()](const operation_result& outcome) {
      --self->open_purges_;
      if (outcome.failed() != nullptr) self->finish(*outcome.failed());
      if (self->done_) self->purge_more();
    };
    for (; open_purges_ < concurrent_purges_max && next_purge_ < page_.items.size(); ++open_purges_)
      purge(page_.items[next_purge_++].name, on_purged);
    if (open_purges_ == 0) end_page();
  }

  void purge(const std::string& name, result_handler then) {
    auto request = std::make_shared<operation>();
    if constexpr (std::is_same_v<List, queue::list_queues>) {
      request->queue = {list_.tenant, name};
      request->what = queue::purge{};
      shards_.run_on_queue(std::move(request), std::move(then));
    } else {
      request->what = delete_queues{queue::list_queues{name, {}, {}, UINT32_MAX}};
      scatter_gather(shards_, *request, false, std::move(then));
    }
  }

  void end_page() {
    count_ += page_.items.size();
    const bool continues = deletes_ && count_ < list_.limit && advance_list(list_, page_);
    // A deletion of more than one page shows no items, so it only has to tell whether there were any.
    for (auto& item : page_.items)
      if (shown_.size() < limits::list_items_max) shown_.push_back(std::move(item));
    if (continues) return read_next_page();
    page_.items = std::move(shown_);
    page_.more = page_.more && list_.limit <= limits::list_items_max;
    finish(std::move(page_));
  }

  template <class Result>
  void finish(Result value) {
    operation_result outcome;
    outcome.what = std::move(value);
    if (done_) std::exchange(done_, nullptr)(std::move(outcome));
  }

  shard_access& shards_;
  List list_;
  const bool deletes_;
  result_handler done_; ///< null once it was called
  page page_;
  decltype(page::items) shown_;
  std::size_t count_ = 0, next_purge_ = 0, open_purges_ = 0;
};

void read_usage(shard_access& shards, const tenant_id& tenant, result_handler done) {
  const auto respond = [then = std::move(done)](result<queue::tenants_answer> sum) {
    operation_result outcome;
    if (sum.ok()) {
      sum.value().items.resize(1); // an account without data has zeros
      outcome.what = std::move(sum.value());
    } else {
      outcome.what = sum.error();
    }
    then(std::move(outcome));
  };
  std::make_shared<page_read<queue::tenant_total>>(shards, queue::tenant_total{tenant}, 1U, respond)->start();
}

} // namespace

void scatter_gather(shard_access& shards, const operation& request, bool after_is_marker, result_handler done) {
  if (std::holds_alternative<read_limits>(request.what))
    return read_usage(shards, request.queue.tenant, std::move(done));
  const auto start = [&]<class List>(const List& list, bool deletes) {
    std::make_shared<list_job<List>>(shards, list, deletes, std::move(done))->start(after_is_marker);
  };
  if (const auto* const queues = std::get_if<queue::list_queues>(&request.what)) return start(*queues, false);
  if (const auto* const tenants = std::get_if<queue::list_tenants>(&request.what)) return start(*tenants, false);
  if (const auto* const deletion = std::get_if<delete_queues>(&request.what)) return start(deletion->which, true);
  start(std::get<delete_tenants>(request.what).which, true);
}

} // namespace burrow::gathering
