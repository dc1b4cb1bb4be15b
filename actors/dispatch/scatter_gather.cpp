// Requests that the dispatcher carries out in several steps: lists of an account or of the service, their deletion,
// and an account's sums. A list asks every shard that may hold a part of it, and is never partial: one error fails it.
// If a shard says that the account is wide, that is every shard of the cluster.
#include "actors/dispatch/dispatcher_state.hpp"
#include "cluster/routing/summary_sum.hpp"

namespace burrow {
namespace {

constexpr std::size_t purges_max = 32; ///< under way at a time, for one request

/// One name of a list, of either kind.
struct listed_name {
  queue::queue_summary queue;
  queue::tenant_summary tenant;
};
using name_map = std::map<std::string, listed_name>;

/// What a list or deletion is about.
struct gather_scope {
  bool tenants = false; ///< names of tenants; else queues of `tenant`
  bool deletes = false;
  tenant_id tenant;
  std::string after, prefix;
  std::uint64_t limit = 0;
  bool include_empty = false;
  bool skips_delivery_queues = false;
  bool after_is_marker = false;
};

class scatter_gather final : public dispatcher_job {
public:
  using done_fn = std::function<void(dispatcher_state&, std::shared_ptr<operation_result>)>;
  scatter_gather(gather_scope scope, done_fn done) : scope_(std::move(scope)), done_(std::move(done)) {}

  void begin(dispatcher_state& dispatcher) {
    if (scope_.tenants) {
      for (std::uint16_t s = 1; s <= dispatcher.routing().shards; ++s) shards_.push_back(shard_id{s});
    } else {
      shards_ = placement::shards_of(scope_.tenant, dispatcher.routing());
    }
    looking_for_marker_ = scope_.after_is_marker && !scope_.after.empty();
    ask_page(dispatcher);
  }

  void answered(dispatcher_state& dispatcher, shard_id, result<queue::answer> outcome) override {
    if (!done_) return;
    if (!outcome.ok()) return fail(dispatcher, outcome.error());
    merge(outcome.value());
    const auto* const queues = std::get_if<queue::queues_answer>(&outcome.value());
    if (queues != nullptr && queues->wide && !std::exchange(wide_, true)) {
      const auto others = placement::other_shards(scope_.tenant, dispatcher.routing());
      shards_.insert(shards_.end(), others.begin(), others.end());
      ask_shards(dispatcher, others);
    }
    if (--open_ > 0) return;
    if (std::exchange(looking_for_marker_, false)) {
      // An unknown marker restarts from the beginning (native.md section 8).
      if (!page_.contains(scope_.after)) scope_.after.clear();
      return ask_page(dispatcher);
    }
    page_complete(dispatcher);
  }

  void completed(dispatcher_state& dispatcher, std::shared_ptr<operation_result> outcome) override {
    purged(dispatcher, *outcome);
  }

private:
  void ask_page(dispatcher_state& dispatcher) {
    page_.clear();
    bound_.reset();
    more_ = false;
    const auto left = scope_.limit - std::min<std::uint64_t>(scope_.limit, done_items_.size() + deleted_);
    page_limit_ = looking_for_marker_ ? 1 : std::min<std::uint64_t>(left, limits::list_items_max);
    ask_shards(dispatcher, shards_);
  }

  void ask_shards(dispatcher_state& dispatcher, const std::vector<shard_id>& shards) {
    const bool marker = looking_for_marker_;
    const auto limit = static_cast<std::uint32_t>(page_limit_);
    const auto& after = marker ? std::string{} : scope_.after;
    const auto& prefix = marker ? scope_.after : scope_.prefix;
    open_ += shards.size();
    const auto self = shared_from_this();
    for (const auto shard : shards) {
      if (scope_.tenants) dispatcher.ask(shard, queue::list_tenants{after, prefix, limit}, self);
      else
        dispatcher.ask(
            shard,
            queue::list_queues{scope_.tenant, after, prefix, limit, scope_.include_empty, scope_.skips_delivery_queues},
            self);
    }
  }

