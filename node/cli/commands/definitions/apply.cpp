// `burrow export` and `burrow apply`: tenants, keys, queue settings and subscriptions as a file.
#include "node/cli/commands/definitions/apply.hpp"

#include "actors/common/text_file.hpp"
#include "cluster/identity/claims.hpp"
#include "cluster/identity/credential.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/files/document.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/base/files/private_file.hpp"
#include "node/base/output.hpp"
#include "node/base/text.hpp"
#include "node/base/url_passwords.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/concurrent_requests.hpp"
#include "node/cli/client/erased_endings.hpp"
#include "node/cli/client/keys.hpp"
#include "node/cli/client/managed_queues.hpp"
#include "node/cli/output/progress.hpp"
#include "node/cli/commands/definitions/apply_check.hpp"
#include "node/cli/commands/definitions/creation_pauses.hpp"
#include "node/cli/commands/definitions/definitions.hpp"
#include "node/cli/commands/definitions/file_references.hpp"
#include "node/cli/commands/definitions/kept_settings.hpp"
#include "node/cli/commands/definitions/owner_scope.hpp"
#include "node/cli/commands/definitions/schedule_definitions.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/endpoints.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cmath>
#include <ctime>
#include <filesystem>
#include <map>
#include <ranges>
#include <set>

namespace burrow {
namespace {

bool may_have_rounded_integer(const cli_json& value) {
  if (value.is_structured()) return std::any_of(value.begin(), value.end(), may_have_rounded_integer);
  return value.is_number_float() && std::abs(value.get<double>()) >= 0x1p63;
}

/// Reads the filter of a subscription_definition() again, with all digits.
cli_json read_exact_filter(cli_client& client, const cli_json& subscription) {
  const auto source = named_queue::split(text_of(subscription, "source"));
  const auto reply = client.send("GET", source.path() + "/~subscriptions/" + url_segment(text_of(subscription, "id")));
  const auto parsed = parse_documents(reply.body, [](std::string_view, std::string_view) { return true; });
  if (!parsed || parsed->empty() || !parsed->front().root.contains("filter")) throw foreign_response(reply);
  return filter_definition(exact_json_text(parsed->front().root.at("filter")));
}

/// Reads the definitions of a cluster, or with a tenant's key those of its account.
class definitions_reader {
 public:
  definitions_reader(cli_client& client, bool shows_progress)
      : client_(client)
      , bar_("reading queue settings", shows_progress, "queues") {
    client.retry(retry_policy::all);
  }

  definitions read() {
    definitions out;
    out.tenants.emplace();
    out.keys.emplace();
    own_account_ = account_of_key(client_);
    if (own_account_.empty()) read_identities(out);
    read_accounts(out);
    read_settings(out);
    return out;
  }

  /// After read(). Empty for an operator.
  [[nodiscard]] const std::string& own_account() const { return own_account_; }

  /// After read(): ACCOUNT/QUEUE of the queues that were left out, because the caller may only read them.
  [[nodiscard]] const std::set<std::string>& unmanaged() const { return unmanaged_; }

  /// After read(): the messages in the backlogs of all subscriptions.
  [[nodiscard]] std::uint64_t undelivered() const { return undelivered_; }

  /// Whether clients must authenticate.
  bool read_authentication() {
    const auto settings = client_.get("/admin/v1/config", json_array);
    return std::any_of(settings.begin(), settings.end(), [](const cli_json& setting) {
      return text_of(setting, "key") == "auth" && text_of(setting, "value") != "none";
    });
  }

  /// After read().
  apply_facts read_facts() {
    if (!own_account_.empty()) { // a tenant cannot read the node's settings, so the node alone applies them
      facts_.webhooks_allow = "0.0.0.0/0, ::/0, 169.254.0.0/16";
      return facts_;
    }
    const auto settings = client_.get("/admin/v1/config", json_array);
    const auto shards = client_.get("/admin/v1/shards", "shards");
    for (const auto& setting : settings) {
      const auto key = text_of(setting, "key"), value = text_of(setting, "value");
      if (key == "webhooks.allow") facts_.webhooks_allow = value;
      if (key == "zaqar") facts_.serves_zaqar = !value.empty();
      if (key == "limits.queues") facts_.queues_max = parse_number(value).value_or(0);
      if (key == "limits.subscriptions") facts_.subscriptions_max = parse_number(value).value_or(0);
      if (key == "limits.schedules") facts_.schedules_max = parse_number(value).value_or(0);
      if (key == "limits.partitions") facts_.partitions_max = parse_number(value).value_or(facts_.partitions_max);
    }
    // The first shard holds the metadata.
    if (const auto count = shards.at("shards").size(); count > 1)
      facts_.partitions_max = std::min<std::uint64_t>(facts_.partitions_max, count - 1);
    return facts_;
  }

