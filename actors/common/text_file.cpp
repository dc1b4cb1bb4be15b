#include "actors/common/text_file.hpp"

#include "cluster/identity/token.hpp"

#include <boost/endian/conversion.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <system_error>
#include <utility>

namespace burrow {
namespace {

namespace utf = boost::locale::utf;
using namespace std::string_view_literals;

constexpr std::size_t text_piece_bytes = std::size_t{64} << 10, text_file_bytes_max = std::size_t{256} << 20;
constexpr std::size_t mark_bytes_max = 4;

struct encoding_mark {
  std::string_view bytes;
  std::size_t unit_bytes;
  bool is_big_endian;
};
/// The first mark of UTF-32 starts with that of UTF-16.
constexpr std::array<encoding_mark, 5> encoding_marks = {{{"\xFF\xFE\0\0"sv, 4, false},
                                                          {"\0\0\xFE\xFF"sv, 4, true},
                                                          {"\xFF\xFE", 2, false},
                                                          {"\xFE\xFF", 2, true},
                                                          {"\xEF\xBB\xBF", 1, false}}};
/// Of gzip, Zstandard, ZIP and xz.
constexpr std::array compression_marks = {"\x1F\x8B"sv, "\x28\xB5\x2F\xFD"sv, "PK\x03\x04"sv, "\xFD\x37zX"sv};

/// Converts the whole characters at the start of `bytes`, and removes them. Nothing if they are not valid.
/// iconv is not used, because it loads these encodings from modules that the container image lacks.
template <class Unit>
std::optional<std::string> take_as_utf8(std::string& bytes, bool is_big_endian) {
  namespace conv = boost::locale::conv;
  using boost::endian::order;
  std::basic_string<Unit> units(bytes.size() / sizeof(Unit), Unit{});
  std::memcpy(units.data(), bytes.data(), units.size() * sizeof(Unit));
  for (Unit& unit : units)
    unit = boost::endian::conditional_reverse(unit, is_big_endian ? order::big : order::little, order::native);
  if (!units.empty() && utf::utf_traits<Unit>::trail_length(units.back()) > 0) units.pop_back();
  bytes.erase(0, units.size() * sizeof(Unit));
  try {
    return conv::utf_to_utf<char>(units, conv::stop);
  } catch (const conv::conversion_error&) {
    return std::nullopt;
  }
}

/// Decodes the next character of [at, end). An invalid one is one byte long.
utf::code_point next_utf8_character(const char*& at, const char* end) {
  const char* const begin = at;
  const auto character = utf::utf_traits<char>::decode(at, end);
  if (!utf::is_valid_codepoint(character)) at = begin + 1;
  return character;
}

bool is_wide_space(utf::code_point c) {
  return c == 0xA0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200A) || c == 0x202F || c == 0x205F || c == 0x3000;
}

bool has_no_width(utf::code_point c) { return c == 0x200B || c == 0x2060 || c == 0xFEFF; }

error read_failure() { return {errc::io_failed, "cannot be read: " + std::generic_category().message(errno)}; }

/// A key is easily passed in place of its file, and errors end up in logs.
error naming_file(std::string name, const error& why) {
  const auto* const advice =
      identity::has_secret(name) ? "; this is a key, so save it in a file and pass the path" : "";
  identity::mask_secrets(name);
  return {why.code, fmt::format("{}: {}{}", name, why.context, advice)};
}

result<std::string> read_all_text(int file, const std::string& name) {
  std::string text;
  for (text_stream stream(file); stream.bytes_read() <= text_file_bytes_max;) {
    const auto piece = stream.next();
    if (!piece) return naming_file(name, piece.error());
    if (piece->empty()) return text;
    text += *piece;
  }
  return error{errc::too_large, fmt::format("{}: is larger than {} MiB", name, text_file_bytes_max >> 20)};
}

} // namespace

