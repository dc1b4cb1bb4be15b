#include "actors/gateway/native/settings_json.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/api/references.hpp"
#include "actors/gateway/api/setting_advice.hpp"
#include "actors/text/hex.hpp"
#include "actors/text/json_members.hpp"
#include "cluster/base/bytes.hpp"
#include "cluster/queue/types/settings_table.hpp"

namespace burrow {
namespace {

using queue::setting;
using queue::setting_row;
using queue::setting_type;

// ---- reading ------------------------------------------------------------------------------------------------------

/// Nothing: unset.
void set(queue::queue_rules& rules, setting which, std::optional<std::uint64_t> value) {
  queue::each_rule([&]<class T>(setting s, std::optional<T> queue::queue_rules::*member) {
    if (s == which) rules.*member = value ? std::optional{static_cast<T>(*value)} : std::nullopt;
  });
}

constexpr std::string_view rule_queue_wanted = "Must be a valid queue name.";
constexpr std::string_view rule_claims_wanted = "Must be an integer from 1 to 1000.";
constexpr std::string_view labels_wanted = "A queue can have at most 32 labels.";
constexpr std::string_view label_wanted =
    "A label must have a name of 1 to 64 bytes and a string value of at most 255 bytes.";
static_assert(limits::dead_letter_claims_max == 1000 && limits::labels_max == 32);
static_assert(limits::label_name_bytes_max == 64 && limits::label_bytes_max == 255);

/// Nothing if the JSON value is not allowed for this row.
std::optional<std::uint64_t> parse_scalar(const setting_row& row, std::string_view value) {
  if (row.type == setting_type::boolean) {
    if (value != "true" && value != "false") return std::nullopt;
    return value == "true" ? 1 : 0;
  }
  const auto allowed = row.values();
  if (row.type == setting_type::choice) {
    const auto word = value.starts_with('"') ? json_unquoted(value) : std::string{};
    for (std::uint64_t i = 0; i <= allowed.high; ++i)
      if (row.choices[i] == word) return i;
    return std::nullopt;
  }
  const auto natural = json_natural(value);
  if (!natural) return std::nullopt;
  const auto number = static_cast<std::uint64_t>(*natural);
  return number >= allowed.low && number <= allowed.high ? std::optional{number} : std::nullopt;
}

std::string scalar_wanted(const setting_row& row) {
  if (row.type == setting_type::boolean) return "Must be true or false.";
  const auto allowed = row.values();
  if (row.type == setting_type::seconds) return "Must be " + allowed_seconds(allowed.low, allowed.high) + ".";
  if (row.type != setting_type::choice) return "Must be " + allowed_count(row.name, allowed.low, allowed.high) + ".";
  std::string text = "Must be one of ";
  for (std::uint64_t i = 0; i <= allowed.high; ++i) text.append(i == 0 ? "" : ", ").append(row.choices[i]);
  return text + ".";
}

problem faulty(const std::vector<field_error>& errors) {
  return {problem_type::invalid_settings, {}, errors_member(errors)};
}

class reader {
 public:
  explicit reader(bool patch)
      : patch_(patch) {}
  queue::settings_change out;
  std::uint8_t rule_kept = 0;
  std::string_view dialect_data;

  bool member(std::string_view name, std::string_view value) {
    if (name == "dialect_data" && !patch_) return dialect_data = value, true;
    for (const auto& row : queue::setting_rows)
      if (row.name == name && !row.is_nested()) return read_row(row, value);
    unknown(name);
    return true;
  }

  [[nodiscard]] std::optional<problem> faults() const {
    if (errors_.empty()) return std::nullopt;
    return faulty(errors_);
  }

 private:
  bool read_row(const setting_row& row, std::string_view value) {
    switch (row.type) {
    case setting_type::flags: return flags(row, value);
    case setting_type::dead_letter: return dead_letter(value);
    case setting_type::zone: return zone(value);
    case setting_type::labels: return labels(value);
    default: scalar(row, pointer(row.name), value); return true;
    }
  }

