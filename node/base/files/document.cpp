#include "node/base/files/document.hpp"

#include "actors/common/text_file.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_syntax.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <istream>
#include <optional>
#include <streambuf>
#include <utility>
#include <vector>

namespace burrow {
namespace {

using document_value = nlohmann::ordered_json;

/// Aliases can refer to aliases, so a small file could otherwise expand without limit. These are bytes of memory.
constexpr std::size_t alias_bytes_max = std::size_t{64} << 20, bytes_per_value = 96;
/// The YAML parser keeps all tokens of a bracket in memory until it knows that no colon follows it.
constexpr std::size_t pending_tokens_max = 500'000;

/// The limits of document::lines. They reach `/queues/0/settings/dead_letter/queue`.
constexpr std::size_t line_levels_max = 5, line_key_bytes_max = 64;

/// The subtype tells a large integer from an untyped_scalar().
bool is_large_integer(const document_value& value) { return value.is_binary() && value.get_binary().has_subtype(); }

/// Like parse_json(), which would round a large integer.
document_value parse_exact_scalar(std::string_view text) {
  auto value = parse_json(text);
  if (!value.is_number_float() || text.find_first_of(".eE") != text.npos) return value;
  return document_value::binary(std::vector<std::uint8_t>(text.begin(), text.end()), 1);
}

/// Builds a document from the events of either parser. After the first error it ignores all events.
class document_builder {
 public:
  void open(document_value container, text_position at) {
    if (expects_key()) fail(at, "a key must be text");
    if (open_.size() == json_levels_max) fail(at, "the values are nested too deeply");
    if (failure_) return;
    note_line(at);
    open_.push_back({std::move(container), {}, {}, {}, at});
  }

  /// Returns the finished value, or null after an error. It is valid until the next event.
  const document_value* close() {
    if (failure_) return nullptr;
    auto level = std::move(open_.back());
    open_.pop_back();
    // The object's own keys take precedence, wherever the merge key stands.
    for (const auto& source : level.merged)
      for (const auto& field : source.items()) {
        if (level.key_lines.emplace(field.key(), 0).second)
          level.value.get_ref<document_value::object_t&>().emplace_back(field.key(), field.value());
        if (level.value.size() > json_document_limits.fields) return fail(level.start, "too many keys"), nullptr;
      }
    return store(std::move(level.value), level.start);
  }

  [[nodiscard]] bool expects_key() const {
    return !open_.empty() && open_.back().value.is_object() && !open_.back().key;
  }

  /// `merges`: it is YAML's `<<`, whose value is an object or a list of objects.
  void add_key(std::string name, text_position at, bool merges = false) {
    if (failure_) return;
    auto& level = open_.back();
    if (const auto [first, is_new] = level.key_lines.emplace(name, at.line); !is_new)
      return fail(at, fmt::format("\"{}\" occurs twice; the first is in line {}", one_line(name, 60), first->second));
    if (level.key_lines.size() > json_document_limits.fields) return fail(at, "too many keys");
    level.key = pending_key{std::move(name), merges};
  }

  void add_value(document_value value, text_position at) {
    if (expects_key()) fail(at, "a key must be text");
    if (failure_) return;
    note_line(at);
    store(std::move(value), at);
  }

  void fail(text_position at, std::string_view reason) {
    if (!failure_) failure_ = at.error_here(reason);
  }
  [[nodiscard]] bool has_failed() const { return failure_.has_value(); }
  [[nodiscard]] std::size_t depth() const { return open_.size(); }
  [[nodiscard]] result<document> finish() {
    if (failure_) return *failure_;
    return std::exchange(document_, document{});
  }

 private:
  struct pending_key {
    std::string name;
    bool merges = false;
  };
  struct open_container {
    document_value value;
    std::optional<pending_key> key;
    std::map<std::string, std::int64_t> key_lines;
    std::vector<document_value> merged;
    text_position start;
  };

  void note_line(text_position at) {
    if (open_.size() > line_levels_max) return;
    if (open_.size() > 2 && !open_.back().key) return; // the items of inner lists can be many
    std::string path;
    for (const auto& level : open_)
      path += '/' + (level.key ? level.key->name.substr(0, line_key_bytes_max) : std::to_string(level.value.size()));
    document_.lines.emplace(std::move(path),
                            open_.size() == 1 && open_[0].key ? open_[0].key_lines[open_[0].key->name] : at.line);
  }

