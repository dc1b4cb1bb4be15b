#include "node/dashboard/dashboard_files.hpp"

#include "cluster/base/ids.hpp"
#include "node/base/settings/brand.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

// BURROW_DASHBOARD is the folder with the bundled files; CMake gives it.
#define BURROW_TAKE_IN(name, file)                                                                                     \
  asm(".section .rodata\n" #name "_begin: .incbin \"" BURROW_DASHBOARD "/" file "\"\n" #name "_end:\n.previous\n");    \
  extern "C" const char name##_begin[], name##_end[];                                                                  \
  static std::string_view name() { return {name##_begin, static_cast<std::size_t>(name##_end - name##_begin)}; }

BURROW_TAKE_IN(dashboard_html, "index.html")
BURROW_TAKE_IN(dashboard_html_gzip, "index.html.gz")
BURROW_TAKE_IN(dashboard_script, "main.js")
BURROW_TAKE_IN(dashboard_script_gzip, "main.js.gz")
BURROW_TAKE_IN(dashboard_chunk, "chunk.js")
BURROW_TAKE_IN(dashboard_chunk_gzip, "chunk.js.gz")
BURROW_TAKE_IN(dashboard_operator, "operator.js")
BURROW_TAKE_IN(dashboard_operator_gzip, "operator.js.gz")
BURROW_TAKE_IN(dashboard_editor, "schedule_editor.js")
BURROW_TAKE_IN(dashboard_editor_gzip, "schedule_editor.js.gz")
BURROW_TAKE_IN(dashboard_style, "app.css")
BURROW_TAKE_IN(dashboard_style_gzip, "app.css.gz")
BURROW_TAKE_IN(dashboard_schema, "queue_settings.json")
BURROW_TAKE_IN(dashboard_schema_gzip, "queue_settings.json.gz")
BURROW_TAKE_IN(dashboard_icon, "icon.svg")
BURROW_TAKE_IN(dashboard_icon_gzip, "icon.svg.gz")

namespace burrow {

namespace {

std::string tag_of(std::string_view content) { return fmt::format("W/\"{:016x}\"", hash_of(content).low); }

/// Puts other content in the place of what comes with the program.
void replace(page_file& file, std::string content) {
  file.made = std::make_shared<const std::string>(std::move(content));
  file.plain = *file.made;
  file.gzip = {};
  file.tag = tag_of(file.plain);
}

/// For the attribute of an element.
std::string attribute_of(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '&')
      out += "&amp;";
    else if (c == '"')
      out += "&quot;";
    else if (c == '<')
      out += "&lt;";
    else
      out += c;
  }
  return out;
}

} // namespace

result<std::vector<page_file>> dashboard_files(const settings& with, bool of_accounts) {
  const auto file = [](std::string_view name, std::string_view type, std::string_view plain, std::string_view gzip) {
    return page_file{name, type, plain, gzip, tag_of(plain)};
  };
  std::vector<page_file> out{
      file("", "text/html; charset=utf-8", dashboard_html(), dashboard_html_gzip()),
      file("main.js", "text/javascript; charset=utf-8", dashboard_script(), dashboard_script_gzip()),
      file("app.css", "text/css; charset=utf-8", dashboard_style(), dashboard_style_gzip()),
      file("icon.svg", "image/svg+xml", dashboard_icon(), dashboard_icon_gzip()),
      file("chunk.js", "text/javascript; charset=utf-8", dashboard_chunk(), dashboard_chunk_gzip()),
      file("operator.js", "text/javascript; charset=utf-8", dashboard_operator(), dashboard_operator_gzip()),
      file("schedule_editor.js", "text/javascript; charset=utf-8", dashboard_editor(), dashboard_editor_gzip()),
      file("queue_settings.json", "application/json", dashboard_schema(), dashboard_schema_gzip())};
  const auto told = brand_json(with, of_accounts), shipped = brand_json(settings{}, false);
  auto logo = read_logo(with.dashboard_logo);
  if (!told) return told.error();
  if (!logo) return error{errc::config_invalid, "dashboard.logo: " + logo.error().context};
  // What the script is told (src/me.ts) before it has asked anything. A page without it is the dashboard as it comes.
  if (*told != *shipped) {
    std::string page(out[0].plain);
    const auto text = told->dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
    page.insert(page.find("<title>"), "<meta name=\"burrow\" content=\"" + attribute_of(text) + "\">\n");
    replace(out[0], std::move(page));
  }
  if (!logo->empty()) replace(out[3], std::move(*logo));
  return out;
}

} // namespace burrow
