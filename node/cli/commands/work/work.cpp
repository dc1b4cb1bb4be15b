// `burrow work`: turns a command or a URL into a worker.
#include "node/base/files/data_directory.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/client/idempotency_key.hpp"
#include "node/cli/client/keys.hpp"
#include "node/cli/commands/work/worker_name.hpp"
#include "node/cli/commands/work/worker_process.hpp"
#include "node/cli/commands/command.hpp"

#include <limits>

namespace burrow {
namespace {

constexpr std::uint64_t work_concurrency_max = 100;

work::loop_options read_work_options(const cli_context& context) {
  const auto seconds = [&](std::string_view flag, std::uint64_t otherwise, std::uint64_t low) {
    return std::chrono::seconds(static_cast<std::int64_t>(context.seconds(flag, otherwise, low, work::seconds_max)));
  };
  work::loop_options options;
  options.concurrency = context.number("concurrency", 1, 1, work_concurrency_max);
  options.hide = seconds("hide", 30, 1);
  options.grace = seconds("grace", 25, 0);
  options.request_timeout = std::chrono::ceil<duration>(std::chrono::duration<double>(context.timeout_s));
  if (context.has("job-timeout")) options.job_timeout = seconds("job-timeout", 0, 1);
  if (context.has("max-jobs"))
    options.max_jobs = context.number("max-jobs", 0, 1, std::numeric_limits<std::int64_t>::max());
  options.exit_when_empty = context.has("exit-when-empty");
  options.queue = context.words[0];
  options.name =
      context.has("worker-name") ? work::valid_worker_name(context.option("worker-name")) : work::default_worker_name();
  options.key_prefix = new_idempotency_key();
  options.seed = random_number();
  return options;
}

int work_command(const cli_context& context) {
  const auto path = context.target.path();
  // A node would respond with 404, which a worker retries.
  if (context.words[0].find("/~") != std::string::npos)
    throw cli_failure(exit_usage, "queue names that begin with ~ are reserved");
  const std::vector<std::string> command(context.words.begin() + 1, context.words.end());
  if (command.empty() && !context.has("url"))
    throw cli_failure(exit_usage, "the command is missing; add -- COMMAND [ARGUMENT...] or --url URL");
  if (!command.empty() && context.has("url")) throw cli_failure(exit_usage, "give a command or --url, not both");
  work::worker_setup setup{read_work_options(context), path, {}, {}};
  // JSON must not be mixed with what the commands print.
  const int output = context.output == output_format::table ? STDOUT_FILENO : STDERR_FILENO;
  auto handler = command.empty()
                     ? work::make_url_handler(context.option("url"), context.words[0])
                     : work::make_command_handler(command, context.words[0], setup.options.concurrency, output);
  if (!handler)
    throw cli_failure(handler.code() == errc::config_invalid ? exit_usage : exit_failed, handler.error().context);
  setup.handler = std::move(*handler);
  for (const auto& endpoint : split_endpoints(endpoint_list_of(context).urls))
    for (auto& clients : setup.clients) clients.push_back(client_of(context, endpoint, context.timeout_s));
  setup.options.endpoints = setup.clients.front().size();
  return work::run_worker(context, std::move(setup));
}

constexpr cli_flag work_flags[] = {
    {"url", "URL", "POST each message to this URL. Default: run COMMAND."},
    {"concurrency", "N", "Number of jobs that run at a time, at most 100. Default: 1."},
    {"hide", "SECONDS", "Time after which the jobs of a crashed worker run again. Jobs may take longer. Default: 30."},
    {"grace", "SECONDS", "Time for running jobs to finish after SIGTERM or SIGINT. Default: 25."},
    {"job-timeout", "SECONDS", "Cancel and retry a job that takes longer. Default: no limit."},
    {"max-jobs", "N", "Exit after N jobs, whatever their outcomes. Default: no limit."},
    {"exit-when-empty", "", "Exit when no job is running and no message can be claimed."},
    {"worker-name", "NAME", "Name in the lists of workers, or '' for none. Default: HOST:PID:RANDOM.",
     flag_may_be_empty},
};

} // namespace

std::vector<cli_command> work_commands() {
  return {{"work",
           "burrow work ACCOUNT/QUEUE [--concurrency N] [--hide SECONDS] [--grace SECONDS] [--job-timeout SECONDS] "
           "[--max-jobs N] [--exit-when-empty] [--worker-name NAME] [--url URL] [-- COMMAND...]",
           "Run a command for each message, or post it to a URL. The command reads the body from standard input. Exit "
           "status 0 or a 2xx response finishes the job, 65 or 422 rejects it, and 75 or 429 postpones it. After "
           "anything else it is retried with back-off. --endpoint may list several nodes, separated by commas.",
           "  burrow work shop/thumbnails --concurrency 4 -- ./make-thumbnail --size 200\n"
           "  burrow work shop/mail --url http://127.0.0.1:3000/jobs\n",
           work_flags, arg::list(arg::queue, arg::text("COMMAND...").optional().up_to(std::numeric_limits<int>::max())),
           work_command}};
}

} // namespace burrow