  /// null unsets it. If a name is repeated, the last value counts.
  void scalar(const setting_row& row, std::string_view at, std::string_view value) {
    out.named |= bit_of(*row.number);
    const auto number = parse_scalar(row, value);
    // These defaults have never been stored. To store them would change responses and ETags.
    const bool is_later_default =
        row.version >= queue::version_partitions && row.unset_means.empty() && number == row.default_value;
    set(out.values.rules, *row.number, is_later_default ? std::nullopt : number);
    if (!number && value != "null") fault(at, scalar_wanted(row));
  }

  bool flags(const setting_row& parent, std::string_view value) {
    const auto at = pointer(parent.name);
    std::string names;
    for (const auto& row : queue::setting_rows) {
      if (row.name_in(parent).empty()) continue;
      names.append(names.empty() ? "" : ", ").append(row.name_in(parent));
      set(out.values.rules, *row.number, std::nullopt);
      if (value == "null") out.named |= bit_of(*row.number);
    }
    if (value == "null") return true;
    json_scan scan{value};
    const bool shaped = value.starts_with('{') && json_object(scan, [&](std::string_view name, std::string_view one) {
                          for (const auto& row : queue::setting_rows) {
                            if (name.empty() || row.name_in(parent) != name) continue;
                            // Unlike at the top level, null does not undo an earlier value of the same object.
                            if (one == "null")
                              out.named |= bit_of(*row.number);
                            else
                              scalar(row, at + pointer(name), one);
                            return true;
                          }
                          unknown(name, parent.name);
                          return true;
                        });
    if (!shaped) fault(at, "Must be null or an object with the boolean fields " + names + ".");
    return true;
  }

  bool dead_letter(std::string_view value) {
    out.named |= bit_of(setting::dead_letter);
    auto& rule = out.values.rules.dead_letter;
    rule.reset();
    rule_kept = 0;
    if (value == "null") return true;
    rule.emplace();
    std::uint8_t given = 0;
    json_scan scan{value};
    const bool shaped = value.starts_with('{') && json_object(scan, [&](std::string_view name, std::string_view one) {
                          if (name == "queue")
                            given |= rule_queue, rule_target(*rule, one);
                          else if (name == "max_claims")
                            given |= rule_max_claims, rule_claims(*rule, one);
                          else if (name != "expired")
                            unknown(name, "dead_letter");
                          else if (one == "true" || one == "false" || one == "null")
                            given |= rule_expired, rule->expired = one == "true";
                          else
                            fault("/dead_letter/expired", "Must be true or false.");
                          return true;
                        });
    if (!shaped) return fault("/dead_letter", "Must be null or an object with \"queue\" and \"max_claims\"."), true;
    rule_kept = patch_ ? static_cast<std::uint8_t>(~given & (rule_queue | rule_max_claims | rule_expired)) : 0;
    if (!patch_ && (given & rule_queue) == 0) fault("/dead_letter/queue", rule_queue_wanted);
    if (!patch_ && (given & rule_max_claims) == 0) fault("/dead_letter/max_claims", rule_claims_wanted);
    return true;
  }
  void rule_target(queue::dead_letter_rule& rule, std::string_view value) {
    const auto name = referenced_name(value.starts_with('"') ? json_unquoted(value) : std::string{});
    if (!name) return fault("/dead_letter/queue", rule_queue_wanted);
    rule.queue = *name;
  }
  void rule_claims(queue::dead_letter_rule& rule, std::string_view value) {
    const auto n = json_natural(value).value_or(0);
    if (n < 1 || n > limits::dead_letter_claims_max) return fault("/dead_letter/max_claims", rule_claims_wanted);
    rule.max_claims = static_cast<std::uint16_t>(n);
  }

