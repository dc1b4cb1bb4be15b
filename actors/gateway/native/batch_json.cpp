#include "actors/gateway/native/batch_json.hpp"

#include "actors/gateway/api/setting_advice.hpp"
#include "actors/gateway/api/unread_input.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/timestamp.hpp"
#include "actors/gateway/native/idempotency.hpp"
#include "actors/gateway/native/parameters.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/text/trace_context.hpp"
#include "cluster/base/nearest.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <array>

namespace burrow {
namespace {

problem bad_json(std::string detail) { return {problem_type::invalid_json, std::move(detail), {}}; }
problem too_many() { return {problem_type::batch_too_large, "A batch can have at most 100 entries.", {}}; }

/// Of the envelope and all entries together; a message body is one field. Each unknown field costs a search for a
/// similar name. A full batch with every known field has about 2500.
constexpr std::size_t batch_fields_max = 10'000;
/// Repeated names count each time.
constexpr std::size_t meta_fields_max = 4 * limits::meta_count_max;

problem too_many_fields() {
  return {problem_type::request_too_large, "A batch can have at most 10000 fields outside message bodies.", {}};
}

/// A scan with a limit on the objects and fields that object() interprets.
struct field_scan : json_scan {
  field_scan(std::string_view text, std::size_t fields_max)
      : json_scan(text)
      , most(fields_max) {}
  [[nodiscard]] bool count_field() { return ++fields <= most; }
  [[nodiscard]] bool is_over_limit() const { return fields > most; }

  std::size_t most, fields = 0;
};

/// Calls member(name) with the scan at each value of an object; it must read the value.
template <class Member>
bool object(field_scan& scan, Member member) {
  if (!scan.count_field() || !scan.take('{')) return false;
  if (scan.take('}')) return true;
  for (;;) {
    const char* from = scan.at();
    if (!scan.count_field() || !scan.string()) return false;
    const auto name = json_unquoted({from, static_cast<std::size_t>(scan.at() - from)});
    if (!scan.take(':') || !member(std::string_view{name})) return false;
    if (scan.take('}')) return true;
    if (!scan.take(',')) return false;
  }
}

/// Calls entry() with the scan at each value of an array.
template <class Entry>
bool array(json_scan& scan, Entry entry) {
  if (!scan.take('[')) return false;
  if (scan.take(']')) return true;
  for (;;) {
    if (!entry()) return false;
    if (scan.take(']')) return true;
    if (!scan.take(',')) return false;
  }
}

std::optional<std::string_view> raw_value(json_scan& scan) {
  const char* from = scan.at();
  if (!scan.value()) return std::nullopt;
  return std::string_view{from, static_cast<std::size_t>(scan.at() - from)};
}

constexpr std::array<std::string_view, 16> message_members = {
    "id",    "body",       "body_base64", "content_type", "ttl",      "hide",     "meta",         "priority",
    "group", "persistent", "traceparent", "tracestate",   "producer", "sequence", "dialect_data", "at"};
constexpr std::array<std::string_view, 2> message_envelope = {"messages", "atomic"};
constexpr std::string_view batch_envelope_remedy =
    "a batch has only messages and atomic. To store a JSON document as one message, use ~raw.";
constexpr std::array<std::string_view, 4> parts_envelope = {"parent", "messages", "group", "total"};
constexpr std::string_view parts_envelope_remedy = "~parts has only parent, messages, group and total.";
constexpr std::array<std::string_view, 2> receipt_members = {"id", "receipt"};
constexpr std::array<std::string_view, 2> receipt_envelope = {"messages", "hide"};

/// Members that messages are shown with. Whoever sends back what a list has given him means them as they are, so they
/// are ignored; but not `body_encoding` of a message to be stored, since its body would be kept as Base64.
bool is_shown(std::string_view name) {
  constexpr std::array<std::string_view, 21> shown = {
      "created",          "expires",  "claims", "claims_total",   "receipt",     "cursor",
      "sender",           "trace",    "etag",   "dead_letter",    "due",         "last_error",
      "replacement_hide", "progress", "topic",  "expired_claims", "default_ttl", "original_deduplication_id",
      "run_now",          "part",     "parts"};
  return std::ranges::find(shown, name) != shown.end();
}

/// Why a field is refused. `otherwise` is the remedy if no field in `known` resembles it.
std::string unknown_member(std::string_view name, std::span<const std::string_view> known, std::string_view otherwise) {
  std::vector<std::string> candidates(known.begin(), known.end());
  std::erase(candidates, "at"); // too many short names resemble it
  const auto near = nearest(name, candidates);
  const auto remedy = near ? "did you mean " + *near + "?" : std::string{otherwise};
  return refused_part(request_part::field, name, "is unknown; " + remedy).detail;
}

std::string unknown_message_member(std::string_view name) {
  if (name == "body_encoding") return unknown_member(name, {}, "did you mean body_base64?");
  if (begins_ignoring_case(name, "delay")) return unknown_member(name, {}, "to delay a message, use hide or at.");
  return unknown_member(name, message_members, "the message belongs in body, and your own attributes in meta.");
}

std::string unknown_receipt_member(std::string_view name) {
  if (name == "result" || name == "result_omitted" || name == "stack" || name == "reason")
    return refused_part(request_part::field, name, "does not apply here; send the entry to ~settle.").detail;
  return unknown_member(name, receipt_members, "remove it.");
}

/// The raw values of one entry; empty = absent or null.
struct raw_message {
  std::string_view id, body, body_base64, content_type, ttl, hide, meta, priority, group, persistent, traceparent,
      tracestate, producer, sequence, dialect_data, at;
  std::string_view dead_letter, last_error, topic; ///< used only with keep_origin
  std::string_view default_ttl, deduplication_id;  ///< used only with from_export
  std::string_view part;                           ///< used only by ~parts

