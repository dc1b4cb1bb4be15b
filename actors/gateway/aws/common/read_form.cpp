// The Query protocol: names with numbers in them, flat, in the query string, a form body or both.
#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/aws/common/input.hpp"

#include <algorithm>
#include <charconv>
#include <map>

namespace burrow::sqs {
namespace {

constexpr std::size_t parameters_max = 2000;      ///< of SQS: ten messages with all their attributes have 500
constexpr std::size_t form_parameters_max = 4000; ///< a batch of SNS can have 3100

/// By the number in their names, which may have gaps.
template <class T>
using numbered = std::map<std::uint32_t, T>;

struct entry_parts {
  entry made;
  numbered<typed_value> attributes, system;
};

/// Takes the part up to the next dot off the name.
std::string_view next_part(std::string_view& name) {
  const auto dot = std::min(name.find('.'), name.size());
  const auto part = name.substr(0, dot);
  name.remove_prefix(std::min(dot + 1, name.size()));
  return part;
}

/// Takes a number off the name; one without counts as the first.
std::uint32_t next_number(std::string_view& name) {
  std::uint32_t n = 1;
  auto rest = name;
  const auto part = next_part(rest);
  const auto [end, code] = std::from_chars(part.data(), part.data() + part.size(), n);
  if (part.empty() || code != std::errc{} || end != part.data() + part.size()) return 1;
  name = rest;
  return n;
}

template <class T>
std::vector<T> in_order(numbered<T>& from) {
  std::vector<T> out;
  for (auto& [number, one] : from) out.push_back(std::move(one));
  return out;
}

class form_reader {
 public:
  explicit form_reader(input& into)
      : in_(into) {}

  /// False at the first offence, which is in `wrong`.
  bool read(pairs& parameters) {
    for (auto& [name, value] : parameters)
      if (!parameter(name, std::move(value))) return false;
    return true;
  }

  void finish() {
    in_.attributes = in_order(attributes_);
    in_.tags = in_order(tags_);
    if (!facts_of(in_.what).is_batch) entries_ = {{1, std::move(one_)}};
    for (auto& [number, parts] : entries_) {
      parts.made.attributes = in_order(parts.attributes);
      parts.made.system = in_order(parts.system);
      in_.entries.push_back(std::move(parts.made));
    }
  }

  std::string action;
  refusal wrong;

 private:
  bool refuse(fault why, std::string text) {
    wrong = {why, std::move(text)};
    return false;
  }

  bool number(std::string_view name, std::string_view text, std::optional<std::int64_t>& out) {
    std::int64_t x = 0;
    const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), x);
    if (text.empty() || code != std::errc{} || end != text.data() + text.size())
      return refuse(fault::invalid_parameter, "Value for parameter " + std::string{name} + " must be an integer.");
    out = x;
    return true;
  }

  bool parameter(std::string_view name, std::string value) {
    if (name == "Action") return action = std::move(value), true;
    if (auto* text = text_member(in_, name)) return *text = std::move(value), true;
    if (auto* to = number_member(in_, name)) return number(name, value, *to);
    auto rest = name;
    const auto head = next_part(rest);
    if (head == "Attribute") return pair_part(attributes_, rest, std::move(value));
    if (head == "Tag") return pair_part(tags_, rest, std::move(value));
    if (head == "TagKey") return in_.tag_keys.push_back(std::move(value)), true;
    if (head == "AWSAccountId") return in_.account_ids.push_back(std::move(value)), true;
    if (head == "ActionName") return in_.actions.push_back(std::move(value)), true;
    if (head == "AttributeName" || head == "MessageSystemAttributeName" || head == "MessageSystemAttributeNames")
      return in_.attribute_names.push_back(std::move(value)), true;
    if (head == "MessageAttributeName" || head == "MessageAttributeNames")
      return in_.message_attribute_names.push_back(std::move(value)), true;
    if (!head.ends_with("BatchRequestEntry")) return entry_part(one_, name, std::move(value));
    return entry_part(entries_[next_number(rest)], rest, std::move(value));
  }

