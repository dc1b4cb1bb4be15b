#include "cluster/replica/reads.hpp"

#include "cluster/queue/machine.hpp"

namespace burrow {
namespace {

/// What even a read of one pair costs, in pairs.
constexpr std::size_t read_overhead_pairs = 4;

/// Whether the read may examine many records or return many bytes. Moves have limits of their own.
bool is_page(const question& read) {
  const auto& query = read.what.what;
  if (std::holds_alternative<queue::list_leaving>(query)) return false;
  return read.want_bodies || std::holds_alternative<queue::list_messages>(query) ||
         std::holds_alternative<queue::list_endings>(query) || std::holds_alternative<queue::list_queues>(query) ||
         std::holds_alternative<queue::list_parts>(query);
}

} // namespace

read_queue::read_queue(replica_context& with, const response_bodies& bodies)
    : in_(with)
    , bodies_(bodies)
    , short_reads_({limits::read_turn_pairs_max, limits::questions_loading_max, limits::tenant_questions_loading_max})
    , pages_({limits::read_turn_pairs_max, limits::questions_loading_max, limits::tenant_pages_loading_max}) {}

bool read_queue::has_room_for(const queue::query& query) const {
  constexpr std::size_t tenant_max = limits::questions_waiting_max / 2;
  if (size_ < tenant_max) return true;
  const auto own = sizes_.find(tenant_of(query));
  return size_ < limits::questions_waiting_max && (own == sizes_.end() || own->second < tenant_max);
}

void read_queue::add(question what) {
  ++size_;
  ++sizes_[tenant_of(what.what)];
  new_.push_back({std::move(what), ++arrivals_});
}

void read_queue::uncount(const queue::query& query) {
  --size_;
  const auto own = sizes_.find(tenant_of(query));
  if (--own->second == 0) sizes_.erase(own);
}

void read_queue::ask_core() {
  if (new_.empty()) return;
  const auto id = in_.core.read();
  BURROW_ASSERT(id.ok()); // it leads, and reads are bounded as they come
  at_core_[*id].swap(new_);
}

std::vector<answer_effect> read_queue::indexed(const raft::read_result& found) {
  auto known = at_core_.extract(found.id);
  if (known.empty()) return {};
  if (found.index) {
    read_list& waiting = indexed_[*found.index];
    waiting.splice(waiting.end(), known.mapped());
    return {};
  }
  std::vector<answer_effect> refusals;
  for (const auto& read : known.mapped()) {
    refusals.push_back({read.what.from, found.index.error(), {}});
    uncount(read.what.what);
  }
  return refusals;
}

void read_queue::begin_turn() {
  short_reads_.begin_turn(in_.now.steady);
  pages_.begin_turn(in_.now.steady);
}

std::optional<duration> read_queue::wake() const {
  const auto of_short_reads = short_reads_.wake(in_.now.steady), of_pages = pages_.wake(in_.now.steady);
  if (of_short_reads && of_pages) return std::min(of_short_reads, of_pages);
  return of_short_reads ? of_short_reads : of_pages;
}

void read_queue::line_up_applied() {
  while (!indexed_.empty() && indexed_.begin()->first <= in_.applied.index) {
    read_list& reads = indexed_.begin()->second;
    while (!reads.empty()) (is_page(reads.front().what) ? pages_ : short_reads_).add_first_of(reads);
    indexed_.erase(indexed_.begin());
  }
}

result<std::optional<read_queue::answered>> read_queue::next_answer() {
  line_up_applied();
  for (read_turns* const turns : {&short_reads_, &pages_}) {
    const auto is_held_back = [&](const tenant_id& tenant) { return turns == &pages_ && bodies_.has_backlog(tenant); };
    while (waiting_read* const read = turns->next(is_held_back)) {
      auto done = evaluate(*turns, *read);
      if (!done || *done) return done;
    }
  }
  return std::optional<answered>{};
}

result<std::optional<read_queue::answered>> read_queue::evaluate(read_turns& turns, waiting_read& read) {
  queue::query& query = read.what.what;
  auto* const search = std::get_if<queue::list_messages>(&query.what);
  if (search != nullptr) search->written = writes_.since_last_search(*search);
  auto view = in_.view(read.loads);
  auto out = queue::ask({in_.options.shard, {}, in_.shard_now(), in_.steps.offsets().date}, query, view);
  if (view.failure()) return *view.failure();
  turns.spend(read_overhead_pairs + view.pairs_read());
  if (!out.missing.empty()) {
    if (!turns.wait_for_load()) return std::optional<answered>{};
    if (!view.wants())
      for (const auto& missing : out.missing) view.want(missing);
    in_.loads.start(read.loads, view.take_wanted());
    return std::optional<answered>{};
  }
  if (read.what.want_bodies) turns.spend(body_bytes_of(out.result) / limits::kib); // as a view counts long values
  auto* const page = std::get_if<queue::messages_answer>(&out.result);
  if (search != nullptr && page != nullptr && page->searched) {
    page->searched->index = in_.applied.index;
    writes_.follow(*page->searched, search->match_hidden, in_.now.steady);
  }
  in_.release(read.loads);
  uncount(query);
  return std::optional(answered{turns.finish(), std::move(out.result)});
}

std::vector<correlation_id> read_queue::drop_all() {
  read_list all;
  all.swap(new_);
  for (auto& [id, reads] : std::exchange(at_core_, {})) all.splice(all.end(), reads);
  for (auto& [index, reads] : std::exchange(indexed_, {})) all.splice(all.end(), reads);
  short_reads_.move_all_to(all);
  pages_.move_all_to(all);
  all.sort([](const waiting_read& a, const waiting_read& b) { return a.arrival < b.arrival; });
  std::vector<correlation_id> out;
  for (auto& read : all) {
    in_.release(read.loads);
    out.push_back(read.what.from);
  }
  writes_ = {};
  sizes_.clear();
  size_ = 0;
  return out;
}

} // namespace burrow
