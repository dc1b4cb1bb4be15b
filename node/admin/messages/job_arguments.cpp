#include "node/admin/messages/job_arguments.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/json_members.hpp"
#include "cluster/base/utf8.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

namespace burrow {
namespace {

// These take JSON that is valid and has no white space around it, or an empty text for a value that is absent.

/// Calls `visit` with the text of each element, until that returns false.
template <class Visit>
void each_json_element(std::string_view array, Visit visit) {
  json_scan scan(array);
  if (!scan.take('[')) return;
  do {
    const char* const start = scan.at();
    if (!scan.value() || !visit(std::string_view(start, scan.at()))) return;
  } while (scan.take(','));
}

template <class Visit>
void each_json_member(std::string_view object, Visit visit) {
  json_scan scan(object);
  static_cast<void>(json_object(scan, visit)); // any other value has no members
}

/// A member by its name, or an element by its index. Of repeated names the last counts, as in Python and JavaScript.
std::string_view json_child(std::string_view parent, std::string_view name) {
  std::string_view child;
  if (auto index = parse_number(name); index && parent.starts_with('[')) {
    each_json_element(parent, [&, left = *index](std::string_view element) mutable {
      if (left == 0) child = element;
      return left-- > 0;
    });
    return child;
  }
  each_json_member(parent, [&](std::string_view member, std::string_view value) {
    if (member == name) child = value;
    return true;
  });
  return child;
}

std::string plain_json_text(std::string_view value) {
  return value.starts_with('"') ? json_unquoted(value) : json_compact(value);
}

/// Accepts any text. Celery's SQS transport encodes both its envelope and the call in it with Base64.
std::optional<std::string> json_container_in(std::string_view text) {
  const auto decoded = text.find_first_of("{[") == std::string_view::npos ? base64_decoded(text) : std::nullopt;
  if (decoded) text = *decoded;
  if (!json_is_valid(text)) return std::nullopt;
  const auto start = text.find_first_not_of(" \t\r\n");
  if (text[start] != '{' && text[start] != '[') return std::nullopt;
  return std::string(text.substr(start, text.find_last_of("}]") + 1 - start));
}

bool is_celery_envelope(std::string_view document) {
  return json_child(document, "body").starts_with('"') &&
         json_child(json_child(document, "properties"), "delivery_info").starts_with('{');
}

std::string shortened_summary(std::string text) {
  constexpr std::string_view ellipsis = "\u2026";
  if (text.size() <= argument_summary_bytes_max) return text;
  return std::string(utf8_prefix(text, argument_summary_bytes_max - ellipsis.size())).append(ellipsis);
}

/// Stops growing at the limit, so that a large body costs no large copy.
class summary_text {
 public:
  /// Returns whether there is room for more.
  bool add(std::string_view name, std::string_view value) {
    if (!text_.empty()) text_ += ", ";
    if (!name.empty()) text_.append(name).append("=");
    // Python writes other letters than those of ASCII as escapes.
    text_ += value.starts_with('"') ? '"' + json_unquoted(value) + '"' : json_compact(value);
    return text_.size() <= argument_summary_bytes_max;
  }

  [[nodiscard]] std::string finish() const { return shortened_summary(text_); }

