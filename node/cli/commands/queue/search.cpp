#include "node/cli/commands/queue/search.hpp"

#include "actors/gateway/api/references.hpp"
#include "actors/text/uuid.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/message_match.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/queue/endings.hpp"
#include "node/cli/commands/queue/kinds.hpp"
#include "node/cli/names/names.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr const cli_flag* search_flags[] = {&search_text_flag,  &error_group_flag, &search_kind_flag,
                                            &search_group_flag, &search_meta_flag, &search_where_flag,
                                            &retry_worker_flag};
constexpr std::string_view search_flag_names = "--text, --error-group, --kind, --group, --meta or --where";

/// The criteria that a page repeats, as parameters.
http_client::fields exact_criteria_of(const cli_context& context) {
  http_client::fields criteria;
  for (const auto& [name, value] : context.options) {
    if ((name == "meta" || name == "where") && !named_value::parse(value))
      throw cli_failure(exit_usage, "--{} must be {}=VALUE, and neither part may be empty", name,
                        name == "meta" ? "NAME" : "PATH");
    if (name == "kind" || name == "meta" || name == "where") criteria.emplace_back(name, value);
  }
  for (const char* const name : {"group", "worker"})
    if (context.has(name)) criteria.emplace_back(name, context.option(name));
  return criteria;
}

/// What a user needs to recognise a selection before confirming it.
class selection_digest {
 public:
  [[nodiscard]] std::size_t samples_wanted() const { return samples_max - std::min(samples_max, samples_.size()); }

  void add(const cli_json& page) {
    for (const auto& one : page.value("kinds", cli_json::array()))
      kinds_.add(text_of(one, "kind"), count_in(one, "count"));
    for (const auto& sample : page.value("samples", cli_json::array())) samples_.push_back(sample);
  }

  void print(std::uint64_t selected) const {
    const auto kinds = kinds_.commonest(kinds_max);
    for (const auto& one : kinds) selected -= std::min(selected, count_in(one, "count"));
    if (!kinds.empty())
      fmt::print(stderr, "Kinds: {}{}\n", common_kinds_text(kinds),
                 selected > 0 ? fmt::format(", and {} of another or no kind", human_count(selected)) : "");
    for (const auto& sample : samples_) {
      const auto name = sample.value("kind", sample.value("task", ""));
      fmt::print(stderr, "  {}  {}{}\n", one_line(text_of(sample, "id"), 36),
                 name.empty() ? "" : printable_prefix(name, 60) + "  ",
                 printable_prefix(text_of(sample, sample.contains("arguments") ? "arguments" : "preview"), 80));
    }
  }

 private:
  static constexpr std::size_t samples_max = 3, kinds_max = 5;

  kind_tally kinds_;
  std::vector<cli_json> samples_;
};

cli_json send_deletion(const cli_context& context, cli_client& client, const cli_json& page, bool dry_run) {
  const auto body = chosen_messages_body(context, page, dry_run);
  return json_of(client.send("POST", "/admin/v1/messages/delete", {.json = body}), "removed");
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
  optional_reads reads(client);
  const bool is_unknown = selected.count == 0 && client.has_spare_requests() && note_unknown_queue(context, reads);
  if (!is_unknown && count_in(preview, "skipped") > 0) note_task_ids(context, "purge");
  return selected;
}

} // namespace

cli_json chosen_messages_body(const cli_context& context, const cli_json& page, bool dry_run) {
  cli_json body{{"account", context.target.account}, {"queue", context.target.name}, {"dry_run", dry_run}};
  for (const char* field : {"ids", "stamps", "newest"})
    if (page.contains(field)) body[field] = page.at(field);
  return body;
}

bool has_search(const cli_context& context, std::string_view except) {
  return std::ranges::any_of(search_flags,
                             [&](const cli_flag* flag) { return flag->name != except && context.has(flag->name); });
}

std::optional<std::string> task_id_advice(std::string_view verb, const named_queue& target, const std::string& id) {
  if (!parse_message_uuid(id)) return std::nullopt;
  return fmt::format("if this is the id of a Celery task, run: burrow queue {} {} --meta {}={}", verb,
                     advice_argument(target.shown()), task_id_meta, advice_argument(one_line(id, 255)));
}

void note_task_ids(const cli_context& context, std::string_view verb) {
  constexpr std::size_t notes_max = 3;
  if (context.quiet) return;
  const auto destination = context.has("to") ? " --to " + advice_argument(context.option("to")) : "";
  std::size_t notes = 0;
  for (const auto& [name, value] : context.options) {
    const auto advice = name == "id" ? task_id_advice(verb, context.target, value) : std::nullopt;
    if (advice && ++notes <= notes_max) fmt::print(stderr, "note: {}{}\n", *advice, destination);
  }
}

message_search::message_search(const cli_context& context, cli_client& client, const std::string& view,
                               const http_client::fields& filters)
    : client_(client)
    , is_search_(has_search(context))
    , exact_criteria_(exact_criteria_of(context))
    , target_(with_query(with_query(with_query("/admin/v1/" + view, filters), exact_criteria_),
                         {{"account", context.target.account},
                          {"queue", context.target.name},
                          {"text", context.option("text")},
                          {"error_group", context.option("error-group")}}))
    , position_(context.option("after"))
    , progress_(std::in_place, "searching", is_search_ && !context.quiet, "messages") {
  if (is_search_) client.retry(retry_policy::refusals); // it can reach the account's rate
}

// Every page is checked, because a proxy can send each one to another node.
void message_search::check_criteria(const cli_json& page) const {
  const auto applied = page.value("criteria", cli_json::object());
  for (const auto& [name, value] : exact_criteria_) {
    const auto values = applied.value(name, cli_json::array());
    if (std::find(values.begin(), values.end(), value) == values.end())
      throw cli_failure(exit_failed, "the node has not applied --{}", name);
  }
}