 private:
  void read_identities(definitions& out) {
    auto& tenants = out.tenants.value();
    auto& keys = out.keys.value();
    for (const auto& tenant : read_all(client_, "/admin/v1/tenants", "tenants")) {
      if (tenant.at("deleted") == true)
        facts_.deleted_tenants.insert(text_of(tenant, "tenant"));
      else
        tenants.emplace(text_of(tenant, "tenant"), tenant_definition(tenant));
    }
    for (const auto& key : read_all(client_, "/admin/v1/keys", "keys")) {
      const bool of_service = key.at("role") == "operator" || key.at("role") == "monitor";
      if (of_service || (key.at("tenant").is_string() && tenants.contains(text_of(key, "tenant"))))
        keys.push_back(key_definition(key));
    }
  }

  /// Reads the subscriptions and schedules, and the names of the queues that have settings.
  void read_accounts(definitions& out) {
    auto& subscriptions = out.subscriptions.emplace();
    auto& schedules = out.schedules.emplace();
    const bool is_operator = own_account_.empty();
    for (const auto& account : is_operator ? read_account_names(client_) : std::vector{own_account_}) {
      if (facts_.deleted_tenants.contains(account)) continue;
      const auto listing = is_operator ? read_account(client_, account) : read_own_account(client_, account);
      facts_.queues.insert(listing.queues.begin(), listing.queues.end());
      unmanaged_.insert(listing.unmanaged.begin(), listing.unmanaged.end());
      configured_.insert(configured_.end(), listing.configured.begin(), listing.configured.end());
      for (const auto& queue : listing.scheduled) {
        for (const auto& schedule : read_schedules(client_, {account, queue}, true)) {
          const auto item = schedule_definition(schedule);
          schedules.emplace(schedule_name(item), item);
        }
      }
      for (const auto& subscription : listing.subscriptions) {
        auto item = subscription_definition(subscription);
        if (may_have_rounded_integer(item.at("filter"))) item["filter"] = read_exact_filter(client_, item);
        subscriptions.emplace(subscription_name(item), item);
        undelivered_ += message_count(subscription.at("backlog"));
      }
    }
  }

  void read_settings(definitions& out) {
    std::vector<cli_json> own(configured_.size(), cli_json::object());
    const auto read_queue = [&](cli_client& client, std::size_t index) {
      const auto all = client.get(named_queue::split(configured_[index]).path() + "/~settings?detail=full", "paused");
      for (const auto& setting : all.items())
        if (setting.value().at("from") == "queue") own[index][setting.key()] = setting.value().at("value");
    };
    std::size_t done = 0;
    send_concurrently(client_, configured_.size(), read_queue, [&] { bar_.show(++done, configured_.size()); });
    auto& queues = out.queues.emplace();
    for (std::size_t index = 0; index < own.size(); ++index) queues[configured_[index]] = std::move(own[index]);
  }