  static bool pair_part(numbered<std::pair<std::string, std::string>>& into, std::string_view name, std::string value) {
    auto& [key, text] = into[next_number(name)];
    if (name == "Name" || name == "Key")
      key = std::move(value);
    else if (name == "Value")
      text = std::move(value);
    return true;
  }

  bool entry_part(entry_parts& into, std::string_view name, std::string value) {
    note_member(into.made, name);
    if (auto* text = text_member(into.made, name)) return *text = std::move(value), true;
    if (auto* to = number_member(into.made, name)) return number(name, value, *to);
    const auto head = next_part(name);
    if (head == "MessageAttribute") return attribute_part(into.attributes[next_number(name)], name, std::move(value));
    if (head == "MessageSystemAttribute") return attribute_part(into.system[next_number(name)], name, std::move(value));
    return true; // signatures, versions, and what later clients will send
  }

  bool attribute_part(typed_value& into, std::string_view name, std::string value) {
    if (name == "Name") return into.name = std::move(value), true;
    if (name == "Value.DataType") return into.type = std::move(value), true;
    if (name == "Value.StringValue") return into.value = std::move(value), into.has_text = true;
    if (name != "Value.BinaryValue") return true;
    auto bytes = base64_decoded(value);
    if (!bytes) return refuse(fault::invalid_parameter, "The value of a binary attribute is not valid Base64.");
    into.value = std::move(*bytes);
    return into.has_bytes = true;
  }

  input& in_;
  numbered<std::pair<std::string, std::string>> attributes_, tags_;
  numbered<entry_parts> entries_;
  entry_parts one_;
};

std::optional<refusal> append_decoded(pairs& out, std::string_view form) {
  while (!form.empty()) {
    const auto end = std::min(form.find('&'), form.size());
    const auto one = form.substr(0, end);
    form.remove_prefix(std::min(end + 1, form.size()));
    if (one.empty()) continue;
    // (g++ 12 takes find() for one that reads beyond all memory.)
    const auto equals = static_cast<std::size_t>(std::ranges::find(one, '=') - one.begin());
    auto name = percent_decoded(one.substr(0, equals), true);
    auto value = percent_decoded(one.substr(std::min(equals + 1, one.size())), true);
    if (!name || !value || !utf8_is_valid(*name) || !utf8_is_valid(*value))
      return refusal{fault::malformed, "The parameters must be percent-encoded UTF-8."};
    if (out.size() == form_parameters_max) return refusal{fault::malformed, "The request has too many parameters."};
    out.emplace_back(std::move(*name), std::move(*value));
  }
  return std::nullopt;
}

} // namespace

std::variant<pairs, refusal> decode_form(std::string_view query, std::string_view body) {
  pairs out;
  out.reserve(8);
  for (const auto form : {query, body})
    if (auto why = append_decoded(out, form)) return std::move(*why);
  return out;
}

std::variant<input, refusal> read_form(std::string_view query, std::string_view body) {
  auto decoded = decode_form(query, body);
  if (auto* const why = std::get_if<refusal>(&decoded)) return std::move(*why);
  return read_form(std::move(std::get<pairs>(decoded)));
}

std::variant<input, refusal> read_form(pairs parameters) {
  if (parameters.size() > parameters_max)
    return refusal{fault::malformed, "The request has more than 2000 parameters."};
  input out;
  out.xml = true;
  form_reader reader{out};
  if (!reader.read(parameters)) return reader.wrong;
  if (reader.action.empty()) return refusal{fault::missing_action, "The request must contain the parameter Action."};
  const auto what = action_named(reader.action);
  if (!what) return refusal{fault::unknown_action, "The parameter Action does not name an SQS action."};
  out.what = *what;
  reader.finish();
  return out;
}

} // namespace burrow::sqs
