// `burrow queue run, result, job`: a job's state, progress and result, from ~jobs.
#include "actors/gateway/api/references.hpp"
#include "actors/text/json_scan.hpp"
#include "node/admin/messages/job_view.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/idempotency_key.hpp"
#include "node/cli/commands/queue/endings.hpp"
#include "node/cli/commands/queue/messages.hpp"
#include "node/cli/commands/queue/parts.hpp"
#include "node/cli/commands/queue/search.hpp"
#include "node/cli/output/job_output.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <thread>
#include <utility>

namespace burrow {
namespace {

using job_clock = cli_client::clock;

struct job_snapshot {
  cli_json view{};
  std::string document{}; ///< as the node wrote it, so that numbers keep their digits
  bool keeps_ending = false;

  [[nodiscard]] bool has_ended() const { return !view.at("ended").is_null(); }
};

bool reports_kept_endings(const http_reply& reply) { return !reply.field("burrow-keep-finished").empty(); }

/// Returns a 200, or the 404 for an unknown id.
http_reply request_job(cli_client& client, const named_queue& target, const std::string& id,
                       std::chrono::seconds wait = {}) {
  if (id.empty()) throw cli_failure(exit_usage, "ID is empty");
  const auto path = with_query(target.path() + "/~jobs/" + url_segment(id),
                               {{"wait", wait.count() > 0 ? std::to_string(wait.count()) : ""}});
  auto reply = client.send("GET", path, {.expected = {404}, .wait_s = static_cast<double>(wait.count())});
  if (problem_type_of(reply) == "/problems/not-found") throw failure_of(reply);
  return reply;
}

job_snapshot job_in_response(const http_reply& reply) {
  if (reply.status == 404) throw failure_of(reply);
  auto view = parse_job_view(reply.body);
  if (!view.contains("ended")) throw foreign_response(reply);
  return {std::move(view), json_compact(reply.body), reports_kept_endings(reply)};
}

std::string last_error_clause(const cli_json& job) {
  const auto cause = job_error_text(job);
  return cause.empty() ? "" : "; last error: " + cause;
}

/// Set before the handler is installed.
std::string& interrupted_wait_text() {
  static std::string text;
  return text;
}

extern "C" void stop_waiting_for_job(int /*signal*/) {
  const auto& text = interrupted_wait_text();
  static_cast<void>(!::write(STDERR_FILENO, text.data(), text.size()));
  ::_exit(exit_interrupted);
}

/// One invocation of `run` or `result`.
class job_waiter {
 public:
  explicit job_waiter(const cli_context& context)
      : context_(context)
      , deadline_(deadline_of(context))
      , client_(context) {}

  /// Returns the job's id. Sends nothing unless its result could be read.
  std::string send(const put_request& request) {
    // Far less than the default dedupe_window, after which a retry would store the job again.
    const auto retry_until = std::min(deadline_, job_clock::now() + std::chrono::minutes(1));
    check_access(retry_until);
    std::string id;
    client_.retry(retry_policy::keyed_insert, retry_until);
    try {
      id = text_of(request.send(client_), "id");
    } catch (const cli_failure& failure) {
      if (!client_.has_retried() && failure.http_status / 100 == 4) throw;
      throw failure.followed_by("the job may have been stored; to avoid a second one, retry with --idempotency-key " +
                                advice_argument(context_.option("idempotency-key")));
    }
    if (id.empty()) throw cli_failure(exit_refused, "the job was already stored, and its id is no longer known");
    if (!context_.quiet) fmt::print(stderr, "sent job {}\n", id);
    return id;
  }

  /// Prints the result, and returns the exit code.
  int wait_for(const std::string& id) {
    const auto advice =
        fmt::format("to wait again, run: burrow queue result {} {}{}", advice_argument(context_.target.shown()),
                    id.starts_with('-') ? "-- " : "", advice_argument(one_line(id, 255)));
    interrupted_wait_text() = fmt::format("\nthe job continues; {}\n", advice);
    std::signal(SIGINT, stop_waiting_for_job);
    std::signal(SIGTERM, stop_waiting_for_job);
    job_snapshot job;
    try {
      job = poll(id);
    } catch (const cli_failure& failure) {
      if (failure.code == exit_not_found || failure.code == exit_usage) throw;
      throw failure.followed_by(advice);
    }
    if (context_.output != output_format::table) fmt::print("{}\n", job.document);
    if (!job.has_ended())
      throw cli_failure(exit_job_unfinished, "the job is still {}{}; {}", job_state_text(job.view),
                        last_error_clause(job.view), advice);
    return report_ending(job.view);
  }

 private:
  static job_clock::time_point deadline_of(const cli_context& context) {
    constexpr std::uint64_t year_s = 31'536'000;
    if (!context.has("max-wait")) return job_clock::time_point::max();
    return job_clock::now() + std::chrono::seconds(context.seconds("max-wait", 0, 0, year_s));
  }

  /// The lookup of any id shows the right and the setting. A worker's key could not read ~settings.
  void check_access(job_clock::time_point retry_until) {
    client_.retry(retry_policy::job_lookup, retry_until);
    try {
      if (!reports_kept_endings(request_job(client_, context_.target, "any"))) throw endings_not_kept(context_.target);
    } catch (const cli_failure& failure) {
      throw failure.followed_by(failure.http_status == 403
                                    ? "nothing was sent; this command needs a key with the role worker or owner"
                                    : "nothing was sent");
    }
  }