  bool labels(std::string_view value) {
    out.values.labels.clear();
    out.labels_erased.clear();
    if (value == "null") return out.named |= bit_of(setting::labels), true;
    json_scan scan{value};
    std::size_t count = 0;
    const bool shaped =
        value.starts_with('{') && json_object(scan, [&](std::string_view name, std::string_view one) {
          const bool named = !name.empty() && name.size() <= limits::label_name_bytes_max;
          const bool null = one == "null";
          const std::string text = one.starts_with('"') ? json_unquoted(one) : std::string{};
          if (++count > limits::labels_max) {
            if (count == limits::labels_max + 1) fault("/labels", labels_wanted);
          } else if (!named || text.size() > limits::label_bytes_max || (!null && !one.starts_with('"'))) {
            fault("/labels" + pointer(name), label_wanted);
          } else if (null) {
            out.labels_erased.emplace_back(name);
          } else {
            out.values.labels.insert_or_assign(std::string{name}, text);
          }
          return true;
        });
    if (!shaped) fault("/labels", "Must be null or an object whose values are strings.");
    return true;
  }

  bool zone(std::string_view value) {
    out.named |= bit_of(setting::zone);
    out.values.zone.reset();
    if (value == "null") return true;
    auto text = value.starts_with('"') ? json_unquoted(value) : std::string{};
    if (!name_problem(text).empty())
      fault("/zone", "Must be null or a valid zone name.");
    else
      out.values.zone = std::move(text);
    return true;
  }

  /// "/name" with what RFC 6901 escapes.
  static std::string pointer(std::string_view name) {
    std::string text = "/";
    for (const char c : name.substr(0, limits::name_bytes_max)) {
      if (c == '~')
        text += "~0";
      else if (c == '/')
        text += "~1";
      else
        text += c;
    }
    return utf8_is_valid(text) ? text : "/?";
  }
  void unknown(std::string_view name, std::string_view parent = {}) {
    if (errors_.size() == faults_max) return; // the advice is costly
    fault((parent.empty() ? "" : pointer(parent)) + pointer(name), unknown_setting_text(name, parent));
  }
  void fault(std::string_view at, std::string_view why) {
    if (errors_.size() < faults_max) errors_.push_back({std::string{at}, std::string{why}});
  }

  static constexpr std::size_t faults_max = 32; ///< more are not listed
  bool patch_;
  std::vector<field_error> errors_;
};

// ---- writing ------------------------------------------------------------------------------------------------------

std::optional<std::uint64_t> own_value(const queue::queue_rules& rules, setting which) {
  std::optional<std::uint64_t> out;
  queue::each_rule([&](setting s, auto member) {
    if (s == which && rules.*member) out = static_cast<std::uint64_t>(*(rules.*member));
  });
  return out;
}

std::uint64_t server_value(const setting_row& row, const queue::defaults& server) {
  const auto seconds = [](duration d) {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(d).count());
  };
  switch (*row.number) {
  case setting::default_ttl: return seconds(server.ttl);
  case setting::default_hide: return seconds(server.hide);
  case setting::max_body: return server.body_bytes_max;
  case setting::max_claimed: return server.claimed_max;
  default: return row.default_value;
  }
}

void write_scalar(json_writer& json, const setting_row& row, std::uint64_t value) {
  if (row.type == setting_type::boolean)
    json.value(value != 0);
  else if (row.type == setting_type::choice)
    json.value(row.choices[value]);
  else
    json.value(value);
}

void write_rule(json_writer& json, const std::optional<queue::dead_letter_rule>& rule) {
  if (!rule) {
    json.null();
    return;
  }
  json.begin_object();
  json.member("queue", rule->queue);
  json.member("max_claims", rule->max_claims);
  json.member("expired", rule->expired);
  json.end_object();
}

/// Returns whether the queue sets any of them.
bool write_flags(json_writer& json, const setting_row& parent, const queue::queue_rules& rules) {
  bool is_set = false;
  json.begin_object();
  for (const auto& row : queue::setting_rows) {
    if (row.name_in(parent).empty()) continue;
    const auto value = own_value(rules, *row.number);
    is_set = is_set || value.has_value();
    json.key(row.name_in(parent));
    write_scalar(json, row, value.value_or(row.default_value));
  }
  json.end_object();
  return is_set;
}

/// Writes the queue's value, or else the default; for a scalar that is `fallback`. Returns whether the queue sets it.
bool write_setting(json_writer& json, const setting_row& row, const queue::settings& own, std::uint64_t fallback) {
  switch (row.type) {
  case setting_type::flags: return write_flags(json, row, own.rules);
  case setting_type::dead_letter: write_rule(json, own.rules.dead_letter); return own.rules.dead_letter.has_value();
  case setting_type::zone: json.value(null_if_empty(own.zone.value_or(""))); return own.zone.has_value();
  case setting_type::labels: json.object_of(own.labels); return !own.labels.empty();
  default: break;
  }
  const auto value = row.is_scalar() ? own_value(own.rules, *row.number) : std::nullopt;
  if (!value && !row.unset_means.empty())
    json.null();
  else
    write_scalar(json, row, value.value_or(fallback));
  return value.has_value();
}

} // namespace

