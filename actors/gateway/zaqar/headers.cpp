#include "actors/gateway/zaqar/headers.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/zaqar/document.hpp"

#include <algorithm>

namespace burrow::zaqar {
namespace {

bool admits_json(std::string_view media_range) {
  const auto parts = split_list(media_range, ';');
  if (parts.empty()) return false;
  const auto has_no_weight = [](std::string_view part) {
    return part.starts_with("q=0") && part.find_first_not_of("0.", 2) == part.npos;
  };
  const auto type = parts.front();
  return (type == "*/*" || equal_ignoring_case(type, "application/json") ||
          equal_ignoring_case(type, "application/*")) &&
         std::ranges::none_of(parts, has_no_weight);
}

/// Accepts the spellings of Python's uuid.UUID.
std::optional<std::string> canonical_uuid(std::string_view text) {
  constexpr std::size_t size = 36;
  if (text.starts_with("urn:uuid:")) text.remove_prefix(9);
  if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
  std::string out;
  out.reserve(size);
  for (const char c : text) {
    if (c == '-') continue;
    const char lower = c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c;
    if ((lower < '0' || lower > '9') && (lower < 'a' || lower > 'f')) return std::nullopt;
    if (out.size() == 8 || out.size() == 13 || out.size() == 18 || out.size() == 23) out += '-';
    out += lower;
  }
  if (out.size() != size) return std::nullopt;
  return out;
}

} // namespace

bool has_header(const http_request& head, std::string_view lower) {
  return std::ranges::any_of(head.fields, [&](const auto& one) { return equal_ignoring_case(one.first, lower); });
}

std::optional<refusal> check_media_types(const http_request& head) {
  if (head.field("content-type") == "application/x-www-form-urlencoded" && has_header(head, "content-length"))
    return refusal{400, "Invalid Content-Type", "This API does not accept forms. Send application/json."};
  const auto accept = head.field("accept");
  if (accept.empty() || accept == "*/*" || std::ranges::any_of(split_list(accept), admits_json)) return std::nullopt;
  return refusal{406, "406 Not Acceptable", "This API responds only with application/json. Allow that in Accept."};
}

checked<std::string> client_of(const http_request& head) {
  if (auto id = canonical_uuid(head.field("client-id"))) return std::move(*id);
  if (!has_header(head, "client-id")) return refusal{400, "Missing header value", "The Client-ID header is required."};
  return refusal{400, "Wrong UUID value", "The Client-ID header must be a UUID."};
}

checked<std::string> project_of(const http_request& head) {
  if (!has_header(head, "x-project-id")) {
    if (!head.tenant.empty()) return head.tenant;
    return refusal{400, "Project-Id Missing", "The X-Project-ID header is required."};
  }
  const auto project = head.field("x-project-id");
  if (const auto why = name_problem(project); !why.empty())
    return refusal{400, "Invalid project", "X-Project-ID is not a valid account name. " + std::string{why}};
  return head.tenant.empty() ? std::string{project} : head.tenant;
}

bool is_queue_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
           c == '.';
  };
  return !name.empty() && name.size() <= 64 && name != "." && name != ".." && std::ranges::all_of(name, is_allowed);
}

} // namespace burrow::zaqar
