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
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

namespace burrow {
namespace {

using document_value = nlohmann::ordered_json;

/// Aliases can refer to aliases, so a small file could otherwise expand without limit. The first limit is per byte of
/// the file.
constexpr std::size_t alias_growth_max = 200, alias_bytes_max = std::size_t{64} << 20;
constexpr std::size_t yaml_documents_max = 16;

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
        level.value.emplace(field.key(), document_value(field.value()));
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
    return std::move(document_);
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
    if (open_.size() > 2) return;
    std::string path;
    for (const auto& level : open_) path += '/' + (level.key ? level.key->name : std::to_string(level.value.size()));
    document_.lines.emplace(std::move(path), at.line);
  }

  const document_value* store(document_value value, text_position at) {
    if (open_.empty()) {
      // An empty YAML document, as after a final `---`, does not count.
      if (value.is_null()) return &document_.root;
      if (!document_.root.is_null()) fail(at, "the file has several YAML documents; join them into one");
      return &(document_.root = std::move(value));
    }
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
      auto scalar = parse_json({start, scan.at()});
      if (scalar.is_discarded()) builder.fail(position, "the value is out of range");
      builder.add_value(std::move(scalar), position);
    }
  }
  return builder.finish();
}

bool starts_like_json_object(std::string_view strict_text) {
  json_scan scan{strict_text};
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

class yaml_events final : public YAML::EventHandler {
 public:
  yaml_events(document_builder& builder, std::size_t text_bytes)
      : builder_(builder)
      , copy_bytes_left_(std::min(text_bytes * alias_growth_max, alias_bytes_max)) {}

  void OnDocumentStart(const YAML::Mark&) override { anchored_.clear(); }
  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    remember(anchor, nullptr, position_of(mark));
    builder_.add_value(nullptr, position_of(mark));
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    const auto at = position_of(mark);
    check_tag(tag, at);
    // The parser turns the escapes \N and \_ into single bytes.
    if (!is_utf8(text)) return builder_.fail(at, "write this escape sequence as \\uXXXX");
    remember(anchor, text, at);
    if (builder_.expects_key())
      builder_.add_key(text, at, text == "<<" && tag == "?");
    else
      builder_.add_value(text, at);
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto at = position_of(mark);
    const auto found = anchored_.find(anchor);
    if (found == anchored_.end()) return builder_.fail(at, "an alias cannot refer to a value that contains it");
    const auto& json = found->second;
    if (builder_.depth() > json_levels_max ||
        find_json_excess(json, {.levels = json_levels_max - builder_.depth()}) != json_excess::none)
      return builder_.fail(at, "the values are nested too deeply");
    if (!spend(json.size(), at)) return;
    auto value = parse_json(json);
    if (builder_.expects_key() && value.is_string())
      builder_.add_key(value.get<std::string>(), at);
    else
      builder_.add_value(std::move(value), at);
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open(document_value::array(), tag, anchor, position_of(mark));
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open(document_value::object(), tag, anchor, position_of(mark));
  }
  void OnMapEnd() override { close(); }

 private:
  /// A tag such as !Ref or !vault asks for processing that does not happen here.
  void check_tag(const std::string& tag, text_position at) {
    if (tag == "?" || tag == "!") return;
    for (const char* const type : {"str", "int", "bool", "map", "seq", "timestamp"})
      if (tag == std::string{"tag:yaml.org,2002:"} + type) return;
    builder_.fail(at, fmt::format("the tag {} is not supported; if it is text, put it in quotes", one_line(tag, 60)));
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
    auto json = value.dump();
    if (spend(json.size(), at)) anchored_[anchor] = std::move(json);
  }

  bool spend(std::size_t bytes, text_position at) {
    if (bytes > copy_bytes_left_) builder_.fail(at, "the aliases expand to too much text");
    copy_bytes_left_ -= std::min(bytes, copy_bytes_left_);
    return !builder_.has_failed();
  }

  document_builder& builder_;
  std::size_t copy_bytes_left_;
  std::map<YAML::anchor_t, std::string> anchored_; ///< as JSON
  std::vector<std::pair<YAML::anchor_t, text_position>> open_;
};

std::string yaml_mistake(const YAML::Exception& cause, std::string_view text) {
  std::string_view line = text;
  for (int n = 0; n < cause.mark.line && !line.empty(); ++n)
    line.remove_prefix(std::min(line.find('\n'), line.size() - 1) + 1);
  const bool has_tab = line.substr(0, line.find_first_not_of(" \t")).find('\t') != std::string_view::npos;
  return "invalid YAML: " + (has_tab ? "indent with spaces, not with tabs" : one_line(cause.msg, 200));
}

result<document> parse_yaml(std::string_view text) {
  if (auto valid = check_utf8(text); !valid) return valid.error();
  // The parser takes 0x04 for the end of the text, and a NUL for another encoding.
  const auto is_control = [](unsigned char c) { return c < 0x20 && c != '\t' && c != '\n' && c != '\r'; };
  text_position end;
  for (const char c : text) {
    if (is_control(static_cast<unsigned char>(c))) return end.error_here("unexpected control character");
    end.advance(c);
  }
  // The parser accepts an open quote if the text ends with a newline, but not if it ends within a line.
  std::istringstream input{std::string{text} + (text.ends_with('\n') ? "#" : "\n#")};
  document_builder builder;
  yaml_events events{builder, text.size()};
  try {
    YAML::Parser parser{input};
    // A stray comma makes the parser report empty documents forever.
    for (std::size_t count = 0; !builder.has_failed() && parser.HandleNextDocument(events); ++count)
      if (count == yaml_documents_max) builder.fail(end, "invalid YAML: a stray comma, or too many documents");
  } catch (const YAML::Exception& cause) {
    const bool is_in_text = !cause.mark.is_null() && cause.mark.line < end.line;
    builder.fail(is_in_text ? position_of(cause.mark) : end, yaml_mistake(cause, input.str()));
  }
  return builder.finish();
}

} // namespace

result<document> parse_json_document(std::string_view text) { return parse_strict_json(strict_json(text)); }

result<document> parse_document(std::string_view text) {
  const auto json = strict_json(text);
  return starts_like_json_object(json) ? parse_strict_json(json) : parse_yaml(text);
}

} // namespace burrow
