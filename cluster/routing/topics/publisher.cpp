#include "cluster/routing/topics/publisher.hpp"

#include "cluster/routing/job.hpp"
#include "cluster/routing/jobs/jobs.hpp"

#include <algorithm>
#include <utility>

namespace burrow::publishing {
namespace {

constexpr unsigned publish_attempts_max = 16;
/// After an accepted loss, a shard can give the same revision to other subscriptions.
constexpr duration topic_trusted_for{30'000};

// About 10 ms for a request, and more for one whose bodies take longer to parse.
constexpr std::uint64_t budget_base = 10'000'000, budget_per_body_byte = 8, budget_max = 30'000'000;
constexpr std::uint64_t compile_units_per_byte = 8;
// The filters of one tenant get a quarter of this thread's time, after a short burst.
constexpr std::int64_t ns_per_unit = 4, ns_per_ms = 1'000'000;
constexpr duration filter_burst{8}, pace_kept_for{1000};
constexpr std::size_t paced_requests_max = 256;

/// A URL of SNS must first confirm that it wants messages.
bool receives_publishes(const queue::subscription_view& view) {
  const auto& options = view.record.options;
  return options.format != queue::delivery_format::sns || options.url.empty() || view.record.confirmed;
}

work_budget filter_budget_of(const operation& op) {
  std::uint64_t units = budget_base;
  for (const auto& body : op.bodies) units += budget_per_body_byte * body.size();
  return work_budget{std::min(units, budget_max)};
}

operation_ptr copy_for_attempt(const operation& op) {
  auto copy = std::make_shared<operation>();
  copy->queue = op.queue;
  copy->what = op.what;
  copy->bodies = op.bodies;
  copy->want_bodies = op.want_bodies;
  copy->client = op.client;
  return copy;
}

/// Sets the audience and the recipients of `command`, which is a copy of the insert in `op`.
result<void> choose_recipients(const operation& op, const known_topic& topic, queue::insert& command,
                               work_budget& budget) {
  auto& listed = command.audience.emplace(topic.audience).subscriptions;
  if (op.only_subscription) listed = {*op.only_subscription};
  const auto everyone = ~queue::recipient_set{} >> (queue::subscriptions_per_topic_max - listed.size());
  for (std::size_t i = 0; i < command.items.size(); ++i) {
    queue::insert_item& item = command.items[i];
    if (item.refused != errc::ok) continue;
    const selection chosen =
        topic.filters && !op.only_subscription ? topic.filters->select(op, i, budget) : selection{everyone};
    if (chosen.exceeded_at)
      return error{errc::invalid_parameter,
                   "The filters of the topic need too much work for this request; the limit was reached at "
                   "subscription " +
                       listed.at(*chosen.exceeded_at).text26() +
                       ". Send fewer or smaller messages, or simplify the filters."};
    item.recipients = chosen.recipients;
  }
  return {};
}

} // namespace

bool needs_recipients(const operation_result& outcome) {
  const auto* const reply = std::get_if<queue::insert_reply>(&outcome.what);
  return reply != nullptr && reply->problem == errc::topic_changed;
}

publisher::publisher(const publisher_options& options)
    : compile_(options.compile)
    , cache_(options.cache_bytes_max) {}

std::vector<effect> publisher::take_effects() { return std::exchange(effects_, {}); }

void publisher::start(request_number request, operation_ptr op, instant now) {
  now_ = now;
  const bool is_new = requests_.emplace(request, publish_request{std::move(op), last_step_}).second;
  BURROW_ASSERT(is_new);
  look_up_topic(request);
}

void publisher::completed(step_number step, result_ptr outcome, instant now) {
  now_ = now;
  if (const auto sent = attempts_.extract(step)) {
    if (!requests_.contains(sent.mapped())) return;
    if (needs_recipients(*outcome))
      retry(sent.mapped());
    else
      part_completed(sent.mapped(), std::move(outcome));
  } else if (const auto read = reads_.extract(step)) {
    topic_read(read.mapped(), step, *outcome);
  }
  resume_held();
}

void publisher::withdraw(request_number request) {
  if (const auto withdrawn = requests_.extract(request)) leave_line(withdrawn.mapped().op->queue, request);
  resume_held();
}

void publisher::finish(request_number number, result_ptr outcome) {
  const auto finished = requests_.extract(number);
  const publish_request& request = finished.mapped();
  if (request.batch) outcome = request.batch->result_after(std::move(outcome));
  leave_line(request.op->queue, number);
  effects_.emplace_back(finish_publish{number, std::move(outcome)});
}

// ---- reading a topic ------------------------------------------------------------------------------------------------

void publisher::look_up_topic(request_number number) {
  publish_request& request = requests_.at(number);
  request.topic = cache_.use(request.op->queue);
  request.is_fresh = false;
  if (request.topic && now_ < request.topic->read_at + topic_trusted_for) return attempt_in_turn(number);
  read_topic(number);
}

void publisher::read_topic(request_number number) {
  const queue_ref& name = requests_.at(number).op->queue;
  auto& readers = readers_[name];
  readers.push_back(number);
  if (readers.size() > 1) return;
  auto read = std::make_shared<operation>();
  read->queue = name;
  read->what = queue::list_subscriptions{};
  reads_.emplace(++last_step_, name);
  effects_.emplace_back(send_step{last_step_, std::move(read)});
}

void publisher::topic_read(const queue_ref& name, step_number step, const operation_result& outcome) {
  const auto readers = readers_.extract(name);
  const auto* const listed = std::get_if<queue::subscriptions_answer>(&outcome.what);
  const auto topic = listed != nullptr ? learn_topic(name, step, *listed) : partitioning::read_error(outcome);
  for (const request_number number : readers.mapped()) {
    const auto found = requests_.find(number);
    if (found == requests_.end()) continue;
    if (!topic) {
      finish(number, partitioning::failure(topic.error()));
      continue;
    }
    found->second.topic = *topic;
    found->second.is_fresh = true;
    attempt_in_turn(number);
  }
}

result<topic_ptr> publisher::learn_topic(const queue_ref& name, step_number step,
                                         const queue::subscriptions_answer& listed) {
  cache_.forget(name);
  if (listed.topic_revision == 0) return topic_ptr{};
  auto topic = std::make_shared<known_topic>();
  topic->audience.revision = listed.topic_revision;
  topic->read_at = now_;
  topic->read_step = step;
  std::vector<queue::subscription_view> receivers;
  std::size_t filter_bytes = 0;
  for (const auto& view : listed.items) {
    if (!receives_publishes(view)) continue;
    receivers.push_back(view);
    topic->audience.subscriptions.push_back(message_id::parse26(view.record.id).value_or(message_id{}));
    filter_bytes += view.record.options.topic.filter.size();
  }
  if (filter_bytes > 0) {
    BURROW_ASSERT(compile_ != nullptr);
    charge(name.tenant, compile_units_per_byte * filter_bytes);
    auto compiled = compile_(receivers);
    if (!compiled) return compiled.error();
    topic->filters = std::move(compiled).value();
  }
  cache_.keep(name, topic);
  return topic_ptr{std::move(topic)};
}

// ---- attempts -------------------------------------------------------------------------------------------------------

void publisher::attempt_in_turn(request_number number) {
  const publish_request& request = requests_.at(number);
  const bool has_filters = request.topic && request.topic->filters;
  const auto pace = has_filters ? paces_.find(request.op->queue.tenant) : paces_.end();
  if (pace == paces_.end() || (pace->second.waiting.empty() && next_turn(pace->second) <= now_)) return attempt(number);
  auto& waiting = pace->second.waiting;
  if (waiting.size() >= paced_requests_max)
    return finish(number, partitioning::failure({errc::busy, "The filters of this account's topics need more time than "
                                                             "the node has for them. Retry the request."}));
  waiting.push_back(number);
  if (waiting.size() > 1) return;
  std::erase_if(turns_, [&](const auto& turn) { return turn.second == pace->first; });
  turns_.emplace(next_turn(pace->second), pace->first);
}

void publisher::attempt(request_number number) {
  if (join_line(number)) return;
  publish_request& request = requests_.at(number);
  operation_ptr next = copy_for_attempt(*request.op);
  if (request.topic) {
    work_budget budget = filter_budget_of(*request.op);
    auto& command = std::get<queue::insert>(next->what);
    const auto chosen = choose_recipients(*request.op, *request.topic, command, budget);
    charge(request.op->queue.tenant, budget.spent());
    // A refusal must not rest on filters that may have been replaced since.
    if (!chosen) return request.is_fresh ? finish(number, partitioning::failure(chosen.error())) : read_topic(number);
    // While a fleet subscribes, no revision lasts from a read to the insert.
    command.audience.value().read_during_request =
        request.attempts > 0 && request.topic->read_step > request.began_after;
  }
  if (!request.batch && !needs_split(std::get<queue::insert>(next->what))) {
    leave_line(request.op->queue, number);
    return send(number, std::move(next));
  }
  if (!request.batch) request.batch = std::make_unique<split_batch>();
  lines_[request.op->queue].insert(number);
  request.batch->address(std::move(next));
  send(number, request.batch->next_part());
}

void publisher::send(request_number number, operation_ptr op) {
  attempts_.emplace(++last_step_, number);
  effects_.emplace_back(send_step{last_step_, std::move(op)});
}

void publisher::part_completed(request_number number, result_ptr outcome) {
  publish_request& request = requests_.at(number);
  if (request.batch && outcome->failed() != nullptr) refuse_held_behind(number);
  if (!request.batch || !request.batch->advance(*outcome)) return finish(number, std::move(outcome));
  request.attempts = 0;
  send(number, request.batch->next_part());
}

void publisher::retry(request_number number) {
  publish_request& request = requests_.at(number);
  // Another request may have read a later state already.
  if (cache_.use(request.op->queue) == request.topic) cache_.forget(request.op->queue);
  if (++request.attempts < publish_attempts_max) return look_up_topic(number);
  finish(number, partitioning::failure(
                     {errc::busy, "The subscriptions of the topic keep changing. Nothing was published; retry."}));
}

// ---- keeping the order behind a split batch -------------------------------------------------------------------------

bool publisher::join_line(request_number number) {
  if (lines_.empty()) return false;
  publish_request& request = requests_.at(number);
  const auto line = lines_.find(request.op->queue);
  if (line == lines_.end() || *line->second.begin() >= number) return false;
  line->second.insert(number);
  request.is_held = true;
  return true;
}

void publisher::leave_line(const queue_ref& topic, request_number number) {
  const auto line = lines_.empty() ? lines_.end() : lines_.find(topic);
  if (line == lines_.end()) return;
  line->second.erase(number);
  if (line->second.empty()) {
    lines_.erase(line);
    return;
  }
  const request_number first = *line->second.begin();
  if (std::exchange(requests_.at(first).is_held, false)) released_.push_back(first);
}

/// While the shard is down, they would otherwise wait for it one after the other.
void publisher::refuse_held_behind(request_number number) {
  const auto& line = lines_.at(requests_.at(number).op->queue);
  const std::vector<request_number> later(line.upper_bound(number), line.end());
  for (const request_number one : later) {
    if (requests_.at(one).is_held)
      finish(one, partitioning::failure({errc::busy, "An earlier batch for the topic has failed. Retry the request."}));
  }
}

/// Each request can release the next, so calling it from leave_line() would recurse as deep as the line is long.
void publisher::resume_held() {
  while (!released_.empty()) {
    const request_number number = released_.front();
    released_.pop_front();
    look_up_topic(number);
  }
}

// ---- sharing the thread ---------------------------------------------------------------------------------------------

void publisher::charge(const tenant_id& tenant, std::uint64_t units) {
  if (units == 0) return;
  const auto [pace, is_new] = paces_.try_emplace(tenant);
  std::int64_t& paid_at = pace->second.paid_at_ns;
  paid_at = std::max(paid_at, now_.ms * ns_per_ms) + static_cast<std::int64_t>(units) * ns_per_unit;
  if (is_new) turns_.emplace(now_ + pace_kept_for, tenant);
}

instant publisher::next_turn(const tenant_pace& pace) {
  return {std::max<std::int64_t>(pace.paid_at_ns / ns_per_ms - filter_burst.count(), 1)};
}

void publisher::tick(instant now) {
  now_ = now;
  while (!turns_.empty() && turns_.begin()->first <= now_) {
    const tenant_id tenant = std::move(turns_.extract(turns_.begin()).mapped());
    tenant_pace& pace = paces_.at(tenant);
    while (!pace.waiting.empty() && next_turn(pace) <= now_) {
      const request_number number = pace.waiting.front();
      pace.waiting.pop_front();
      if (requests_.contains(number)) attempt(number);
    }
    if (!pace.waiting.empty())
      turns_.emplace(next_turn(pace), tenant);
    else if (pace.paid_at_ns > now_.ms * ns_per_ms)
      turns_.emplace(now_ + pace_kept_for, tenant);
    else
      paces_.erase(tenant);
  }
  resume_held();
}

} // namespace burrow::publishing
