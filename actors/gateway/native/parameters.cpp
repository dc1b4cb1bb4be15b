#include "actors/gateway/native/parameters.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/gateway/api/setting_advice.hpp"
#include "actors/gateway/api/unread_input.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/timestamp.hpp"
#include "actors/gateway/api/names.hpp"
#include "cluster/base/nearest.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>

namespace burrow {
namespace {

struct name_bit {
  std::string_view name;
  parameter_set bit;
};
constexpr std::array known_names = {
    name_bit{"ttl", with_ttl},
    name_bit{"hide", with_hide},
    name_bit{"limit", with_limit},
    name_bit{"marker", with_marker},
    name_bit{"match_hidden", with_match_hidden},
    name_bit{"detail", with_detail},
    name_bit{"wait", with_wait},
    name_bit{"persistent", with_persistent},
    name_bit{"order", with_order},
    name_bit{"priority", with_priority},
    name_bit{"cursor", with_cursor},
    name_bit{"on_empty", with_on_empty},
    name_bit{"receipt", with_receipt},
    name_bit{"prefix", with_prefix},
    name_bit{"include_empty", with_include_empty},
    name_bit{"match_meta", with_match_meta},
    name_bit{"take", with_take},
    name_bit{"purge", with_purge},
    name_bit{"copies", with_copies},
    name_bit{"keep_origin", with_keep_origin},
    name_bit{"publish", with_publish},
    name_bit{"at", with_at},
    name_bit{"if_claimed", with_if_claimed},
    name_bit{"from_export", with_from_export},
    name_bit{"name", with_name},
    name_bit{"role", with_role},
    name_bit{"id", with_id},
    name_bit{"state", with_state},
    name_bit{"group", with_group},
    name_bit{"run_now", with_run_now},
};
constexpr parameter_set repeatable_names = with_match_meta | with_id;

/// Its place in `known_names`; their size: there is none.
std::size_t index_of(std::string_view name) {
  std::size_t at = 0;
  while (at < known_names.size() && known_names[at].name != name) ++at;
  return at;
}

template <class Number, class Target>
bool set_numeric_parameter(std::string_view text, Number high, Target& out) {
  const auto x = whole_number(text, 0, high);
  if (!x) return false;
  out = static_cast<Number>(*x);
  return true;
}

bool set_limit(std::string_view text, std::optional<std::uint64_t>& out) {
  // More than a number holds is still a number: all.
  while (text.size() > 1 && text.front() == '0') text.remove_prefix(1);
  if (text.find_first_not_of("0123456789") != std::string_view::npos) return false;
  if (text.size() > 18) return out = std::numeric_limits<std::int64_t>::max(), true;
  const auto x = whole_number(text, 1, std::numeric_limits<std::int64_t>::max());
  if (!x) return false;
  out = static_cast<std::uint64_t>(*x);
  return true;
}

bool set_wait(std::string_view text, duration& out) {
  std::optional<std::uint64_t> seconds;
  if (text == "0") return out = duration{0}, true;
  if (!set_limit(text, seconds) && !whole_number(text, 0, 0)) return false;
  constexpr std::uint64_t most = std::chrono::duration_cast<std::chrono::seconds>(limits::http_wait_max).count();
  out = std::chrono::seconds{static_cast<std::int64_t>(std::min(seconds.value_or(0), most))};
  return true;
}

template <class Target>
bool set_bool(std::string_view text, Target& out) {
  if (text != "true" && text != "false") return false;
  out = text == "true";
  return true;
}

bool set_detail(std::string_view text, parameter_set known, std::optional<detail_level>& out) {
  constexpr std::array<std::string_view, 6> levels = {"none", "id", "attributes", "body", "all", "full"};
  for (std::size_t i = 0; i < levels.size(); ++i) {
    if (levels[i] != text) continue;
    out = static_cast<detail_level>(i);
    if ((known & settings_only) != 0) return *out == detail_level::all || *out == detail_level::full;
    return (known & names_only) == 0 || *out != detail_level::body;
  }
  return false;
}

/// ~jobs reads only `full`. It warns of any other value, because 0.6.0 accepts them all.
bool set_lookup_detail(std::string_view text, parameters& out) {
  if (text == "full")
    out.detail = detail_level::full;
  else if (out.ignored.empty())
    out.ignored = "detail";
  return true;
}

bool set_meta(std::string_view text, std::vector<std::pair<std::string, std::string>>& out) {
  const auto colon = text.find(':');
  if (colon == std::string_view::npos || colon == 0 || out.size() == limits::meta_count_max) return false;
  out.emplace_back(text.substr(0, colon), text.substr(colon + 1));
  return true;
}

std::int64_t longest_hide(parameter_set known) {
  return (known & hide_is_delay) != 0 ? limits::delay_s_max : limits::hide_s_max;
}

bool set(parameter_set bit, std::string& value, parameter_set known, parameters& out) {
  switch (bit) {
  case with_ttl: return set_numeric_parameter(value, limits::ttl_s_max, out.ttl);
  case with_hide: return set_numeric_parameter(value, longest_hide(known), out.hide);
  case with_at: out.at = parse_rfc3339(value); return out.at.has_value();
  case with_if_claimed:
    out.waits_if_claimed = value == "wait";
    out.replaces_if_claimed = value == "replace";
    return out.waits_if_claimed || out.replaces_if_claimed;
  case with_limit: return set_limit(value, out.limit);
  case with_marker: out.marker = std::move(value); return true;
  case with_match_hidden: out.match_hidden = equal_ignoring_case(value, "true"); return true;
  case with_detail:
    return (known & with_id) != 0 ? set_lookup_detail(value, out) : set_detail(value, known, out.detail);
  case with_wait: return set_wait(value, out.wait);
  case with_persistent: return set_bool(value, out.persistent);
  case with_order: out.lifo = value == "lifo"; return value == "lifo" || value == "fifo";
  case with_priority: return set_numeric_parameter(value, std::uint8_t{9}, out.priority);
  case with_cursor: out.cursor = std::move(value); return true;
  case with_on_empty: out.empty_is_ok = value == "200"; return value == "200" || value == "404";
  case with_receipt: out.receipt = std::move(value); return true;
  case with_match_meta: return set_meta(value, out.match_meta);
  case with_id: out.ids.push_back(std::move(value)); return true;
  case with_name: out.name = std::move(value); return true;
  case with_role: out.role = std::move(value); return true;
  case with_state: out.state = std::move(value); return true;
  case with_group: out.group = std::move(value); return true;
  case with_prefix: out.prefix = std::move(value); return true;
  case with_include_empty: return set_bool(value, out.include_empty);
  case with_take: out.has_take = true; return set_bool(value, out.take);
  case with_purge: return set_bool(value, out.purge);
  case with_copies: return set_bool(value, out.copies);
  case with_keep_origin: return set_bool(value, out.keep_origin);
  case with_from_export: return set_bool(value, out.from_export);
  case with_publish: return set_bool(value, out.publish);
  case with_run_now: return set_bool(value, out.run_now);
  default: return false;
  }
}

/// What the value may be, for who has sent another.
std::string allowed(parameter_set bit, parameter_set known) {
  const auto seconds = [](std::int64_t most) {
    return "must be " + allowed_seconds(0, static_cast<std::uint64_t>(most)) + ".";
  };
  switch (bit) {
  case with_ttl: return seconds(limits::ttl_s_max);
  case with_hide: return seconds(longest_hide(known));
  case with_at: return std::string{due_time_rule};
  case with_if_claimed: return "must be replace or wait.";
  case with_wait: return "must be a whole number of seconds, 0 or more.";
  case with_limit: return "must be an integer of at least 1.";
  case with_priority: return "must be an integer from 0 to 9.";
  case with_persistent:
  case with_take:
  case with_purge:
  case with_copies:
  case with_keep_origin:
  case with_from_export:
  case with_publish:
  case with_run_now:
  case with_include_empty: return "must be true or false.";
  case with_order: return "must be fifo or lifo.";
  case with_on_empty: return "must be 404 or 200.";
  case with_match_meta: return "must be name:value, and can appear at most 16 times.";
  case with_detail:
    if ((known & settings_only) != 0) return "must be all or full.";
    return (known & names_only) != 0 ? "must be none, id, attributes, all or full."
                                     : "must be none, id, attributes, body, all or full.";
  default: return "has invalid percent-encoding.";
  }
}

std::vector<std::string> parameter_names(parameter_set bits) {
  std::vector<std::string> names;
  for (const auto& one : known_names)
    if ((bits & one.bit) != 0) names.emplace_back(one.name);
  return names;
}

/// `bit` is that of the name, or 0 if no request has it.
problem unread_parameter(std::string_view name, parameter_set bit, parameter_set known) {
  const auto valid = parameter_names(known);
  std::string lower{name.substr(0, 64)};
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 32) : c;
  if (const auto near = bit == 0 ? nearest(lower, valid) : std::nullopt)
    return bad_parameter(name, "is unknown; did you mean " + *near + "?");
  std::string why = bit == 0 ? "is unknown; " : "does not apply here; ";
  if (known == with_take) return bad_parameter(name, why + "the parameters of a claim require take=true.");
  for (const auto& one : valid) why += (&one == valid.data() ? "valid parameters are " : ", ") + one;
  return bad_parameter(name, why + (valid.empty() ? "this request takes no parameters." : "."));
}

/// For a name that the request does not read.
bool is_refused_name(std::string_view name, parameter_set bit, const parameter_rule& rule) {
  if (rule.refused == strictness::none || (bit & rule.tolerated) != 0) return false;
  if (rule.refused == strictness::all) return true;
  const auto is_meant = [name](const std::string& valid) { return is_misspelling(name, valid); };
  return bit == 0 && std::ranges::any_of(parameter_names(rule.known), is_meant);
}

} // namespace

