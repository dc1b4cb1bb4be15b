#include "node/cli/commands/queue/import_entry.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/json_members.hpp"
#include "actors/text/json_write.hpp"
#include "actors/text/timestamp.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/cli/output/job_output.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace burrow {
namespace {

using namespace std::string_view_literals;
using json_fields = std::map<std::string, std::string_view, std::less<>>;

constexpr std::size_t ignored_names_max = 100, message_fields_max = 4096;

constexpr std::array native_entry_fields = {"id"sv,
                                            "body"sv,
                                            "body_base64"sv,
                                            "content_type"sv,
                                            "ttl"sv,
                                            "hide"sv,
                                            "meta"sv,
                                            "group"sv,
                                            "persistent"sv,
                                            "priority"sv,
                                            "traceparent"sv,
                                            "dialect_data"sv,
                                            "dead_letter"sv,
                                            "tracestate"sv,
                                            "at"sv,
                                            "last_error"sv,
                                            "topic"sv,
                                            "default_ttl"sv,
                                            "original_deduplication_id"sv};
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> entry_field_aliases = {
    {{"delay", "hide"},
     {"DelaySeconds", "hide"},
     {"MessageGroupId", "group"},
     {"MessageDeduplicationId", "original_deduplication_id"},
     {"MessageId", "id"},
     {"MessageBody", "body"},
     {"Body", "body"}}};
/// An export has these for its reader, for --resume, and for keep_due_time().
constexpr std::array export_only_fields = {"created"sv, "claims"sv, "sender"sv, "cursor"sv, "due"sv};
/// The other fields of a native list and of AWS's output. They describe the old message or its delivery.
constexpr std::array unimported_fields = {"expires"sv,
                                          "claims_total"sv,
                                          "receipt"sv,
                                          "producer"sv,
                                          "etag"sv,
                                          "replacement_hide"sv,
                                          "expired_claims"sv,
                                          "run_now"sv,
                                          "progress"sv,
                                          "part"sv,
                                          "parts"sv,
                                          "Id"sv,
                                          "ReceiptHandle"sv,
                                          "MD5OfBody"sv,
                                          "MD5OfMessageAttributes"sv,
                                          "MD5OfMessageSystemAttributes"sv};
/// What the AWS SDKs add to every response.
constexpr std::array response_metadata_fields = {"ResponseMetadata"sv, "ResultMetadata"sv, "$metadata"sv};
/// Beside the list of messages in a batch, and in the response of a take that also acknowledges.
constexpr std::array envelope_fields = {"QueueUrl"sv, "atomic"sv, "failed"sv, "results"sv};
/// Almost any shorter name is within two letters of `id`, `ttl` or `meta`.
constexpr std::size_t misspelt_bytes_min = 5;

std::string string_or_json(std::string_view encoded) {
  return encoded.starts_with('"') ? json_unquoted(encoded) : json_compact(encoded);
}

error entry_error(std::string reason) { return {errc::invalid_parameter, std::move(reason)}; }

/// `encoded` is valid. `owner` names it in an error.
result<json_fields> fields_of(std::string_view encoded, std::string_view owner) {
  json_fields fields;
  auto mistake = fmt::format("{} must be an object", owner);
  json_scan scan{encoded};
  const bool is_object = json_object(scan, [&](std::string_view name, std::string_view value) {
    if (!fields.emplace(name, value).second)
      mistake = fmt::format("\"{}\" occurs twice", one_line(name, 60));
    else if (fields.size() > message_fields_max)
      mistake = fmt::format("{} has too many fields", owner);
    else
      return true;
    return false;
  });
  if (!is_object) return entry_error(std::move(mistake));
  return fields;
}

/// Removes a field and returns its value; empty if it is absent or null.
std::string_view extract_field(json_fields& fields, const char* name) {
  const auto field = fields.extract(name);
  return field.empty() || field.mapped() == "null" ? std::string_view{} : field.mapped();
}

/// Each function moves the fields that it understands from `source_` to `entry_`. The first mistake is kept.
class entry_converter {
 public:
  entry_converter(json_fields source, std::int64_t line, ignored_fields& ignored)
      : source_(std::move(source))
      , line_(line)
      , ignored_(ignored) {}

