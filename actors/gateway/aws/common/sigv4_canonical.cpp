#include "actors/gateway/aws/common/sigv4_canonical.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/aws/common/body_hasher.hpp"

#include <algorithm>
#include <utility>

namespace burrow::sqs {
namespace {

constexpr std::size_t signed_parameters_max = 2000;

/// Runs of blanks count as one.
void append_value(std::string& out, std::string_view value) {
  if (value.find(' ') == std::string_view::npos && value.find('\t') == std::string_view::npos) {
    out += value;
    return;
  }
  bool blank = false;
  for (const char c : trimmed(value)) {
    const bool is_blank = c == ' ' || c == '\t';
    if (!is_blank)
      out += c;
    else if (!blank)
      out += ' ';
    blank = is_blank;
  }
}

/// Whether the fields can be put into an Authorization header without changing how that header is parsed.
bool fits_authorization_header(const signature& with) {
  const auto is_plain = [](std::string_view text) {
    return text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_;") == std::string_view::npos;
  };
  return is_plain(with.headers) && is_plain(with.service) && is_plain(with.digits);
}

/// The parts that do not depend on the address. Nothing if a parameter is repeated, or the body is not the one stated.
std::optional<signed_parts> common_signed_parts(const http_request& request, const signature& with) {
  signed_parts out;
  const auto parameters = parameters_of(request.query);
  if (!parameters) return std::nullopt;
  for (const auto& [name, value] : *parameters)
    if (!out.parameters.emplace(percent_decoded(name).value_or(""), percent_decoded(value).value_or("")).second)
      return std::nullopt;
  out.parameters.erase("X-Amz-Signature");
  out.body_hash = with.body_hash;
  for (body_hasher hasher; out.body_hash.empty();) out.body_hash = hasher.next(request.body);
  const auto stated_hash = request.field("x-amz-content-sha256");
  if (!stated_hash.empty() && stated_hash != out.body_hash) return std::nullopt;
  out.key_id = with.id;
  out.signature = with.digits;
  out.date = with.date;
  out.method = request.method_text;
  out.authorization = std::string{algorithm} + " Credential=" + with.id + "/" + with.day + "/" + with.region + "/" +
                      with.service + "/" + std::string{terminator} + ", SignedHeaders=" + with.headers +
                      ", Signature=" + with.digits;
  return out;
}

} // namespace

std::string_view take_until(std::string_view& text, char separator) {
  const auto end = std::min(text.find(separator), text.size());
  const auto part = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

std::optional<std::vector<parameter>> parameters_of(std::string_view query) {
  std::vector<parameter> out;
  while (!query.empty()) {
    auto one = take_until(query, '&');
    if (one.empty()) continue;
    const auto name = percent_decoded(take_until(one, '='), true), value = percent_decoded(one, true);
    if (!name || !value || out.size() == signed_parameters_max) return std::nullopt;
    auto& made = out.emplace_back();
    percent_append(made.name, *name);
    percent_append(made.value, *value);
  }
  return out;
}

void append_path(std::string& out, std::string_view path) {
  std::vector<std::string_view> kept;
  for (const auto segment : path_segments(path)) {
    if (segment == ".." && !kept.empty()) kept.pop_back();
    if (!segment.empty() && segment != "." && segment != "..") kept.push_back(segment);
  }
  for (const auto segment : kept) {
    out += '/';
    percent_append(out, segment);
  }
  if (kept.empty() || path.ends_with('/')) out += '/';
}

void append_query(std::string& out, std::string_view query) {
  if (query.empty()) return;
  auto all = parameters_of(query).value_or(std::vector<parameter>{});
  std::erase_if(all, [](const parameter& p) { return p.name == "X-Amz-Signature"; });
  std::ranges::sort(all);
  for (std::size_t i = 0; i < all.size(); ++i) out += (i > 0 ? "&" : "") + all[i].name + "=" + all[i].value;
}

/// A proxy may have replaced the host and removed a prefix from the path. Clients sign an endpoint such as
/// https://example.org/live with or without a final slash.
std::vector<signed_address> signed_addresses(const http_request& request) {
  const auto& proxy = request.forwarded;
  std::vector<signed_address> out{{{}, request.public_path()}};
  if (!proxy.prefix.empty() && request.path == "/") out.push_back({{}, proxy.prefix});
  if (request.public_host() == request.host) return out;
  for (std::size_t i = 0, paths = out.size(); i < paths; ++i) out.push_back({proxy.host, out[i].path});
  return out;
}

void append_headers(std::string& out, const http_request& request, std::string_view names, std::string_view host) {
  while (!names.empty()) {
    const auto name = take_until(names, ';');
    out += name;
    out += ':';
    bool first = true;
    request.each_line(name, [&](std::string_view value) {
      if (!std::exchange(first, false)) out += ',';
      append_value(out, name == "host" && !host.empty() ? host : value);
    });
    out += '\n';
  }
}

std::vector<signed_parts> signed_candidates(const http_request& request, const signature& with) {
  const auto common = fits_authorization_header(with) ? common_signed_parts(request, with) : std::nullopt;
  if (!common) return {};
  std::vector<signed_parts> out;
  for (const auto& address : signed_addresses(request)) {
    auto& candidate = out.emplace_back(*common);
    append_path(candidate.path, address.path);
    std::string headers;
    append_headers(headers, request, with.headers, address.host);
    for (std::string_view lines = headers; !lines.empty();) {
      auto line = take_until(lines, '\n');
      const auto name = take_until(line, ':');
      // A repeated name would multiply the size of the candidates, and of the text that the verifier hashes.
      if (!candidate.headers.emplace(name, line).second) return {};
    }
  }
  return out;
}

} // namespace burrow::sqs
