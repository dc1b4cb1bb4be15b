#include "actors/gateway/aws/sqs/queue_attributes.hpp"

#include "actors/gateway/aws/common/arn_spelling.hpp"
#include "actors/gateway/aws/common/leniency.hpp"
#include "actors/text/json_members.hpp"
#include "actors/text/json_syntax.hpp"
#include "actors/text/json_write.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace burrow::sqs {
namespace {

using queue::setting;

constexpr std::string_view times_attribute = "times", redrive_spelling_attribute = "RedriveArnPrefix";
constexpr std::string_view visibility = "VisibilityTimeout", wait_time = "ReceiveMessageWaitTimeSeconds";
constexpr std::size_t policy_bytes_max = 8192, key_id_bytes_max = 2048;
constexpr std::size_t source_arns_max = 10;
constexpr std::int64_t default_receive_count = 10;

/// An attribute that is a number: a setting of the native API, or else a label.
struct number_row {
  std::string_view name;
  std::int64_t low, high, otherwise;
  std::optional<std::uint32_t> queue::queue_rules::*rule = nullptr;
  setting which{};
};
constexpr std::array number_rows = {
    number_row{visibility, 0, 43'200, 30},
    number_row{"DelaySeconds", 0, 900, 0, &queue::queue_rules::default_hide_s, setting::default_hide},
    number_row{"MaximumMessageSize", 1024, 1'048'576, 0, &queue::queue_rules::max_body, setting::max_body},
    number_row{"MessageRetentionPeriod", 60, 1'209'600, 345'600, &queue::queue_rules::default_ttl_s,
               setting::default_ttl},
    number_row{wait_time, 0, 20, 0},
    number_row{"KmsDataKeyReusePeriodSeconds", 60, 86'400, 300},
};

const number_row* number_named(std::string_view name) {
  const auto row = std::ranges::find(number_rows, name, &number_row::name);
  return row == number_rows.end() ? nullptr : &*row;
}

std::optional<std::int64_t> whole_number(std::string_view text) {
  std::int64_t x = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), x);
  if (text.empty() || code != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return x;
}

refusal bad_value(std::string_view attribute, std::string_view why) {
  return {fault::invalid_attribute_value,
          "Invalid value for the parameter " + std::string{attribute} + ". Reason: " + std::string{why}};
}
refusal bad_policy(std::string_view value, std::string_view attribute, std::string_view why) {
  return {fault::invalid_parameter, "Value " + std::string{value.substr(0, 500)} + " for parameter " +
                                        std::string{attribute} + " is invalid. Reason: " + std::string{why}};
}

std::optional<refusal> set_number(const number_row& row, std::string_view text, queue::settings_change& out) {
  const auto value = whole_number(text);
  if (!value || *value < row.low || *value > row.high)
    return bad_value(row.name, "Must be between " + std::to_string(row.low) + " and " + std::to_string(row.high) +
                                   ", if provided.");
  if (row.rule != nullptr) {
    out.named |= bit_of(row.which);
    out.values.rules.*row.rule = static_cast<std::uint32_t>(*value);
  } else {
    out.values.labels[stored_name(row.name)] = std::to_string(*value);
  }
  return std::nullopt;
}

std::optional<refusal> set_redrive(std::string_view text, const queue::settings& now, const naming& names,
                                   queue::settings_change& out) {
  constexpr std::string_view name = "RedrivePolicy";
  out.named |= bit_of(setting::dead_letter);
  out.values.rules.dead_letter.reset();
  if (!stored_value(now, redrive_spelling_attribute).empty()) store_value(redrive_spelling_attribute, {}, now, out);
  if (text.empty()) return std::nullopt;
  std::string target;
  std::optional<std::int64_t> claims = default_receive_count;
  json_scan scan{text};
  scan.space();
  const bool shaped = json_object(scan,
                                  [&](std::string_view member, std::string_view raw) {
                                    const auto value = raw.starts_with('"') ? json_unquoted(raw) : std::string{raw};
                                    if (member == "deadLetterTargetArn") target = value;
                                    if (member == "maxReceiveCount") claims = whole_number(value);
                                    return true;
                                  }) &&
                      scan.done();
  if (!shaped) return bad_policy(text, name, with_syntax_error("Redrive policy is not a valid JSON map.", text));
  if (target.empty())
    return bad_policy(text, name,
                      "Redrive policy does not contain mandatory attribute: "
                      "deadLetterTargetArn.");
  if (!claims || *claims < 1 || *claims > limits::dead_letter_claims_max)
    return bad_policy(text, name, "Invalid value for maxReceiveCount: must be an integer between 1 and 1000.");
  auto queue = names.queue_in(target);
  if (!queue) return bad_policy(text, name, "deadLetterTargetArn must be the ARN of a queue in this account.");
  if (const auto spelling = aws::arn_spelling(target, names.arn_of(*queue)); !spelling.empty())
    store_value(redrive_spelling_attribute, spelling, now, out);
  queue::dead_letter_rule rule;
  rule.queue = std::move(*queue);
  rule.max_claims = static_cast<std::uint16_t>(*claims);
  rule.resets_ttl = false; // retention counts from the first send
  rule.fallback_ttl_s = number_named("MessageRetentionPeriod")->otherwise;
  out.values.rules.dead_letter = std::move(rule);
  return std::nullopt;
}

/// Members of a RedriveAllowPolicy; nothing if it is none.
struct allow_policy {
  std::string permission;
  std::vector<std::string> sources;
};
std::optional<allow_policy> read_allow(std::string_view text) {
  allow_policy out;
  json_scan scan{text};
  scan.space();
  const bool shaped =
      json_object(scan,
                  [&](std::string_view member, std::string_view raw) {
                    if (member == "redrivePermission" && raw.starts_with('"')) out.permission = json_unquoted(raw);
                    if (member != "sourceQueueArns") return true;
                    if (raw == "null") return true;
                    json_scan list{raw};
                    if (!list.take('[')) return false;
                    while (list.peek() == '"') {
                      const char* const from = list.at();
                      if (!list.string()) return false;
                      out.sources.push_back(json_unquoted({from, static_cast<std::size_t>(list.at() - from)}));
                      if (!list.take(',')) break;
                    }
                    return list.take(']');
                  }) &&
      scan.done();
  const bool by_queue = out.permission == "byQueue";
  const bool known = by_queue || out.permission == "allowAll" || out.permission == "denyAll";
  if (!shaped || !known || by_queue == out.sources.empty() || out.sources.size() > source_arns_max) return std::nullopt;
  return out;
}

std::optional<refusal> set_text(std::string_view name, std::string_view text, const queue::settings& now,
                                queue::settings_change& out) {
  const bool json = name == "Policy" || name == "RedriveAllowPolicy";
  const auto bytes_max = json ? policy_bytes_max : key_id_bytes_max;
  if (text.size() > bytes_max) return bad_value(name, "Must have at most " + std::to_string(bytes_max) + " bytes.");
  if (json && !text.empty() && (!json_is_valid(text) || text.find('{') == text.npos))
    return bad_value(name, with_syntax_error("Must be a JSON object.", text));
  store_value(name, text, now, out);
  if (name != "RedriveAllowPolicy" || text.empty()) return std::nullopt;
  const auto policy = read_allow(text);
  if (!policy)
    return bad_policy(text, name,
                      "redrivePermission must be allowAll, denyAll, or byQueue with 1 to 10 sourceQueueArns.");
  return std::nullopt;
}

std::optional<refusal> set_attribute(std::string_view name, std::string_view value, std::string_view queue,
                                     const queue::settings& now, const naming& names, queue::settings_change& out) {
  if (is_fifo_attribute(name)) return set_fifo_attribute(name, value, queue, out);
  if (const auto* number = number_named(name)) return set_number(*number, value, out);
  if (name == "RedrivePolicy") return set_redrive(value, now, names, out);
  if (name == "Policy" || name == "RedriveAllowPolicy" || name == "KmsMasterKeyId")
    return set_text(name, value, now, out);
  if (name == "SqsManagedSseEnabled") {
    const bool on = equal_ignoring_case(value, "true");
    if (!on && !equal_ignoring_case(value, "false")) return bad_value(name, "Must be true or false.");
    out.values.labels[stored_name(name)] = on ? "true" : "false";
    return std::nullopt;
  }
  return refusal{fault::invalid_attribute_name, "Unknown Attribute " + std::string{name.substr(0, 200)} + "."};
}

std::string redrive_text(const queue::dead_letter_rule& rule, const naming& names, std::string_view spelling = {}) {
  json_writer json{json_style::compact};
  json.begin_object();
  json.member("deadLetterTargetArn", names.as_written(names.arn_of(rule.queue), spelling));
  json.member("maxReceiveCount", rule.max_claims);
  return json.end_object().take();
}

/// When the queue was made, and when its attributes were changed: whole seconds since 1970.
std::pair<std::string, std::string> times_of(const queue::settings& of) {
  const auto times = stored_value(of, times_attribute);
  if (times.empty()) return {"0", "0"}; // made by another API
  const auto space = std::min(times.find(' '), times.size());
  return {times.substr(0, space), times.substr(std::min(space + 1, times.size()))};
}

} // namespace

std::string naming::arn_of(std::string_view queue) const {
  return "arn:aws:sqs:" + region + ":" + account + ":" + std::string{queue};
}

std::string naming::as_written(std::string arn, std::string_view spelling) const {
  if (!spelling.empty() && is_own(aws::account_in_spelling(spelling))) arn.replace(0, arn.rfind(':') + 1, spelling);
  return arn;
}

bool is_queue_name(std::string_view name) {
  return name.size() <= 80 && is_plain_name(is_fifo(name) ? name.substr(0, name.size() - fifo_suffix.size()) : name);
}

bool is_plain_name(std::string_view name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= 80 && std::ranges::all_of(name, allowed);
}

std::optional<refusal> check_new_name(std::string_view name, const pairs& attributes) {
  if (name.empty()) return refusal{fault::missing_parameter, "The request must contain the parameter QueueName."};
  const auto type = std::ranges::find(attributes, std::string_view{"FifoQueue"},
                                      [](const auto& pair) { return std::string_view{pair.first}; });
  const bool wants = type != attributes.end() && equal_ignoring_case(type->second, "true");
  if (is_queue_name(name) && wants == is_fifo(name)) return std::nullopt;
  if (is_queue_name(name))
    return refusal{fault::invalid_parameter,
                   "The name of a FIFO queue can only include alphanumeric characters, "
                   "hyphens, or underscores, must end with .fifo suffix and be 1 to 80 in "
                   "length. The suffix and the attribute FifoQueue=true must be used together."};
  return refusal{fault::invalid_parameter, "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 "
                                           "in length"};
}

const std::vector<std::string_view>& attribute_names() {
  static const std::vector<std::string_view> all = {"ApproximateNumberOfMessages",
                                                    "ApproximateNumberOfMessagesNotVisible",
                                                    "ApproximateNumberOfMessagesDelayed",
                                                    "CreatedTimestamp",
                                                    "LastModifiedTimestamp",
                                                    "QueueArn",
                                                    visibility,
                                                    "DelaySeconds",
                                                    "MaximumMessageSize",
                                                    "MessageRetentionPeriod",
                                                    wait_time,
                                                    "Policy",
                                                    "RedrivePolicy",
                                                    "RedriveAllowPolicy",
                                                    "KmsMasterKeyId",
                                                    "KmsDataKeyReusePeriodSeconds",
                                                    "SqsManagedSseEnabled",
                                                    "FifoQueue",
                                                    "ContentBasedDeduplication",
                                                    "DeduplicationScope",
                                                    "FifoThroughputLimit"};
  return all;
}

bool is_counter(std::string_view attribute) { return attribute.starts_with("Approximate"); }

bool is_ignorable_attribute(std::string_view queue, const std::string& name, const std::string& value) {
  queue::settings_change unused;
  const auto refused = set_attribute(name, value, queue, {}, {}, unused);
  // Without FifoQueue, the client would get a standard queue although it has asked for order.
  return refused && refused->why == fault::invalid_attribute_name && name != "FifoQueue";
}

void remove_unknown_attributes(std::string_view queue, input& request) {
  std::vector<std::string> ignored;
  for (const auto& [name, value] : request.attributes)
    if (is_ignorable_attribute(queue, name, value)) ignored.push_back(name);
  if (request.what == action::get_queue_attributes)
    for (const auto& name : request.attribute_names)
      if (!equal_ignoring_case(name, "all") && std::ranges::count(attribute_names(), name) == 0)
        ignored.push_back(name);
  std::ranges::sort(ignored);
  const auto is_ignored = [&](const std::string& name) { return std::ranges::binary_search(ignored, name); };
  std::erase_if(request.attributes, [&](const auto& attribute) { return is_ignored(attribute.first); });
  std::erase_if(request.attribute_names, is_ignored);
  for (const auto& name : ignored) aws::log_leniency("the queue attribute " + name.substr(0, 100) + " is ignored");
}

std::optional<std::string> value_of(std::string_view attribute, const queue::settings& of, const naming& names) {
  const auto label = [&] {
    auto text = stored_value(of, attribute);
    return text.empty() ? std::nullopt : std::optional{std::move(text)};
  };
  const bool has_key = !stored_value(of, "KmsMasterKeyId").empty();
  if (const auto* row = number_named(attribute)) {
    if (row->rule != nullptr) {
      const std::int64_t otherwise = row->which == setting::max_body ? names.body_bytes_max : row->otherwise;
      const std::int64_t value = (of.rules.*row->rule).value_or(static_cast<std::uint32_t>(otherwise));
      const bool never = value == 0 && row->which == setting::default_ttl;
      return std::to_string(never ? row->high : std::clamp(value, row->low, row->high));
    }
    if (attribute.starts_with("Kms") && !has_key) return label();
    return label().value_or(std::to_string(row->otherwise));
  }
  if (is_fifo_attribute(attribute)) {
    auto flag = flag_in(of, attribute);
    return flag.empty() ? std::nullopt : std::optional{std::move(flag)};
  }
  if (attribute == "SqsManagedSseEnabled") return has_key ? "false" : label().value_or("false");
  if (attribute == "QueueArn" || is_counter(attribute)) return std::nullopt;
  if (attribute == "CreatedTimestamp") return times_of(of).first;
  if (attribute == "LastModifiedTimestamp") return times_of(of).second;
  if (attribute == "RedrivePolicy") {
    if (!of.rules.dead_letter) return std::nullopt;
    return redrive_text(*of.rules.dead_letter, names);
  }
  return label();
}

std::optional<std::string> shown_value_of(std::string_view attribute, const queue::settings& of, const naming& names) {
  if (attribute != "RedrivePolicy" || !of.rules.dead_letter) return value_of(attribute, of, names);
  return redrive_text(*of.rules.dead_letter, names, stored_value(of, redrive_spelling_attribute));
}

std::optional<refusal> change_attributes(const pairs& given, std::string_view queue, const queue::settings& now,
                                         const naming& names, queue::settings_change& out) {
  for (const auto& [name, value] : given)
    if (auto why = set_attribute(name, without_bom(value), queue, now, names, out)) return why;
  if (is_fifo(queue))
    if (auto why = check_deduplication_scope(now, out)) return why;
  const auto managed = out.values.labels.find(stored_name("SqsManagedSseEnabled"));
  if (managed == out.values.labels.end() || managed->second != "true") return std::nullopt;
  if (out.values.labels.contains(stored_name("KmsMasterKeyId")))
    return refusal{fault::invalid_attribute_name, "You can use one type of server-side encryption (SSE) at one time."};
  store_value("KmsMasterKeyId", {}, now, out);
  return std::nullopt;
}

void note_times(const queue::settings& now, instant at, queue::settings_change& out) {
  const auto seconds = std::to_string(at.ms / 1000);
  const bool is_new = stored_value(now, times_attribute).empty();
  out.values.labels[stored_name(times_attribute)] = (is_new ? seconds : times_of(now).first) + " " + seconds;
}

bool allows_source(const queue::settings& target, std::string_view source, const naming& names) {
  const auto policy = read_allow(stored_value(target, "RedriveAllowPolicy"));
  if (!policy || policy->permission == "allowAll") return true;
  return std::ranges::any_of(policy->sources, [&](const std::string& arn) { return names.queue_in(arn) == source; });
}

void rename_allowed_sources(queue::settings& of, const std::function<std::string_view(std::string_view)>& shown) {
  constexpr std::string_view attribute = "RedriveAllowPolicy";
  const auto policy = read_allow(stored_value(of, attribute));
  if (!policy) return;
  json_writer json{json_style::compact};
  json.begin_object().member("redrivePermission", "byQueue").begin_array("sourceQueueArns");
  bool renamed = false;
  for (const std::string_view arn : policy->sources) {
    const auto start = arn.rfind(':') + 1;
    const auto name = shown(arn.substr(start));
    renamed = renamed || name != arn.substr(start);
    json.value(std::string{arn.substr(0, start)}.append(name));
  }
  if (!renamed) return;
  show_value(of, attribute, json.end_array().end_object().take());
}

std::int64_t seconds_in(const queue::settings& of, std::string_view attribute) {
  return whole_number(stored_value(of, attribute)).value_or(number_named(attribute)->otherwise);
}

} // namespace burrow::sqs