problem bad_parameter(std::string_view name, std::string_view why) {
  return refused_part(request_part::parameter, name, why);
}

std::optional<std::int64_t> whole_number(std::string_view text, std::int64_t low, std::int64_t high) {
  std::int64_t x = 0;
  if (text.empty() || text.front() == '-') return std::nullopt;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), x);
  if (code != std::errc{} || end != text.data() + text.size() || x < low || x > high) return std::nullopt;
  return x;
}

std::optional<problem> read_parameters(std::string_view query, const parameter_rule& rule, parameters& out) {
  std::array<std::optional<std::string_view>, known_names.size()> last; // not decoded
  out.ignored.clear();
  while (!query.empty()) {
    const auto end = query.find('&');
    const std::string_view pair = query.substr(0, end);
    query.remove_prefix(end == std::string_view::npos ? query.size() : end + 1);
    if (pair.empty()) continue;
    const auto equals = pair.find('=');
    const auto name = percent_decoded(pair.substr(0, equals), true);
    const auto value = equals == std::string_view::npos ? std::string_view{} : pair.substr(equals + 1);
    if (!name) return bad_parameter("?", "has invalid percent-encoding.");
    const auto at = index_of(*name);
    const auto bit = at < known_names.size() ? known_names[at].bit : 0;
    if ((bit & rule.known) == 0) {
      if (is_refused_name(*name, bit, rule)) return unread_parameter(*name, bit, rule.known);
      if (out.ignored.empty()) out.ignored = *name;
      continue;
    }
    if ((bit & repeatable_names) == 0) {
      last[at] = value;
      continue;
    }
    auto item = percent_decoded(value, true);
    if (!item || !set(bit, *item, rule.known, out)) return bad_parameter(*name, allowed(bit, rule.known));
  }
  for (std::size_t at = 0; at < known_names.size(); ++at) {
    if (!last[at]) continue;
    auto value = percent_decoded(*last[at], true);
    if (!value || !set(known_names[at].bit, *value, rule.known, out))
      return bad_parameter(known_names[at].name, allowed(known_names[at].bit, rule.known));
  }
  if (out.cursor && out.marker) return bad_parameter("cursor", "cannot be combined with marker.");
  if (out.at && out.hide) return bad_parameter("at", "cannot be combined with hide.");
  return std::nullopt;
}

} // namespace burrow
