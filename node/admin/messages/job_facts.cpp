#include "node/admin/messages/job_facts.hpp"

#include "node/admin/common/cluster_names.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/message_match.hpp"
#include "node/admin/messages/part_view.hpp"
#include "node/base/text.hpp"

namespace burrow {

void put_job_facts(nlohmann::ordered_json& into, const queue::message& job, instant now) {
  if (auto kind = kind_of(job); !kind.empty()) into["kind"] = std::move(kind);
  if (!job.notes.release_reason.empty()) into["release_reason"] = job.notes.release_reason;
  const auto failure = last_error_of(job);
  if (failure && !failure->stack.empty()) into["stack"] = failure->stack;
  if (!job.notes.progress.empty()) into["progress_json"] = job.notes.progress;
  if (failure) into["last_error"] = {{"text", failure->text}, {"at", at_text(failure->at)}};
  if (auto task_id = task_id_of(job); !task_id.empty()) into["task_id"] = std::move(task_id);
  if (const auto* const holder = current_holder(job, now)) {
    into["worker"] = holder->worker;
    if (const auto running = time_since(holder->started, now)) into["running_s"] = running->count() / 1000;
  }
  if (job.parent && job.parent->is_shown()) into["parts"] = parent_link_json(*job.parent);
  if (job.part && job.is_live_part()) into["part"] = job.part->number;
  if (job.notes.runs_now) into["run_now"] = true;
  if (!job.notes.republished) return;
  into["republished"] = true;
  if (const auto attempt = parse_number(meta_value(job, queue::retry_attempt_meta).value_or("")))
    into["failed_attempt"] = *attempt;
}

} // namespace burrow
