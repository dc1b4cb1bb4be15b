#include "node/admin/queues/queue_api.hpp"

#include "actors/gateway/access/gate.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/text/json_document.hpp"
#include "cluster/base/nearest.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/health/discard_views.hpp"
#include "node/admin/messages/chosen_messages.hpp"
#include "node/admin/messages/claim_scan.hpp"
#include "node/admin/messages/ending_lookup.hpp"
#include "node/admin/messages/failure_views.hpp"
#include "node/admin/messages/kind_durations.hpp"
#include "node/admin/messages/kind_view.hpp"
#include "node/admin/messages/message_views.hpp"
#include "node/admin/messages/part_view.hpp"
#include "node/admin/messages/task_result_lookup.hpp"
#include "node/admin/queues/purge_requests.hpp"
#include "node/admin/queues/queue_survey.hpp"
#include "node/admin/queues/taker_views.hpp"
#include "node/admin/survey/queue_details.hpp"
#include "node/admin/queues/queue_lists.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr std::size_t queues_page_max = 1000, messages_page_max = 200;
constexpr std::size_t samples_max = 3, repeated_criteria_max = 16;
constexpr std::string_view ages[] = {"oldest", "newest"};

/// Reads parameters, and keeps the first mistake.
class query_reader {
 public:
  query_reader(std::string_view query, const queue_api::viewer& of)
      : query_(query)
      , of_(of) {}

  [[nodiscard]] std::string text(std::string_view name) const { return query_value(query_, name); }
  /// Here `+` is a space, as forms and most HTTP libraries encode it.
  [[nodiscard]] std::string phrase(std::string_view name) const { return query_value(with_spaces(), name); }
  /// The values of a criterion that may be repeated. An empty one is a mistake, because it would select everything.
  std::vector<std::string> criteria(std::string_view name) {
    auto values = query_values(with_spaces(), name);
    if (std::ranges::any_of(values, &std::string::empty)) wrong(fmt::format("{} must not be empty.", name));
    if (values.size() > repeated_criteria_max)
      wrong(fmt::format("{} may be given at most {} times.", name, repeated_criteria_max));
    return values;
  }
  std::vector<named_value> named_values(std::string_view name) {
    std::vector<named_value> conditions;
    for (const auto& text : criteria(name)) {
      if (auto condition = named_value::parse(text))
        conditions.push_back(std::move(*condition));
      else
        wrong(fmt::format("{} must have the form NAME=VALUE, and neither part may be empty.", name));
    }
    return conditions;
  }
  std::uint64_t number(std::string_view name, std::uint64_t otherwise, std::uint64_t low, std::uint64_t high) {
    const auto given = text(name);
    if (given.empty()) return otherwise;
    const auto value = parse_number(given);
    if (value && *value >= low && *value <= high) return *value;
    wrong(fmt::format("{} must be between {} and {}, not {}.", name, low, high, one_line(given, 40)));
    return otherwise;
  }
  std::string one_of(std::string_view name, std::span<const std::string_view> known, std::string otherwise = {}) {
    auto given = text(name);
    if (given.empty()) return otherwise;
    if (std::ranges::find(known, given) != known.end()) return given;
    wrong(fmt::format("{} must be one of {}, not {}.", name, fmt::join(known, ", "), one_line(given, 40)));
    return otherwise;
  }
  /// People of an account need not name it, and may name no other.
  std::string account() {
    auto given = text("account");
    if (of_ && given.empty()) return of_->account;
    if (of_ && given != of_->account) mistake_ = not_theirs();
    return given;
  }
  queue_ref queue() {
    queue_ref out{account(), text("queue")};
    if (out.tenant.empty() || out.queue.empty()) wrong("The parameters account and queue are required.");
    if (of_ && !out.queue.empty() && !of_->covers(out)) mistake_ = not_theirs();
    return out;
  }
  /// As `queue:ACCOUNT/QUEUE`.
  std::optional<queue_ref> queue_in(std::string_view text) {
    constexpr std::string_view begin = "queue:";
    const auto slash = text.find('/');
    if (text.starts_with(begin) && slash != text.npos && slash + 1 < text.size())
      return queue_ref{std::string(text.substr(begin.size(), slash - begin.size())),
                       std::string(text.substr(slash + 1))};
    wrong(
        fmt::format("The parameter of must be cluster, node:NAME or queue:ACCOUNT/QUEUE, not {}.", one_line(text, 40)));
    return std::nullopt;
  }
  void wrong(std::string why) {
    if (!mistake_) mistake_ = problem{problem_type::malformed, std::move(why), {}};
  }
  void forbid(std::string why) { mistake_ = problem{problem_type::forbidden, std::move(why), {}}; }
  [[nodiscard]] const std::optional<problem>& mistake() const { return mistake_; }