  const document_value* store(document_value value, text_position at) {
    if (open_.empty()) return &(document_.root = std::move(value));
    auto& level = open_.back();
    const auto key = std::exchange(level.key, std::nullopt);
    if (!key) return &level.value.emplace_back(std::move(value));
    if (!key->merges) return &(level.value[key->name] = std::move(value));
    if (value.is_array())
      level.merged.assign(value.begin(), value.end());
    else
      level.merged.push_back(value);
    if (!std::ranges::all_of(level.merged, [](const document_value& source) { return source.is_object(); }))
      fail(at, "the value of << must be a mapping, or a list of mappings");
    return &(last_merged_ = std::move(value));
  }

  document document_;
  std::vector<open_container> open_;
  document_value last_merged_;
  std::optional<error> failure_;
};

// ---- JSON -----------------------------------------------------------------------------------------------------------

/// The length of the comment at the start of `text`; 0 if there is none, or if it does not end.
std::size_t comment_size(std::string_view text) {
  if (text.starts_with('#') || text.starts_with("//")) return std::min(text.find('\n'), text.size());
  const auto end = text.starts_with("/*") ? text.find("*/", 2) : std::string_view::npos;
  return end == std::string_view::npos ? 0 : end + 2;
}

/// Replaces comments and trailing commas by spaces, so that the rest keeps its lines.
std::string strict_json(std::string_view source) {
  std::string text{source};
  std::size_t last_token = std::string::npos; // the last character outside white space and comments
  bool follows_value = false;                 // that token does
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (const auto size = comment_size(source.substr(at)); size > 0) {
      for (std::size_t i = at; i < at + size; ++i) text[i] = text[i] == '\n' ? '\n' : ' ';
      at += size - 1;
      continue;
    }
    if (c == '/') break; // a syntax error; searching for the end of each further comment would take quadratic time
    if (c == ' ' || c == '\t' || c == '\n' || c == '\r') continue;
    const char previous = last_token == std::string::npos ? ',' : text[last_token];
    if ((c == '}' || c == ']') && previous == ',' && follows_value) text[last_token] = ' ';
    follows_value = std::string_view{"{[,:"}.find(previous) == std::string_view::npos;
    if (c == '"')
      for (++at; at < text.size() && text[at] != '"'; ++at) at += text[at] == '\\' ? 1U : 0U;
    last_token = at;
  }
  return text;
}

/// `text` is valid JSON.
result<document> build_from_json(std::string_view text) {
  document_builder builder;
  text_position position;
  json_scan scan{text};
  for (const char* counted = text.data(); scan.space(), !scan.done() && !builder.has_failed();) {
    const char* const start = scan.at();
    position.advance({std::exchange(counted, start), start});
    if (scan.take(',') || scan.take(':')) continue;
    if (scan.take('{') || scan.take('[')) {
      builder.open(*start == '{' ? document_value::object() : document_value::array(), position);
    } else if (scan.take('}') || scan.take(']')) {
      builder.close();
    } else if (!scan.value()) {
      builder.fail(position, "the values are nested too deeply");
    } else if (builder.expects_key()) {
      builder.add_key(json_unquoted({start, scan.at()}), position);
    } else {
      auto scalar = parse_exact_scalar({start, scan.at()});
      if (scalar.is_discarded()) builder.fail(position, "the value is out of range");
      builder.add_value(std::move(scalar), position);
    }
  }
  return builder.finish();
}

/// A list in brackets is just as often YAML, so it counts only if it is valid.
bool is_meant_as_json(std::string_view strict_text) {
  json_scan scan{strict_text};
  if (scan.take('[')) return json_syntax_error(strict_text).empty();
  return scan.take('{') && (scan.peek() == '"' || scan.peek() == '}' || scan.done());
}

result<document> parse_strict_json(std::string_view text) {
  auto mistake = json_syntax_error(text);
  if (!mistake.empty()) return error{errc::invalid_parameter, std::move(mistake)};
  return build_from_json(without_bom(text));
}

// ---- YAML -----------------------------------------------------------------------------------------------------------

text_position position_of(const YAML::Mark& mark) {
  return {std::int64_t{mark.line} + 1, std::int64_t{mark.column} + 1};
}

/// The type of such a scalar depends on where it is used, and an alias can use it in several places. Until
/// resolve_scalars(), its text is kept as a binary value, which no document can have otherwise.
document_value untyped_scalar(std::string_view text) {
  return document_value::binary(std::vector<std::uint8_t>(text.begin(), text.end()));
}

std::string scalar_text(const document_value& scalar) {
  if (scalar.is_string()) return scalar.get<std::string>();
  return {scalar.get_binary().begin(), scalar.get_binary().end()};
}

/// Null unless the text is a number or boolean.
document_value typed_scalar(const std::string& text) {
  if (text.find_first_of("-0123456789tTfF") != 0) return nullptr;
  auto value = parse_exact_scalar(lower_case(text));
  return value.is_number() || value.is_boolean() || is_large_integer(value) ? value : document_value();
}

void resolve_scalars(document_value& value, std::string_view key, json_field_test holds_json, bool keeps_types) {
  if (is_large_integer(value)) {
    if (!keeps_types) value = parse_json(scalar_text(value));
  } else if (value.is_binary()) {
    const auto text = scalar_text(value);
    value = keeps_types || text.empty() ? typed_scalar(text) : document_value(text);
  } else if (value.is_array()) {
    for (auto& item : value) resolve_scalars(item, key, holds_json, keeps_types);
  } else if (value.is_object()) {
    for (auto& [name, field] : value.get_ref<document_value::object_t&>()) {
      const bool is_json = !keeps_types && holds_json(key, name);
      if (is_json && field.is_binary() && !is_large_integer(field)) field = scalar_text(field);
      resolve_scalars(field, name, holds_json, keeps_types || is_json);
    }
  }
}

struct value_extent {
  std::size_t bytes = bytes_per_value, levels = 0;
};

value_extent extent_of(const document_value& value) {
  value_extent total;
  if (value.is_string() || value.is_binary()) total.bytes += scalar_text(value).size();
  if (!value.is_structured()) return total;
  for (auto item = value.begin(); item != value.end(); ++item) {
    const auto inner = extent_of(*item);
    total.bytes += inner.bytes + (value.is_object() ? item.key().size() : 0);
    total.levels = std::max(total.levels, inner.levels);
  }
  ++total.levels;
  return total;
}

/// Gives the parser its text, and ends it early when the parser reads too far without reporting a value.
class yaml_input final : public std::streambuf {
 public:
  // The parser accepts an open quote if the text ends with a newline, but not if it ends within a line.
  yaml_input(std::string_view text, document_builder& builder)
      : text_(std::string{text} + (text.ends_with('\n') ? "#" : "\n#"))
      , builder_(builder) {}

