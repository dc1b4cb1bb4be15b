// Files that come with the program: the dashboard. The connection answers for them by itself, without an actor or
// another thread, so that they open when all else is broken. They hold nothing of anybody's, so nobody is asked who
// asks.
#pragma once

#include "actors/gateway/api/http.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace burrow {

struct page_file {
  std::string_view name; ///< below /ui/: `app.css`; empty: what /ui/ itself shows
  std::string_view type;
  std::string_view plain, gzip;              ///< the same, as it is and packed; empty: it is sent as it is
  std::string tag;                           ///< changes with the content
  std::shared_ptr<const std::string> made{}; ///< has `plain`, if that is no part of the program
};

/// Whether page_response() answers it; `files` are those of the listener.
[[nodiscard]] bool asks_for_page(const http_request& request, std::span<const page_file> files);
/// A file below /ui/, or the way there: from /ui, and from / for whoever takes HTML.
[[nodiscard]] http_response page_response(const http_request& request, std::span<const page_file> files);

} // namespace burrow