 private:
  std::string text_;
};

/// `{"args": ..., "kwargs": ...}`. Empty if it cannot be read.
std::string celery_call_in(std::string_view envelope) {
  auto call = json_container_in(json_unquoted(json_child(envelope, "body"))).value_or("");
  if (!call.starts_with('[')) return call; // version 1 of Celery's protocol has these members already
  const auto args = json_child(call, "0"), kwargs = json_child(call, "1");
  if (!args.starts_with('[') || !kwargs.starts_with('{')) return {};
  return fmt::format(R"({{"args":{},"kwargs":{}}})", args, kwargs);
}

/// The JSON string that one of kombu's wrappers stands for. Nothing for any other value, or if it has no text.
std::optional<std::string> wrapped_string(std::string_view value) {
  std::string_view type, content;
  bool has_others = false;
  each_json_member(value, [&](std::string_view name, std::string_view member) {
    has_others = name != "__type__" && name != "__value__";
    (name == "__type__" ? type : content) = member;
    return !has_others;
  });
  if (has_others || !type.starts_with('"') || type == R"("base64")") return std::nullopt;
  if (content.starts_with('"')) return std::string(content);
  const auto uuid = type == R"("uuid")" ? dashed_uuid(plain_json_text(json_child(content, "hex"))) : std::nullopt;
  return uuid ? std::optional('"' + *uuid + '"') : std::nullopt;
}

/// Replaces each wrapper in a value with its string. JSON's limit on depth bounds the recursion.
std::string without_wrappers(std::string_view value) {
  if (value.find("__type__") == std::string_view::npos) return std::string(value);
  if (auto text = wrapped_string(value)) return std::move(*text);
  std::vector<std::string_view> children;
  const auto add = [&](std::string_view child) {
    if (child.starts_with('{') || child.starts_with('[')) children.push_back(child);
    return true;
  };
  each_json_element(value, add);
  each_json_member(value, [&](std::string_view, std::string_view child) { return add(child); });
  std::string out;
  for (const auto child : children) {
    const auto start = static_cast<std::size_t>(child.data() - value.data());
    out.append(value.substr(0, start)).append(without_wrappers(child));
    value.remove_prefix(start + child.size());
  }
  return out.append(value);
}

/// Whether Python's text `shown` has each name and scalar in a value, as far as a summary with `bytes_left` goes.
bool is_shown_in(std::string_view shown, std::string_view value, std::size_t& bytes_left) {
  const auto has_text = [&](std::string_view text) {
    text = text.substr(0, bytes_left);
    bytes_left -= std::min(bytes_left, text.size() + 1);
    return shown.find(text) != std::string_view::npos;
  };
  if (value == "null") return has_text("None");
  if (value == "true" || value == "false") return has_text(value == "true" ? "True" : "False");
  if (const auto wrapped = wrapped_string(value)) return has_text(json_unquoted(*wrapped));
  if (!value.starts_with('[') && !value.starts_with('{')) return has_text(plain_json_text(value));
  bool is_shown = true;
  const auto check = [&](std::string_view child) {
    is_shown = is_shown && is_shown_in(shown, child, bytes_left);
    return is_shown && bytes_left > 0;
  };
  each_json_element(value, check);
  each_json_member(value, [&](std::string_view name, std::string_view child) {
    is_shown = has_text(name);
    return check(child);
  });
  return is_shown;
}

} // namespace

std::optional<std::string> dashed_uuid(std::string_view hex) {
  if (hex.size() != 32 || hex.find_first_not_of("0123456789abcdef") != std::string_view::npos) return std::nullopt;
  return fmt::format("{}-{}-{}-{}-{}", hex.substr(0, 8), hex.substr(8, 4), hex.substr(12, 4), hex.substr(16, 4),
                     hex.substr(20));
}

job_document::job_document(std::string_view body)
    : content_(json_container_in(body).value_or("")) {
  if (!is_celery_envelope(content_)) return;
  const std::string envelope = std::exchange(content_, celery_call_in(content_));
  auto headers = json_child(envelope, "headers");
  // In version 1 of the protocol, the call has the task's name and id.
  if (json_child(headers, "task").empty() && !json_child(content_, "task").empty()) headers = content_;
  headers_ = fmt::format(R"({{"headers":{}}})", headers.empty() ? "{}" : headers);
}

std::string_view job_document::part_with(std::string_view path) const {
  return is_celery() && path.substr(0, path.find('.')) == "headers" ? headers_ : content_;
}

std::string_view job_document::json_at(std::string_view path) const {
  auto value = part_with(path);
  for (bool is_last = false; !is_last && !value.empty();) {
    const auto dot = path.find('.');
    is_last = dot == std::string_view::npos;
    value = json_child(value, path.substr(0, dot));
    if (!is_last) path.remove_prefix(dot + 1);
  }
  return value;
}

bool job_document::has_value(std::string_view path, std::string_view text) const {
  const auto value = json_at(path);
  if (value.empty()) return false;
  return plain_json_text(value) == text || (is_celery() && plain_json_text(without_wrappers(value)) == text);
}

void job_document::collect_paths(std::set<std::string>& paths, std::size_t paths_max) const {
  constexpr std::size_t path_bytes_max = 128, elements_max = 4, depth_max = 4;
  std::deque<std::pair<std::string, std::string_view>> parents{{"", content_}}; // each path ends with a dot
  if (is_celery() && paths.size() < paths_max) paths.emplace(task_name_path);
  for (; !parents.empty() && paths.size() < paths_max; parents.pop_front()) {
    const auto& parent = parents.front();
    const auto add = [&](std::string_view name, std::string_view value) {
      if (parent.first.size() + name.size() > path_bytes_max) return true;
      const auto path = parent.first + std::string(name);
      paths.insert(path);
      const bool is_deepest = static_cast<std::size_t>(std::ranges::count(path, '.')) + 1 >= depth_max;
      if (!is_deepest && parents.size() < paths_max && !wrapped_string(value)) parents.emplace_back(path + '.', value);
      return paths.size() < paths_max;
    };
    each_json_member(parent.second, add);
    std::size_t index = 0;
    each_json_element(parent.second, [&](std::string_view value) {
      const bool has_room = add(std::to_string(index++), value);
      return has_room && index < elements_max;
    });
  }
}

std::string job_document::task_name() const {
  const auto name = is_celery() ? json_at(task_name_path) : std::string_view{};
  return name.starts_with('"') ? json_unquoted(name) : std::string{};
}

std::optional<std::string> job_document::masked_arguments() const {
  std::string headers;
  bool is_masked = false;
  std::size_t bytes_left = argument_summary_bytes_max;
  for (const std::string name : {"args", "kwargs"}) {
    const auto header = is_celery() ? json_at("headers." + name + "repr") : std::string_view{};
    if (!header.starts_with('"')) continue;
    const std::string shown = json_unquoted(header);
    const auto values = json_child(content_, name);
    // A pickle has no summary, but a preview would show it.
    is_masked = is_masked || values.empty() || !is_shown_in(shown, values, bytes_left);
    headers.append(headers.empty() ? "" : " ").append(shown);
  }
  return is_masked ? std::optional(shortened_summary(std::move(headers))) : std::nullopt;
}

std::optional<std::string> job_document::argument_summary(std::string_view id, std::string_view kind) const {
  if (auto masked = masked_arguments()) return masked;
  if (!content_.starts_with('{')) return std::nullopt;
  summary_text summary;
  const auto args = json_child(content_, "args"), kwargs = json_child(content_, "kwargs");
  if (args.starts_with('[') && kwargs.starts_with('{')) {
    const auto add = [&](std::string_view name, std::string_view value) {
      return is_celery() ? summary.add(name, without_wrappers(value)) : summary.add(name, value);
    };
    each_json_element(args, [&](std::string_view value) { return add({}, value); });
    each_json_member(kwargs, add);
    return summary.finish();
  }
  if (kind.empty()) return std::nullopt;
  each_json_member(content_, [&](std::string_view name, std::string_view value) {
    const auto text = plain_json_text(value);
    return text == id || text == kind || summary.add(name, value);
  });
  return summary.finish();
}

} // namespace burrow