  result<import_entry> convert() {
    convert_native();
    convert_numeric_names();
    convert_offset();
    convert_listed();
    convert_sqs_attributes();
    for (const auto& field : source_) reject_or_ignore(field.first);
    convert_numbers();
    check_fields();
    if (!mistake_.empty()) return entry_error(std::move(mistake_));
    return std::move(entry_);
  }

 private:
  void fail(std::string reason) {
    if (mistake_.empty()) mistake_ = std::move(reason);
  }

  void set(std::string_view name, std::string_view encoded, std::string_view source_name) {
    if (encoded.empty()) return;
    const auto [field, is_new] = entry_.fields.emplace(name, encoded);
    if (!is_new && field->second != encoded)
      fail(fmt::format("{} contradicts {}; remove one of them", source_name, name));
  }

  void convert_native() {
    if (const auto body = source_.extract("body"); !body.empty()) set("body", body.mapped(), "body");
    for (const auto name : native_entry_fields) set(name, extract_field(source_, std::string{name}.c_str()), name);
    for (const auto& [alias, name] : entry_field_aliases)
      set(name, extract_field(source_, std::string{alias}.c_str()), alias);
  }

  /// The keys of a table are often integers.
  void convert_numeric_names() {
    for (const auto* const name : {"id", "group"}) {
      const auto field = entry_.fields.find(name);
      if (field != entry_.fields.end() && field->second.find_first_not_of("-0123456789") == std::string::npos)
        field->second = fmt::format("\"{}\"", field->second);
    }
  }

  /// strftime writes an offset as +0000 and PostgreSQL as +00, whereas the API needs +00:00.
  void convert_offset() {
    auto time = entry_.text("at");
    const auto sign = time.find_last_of("+-");
    if (sign == std::string::npos) return;
    if (time.size() - sign == "+00"sv.size()) time += "00";
    if (time.size() - sign != "+0000"sv.size()) return;
    time.insert(time.size() - 2, ":");
    if (sign > 0 && time[sign - 1] == ' ') time.erase(sign - 1, 1);
    if (parse_rfc3339(time)) entry_.fields["at"] = fmt::format("\"{}\"", time);
  }

  /// A list with detail=full shows two things in another form than an insert takes.
  void convert_listed() {
    if (const auto encoding = extract_field(source_, "body_encoding"); !encoding.empty()) {
      const auto body = entry_.fields.extract("body");
      if (encoding != R"("base64")" || body.empty()) return fail("body_encoding must be base64, and needs body");
      set("body_base64", body.mapped(), "body_encoding");
    }
    auto trace = nested_fields("trace");
    for (const auto* const name : {"traceparent", "tracestate"}) set(name, extract_field(trace, name), "trace");
    for (const auto& field : trace) reject_unknown("trace." + field.first);
  }

  /// Empty if the field is no object. It then stays in `source_`, to be reported.
  json_fields nested_fields(const char* name) {
    const auto found = source_.find(name);
    if (found == source_.end() || !found->second.starts_with('{')) return {};
    auto fields = fields_of(extract_field(source_, name), name);
    if (fields) return std::move(*fields);
    fail(fields.error().context);
    return {};
  }