  text_position note_value(const YAML::Mark& mark) {
    pending_tokens_ = 0;
    return last_value_ = position_of(mark);
  }
  [[nodiscard]] text_position last_value() const { return last_value_; }
  [[nodiscard]] std::string_view text() const { return text_; }
  [[nodiscard]] std::string_view text_from(const YAML::Mark& mark) const {
    return text().substr(std::min(static_cast<std::size_t>(mark.pos), text_.size()));
  }

 private:
  int_type underflow() override {
    const auto piece = text().substr(offset_, 4096);
    for (const char c : piece) pending_tokens_ += std::string_view{"[]{},:?-&*!'\"\n"}.find(c) != piece.npos ? 1U : 0U;
    if (pending_tokens_ > pending_tokens_max)
      builder_.fail(last_value_, "the brackets that follow are nested too deeply, or contain too many values");
    if (piece.empty() || builder_.has_failed()) return traits_type::eof();
    setg(text_.data(), text_.data() + offset_, text_.data() + offset_ + piece.size());
    offset_ += piece.size();
    return traits_type::to_int_type(piece.front());
  }

  std::string text_;
  document_builder& builder_;
  std::size_t offset_ = 0, pending_tokens_ = 0;
  text_position last_value_;
};

class yaml_events final : public YAML::EventHandler {
 public:
  yaml_events(document_builder& builder, yaml_input& input)
      : builder_(builder)
      , input_(input) {}

  /// Where the innermost unfinished mapping or list starts.
  [[nodiscard]] text_position innermost() const { return open_.empty() ? text_position{} : open_.back().second; }

  void OnDocumentStart(const YAML::Mark&) override { anchored_.clear(); }
  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto at = input_.note_value(mark);
    const auto word = lower_case(input_.text_from(mark).substr(0, 4));
    const auto value = word == "null" || word.starts_with('~') ? document_value() : untyped_scalar("");
    remember(anchor, value, at);
    builder_.add_value(value, at);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    const auto at = input_.note_value(mark);
    check_tag(tag, at);
    // The parser turns the escapes \N and \_ into single bytes.
    if (!utf8_is_valid(text)) return builder_.fail(at, "write this escape sequence as \\uXXXX");
    const bool is_text = tag == "!" || tag.ends_with(":str") || typed_scalar(text).is_null();
    auto value = is_text ? document_value(text) : untyped_scalar(text);
    remember(anchor, value, at);
    if (builder_.expects_key())
      builder_.add_key(text, at, text == "<<" && tag == "?");
    else
      builder_.add_value(std::move(value), at);
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (builder_.has_failed()) return;
    const auto at = input_.note_value(mark);
    const auto found = anchored_.find(anchor);
    if (found == anchored_.end()) return builder_.fail(at, "an alias cannot refer to a value that contains it");
    const auto& value = found->second;
    const auto extent = extent_of(value);
    if (builder_.depth() + extent.levels > json_levels_max)
      return builder_.fail(at, "the values are nested too deeply");
    if (!spend(extent.bytes, at)) return;
    if (builder_.expects_key() && (value.is_string() || value.is_binary()))
      builder_.add_key(scalar_text(value), at);
    else
      builder_.add_value(value, at);
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open(document_value::array(), tag, anchor, input_.note_value(mark));
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open(document_value::object(), tag, anchor, input_.note_value(mark));
  }
  void OnMapEnd() override { close(); }

