// The file of `burrow export`, and the steps that make a cluster match it. No I/O.
#pragma once

#include "actors/gateway/api/references.hpp"
#include "cluster/base/result.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct file_reference {
  std::string account;
  reference value;
  std::int64_t line = 0;
};

/// A section without a value is absent from the file, and is left alone even with --prune.
struct definitions {
  using json = nlohmann::ordered_json;
  std::optional<std::map<std::string, json>> tenants; ///< by name; each has all fields of tenant_definition()
  std::optional<std::vector<json>> keys;              ///< each has all fields of key_definition()
  std::optional<std::map<std::string, json>> queues;  ///< the queue's own settings, by ACCOUNT/QUEUE
  /// By subscription_name(); each has all fields of subscription_definition().
  std::optional<std::map<std::string, json>> subscriptions;
  std::optional<std::map<std::string, json>> schedules{}; ///< by schedule_name()
  std::set<std::string> ignored_resumes{}; ///< the schedules whose `"paused": false` only an export of 0.3.0 wrote
  std::set<std::string> shared_sources{};  ///< ACCOUNT/QUEUE of those that may have a route that the key cannot see
  std::map<std::string, json> creation_pauses{};  ///< by the name of a queue or schedule; see creation_pauses.hpp
  std::set<std::string> exported_subscriptions{}; ///< those of SNS that have the form in which an export writes them
  std::vector<file_reference> references{};
  std::vector<std::string> warnings{}; ///< of the parser
  bool is_for_dev = false;             ///< the parser ignores the attributes that a node for tests ignores
};

/// The fields that the file keeps of a tenant or key of the admin API, with defaults for those that are missing.
[[nodiscard]] definitions::json tenant_definition(const definitions::json& tenant);
[[nodiscard]] definitions::json key_definition(const definitions::json& key);
/// The same for a subscription of read_subscriptions(). It keeps the id and the header values, which the file omits.
[[nodiscard]] definitions::json subscription_definition(const definitions::json& subscription);
/// A valid policy as an object, or null if it is empty. It stays text if an object would round one of its integers.
[[nodiscard]] definitions::json filter_definition(const std::string& policy);
/// Why `apply` cannot create this subscription, and what to do instead. Empty if it can.
[[nodiscard]] std::string_view reason_not_to_create(const definitions::json& subscription);
/// The fields that a subscription has to control its delivery, with their defaults. The file has only those
/// that differ.
[[nodiscard]] definitions::json subscription_control_defaults();
/// `ACCOUNT/QUEUE -> TARGET`. This identifies a subscription in any cluster, because a queue has each target once.
[[nodiscard]] std::string subscription_name(const definitions::json& subscription);

[[nodiscard]] std::string definitions_text(const definitions& all);
/// Reads JSON or YAML. Error: invalid_parameter, which names the first wrong item and its line.
[[nodiscard]] result<definitions> parse_definitions(std::string_view text, bool is_for_dev = false);

/// One request.
struct apply_step {
  std::string action; ///< create, change or delete
  std::string kind;   ///< tenant, key, queue, subscription or schedule
  std::string name, detail;
  std::string method, path;
  definitions::json body;   ///< null if there is none
  std::string source{};     ///< ACCOUNT/QUEUE of a subscription or schedule that is created or changed
  std::string preference{}; ///< the value of the header Prefer, if any
  /// Adjacent steps with the same method and the same layer do not depend on each other. Only queues have one.
  std::optional<std::size_t> layer{};
};

/// A key of the file that has an issuer, and is meant to work.
struct key_to_review {
  std::string name;
  definitions::json fields; ///< as /admin/v1/keys/review takes them
};

struct apply_plan {
  std::vector<apply_step> steps;     ///< in the order in which they must run
  std::vector<std::string> warnings; ///< differences that the steps leave
  std::size_t not_in_file = 0;       ///< keys, queue settings, subscriptions and schedules that --prune would delete
  std::vector<std::string> notes{};  ///< what the file has, but is not meant to be created
  std::vector<key_to_review> keys_to_review{};
  std::vector<std::string> kept_pauses{};    ///< plan_apply() adds them to the warnings, or to the notes
  std::set<std::string> deleted_receivers{}; ///< ACCOUNT/QUEUE of those that the file names, but does not create
};

struct apply_options {
  bool prune = false;
  bool creates_secrets = false; ///< whether there is a place for the secrets of new keys and webhooks
  std::int64_t now_unix = 0;
  bool serves_zaqar = false;
  std::set<std::string> existing_queues{}; ///< ACCOUNT/QUEUE, also of those without settings
  bool accepts_pauses = false;
};

/// `current` must have all sections.
[[nodiscard]] apply_plan plan_apply(const definitions& current, const definitions& wanted,
                                    const apply_options& options);

} // namespace burrow