  std::string unknown; ///< what is said of the first member that is none of these

  std::string_view* member(std::string_view name) {
    const auto found = std::ranges::find(message_members, name);
    const std::array all = {&id,           &body,  &body_base64, &content_type, &ttl,        &hide,     &meta,
                            &priority,     &group, &persistent,  &traceparent,  &tracestate, &producer, &sequence,
                            &dialect_data, &at};
    static_assert(all.size() == message_members.size());
    return found == message_members.end() ? nullptr : all[static_cast<std::size_t>(found - message_members.begin())];
  }
};

bool read_raw(field_scan& scan, raw_message& out) {
  return object(scan, [&](std::string_view name) {
    const auto value = raw_value(scan);
    if (!value) return false;
    if (name == "dead_letter") out.dead_letter = *value;
    if (name == "last_error") out.last_error = *value;
    if (name == "topic") out.topic = *value;
    if (name == "part") out.part = *value;
    if (name == "default_ttl") out.default_ttl = *value;
    if (name == "original_deduplication_id") out.deduplication_id = *value;
    if (auto* member = out.member(name))
      *member = *value == "null" && name != "body" ? std::string_view{} : *value;
    else if (out.unknown.empty() && !is_shown(name))
      out.unknown = unknown_message_member(name);
    return true;
  });
}

/// False if it is there and no string.
bool string_of(std::string_view raw, std::string& out) {
  if (raw.empty()) return true;
  if (raw.front() != '"') return false;
  out = json_unquoted(raw);
  return true;
}

bool seconds_of(std::string_view raw, std::int64_t most, std::optional<std::int64_t>& out) {
  if (raw.empty()) return true;
  out = json_natural(raw);
  return out && *out <= most;
}

bool due_time_of(std::string_view raw, std::optional<instant>& out) {
  if (raw.empty()) return true;
  if (raw.front() == '"') out = parse_rfc3339(json_unquoted(raw));
  return out.has_value();
}

bool body_of(const raw_message& raw, batch_message& out) {
  if (!raw.body_base64.empty()) {
    std::string text;
    if (!raw.body.empty() || !string_of(raw.body_base64, text)) return false;
    auto bytes = base64_decoded(text);
    if (!bytes) return false;
    out.body = std::move(*bytes);
    return true;
  }
  if (raw.body.empty()) return true;
  if (raw.body.front() == '"') {
    out.body = json_unquoted(raw.body);
    if (out.attributes.content_type.empty()) out.attributes.content_type = "text/plain; charset=utf-8";
  } else {
    out.body = json_compact(raw.body);
    if (out.attributes.content_type.empty()) out.attributes.content_type = "application/json";
  }
  return true;
}

/// What another dialect stores after the body, as `detail=full` showed it.
bool trailer_of(std::string_view raw, batch_message& out) {
  if (raw.empty()) return true;
  std::string text;
  const auto bytes = string_of(raw, text) ? base64_decoded(text) : std::nullopt;
  if (!bytes) return false;
  out.body += *bytes;
  out.attributes.trailer_bytes = static_cast<std::uint32_t>(bytes->size());
  return true;
}

bool meta_of(std::string_view raw, queue::message_attributes& out) {
  if (raw.empty()) return true;
  field_scan scan{raw, meta_fields_max};
  return raw.front() == '{' && object(scan, [&](std::string_view name) {
           const auto value = raw_value(scan);
           std::string text;
           return value && !value->empty() && string_of(*value, text) && add_meta(out, name, std::move(text));
         });
}

/// An export can hold a group of the SQS API, which may have slashes or start with a tilde.
bool is_entry_group(std::string_view group) {
  constexpr std::size_t sqs_group_bytes_max = 128;
  const bool is_sqs_group = !group.empty() && group.size() <= sqs_group_bytes_max &&
                            std::ranges::all_of(group, [](char c) { return c > ' ' && c <= '~'; });
  return is_sqs_group || name_problem(group).empty();
}

/// Both or neither, as the header fields.
bool producer_of(const raw_message& raw, batch_message& out) {
  if (raw.producer.empty() && raw.sequence.empty()) return true;
  const auto sequence = sequence_of(raw.sequence);
  if (!sequence || raw.producer.empty() || !string_of(raw.producer, out.attributes.producer)) return false;
  out.sequence = *sequence;
  return is_producer(out.attributes.producer);
}

/// Of no string nothing is kept: a trace context that is not valid is ignored (native.md section 16).
void trace_of(const raw_message& raw, queue::message_attributes& out) {
  std::string parent, state;
  if (!string_of(raw.traceparent, parent)) return;
  keep_trace(out, parent, string_of(raw.tracestate, state) ? state : std::string_view{});
}

std::optional<problem_type> interpret(const raw_message& raw, batch_message& out) {
  const auto wrong = [&](std::string why) { return out.why = std::move(why), problem_type::invalid_parameter; };
  const auto seconds = [](std::int64_t most) {
    return " must be " + allowed_seconds(0, static_cast<std::uint64_t>(most)) + ".";
  };
  if (!raw.unknown.empty()) return wrong(raw.unknown);
  out.has_body = !raw.body.empty() || !raw.body_base64.empty();
  if (!string_of(raw.id, out.id)) return wrong("Field id must be a string.");
  if (!raw.id.empty()) out.why = name_problem(out.id);
  if (!out.why.empty()) return out.id.clear(), problem_type::invalid_name;
  auto& type = out.attributes.content_type;
  if (!string_of(raw.content_type, type) || (!type.empty() && !is_content_type(type)))
    return wrong("Field content_type must be a string of at most 255 printable characters.");
  if (!seconds_of(raw.ttl, limits::ttl_s_max, out.ttl)) return wrong("Field ttl" + seconds(limits::ttl_s_max));
  if (!seconds_of(raw.hide, limits::delay_s_max, out.hide)) return wrong("Field hide" + seconds(limits::delay_s_max));
  if (!due_time_of(raw.at, out.at)) return wrong("Field at " + std::string{due_time_rule});
  if (out.at && out.hide) return wrong("Field at cannot be combined with hide.");
  if (!body_of(raw, out)) return wrong("Field body_base64 must be padded Base64, and cannot be combined with body.");
  if (!trailer_of(raw.dialect_data, out)) return wrong("Field dialect_data must be padded Base64.");
  if (!meta_of(raw.meta, out.attributes))
    return wrong("Field meta can have at most 16 strings, with names matching [a-z0-9-]{1,64} and 4096 bytes in total. "
                 "A value cannot contain a line break or another control character.");
  std::optional<std::int64_t> priority;
  if (!seconds_of(raw.priority, limits::priorities_max - 1, priority))
    return wrong("Field priority must be an integer from 0 to 9.");
  out.has_priority = priority.has_value();
  out.attributes.priority = static_cast<std::uint8_t>(priority.value_or(0));
  auto& group = out.attributes.group;
  if (!string_of(raw.group, group) || (!raw.group.empty() && !is_entry_group(group)))
    return wrong("Field group must be a valid name.");
  if (!raw.persistent.empty()) {
    if (raw.persistent != "true" && raw.persistent != "false") return wrong("Field persistent must be true or false.");
    out.attributes.persistent = raw.persistent == "true";
  }
  if (!producer_of(raw, out))
    return wrong("Fields producer (a name) and sequence (an integer of at least 1) must be used together.");
  if (!raw.traceparent.empty()) trace_of(raw, out.attributes);
  return std::nullopt;
}

/// Reads a field of the envelope other than `messages`. Sets `unknown` for the first that the batch cannot have.
bool read_envelope_field(field_scan& scan, std::string_view name, batch_kind kind, message_batch& out,
                         std::string& unknown) {
  const auto value = raw_value(scan);
  if (!value) return false;
  const bool has_parts = kind == batch_kind::parts;
  if (!has_parts && name == "atomic") {
    out.atomic = *value == "true";
    return out.atomic || *value == "false" || *value == "null";
  }
  const auto text = *value == "null" ? std::string_view{} : *value;
  if (has_parts && name == "parent")
    out.parent = text;
  else if (has_parts && name == "group")
    out.group = text;
  else if (has_parts && name == "total")
    out.total = text;
  else if (unknown.empty())
    unknown = has_parts ? unknown_member(name, parts_envelope, parts_envelope_remedy)
                        : unknown_member(name, message_envelope, batch_envelope_remedy);
  return true;
}

/// The text as one object, its members given to `member`.
template <class Member>
bool whole_object(std::string_view text, field_scan& scan, Member member) {
  if (!utf8_is_valid(text)) return false;
  scan.space();
  return object(scan, member) && scan.done();
}

} // namespace

bool is_content_type(std::string_view text) {
  return text.size() <= limits::content_type_bytes_max &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= 0x20 && c < 0x7F; });
}

