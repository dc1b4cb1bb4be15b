#include "actors/gateway/aws/sns/message.hpp"

#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_members.hpp"

#include <algorithm>

namespace burrow::sns {
namespace {

constexpr std::size_t subject_characters_max = 100, attribute_name_bytes_max = 256;

refusal invalid_attribute(std::string text) { return {"ParameterValueInvalid", 400, std::move(text)}; }

/// The rules are those of aws::check_and_sort(). This has the messages of SNS for the common mistakes.
std::string attribute_name_mistake(std::string_view name) {
  if (name.size() > attribute_name_bytes_max) return "Length of message attribute name must be less than 256 bytes.";
  if (name.starts_with('.')) return "Invalid message attribute name starting with character '.' was found.";
  if (name.ends_with('.')) return "Invalid message attribute name ending with character '.' was found.";
  if (name.find("..") != std::string_view::npos) return "Message attribute name can not have successive '.' character.";
  const auto other = std::ranges::find_if(name, [](char c) { return c != '.' && !sqs::is_plain_name({&c, 1}); });
  if (other == name.end() || static_cast<unsigned char>(*other) >= 0x80) return {};
  constexpr std::string_view digits = "0123456789ABCDEF";
  const auto code = static_cast<std::size_t>(static_cast<unsigned char>(*other));
  return std::string{"Invalid non-alphanumeric character '#x"} + digits[code / 16] + digits[code % 16] +
         "' was found in the message attribute name. Can only include alphanumeric characters, hyphens, underscores, "
         "or dots.";
}

std::string attribute_value_mistake(const aws::typed_value& given) {
  const auto kind = given.type.substr(0, given.type.find('.'));
  if ((kind != "String" && kind != "Number" && kind != "Binary") || given.type.size() > attribute_name_bytes_max)
    return {};
  const auto start = "The message attribute '" + given.name + "' ";
  if (given.has_text != given.has_bytes && given.has_bytes != (kind == "Binary"))
    return start + "with type '" + given.type + "' must use field '" + (given.has_bytes ? "String'." : "Binary'.");
  if (!given.value.empty()) return {};
  return start + "must contain non-empty message attribute value for message attribute type '" + given.type + "'.";
}

refusal missing_data_type(std::string_view name, std::size_t position) {
  std::string path = position == 0 ? "" : "publishBatchRequestEntries." + std::to_string(position) + ".member.";
  path.append("messageAttributes.").append(name.substr(0, attribute_name_bytes_max)).append(".member.dataType");
  return {"ValidationError", 400,
          "1 validation error detected: Value null at '" + path +
              "' failed to satisfy constraint: Member must not be null"};
}

checked<std::vector<aws::typed_value>> read_attributes(const parameters& fields, std::size_t position) {
  std::vector<aws::typed_value> out;
  for (const auto& entry : fields.members("MessageAttributes.entry")) {
    if (out.size() == aws::stored_attributes_max)
      return invalid_attribute("Number of message attributes exceeds the allowed maximum [100].");
    if (!entry.find("Value.DataType")) return missing_data_type(entry.text("Name"), position);
    const auto text = entry.find("Value.StringValue");
    const auto encoded = entry.find("Value.BinaryValue");
    auto value = encoded ? base64_decoded(*encoded) : std::optional{std::string{text.value_or("")}};
    if (!value) return invalid_attribute("The value of a binary attribute is not valid Base64.");
    out.push_back({std::string{entry.text("Name")}, std::string{entry.text("Value.DataType")}, std::move(*value),
                   text.has_value(), encoded.has_value()});
  }
  auto general = aws::check_and_sort(out, aws::attribute_rules::sns);
  if (general.empty()) return out;
  for (const auto& given : out) {
    if (auto why = attribute_name_mistake(given.name); !why.empty()) return invalid_attribute(std::move(why));
    if (auto why = attribute_value_mistake(given); !why.empty()) return invalid_attribute(std::move(why));
  }
  return invalid_attribute(std::move(general));
}

/// Amazon accepts duplicate keys, although its documentation forbids them.
std::optional<refusal> check_structure(std::string_view text) {
  bool has_default = false;
  json_scan scan{text};
  const bool is_object = json_object(scan, [&](std::string_view key, std::string_view value) {
    has_default = has_default || (key == "default" && value.starts_with('"'));
    return true;
  });
  if (!is_object || !scan.done()) return invalid_parameter("Message Structure - JSON message body failed to parse");
  if (!has_default) return invalid_parameter("Message Structure - No default entry in JSON message body");
  return std::nullopt;
}

bool is_subject(std::string_view text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    const bool is_c1_control = i > 0 && text[i - 1] == '\xC2' && byte < 0xA0;
    if (byte < 0x20 || byte == 0x7F || is_c1_control) return false;
  }
  return !text.empty() && sqs::characters_in(text) <= subject_characters_max;
}

std::optional<refusal> entry_failure(const parameters& fields, bool is_fifo) {
  if (const auto subject = fields.find("Subject"); subject && !is_subject(*subject))
    return invalid_parameter("Subject");
  if (fields.text("Message").empty()) return invalid_parameter("Empty message");
  if (!is_fifo && !fields.text("MessageDeduplicationId").empty())
    return invalid_parameter("MessageDeduplicationId", "The request includes MessageDeduplicationId parameter that is "
                                                       "not valid for this topic type");
  for (const std::string_view name : {"MessageGroupId", "MessageDeduplicationId"})
    if (const auto id = fields.text(name); !id.empty() && !sqs::is_fifo_id(id))
      return invalid_parameter(name, std::string{name} + " can only include alphanumeric and punctuation characters. "
                                                         "1 to 128 in length");
  return std::nullopt;
}

} // namespace

checked<published_message> read_published(const parameters& fields, bool is_fifo, std::size_t position) {
  published_message out;
  out.id = fields.text("Id");
  out.text = fields.text("Message");
  out.subject = fields.text("Subject");
  out.group = fields.text("MessageGroupId");
  out.deduplication = fields.text("MessageDeduplicationId");
  out.is_structured = fields.text("MessageStructure") == "json";
  out.failure = entry_failure(fields, is_fifo);
  auto attributes = read_attributes(fields, position);
  if (auto* const why = std::get_if<refusal>(&attributes)) return std::move(*why);
  out.attributes = std::move(std::get<std::vector<aws::typed_value>>(attributes));
  if (is_fifo && out.group.empty())
    return invalid_parameter("The MessageGroupId parameter is required for FIFO topics");
  if (out.is_structured && !out.text.empty())
    if (auto why = check_structure(out.text)) return std::move(*why);
  return out;
}

} // namespace burrow::sns
