#include "actors/common/text_file.hpp"

#include "cluster/identity/token.hpp"

#include <boost/locale/utf.hpp>
#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <iterator>
#include <system_error>

namespace burrow {
namespace {

namespace utf = boost::locale::utf;
using namespace std::string_view_literals;

constexpr std::size_t text_piece_bytes = std::size_t{64} << 10, text_file_bytes_max = std::size_t{256} << 20;
/// Detection looks at this many bytes.
constexpr std::size_t signature_bytes = 4;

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

/// Without a mark, the first character is taken to be ASCII, which has zero bytes in the wide encodings.
encoding_mark encoding_of(std::string_view start) {
  for (const auto& mark : encoding_marks)
    if (start.starts_with(mark.bytes)) return mark;
  if (start.starts_with("\0\0\0"sv)) return {{}, 4, true};
  if (start.size() >= 4 && start.substr(1, 3) == "\0\0\0"sv) return {{}, 4, false};
  if (start.size() >= 2 && (start[0] == '\0' || start[1] == '\0')) return {{}, 2, start[0] == '\0'};
  return {{}, 1, false};
}

utf::code_point code_unit_of(std::string_view bytes, bool is_big_endian) {
  utf::code_point unit = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    unit = unit << 8U | static_cast<unsigned char>(bytes[is_big_endian ? i : bytes.size() - 1 - i]);
  return unit;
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
    if (undecoded_.size() < signature_bytes && !is_last) return {};
    if (auto detected = detect_encoding(); !detected) return detected;
  }
  if (unit_bytes_ > 1) return decode_wide(is_last, out);
  append(undecoded_, out);
  undecoded_.clear();
  return {};
}

result<void> text_decoder::detect_encoding() {
  for (const auto mark : compression_marks)
    if (undecoded_.starts_with(mark))
      return error{errc::invalid_parameter, "the file is compressed; decompress it first"};
  const auto encoding = encoding_of(undecoded_);
  undecoded_.erase(0, encoding.bytes.size());
  unit_bytes_ = encoding.unit_bytes;
  is_big_endian_ = encoding.is_big_endian;
  return {};
}

result<void> text_decoder::decode_wide(bool is_last, std::string& out) {
  const auto invalid = [&] {
    return position_.error_here(fmt::format("the file starts as UTF-{0}, but is not valid UTF-{0} here; it may be "
                                            "truncated, or mix encodings",
                                            unit_bytes_ * 8));
  };
  std::string_view rest = undecoded_;
  while (rest.size() >= unit_bytes_) {
    auto character = code_unit_of(rest.substr(0, unit_bytes_), is_big_endian_);
    const bool is_pair = unit_bytes_ == 2 && character >= 0xD800 && character < 0xDC00;
    if (is_pair && rest.size() < 4) break;
    if (is_pair) {
      const auto low = code_unit_of(rest.substr(2, 2), is_big_endian_);
      if (low < 0xDC00 || low > 0xDFFF) return invalid();
      character = 0x10000 + ((character - 0xD800) << 10U) + (low - 0xDC00);
    }
    if (!utf::is_valid_codepoint(character)) return invalid();
    std::string utf8;
    utf::utf_traits<char>::encode(character, std::back_inserter(utf8));
    append(utf8, out);
    rest.remove_prefix(is_pair ? 4 : unit_bytes_);
  }
  // A shell adds a newline of one byte to what it passes on.
  if (is_last && !rest.empty() && rest != "\n") return invalid();
  undecoded_.erase(0, undecoded_.size() - rest.size());
  return {};
}

void text_decoder::append(std::string_view utf8, std::string& out) {
  for (const char byte : utf8) {
    const bool ends_crlf = byte == '\n' && follows_carriage_return_;
    follows_carriage_return_ = byte == '\r';
    if (ends_crlf) continue;
    out += follows_carriage_return_ ? '\n' : byte;
    position_.advance(out.back());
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
