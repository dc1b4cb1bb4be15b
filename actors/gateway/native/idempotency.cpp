#include "actors/gateway/native/idempotency.hpp"

#include "actors/text/json_members.hpp"
#include "cluster/base/bytes.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

namespace burrow {
namespace {

problem bad(std::string why) { return {problem_type::invalid_parameter, std::move(why), {}}; }

/// Nothing if it is absent, or there more than once.
struct only_field {
  std::size_t count = 0;
  std::string_view value;
  only_field(const http_request& request, std::string_view lower) {
    for (const auto& [name, text] : request.fields) {
      if (!equal_ignoring_case(name, lower)) continue;
      ++count;
      value = text;
    }
  }
};

hash128 hash_of_request(const http_request& request, hash128 body, bool has_trace) {
  std::vector<std::pair<std::string, std::string_view>> fields;
  for (const auto& [name, value] : request.fields) {
    constexpr std::string_view ours = "burrow-";
    if (name.size() <= ours.size() || !equal_ignoring_case(name.substr(0, ours.size()), ours)) continue;
    auto& [lower, kept] = fields.emplace_back(std::string{name}, value);
    for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 32) : c;
    if (!has_trace && (lower == "burrow-meta-traceparent" || lower == "burrow-meta-tracestate")) fields.pop_back();
  }
  std::sort(fields.begin(), fields.end());
  std::string text;
  byte_writer out(text);
  for (const auto part : {request.method_text, request.path, request.query, request.field("content-type")})
    out.sized(part);
  out.hash(body);
  for (const auto& [name, value] : fields) {
    out.sized(name);
    out.sized(value);
  }
  return hash_of(text);
}

/// Appends an entry, or its `meta`, without the members of a trace. Returns whether any member is left.
bool append_untraced(std::string& out, std::string_view object, bool is_meta) {
  const char* member_start = object.data() + std::min(object.find('"'), object.size() - 1);
  out.append(object.data(), member_start);
  bool has_members = false;
  json_scan scan(object);
  static_cast<void>(json_object(scan, [&](std::string_view name, std::string_view value) {
    const std::string_view key(std::exchange(member_start, value.data() + value.size()), value.data());
    if (name == "traceparent" || name == "tracestate") return true;
    const std::size_t before = out.size();
    out += has_members ? key : key.substr(key.find('"'));
    if (is_meta || name != "meta" || !value.starts_with('{')) {
      out += value;
    } else if (!append_untraced(out, value, true)) {
      out.resize(before);
      return true;
    }
    has_members = true;
    return true;
  }));
  out.append(member_start, object.data() + object.size());
  return has_members;
}

} // namespace

std::optional<problem> key_of(const http_request& request, std::string_view& out) {
  const only_field key(request, "idempotency-key");
  if (key.count == 0) return std::nullopt;
  const bool fits = key.count == 1 && !key.value.empty() && key.value.size() <= limits::idempotency_key_bytes_max;
  const bool visible = std::all_of(key.value.begin(), key.value.end(), [](char c) { return c > 0x20 && c < 0x7F; });
  if (!fits || !visible) return bad("Idempotency-Key must appear once and have 1 to 255 visible ASCII characters.");
  out = key.value;
  return std::nullopt;
}

bool is_producer(std::string_view text) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  return !text.empty() && text.size() <= limits::producer_bytes_max && std::all_of(text.begin(), text.end(), allowed);
}

std::optional<std::uint64_t> sequence_of(std::string_view text) {
  std::uint64_t x = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), x);
  if (code != std::errc{} || end != text.data() + text.size() || x == 0 || x > limits::sequence_max)
    return std::nullopt;
  return x;
}

std::optional<problem> read_producer(const http_request& request, queue::insert_item& out) {
  const only_field producer(request, "burrow-producer"), sequence(request, "burrow-sequence");
  if (producer.count == 0 && sequence.count == 0) return std::nullopt;
  // One alone would promise what only both can keep.
  if (producer.count != 1 || sequence.count != 1)
    return bad("Burrow-Producer and Burrow-Sequence must be sent together, once each.");
  if (!is_producer(producer.value)) return bad("Burrow-Producer must be 1 to 64 characters from A-Z a-z 0-9 . _ -");
  const auto number = sequence_of(sequence.value);
  if (!number) return bad("Burrow-Sequence must be an integer from 1 to 9223372036854775807.");
  out.attributes.producer = producer.value;
  out.sequence = *number;
  return std::nullopt;
}

hash128 request_hash(const http_request& request, hash128 body) { return hash_of_request(request, body, true); }

hash128 untraced_request_hash(const http_request& request, hash128 body) {
  return hash_of_request(request, body, false);
}

std::string without_traces(std::string_view batch) {
  std::string out;
  const char* copied = batch.data();
  json_scan envelope(batch);
  envelope.space();
  static_cast<void>(json_object(envelope, [&](std::string_view name, std::string_view entries) {
    json_scan scan(entries);
    for (bool more = name == "messages" && scan.take('['); more; more = scan.take(',')) {
      const char* const start = scan.at();
      if (!scan.value()) break;
      out.append(std::exchange(copied, scan.at()), start);
      append_untraced(out, {start, scan.at()}, false);
    }
    return true;
  }));
  return out.append(copied, batch.data() + batch.size());
}

} // namespace burrow
