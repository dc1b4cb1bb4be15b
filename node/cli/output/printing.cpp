#include "node/cli/output/printing.hpp"

#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"

#include <unistd.h>

#include <iostream>

namespace burrow {

std::string shown_body(const cli_json& message, std::size_t columns) {
  const auto body = body_of(message);
  return message.contains("body_encoding") ? fmt::format("({}, no text)", human_size(body.size()))
                                           : printable_prefix(body, columns);
}

bool print_json_list(const cli_context& context, const cli_json& list) {
  const auto replace = cli_json::error_handler_t::replace;
  if (context.output == output_format::table) return false;
  if (context.output == output_format::json || !list.is_array()) {
    fmt::print("{}\n", list.dump(context.output == output_format::json ? 2 : -1, ' ', false, replace));
    return true;
  }
  for (const auto& one : list) fmt::print("{}\n", one.dump(-1, ' ', false, replace));
  return true;
}

void print_table(const cli_context& context, const std::vector<std::string>& headers, const table_rows& rows,
                 std::string_view if_empty) {
  if (!rows.empty()) fmt::print("{}", table_text(headers, rows, context.heads));
  if (rows.empty() && !context.quiet) fmt::print(stderr, "{}\n", if_empty);
}

int warn_of_missing(const cli_json& done) {
  std::string names;
  for (const auto& one : done.value("missing", cli_json::array()))
    names += (names.empty() ? "" : ", ") + (one.is_string() ? one.get<std::string>() : "-");
  if (names.empty()) return exit_done;
  fmt::print(stderr,
             "warning: the change is saved, but has not reached {} yet. A disconnected node refuses all keys after "
             "auth.stale (30 s by default)\n",
             names);
  return exit_warnings;
}

void confirm(const cli_context& context, std::string_view question, std::string_view word) {
  if (context.yes) return;
  if (::isatty(STDIN_FILENO) == 0)
    throw cli_failure(exit_refused, "confirmation required, but stdin is not a terminal; pass --yes to proceed");
  fmt::print(stderr, "{}{}Type {} to continue: ", question, question.empty() ? "" : " ", word);
  std::string line;
  std::getline(std::cin, line);
  if (line != word) throw cli_failure(exit_refused, "not confirmed");
}

} // namespace burrow
