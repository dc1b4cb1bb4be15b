#include "actors/gateway/native/settle_json.hpp"

#include "actors/gateway/api/job_json.hpp"
#include "actors/gateway/api/setting_advice.hpp"
#include "actors/gateway/native/job_values.hpp"
#include "actors/text/json_members.hpp"
#include "cluster/base/utf8.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace burrow {
namespace {

// Indexed by queue::job_outcome and by queue::settled_state.
constexpr std::array<std::string_view, 5> outcome_names = {"done", "retry", "reject", "release", "wait"};
constexpr std::array<std::string_view, 5> settled_state_names = {"", "deleted", "delayed", "visible", "dead"};

/// The JSON text of each field of an entry; empty if it is absent or null.
struct raw_outcome {
  std::string_view id, receipt, result, result_omitted, stack, reason, parts;
  outcome_fields report;

  std::string_view* field(std::string_view name) {
    if (name == "id") return &id;
    if (name == "stack") return &stack;
    if (name == "reason") return &reason;
    if (name == "parts") return &parts;
    if (name == "result") return &result;
    if (name == "result_omitted") return &result_omitted;
    return name == "receipt" ? &receipt : report.field(name);
  }
};

/// Returns what is wrong with the fields; empty if nothing is.
std::string read_result_fields(const raw_outcome& raw, queue::settle_target& target) {
  if (raw.result.empty() && raw.result_omitted.empty()) return {};
  if (target.outcome != queue::job_outcome::done)
    return "Fields result and result_omitted apply only to the outcome done.";
  if (raw.result_omitted.empty()) {
    job_value value = read_job_result(raw.result);
    target.result = std::move(value.text);
    target.result_omitted = value.omitted;
  } else if (raw.result_omitted == R"("too_large")") {
    target.result_omitted = queue::result_omission::too_large;
  } else if (raw.result_omitted == R"("invalid")") {
    target.result_omitted = queue::result_omission::invalid;
  } else {
    return "Field result_omitted must be too_large or invalid.";
  }
  return {};
}

/// Returns what is wrong with the fields; empty if nothing is.
std::string read_diagnostic_fields(const raw_outcome& raw, queue::settle_target& target) {
  if (!raw.stack.empty()) {
    if (target.error.empty()) return "Field stack requires the field error.";
    if (!raw.stack.starts_with('"')) return "Field stack must be a string.";
    target.stack = cut_error_text(json_unquoted(raw.stack), queue::job_stack_bytes_max);
  }
  if (raw.reason.empty()) return {};
  if (target.outcome != queue::job_outcome::release) return "Field reason applies only to the outcome release.";
  if (!raw.reason.starts_with('"')) return "Field reason must be a string.";
  target.reason = cut_error_text(json_unquoted(raw.reason), queue::release_reason_bytes_max);
  return {};
}

/// Returns what is wrong with the field; empty if nothing is.
std::string read_parts_field(const raw_outcome& raw, queue::settle_target& target) {
  if (target.outcome != queue::job_outcome::wait)
    return raw.parts.empty() ? "" : "Field parts applies only to the outcome wait.";
  const auto key = raw.parts.starts_with('"') ? parse_parts_key(json_unquoted(raw.parts)) : std::nullopt;
  if (!key) return "The outcome wait needs the field parts, with the key that ~parts has returned for the total.";
  target.parts = *key;
  return {};
}

/// Returns what is wrong with the entry; empty if nothing is.
std::string read_outcome(const raw_outcome& raw, settle_entry& entry) {
  auto& target = entry.target;
  if (!raw.id.starts_with('"') || raw.id.size() == 2) return "Field id is required, and must be a string.";
  if (!raw.receipt.starts_with('"')) return "Field receipt is required, and must be a string.";
  target.id = json_unquoted(raw.id);
  entry.receipt = json_unquoted(raw.receipt);
  if (auto why = raw.report.read_into(target, "done, retry, reject, release or wait"); !why.empty()) return why;
  if (auto why = read_diagnostic_fields(raw, target); !why.empty()) return why;
  if (auto why = read_parts_field(raw, target); !why.empty()) return why;
  target.running = raw.report.running_time();
  if (!target.running && !raw.report.running_ms.empty()) return "Field running_ms must be a whole number, 0 or more.";
  return read_result_fields(raw, target);
}

/// Reads valid JSON. Each function returns false at the first mistake.
class settle_reader {
 public:
  bool read_envelope(std::string_view text) {
    json_scan scan{text};
    scan.space();
    std::string_view array;
    const bool is_object = json_object(scan, [&](std::string_view name, std::string_view value) {
      array = value;
      if (name == "messages") return true;
      mistake = problem{problem_type::invalid_json, unknown_field(name) + "the only field is messages.", {}};
      return false;
    });
    return is_object && read_list(array);
  }

