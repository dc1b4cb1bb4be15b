#include "test/support/queue/endings_model.hpp"

namespace burrow::test {
namespace {

queue::job_status model_status(const queue::message& job, queue::job_state state, instant ended) {
  return {.state = state,
          .id = job.id,
          .attempts = job.claims,
          .created = job.created,
          .ended = ended,
          .progress = job.notes.progress,
          .last_error = job.last_error};
}

queue::job_state model_live_state(const queue::message& job) {
  if (job.hidden_until == no_instant) return queue::job_state::visible;
  return job.claimed ? queue::job_state::claimed : queue::job_state::delayed;
}

} // namespace

instant endings_model::kept_since(instant now) const {
  return keep_.count() == 0 ? no_instant : std::max(horizon_, now - keep_);
}

void endings_model::configure(const queue::queue_rules& rules, instant now) {
  if (keep_.count() == 0) endings_.clear();
  horizon_ = keep_.count() == 0 ? now : kept_since(now);
  keep_ = std::chrono::seconds(rules.keep_finished_s.value_or(0));
}

queue::job_status& endings_model::end(const queue::message& job, queue::job_state state, instant now) {
  past_ids_.insert(job.shown_id());
  return endings_[job.shown_id()] = model_status(job, state, now);
}

void endings_model::correct(const queue::message& job, queue::job_state state) {
  const auto stored = endings_.find(job.shown_id());
  if (stored == endings_.end() || stored->second.id != job.id) return;
  stored->second = model_status(job, state, stored->second.ended);
}

std::string endings_model::name_after_redrive(const queue::message& letter, instant now) const {
  std::string original = letter.name.empty() && letter.dead_letter ? letter.dead_letter->id : letter.name;
  const auto ending = look_up({{original}}, {}, now).items.front();
  if (!ending || ending->state != queue::job_state::dead || original == letter.id.text26()) return letter.name;
  if (ending->id == letter.id) return original;
  return letter.created > ending->ended ? letter.name : "";
}

queue::jobs_answer endings_model::look_up(const queue::get_jobs& request, const std::vector<queue::message>& live,
                                          instant now) const {
  queue::jobs_answer found{{}, now, kept_since(now)};
  for (const auto& id : request.ids) {
    auto& status = found.items.emplace_back();
    const auto ending = endings_.find(id);
    if (const auto job = std::ranges::find(live, id, &queue::message::shown_id); job != live.end())
      status = model_status(*job, model_live_state(*job), no_instant);
    else if (keep_.count() > 0 && ending != endings_.end() && ending->second.ended >= found.kept_since)
      status = ending->second;
    if (status && !request.with_results) status->result.clear();
  }
  return found;
}

} // namespace burrow::test