 private:
  /// A tag such as !Ref or !vault asks for processing that does not happen here.
  void check_tag(const std::string& tag, text_position at) {
    if (tag == "?" || tag == "!") return;
    for (const char* const type : {"str", "int", "float", "bool", "map", "seq", "timestamp"})
      if (tag == std::string{"tag:yaml.org,2002:"} + type) return;
    const bool is_function = tag == "!Ref" || tag == "!GetAtt" || tag == "!Sub" || tag == "!ImportValue";
    const char* const advice =
        is_function ? "write the value itself, and for a queue its name" : "if it is text, put it in quotes";
    builder_.fail(at, fmt::format("the tag {} is not supported; {}", one_line(tag, 60), advice));
  }

  void open(document_value container, const std::string& tag, YAML::anchor_t anchor, text_position at) {
    check_tag(tag, at);
    builder_.open(std::move(container), at);
    // An exception is the only way to stop the parser, which can produce events without end for malformed text.
    if (builder_.has_failed()) throw YAML::ParserException(YAML::Mark::null_mark(), "stopped");
    open_.emplace_back(anchor, at);
  }

  void close() {
    const auto [anchor, at] = open_.back();
    open_.pop_back();
    if (const auto* const value = builder_.close()) remember(anchor, *value, at);
  }

  void remember(YAML::anchor_t anchor, const document_value& value, text_position at) {
    if (anchor == YAML::NullAnchor || builder_.has_failed()) return;
    if (spend(extent_of(value).bytes, at)) anchored_[anchor] = value;
  }

  bool spend(std::size_t bytes, text_position at) {
    if (bytes > copy_bytes_left_) builder_.fail(at, "the aliases expand to too much text");
    copy_bytes_left_ -= std::min(bytes, copy_bytes_left_);
    return !builder_.has_failed();
  }

  document_builder& builder_;
  yaml_input& input_;
  std::size_t copy_bytes_left_ = alias_bytes_max;
  std::map<YAML::anchor_t, document_value> anchored_;
  std::vector<std::pair<YAML::anchor_t, text_position>> open_;
};

/// The text from the start of this line on.
std::string_view from_line(std::string_view text, std::int64_t line) {
  for (; line > 1 && !text.empty(); --line) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text;
}

/// The first quote between these lines that starts a value, and is not closed within its line.
std::optional<text_position> find_open_quote(std::string_view text, std::int64_t first, std::int64_t last) {
  for (text = from_line(text, first); first <= last && !text.empty(); text = from_line(text, 2), ++first) {
    const auto line = text.substr(0, text.find('\n'));
    for (auto at = line.find_first_of("\"'#"); at != line.npos && line[at] != '#';
         at = line.find_first_of("\"'#", at + 1)) {
      const auto before = line.substr(0, at).find_last_not_of(' ');
      if (before != line.npos && std::string_view{":-,[{"}.find(line[before]) == line.npos) continue;
      const auto start = std::exchange(at, line.find(line[at], at + 1));
      if (at == line.npos) return text_position{first, static_cast<std::int64_t>(start) + 1};
    }
  }
  return std::nullopt;
}

