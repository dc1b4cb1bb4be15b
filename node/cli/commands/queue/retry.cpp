// `burrow queue retry`: ends back-offs, the holds of groups, delays, or the claims of a dead worker.
#include "actors/gateway/api/references.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/optional_reads.hpp"
#include "node/cli/commands/queue/search.hpp"
#include "node/cli/names/names.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

/// Workers extend their claims every 30 seconds.
constexpr std::uint64_t living_worker_silence_s = 60;

/// What a retry with a selection ends.
struct retry_mode {
  std::string state;    ///< of the jobs that it selects
  cli_json members;     ///< of the request
  std::string question; ///< of the confirmation
  std::string if_none;  ///< a note for an empty selection
};

retry_mode retry_mode_of(const cli_context& context) {
  if (context.has("worker") && context.has("run-now"))
    throw cli_failure(exit_usage, "--worker cannot be combined with --run-now");
  if (context.has("worker"))
    return {"claimed",
            {{"worker", context.option("worker")}},
            "Their claims will end now, which uses an attempt. If a worker is still alive, its jobs run twice.",
            "--worker needs a whole name, or its start up to a colon with *, as in celery@web1:*; to see the names, "
            "run: burrow queue takers " +
                advice_argument(context.target.shown())};
  if (context.has("run-now"))
    return {"delayed",
            {{"run_now", true}},
            "They will run now. A Celery worker of Burrow 0.8.0 or earlier delays them again.",
            "--run-now selects only delayed jobs"};
  return {"backoff", cli_json::object(), "They will be retried now.",
          "only jobs in back-off are retried; for Celery's own retries and other delayed jobs, add --run-now"};
}

/// Says which of the selected jobs the user may not mean: those of a living worker, and those that have not failed.
void describe_retried_jobs(const selected_messages& selected) {
  struct share {
    std::uint64_t claimed = 0, heard_s = UINT64_MAX;
  };
  std::map<std::string, share> workers;
  std::uint64_t deferred = 0;
  for (const auto& page : selected.pages) {
    deferred += count_in(page, "deferred");
    for (const auto& one : page.value("workers", cli_json::array())) {
      auto& sum = workers[text_of(one, "name")];
      sum.claimed += count_in(one, "claimed");
      sum.heard_s = std::min(sum.heard_s, count_in(one, "heard_s"));
    }
  }
  for (const auto& [name, sum] : workers)
    fmt::print(stderr, "{} holds {}, and was last heard {} ago{}.\n", one_line(name, 80), human_count(sum.claimed),
               human_time(static_cast<double>(sum.heard_s)),
               sum.heard_s < living_worker_silence_s ? ", so it may still run them" : "");
  if (deferred > 0)
    fmt::print(stderr,
               "warning: the selection has {} scheduled for later without having failed; --error-group "
               "selects only failed ones\n",
               human_count(deferred, "job"));
}

cli_json send_retry(const cli_context& context, cli_client& client, const cli_json& page, const retry_mode& mode,
                    bool dry_run) {
  auto body = chosen_messages_body(context, page, dry_run);
  body.update(mode.members);
  return json_of(client.send("POST", "/admin/v1/messages/retry", {.json = std::move(body)}), "retried");
}

selected_messages select_retried_jobs(const cli_context& context, cli_client& client, const retry_mode& mode) {
  auto selected = select_messages(context, client, 0, mode.state);
  std::uint64_t parents = 0;
  for (const auto& page : selected.pages) parents += count_in(page, "waiting_parents");
  selected.count -= parents; // the node skips them
  if (parents > 0 && !context.quiet)
    fmt::print(stderr, "note: a retry skips the {} waiting for parts\n", human_count(parents, "job"));
  if (selected.count == 0 && !context.quiet) fmt::print(stderr, "note: {}\n", mode.if_none);
  if (!context.quiet) describe_retried_jobs(selected);
  return selected;
}

/// Before the confirmation, a dry run finds the last attempts, and fails if the upgrade is not finalized.
void preview_retry(const cli_context& context, cli_client& client, const selected_messages& selected,
                   const retry_mode& mode) {
  std::uint64_t last_attempts = 0;
  for (const auto& page : selected.pages) {
    last_attempts += count_in(send_retry(context, client, page, mode, true), "last_attempts");
    if (!context.has("worker")) break;
  }
  if (last_attempts > 0 && !context.quiet)
    fmt::print(stderr, "warning: no attempt is left for {}, which will go to the dead-letter queue\n",
               human_count(last_attempts, "job"));
}

