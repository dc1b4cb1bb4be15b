#include "node/cli/commands/queue/message_splitter.hpp"

#include "actors/text/json_plain.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_syntax.hpp"

#include <fmt/format.h>

#include <utility>

namespace burrow {
namespace {

bool is_json_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

/// The same as position.advance(text), but faster for ASCII.
void advance_over(text_position& position, std::string_view text) {
  for (auto line_end = text.find('\n'); line_end != std::string_view::npos; line_end = text.find('\n')) {
    position.advance('\n');
    text.remove_prefix(line_end + 1);
  }
  const char* const end = text.data() + text.size();
  const char* const ascii_end = find_byte(text.data(), end, [](auto bytes) { return bytes >= 0x80; });
  position.column += ascii_end - text.data();
  position.advance({ascii_end, end});
}

/// Follows the nesting of one object to find its end. json_scan checks the syntax afterwards.
class object_extent {
 public:
  enum class step : std::uint8_t { continues, ends, opens_list };

  explicit object_extent(bool may_be_envelope)
      : may_be_envelope_(may_be_envelope) {}

  /// Removes what it has read from `text`: all of it, unless the object ends or opens a list.
  step read(std::string_view& text) {
    const char* at = text.data();
    const char* const end = at + text.size();
    auto last = step::continues;
    while (last == step::continues && at != end) {
      if (is_in_string_ && !is_in_key_ && !is_escaped_) at = skip_json_text(at, end);
      if (at != end) last = add(*at++);
    }
    text = {at, end};
    return last;
  }

 private:
  static constexpr std::size_t key_bytes_max = 16;

  /// A mistake ends the object at once, so that a missing quote or brace does not swallow the rest of the file.
  step add(char c) {
    if (is_in_string_) return add_to_string(c);
    if (is_json_space(c)) return step::continues;
    const char previous = std::exchange(previous_, c);
    if (c == '"') {
      is_in_string_ = true;
      is_in_key_ = depth_ == 1 && previous != ':';
      if (is_in_key_) key_.clear();
    }
    if (c == '}' || c == ']') return --depth_ == 0 ? step::ends : step::continues;
    if (c != '{' && c != '[') return step::continues;
    if (previous != ':' && previous != ',' && previous != '[') return step::ends;
    return ++depth_ == 2 && c == '[' && may_be_envelope_ && key_names_list() ? step::opens_list : step::continues;
  }

  step add_to_string(char c) {
    if (c == '\n') return step::ends;
    is_in_string_ = c != '"' || is_escaped_;
    is_escaped_ = c == '\\' && !is_escaped_;
    if (is_in_key_ && is_in_string_ && key_.size() < key_bytes_max) key_ += c;
    if (is_in_key_ && !is_in_string_ && key_names_body()) may_be_envelope_ = false;
    return step::continues;
  }

  [[nodiscard]] bool key_names_list() const { return key_ == "Messages" || key_ == "messages" || key_ == "Entries"; }
  [[nodiscard]] bool key_names_body() const {
    return key_ == "body" || key_ == "body_base64" || key_ == "Body" || key_ == "MessageBody";
  }

  bool may_be_envelope_;
  bool is_in_string_ = false, is_in_key_ = false, is_escaped_ = false;
  std::size_t depth_ = 0;
  char previous_ = ','; ///< outside strings and white space
  std::string key_;     ///< the start of the last key of the outermost object
};

} // namespace

result<std::optional<message_record>> message_splitter::next() {
  auto record = find_record();
  if (source_error_) return *source_error_;
  return record;
}

result<std::optional<message_record>> message_splitter::find_record() {
  // Each round consumes a character.
  for (;;) {
    skip_space();
    const auto c = peek();
    const bool is_in_list = !open_lists_.empty();
    if (!c && !is_in_list) return std::optional<message_record>{};
    if (c == '{' && !expects_comma_) return read_object(false);
    if (c == '[' && !is_in_list) {
      take();
      open_lists_.push_back(list_kind::array);
    } else if (c == ',' && expects_comma_) {
      take();
      expects_comma_ = false;
    } else if (c == ']' && is_in_list) {
      take();
      const auto closed = open_lists_.back();
      open_lists_.pop_back();
      expects_comma_ = false;
      if (closed == list_kind::envelope) return read_object(true);
    } else {
      return position_.error_here(c ? expectation() : "the file ends inside an array");
    }
  }
}

std::string message_splitter::expectation() const {
  if (expects_comma_) return "expected , or ]";
  return R"(expected a JSON object such as {"body": "text"})";
}

result<std::optional<message_record>> message_splitter::read_object(bool resumes_envelope) {
  const bool is_in_envelope = !open_lists_.empty() && open_lists_.back() == list_kind::envelope;
  object_extent extent{!is_in_envelope && !resumes_envelope};
  // The part of an envelope after its list is read as an object of its own.
  record_ = resumes_envelope ? R"({"":[])" : "";
  for (std::string_view rest = record_; !rest.empty();) extent.read(rest);
  const text_position start{position_.line, position_.column - std::ssize(record_)};
  auto step = object_extent::step::continues;
  while (step == object_extent::step::continues && peek()) {
    if (record_.size() == record_bytes_max)
      return start.error_here(fmt::format("the message is longer than {} MiB", record_bytes_max >> 20));
    const auto allowed = piece_.substr(0, record_bytes_max - record_.size());
    auto rest = allowed;
    step = extent.read(rest);
    const auto part = allowed.substr(0, allowed.size() - rest.size());
    record_ += part;
    advance_over(position_, part);
    piece_.remove_prefix(part.size());
  }
  const bool opens_list = step == object_extent::step::opens_list;
  if (opens_list) {
    record_ += "]}";
    open_lists_.push_back(list_kind::envelope);
  }
  expects_comma_ = !opens_list && !open_lists_.empty();
  return checked_record(start, opens_list || resumes_envelope);
}

result<std::optional<message_record>> message_splitter::checked_record(text_position start, bool is_envelope) {
  if (json_is_valid(record_)) return std::optional{message_record{record_, start.line, is_envelope}};
  auto mistake = json_syntax_error(record_, start);
  if (mistake.empty()) return start.error_here("the message is nested too deeply");
  // Where a brace is missing, the parser notices it only in the next message.
  if (position_.line > start.line + 1 || (position_.line > start.line && !record_.ends_with('\n')))
    mistake += fmt::format(" The object starts in line {}.", start.line);
  return error{errc::invalid_parameter, std::move(mistake)};
}

/// Files that were joined with cat have a byte-order mark before each part.
void message_splitter::skip_space() {
  for (auto c = peek(); c && (is_json_space(*c) || utf8_bom.find(*c) != std::string_view::npos); c = peek()) take();
}

std::optional<char> message_splitter::peek() {
  if (piece_.empty() && !source_error_) {
    const auto piece = source_();
    if (piece)
      piece_ = *piece;
    else
      source_error_ = piece.error();
  }
  return piece_.empty() ? std::nullopt : std::optional{piece_.front()};
}

char message_splitter::take() {
  const char c = piece_.front();
  piece_.remove_prefix(1);
  position_.advance(c);
  return c;
}

} // namespace burrow
