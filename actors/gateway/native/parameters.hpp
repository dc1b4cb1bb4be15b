// Query parameters (native.md section 3): values checked, ranges enforced, defaults left to the operation.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "cluster/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

enum class detail_level : std::uint8_t { none, id, attributes, body, all, full };

using parameter_set = std::uint64_t;
/// Parameters that an operation knows. Bits of a set.
enum parameter_name : parameter_set {
  with_ttl = 1,
  with_hide = 2,
  with_limit = 4,
  with_marker = 8,
  with_match_hidden = 16,
  with_detail = 32,
  with_wait = 64,
  with_persistent = 128,
  with_order = 256,
  with_priority = 512,
  with_cursor = 1024,
  with_on_empty = 2048,
  with_receipt = 4096,
  with_prefix = 8192,
  with_include_empty = 16384,
  with_match_meta = 32768,
  /// `detail` is that of accounts and queues: `body` is none of theirs.
  names_only = 65536,
  /// `detail` is that of settings: `all` or `full`.
  settings_only = 131072,
  with_take = 262144,
  with_purge = 524288,
  with_copies = 1048576,
  with_keep_origin = 2097152,
  with_at = 1U << 22U,
  with_if_claimed = 1U << 23U,
  /// `hide` is the delay of an insert, which can be longer than a claim.
  hide_is_delay = 1U << 24U,
  with_publish = 1U << 25U,
  with_from_export = 1U << 26U,
  with_name = 1U << 27U,
  with_role = 1U << 28U,
  with_id = 1U << 29U,
  with_state = 1U << 30U,
  with_group = 1U << 31U,
  with_run_now = 1ULL << 32U,
  /// `state` is that of a part.
  of_parts = 1ULL << 33U,
};

struct parameters {
  std::optional<std::int64_t> ttl, hide; ///< seconds
  std::optional<instant> at;
  std::optional<std::uint64_t> limit;
  std::optional<std::string> marker, cursor, receipt, role, state, group, prefix;
  std::string name;
  bool match_hidden = false;
  std::optional<detail_level> detail;
  duration wait{0};
  std::optional<bool> persistent;
  std::optional<bool> lifo;
  std::uint8_t priority = 0;
  bool empty_is_ok = false; ///< on_empty=200
  bool include_empty = false;
  bool take = false, has_take = false;
  bool purge = false;
  bool copies = true;
  bool keep_origin = false;
  bool from_export = false;
  bool publish = false;
  bool run_now = false;
  bool waits_if_claimed = false, replaces_if_claimed = false;
  std::vector<std::pair<std::string, std::string>> match_meta;
  std::vector<std::string> ids;
  std::string ignored; ///< the first name in the query that was not read
};

/// The parameters of 2011. Its client may send any of them with any request.
inline constexpr parameter_set classic_parameters =
    with_ttl | with_hide | with_limit | with_marker | with_match_hidden | with_detail | with_wait;

/// Which of the names that a request does not read are refused. The others are ignored.
enum class strictness : std::uint8_t { none, misspelt, all };

/// What a request may bring.
struct parameter_rule {
  parameter_set known = 0; ///< with_* bits of what is read; of one that is given twice the last counts
  strictness refused = strictness::none;
  parameter_set tolerated = 0; ///< never refused
};
/// Reads the query into `out`.
[[nodiscard]] std::optional<problem> read_parameters(std::string_view query, const parameter_rule& rule,
                                                     parameters& out);
/// What `at` must be, as the end of a sentence about it.
inline constexpr std::string_view due_time_rule =
    "must be a time in RFC 3339 with an offset, such as 2030-01-31T08:00:00Z, and at most 366 days ahead.";
/// The end of a sentence about an empty receipt.
inline constexpr std::string_view empty_receipt_rule = "is empty; send the receipt that the claim returned.";
/// Celery hides some records for all of their life: the parts of a chord with a `hide` that equals the ttl, and the
/// states of unfinished tasks with one of 365 days.
[[nodiscard]] inline bool expires_unseen(std::optional<std::int64_t> hide, std::optional<std::int64_t> ttl) {
  constexpr std::int64_t hidden_for_life_s = 31'536'000;
  return hide && ttl && *ttl > 0 && *hide > *ttl && *hide != hidden_for_life_s;
}
/// Why that is refused, as the end of a sentence about `hide`.
inline constexpr std::string_view hide_within_ttl_rule =
    "exceeds ttl, so the message would expire before it is due; raise ttl, or use at, from which the ttl counts.";
/// The problem with a parameter; `why` continues a sentence that starts with its name.
[[nodiscard]] problem bad_parameter(std::string_view name, std::string_view why);
/// Decimal digits only, within the range.
[[nodiscard]] std::optional<std::int64_t> whole_number(std::string_view text, std::int64_t low, std::int64_t high);

} // namespace burrow
