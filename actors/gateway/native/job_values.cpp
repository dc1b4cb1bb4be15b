#include "actors/gateway/native/job_values.hpp"

#include "actors/text/json_document.hpp"
#include "actors/text/json_scan.hpp"

#include <algorithm>

namespace burrow {
namespace {

bool is_nested_too_deeply(std::string_view json) {
  return find_json_excess(json, {.levels = job_value_levels_max}) != json_excess::none;
}

job_value read_job_value(std::string_view json, std::size_t bytes_max) {
  if (is_nested_too_deeply(json)) return {.omitted = queue::result_omission::invalid};
  std::string text = json_compact(json);
  if (text.size() > bytes_max) return {.omitted = queue::result_omission::too_large};
  return {.text = std::move(text)};
}

/// Splits text into strings, punctuation and words, without checking any of them.
class loose_tokens {
 public:
  explicit loose_tokens(std::string_view text)
      : text_(text) {}

  /// Empty at the end of the text.
  std::string_view next() {
    const std::size_t start = std::min(text_.find_first_not_of(" \t\r\n", position_), text_.size());
    position_ = std::min(end_of_token(start), text_.size());
    const auto token = text_.substr(start, position_ - start);
    if (token == "{" || token == "[") ++depth_;
    if (token == "}" || token == "]") --depth_;
    return token;
  }

  /// One token, or everything up to the bracket that closes it.
  std::string_view next_value() {
    const std::size_t start = position_;
    const std::ptrdiff_t outer_depth = depth_;
    bool has_token = !next().empty();
    while (has_token && depth_ > outer_depth) has_token = !next().empty();
    return text_.substr(start, position_ - start);
  }

  [[nodiscard]] std::size_t position() const { return position_; }
  [[nodiscard]] std::ptrdiff_t depth() const { return depth_; }

 private:
  [[nodiscard]] std::size_t end_of_token(std::size_t start) const {
    if (!text_.substr(start).starts_with('"')) return std::max(start + 1, text_.find_first_of("{}[]:,\"", start));
    std::size_t end = start + 1;
    while (end < text_.size() && text_[end] != '"') end += text_[end] == '\\' ? 2U : 1U;
    return end + 1;
  }

  std::string_view text_;
  std::size_t position_ = 0;
  std::ptrdiff_t depth_ = 0;
};

} // namespace

job_value read_job_result(std::string_view json) { return read_job_value(json, queue::job_result_bytes_max); }

job_value read_job_progress(std::string_view json) {
  job_value progress = read_job_value(json, queue::job_progress_bytes_max);
  // Progress is delivered with the job. A number such as 1e999 would make the whole claim unreadable for many workers.
  if (!progress.text.empty() && parse_json(progress.text).is_discarded())
    return {.omitted = queue::result_omission::invalid};
  return progress;
}

std::optional<std::string> replace_invalid_members(std::string_view batch, std::string_view name,
                                                   std::string_view replacement) {
  constexpr std::ptrdiff_t entry_depth = 3; // {"messages": [{
  const std::string quoted_name = '"' + std::string{name} + '"';
  std::string repaired;
  std::size_t copied = 0;
  loose_tokens tokens{batch};
  for (auto token = tokens.next(); !token.empty(); token = tokens.next()) {
    const std::size_t member_start = tokens.position() - token.size();
    if (tokens.depth() != entry_depth || token != quoted_name || tokens.next() != ":") continue;
    const auto value = tokens.next_value();
    if (json_is_valid(value) && !is_nested_too_deeply(value)) continue;
    repaired.append(batch.substr(copied, member_start - copied)).append(replacement);
    copied = tokens.position();
  }
  if (copied == 0) return std::nullopt;
  repaired.append(batch.substr(copied));
  return repaired;
}

} // namespace burrow