void message_search::finish() {
  progress_.reset();
  if (unreadable_ > 0)
    fmt::print(stderr, "warning: left out {} whose body is not JSON, or whose attributes are too large to compare\n",
               human_count(unreadable_, "message"));
}

void message_search::explain_no_match(const cli_context& context) const {
  if (total_ == 0) {
    optional_reads reads(client_);
    note_unknown_queue(context, reads);
    return;
  }
  bool is_explained = !is_search_ || unreadable_ > 0;
  for (const auto& [criterion, hint] : hints_) {
    if (text_of(hint, "text").empty()) continue;
    fmt::print(stderr, "note: {}\n", one_line(text_of(hint, "text"), 1000));
    is_explained = true;
  }
  if (!is_explained) fmt::print(stderr, "note: no examined message meets all conditions\n");
}

cli_json message_search::next_page(const http_client::fields& parameters) {
  const auto target = with_query(with_query(target_, parameters), {{"after", position_}});
  auto page = client_.get(target, is_search_ ? "total" : "looked_at");
  check_criteria(page);
  unreadable_ += count_in(page, "unreadable");
  for (const auto& hint : page.value("hints", cli_json::array())) {
    auto& best = hints_.try_emplace(text_of(hint, "criterion"), hint).first->second;
    if (count_in(hint, "rank") > count_in(best, "rank")) best = hint;
  }
  at_end_ = !page.at("next").is_string();
  position_ = at_end_ ? "" : text_of(page, "next");
  examined_ += count_in(page, "looked_at");
  total_ = std::max(examined_, count_in(page, "total"));
  if (progress_ && !at_end_) progress_->show(examined_, total_);
  return page;
}

cli_json selected_messages::with_unreadable(cli_json counts) const {
  if (unreadable > 0) counts["unreadable"] = unreadable;
  return counts;
}

selected_messages select_messages(const cli_context& context, cli_client& client, std::uint64_t limit,
                                  const std::string& state) {
  if (context.has("id")) throw cli_failure(exit_usage, "--id cannot be combined with {}", search_flag_names);
  message_search search(context, client, "selection",
                        {{"from", context.option("from")}, {"reason", context.option("reason")}, {"state", state}});
  selected_messages selected;
  selection_digest digest;
  // A script passes --yes, and its log must not get the contents of messages.
  const bool shows_samples = !context.quiet && (!context.yes || context.has("dry-run"));
  std::uint64_t claimed = 0;
  while (!search.at_end() && (limit == 0 || selected.count < limit)) {
    const bool is_last_page = limit > 0 && limit - selected.count < limits::redrive_ids_max;
    auto page = search.next_page({{"limit", is_last_page ? std::to_string(limit - selected.count) : ""},
                                  {"samples", shows_samples ? std::to_string(digest.samples_wanted()) : ""}});
    digest.add(page);
    auto& ids = page.at("ids").get_ref<cli_json::array_t&>();
    if (limit > 0 && selected.count + ids.size() > limit) ids.resize(limit - selected.count);
    if (page.contains("stamps")) page.at("stamps").get_ref<cli_json::array_t&>().resize(ids.size());
    selected.count += ids.size();
    claimed += count_in(page, "claimed");
    if (!ids.empty()) selected.pages.push_back(std::move(page));
  }
  search.finish();
  selected.unreadable = search.unreadable();
  if (context.quiet) return selected;
  fmt::print(stderr, "Selected {} of {} in {}{}.\n", human_count(selected.count),
             human_count(search.total(), "message"), context.target.shown(),
             claimed > 0 ? "; workers hold " + human_count(claimed) + " of the matches" : "");
  digest.print(selected.count);
  if (selected.count == 0) search.explain_no_match(context);
  return selected;
}

int purge_selected(const cli_context& context) {
  if (context.has("older-than"))
    throw cli_failure(exit_usage, "--older-than cannot be combined with --id, {}", search_flag_names);
  cli_client client(context);
  const auto selected = has_search(context) ? select_messages(context, client) : select_by_ids(context, client);
  if (context.has("dry-run")) {
    note_endings_kept_by_purge(context, client);
    if (!print_json_list(context, selected.with_unreadable({{"messages", selected.count}})))
      fmt::print("{} would be removed\n", human_count(selected.count));
    return selected.exit_code();
  }
  if (selected.count > 0) confirm(context, "They will be deleted permanently.");
  std::uint64_t removed = 0, skipped = selected.skipped, copies_remain = 0;
  try {
    for (const auto& page : selected.pages) {
      const auto reply = send_deletion(context, client, page, false);
      removed += count_in(reply, "removed");
      copies_remain += count_in(reply, "copies_remain");
      skipped += count_in(reply, "skipped");
    }
  } catch (const cli_failure& failure) {
    throw failure.followed_by(
        fmt::format("at least {} removed; repeat the command for the rest", human_count(removed)));
  }
  note_endings_kept_by_purge(context, client); // last, so that its read cannot use up the account's rate
  cli_json counts{{"removed", removed}, {"skipped", skipped}};
  if (copies_remain > 0) counts["copies_remain"] = copies_remain;
  if (!print_json_list(context, selected.with_unreadable(counts))) fmt::print("{} removed\n", human_count(removed));
  if (copies_remain > 0)
    fmt::print(stderr, "warning: subscriptions still deliver their copies of {}\n",
               human_count(copies_remain, "delayed message"));
  if (skipped > 0)
    fmt::print(stderr, "warning: skipped {} (gone, changed, or in several partitions)\n", human_count(skipped, "id"));
  return selected.exit_code();
}

} // namespace burrow
