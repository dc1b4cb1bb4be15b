// The flags and arguments with which a command was called.
#pragma once

#include "node/cli/client/failure.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct named_queue {
  std::string account, name;

  /// Splits at the first slash. Either part may be empty.
  [[nodiscard]] static named_queue split(const std::string& text);
  /// Below /v1.0.
  [[nodiscard]] std::string path() const;
  /// ACCOUNT/QUEUE, safe to print.
  [[nodiscard]] std::string shown() const;
};

enum class output_format { table, json, jsonl };

/// What every command knows: the shared flags, and its own arguments after them.
struct cli_context {
  std::string endpoint;             ///< --endpoint; empty = not given: endpoint_of() says which is meant
  std::string named_context;        ///< --context
  std::string tls_ca;               ///< --tls-ca or BURROW_TLS_CA; empty = those that this machine trusts
  std::string certificate;          ///< --client-certificate: shown in the place of a key
  std::optional<std::string> proxy; ///< --proxy
  output_format output = output_format::table;
  bool heads = true, yes = false, quiet = false, color = true;
  double timeout_s = 30;
  bool has_timeout_flag = false;
  std::vector<std::string> words;                           ///< arguments that are no flags
  std::vector<std::pair<std::string, std::string>> options; ///< own flags, without the dashes
  named_queue target; ///< the account, queue or topic of the first argument, from resolve_target()

  [[nodiscard]] std::string option(std::string_view name, std::string_view otherwise = "") const;
  [[nodiscard]] bool has(std::string_view name) const;
  /// A decimal number; it is a usage error if it is none or out of range. `unit` follows the range in the error.
  [[nodiscard]] std::uint64_t number(std::string_view name, std::uint64_t otherwise, std::uint64_t low,
                                     std::uint64_t high, std::string_view unit = {}) const;
  /// The same for a time, which may be written `90`, `15m` or `2h`.
  [[nodiscard]] std::uint64_t seconds(std::string_view name, std::uint64_t otherwise, std::uint64_t low,
                                      std::uint64_t high) const;
};

} // namespace burrow