/// The parser describes its own state, often far behind the mistake. This returns the likely cause, and moves `at` to
/// it.
std::string yaml_mistake(const YAML::Exception& cause, const yaml_input& input, text_position innermost,
                         text_position& at) {
  namespace message = YAML::ErrorMsg;
  const auto line = from_line(input.text(), at.line), rest = input.text_from(cause.mark);
  if (line.substr(0, line.find_first_not_of(" \t")).find('\t') != line.npos) return "indent with spaces, not with tabs";
  if (cause.msg.starts_with(message::UNKNOWN_ANCHOR) || cause.msg == message::ALIAS_NOT_FOUND ||
      cause.msg == message::CHAR_IN_ALIAS)
    return "put text that starts with * in quotes; an alias needs an anchor earlier in the same document";
  if (rest.starts_with('?')) return "within brackets, put text with ? in quotes";
  if (cause.msg == message::MAP_VALUE && input.text().find(":\u00A0") != line.npos)
    return "a colon in the file is followed by a no-break space; replace it with an ordinary space";
  if (cause.msg == message::UNKNOWN_TOKEN && !rest.empty())
    return fmt::format("put text that starts with {} in quotes", one_line(rest.substr(0, 1), 1));
  if (cause.msg.starts_with(message::INVALID_ESCAPE) || cause.msg == message::INVALID_HEX)
    return "a backslash within double quotes starts an escape sequence; use single quotes";
  if (const auto quote = find_open_quote(input.text(), input.last_value().line, at.line)) {
    at = *quote;
    return "this quote is not closed";
  }
  if (cause.msg == message::END_OF_MAP_FLOW || cause.msg == message::END_OF_SEQ_FLOW) {
    at = innermost;
    return "this bracket is not closed, or a comma is missing within it";
  }
  if (cause.msg == message::MAP_VALUE)
    return "unexpected colon; check the indentation and the previous line, or put text with a colon in quotes";
  if (cause.msg == message::END_OF_MAP || cause.msg == message::END_OF_SEQ)
    return fmt::format("this does not continue the block from line {}; check its indentation and quotes",
                       innermost.line);
  return one_line(cause.msg, 200);
}

result<std::vector<document>> parse_yaml(std::string_view text, json_field_test holds_json) {
  if (auto valid = check_utf8(text); !valid) return valid.error();
  // The parser takes 0x04 for the end of the text, and a NUL for another encoding.
  const auto is_control = [](unsigned char c) { return c < 0x20 && c != '\t' && c != '\n' && c != '\r'; };
  text_position end;
  for (const char c : text) {
    if (is_control(static_cast<unsigned char>(c))) return end.error_here("unexpected control character");
    end.advance(c);
  }
  document_builder builder;
  yaml_input input{text, builder};
  std::istream stream{&input};
  yaml_events events{builder, input};
  std::vector<document> documents;
  try {
    YAML::Parser parser{stream};
    for (std::int64_t count = 0; parser.HandleNextDocument(events); ++count) {
      // A stray comma makes the parser report empty documents forever.
      if (count > end.line) builder.fail(input.last_value(), "invalid YAML: a stray comma");
      auto next = builder.finish();
      if (!next) return next.error();
      resolve_scalars(next->root, {}, holds_json, false);
      if (!next->root.is_null()) documents.push_back(std::move(*next));
    }
  } catch (const YAML::Exception& cause) {
    auto at = !cause.mark.is_null() && cause.mark.line < end.line ? position_of(cause.mark) : end;
    const auto reason = yaml_mistake(cause, input, events.innermost(), at);
    builder.fail(at, "invalid YAML: " + reason);
  }
  if (builder.has_failed()) return builder.finish().error();
  return documents;
}

} // namespace

std::int64_t document::line_of(std::string path) const {
  while (!path.empty() && !lines.contains(path)) path.resize(path.rfind('/'));
  return lines.at(path);
}

result<document> parse_json_document(std::string_view text) {
  auto parsed = parse_strict_json(strict_json(text));
  const json_field_test no_field = [](std::string_view, std::string_view) { return false; };
  if (parsed) resolve_scalars(parsed->root, {}, no_field, false);
  return parsed;
}

result<std::vector<document>> parse_documents(std::string_view text, json_field_test holds_json) {
  const auto json = strict_json(text);
  if (!is_meant_as_json(json) || json.find("\n---") != std::string::npos) return parse_yaml(text, holds_json);
  auto parsed = parse_strict_json(json);
  if (!parsed) return parsed.error();
  resolve_scalars(parsed->root, {}, holds_json, false);
  std::vector<document> documents;
  documents.push_back(std::move(*parsed));
  return documents;
}

bool has_large_integer(const document_value& value) {
  return value.is_structured() ? std::any_of(value.begin(), value.end(), has_large_integer) : is_large_integer(value);
}

std::string exact_json_text(const document_value& value) {
  if (is_large_integer(value)) return scalar_text(value);
  if (!value.is_structured()) return value.dump();
  std::string members;
  for (auto item = value.begin(); item != value.end(); ++item) {
    if (!members.empty()) members += ',';
    if (value.is_object()) members += document_value(item.key()).dump() + ':';
    members += exact_json_text(*item);
  }
  return value.is_object() ? '{' + members + '}' : '[' + members + ']';
}

} // namespace burrow
