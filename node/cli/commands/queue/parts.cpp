#include "node/cli/commands/queue/parts.hpp"

#include "node/admin/health/part_texts.hpp"
#include "node/base/text.hpp"
#include "node/cli/output/job_output.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

std::vector<std::string> listed_part_row(const cli_json& part) {
  const auto omission = omitted_result_text(part);
  const auto cause = omission.empty() ? one_line(job_error_text(part), 100) : "its result was " + omission;
  return {number_of(part, "part"), text_of(part, "id"), job_state_text(part), number_of(part, "attempts"),
          cause.empty() ? "-" : cause};
}

int list_parts_of_job(const cli_context& context) {
  constexpr std::uint64_t page_parts_max = 100;
  const auto limit = context.number("limit", 50, 1, 100'000);
  if (context.words[1].empty()) throw cli_failure(exit_usage, "ID is empty");
  cli_client client(context);
  auto parts = cli_json::array();
  cli_json page;
  auto position = context.option("after");
  do { // an empty page is not the end
    const auto page_limit = std::min<std::uint64_t>(limit - parts.size(), page_parts_max);
    page = client.get(with_query("/admin/v1/parts", {{"account", context.target.account},
                                                     {"queue", context.target.name},
                                                     {"id", context.words[1]},
                                                     {"state", context.option("state")},
                                                     {"limit", std::to_string(page_limit)},
                                                     {"after", position}}),
                      "parts");
    for (const auto& part : page.at("parts")) parts.push_back(part);
    position = text_of(page, "next");
  } while (page.at("next").is_string() && parts.size() < limit);
  if (!print_json_list(context, parts)) {
    table_rows rows;
    for (const auto& part : parts) rows.push_back(listed_part_row(part));
    print_table(context, {"PART", "ID", "STATE", "ATTEMPTS", "LAST ERROR"}, rows, "no parts found");
  }
  if (context.quiet) return exit_done;
  fmt::print(stderr, "{}; they are jobs of {}\n", text_of(page, "summary"),
             named_queue{context.target.account, text_of(page, "queue")}.shown());
  if (page.value("content_hidden", false)) fmt::print(stderr, "note: dashboard.bodies hides their errors\n");
  if (page.at("next").is_string()) fmt::print(stderr, "more parts may follow; continue with --after {}\n", position);
  return exit_done;
}

constexpr cli_flag part_list_flags[] = {
    {"state", "STATE", "List only live, done or failed parts. Default: all."},
    {"limit", "N", "Maximum number of parts, 1 to 100000. Default: 50."},
    {"after", "POSITION", "Continue where an earlier command stopped. Default: the first part.", flag_may_be_empty},
};

} // namespace

cli_command part_list_verb() {
  return {"queue parts",
          "burrow queue parts ACCOUNT/QUEUE ID [--state STATE] [--limit N] [--after POSITION]",
          "List the parts of a job, with their states and errors. QUEUE and ID are those of the parent, which may be "
          "a dead letter by now. The key must also cover the queue of the parts.",
          "  burrow queue parts demo/uploads u17 --state failed\n",
          part_list_flags,
          arg::list(arg::queue, arg::text("ID")),
          list_parts_of_job};
}

void print_part_advice(const named_queue& holder, const std::string& id, const cli_json& job) {
  const auto advise = [&](std::string_view state) {
    fmt::print("to list its {}{}parts, run: {}\n", state, state.empty() ? "" : " ",
               part_list_command({holder.account, holder.name}, id, state));
  };
  const bool has_failures = job.contains("parts") && count_in(job.at("parts"), "failed") > 0;
  if (has_failures) advise("failed");
  if (job_waits_for_parts(job))
    advise("live");
  else if (!has_failures)
    advise("");
}

} // namespace burrow