  void convert_sqs_attributes() {
    auto received = nested_fields("Attributes");
    set("group", extract_field(received, "MessageGroupId"), "MessageGroupId");
    set("original_deduplication_id", extract_field(received, "MessageDeduplicationId"), "MessageDeduplicationId");
    std::string system{extract_field(source_, "MessageSystemAttributes")};
    if (const auto trace = system.empty() ? extract_field(received, "AWSTraceHeader") : ""; !trace.empty()) {
      json_writer json(json_style::compact);
      json.begin_object().begin_object("AWSTraceHeader");
      json.member("DataType", "String").key("StringValue").raw(trace);
      system = json.end_object().end_object().take();
    }
    convert_sqs_origin(received);
    for (const auto& field : received) ignored_.add("Attributes." + field.first, line_);
    const auto own = extract_field(source_, "MessageAttributes");
    if (own.empty() && system.empty()) return;
    queue::message_attributes attributes;
    json_writer json(json_style::compact);
    json.begin_object();
    json.key("MessageAttributes").raw(own.empty() ? "null" : own);
    json.key("MessageSystemAttributes").raw(system.empty() ? "null" : system);
    const auto trailer = encode_sqs_attributes(json.end_object().take(), attributes);
    if (!trailer) return fail(one_line(trailer.error().context, 400));
    if (!attributes.meta.empty())
      set("meta", json_writer(json_style::compact).object_of(attributes.meta).take(), "MessageAttributes");
    if (!trailer->empty()) set("dialect_data", json_writer{}.base64(*trailer).take(), "MessageAttributes");
  }

  /// SQS does not record when a message became a dead letter, so the time at which it was sent stands in.
  void convert_sqs_origin(json_fields& received) {
    const auto number = [&](const char* name) {
      const auto found = received.find(name);
      return found == received.end() ? std::nullopt : json_natural(string_or_json(found->second));
    };
    const auto sent = number("SentTimestamp");
    if (!sent || !entry_.has("id")) return;
    const auto arn = extract_field(received, "DeadLetterQueueSourceArn");
    if (arn.empty()) return;
    const auto name = string_or_json(arn);
    json_writer json(json_style::compact);
    json.begin_object();
    json.member("queue", name.substr(name.rfind(':') + 1));
    json.key("id").raw(entry_.fields.at("id"));
    json.member("reason", "max_claims");
    json.member("claims", number("ApproximateReceiveCount").value_or(0));
    json.member("at", instant{*sent});
    set("dead_letter", json.end_object().take(), "DeadLetterQueueSourceArn");
  }

  void reject_unknown(const std::string& name) {
    static const std::vector<std::string> known(native_entry_fields.begin(), native_entry_fields.end());
    const auto near = name.size() < misspelt_bytes_min ? std::nullopt : nearest(name, known);
    fail(fmt::format("unknown field \"{}\"; {}", one_line(name, 60),
                     near ? "did you mean " + *near + "?" : "remove it, or move it into body or meta"));
  }

  void reject_or_ignore(const std::string& name) {
    if (std::ranges::count(export_only_fields, name) > 0 || source_.at(name) == "null") return;
    if (std::ranges::count(unimported_fields, name) == 0) return reject_unknown(name);
    ignored_.add(name, line_);
  }

  /// Tools that convert tables write numbers as strings.
  void convert_numbers() {
    constexpr std::array<std::pair<std::string_view, std::uint64_t>, 3> ranges = {
        {{"ttl", limits::ttl_s_max}, {"hide", limits::delay_s_max}, {"priority", limits::priorities_max - 1}}};
    for (const auto& [name, most] : ranges) {
      const auto field = entry_.fields.find(name);
      if (field == entry_.fields.end()) continue;
      const auto number = name == "priority" ? parse_count(entry_.text(name)) : parse_seconds(entry_.text(name));
      if (!number || *number > most)
        return fail(
            fmt::format("{} must be a whole number from 0 to {}", name == "hide" ? "hide or delay" : name, most));
      field->second = std::to_string(*number);
    }
    keep_due_time();
    drop_wait_for_parts();
    keep_delay_within_ttl();
  }

  /// Shortens the delay by the time that has passed since the export. Unlike `at`, a delay works with every release.
  void keep_due_time() {
    const auto field = source_.find("due");
    const auto due = field == source_.end() ? std::nullopt : parse_timestamp(string_or_json(field->second));
    if (!due || !entry_.has("hide")) return;
    const std::int64_t left = std::chrono::ceil<std::chrono::seconds>(*due - read_clocks().wall).count();
    const std::int64_t delay = json_natural(entry_.text("hide")).value_or(0);
    entry_.fields["hide"] = std::to_string(std::clamp<std::int64_t>(left, 0, delay));
  }