std::variant<settings_read, problem> read_settings(std::string_view text, bool patch) {
  reader in(patch);
  bool shaped = utf8_is_valid(text);
  if (shaped) {
    json_scan scan{text};
    scan.space();
    shaped = json_object(scan, [&](std::string_view name, std::string_view value) { return in.member(name, value); }) &&
             scan.done();
  }
  if (!shaped) return problem{problem_type::invalid_json, "The request body must be a JSON object.", {}};
  if (auto bad = in.faults()) return *bad;
  return settings_read{std::move(in.out), in.rule_kept, in.dialect_data};
}

problem too_many_labels() { return conflicting_setting("/labels", labels_wanted); }

problem conflicting_setting(std::string_view pointer, std::string_view why) {
  return faulty({{std::string{pointer}, std::string{why}}});
}

std::string conflict_with_partitions(std::string_view name, const queue::settings& next) {
  if (next.rules.priority_max() > 0 || next.rules.lifo.value_or(false))
    return "Several partitions require order = fifo and priorities = 1.";
  if (queue::deduplication_scope_of(name, next) == queue::deduplication_scope::queue)
    return "An SQS FIFO queue with several partitions requires the attribute DeduplicationScope = messageGroup.";
  return {};
}

problem incomplete_rule(std::uint8_t members) {
  std::vector<field_error> errors;
  if ((members & rule_queue) != 0) errors.push_back({"/dead_letter/queue", std::string{rule_queue_wanted}});
  if ((members & rule_max_claims) != 0) errors.push_back({"/dead_letter/max_claims", std::string{rule_claims_wanted}});
  return faulty(errors);
}

std::string settings_json(const queue::settings& own, const queue::defaults& server, bool with_sources,
                          std::string_view dialect_data, std::uint16_t version) {
  json_writer json;
  json.begin_object();
  for (const auto& row : queue::setting_rows) {
    if (row.is_nested()) continue;
    if (row.is_optional() && row.number && !own_value(own.rules, *row.number)) continue;
    json.key(row.name);
    if (with_sources) json.begin_object().key("value");
    const auto fallback = row.is_scalar() ? server_value(row, server) : row.default_value;
    // Before version_0_10, a queue without this setting has one priority.
    const bool has_one_priority =
        row.number == setting::priorities && !own.rules.priorities && version < queue::version_0_10;
    if (has_one_priority) json.value(fallback);
    const bool is_own = !has_one_priority && write_setting(json, row, own, fallback);
    if (!with_sources) continue;
    json.member("from", is_own ? "queue" : fallback != row.default_value ? "server" : "shipped");
    json.end_object();
  }
  if (!dialect_data.empty())
    json.begin_object("dialect_data").key("value").raw(dialect_data).member("from", "queue").end_object();
  return json.end_object().take();
}

void write_default_setting(json_writer& json, const setting_row& row) {
  write_setting(json, row, {}, row.default_value);
}

std::string settings_tag(const queue::defaults& server, std::uint16_t version) {
  std::string tag;
  append_hex(tag, hash_of(settings_json({}, server, false, {}, version)).low, 8);
  return tag;
}

} // namespace burrow
