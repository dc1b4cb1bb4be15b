#include "node/cli/commands/queue/search.hpp"

#include "node/base/text.hpp"
#include "node/cli/commands/queue/endings.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

cli_json send_deletion(const cli_context& context, cli_client& client, const cli_json& page, bool dry_run) {
  cli_json body{{"account", context.target.account}, {"queue", context.target.name}, {"dry_run", dry_run}};
  for (const char* field : {"ids", "stamps", "newest"})
    if (page.contains(field)) body[field] = page.at(field);
  return json_of(send_to_new_route(client, "POST", "/admin/v1/messages/delete", {.json = body}), "removed");
}

/// With their stamps, the ids of one request may no longer fit into one.
std::vector<cli_json> stamped_pages(const cli_json& preview) {
  constexpr std::size_t page_ids_max = 100;
  std::vector<cli_json> pages;
  for (std::size_t i = 0; i < preview.at("ids").size(); ++i) {
    if (i % page_ids_max == 0) pages.emplace_back();
    for (const char* list : {"ids", "stamps"}) pages.back()[list].push_back(preview.at(list).at(i));
  }
  return pages;
}

selected_messages select_by_ids(const cli_context& context, cli_client& client) {
  auto page = cli_json::object();
  for (const auto& [name, value] : context.options)
    if (name == "id") page["ids"].push_back(value);
  const auto preview = send_deletion(context, client, page, true);
  selected_messages selected{.count = count_in(preview, "removed")};
  if (selected.count > 0 && preview.contains("stamps")) {
    selected.skipped = count_in(preview, "skipped");
    selected.pages = stamped_pages(preview);
  } else if (selected.count > 0) {
    selected.pages.push_back(std::move(page));
  }
  if (!context.quiet)
    fmt::print(stderr, "{} has {} with these ids.\n", context.target.shown(), human_count(selected.count, "message"));
  return selected;
}

} // namespace

std::string search_option(const cli_context& context, std::string_view name) {
  auto value = context.option(name);
  if (context.has(name) && value.empty()) throw cli_failure(exit_usage, "--{} must not be empty", name);
  const auto is_overridden = [&](const auto& option) { return option.first == name && option.second != value; };
  if (std::ranges::any_of(context.options, is_overridden))
    fmt::print(stderr, "warning: only the last --{} applies; repeat the command for the others\n", name);
  return value;
}

bool has_search(const cli_context& context) {
  return context.has("text") || context.has("error-group") || context.has("group");
}

http_reply send_to_new_route(cli_client& client, std::string_view method, const std::string& target,
                             request_options options) {
  options.expected = {404};
  auto reply = client.send(method, target, std::move(options));
  if (reply.status != 404) return reply;
  if (problem_type_of(reply) != "/problems/not-found") throw failure_of(reply);
  throw failure_of(reply).followed_by("if the node runs 0.4.0 or earlier, upgrade it");
}

message_search::message_search(const cli_context& context, cli_client& client, const std::string& view,
                               const http_client::fields& filters)
    : client_(client)
    , is_search_(has_search(context))
    , target_(with_query(with_query("/admin/v1/" + view, filters),
                         {{"account", context.target.account},
                          {"queue", context.target.name},
                          {"text", search_option(context, "text")},
                          {"error_group", search_option(context, "error-group")}}))
    , position_(context.option("after"))
    , progress_(std::in_place, "searching", is_search_ && !context.quiet, "messages") {
  if (is_search_) client.retry(retry_policy::refusals); // it can reach the account's rate
}

cli_json message_search::next_page(const http_client::fields& parameters) {
  const auto target = with_query(with_query(target_, parameters), {{"after", position_}});
  auto page = json_of(send_to_new_route(client_, "GET", target), "looked_at");
  // Those releases ignore the parameters, and return every message.
  if (is_search_ && !page.contains("total"))
    throw cli_failure(exit_failed, "the node cannot search messages, because it runs 0.4.0 or earlier; upgrade it");
  at_end_ = !page.at("next").is_string();
  position_ = at_end_ ? "" : text_of(page, "next");
  examined_ += count_in(page, "looked_at");
  total_ = std::max(examined_, count_in(page, "total"));
  if (progress_ && !at_end_) progress_->show(examined_, total_);
  return page;
}

selected_messages select_messages(const cli_context& context, cli_client& client, std::uint64_t limit) {
  if (context.has("id")) throw cli_failure(exit_usage, "--id cannot be combined with --text, --error-group or --group");
  message_search search(context, client, "selection",
                        {{"from", search_option(context, "from")},
                         {"reason", search_option(context, "reason")},
                         {"group", search_option(context, "group")}});
  selected_messages selected;
  std::uint64_t claimed = 0;
  while (!search.at_end() && (limit == 0 || selected.count < limit)) {
    auto page = search.next_page();
    // With compat.unknown_parameters, an earlier release would select every group.
    if (context.has("group") && !page.contains("group"))
      throw cli_failure(exit_failed, "the node cannot select a group, because it runs 0.5.0 or earlier; upgrade it");
    auto& ids = page.at("ids").get_ref<cli_json::array_t&>();
    if (limit > 0 && selected.count + ids.size() > limit) ids.resize(limit - selected.count);
    if (page.contains("stamps")) page.at("stamps").get_ref<cli_json::array_t&>().resize(ids.size());
    selected.count += ids.size();
    claimed += count_in(page, "claimed");
    if (!ids.empty()) selected.pages.push_back(std::move(page));
  }
  search.finish();
  if (!context.quiet)
    fmt::print(stderr, "Selected {} of {} in {}{}.\n", human_count(selected.count),
               human_count(search.total(), "message"), context.target.shown(),
               claimed > 0 ? "; workers hold " + human_count(claimed) + " of the matches" : "");
  return selected;
}

int purge_selected(const cli_context& context) {
  if (context.has("older-than"))
    throw cli_failure(exit_usage, "--older-than cannot be combined with --text, --error-group or --id");
  cli_client client(context);
  const auto selected = has_search(context) ? select_messages(context, client) : select_by_ids(context, client);
  if (context.has("dry-run")) {
    note_endings_kept_by_purge(context, client);
    if (!print_json_list(context, cli_json{{"messages", selected.count}}))
      fmt::print("{} would be removed\n", human_count(selected.count));
    return exit_done;
  }
  if (selected.count > 0) confirm(context, "They will be deleted permanently.");
  std::uint64_t removed = 0, skipped = selected.skipped;
  try {
    for (const auto& page : selected.pages) {
      const auto counts = send_deletion(context, client, page, false);
      removed += count_in(counts, "removed");
      skipped += count_in(counts, "skipped");
    }
  } catch (const cli_failure& failure) {
    throw failure.followed_by(
        fmt::format("at least {} removed; repeat the command for the rest", human_count(removed)));
  }
  note_endings_kept_by_purge(context, client); // last, so that its read cannot use up the account's rate
  if (!print_json_list(context, cli_json{{"removed", removed}, {"skipped", skipped}}))
    fmt::print("{} removed\n", human_count(removed));
  if (skipped > 0)
    fmt::print(stderr, "warning: skipped {} (gone, changed, or in several partitions)\n", human_count(skipped, "id"));
  return exit_done;
}

} // namespace burrow