  /// A list shows a waiting parent as delayed, but its copy has no parts to wait for.
  void drop_wait_for_parts() {
    const auto field = source_.find("parts");
    if (field != source_.end() && job_waits_for_parts(cli_json{{"parts", parse_json(field->second)}}))
      entry_.fields["hide"] = "0";
  }

  /// Earlier releases stored and exported messages that expire before they are due, but a node refuses them.
  void keep_delay_within_ttl() {
    if (!source_.contains("created")) return;
    const std::int64_t ttl = json_natural(entry_.text("ttl")).value_or(0);
    if (ttl > 0 && json_natural(entry_.text("hide")).value_or(0) > ttl) entry_.fields["hide"] = std::to_string(ttl);
  }

  /// A field of a message's history must not keep an export from being imported, whatever release wrote it.
  void check_history(std::string_view name, bool (*is_usable)(std::string_view)) {
    const auto field = entry_.fields.find(name);
    if (field == entry_.fields.end() || is_usable(field->second)) return;
    if (!source_.contains("created"))
      return fail(fmt::format("{} must be as an export writes it; remove it, or move it into body or meta", name));
    ignored_.add(name, line_);
    entry_.fields.erase(field);
  }

  void check_fields() {
    if (entry_.has("body") == entry_.has("body_base64")) fail("expected either body or body_base64");
    for (const auto& [name, encoded] : entry_.fields) {
      const bool is_base64 = name == "body_base64" || name == "dialect_data";
      if ((is_base64 || name == "id" || name == "group" || name == "content_type") && !encoded.starts_with('"'))
        return fail(name + " must be a string");
      if (is_base64 && !base64_decoded(json_unquoted(encoded))) fail(name + " must be padded Base64");
      if (const auto why = name == "id" ? name_problem(json_unquoted(encoded)) : ""sv; !why.empty())
        fail(fmt::format("id is not a valid name. {}", why));
      if (name == "persistent" && encoded != "true" && encoded != "false") fail("persistent must be true or false");
    }
    if (entry_.has("at") && !parse_rfc3339(entry_.text("at"))) fail("at must be a time in RFC 3339 with an offset");
    if (entry_.has("at") && entry_.has("hide")) fail("at cannot be combined with hide or delay");
    check_history("dead_letter", is_dead_letter_origin);
    check_history("last_error", is_last_error);
    check_history("topic", is_topic_origin);
    check_history("default_ttl", is_default_ttl);
    check_history("original_deduplication_id", is_deduplication_id);
    if (!entry_.has("meta")) return;
    const auto meta = fields_of(entry_.fields.at("meta"), "meta");
    if (!meta) return fail(meta.error().context);
    if (!std::ranges::all_of(*meta, [](const auto& pair) { return pair.second.starts_with('"'); }))
      fail("meta must be an object of strings");
  }

  json_fields source_;
  std::int64_t line_;
  ignored_fields& ignored_;
  import_entry entry_;
  std::string mistake_;
};

http_client::fields raw_headers(const import_entry& entry) {
  const auto* const default_type = !entry.has("body")                         ? "application/octet-stream"
                                   : entry.fields.at("body").starts_with('"') ? "text/plain; charset=utf-8"
                                                                              : "application/json";
  http_client::fields headers{{"Content-Type", entry.has("content_type") ? entry.text("content_type") : default_type}};
  for (const auto& [name, header] : {std::pair{"group", "Burrow-Group"},
                                     {"traceparent", "traceparent"},
                                     {"tracestate", "tracestate"},
                                     {"default_ttl", "Burrow-Default-Ttl"},
                                     {"dead_letter", "Burrow-Dead-Letter"}})
    if (entry.has(name)) headers.emplace_back(header, entry.text(name));
  for (const auto& [name, header] : {std::pair{"last_error", "Burrow-Last-Error"},
                                     {"topic", "Burrow-Topic"},
                                     {"original_deduplication_id", "Burrow-Original-Deduplication-Id"}}) {
    if (!entry.has(name)) continue;
    auto encoded = entry.fields.at(name);
    // JSON allows DEL in a string, but a header field does not.
    for (auto at = encoded.find('\x7F'); at != std::string::npos; at = encoded.find('\x7F', at))
      encoded.replace(at, 1, "\\u007f");
    headers.emplace_back(header, std::move(encoded));
  }
  if (!entry.has("meta")) return headers;
  const auto meta = fields_of(entry.fields.at("meta"), "meta");
  for (const auto& [name, value] : *meta) headers.emplace_back("Burrow-Meta-" + name, json_unquoted(value));
  return headers;
}

} // namespace

