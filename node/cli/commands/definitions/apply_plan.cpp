// What `burrow apply` has to do. An old file must not undo a decision about security or delete messages, so it never
// enables a key, resumes a tenant or a subscription, or deletes a tenant.
#include "actors/gateway/api/subscription_table.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/timestamp.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/unstored_defaults.hpp"
#include "node/cli/commands/definitions/creation_pauses.hpp"
#include "node/cli/commands/definitions/dead_letter_order.hpp"
#include "node/cli/commands/definitions/definitions.hpp"
#include "node/cli/commands/definitions/kept_settings.hpp"
#include "node/cli/commands/definitions/schedule_definitions.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

namespace burrow {
namespace {

using apply_json = definitions::json;
using value_by_path = std::map<std::string, std::string>;

/// Every value that is set, so that equal definitions compare equal however they are written.
value_by_path set_values(const apply_json& object) {
  value_by_path out;
  const auto flat = object.flatten();
  for (const auto& leaf : flat.items()) {
    // The flags within `paused` and `dead_letter` default to false.
    const bool is_unset_flag = leaf.value() == false && std::ranges::count(leaf.key(), '/') == 2;
    if (leaf.value().is_null() || is_unset_flag) continue;
    auto path = leaf.key().substr(1);
    std::ranges::replace(path, '/', '.');
    out.emplace(std::move(path), leaf.value().dump());
  }
  return out;
}

/// For example `max_body: 1024 -> 2048, zone: "a" -> unset`; empty if they are equal.
std::string differences(const apply_json& before, const apply_json& after) {
  const auto old_values = set_values(before), new_values = set_values(after);
  std::string out;
  const auto add = [&](const std::string& path, const std::string& change) {
    out += fmt::format("{}{}: {}", out.empty() ? "" : ", ", path, change);
  };
  for (const auto& [path, value] : new_values) {
    const auto old = old_values.find(path);
    if (old == old_values.end() && after.contains(path) && is_unstored_default(path, after.at(path))) continue;
    if (old == old_values.end())
      add(path, one_line(value, 40));
    else if (old->second != value)
      add(path, one_line(old->second, 40) + " -> " + one_line(value, 40));
  }
  for (const auto& [path, value] : old_values)
    if (!new_values.contains(path)) add(path, one_line(value, 40) + " -> unset");
  return out;
}

/// Replaces `numbers` in both by the aliases to set, if any are new. None is removed, because clients may still use it.
void plan_aliases(apply_json& before, apply_json& after) {
  auto all = before.at("numbers");
  for (const auto& number : after.at("numbers"))
    if (std::find(all.begin(), all.end(), number) == all.end()) all.push_back(number);
  if (all != before.at("numbers")) {
    before["aliases"] = apply_json(before.at("numbers"));
    after["aliases"] = all;
  }
  before.erase("numbers");
  after.erase("numbers");
}

void plan_tenant(const apply_json* current, const apply_json& wanted, apply_plan& plan) {
  const std::string name = wanted.at("tenant");
  const auto add = [&](const char* action, std::string detail, apply_json body) {
    plan.steps.push_back({action, "tenant", name, std::move(detail), "POST", "/admin/v1/tenants", std::move(body)});
  };
  auto before = current != nullptr ? *current : tenant_definition({{"tenant", name}});
  auto after = wanted;
  const bool was_suspended = before.at("suspended"), is_suspended = after.at("suspended");
  before.erase("suspended");
  after.erase("suspended");
  plan_aliases(before, after);
  auto detail = differences(before, after);
  after["action"] = current != nullptr ? "set" : "create";
  if (current == nullptr || !detail.empty())
    add(current != nullptr ? "change" : "create", std::move(detail), std::move(after));
  if (is_suspended && !was_suspended) add("change", "suspend", {{"action", "suspend"}, {"tenant", name}});
  if (was_suspended && !is_suspended)
    plan.warnings.push_back(fmt::format("tenant {0} is suspended; to resume it, run burrow tenant resume {0}", name));
}

void plan_tenants(const definitions& current, const definitions& wanted, const apply_options& options,
                  apply_plan& plan) {
  if (!wanted.tenants || !current.tenants) return;
  for (const auto& [name, tenant] : *wanted.tenants) {
    const auto found = current.tenants->find(name);
    plan_tenant(found == current.tenants->end() ? nullptr : &found->second, tenant, plan);
  }
  for (const auto& entry : *current.tenants)
    if (options.prune && !wanted.tenants->contains(entry.first))
      plan.warnings.push_back(fmt::format(
          "tenant {} is not in the file; to delete it with its messages, use burrow tenant delete", entry.first));
}

/// What a key allows. A new key gets a new id, so this identifies it when the file is applied again.
apply_json key_rights(apply_json key) {
  for (const auto* const field : {"id", "expires", "disabled"}) key.erase(field);
  return key;
}

std::string key_name(const apply_json& key) {
  const auto text = [&](const char* field) {
    return key.at(field).is_string() ? key.at(field).get<std::string>() : "";
  };
  const auto label = text("label");
  return text("role") + (text("tenant").empty() ? "" : " of " + text("tenant")) +
         (label.empty() ? "" : " (" + label + ")");
}

constexpr auto never_expires = std::numeric_limits<std::int64_t>::max();
/// A lifetime is sent in seconds, and the node counts them from the arrival of the request, by its own clock.
constexpr std::int64_t expiry_margin_s = 60;

/// Of a key or subscription, in Unix time.
std::int64_t expiry_of(const apply_json& item) {
  const auto& text = item.at("expires");
  const auto at = text.is_string() ? parse_timestamp(text.get<std::string>()) : std::nullopt;
  return at ? at->ms / 1000 : never_expires;
}

bool has_same_expiry(const apply_json& a, const apply_json& b) {
  return std::abs(expiry_of(a) - expiry_of(b)) <= expiry_margin_s;
}

std::string expiry_change(const apply_json& before, const apply_json& after) {
  const auto shown = [](const apply_json& text) { return text.is_string() ? text.get<std::string>() : "never"; };
  return fmt::format("expires: {} -> {}", shown(before.at("expires")), shown(after.at("expires")));
}

void plan_key_review(const apply_json& key, bool exists, apply_plan& plan) {
  if (key.at("issuer").is_null() || key.at("disabled") == true) return;
  auto fields = apply_json::object();
  for (const auto* const name : {"tenant", "role", "queues", "issuer", "claims"})
    if (!key.at(name).is_null()) fields[name] = key.at(name);
  if (exists) fields["id"] = key.at("id");
  plan.keys_to_review.push_back({exists ? key.at("id").get<std::string>() : "for " + key_name(key), std::move(fields)});
}

void plan_new_key(const apply_json& key, const apply_options& options, apply_plan& plan) {
  if (const bool has_expired = expiry_of(key) <= options.now_unix; has_expired || key.at("disabled") == true)
    return plan.notes.push_back(fmt::format("key for {} is skipped, because it {}", key_name(key),
                                            has_expired ? "has expired" : "is disabled"));
  plan_key_review(key, false, plan);
  apply_json body{{"action", "create"}};
  const auto rights = key_rights(key);
  for (const auto& field : rights.items())
    if (!field.value().is_null()) body[field.key()] = field.value();
  if (expiry_of(key) != never_expires)
    body["expires_s"] = static_cast<std::uint64_t>(expiry_of(key) - options.now_unix);
  // This includes keys without a secret: one that was deleted to revoke it would work again at once.
  if (!options.creates_secrets)
    return plan.warnings.push_back(
        fmt::format("key for {} does not exist; pass --keys-to DIR to create it", key_name(key)));
  plan.steps.push_back({"create", "key", key_name(key), "", "POST", "/admin/v1/keys", std::move(body)});
}

void add_key_step(const char* action, const char* verb, const apply_json& key, apply_plan& plan) {
  const std::string id = key.at("id");
  plan.steps.push_back({action,
                        "key",
                        id,
                        fmt::format("{} the key for {}", verb, key_name(key)),
                        "POST",
                        "/admin/v1/keys",
                        {{"action", verb}, {"id", id}}});
}

void plan_existing_key(const apply_json& current, const apply_json& wanted, apply_plan& plan) {
  const std::string id = current.at("id");
  if (wanted.at("disabled") == false) plan_key_review(current, true, plan);
  if (const auto detail = differences(key_rights(current), key_rights(wanted)); !detail.empty())
    plan.warnings.push_back(fmt::format("key {} cannot be changed ({}); remove its id to create another", id, detail));
  if (!has_same_expiry(current, wanted))
    plan.warnings.push_back(fmt::format("key {} cannot be changed ({}); {}", id, expiry_change(current, wanted),
                                        current.at("certificate").is_string() || current.at("issuer").is_string()
                                            ? "delete it and apply the file again"
                                            : "replace it with burrow key rotate --expires"));
  if (wanted.at("disabled") == current.at("disabled")) return;
  if (wanted.at("disabled") == true) return add_key_step("change", "disable", current, plan);
  plan.warnings.push_back(fmt::format("key {0} is disabled; to enable it, run burrow key enable {0}", id));
}

using keys_by_rights = std::multimap<std::string, const apply_json*>;

/// Removes and returns the key that `wanted` describes, or null. A rotation leaves several keys with equal rights: then
/// it is one in the same state, and of those the one that expires last. With `is_exact`, it must also expire as wanted.
const apply_json* take_matching_key(keys_by_rights& keys, const apply_json& wanted, std::int64_t now_unix,
                                    bool is_exact) {
  const auto rank = [&](const keys_by_rights::value_type& entry) {
    const auto& key = *entry.second;
    const bool is_same_state = key.at("disabled") == wanted.at("disabled");
    const bool is_candidate =
        expiry_of(key) > now_unix && (!is_exact || (is_same_state && has_same_expiry(key, wanted)));
    return std::tuple{is_candidate, is_same_state, expiry_of(key)};
  };
  const auto equal = keys.equal_range(key_rights(wanted).dump());
  const auto best = std::ranges::max_element(equal.first, equal.second, {}, rank);
  if (best == equal.second || !std::get<0>(rank(*best))) return nullptr;
  return keys.extract(best).mapped();
}

void plan_keys(const definitions& current, const definitions& wanted, const apply_options& options, apply_plan& plan) {
  if (!wanted.keys || !current.keys) return;
  std::map<std::string, const apply_json*> unmatched;
  for (const auto& key : *current.keys) unmatched.emplace(key.at("id").get<std::string>(), &key);
  std::vector<const apply_json*> without_id;
  for (const auto& key : *wanted.keys) {
    const auto found = unmatched.extract(key.at("id").is_string() ? key.at("id").get<std::string>() : "");
    if (found.empty())
      without_id.push_back(&key);
    else
      plan_existing_key(*found.mapped(), key, plan);
  }
  // A disabled or expired key is never created, so it must not take the place of a working one with the same rights.
  std::stable_partition(without_id.begin(), without_id.end(), [&](const apply_json* key) {
    return key->at("disabled") == false && expiry_of(*key) > options.now_unix;
  });
  keys_by_rights by_rights;
  for (const auto& entry : unmatched) by_rights.emplace(key_rights(*entry.second).dump(), entry.second);
  std::erase_if(without_id, [&](const apply_json* key) {
    if (key->at("disabled") == true) return false;
    const auto* const found = take_matching_key(by_rights, *key, options.now_unix, true);
    if (found != nullptr) plan_key_review(*found, true, plan);
    return found != nullptr;
  });
  for (const auto* const key : without_id) {
    if (const auto* const found = take_matching_key(by_rights, *key, options.now_unix, false))
      plan_existing_key(*found, *key, plan);
    else
      plan_new_key(*key, options, plan);
  }
  if (!options.prune) plan.not_in_file += by_rights.size();
  if (!options.prune) return;
  // Operator keys go last: this command may be using one of them.
  for (const bool operators : {false, true})
    for (const auto& entry : by_rights)
      if ((entry.second->at("role") == "operator") == operators) add_key_step("delete", "delete", *entry.second, plan);
}

std::string native_path(const std::string& name) {
  const auto slash = name.find('/');
  return fmt::format("/v1.0/{}/{}", url_segment(name.substr(0, slash)), url_segment(name.substr(slash + 1)));
}

std::string settings_path(const std::string& name) { return native_path(name) + "/~settings"; }

std::uint64_t partitions_in(const apply_json& settings) {
  const auto value = settings.value("partitions", apply_json());
  return value.is_number_unsigned() ? value.get<std::uint64_t>() : 1;
}

/// A queue loses partitions only together with its messages, so apply never asks for fewer.
apply_json keeping_partitions(const std::string& name, const apply_json& current, apply_json wanted, apply_plan& plan) {
  const auto partitions = partitions_in(current);
  if (partitions_in(wanted) >= partitions) return wanted;
  plan.warnings.push_back(fmt::format(
      "queue {0} keeps its {1} partitions, because the number cannot be lowered; put \"partitions\": {1} in the file",
      name, partitions));
  wanted["partitions"] = partitions;
  return wanted;
}

bool defines_topic(const apply_json& settings) {
  return settings.is_object() && settings.value("topic", apply_json()) == true;
}

/// The topics that --prune cannot delete, because it keeps one of their SNS subscriptions to URLs.
std::set<std::string> topics_to_keep(const definitions& current, const definitions& wanted) {
  std::set<std::string> topics;
  if (!current.subscriptions) return topics;
  for (const auto& [name, subscription] : *current.subscriptions) {
    const bool is_in_file = wanted.subscriptions && wanted.subscriptions->contains(name);
    if (!is_in_file && subscription.at("format") == "sns" && !reason_not_to_create(subscription).empty())
      topics.insert(subscription.at("source").get<std::string>());
  }
  return topics;
}

bool has_ungrouped_schedule(const definitions& all, const std::string& name) {
  return all.schedules && std::ranges::any_of(*all.schedules, [&](const auto& entry) {
           return entry.second.at("queue") == name && !entry.second.at("message").contains("group");
         });
}

/// As in SQS, the suffix .fifo orders a queue. That never changes an existing queue, or makes a new one invalid.
bool is_ordered_by_name(const std::string& name, const apply_json& settings, const definitions& current,
                        const definitions& wanted, const apply_options& options) {
  const auto& queues = current.queues.value();
  if (queues.contains(name)) return queues.at(name).value("groups", apply_json()) == "fifo";
  const bool excludes_groups = settings.value("order", apply_json()) == "lifo" ||
                               settings.value("priorities", apply_json()) > 1 || defines_topic(settings) ||
                               has_ungrouped_schedule(wanted, name);
  // With partitions, a FIFO queue of SQS would also need another DeduplicationScope.
  return !excludes_groups && partitions_in(settings) == 1 && !options.existing_queues.contains(name);
}

void plan_queues(const definitions& current, const definitions& wanted, const apply_options& options,
                 apply_plan& plan) {
  if (!wanted.queues || !current.queues) return;
  const auto kept_topics = topics_to_keep(current, wanted);
  const auto needed = queues_needing_settings(current, wanted);
  for (const auto& entry : *current.queues) {
    if (wanted.queues->contains(entry.first) || needed.contains(entry.first)) continue;
    if (options.prune && partitions_in(entry.second) > 1)
      plan.warnings.push_back(
          fmt::format("queue {} is not in the file, but its settings stay, because it has partitions", entry.first));
    else if (options.prune && !held_directions(entry.second).empty())
      plan.kept_pauses.push_back(fmt::format(
          "queue {0} is not in the file, but its settings stay until burrow queue resume {0}", entry.first));
    else if (options.prune && current.shared_sources.contains(entry.first))
      plan.notes.push_back(
          fmt::format("{} is kept, because queues that this key cannot see may depend on it", entry.first));
    else if (options.prune && kept_topics.contains(entry.first))
      plan.notes.push_back(fmt::format("topic {} is kept for its subscriptions to URLs", entry.first));
    else if (options.prune)
      plan.steps.push_back({"delete", "queue", entry.first,
                            defines_topic(entry.second)
                                ? "its settings; it is no longer a topic"
                                : "its settings; messages are kept, but SQS clients no longer see the queue",
                            "DELETE", settings_path(entry.first), nullptr, "", "", std::size_t{0}});
    else
      ++plan.not_in_file;
  }
  for (const auto& [hops, name] : queues_by_hops(*current.queues, *wanted.queues, plan)) {
    const auto& settings = wanted.queues->at(name);
    const auto found = current.queues->find(name);
    const bool exists = found != current.queues->end();
    auto body = exists ? keeping_partitions(name, found->second, settings, plan) : settings;
    if (exists) body = with_kept_settings(name, found->second, std::move(body), plan);
    if (exists) keep_holds(wanted, name, found->second, body, plan);
    if (name.ends_with(".fifo") && is_ordered_by_name(name, body, current, wanted, options))
      body.emplace("groups", "fifo");
    if (name.ends_with(".fifo") && !body.contains("groups"))
      plan.notes.push_back(fmt::format("queue {} is not ordered; to make it a FIFO queue of SQS, add sqs: {{}}", name));
    correct_idle_settings(name, exists ? found->second : apply_json::object(), body, plan);
    if (exists && options.serves_zaqar) note_unmarked_zaqar_defaults(name, found->second, body, plan);
    auto detail = differences(exists ? without_holds(found->second) : apply_json::object(), body);
    if (exists && detail.empty()) continue;
    if (name.ends_with(".fifo")) body.emplace("groups", nullptr); // otherwise the node would go by the name
    // Without this field a PUT would keep the old data.
    if (exists && found->second.contains("dialect_data")) body.emplace("dialect_data", apply_json::object());
    plan.steps.push_back(
        {exists ? "change" : "create", "queue", name, std::move(detail), "PUT", settings_path(name), std::move(body)});
    plan.steps.back().layer = hops;
  }
}

/// The subscription's own path if it exists, or else the path that creates it.
std::string subscription_step_path(const apply_json& subscription) {
  const auto list = native_path(subscription.at("source").get<std::string>()) + "/~subscriptions";
  return subscription.contains("id") ? list + '/' + url_segment(subscription.at("id").get<std::string>()) : list;
}

/// The wanted headers, where null stands for the current value. The error names a header that has none.
result<apply_json> resolve_headers(const apply_json& current, apply_json wanted) {
  for (const auto& header : wanted.items()) {
    if (!header.value().is_null()) continue;
    if (!current.contains(header.key()) || current.at(header.key()).is_null())
      return error{errc::invalid_parameter, fmt::format("add the value of the header {} to the file", header.key())};
    header.value() = current.at(header.key());
  }
  return wanted;
}

/// The error says why the subscription cannot be created.
result<apply_json> new_subscription_body(const apply_json& wanted, const apply_options& options) {
  if (wanted.at("url").is_null()) {
    apply_json body{{"queue", wanted.at("queue")}};
    if (wanted.at("dead_letter").is_string()) body["dead_letter"] = wanted.at("dead_letter");
    return body;
  }
  if (const auto reason = reason_not_to_create(wanted); !reason.empty())
    return error{errc::invalid_parameter, std::string{reason}};
  const auto headers = resolve_headers(apply_json::object(), wanted.at("headers"));
  if (!headers) return headers.error();
  // This also keeps a test cluster from calling the real receivers by accident.
  if (!options.creates_secrets) return error{errc::invalid_parameter, "pass --keys-to DIR to create it"};
  return apply_json{{"url", wanted.at("url")},
                    {"headers", *headers},
                    {"dead_letter", wanted.at("dead_letter")},
                    {"max_attempts", wanted.at("max_attempts")}};
}

/// Returns false if the subscription is needed, but cannot be created.
bool plan_new_subscription(const apply_json& wanted, const apply_options& options, apply_plan& plan) {
  const auto name = subscription_name(wanted);
  const auto warn = [&](const std::string& advice) {
    plan.warnings.push_back(fmt::format("subscription {} does not exist; {}", one_line(name, 200), advice));
    return false;
  };
  const auto expires = expiry_of(wanted);
  if (expires <= options.now_unix) {
    plan.notes.push_back(fmt::format("subscription {} is skipped, because it has expired", one_line(name, 200)));
    return true;
  }
  auto body = new_subscription_body(wanted, options);
  if (!body) return warn(body.error().context);
  if (expires != never_expires) (*body)["ttl"] = expires - options.now_unix;
  const auto controls = subscription_control_defaults();
  for (const auto& field : controls.items())
    if (wanted.at(field.key()) != field.value()) (*body)[field.key()] = wanted.at(field.key());
  const bool paused = wanted.at("paused");
  (*body)["paused"] = paused;
  plan.steps.push_back({"create", "subscription", name, paused ? "paused" : "", "POST", subscription_step_path(wanted),
                        std::move(*body), wanted.at("source").get<std::string>()});
  return true;
}

/// Adds the new ttl to `patch`, and returns whether there is one.
bool plan_subscription_expiry(const apply_json& current, const apply_json& wanted, std::int64_t now_unix,
                              apply_json& patch, apply_plan& plan) {
  if (has_same_expiry(current, wanted)) return false;
  const auto expires = expiry_of(wanted);
  if (expires > now_unix && current.at("format") != "zaqar") {
    patch["ttl"] = expires == never_expires ? 0 : expires - now_unix;
    return true;
  }
  plan.warnings.push_back(
      fmt::format("subscription {} is not changed ({}), because {}", one_line(subscription_name(current), 200),
                  expiry_change(current, wanted),
                  expires > now_unix ? "the Zaqar API manages it"
                                     : "that time has passed; delete it with its backlog, or choose a later time"));
  return false;
}

/// The part of `dialect_data` that decides how SNS delivers. The rest records who subscribed, and through which node.
apply_json sns_delivery_policy(const apply_json& subscription) {
  const auto data = parse_json(subscription.at("dialect_data").get<std::string>());
  return data.contains("DeliveryPolicy") ? data.at("DeliveryPolicy") : apply_json();
}

void report_sns_differences(const apply_json& current, const apply_json& wanted, apply_plan& plan) {
  const auto name = one_line(subscription_name(current), 200);
  if (!current.value("confirmed", true))
    plan.notes.push_back(fmt::format("subscription {} gets no messages until its receiver confirms it", name));
  if (!current.at("dialect_data").is_string() || !wanted.at("dialect_data").is_string()) return;
  if (sns_delivery_policy(current) != sns_delivery_policy(wanted))
    plan.warnings.push_back(fmt::format(
        "subscription {} keeps its DeliveryPolicy; change it with SetSubscriptionAttributes of the SNS API", name));
}

void plan_existing_subscription(const apply_json& current, const apply_json& wanted, std::int64_t now_unix,
                                apply_plan& plan) {
  const auto name = subscription_name(current);
  auto before = apply_json::object(), patch = apply_json::object();
  std::vector<const char*> changeable{"dead_letter", "max_attempts", "paused"};
  for (const auto& row : subscription_rows) changeable.push_back(row.name);
  changeable.insert(changeable.end(), {"filter", "filter_scope", "envelope"});
  for (const auto* const field : changeable) {
    if (current.at(field) == wanted.at(field)) continue;
    before[field] = current.at(field);
    patch[field] = wanted.at(field);
  }
  if (current.at("paused") == true && wanted.at("paused") == false) {
    before.erase("paused");
    patch.erase("paused");
    plan.kept_pauses.push_back(
        fmt::format("subscription {} is paused; to resume it, run burrow subscription resume {} {}",
                    one_line(name, 200), current.at("source").get<std::string>(), current.at("id").get<std::string>()));
  }
  if (current.at("format") != wanted.at("format"))
    plan.warnings.push_back(fmt::format("the format of subscription {} cannot be changed", one_line(name, 200)));
  report_sns_differences(current, wanted, plan);
  auto detail = differences(before, patch);
  if (plan_subscription_expiry(current, wanted, now_unix, patch, plan))
    detail += (detail.empty() ? "" : ", ") + expiry_change(current, wanted);
  const auto headers = resolve_headers(current.at("headers"), wanted.at("headers"));
  if (!headers) {
    plan.warnings.push_back(
        fmt::format("subscription {} keeps its headers; {}", one_line(name, 200), headers.error().context));
  } else if (!differences(current.at("headers"), *headers).empty()) {
    patch["headers"] = *headers;
    detail += detail.empty() ? "headers" : ", headers"; // their values stay out of the plan
  }
  if (patch.empty()) return;
  plan.steps.push_back({"change", "subscription", name, std::move(detail), "PATCH", subscription_step_path(current),
                        std::move(patch), current.at("source").get<std::string>()});
}

/// A changed target is a new subscription. The old one is deleted last, and only if the new one can be created, so that
/// no message goes without a copy.
void plan_subscriptions(const definitions& current, const definitions& wanted, const apply_options& options,
                        apply_plan& plan) {
  if (!wanted.subscriptions || !current.subscriptions) return;
  std::set<std::string> incomplete_sources;
  for (const auto& [name, subscription] : *wanted.subscriptions) {
    if (const auto found = current.subscriptions->find(name); found != current.subscriptions->end())
      plan_existing_subscription(found->second, with_kept_fields(found->second, subscription), options.now_unix, plan);
    else if (!plan_new_subscription(subscription, options, plan))
      incomplete_sources.insert(subscription.at("source").get<std::string>());
  }
  for (const auto& [name, subscription] : *current.subscriptions) {
    if (wanted.subscriptions->contains(name)) continue;
    // Applications create these at run time.
    if (!reason_not_to_create(subscription).empty()) {
      if (options.prune)
        plan.notes.push_back(fmt::format("subscription {} is kept, because apply could not create it again; to delete "
                                         "it, use burrow subscription delete",
                                         one_line(name, 200)));
      continue;
    }
    if (!options.prune)
      ++plan.not_in_file;
    else if (incomplete_sources.contains(subscription.at("source").get<std::string>()))
      plan.warnings.push_back(
          fmt::format("subscription {} is kept until the missing ones of its source exist", one_line(name, 200)));
    else
      plan.steps.push_back({"delete", "subscription", name, "with its undelivered messages", "DELETE",
                            subscription_step_path(subscription), nullptr});
  }
}

/// The node registers a missing receiver when the item that names it is written. This covers the unchanged items.
void plan_missing_receivers(const definitions& current, const definitions& wanted, const apply_options& options,
                            apply_plan& plan) {
  if (!current.queues || !current.subscriptions) return;
  std::set<std::string> written;
  for (const auto& step : plan.steps) written.insert(step.name);
  const auto restored = receivers_to_restore(current, wanted);
  for (const auto& [name, referrer] : queues_needing_settings(current, wanted)) {
    const bool has_settings =
        current.queues->contains(name) || current.shared_sources.contains(name) || written.contains(name);
    const bool referrer_exists = current.queues->contains(referrer) || current.subscriptions->contains(referrer);
    if (has_settings || !referrer_exists || written.contains(referrer) || name.ends_with(sns_topic_suffix())) continue;
    if (!restored.contains(name) && !options.existing_queues.contains(name)) {
      plan.deleted_receivers.insert(name);
      continue;
    }
    apply_json body;
    body["labels"][registered_label] = "true";
    if (name.ends_with(".fifo") && is_ordered_by_name(name, body, current, wanted, options)) body["groups"] = "fifo";
    plan.steps.push_back({"create", "queue", name, "for " + referrer, "PUT", settings_path(name), std::move(body)});
  }
}

/// A queue can cease to be a topic only after its filters are gone, so those steps move behind all planned so far.
void postpone_ends_of_topics(const definitions& current, apply_plan& plan) {
  const auto keeps_its_place = [&](const apply_step& step) {
    return step.kind != "queue" || step.action == "create" || defines_topic(step.body) ||
           !defines_topic(current.queues.value().at(step.name));
  };
  std::stable_partition(plan.steps.begin(), plan.steps.end(), keeps_its_place);
}

} // namespace

apply_plan plan_apply(const definitions& current, const definitions& wanted, const apply_options& options) {
  apply_plan plan;
  plan_tenants(current, wanted, options, plan);
  plan_schedule_deletions(current, wanted, options, plan);
  plan_queues(current, wanted, options, plan);
  plan_subscriptions(current, wanted, options, plan); // after the queues, because it inherits their `groups`
  plan_missing_receivers(current, wanted, options, plan);
  postpone_ends_of_topics(current, plan);
  plan_schedules(current, wanted, plan);
  plan_creation_pauses(wanted, plan);
  plan_keys(current, wanted, options, plan);
  auto& reports = options.accepts_pauses ? plan.notes : plan.warnings;
  reports.insert(reports.end(), plan.kept_pauses.begin(), plan.kept_pauses.end());
  return plan;
}

} // namespace burrow
