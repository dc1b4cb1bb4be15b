// AwsJson1.0: the action in a header field, its members in one JSON object.
#include "actors/common/http_limits.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_limits.hpp"
#include "actors/text/json_members.hpp"
#include "actors/text/json_syntax.hpp"
#include "actors/gateway/aws/common/input.hpp"

#include <charconv>

namespace burrow::sqs {
namespace {

/// Each value may become an entry or attribute that is a hundred times its size. Ten full messages have about 600.
constexpr json_limits sqs_json_limits{.values = 10'000, .levels = limits::json_depth_max + 1};

/// Calls member(name, raw value) for each member of an object; null is one without any.
template <class Member>
bool each_member(std::string_view raw, Member member) {
  if (raw == "null") return true;
  json_scan scan{raw};
  return json_object(scan, member) && scan.done();
}

template <class Element>
bool each_element(std::string_view raw, Element element) {
  if (raw == "null") return true;
  json_scan scan{raw};
  if (!scan.take('[')) return false;
  if (scan.take(']')) return scan.done();
  for (;;) {
    const char* const from = scan.at();
    if (!scan.value() || !element(std::string_view{from, static_cast<std::size_t>(scan.at() - from)})) return false;
    if (scan.take(']')) return scan.done();
    if (!scan.take(',')) return false;
  }
}

bool read_text(std::string_view raw, std::string& out) {
  if (raw == "null") return true;
  if (!raw.starts_with('"')) return false;
  out = json_unquoted(raw);
  return true;
}

bool read_number(std::string_view raw, std::optional<std::int64_t>& out) {
  if (raw == "null") return true;
  std::int64_t x = 0;
  const auto [end, code] = std::from_chars(raw.data(), raw.data() + raw.size(), x);
  if (code != std::errc{} || end != raw.data() + raw.size()) return false;
  out = x;
  return true;
}

bool read_texts(std::string_view raw, std::vector<std::string>& out) {
  return each_element(raw, [&](std::string_view one) { return read_text(one, out.emplace_back()); });
}

/// Values are strings; some clients send attributes of queues as numbers and booleans.
bool read_pairs(std::string_view raw, pairs& out) {
  return each_member(raw, [&](std::string_view name, std::string_view value) {
    if (value == "null") return true;
    auto& [key, text] = out.emplace_back(name, std::string{});
    if (value.starts_with('{') || value.starts_with('[')) return false;
    if (value.starts_with('"'))
      text = json_unquoted(value);
    else
      text = value;
    return true;
  });
}

bool read_attributes(std::string_view raw, std::vector<typed_value>& out) {
  return each_member(raw, [&](std::string_view name, std::string_view value) {
    auto& made = out.emplace_back();
    made.name = name;
    return each_member(value, [&](std::string_view part, std::string_view given) {
      if (given == "null") return true;
      if (part == "DataType") return read_text(given, made.type);
      if (part == "StringValue") return made.has_text = true, read_text(given, made.value);
      if (part != "BinaryValue") return true;
      std::string coded;
      const auto bytes = read_text(given, coded) ? base64_decoded(coded) : std::nullopt;
      if (bytes) made.value = *bytes;
      return made.has_bytes = bytes.has_value();
    });
  });
}

bool read_entry_member(entry& into, std::string_view name, std::string_view raw) {
  if (raw != "null") note_member(into, name);
  if (auto* text = text_member(into, name)) return read_text(raw, *text);
  if (auto* number = number_member(into, name)) return read_number(raw, *number);
  if (name == "MessageAttributes") return read_attributes(raw, into.attributes);
  if (name == "MessageSystemAttributes") return read_attributes(raw, into.system);
  return true;
}

bool read_member(input& into, std::string_view name, std::string_view raw) {
  if (auto* text = text_member(into, name)) return read_text(raw, *text);
  if (auto* number = number_member(into, name)) return read_number(raw, *number);
  if (name == "Attributes") return read_pairs(raw, into.attributes);
  if (name == "Tags" || name == "tags") return read_pairs(raw, into.tags);
  if (name == "TagKeys") return read_texts(raw, into.tag_keys);
  if (name == "AWSAccountIds") return read_texts(raw, into.account_ids);
  if (name == "Actions") return read_texts(raw, into.actions);
  if (name == "AttributeNames" || name == "MessageSystemAttributeNames") return read_texts(raw, into.attribute_names);
  if (name == "MessageAttributeNames") return read_texts(raw, into.message_attribute_names);
  if (!facts_of(into.what).is_batch) return read_entry_member(into.entries.front(), name, raw);
  if (name != "Entries") return true;
  return each_element(raw, [&](std::string_view one) {
    auto& made = into.entries.emplace_back();
    return one.starts_with('{') && each_member(one, [&](std::string_view part, std::string_view value) {
             return read_entry_member(made, part, value);
           });
  });
}

} // namespace

std::variant<input, refusal> read_json(std::string_view target, std::string_view body) {
  constexpr std::string_view service = "AmazonSQS.";
  const auto what = target.starts_with(service) ? action_named(target.substr(service.size())) : std::nullopt;
  if (!what) return refusal{fault::unknown_action, "X-Amz-Target does not name an SQS action."};
  if (find_json_excess(body, sqs_json_limits) == json_excess::too_large)
    return refusal{facts_of(*what).is_batch ? fault::too_many_entries : fault::malformed,
                   "The request has more than 10000 JSON values."};
  input out;
  out.what = *what;
  if (!facts_of(*what).is_batch) out.entries.emplace_back();
  json_scan scan{without_bom(body)};
  scan.space();
  if (scan.done()) return out;
  const bool shaped =
      utf8_is_valid(body) &&
      json_object(scan, [&](std::string_view name, std::string_view raw) { return read_member(out, name, raw); }) &&
      scan.done();
  if (shaped) return out;
  return refusal{fault::malformed,
                 with_syntax_error("The body must be a JSON object whose fields have the types of this action.", body)};
}

} // namespace burrow::sqs
