#include "actors/gateway/api/registration.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/api/references.hpp"
#include "actors/gateway/api/warning.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"

#include <utility>

namespace burrow {
namespace {

queue::settings_change registration_change(bool is_ordered) {
  queue::settings_change change;
  change.values.labels[registered_label] = "true";
  change.named = bit_of(queue::setting::groups); // otherwise the queue's name would decide
  if (is_ordered) change.values.rules.groups = queue::group_mode::fifo;
  return change;
}

struct queue_registration {
  queue_ref target;
  registration others;
  http_response response;

  [[nodiscard]] step read() const {
    return {make_operation(target, queue::queue_stats{}),
            [*this](const operation_result& outcome) { return decide(outcome); }};
  }

  [[nodiscard]] step decide(const operation_result& outcome) const {
    const auto* const stats = std::get_if<queue::stats_answer>(&outcome.what);
    if (stats == nullptr) return warn("could not be read");
    const queue::queue_summary& found = stats->summary;
    if (found.has_settings) return register_queues(others, response);
    const bool is_used = found.visible + found.delayed + found.claimed + outcome.waiters > 0 || outcome.is_polled;
    if (!is_used && others.scope == registration_scope::used) return warn("does not exist");
    queue::configure command;
    command.action = queue::configure_action::merge;
    command.to = registration_change(!is_used && target.queue.ends_with(".fifo")); // one in use keeps its behaviour
    command.guard.if_none_match = true;
    command.fallback = others.defaults;
    return {make_operation(target, std::move(command)),
            [*this](const operation_result& stored) { return finish(stored); }};
  }

  [[nodiscard]] step finish(const operation_result& outcome) const {
    const auto* const reply = std::get_if<queue::settings_reply>(&outcome.what);
    if (reply != nullptr && (reply->problem == errc::ok || reply->problem == errc::already_exists))
      return register_queues(others, response);
    return warn("could not be created");
  }

  [[nodiscard]] step warn(const char* state) const {
    auto warned = response;
    add_warning(warned, warning_code::target_missing,
                "The queue " + target.queue + ' ' + state + ". It gets no messages while it is missing, so create it.");
    return register_queues(others, std::move(warned));
  }
};

} // namespace

step register_queues(registration wanted, http_response response) {
  std::erase_if(wanted.names, [](const std::string& name) {
    return !name_problem(name).empty() || queue::is_reserved_for_topic(name);
  });
  if (wanted.names.empty()) return response;
  queue_ref target{wanted.tenant, wanted.names.front()};
  wanted.names.erase(wanted.names.begin());
  return queue_registration{std::move(target), std::move(wanted), std::move(response)}.read();
}

bool is_only_registered(const queue::settings& stored) {
  return stored == registration_change(stored.rules.groups.has_value()).values;
}

} // namespace burrow
