#include "node/base/settings/settings.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {

result<std::vector<std::string>> parse_host_names(std::string_view text) {
  std::vector<std::string> out;
  while (!text.empty()) {
    auto one = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), one.size() + 1));
    while (one.starts_with(' ') || one.starts_with('\t')) one.remove_prefix(1);
    while (one.ends_with(' ') || one.ends_with('\t')) one.remove_suffix(1);
    const bool plain = std::ranges::all_of(one, [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
             c == '-';
    });
    if (!plain || one.empty() || one.front() == '.' || one.back() == '.')
      return error{errc::config_invalid,
                   fmt::format("must be host names without a port or scheme, not \"{}\"", one_line(one, 60))};
    out.emplace_back(one);
  }
  return out;
}

} // namespace burrow