void ignored_fields::add(std::string_view name, std::int64_t line) {
  if (fields_.contains(name)) return;
  fields_.emplace(fields_.size() < ignored_names_max ? one_line(name, 60) : "others", first_use{line});
}

std::string ignored_fields::take_warning() {
  std::string names;
  for (auto& [name, use] : fields_)
    if (!std::exchange(use.is_reported, true))
      names += fmt::format("{}{} (line {})", names.empty() ? "" : ", ", name, use.line);
  return names.empty() ? names : "these fields are not imported: " + names;
}

std::string import_entry::text(std::string_view name) const {
  const auto field = fields.find(name);
  return field == fields.end() ? std::string{} : string_or_json(field->second);
}

std::string import_entry::batch_json(const std::string& producer, std::uint64_t sequence) const {
  json_writer json(json_style::compact);
  json.begin_object().member("producer", producer).member("sequence", sequence);
  for (const auto& [name, value] : fields) json.key(name).raw(value);
  return json.end_object().take();
}

result<raw_insert> import_entry::raw_request(const std::string& producer, std::uint64_t sequence) const {
  if (has("dialect_data")) return entry_error("a message with dialect_data must be smaller than 8 MiB");
  raw_insert request{has("id") ? "PUT" : "POST", has("id") ? "/" + url_segment(text("id")) : "/~raw",
                     has("body") ? text("body") : base64_decoded(text("body_base64")).value_or(""), raw_headers(*this)};
  char separator = '?';
  for (const auto* const name : {"ttl", "hide", "at", "priority", "persistent"})
    if (has(name))
      request.target += fmt::format("{}{}={}", std::exchange(separator, '&'), name, url_segment(text(name)));
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7F; };
  for (const auto& [name, value] : request.fields)
    if (std::ranges::any_of(name + value, is_control) || name.find(':') != std::string::npos)
      return entry_error("an attribute contains a character that is not allowed");
  request.fields.emplace_back("Burrow-Producer", producer);
  request.fields.emplace_back("Burrow-Sequence", std::to_string(sequence));
  return request;
}

result<std::optional<import_entry>> import_entry_of(const message_record& record, ignored_fields& ignored) {
  const auto in_line = [&](const error& why) {
    return entry_error(fmt::format("line {}: {}", record.line, why.context));
  };
  auto fields = fields_of(record.json, "a message");
  if (!fields) return in_line(fields.error());
  // An AWS SDK returns an envelope without a list if the queue is empty.
  const auto is_metadata = [](std::string_view name) { return std::ranges::count(response_metadata_fields, name) > 0; };
  if (record.is_envelope || (fields->size() == 1 && is_metadata(fields->begin()->first))) {
    for (const auto& [name, value] : *fields) {
      if (value == "[]" || is_metadata(name)) continue;
      if (std::ranges::count(envelope_fields, name) == 0)
        return in_line(entry_error(
            fmt::format("unknown field \"{}\" beside the list of messages; remove it", one_line(name, 60))));
      ignored.add(name, record.line);
    }
    return std::optional<import_entry>{};
  }
  auto entry = entry_converter{std::move(*fields), record.line, ignored}.convert();
  if (!entry) return in_line(entry.error());
  return std::optional{std::move(*entry)};
}

} // namespace burrow