 private:
  [[nodiscard]] std::string with_spaces() const {
    std::string spaced(query_);
    std::ranges::replace(spaced, '+', ' ');
    return spaced;
  }

  std::string_view query_;
  const queue_api::viewer& of_;
  std::optional<problem> mistake_;
};

/// A page that is open asks the same every few seconds. Of a hundred thousand queues that did nothing meanwhile it is
/// told the same for so long, which the answer says.
constexpr duration page_good_for{5'000};

problem no_survey() { return {problem_type::overloaded, "The queues are still being counted. Retry later.", {}}; }
purge_requests::queue_test visible_to(const queue_api::viewer& of) {
  return [&of](const queue_ref& name) { return !of || of->covers(name); };
}

message_access message_access_of(const queue_api::viewer& of, const queue_api_options& options) {
  return of ? message_access{.patterns = of->queues} : message_access{.shows_content = options.operators_see_bodies};
}

lookup_request read_lookup_request(query_reader& read, const queue_api::viewer& of, const queue_api_options& options) {
  lookup_request request{.queue = read.queue(),
                         .id = sought_id(read.text("id")),
                         .access = message_access_of(of, options),
                         .sees_targets = !of || identity::may(of->role, identity::right::manage)};
  if (request.id.text.empty()) read.wrong("The parameter id is required.");
  return request;
}

/// A page uses only a part of a second's rate, because an account in debt has its other requests refused.
std::uint64_t search_page_bytes(std::uint64_t rate) {
  constexpr std::uint64_t page_bytes_max = 8 * limits::mib;
  return rate == 0 ? page_bytes_max : std::clamp<std::uint64_t>(rate / 8, 1, page_bytes_max);
}

/// The parameters that a list and a selection share.
message_choice read_message_choice(query_reader& read, const queue_api::viewer& of, const queue_api_options& options,
                                   const search_meter& meter) {
  constexpr std::string_view reasons[] = {"max_claims", "expired", "rejected", "max_backlog", "queue_missing", "none"};
  message_choice choice{.queue = read.queue(),
                        .criteria = {.state = read.one_of("state", selectable_states),
                                     .group = read.phrase("group"),
                                     .id_prefix = read.text("id"),
                                     .from = read.text("from"),
                                     .reason = read.one_of("reason", reasons),
                                     .error_group = read.text("error_group"),
                                     .kinds = read.criteria("kind"),
                                     .meta = read.named_values("meta"),
                                     .arguments = read.named_values("where")},
                        .access = message_access_of(of, options),
                        .search_bytes_max = search_page_bytes(meter.rate)};
  const auto after = read.text("after");
  if (auto position = parse_position(after))
    choice.after = std::move(*position);
  else if (!after.empty())
    read.wrong(fmt::format("after must be the value of next from the previous page, not {}.", one_line(after, 40)));
  const auto workers = read.criteria("worker");
  if (workers.size() > 1) read.wrong("worker may be given only once.");
  if (!workers.empty()) choice.criteria.worker = workers.front();
  const auto text = read.phrase("text");
  if (text.size() > text_search::text_bytes_max)
    read.wrong(fmt::format("text may have at most {} bytes.", text_search::text_bytes_max));
  if (!text.empty()) choice.criteria.text.emplace(text);
  if (choice.criteria.needs_content() && !choice.access.shows_content)
    read.forbid("Operators cannot search messages, because dashboard.bodies hides them. Use a key of the account.");
  return choice;
}

/// A selection leads to a deletion, and a criterion that is empty, unknown or overridden would widen it.
void check_selection_query(std::string_view query, query_reader& read) {
  const std::vector<std::string> options{"account", "queue", "after", "limit", "samples", "order"};
  const std::vector<std::string> criteria{"state", "id",   "text", "from",  "reason", "error_group",
                                          "group", "kind", "meta", "where", "worker"};
  for (const auto& name : query_names(query)) {
    if (name.starts_with('_') || std::ranges::count(options, name) > 0) continue; // `_` defeats caches
    if (std::ranges::count(criteria, name) == 0) {
      const auto meant = name.size() > 2 ? nearest(name, criteria) : std::nullopt;
      read.wrong(
          fmt::format("Unknown parameter {}{}", one_line(name, 64), meant ? "; did you mean " + *meant + "?" : "."));
    } else if (query_value(query, name).empty()) {
      read.wrong(fmt::format("{} must not be empty.", name));
    } else if (name != "kind" && name != "meta" && name != "where" && query_values(query, name).size() > 1) {
      read.wrong(fmt::format("{} may be given only once.", name));
    }
  }
}

/// A node ignores the parameters that it does not know, so a client compares these with its own before it deletes.
json applied_criteria(const message_criteria& criteria) {
  json applied = json::object();
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) applied[name].push_back(value);
  };
  add("state", criteria.state);
  add("id", criteria.id_prefix);
  add("text", criteria.text ? criteria.text->text() : std::string{});
  add("from", criteria.from);
  add("reason", criteria.reason);
  add("error_group", criteria.error_group);
  add("group", criteria.group);
  add("worker", criteria.worker);
  for (const auto& kind : criteria.kinds) add("kind", kind);
  for (const auto& one : criteria.meta) add("meta", one.name + '=' + one.value);
  for (const auto& one : criteria.arguments) add("where", one.name + '=' + one.value);
  return applied;
}

