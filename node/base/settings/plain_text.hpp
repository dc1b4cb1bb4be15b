// Text files as people save them: other encodings, line ends and invisible characters are dealt with here and nowhere
// else. Not for bodies of messages, which are nobody's to change.
#pragma once

#include "cluster/base/result.hpp"

#include <string>
#include <string_view>

namespace burrow {

/// UTF-8 without a byte-order mark, lines ended by \n. What is not marked as anything else, and does not look like
/// UTF-16, keeps its bytes: they may be a name on the disk.
[[nodiscard]] std::string plain_text(std::string_view bytes);
/// No-break and other wide spaces as plain ones, and without characters that have no width.
[[nodiscard]] std::string plain_spaces(std::string_view text);
[[nodiscard]] bool is_utf8(std::string_view text);

/// A file read by plain_text(). Error: io_failed, with its name and why.
[[nodiscard]] result<std::string> read_text_file(const std::string& path);

} // namespace burrow