  cli_client& client_;
  progress_bar bar_;
  apply_facts facts_;
  std::string own_account_;
  std::vector<std::string> configured_; ///< ACCOUNT/QUEUE
  std::set<std::string> unmanaged_;
  std::uint64_t undelivered_ = 0;
};

void note_subscriptions_of_other_apis(const definitions& all) {
  for (const auto& [name, subscription] : all.subscriptions.value())
    if (const auto reason = reason_not_to_create(subscription); !reason.empty())
      fmt::print(stderr, "note: subscription {} is exported, but apply cannot create it; {}\n", one_line(name, 200),
                 reason);
}

void note_exported_pauses(const definitions& all) {
  for (const auto& [name, pause] : all.creation_pauses)
    fmt::print(stderr, "note: an operator has paused {} {}; where it does not exist, the file creates it paused\n",
               all.queues.value().contains(name) ? "queue" : "schedule", one_line(name, 200));
  for (const auto& [name, subscription] : all.subscriptions.value())
    if (subscription.at("paused") == true)
      fmt::print(stderr, "note: subscription {} is exported as paused, so applying the file pauses it\n",
                 one_line(name, 200));
}

int export_definitions(const cli_context& context) {
  cli_client client(context);
  definitions_reader reader(client, !context.quiet);
  auto all = reader.read();
  warn_of_unmanaged(reader.unmanaged());
  all.creation_pauses = operator_pauses(all);
  if (!context.quiet) note_exported_pauses(all);
  if (reader.own_account().empty()) {
    if (!reader.read_authentication()) // then every account number is valid
      for (auto& entry : all.tenants.value()) entry.second.at("numbers").clear();
  } else {
    all.tenants.reset();
    all.keys.reset();
    for (const auto& note : omit_hidden_routes(all, {})) fmt::print(stderr, "warning: {}\n", note);
  }
  if (!context.quiet) note_subscriptions_of_other_apis(all);
  if (!context.quiet && reader.undelivered() > 0)
    fmt::print(stderr,
               "note: subscriptions have {}, which a move by export leaves behind; see burrow subscription list\n",
               human_count(reader.undelivered(), "undelivered message"));
  const auto text = definitions_text(all);
  if (!context.has("out")) {
    keep_piped_output_exact();
    fmt::print("{}", text);
    return exit_done;
  }
  or_fail(write_private_file(context.option("out"), text), exit_failed);
  return exit_done;
}

void print_apply_plan(const cli_context& context, const apply_plan& plan) {
  cli_json list = cli_json::array();
  std::vector<std::vector<std::string>> rows;
  for (const auto& step : plan.steps) {
    list.push_back({{"action", step.action},
                    {"kind", step.kind},
                    {"name", mask_url_passwords(step.name)},
                    {"detail", step.detail}});
    rows.push_back({step.action, step.kind, one_line(step.name, 80), one_line(step.detail, 400)});
  }
  if (!print_json_list(context, list))
    fmt::print("{}",
               rows.empty() ? "no changes\n" : table_text({"ACTION", "KIND", "NAME", "DETAIL"}, rows, context.heads));
  for (const auto& warning : plan.warnings) fmt::print(stderr, "warning: {}\n", one_line(warning, 400));
  for (const auto& note : plan.notes)
    if (!context.quiet) fmt::print(stderr, "note: {}\n", one_line(note, 400));
  if (!plan.kept_pauses.empty() && !context.has("accept-pauses") && !context.quiet)
    fmt::print(stderr, "note: with --accept-pauses, a pause does not change the exit code\n");
  if (plan.not_in_file > 0 && !context.quiet)
    fmt::print(stderr,
               "keys, queues, subscriptions and schedules not in the file: {}; they are kept unless you pass --prune\n",
               plan.not_in_file);
}

/// Writes the secret of a new key or webhook into the directory of --keys-to.
void save_new_secret(const cli_context& context, const apply_step& step, const cli_json& created) {
  const bool is_key = step.kind == "key";
  if (!created.contains(is_key ? "token" : "secret")) return;
  const auto id = text_of(created, "id");
  const auto file = fmt::format("{}/{}.{}", context.option("keys-to"), url_segment(id), is_key ? "key" : "secret");
  const auto text = is_key ? text_of_key({"", text_of(created, "token")}) : text_of(created, "secret") + '\n';
  if (const auto written = write_private_file(file, text); !written)
    throw cli_failure(exit_failed, "{0}; the {1} {2} was created, but its secret is lost: delete the {1}",
                      written.error().context, step.kind, id);
  if (!context.quiet)
    fmt::print(stderr, "the {} for {} is in {}\n", is_key ? "key" : "secret", one_line(step.name, 80), file);
}

/// Returns the exit code.
int run_apply_step(const cli_context& context, cli_client& client, const apply_step& step) {
  // Repeating a POST whose outcome is unknown could create a second key.
  client.retry(step.method == "POST" ? retry_policy::refusals : retry_policy::all);
  request_options request{.json = step.body};
  if (!step.preference.empty()) request.headers.emplace_back("Prefer", step.preference);
  if (step.method == "DELETE") request.expected = {404};
  const auto reply = client.send(step.method, step.path, std::move(request));
  if (reply.status == 404 && !client.may_have_repeated()) throw failure_of(reply);
  if (step.method != "POST") return exit_done;
  const auto done = json_of(reply, step.kind == "subscription" ? "id" : "missing");
  save_new_secret(context, step, done);
  return warn_of_missing(done);
}

/// Lifetimes count from the time of the plan, which the confirmation and earlier steps leave behind.
apply_step delayed_step(apply_step step, std::int64_t delay_s) {
  for (const auto* const field : {"expires_s", "ttl"})
    if (step.body.contains(field) && step.body.at(field) > 0)
      step.body[field] = std::max<std::int64_t>(step.body.at(field).get<std::int64_t>() - delay_s, 1);
  return step;
}

bool are_independent(const apply_step& a, const apply_step& b) {
  return a.layer && a.layer == b.layer && a.method == b.method;
}

/// Stops at the first failure, because later steps may depend on it.
int run_apply_plan(const cli_context& context, cli_client& client, const apply_plan& plan, std::int64_t planned_unix) {
  std::atomic<bool> has_warnings = !plan.warnings.empty();
  progress_bar bar("applying", !context.quiet, "changes");
  std::size_t done = 0;
  for (const auto& steps : plan.steps | std::views::chunk_by(are_independent)) {
    const auto run_step = [&](cli_client& connection, std::size_t index) {
      const auto& step = steps[static_cast<std::ptrdiff_t>(index)];
      try {
        if (run_apply_step(context, connection, delayed_step(step, std::time(nullptr) - planned_unix)) != exit_done)
          has_warnings = true;
      } catch (const cli_failure& failure) {
        throw failure.followed_by(fmt::format("cannot {} {} {}", step.action, step.kind, one_line(step.name, 80)));
      }
    };
    try {
      send_concurrently(client, steps.size(), run_step, [&] { bar.show(++done, plan.steps.size()); });
    } catch (const cli_failure& failure) {
      throw cli_failure(failure.code, "{}; {} of {} changes were applied. Fix the cause and repeat the command",
                        failure.what(), done, plan.steps.size())
          .caused_by(failure.http_status);
    }
  }
  return has_warnings ? exit_warnings : exit_done;
}

/// If the plan deletes or disables the key that this command uses, no request can follow that step.
void change_own_key_last(const cli_context& context, apply_plan& plan) {
  const auto token = key_of(context, endpoint_of(context));
  std::stable_partition(plan.steps.begin(), plan.steps.end(), [&](const apply_step& step) {
    if (step.kind != "key" || step.action == "create") return true;
    // A token does not say which key it uses.
    return !identity::may_be_jwt(token) && !token.starts_with("brw_" + step.name + '_');
  });
}

/// The same for keys that the node may find equal, and must therefore see in one request.
std::string review_group_of(const cli_json& key) {
  std::set<std::string> parts;
  for (const auto& condition : key.value("claims", cli_json()))
    parts.insert(identity::fact_of(condition.get<std::string>()));
  for (const auto& pattern : key.value("queues", cli_json())) parts.insert(pattern.get<std::string>());
  return cli_json::array({text_of(key, "issuer"), text_of(key, "tenant"), text_of(key, "role"), parts}).dump();
}

struct review_batch {
  std::vector<std::string> names;
  cli_json request{{"keys", cli_json::array()}, {"ignore", cli_json::array()}};
};

std::vector<review_batch> review_batches(const definitions& current, const apply_plan& plan) {
  constexpr std::size_t batch_bytes = 12'000; // leaves room for one more group within the limits of a request
  struct key_group {
    std::vector<const key_to_review*> declared;
    std::vector<std::string> ending_ids;
  };
  std::map<std::string, key_group> groups;
  for (const auto& key : plan.keys_to_review) groups[review_group_of(key.fields)].declared.push_back(&key);
  std::set<std::string> ending;
  for (const auto& step : plan.steps)
    if (step.kind == "key" && (step.action == "delete" || text_of(step.body, "action") == "disable"))
      ending.insert(step.name);
  for (const auto& key : current.keys.value())
    if (const auto id = text_of(key, "id"); ending.contains(id)) groups[review_group_of(key)].ending_ids.push_back(id);
  std::vector<review_batch> batches;
  for (const auto& entry : groups) {
    if (entry.second.declared.empty()) continue;
    if (batches.empty() || batches.back().request.dump().size() >= batch_bytes) batches.emplace_back();
    auto& batch = batches.back();
    for (const auto& id : entry.second.ending_ids) batch.request["ignore"].push_back(id);
    for (const auto* const key : entry.second.declared) {
      batch.names.push_back(key->name);
      batch.request["keys"].push_back(key->fields);
    }
  }
  return batches;
}

/// The node's warnings about the conditions of the file's keys. Unlike the plan's own, they leave the exit code alone.
std::vector<std::string> review_declared_keys(cli_client& client, const definitions& current, const apply_plan& plan) {
  std::vector<std::string> warnings;
  try {
    for (const auto& batch : review_batches(current, plan)) {
      const auto reviews = json_of(client.send("POST", "/admin/v1/keys/review", {.json = batch.request}), "keys");
      for (std::size_t index = 0; index < batch.names.size(); ++index)
        for (const auto& warning : reviews.at("keys").at(index).at("warnings"))
          warnings.push_back(one_line(fmt::format("key {}: {}", batch.names[index], warning.get<std::string>()), 1500));
    }
  } catch (const cli_failure& failure) {
    warnings.push_back(fmt::format("cannot review the conditions of the keys: {}", failure.what()));
  }
  return warnings;
}

/// The file asks for these losses, so they leave the exit code alone too.
std::vector<std::string> erasure_warnings(cli_client& client, const definitions& current, const apply_plan& plan) {
  const auto& queues = current.queues.value();
  optional_reads reads(client);
  std::vector<std::string> warnings;
  for (const auto& step : plan.steps) {
    if (step.kind != "queue" || !queues.contains(step.name)) continue;
    auto warning = erased_endings_warning(reads, named_queue::split(step.name), queues.at(step.name), step.body);
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  return warnings;
}

std::string refused_step_text(const refused_step& refused) {
  return fmt::format("cannot {} {} {}, so nothing was changed: {}", refused.step->action, refused.step->kind,
                     one_line(refused.step->name, 80), one_line(refused.reason, 400));
}

int apply_definitions(const cli_context& context) {
  if (!context.has("file")) throw cli_failure(exit_usage, "-f FILE is required; burrow export writes such a file");
  auto wanted = read_definitions_file(context.option("file"));
  if (context.has("keys-to")) check_keys_directory(context.option("keys-to"));
  cli_client client(context);
  definitions_reader reader(client, !context.quiet);
  auto current = reader.read();
  const bool is_tenant = !reader.own_account().empty();
  if (is_tenant) check_own_account(wanted, reader.own_account());
  const auto facts = reader.read_facts();
  const auto references = resolve_file_references(client, current, facts.queues, wanted);
  const auto omitted = is_tenant ? omit_hidden_routes(current, wanted) : std::vector<std::string>{};
  const std::int64_t planned_unix = std::time(nullptr);
  auto plan = plan_apply(current, wanted,
                         {context.has("prune"), context.has("keys-to"), planned_unix, facts.serves_zaqar, facts.queues,
                          context.has("accept-pauses")});
  change_own_key_last(context, plan);
  if (is_tenant && context.has("dry-run") && !plan.steps.empty())
    plan.notes.emplace_back("with a tenant's key, a dry run does not check the node's limits or webhooks.allow");
  for (const auto& notes : {reference_notes(references, plan), omitted})
    plan.notes.insert(plan.notes.end(), notes.begin(), notes.end());
  print_apply_plan(context, plan);
  for (const auto& warning : reference_warnings(references, plan))
    fmt::print(stderr, "warning: {}\n", one_line(warning, 1500));
  if (is_tenant) check_queue_rights(client, plan);
  if (const auto refused = find_refused_step(current, facts, plan))
    throw cli_failure(refused->code, refused_step_text(*refused));
  for (const auto& warning : review_declared_keys(client, current, plan)) fmt::print(stderr, "warning: {}\n", warning);
  for (const auto& warning : erasure_warnings(client, current, plan)) fmt::print(stderr, "warning: {}\n", warning);
  if (context.has("dry-run") || plan.steps.empty()) return plan.warnings.empty() ? exit_done : exit_warnings;
  const auto changes = human_count(plan.steps.size(), "change");
  confirm(context, fmt::format("This applies {}.", changes));
  restore_written_arns(wanted, plan);
  const int code = run_apply_plan(context, client, plan, planned_unix);
  if (!context.quiet) fmt::print(stderr, "applied {}\n", changes);
  return code;
}

constexpr cli_flag export_definitions_flags[] = {{"out", "FILE", "Replace this file. Default: standard output."}};
constexpr cli_flag apply_definitions_flags[] = {
    {"file", "FILE", "The definitions as YAML or JSON, or - for standard input; also -f. Required."},
    {"dry-run", "", "Show and check the plan, but change nothing."},
    {"prune", "",
     "Also delete keys, queue settings, subscriptions and schedules that are not in the file. Tenants and messages are "
     "kept, except for the backlog of a deleted subscription."},
    {"accept-pauses", "", "Do not exit with 8 because a queue, subscription or schedule stays paused."},
    {"keys-to", "DIR",
     "Create missing keys and webhooks, and write their new secrets here. Default: only report them."},
};

} // namespace

definitions read_definitions_file(const std::string& path, bool is_for_dev) {
  const auto text = or_fail(read_text_input(path), exit_usage);
  return or_fail(parse_definitions(text, is_for_dev), exit_usage, (path == "-" ? "standard input" : path) + ": ");
}

void check_keys_directory(const std::string& directory) {
  std::error_code ignored;
  if (std::filesystem::is_directory(directory, ignored) && ::access(directory.c_str(), W_OK) == 0) return;
  throw cli_failure(exit_usage, "--keys-to: {} is not a writable directory", directory);
}

result<void> apply_unattended(cli_client& client, definitions wanted, const std::string& keys_to) try {
  definitions_reader reader(client, false);
  const auto current = reader.read();
  const auto facts = reader.read_facts();
  const auto references = resolve_file_references(client, current, facts.queues, wanted);
  const std::int64_t planned_unix = std::time(nullptr);
  auto plan = plan_apply(current, wanted, {false, !keys_to.empty(), planned_unix, facts.serves_zaqar, facts.queues});
  for (const auto& warning : reference_warnings(references, plan))
    spdlog::warn("definitions: {}", one_line(warning, 1500));
  for (const auto& note : reference_notes(references, plan)) spdlog::info("definitions: {}", one_line(note, 1500));
  if (const auto refused = find_refused_step(current, facts, plan))
    return error{errc::config_invalid, refused_step_text(*refused)};
  for (const auto& warning : plan.warnings) spdlog::warn("definitions: {}", one_line(warning, 400));
  for (const auto& warning : review_declared_keys(client, current, plan)) spdlog::warn("definitions: {}", warning);
  for (const auto& warning : erasure_warnings(client, current, plan)) spdlog::warn("definitions: {}", warning);
  for (const auto& note : plan.notes) spdlog::info("definitions: {}", one_line(note, 400));
  for (const auto& step : plan.steps)
    if (step.action != "create")
      spdlog::info("definitions: {} {} {}: {}", step.action, step.kind, one_line(step.name, 80),
                   one_line(step.detail, 400));
  restore_written_arns(wanted, plan);
  cli_context context;
  context.quiet = true;
  context.options.emplace_back("keys-to", keys_to);
  run_apply_plan(context, client, plan, planned_unix);
  spdlog::info("definitions: applied {}", human_count(plan.steps.size(), "change"));
  return {};
} catch (const cli_failure& failure) {
  return error{errc::unavailable, failure.what()}; // the node decides whether it can start without the file
}

std::vector<cli_command> definition_commands() {
  return {
      {"export", "burrow export [--out FILE]",
       "Write tenants, their limits, key descriptions, queue settings, subscriptions and schedules as JSON. The output "
       "contains no secrets and no messages. An owner gets the queues, subscriptions and schedules of its account.",
       "  burrow export --out cluster.json\n", export_definitions_flags, arg::list(), export_definitions},
      {"apply", "burrow apply -f FILE [--dry-run] [--prune] [--accept-pauses] [--keys-to DIR]",
       "Make the cluster match a file of burrow export. The command shows its plan and asks before it changes "
       "anything. "
       "It is safe to repeat, and deletes nothing without --prune.",
       "  burrow apply -f cluster.json --dry-run\n  burrow apply -f cluster.json --yes\n", apply_definitions_flags,
       arg::list(), apply_definitions},
  };
}

} // namespace burrow