error text_position::error_here(std::string_view reason) const {
  return {errc::invalid_parameter, fmt::format("line {}, column {}: {}", line, column, reason)};
}

result<void> text_decoder::decode(std::string_view piece, std::string& out) {
  const bool is_last = piece.empty();
  undecoded_ += piece;
  if (unit_bytes_ == 0) {
    if (undecoded_.size() < mark_bytes_max && !is_last) return {};
    if (auto known = read_mark(); !known) return known;
  }
  const auto utf8 = unit_bytes_ == 1   ? std::optional(std::exchange(undecoded_, {}))
                    : unit_bytes_ == 2 ? take_as_utf8<char16_t>(undecoded_, is_big_endian_)
                                       : take_as_utf8<char32_t>(undecoded_, is_big_endian_);
  // A shell adds a newline of one byte to what it passes on.
  if (!utf8 || (is_last && !undecoded_.empty() && undecoded_ != "\n"))
    return error{errc::invalid_parameter, fmt::format("the file starts as UTF-{0}, but is not valid UTF-{0}; it may be "
                                                      "truncated, or mix encodings",
                                                      unit_bytes_ * 8)};
  append(*utf8, out);
  return {};
}

result<void> text_decoder::read_mark() {
  for (const auto mark : compression_marks)
    if (undecoded_.starts_with(mark))
      return error{errc::invalid_parameter, "the file is compressed; decompress it first"};
  for (const auto& mark : encoding_marks) {
    if (!undecoded_.starts_with(mark.bytes)) continue;
    undecoded_.erase(0, mark.bytes.size());
    unit_bytes_ = mark.unit_bytes;
    is_big_endian_ = mark.is_big_endian;
    return {};
  }
  if (undecoded_.find('\0') < 2)
    return error{errc::invalid_parameter, "the file has zero bytes, and no byte-order mark; save it as UTF-8"};
  unit_bytes_ = 1;
  return {};
}

void text_decoder::append(std::string_view utf8, std::string& out) {
  while (!utf8.empty()) {
    if (follows_carriage_return_ && utf8.starts_with('\n')) utf8.remove_prefix(1);
    const auto carriage_return = utf8.find('\r');
    follows_carriage_return_ = carriage_return != std::string_view::npos;
    out += utf8.substr(0, carriage_return);
    if (!follows_carriage_return_) return;
    out += '\n';
    utf8.remove_prefix(carriage_return + 1);
  }
}

result<std::string_view> text_stream::next() {
  text_.clear();
  bytes_.resize(text_piece_bytes);
  while (text_.empty() && !is_at_end_) {
    const auto count = ::read(file_, bytes_.data(), bytes_.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return read_failure();
    is_at_end_ = count == 0;
    bytes_read_ += static_cast<std::uint64_t>(count);
    if (auto decoded = decoder_.decode({bytes_.data(), static_cast<std::size_t>(count)}, text_); !decoded)
      return decoded.error();
  }
  return std::string_view{text_};
}

result<std::string> decode_text(std::string_view bytes) {
  std::string text;
  text_decoder decoder;
  if (auto decoded = decoder.decode(bytes, text); !decoded) return decoded.error();
  if (auto ended = decoder.decode({}, text); !ended) return ended.error();
  return text;
}

result<std::string> read_text_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return naming_file(path, read_failure());
  auto text = read_all_text(file, path);
  ::close(file);
  return text;
}

result<std::string> read_text_input(const std::string& path) {
  return path == "-" ? read_all_text(STDIN_FILENO, "standard input") : read_text_file(path);
}

std::string plain_spaces(std::string_view text) {
  std::string out;
  const char *at = text.data(), *const end = at + text.size();
  while (at != end) {
    const char* const begin = at;
    const auto character = next_utf8_character(at, end);
    if (is_wide_space(character))
      out += ' ';
    else if (!has_no_width(character))
      out.append(begin, at);
  }
  return out;
}

} // namespace burrow