  std::vector<settle_entry> entries;
  std::optional<problem> mistake; ///< absent after a mistake in the structure

 private:
  static std::string unknown_field(std::string_view name) {
    return "Field " + cut_error_text(std::string{name}) + " is unknown; ";
  }

  bool read_list(std::string_view array) {
    json_scan scan{array};
    if (!scan.take('[')) return false;
    if (scan.take(']')) return true;
    while (entries.size() < limits::batch_entries_max) {
      if (!read_entry(scan)) return false;
      if (!scan.take(',')) return true;
    }
    mistake = problem{problem_type::batch_too_large, "A batch can have at most 100 entries.", {}};
    return false;
  }

  bool read_entry(json_scan& scan) {
    raw_outcome raw;
    const bool is_object = json_object(scan, [&](std::string_view name, std::string_view value) {
      auto* const field = raw.field(name);
      if (field == nullptr)
        return refuse_entry(unknown_field(name) +
                            "use id, receipt, outcome, after, error, stack, reason, result, parts and running_ms.");
      *field = value == "null" ? std::string_view{} : value;
      return true;
    });
    if (!is_object) return false;
    settle_entry entry;
    if (const auto why = read_outcome(raw, entry); !why.empty()) return refuse_entry(why);
    entries.push_back(std::move(entry));
    return true;
  }

  bool refuse_entry(const std::string& why) {
    const field_error invalid{"/messages/" + std::to_string(entries.size()), why};
    mistake = problem{problem_type::invalid_parameter, why, errors_member({invalid})};
    return false;
  }
};

} // namespace

std::string_view* outcome_fields::field(std::string_view name) {
  if (name == "outcome") return &outcome;
  if (name == "after") return &after;
  if (name == "running_ms") return &running_ms;
  return name == "error" ? &error : nullptr;
}

std::optional<duration> outcome_fields::running_time() const {
  const auto ms = running_ms.empty() ? std::nullopt : json_natural(running_ms);
  return ms ? std::optional(std::min(duration{*ms}, queue::running_time_max)) : std::nullopt;
}

std::optional<queue::job_outcome> outcome_fields::kind() const {
  if (!outcome.starts_with('"')) return std::nullopt;
  const auto* const found = std::ranges::find(outcome_names, json_unquoted(outcome));
  if (found == outcome_names.end()) return std::nullopt;
  return static_cast<queue::job_outcome>(found - outcome_names.begin());
}

std::string outcome_fields::read_into(queue::settle_target& target, std::string_view allowed) const {
  using queue::job_outcome;
  const auto known = kind();
  if (!known) return "Field outcome must be " + std::string(allowed) + ".";
  target.outcome = *known;
  if (!after.empty()) {
    if (target.outcome != job_outcome::retry && target.outcome != job_outcome::release)
      return "Field after applies only to the outcomes retry and release.";
    const auto seconds = json_natural(after);
    if (!seconds || *seconds > limits::hide_s_max)
      return "Field after must be " + allowed_seconds(0, limits::hide_s_max) + ".";
    target.after = std::chrono::seconds(*seconds);
  }
  if (error.empty()) return {};
  if (target.outcome != job_outcome::retry && target.outcome != job_outcome::reject)
    return "Field error applies only to the outcomes retry and reject.";
  if (!error.starts_with('"')) return "Field error must be a string.";
  target.error = cut_error_text(json_unquoted(error));
  return {};
}

std::variant<std::vector<settle_entry>, problem> read_settle_batch(std::string_view text, bool may_be_empty) {
  std::string repaired;
  if (!json_is_valid(text)) {
    repaired = replace_invalid_members(text, "result", R"("result_omitted": "invalid")").value_or("");
    text = json_is_valid(repaired) ? std::string_view{repaired} : std::string_view{};
  }
  settle_reader reader;
  if (!reader.read_envelope(text))
    return reader.mistake.value_or(
        problem{problem_type::invalid_json,
                R"(The body must be valid JSON of the form {"messages": [{"id", "receipt", "outcome"}, ...]}.)",
                {}});
  if (reader.entries.empty() && !may_be_empty)
    return problem{problem_type::invalid_json, "A batch must have at least one entry.", {}};
  return std::move(reader.entries);
}

void write_settled_state(json_writer& json, const queue::target_result& result) {
  json.member("state", settled_state_names.at(static_cast<std::size_t>(result.state)));
  json.member("hide", std::chrono::ceil<std::chrono::seconds>(result.delay).count());
}

std::string cut_error_text(std::string text, std::size_t bytes_max) {
  text.resize(utf8_prefix(text, bytes_max).size());
  return text;
}

} // namespace burrow
