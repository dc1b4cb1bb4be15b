#include "node/admin/queues/error_summary.hpp"

namespace burrow {

std::string_view error_summary(std::string_view text) {
  constexpr auto nowhere = std::string_view::npos;
  const auto last_frame = text.rfind("  File \"");
  if (last_frame == nowhere) return text;
  // The lines of a frame are indented more than its exception. In an exception group all have a margin.
  const auto line_end = text.rfind('\n', last_frame);
  const auto margin = line_end == nowhere ? 0 : last_frame - line_end - 1;
  for (auto end = text.find('\n', last_frame); end != nowhere;) {
    const auto start = end + 1;
    end = text.find('\n', start);
    auto line = text.substr(start, end == nowhere ? nowhere : end - start);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() > margin && line[margin] != ' ') return line.substr(margin);
  }
  return text;
}

} // namespace burrow