  void merge(const queue::answer& answer) {
    bool more = false;
    std::string last;
    if (const auto* queues = std::get_if<queue::queues_answer>(&answer)) {
      for (const auto& q : queues->items) {
        const auto [at, added] = page_.try_emplace(q.name, listed_name{q, {}});
        if (!added) partitioning::add_summary(at->second.queue, q);
      }
      if (!queues->items.empty()) last = queues->items.back().name;
      more = queues->more;
      now_ = std::max(now_, queues->now);
    } else if (const auto* tenants = std::get_if<queue::tenants_answer>(&answer)) {
      for (const auto& t : tenants->items) {
        auto& sum = page_[t.name].tenant;
        sum.name = t.name;
        sum.queues += t.queues;
        sum.messages += t.messages;
        sum.bytes += t.bytes;
      }
      if (!tenants->items.empty()) last = tenants->items.back().name;
      more = tenants->more;
    }
    more_ = more_ || more;
    // Beyond the last name of a shard that has more, the page is not known.
    if (more && !last.empty() && (!bound_ || last < *bound_)) bound_ = last;
  }

  void page_complete(dispatcher_state& dispatcher) {
    if (bound_) {
      page_.erase(page_.upper_bound(*bound_), page_.end());
      more_ = true;
    }
    while (page_.size() > page_limit_) {
      page_.erase(std::prev(page_.end()));
      more_ = true;
    }
    for (auto& [name, item] : page_) {
      scope_.after = name;
      done_items_.push_back(std::move(item));
    }
    if (!scope_.deletes) return succeed(dispatcher);
    purge_more(dispatcher);
  }

  /// Deletes what was listed and not yet deleted, then lists on.
  void purge_more(dispatcher_state& dispatcher) {
    while (done_ && under_way_ < purges_max && next_purge_ < done_items_.size()) {
      const auto& item = done_items_[next_purge_++];
      ++under_way_;
      if (scope_.tenants) {
        delete_tenant(dispatcher, item.tenant.name);
      } else {
        auto what = std::make_shared<operation>();
        what->queue = {scope_.tenant, item.queue.name};
        what->what = queue::purge{};
        dispatcher.send(std::move(what), shared_from_this());
      }
    }
    if (!done_ || under_way_ > 0) return;
    // Deletion without items in the answer has no bound: what is deleted is only counted.
    if (done_items_.size() > limits::list_items_max) {
      deleted_ += done_items_.size() - 1;
      done_items_.erase(done_items_.begin(), done_items_.end() - 1);
      next_purge_ = 1;
    }
    if (more_ && done_items_.size() + deleted_ < scope_.limit) return ask_page(dispatcher);
    succeed(dispatcher);
  }

  void delete_tenant(dispatcher_state& dispatcher, const tenant_id& tenant) {
    gather_scope scope;
    scope.deletes = true;
    scope.tenant = tenant;
    scope.limit = UINT32_MAX;
    auto self = std::static_pointer_cast<scatter_gather>(shared_from_this());
    auto child = std::make_shared<scatter_gather>(
        std::move(scope),
        [self](dispatcher_state& b, const std::shared_ptr<operation_result>& r) { self->purged(b, *r); });
    child->begin(dispatcher);
  }

  void purged(dispatcher_state& dispatcher, const operation_result& outcome) {
    --under_way_;
    if (!done_) return;
    if (const auto* why = outcome.failed()) return fail(dispatcher, *why);
    purge_more(dispatcher);
  }

  void fail(dispatcher_state& dispatcher, const error& why) {
    // A queue that went meanwhile is deleted.
    std::exchange(done_, nullptr)(dispatcher, failed_result(why));
  }

  void succeed(dispatcher_state& dispatcher) {
    auto out = std::make_shared<operation_result>();
    const bool more = more_ && scope_.limit <= limits::list_items_max;
    if (scope_.tenants) {
      queue::tenants_answer answer{{}, more};
      for (auto& i : done_items_) answer.items.push_back(std::move(i.tenant));
      out->what = std::move(answer);
    } else {
      queue::queues_answer answer{{}, more, now_};
      for (auto& i : done_items_) answer.items.push_back(std::move(i.queue));
      out->what = std::move(answer);
    }
    std::exchange(done_, nullptr)(dispatcher, std::move(out));
  }

