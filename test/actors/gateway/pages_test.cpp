// The files of the dashboard, as answers to requests.
#include "actors/gateway/server/pages.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::vector<page_file> files{{"", "text/html", "<p>", "packed", "W/\"1\""},
                                   {"a.js", "text/javascript", "x()", "gz", "W/\"2\""}};

http_request asking(std::string_view path, std::vector<std::pair<std::string_view, std::string_view>> fields = {}) {
  http_request r;
  r.path = path;
  r.fields = std::move(fields);
  return r;
}

std::string field_of(const http_response& r, std::string_view name) {
  for (const auto& [key, value] : r.fields)
    if (key == name) return value;
  return {};
}

TEST_CASE("pages are served where a listener has some, under /ui, and from / for who takes HTML") {
  CHECK(asks_for_page(asking("/ui"), files));
  CHECK(asks_for_page(asking("/ui/x"), files));
  CHECK_FALSE(asks_for_page(asking("/uix"), files));
  CHECK_FALSE(asks_for_page(asking("/"), files));
  CHECK_FALSE(asks_for_page(asking("/", {{"Accept", "*/*"}}), files));
  CHECK(asks_for_page(asking("/", {{"Accept", "text/html,application/xhtml+xml;q=0.9"}}), files));
  CHECK_FALSE(asks_for_page(asking("/ui/"), {}));
}

TEST_CASE("a page comes packed to who takes that, with a policy of its own, and not twice") {
  auto page = page_response(asking("/ui/a.js"), files);
  CHECK(page.status == 200);
  CHECK(page.body == "x()");
  CHECK(page.has_policy);
  CHECK(field_of(page, "Content-Security-Policy").find("script-src 'self'") != std::string::npos);
  CHECK(field_of(page, "Content-Security-Policy").find("unsafe") == std::string::npos);
  page = page_response(asking("/ui/a.js", {{"Accept-Encoding", "br, gzip"}}), files);
  CHECK(page.body == "gz");
  CHECK(field_of(page, "Content-Encoding") == "gzip");
  CHECK(page_response(asking("/ui/a.js", {{"Accept-Encoding", "gzip;q=0"}}), files).body == "x()");
  CHECK(page_response(asking("/ui/a.js", {{"If-None-Match", "W/\"2\""}}), files).status == 304);
  CHECK(page_response(asking("/ui/a.js", {{"If-None-Match", "W/\"1\""}}), files).status == 200);
  CHECK(page_response(asking("/ui/none"), files).status == 404);
  CHECK(field_of(page_response(asking("/ui"), files), "Location") == "ui/");
  const std::vector<page_file> made{{"", "text/html", "<p>", "", "W/\"3\""}};
  CHECK(page_response(asking("/ui/", {{"Accept-Encoding", "gzip"}}), made).body == "<p>"); // nobody packed it
  auto order = asking("/ui/a.js");
  order.method = http_method::post;
  CHECK(page_response(order, files).status == 405);
}

} // namespace
} // namespace burrow::test
