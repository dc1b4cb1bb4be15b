// Orders about tenants and keys, as JSON has them: read and checked, then carried out on the identity table. A secret
// leaves the node once, in the answer to the order that made it.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "actors/identity/identity_changes.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// The members of an order, each checked when it is read; the first mistake is kept.
class order_reader {
 public:
  explicit order_reader(const nlohmann::ordered_json& body)
      : body_(body) {}

  [[nodiscard]] bool has(const char* key) const { return body_.contains(key); }
  std::string text(const char* key);
  std::optional<std::uint64_t> number(const char* key, std::uint64_t most);
  std::vector<std::string> texts(const char* key);
  bool flag(const char* key);
  void wrong(std::string why, problem_type type = problem_type::malformed);
  [[nodiscard]] const std::optional<problem>& mistake() const { return mistake_; }

 private:
  const nlohmann::ordered_json& body_;
  std::optional<problem> mistake_;
};

struct key_change {
  std::string action, id; ///< of the key that it is about; of `create` the new one's
  std::optional<identity::credential> made;
  std::string secret;    ///< of `made`; empty: it has a certificate or an issuer
  bool replaces = false; ///< the certificate was that of a tenant's key which is gone with its tenant
  duration overlap{0};
};
[[nodiscard]] key_change read_key_order(order_reader& order, const identity_store& known, instant now,
                                        const std::string& who);

/// Why a request to create a key would be refused, unless that depends on other keys.
[[nodiscard]] std::optional<problem> check_new_key(const nlohmann::ordered_json& body, bool tenant_exists);
/// Why the fields of a request about a tenant would be refused.
[[nodiscard]] std::optional<problem> check_tenant_request(const nlohmann::ordered_json& body);

struct tenant_order {
  std::string action, tenant;
  std::optional<std::uint64_t> stored_bytes, queues, requests, bytes, weight;
  std::optional<std::string> label;
  std::optional<std::vector<std::uint64_t>> aliases;
  std::uint64_t number = 0; ///< of a new one
  bool begins_anew = false; ///< likewise
  /// A token creates it, and `label` is the project's name. It is no error if another node has done that first, and the
  /// request does not wait for other nodes to confirm: they read the tenant from shard 0 if they lack it.
  bool is_project = false;
};
[[nodiscard]] tenant_order read_tenant_order(order_reader& order, const identity_store& known);

/// Lets all keys in again that are off since a restore; those that were disabled before stay so.
[[nodiscard]] result<identity_changes::round> enable_restored(identity_changes table, std::uint16_t from);

/// Names of nodes that do not know of the change yet. Errors: those of identity_changes::change(), and
/// message_not_found (no such key), account_not_found (no such tenant), already_exists.
[[nodiscard]] result<std::vector<std::string>> carry_out(identity_changes table, const key_change& what, instant now);
[[nodiscard]] result<std::vector<std::string>> carry_out(identity_changes table, const tenant_order& what, instant now);
/// What an operator is told of such an error.
[[nodiscard]] problem problem_of_order(const error& why);

} // namespace burrow