  gather_scope scope_;
  done_fn done_; ///< null once it was called
  std::vector<shard_id> shards_;
  name_map page_;
  std::vector<listed_name> done_items_;
  std::optional<std::string> bound_;
  std::size_t open_ = 0, page_limit_ = 0, next_purge_ = 0, under_way_ = 0;
  std::uint64_t deleted_ = 0;
  instant now_;
  bool more_ = false, looking_for_marker_ = false, wide_ = false;
};

/// Adds up what the shards of an account say that they hold.
class account_sum final : public dispatcher_job {
 public:
  explicit account_sum(call_ptr owner)
      : owner_(std::move(owner)) {}

  void begin(dispatcher_state& dispatcher) { ask(dispatcher, placement::shards_of(tenant(), dispatcher.routing())); }

  void answered(dispatcher_state& dispatcher, shard_id, result<queue::answer> outcome) override {
    if (!owner_) return;
    if (!outcome.ok()) return dispatcher.finish(std::exchange(owner_, nullptr), failed_result(outcome.error()));
    if (const auto* const part = std::get_if<queue::tenants_answer>(&outcome.value())) {
      if (part->wide && !std::exchange(wide_, true))
        ask(dispatcher, placement::other_shards(tenant(), dispatcher.routing()));
      for (const auto& t : part->items) {
        sum_.queues += t.queues;
        sum_.messages += t.messages;
        sum_.bytes += t.bytes;
        sum_.subscriptions += t.subscriptions;
        sum_.schedules += t.schedules;
      }
    }
    if (--open_ > 0) return;
    auto out = std::make_shared<operation_result>();
    out->what = queue::tenants_answer{{std::move(sum_)}, false};
    dispatcher.finish(std::exchange(owner_, nullptr), std::move(out));
  }

 private:
  [[nodiscard]] const tenant_id& tenant() const { return owner_->made.what->queue.tenant; }

  void ask(dispatcher_state& dispatcher, const std::vector<shard_id>& shards) {
    open_ += shards.size();
    for (const auto shard : shards) dispatcher.ask(shard, queue::tenant_total{tenant()}, shared_from_this());
  }

  call_ptr owner_; ///< null once it is answered
  queue::tenant_summary sum_;
  std::size_t open_ = 0;
  bool wide_ = false;
};

gather_scope scope_of(const operation& what) {
  gather_scope out;
  const auto queues = [&](const queue::list_queues& q) {
    out.tenant = q.tenant;
    out.after = q.after;
    out.prefix = q.prefix;
    out.limit = q.limit;
    out.include_empty = q.include_empty;
    out.skips_delivery_queues = q.skips_delivery_queues;
  };
  const auto tenants = [&](const queue::list_tenants& t) {
    out.tenants = true;
    out.after = t.after;
    out.prefix = t.prefix;
    out.limit = t.limit;
  };
  if (const auto* q = std::get_if<queue::list_queues>(&what.what)) queues(*q);
  else if (const auto* d = std::get_if<delete_queues>(&what.what)) queues(d->which), out.deletes = true;
  else if (const auto* t = std::get_if<queue::list_tenants>(&what.what)) tenants(*t);
  else tenants(std::get<delete_tenants>(what.what).which), out.deletes = true;
  return out;
}

} // namespace

void start_read_limits(dispatcher_state& dispatcher, call_ptr what) {
  std::make_shared<account_sum>(std::move(what))->begin(dispatcher);
}

void start_scatter_gather(dispatcher_state& dispatcher, call_ptr what) {
  auto scope = scope_of(*what->made.what);
  scope.after_is_marker = what->made.options.after_is_marker;
  std::make_shared<scatter_gather>(std::move(scope), [what](dispatcher_state& b,
                                                            std::shared_ptr<operation_result> outcome) {
    b.finish(what, std::move(outcome));
  })->begin(dispatcher);
}

} // namespace burrow