  /// Returns the job at its ending, or at the deadline.
  job_snapshot poll(const std::string& id) {
    // Only an ending completes a long poll, so progress needs short ones. So does a deadline, because a retry repeats
    // the whole wait.
    const std::chrono::seconds wait_max(context_.quiet && !context_.has("max-wait") ? 20 : 1);
    constexpr std::chrono::milliseconds interval_min{200}; // a node that is stopping responds at once
    client_.retry(retry_policy::job_lookup, deadline_);
    for (bool is_first = true;; is_first = false) {
      const auto started = job_clock::now();
      const auto left = std::chrono::ceil<std::chrono::seconds>(deadline_ - started);
      const auto wait = is_first ? std::chrono::seconds{} : std::clamp(left, {}, wait_max);
      auto job = job_in_response(request_job(client_, context_.target, id, wait));
      if (job.has_ended()) return job;
      if (!job.keeps_ending) throw endings_not_kept(context_.target);
      if (is_first) note_unlimited_wait();
      show_progress(job.view);
      if (job_clock::now() >= deadline_) return job;
      if (!is_first) std::this_thread::sleep_until(started + interval_min);
    }
  }

  void note_unlimited_wait() const {
    if (context_.has_timeout_flag && !context_.has("max-wait") && !context_.quiet)
      fmt::print(stderr, "note: --timeout applies to each response; to limit the wait for the job, pass --max-wait\n");
  }

  void show_progress(const cli_json& job) {
    auto line = job_state_text(job);
    const bool is_running = text_of(job, "state") == "claimed";
    if (is_running) line += ", attempt " + number_of(job, "attempts");
    if (job.contains("progress_json")) line += ": " + text_of(job, "progress_json");
    if (!is_running) line += last_error_clause(job);
    if (std::exchange(last_line_, line) != line && !context_.quiet) fmt::print(stderr, "{}\n", line);
  }

  [[nodiscard]] int report_ending(const cli_json& job) const {
    if (text_of(job, "state") != "done")
      throw cli_failure(exit_job_failed, "job {} ended as {}{}", text_of(job, "id"), job_state_text(job),
                        last_error_clause(job));
    if (const auto omission = omitted_result_text(job); !omission.empty()) {
      fmt::print(stderr, "warning: the job is done, but its result was {}\n", omission);
      return exit_warnings;
    }
    if (context_.output != output_format::table) return exit_done;
    if (job.contains("result_json"))
      fmt::print("{}\n", text_of(job, "result_json"));
    else if (!context_.quiet)
      fmt::print(stderr, "done, without a result\n");
    return exit_done;
  }

  const cli_context& context_;
  job_clock::time_point deadline_;
  cli_client client_;
  std::string last_line_;
};

int send_job_and_wait(cli_context context) {
  if (context.option("idempotency-key").empty()) context.options.emplace_back("idempotency-key", new_idempotency_key());
  const put_request request(context);
  job_waiter waiter(context);
  return waiter.wait_for(waiter.send(request));
}

int wait_for_job_result(const cli_context& context) { return job_waiter(context).wait_for(context.words[1]); }

int show_one_job(const cli_context& context) {
  cli_client client(context);
  const auto reply = request_job(client, context.target, context.words[1]);
  if (const auto advice = task_id_advice("messages", context.target, context.words[1]); advice && reply.status == 404)
    throw failure_of(reply).followed_by(*advice);
  const auto job = job_in_response(reply);
  if (context.output == output_format::table)
    print_job(job.view);
  else
    fmt::print("{}\n", job.document);
  if (context.output == output_format::table && job.view.contains("parts"))
    print_part_advice(context.target, context.words[1], job.view);
  return exit_done;
}

constexpr cli_flag job_wait_flags[] = {
    {"max-wait", "DURATION", "Exit with 11 if the job has not ended after this time, such as 10m. Default: no limit."}};

std::vector<cli_flag> job_run_flags() {
  std::vector<cli_flag> flags(std::begin(job_wait_flags), std::end(job_wait_flags));
  std::ranges::copy(put_request::flags(), std::back_inserter(flags));
  return flags;
}

} // namespace

std::vector<cli_command> job_commands() {
  static const auto run_flags = job_run_flags();
  return {
      {"queue run",
       "burrow queue run ACCOUNT/QUEUE [BODY | -] [--max-wait DURATION]\n"
       "       [--file F] [--id ID] [--ttl S]\n" +
           std::string(put_request::usage_lines),
       "Send a job, show its progress, and print its result. This combines queue put and queue result. It sends "
       "nothing unless the queue has keep_finished and the key may read.",
       "  burrow queue run demo/exports --type application/json --file report.json --max-wait 10m\n", run_flags,
       arg::list(arg::queue, arg::text("BODY").optional()), send_job_and_wait},
      {"queue result", "burrow queue result ACCOUNT/QUEUE ID [--max-wait DURATION]",
       "Wait for a job to end, and print its result. The exit code is 0 if it is done, 8 if its result could not be "
       "stored, and 10 for any other ending. The wait survives the loss of a node. Ctrl-C does not cancel the job.",
       "  burrow queue result demo/exports report-17\n", job_wait_flags, arg::list(arg::queue, arg::text("ID")),
       wait_for_job_result},
      {"queue job", "burrow queue job ACCOUNT/QUEUE ID",
       "Show a job's state, progress and result. A job that has ended is found only with keep_finished.",
       "  burrow queue job demo/exports report-17\n", no_flags, arg::list(arg::queue, arg::text("ID")), show_one_job},
      part_list_verb(),
  };
}

} // namespace burrow