queue_api::answer metered_page(result<message_page> page, const message_criteria& criteria, search_meter& meter) {
  if (!page) return problem_from(page.error());
  page->body["criteria"] = applied_criteria(criteria);
  meter.bytes_read = page->searched_bytes;
  return std::move(page->body);
}

/// A job that has ended is still a 404, because released clients take any other response for a message in the queue.
problem absence_with_ending(const error& absence, const std::string& id, const ending_lookup& job,
                            const task_result_lookup& task, const std::vector<std::string>& partial_task_queues) {
  auto out = problem_from(absence);
  const bool has_ending = !job.ending.is_null();
  // Each attempt of a Celery task is a message of its own, and the next one may be among those that were not searched.
  const std::string state = task.stored.is_object() ? task.stored.value("state", "") : "";
  const bool is_final = state == "SUCCESS" || state == "FAILURE" || state == "REVOKED";
  const bool may_be_queued =
      !partial_task_queues.empty() && (!has_ending || (job.ending.value("task_id", "") == id && !is_final));
  json members;
  if (has_ending) members["ending"] = job.ending;
  if (has_ending && !may_be_queued) out.detail = "The message is not in the queue.";
  if (!task.stored.is_null()) {
    out.detail = task.summary + ' ' + out.detail;
    members["task_result"] = task.stored;
  }
  if (may_be_queued) members["partial"] = partial_task_queues;
  if (!members.is_null()) out.members = members.dump(-1, ' ', false, json::error_handler_t::replace);
  if (has_ending && may_be_queued)
    out.detail += " An attempt of this task has ended, but a retry may be waiting.";
  else if (!job.summary.empty())
    out.detail += ' ' + job.summary;
  if (!has_ending && task.stored.is_null() && !task.summary.empty()) out.detail += ' ' + task.summary;
  return out;
}

problem invalid_chosen_messages() {
  return {
      problem_type::malformed,
      "Send \"account\", \"queue\" and \"ids\" (1 to 1000), optionally with \"stamps\" (one for each id) and "
      "\"newest\" from a selection, and \"dry_run\" (true or false). Only a retry takes either \"worker\" (a name) or "
      "\"run_now\" (true or false).",
      {}};
}

} // namespace