int retry_selected(const cli_context& context) {
  const auto mode = retry_mode_of(context);
  cli_client client(context);
  const auto selected = select_retried_jobs(context, client, mode);
  if (!mode.members.empty()) preview_retry(context, client, selected, mode);
  if (context.has("dry-run")) {
    if (!print_json_list(context, selected.with_unreadable({{"messages", selected.count}})))
      fmt::print("{} would be retried\n", human_count(selected.count));
    return selected.exit_code();
  }
  if (selected.count > 0) confirm(context, mode.question);
  std::uint64_t retried = 0, dead = 0, refused = 0, skipped = 0;
  try {
    for (const auto& page : selected.pages) {
      const auto counts = send_retry(context, client, page, mode, false);
      retried += count_in(counts, "retried") - count_in(counts, "last_attempts");
      dead += count_in(counts, "last_attempts");
      refused += count_in(counts, "refused");
      const auto not_retried = count_in(counts, "skipped");
      skipped += not_retried - std::min(not_retried, count_in(page, "waiting_parents"));
    }
  } catch (const cli_failure& failure) {
    throw failure.followed_by(
        fmt::format("at least {} retried; repeat the command for the rest", human_count(retried)));
  }
  cli_json report{{"retried", retried}, {"refused", refused}, {"skipped", skipped}};
  if (context.has("worker")) report["dead"] = dead;
  if (!print_json_list(context, selected.with_unreadable(std::move(report))))
    fmt::print("{} retried{}\n", human_count(retried), dead > 0 ? ", " + human_count(dead, "dead letter") : "");
  if (skipped > 0) fmt::print(stderr, "warning: skipped {} (gone, changed, or due)\n", human_count(skipped, "job"));
  if (refused == 0) return selected.exit_code();
  throw cli_failure(exit_refused, "could not retry {}, because the queue has require_receipt{}",
                    human_count(refused, "job"),
                    mode.members.empty() ? "; without a selection, this command retries all jobs in back-off" : "");
}

int retry_one_group(const cli_context& context) {
  const auto group = context.option("group");
  const auto target = with_query(context.target.path() + "/~retry-group", {{"group", group}});
  cli_client client(context);
  client.retry(retry_policy::refusals); // the queue refuses while too many groups wait for their retry
  const auto reply = client.send("POST", target);
  const bool was_held = json_of(reply, "was_held").at("was_held");
  optional_reads reads(client);
  if (!was_held) note_unknown_queue(context, reads);
  const cli_json report{{"queue", context.words[0]}, {"group", group}, {"was_held", was_held}};
  if (print_json_list(context, report) || context.quiet) return exit_done;
  fmt::print("the group {} {}; retrying any of its jobs that wait after a failure or release\n", one_line(group, 255),
             was_held ? "is no longer held" : "was not held");
  return exit_done;
}

int retry_waiting_jobs(const cli_context& context) {
  if (has_search(context, "group") || context.has("run-now")) return retry_selected(context);
  if (context.has("dry-run") && context.has("group"))
    throw cli_failure(exit_usage, "--group alone ends the group's hold, and has no dry run; to see its delayed jobs, "
                                  "run queue messages with --group and --state delayed");
  if (context.has("dry-run")) throw cli_failure(exit_usage, "--dry-run requires a flag that selects, such as --kind");
  if (context.has("group")) return retry_one_group(context);
  const auto path = context.target.path();
  cli_client client(context);
  const auto stats = read_stats(client, context.target);
  client.send("POST", path + "/~retry");
  const auto parents = count_in(stats.value("parts", cli_json::object()), "waiting");
  const auto delayed = std::max(count_in(stats, "delayed"), parents) - parents;
  const auto held = count_in(stats.value("held_groups", cli_json::object()), "count");
  cli_json report{{"queue", context.words[0]}, {"delayed", delayed}};
  if (held > 0) report["held_groups"] = held;
  if (print_json_list(context, report) || context.quiet) return exit_done;
  if (held > 0) fmt::print("ending the hold of {}\n", human_count(held, "group"));
  if (delayed == 0) {
    fmt::print("no job of {} waits for a retry\n", one_line(context.words[0], 511));
    return exit_done;
  }
  fmt::print("retrying the jobs in back-off, among {}\n", human_count(delayed, "delayed message"));
  fmt::print(stderr, "note: Celery's own retries and other delayed jobs stay as they are, unless you add --run-now\n");
  return exit_done;
}

constexpr cli_flag queue_retry_flags[] = {
    {"group", "NAME",
     "End only this group's hold, and its jobs' delays after a failure or release. With another flag, it only selects "
     "jobs. Default: none."},
    search_text_flag,
    error_group_flag,
    search_kind_flag,
    search_meta_flag,
    search_where_flag,
    retry_worker_flag,
    {"run-now", "",
     "Run delayed jobs now instead, also Celery's retries and tasks with an ETA. Without another flag, all of them."},
    {"dry-run", "", "With a selection other than --group alone, count the jobs without retrying them."},
};

} // namespace

std::vector<cli_command> retry_commands() {
  return {{"queue retry",
           "burrow queue retry ACCOUNT/QUEUE [--group NAME] [--text TEXT] [--error-group GROUP]\n"
           "       [--kind KIND] [--meta NAME=VALUE]... [--where PATH=VALUE]...\n"
           "       [--worker NAME | --run-now] [--dry-run] [--yes]",
           "Make the jobs that wait in back-off visible now, and end the holds of groups. Running, rescheduled and "
           "other delayed jobs stay as they are, except with --worker or --run-now. With a selection other than "
           "--group alone, it shows the matches, asks for confirmation, and ends no hold.",
           "  burrow queue retry demo/jobs\n  burrow queue retry demo/jobs --group acme\n"
           "  burrow queue retry demo/jobs --worker 'web1:*' --dry-run\n",
           queue_retry_flags, arg::list(arg::queue), retry_waiting_jobs}};
}

} // namespace burrow