bool add_meta(queue::message_attributes& to, std::string_view name, std::string value) {
  const auto allowed = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  const auto control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; };
  if (name.empty() || name.size() > limits::meta_name_bytes_max || !std::all_of(name.begin(), name.end(), allowed)) {
    return false;
  }
  if (!utf8_is_valid(value) || std::any_of(value.begin(), value.end(), control)) return false;
  to.meta.insert_or_assign(std::string{name}, std::move(value));
  std::size_t bytes = 0;
  for (const auto& [n, v] : to.meta) bytes += n.size() + v.size();
  return to.meta.size() <= limits::meta_count_max && bytes <= limits::meta_bytes_max;
}

std::variant<message_batch, problem> read_message_batch(std::string_view text, batch_kind kind) {
  message_batch out;
  std::string unknown;
  bool too_long = false;
  field_scan scan{text, batch_fields_max};
  const bool ok = whole_object(text, scan, [&](std::string_view name) {
    if (name != "messages") return read_envelope_field(scan, name, kind, out, unknown);
    out.entries.clear();
    return array(scan, [&] {
      raw_message raw;
      if (!read_raw(scan, raw)) return false;
      if (out.entries.size() == limits::batch_entries_max) return too_long = true, false;
      auto& entry = out.entries.emplace_back();
      entry.refused = interpret(raw, entry);
      entry.dead_letter = raw.dead_letter;
      entry.last_error = raw.last_error;
      entry.topic = raw.topic;
      entry.part = raw.part;
      entry.default_ttl = raw.default_ttl;
      entry.deduplication_id = raw.deduplication_id;
      return true;
    });
  });
  if (too_long) return too_many();
  if (scan.is_over_limit()) return too_many_fields();
  if (!ok) return bad_json("The body must be valid JSON of the form {\"messages\": [{...}, ...]}.");
  if (!unknown.empty()) return bad_json(std::move(unknown));
  if (out.entries.empty() && kind == batch_kind::messages)
    return bad_json("A batch must have at least one entry. To store a JSON document as one message, use ~raw.");
  return out;
}

