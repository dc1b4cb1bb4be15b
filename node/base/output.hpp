// Standard output and error of the process. Left to itself an error there ends the process (SIGPIPE), throws from a
// print, or is never heard of. So both streams are made anew: whoever prints need not think of it.
// Both streams also escape control characters other than newline and tab, so that no user text can drive a terminal.
#pragma once

#include <cstdio>
#include <string_view>

namespace burrow {

/// Once, before anything is printed or opened. From then on the first text that standard output does not take ends the
/// process: quietly with `exit_no_reader` if its reader has gone, else with an error and `exit_failed`. What standard
/// error does not take is remembered for output_code(). What was printed first is written first, also where both are
/// one file.
void open_output();

/// For a node: it serves on, whoever reads its log. What is not taken within a second is left out of the log, and the
/// log says how much that was, with a JSON object if `as_json`.
void outlive_readers(bool as_json = false);

/// For a command that follows something: ends the process when the reader of standard output goes, not only with the
/// next text for it.
void end_with_reader();

/// For message bodies and JSON: standard output escapes nothing from now on, unless it is a terminal.
void keep_piped_output_exact();

/// Writes our own terminal control sequences to `stdout` or `stderr`. Escape any user text in them first.
void print_unescaped(std::FILE* stream, std::string_view text);

/// Writes what is left; the exit code of a command that would end with `code`.
[[nodiscard]] int output_code(int code);

} // namespace burrow