problem not_theirs() { return problem_of(identity::verdict{identity::refusal::forbidden, nullptr}); }

queue_api::queue_api(job_runner& jobs, const queue_api_options& options)
    : o_(options)
    , survey_(std::make_unique<queue_survey>(
          jobs, options.shards,
          lister_options{lister_scope::cluster, options.examined_queues_max, options.clock, options.has_deny_policy}))
    , views_(std::make_unique<message_views>(message_scanner{o_.shards, options.scan_limit}))
    , purges_(std::make_unique<purge_requests>(options.shards)) {}

queue_api::~queue_api() = default;

std::shared_ptr<const survey> queue_api::latest_survey() { return survey_->latest_complete(); }

std::vector<cluster_event> queue_api::subscription_events() const { return survey_->events().all(); }

std::shared_ptr<const survey> queue_api::seen_by(const viewer& of) {
  auto all = survey_->latest();
  return all && of ? std::make_shared<survey>(part_of(*all, *of)) : all;
}

usage_page queue_api::usage_seen_by(const account_view& of) {
  const auto seen = seen_by(of);
  usage_page out;
  out.exact = seen && seen->complete;
  if (!seen) return out;
  auto& sum = out.accounts[of.account];
  for (const auto& one : *seen->queues) {
    sum.queues += one.is_gone() ? 0 : 1;
    sum.messages += one.messages();
    sum.bytes += one.summary().bytes;
  }
  return out;
}

queue_api::answer queue_api::purges(std::string_view query, const viewer& of) {
  query_reader read(query, of);
  const queue_ref range = read.text("queue").empty() ? queue_ref{read.account(), {}} : read.queue();
  if (range.tenant.size() > limits::name_bytes_max || range.queue.size() > limits::name_bytes_max)
    read.wrong("The name of the account or queue is too long.");
  if (read.mistake()) return *read.mistake();
  auto tasks = purges_->list(range, visible_to(of));
  if (!tasks) return problem_from(tasks.error());
  return std::move(*tasks);
}

