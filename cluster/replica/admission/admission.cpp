#include "cluster/replica/admission/admission.hpp"

#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/shares.hpp"
#include "cluster/queue/types/stored_size.hpp"
#include "cluster/replica/replica_limits.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t command_overhead_bytes = 256;

std::size_t text_bytes_of(const queue::subscribe& what) {
  std::size_t total = (what.secret ? what.secret->size() : 0) + (what.attempt ? what.attempt->error.size() : 0);
  for (const auto& attempt : what.attempts) total += attempt.error.size() + attempt.message.size();
  if (!what.options) return total;
  const auto& options = *what.options;
  for (const auto& [name, value] : options.headers) total += name.size() + value.size();
  return total + options.url.size() + options.dialect_options.size() + options.controls.sealed_headers.size() +
         (options.post_data ? options.post_data->size() : 0);
}

/// Publishes to a large topic may put only about one entry of copies ahead of other tenants.
std::size_t unwritten_limit_for(const proposal& next, std::size_t commands) {
  const auto* const batch = std::get_if<queue::insert>(&next.what.what);
  if (batch == nullptr || batch->copies <= queue::subscriptions_per_queue_max) return commands;
  return std::min<std::size_t>(commands, std::max<std::size_t>(1, limits::entry_messages_max / batch->copies));
}

} // namespace

std::size_t waiting_bytes_of(const proposal& p) {
  std::size_t total = command_overhead_bytes;
  for (const auto& b : p.bodies) total += b.size();
  // These can be so large that a full entry of them would exceed its limit.
  if (const auto* const configure = std::get_if<queue::configure>(&p.what.what)) {
    for (const auto& [name, value] : configure->to.values.properties) total += name.size() + value.size();
    for (const auto& name : configure->to.labels_erased) total += name.size();
  }
  if (const auto* const subscribe = std::get_if<queue::subscribe>(&p.what.what)) total += text_bytes_of(*subscribe);
  if (const auto* const change = std::get_if<queue::change_schedule>(&p.what.what))
    total += queue::counted_bytes(change->message) + change->timing.cron.size();
  if (const auto* const outcomes = std::get_if<queue::settle>(&p.what.what))
    for (const auto& one : outcomes->targets)
      total += one.error.size() + one.result.size() + one.stack.size() + one.reason.size();
  if (const auto* const reports = std::get_if<queue::change>(&p.what.what))
    for (const auto& one : reports->targets) total += one.progress.size();
  if (const auto* const batch = std::get_if<queue::insert>(&p.what.what))
    for (const auto& item : batch->items) total += queue::error_bytes(item.last_error) + item.deduplication_id.size();
  return total;
}

admission_options admission_options::standard() {
  return {limits::waiting_commands_max,   limits::waiting_bytes_max,
          limits::flight_commands_max,    limits::entry_commands_max,
          limits::entry_joined_bytes_max, limits::entry_messages_max - limits::entry_due_max};
}

result<void> admission::add(proposal& what, std::optional<std::size_t> unwritten_max) {
  const auto size = waiting_bytes_of(what);
  if (waiting_ >= options_.waiting_commands_max || (waiting_ > 0 && bytes_ + size > options_.waiting_bytes_max)) {
    return errc::busy;
  }
  const auto at = tenants_.try_emplace(what.what.queue.tenant).first;
  auto& l = at->second;
  // Half of the room stays for others, or a flood of one tenant would be everybody's 503.
  if (l.waiting.size() >= (options_.waiting_commands_max + 1) / 2) return errc::busy;
  if (!l.waiting.empty() && l.waiting_bytes + size > options_.waiting_bytes_max / 2) return errc::busy;
  if (l.waiting.empty()) turns_.push_back(at);
  const auto work = queue::share_of(what.what);
  l.weight = what.weight;
  l.unwritten_max = unwritten_max;
  l.waiting.push_back({std::move(what), size, work});
  ++waiting_;
  bytes_ += size;
  l.waiting_bytes += size;
  return {};
}

std::size_t admission::backlog_of(const tenant_id& tenant) const {
  const auto at = tenants_.find(tenant);
  if (at == tenants_.end()) return 0;
  const auto& l = at->second;
  return (l.waiting.size() + l.unwritten) / std::max<std::uint32_t>(1, l.weight);
}

bool admission::may_go(const line& l) const {
  const proposal& next = l.waiting.front().what;
  if (l.unwritten_max && l.unwritten >= unwritten_limit_for(next, *l.unwritten_max) * l.weight) return false;
  const auto all = options_.flight_commands_max;
  const auto left = turns_.size() > 1 ? all / (l.weight + 1) : 0; // for those who wait as well
  return l.flight < all - left;
}

std::vector<proposal> admission::take_entry() {
  std::vector<proposal> out;
  std::size_t bytes = 0, work = 0, passed_over = 0;
  while (passed_over < turns_.size() && out.size() < options_.entry_commands_max &&
         flight_ < options_.flight_commands_max) {
    const auto at = turns_.front();
    auto& l = at->second;
    if (!may_go(l)) {
      turns_.pop_front();
      turns_.push_back(at);
      ++passed_over;
      continue;
    }
    auto& next = l.waiting.front();
    // A full entry ends here rather than looking for something smaller further on: order inside a tenant stays.
    if (!out.empty() && (bytes + next.bytes > options_.entry_bytes_max || work + next.work > options_.entry_work_max)) {
      break;
    }
    bytes += next.bytes;
    work += next.work;
    bytes_ -= next.bytes;
    l.waiting_bytes -= next.bytes;
    out.push_back(std::move(next.what));
    l.waiting.pop_front();
    --waiting_;
    ++l.flight;
    ++l.unwritten;
    ++flight_;
    passed_over = 0;
    if (!l.waiting.empty() && ++l.in_a_row < l.weight) continue;
    l.in_a_row = 0;
    turns_.pop_front();
    if (!l.waiting.empty()) turns_.push_back(at);
  }
  return out;
}

void admission::written(const tenant_id& tenant) {
  const auto at = tenants_.find(tenant);
  BURROW_ASSERT(at != tenants_.end() && at->second.unwritten > 0);
  --at->second.unwritten;
}

void admission::done(const tenant_id& tenant) {
  const auto at = tenants_.find(tenant);
  BURROW_ASSERT(at != tenants_.end() && at->second.flight > 0 && flight_ > 0);
  --at->second.flight;
  --flight_;
  if (at->second.flight == 0 && at->second.waiting.empty()) tenants_.erase(at);
}

std::vector<proposal> admission::drop_all() {
  std::vector<proposal> out;
  for (const auto& at : turns_) {
    for (auto& w : at->second.waiting) out.push_back(std::move(w.what));
    at->second.waiting.clear();
    at->second.waiting_bytes = 0;
    if (at->second.flight == 0) tenants_.erase(at);
  }
  turns_.clear();
  waiting_ = bytes_ = 0;
  return out;
}

} // namespace burrow
