#include "actors/gateway/server/pages.hpp"

#include "actors/gateway/api/problem.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::string_view folder = "/ui";
/// Nothing from elsewhere, nothing written into the page, and no page around it.
constexpr std::string_view policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

/// An image is never a page: somebody's logo, opened by itself, runs nothing here.
constexpr std::string_view policy_of_image = "sandbox; default-src 'none'; style-src 'unsafe-inline'";

bool is_read(const http_request& r) { return r.method == http_method::get || r.method == http_method::head; }

/// Whether a list such as `gzip;q=0.5, br` has this word, and not with a weight of 0.
bool is_listed(std::string_view list, std::string_view word) {
  while (!list.empty()) {
    auto one = list.substr(0, list.find(','));
    list.remove_prefix(std::min(list.size(), one.size() + 1));
    while (one.starts_with(' ')) one.remove_prefix(1);
    const auto end = std::min(one.find_first_of("; "), one.size());
    if (!equal_ignoring_case(one.substr(0, end), word)) continue;
    const auto weight = one.find("q=");
    return weight == one.npos || one.find_first_of("123456789", weight) != one.npos;
  }
  return false;
}

bool wants_page(const http_request& r) {
  // Browsers and Java's HTTP client accept HTML when they follow the SubscribeURL of SNS.
  return r.path == "/" && is_read(r) && r.query.find("Action=") == std::string_view::npos &&
         is_listed(r.field("accept"), "text/html");
}

http_response to_front() {
  http_response out;
  out.status = 302;
  // Seen from / and from /ui alike, and behind whatever prefix a proxy has put before them.
  out.fields = {{"Location", "ui/"}, {"Cache-Control", "no-store"}, {"Vary", "Accept"}};
  return out;
}

} // namespace

bool asks_for_page(const http_request& request, std::span<const page_file> files) {
  if (files.empty()) return false;
  return request.path == folder || request.path.starts_with("/ui/") || wants_page(request);
}

http_response page_response(const http_request& request, std::span<const page_file> files) {
  if (!is_read(request)) {
    auto out = problem_response(request, {problem_type::method_not_allowed, {}, {}});
    out.fields.emplace_back("Allow", "GET, HEAD");
    return out;
  }
  if (request.path == "/" || request.path == folder) return to_front();
  const auto name = request.path.substr(folder.size() + 1);
  const auto found = std::ranges::find(files, name, &page_file::name);
  if (found == files.end()) return problem_response(request, {problem_type::not_found, {}, {}});
  http_response out;
  out.has_policy = true;
  out.fields = {{"Content-Type", std::string(found->type)},
                {"Content-Security-Policy", std::string(found->type.starts_with("image/") ? policy_of_image : policy)},
                {"X-Content-Type-Options", "nosniff"},
                {"Referrer-Policy", "no-referrer"},
                {"Cache-Control", "no-cache"}, // asked for each time, so an upgrade is seen at once
                {"ETag", found->tag},
                {"Vary", "Accept-Encoding"}};
  if (request.field("if-none-match").find(found->tag) != std::string_view::npos) {
    out.status = 304;
    return out;
  }
  const bool packed = !found->gzip.empty() && is_listed(request.field("accept-encoding"), "gzip");
  if (packed) out.fields.emplace_back("Content-Encoding", "gzip");
  out.body = packed ? found->gzip : found->plain;
  return out;
}

} // namespace burrow