queue_api::answer queue_api::queues(std::string_view query, const viewer& of) {
  constexpr std::string_view ways[] = {"up", "down"}, delivery_forms[] = {"rows", "nested"};
  constexpr std::string_view unattended_forms[] = {"rows", "folded"};
  query_reader read(query, of);
  queue_choice what;
  what.account = read.account();
  what.text = read.text("text");
  what.where = read.one_of("where", queue_conditions());
  what.sort = read.one_of("sort", queue_orders(), "name");
  if (const auto way = read.one_of("order", ways); !way.empty()) what.down = way == "down";
  what.nests_deliveries = read.one_of("deliveries", delivery_forms) == "nested";
  what.folds_framework_queues = read.one_of("unattended", unattended_forms) == "folded";
  what.limit = read.number("limit", 100, 1, queues_page_max);
  what.after = read.number("after", 0, 0, 1'000'000'000);
  if (read.mistake()) return *read.mistake();
  const auto seen = seen_by(of);
  if (!seen) return no_survey();
  if (of || seen->is_old) return page_of(*seen, what);
  const std::lock_guard lock(mutex_);
  const bool same = last_.query == query && last_.queues.lock() == seen->queues && last_.at + page_good_for > seen->at;
  if (!same) last_ = {std::string(query), seen->queues, seen->at, page_of(*seen, what)};
  return last_.page;
}

queue_api::answer queue_api::one_queue(std::string_view query, const viewer& of, const access_describer& describe) {
  query_reader read(query, of);
  const queue_ref name = read.queue();
  if (!name_problem(name.tenant).empty() || !name_problem(name.queue).empty())
    read.wrong("The name of the account or queue is not valid.");
  if (const auto& mistake = read.mistake()) return *mistake;
  const auto last = survey_->cached();
  const auto* const listed = last ? last->find(name) : nullptr;
  const auto found = survey_one_queue(o_.shards, name, listed != nullptr && listed->keeps_dead_letters);
  if (!found)
    return problem{problem_type::no_leader, "The queue or its dead-letter queue did not respond. Retry later.", {}};
  const survey seen = of ? part_of(found->related, *of) : found->related;
  json page = detail_of(seen, *seen.find(name));
  const auto& summary = seen.find(name)->summary();
  page["exists"] = found->stored.has_value() || summary.is_delivery_queue ||
                   seen.find(name)->messages() + summary.subscriptions + summary.schedules > 0;
  if (o_.is_default_ttl_unset && summary.only_feeds_subscriptions) page["originals_ttl"] = limits::default_ttl_s;
  page.update(describe(name, found->stored));
  return page;
}

queue_api::answer queue_api::history(std::string_view query, const viewer& of) {
  query_reader read(query, of);
  const duration span = std::chrono::seconds(read.number("span", 900, 60, 86'400));
  std::optional<queue_ref> which;
  if (of || !read.text("account").empty() || !read.text("queue").empty())
    which = read.queue();
  else if (const auto named = read.text("of"); !named.empty() && named != "cluster")
    which = read.queue_in(named);
  if (read.mistake()) return *read.mistake();
  const auto seen = survey_->latest(); // somebody watches: the next points are to come soon
  json page = json_of(survey_->history().page(which, span, o_.clock().wall));
  // The series may have started after the last discard.
  if (const auto* const q = seen && which ? seen->find(*which) : nullptr) {
    page["notes"] = discard_notes(q->summary().discards, q->summary().next_expiry, seen->at);
    if (const auto note = stranded_note(*q); !note.empty()) page["notes"].push_back(note);
  }
  return page;
}

queue_api::answer queue_api::messages(std::string_view query, const viewer& of, search_meter& meter) {
  query_reader read(query, of);
  auto choice = read_message_choice(read, of, o_, meter);
  choice.newest_first = read.one_of("order", ages) == "newest";
  choice.limit = read.number("limit", 50, 1, messages_page_max);
  if (const auto& mistake = read.mistake()) return *mistake;
  auto page = views_->messages(choice);
  if (page) page->body["can_run_now"] = true;
  return metered_page(std::move(page), choice.criteria, meter);
}

queue_api::answer queue_api::selection(std::string_view query, const viewer& of, search_meter& meter) {
  query_reader read(query, of);
  check_selection_query(query, read);
  auto choice = read_message_choice(read, of, o_, meter);
  // Earlier releases ignored the limit, so a larger one gets a full page.
  choice.limit =
      std::min<std::uint64_t>(read.number("limit", limits::redrive_ids_max, 1, UINT32_MAX), limits::redrive_ids_max);
  choice.samples = read.number("samples", 0, 0, samples_max);
  choice.selection_bytes_max = json_request_limits.bytes - 4 * limits::kib; // a deletion must have room for the page
  if (const auto& mistake = read.mistake()) return *mistake;
  auto page = views_->selection(choice);
  return metered_page(std::move(page), choice.criteria, meter);
}

queue_api::answer queue_api::retry_errors(std::string_view query, const viewer& of) {
  query_reader read(query, of);
  const auto name = read.queue();
  if (const auto& mistake = read.mistake()) return *mistake;
  auto found = retry_error_view(views_->scanner(), name, message_access_of(of, o_));
  if (!found) return problem_from(found.error());
  return std::move(*found);
}

queue_api::answer queue_api::kinds(std::string_view query, const viewer& of) {
  constexpr std::string_view flags[] = {"true", "false"};
  query_reader read(query, of);
  const auto name = read.queue();
  const auto after = read.text("after");
  const bool is_paged = read.one_of("all", flags) == "true";
  const auto cursor = is_paged ? kind_cursor::parse(after) : std::nullopt;
  if (!cursor && !after.empty())
    read.wrong("after requires all=true, and must be the value of next from its last page.");
  const auto access = message_access_of(of, o_);
  if (!access.shows_content)
    read.forbid("Operators cannot see kinds, because dashboard.bodies hides metadata. Use a key of the account.");
  if (const auto& mistake = read.mistake()) return *mistake;
  auto found = kind_view(views_->scanner(), name, access, cursor);
  if (!found) return problem_from(found.error());
  auto finished = after.empty() ? kind_durations(o_.shards, name) : result<json>{json()};
  if (!finished) return problem_from(finished.error());
  (*found)["finished"] = std::move(*finished);
  return std::move(*found);
}

queue_api::answer queue_api::why(std::string_view query, const viewer& of) {
  query_reader read(query, of);
  const auto request = read_lookup_request(read, of, o_);
  if (read.mistake()) return *read.mistake();
  const auto lookup = look_up_message(views_->scanner(), request);
  if (!lookup) return problem_from(lookup.error());
  auto found = views_->why(request, *lookup, o_.claimed_max);
  if (!found && found.code() != errc::message_not_found) return problem_from(found.error());
  if (found && found->at("queue") == request.queue.queue) return std::move(*found);
  const auto job = look_up_ending(o_.shards, request);
  if (!job) return problem_from(job.error());
  if (!found) {
    auto of_task = request;
    if (job->ending.contains("task_id")) of_task.id = sought_id(job->ending.at("task_id").get<std::string>());
    const auto task = look_up_task_result(o_.shards, of_task);
    return absence_with_ending(found.error(), request.id.text, *job, task, lookup->partial_task_queues);
  }
  if (!job->ending.is_null()) (*found)["ending"] = job->ending;
  return std::move(*found);
}

queue_api::answer queue_api::parts(std::string_view query, const viewer& of) {
  query_reader read(query, of);
  part_choice choice{.parent = read_lookup_request(read, of, o_)};
  const auto& states = queue::part_state_names;
  if (const auto state = read.one_of("state", states); !state.empty())
    choice.state = static_cast<queue::part_state>(std::ranges::find(states, state) - states.begin());
  choice.from = static_cast<std::uint32_t>(read.number("after", 0, 0, queue::parts_max - 1));
  choice.limit = read.number("limit", choice.limit, 1, choice.limit);
  if (const auto& mistake = read.mistake()) return *mistake;
  return part_view(views_->scanner(), choice);
}

queue_api::answer queue_api::takers(std::string_view query, const viewer& of, const taker_source& ask_nodes,
                                    const identity_store& keys) {
  query_reader read(query, of);
  const queue_ref scope = read.text("queue").empty() ? queue_ref{read.account(), {}} : read.queue();
  if (scope.tenant.empty()) read.wrong("The parameter account is required.");
  if (const auto& mistake = read.mistake()) return *mistake;
  const auto access = message_access_of(of, o_);
  if (scope.queue.empty()) {
    const auto seen = seen_by(of);
    if (!seen) return no_survey();
    const auto found = find_account_claims(views_->scanner(), *seen, scope.tenant, access);
    return takers_view(found, ask_nodes(scope), keys, of.has_value(), o_.clock().wall);
  }
  const auto found = find_queue_claims(views_->scanner(), scope, access);
  if (!found) return problem_from(found.error());
  const auto told = ask_nodes(scope);
  return takers_view(*found, told, keys, of.has_value(), o_.clock().wall);
}

queue_api::answer queue_api::dead(std::string_view query, const viewer& of) {
  constexpr std::string_view flags[] = {"true", "false"};
  query_reader read(query, of);
  const dead_letter_choice choice{.account = read.account(),
                                  .queue = read.text("queue"),
                                  .criteria = {.from = read.text("from"), .reason = read.text("reason")},
                                  .with_ids = read.one_of("ids", flags) == "true",
                                  .access = message_access_of(of, o_)};
  if (read.mistake()) return *read.mistake();
  const auto all = survey_->current();
  if (!all) return no_survey();
  return dead_letter_view(views_->scanner(), of ? part_of(*all, *of) : *all, choice);
}

queue_api::answer queue_api::purge(const order& what) {
  const auto& body = what.body;
  const auto text = [&](const char* name) {
    return body.contains(name) && body[name].is_string() ? body[name].get<std::string>() : std::string{};
  };
  if (const auto task = text("cancel"); !task.empty()) {
    auto ended = purges_->cancel(task, {what.of ? what.of->account : tenant_id{}, {}}, visible_to(what.of));
    if (!ended) return problem_from(ended.error());
    return json{{"begun", false}, {"task", std::move(*ended)}};
  }
  const json age = body.value("older_than_s", json(0U));
  const bool good_age = age.is_number_unsigned() && age.get<std::uint64_t>() <= 315'360'000;
  const bool good_flag = !body.contains("dry_run") || body["dry_run"].is_boolean();
  queue_ref name{text("account"), text("queue")};
  if (what.of && name.tenant.empty()) name.tenant = what.of->account;
  if (what.of && !name.queue.empty() && !what.of->covers(name)) return not_theirs();
  if (name.tenant.empty() || name.queue.empty() || !good_age || !good_flag)
    return problem{problem_type::malformed,
                   "Send \"account\" and \"queue\", optionally with \"older_than_s\" (whole seconds) and \"dry_run\" "
                   "(true or false). To cancel a purge, send \"cancel\".",
                   {}};
  const duration older_than = std::chrono::seconds(age.get<std::uint64_t>());
  const auto forecast = purges_->survey(name, older_than);
  if (!forecast) return problem{problem_type::no_leader, "The queue's shard did not respond. Retry later.", {}};
  json out{{"begun", false},
           {"messages", forecast->survey.selected},
           {"claimed", forecast->claimed},
           {"exact", forecast->survey.exact}};
  if (body.value("dry_run", false)) return out;
  if (auto noted = o_.audit->write(
          {"queue-purge",
           what.who,
           "begins",
           what.request_id,
           {{"queue", name.tenant + '/' + name.queue}, {"older_than_s", std::to_string(older_than.count() / 1000)}}});
      !noted)
    return problem{problem_type::not_written, noted.error().context, {}};
  auto begun = purges_->start(*forecast);
  if (!begun) return problem_from(begun.error());
  out["begun"] = true;
  out["task"] = std::move(*begun);
  return out;
}

queue_api::answer queue_api::delete_messages(const order& command) {
  const auto request = parse_chosen_messages(command.body, command.of ? command.of->account : "");
  if (!request || !request->worker.empty() || request->runs_now) return invalid_chosen_messages();
  const auto& name = request->queue;
  if (command.of && !command.of->covers(name)) return not_theirs();
  const auto count = request->ids.size();
  if (!request->dry_run) {
    const auto logged = o_.audit->write({"queue-purge",
                                         command.who,
                                         "begins",
                                         command.request_id,
                                         {{"queue", name.tenant + '/' + name.queue}, {"ids", std::to_string(count)}}});
    if (!logged) return problem{problem_type::not_written, logged.error().context, {}};
  }
  const auto removed = delete_chosen_messages(views_->scanner(), *request);
  if (!removed) return problem_from(removed.error());
  json counts{{"removed", removed->count}, {"skipped", count - std::min(count, removed->count)}};
  if (removed->copies_remain > 0) counts["copies_remain"] = removed->copies_remain;
  if (request->dry_run) removed->preview.write(counts);
  return counts;
}

queue_api::answer queue_api::retry_messages(const order& command) {
  const auto request = parse_chosen_messages(command.body, command.of ? command.of->account : "");
  if (!request) return invalid_chosen_messages();
  if (command.of && !command.of->covers(request->queue)) return not_theirs();
  if (!request->worker.empty() && !message_access_of(command.of, o_).shows_content)
    return problem{problem_type::forbidden,
                   "Operators cannot select workers, because dashboard.bodies hides them. Use a key of the account.",
                   {}};
  const auto jobs = retry_chosen_jobs(views_->scanner(), *request);
  if (!jobs) return problem_from(jobs.error());
  const auto count = request->ids.size();
  json counts{{"retried", jobs->count},
              {"refused", jobs->refused},
              {"skipped", count - std::min(count, jobs->count + jobs->refused)}};
  if (!request->worker.empty())
    counts.update(json{{"worker", request->worker}, {"last_attempts", jobs->last_attempts}});
  if (request->runs_now) counts["run_now"] = true;
  return counts;
}

} // namespace burrow