std::variant<receipt_batch, problem> read_receipt_batch(std::string_view text, bool may_be_empty) {
  receipt_batch out;
  std::string unknown;
  bool too_long = false;
  field_scan scan{text, batch_fields_max};
  const bool ok = whole_object(text, scan, [&](std::string_view name) {
    if (name == "hide") {
      const auto value = raw_value(scan);
      if (!value) return false;
      out.hide.reset();
      return *value == "null" || seconds_of(*value, limits::hide_s_max, out.hide);
    }
    if (name != "messages") {
      if (unknown.empty()) unknown = unknown_member(name, receipt_envelope, "remove it.");
      return scan.value();
    }
    out.entries.clear();
    return array(scan, [&] {
      receipt_entry entry;
      bool has_id = false;
      const bool shaped = object(scan, [&](std::string_view member) {
        const auto value = raw_value(scan);
        if (!value) return false;
        if (member == "id") return has_id = value->front() == '"', string_of(*value, entry.id);
        if (auto* const field = member == "progress" ? &entry.progress : entry.report.field(member)) {
          *field = *value == "null" ? std::string_view{} : *value;
          return true;
        }
        if (member != "receipt") {
          const bool known = raw_message{}.member(member) != nullptr || is_shown(member) || member == "body_encoding";
          if (!known && *value != "null" && entry.unknown.empty()) entry.unknown = unknown_receipt_member(member);
          return true;
        }
        entry.receipt.reset();
        return *value == "null" || string_of(*value, entry.receipt.emplace());
      });
      if (!shaped || !has_id) return false;
      if (out.entries.size() == limits::batch_entries_max) return too_long = true, false;
      out.entries.push_back(std::move(entry));
      return true;
    });
  });
  if (too_long) return too_many();
  if (scan.is_over_limit()) return too_many_fields();
  if (!ok) return bad_json("The body must be valid JSON of the form {\"messages\": [{\"id\", \"receipt\"}, ...]}.");
  if (!unknown.empty()) return bad_json(std::move(unknown));
  if (out.entries.empty() && !may_be_empty) return bad_json("A batch must have at least one entry.");
  return out;
}

} // namespace burrow
