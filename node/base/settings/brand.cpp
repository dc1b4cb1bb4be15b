#include "node/base/settings/brand.hpp"

#include "actors/common/text_file.hpp"
#include "node/base/settings/keystone_settings.hpp"
#include "cluster/base/limits.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace burrow {
namespace {

using colour = std::array<int, 3>;

/// The least bright ground that links stand on in the light scheme, and the brightest in the dark one (app.css).
constexpr colour light_ground{0xF1, 0xF2, 0xF5}, dark_ground{0x23, 0x27, 0x30};
constexpr double contrast_min = 4.5; // WCAG 2.2, 1.4.3
constexpr std::size_t logo_bytes_max = 32 * limits::kib, links_max = 8;

/// Relative luminance, as WCAG 2.2 defines it.
double luminance_of(const colour& c) {
  constexpr std::array<double, 3> weights{0.2126, 0.7152, 0.0722};
  double out = 0;
  for (std::size_t i = 0; i < 3; ++i) {
    const double part = c[i] / 255.0;
    out += weights[i] * (part <= 0.04045 ? part / 12.92 : std::pow((part + 0.055) / 1.055, 2.4));
  }
  return out;
}

double contrast_of(const colour& a, const colour& b) {
  const auto [low, high] = std::minmax({luminance_of(a), luminance_of(b)});
  return (high + 0.05) / (low + 0.05);
}

std::string text_of_colour(const colour& c) { return fmt::format("#{:02x}{:02x}{:02x}", c[0], c[1], c[2]); }

std::string_view trim(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

} // namespace

result<accent_colours> read_accent(std::string_view text) {
  if (text.empty()) return accent_colours{};
  const auto digits = text.substr(text.starts_with('#') ? 1 : 0);
  if (digits.size() != 6 || digits.find_first_not_of("0123456789abcdefABCDEF") != digits.npos)
    return error{errc::config_invalid,
                 fmt::format("must be six hexadecimal digits, such as 0b6e4f, not \"{}\"", one_line(text, 40))};
  colour light{};
  for (std::size_t i = 0; i < 3; ++i) light[i] = std::stoi(std::string(digits.substr(2 * i, 2)), nullptr, 16);
  if (const auto found = contrast_of(light, light_ground); found < contrast_min)
    return error{
        errc::config_invalid,
        fmt::format("{} is too pale: its contrast ratio on the light background is {:.1f}, but must be at least {}",
                    text_of_colour(light), std::floor(found * 10) / 10, contrast_min)};
  colour dark = light;
  for (int white = 0; contrast_of(dark, dark_ground) < contrast_min; ++white)
    for (std::size_t i = 0; i < 3; ++i) dark[i] = light[i] + (255 - light[i]) * white / 100;
  return accent_colours{text_of_colour(light), text_of_colour(dark)};
}

result<named_links> read_links(std::string_view text) {
  named_links out;
  while (!text.empty()) {
    const auto one = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), one.size() + 1));
    const auto equals = std::min(one.find('='), one.size());
    const auto name = trim(one.substr(0, equals)), to = trim(one.substr(std::min(equals + 1, one.size())));
    const auto host = to.find("://");
    const bool known = to.starts_with("https://") || to.starts_with("http://");
    if (name.empty() || !known || host + 3 == to.size() || to.find_first_of(" \"<>") != to.npos)
      return error{errc::config_invalid,
                   fmt::format("must be NAME=https://ADDRESS, ..., not \"{}\"", one_line(one, 80))};
    out.emplace_back(name, to);
  }
  if (out.size() > links_max)
    return error{errc::config_invalid, fmt::format("at most {} links are allowed", links_max)};
  return out;
}

result<std::string> read_logo(const std::string& path) {
  if (path.empty()) return std::string{};
  auto text = read_text_file(path);
  if (!text) return error{errc::config_invalid, text.error().context};
  if (text->size() > logo_bytes_max)
    return error{errc::config_invalid, fmt::format("{} has {} bytes, more than 32 KiB", path, text->size())};
  if (text->find("<svg") == std::string::npos) return error{errc::config_invalid, path + " is not an SVG file"};
  return text;
}

result<nlohmann::ordered_json> brand_json(const settings& s, bool of_accounts) {
  using json = nlohmann::ordered_json;
  const auto accent = read_accent(s.dashboard_accent);
  const auto links = read_links(s.dashboard_links);
  if (!accent) return accent.error();
  if (!links) return links.error();
  json out{{"accounts", of_accounts},
           {"name", s.dashboard_name.empty() ? "Burrow" : s.dashboard_name},
           {"accent", accent->light.empty() ? json() : json{accent->light, accent->dark}},
           {"links", *links}};
  if (uses_keystone(s)) out["keystone"] = true;
  return out;
}

std::vector<std::pair<std::string_view, std::string>> dashboard_mistakes(const settings& s) {
  std::vector<std::pair<std::string_view, std::string>> out;
  if (s.http_dashboard && s.auth == "none")
    out.emplace_back("http.dashboard",
                     "requires auth = keys; without authentication, every visitor could access every account");
  if (!s.dashboard_bodies && s.auth == "none")
    out.emplace_back("dashboard.bodies", "requires auth = keys; without authentication, any client can read all "
                                         "messages and there is no operator role to restrict");
  if (const auto accent = read_accent(s.dashboard_accent); !accent)
    out.emplace_back("dashboard.accent", accent.error().context);
  if (const auto links = read_links(s.dashboard_links); !links)
    out.emplace_back("dashboard.links", links.error().context);
  return out;
}

} // namespace burrow
