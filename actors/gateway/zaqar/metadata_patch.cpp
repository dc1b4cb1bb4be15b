#include "actors/gateway/zaqar/metadata_patch.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/gateway/zaqar/document.hpp"

namespace burrow::zaqar {
namespace {

/// A token of a JSON Pointer (RFC 6901). Nothing if it is empty or has an invalid escape.
std::optional<std::string> pointer_token(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '~') {
      out += text[at];
      continue;
    }
    if (++at == text.size() || (text[at] != '0' && text[at] != '1')) return std::nullopt;
    out += text[at] == '0' ? '~' : '/';
  }
  if (out.empty()) return std::nullopt;
  return out;
}

/// Horizon's form sends the numbers and booleans of reserved keys as strings.
std::string patch_value(std::string_view key, std::string_view json) {
  const auto text = has_default(key) && key != "_dead_letter_queue" ? as_string(json) : std::nullopt;
  if (text == "true" || text == "false") return *text;
  if (const auto number = text ? json_natural(*text) : std::nullopt) return std::to_string(*number);
  return json_compact(json);
}

checked<patch_operation> read_operation(std::string_view json) {
  using kind = patch_operation::kind;
  const auto fields = as_object(json);
  if (!fields) return invalid_request("Each operation of a patch must be a JSON object.");
  const auto name = as_string((*fields)["op"]);
  if (name != "add" && name != "replace" && name != "remove")
    return invalid_request("Each operation needs an op of add, replace or remove.");
  const kind what = name == "add" ? kind::add : name == "replace" ? kind::replace : kind::remove;
  const auto path = as_string((*fields)["path"]).value_or("");
  const auto tokens = path_segments(path);
  const bool has_two_tokens = path.starts_with('/') && tokens.size() == 2;
  const auto root = has_two_tokens ? pointer_token(tokens[0]) : std::nullopt;
  auto key = has_two_tokens ? pointer_token(tokens[1]) : std::nullopt;
  if (!root || !key || (what != kind::remove && root != "metadata"))
    return invalid_request("Each operation needs a path of the form /metadata/KEY.");
  if (what == kind::remove) return patch_operation{what, std::move(*key), {}};
  if ((*fields)["value"].empty()) return invalid_request("The operations add and replace need a value.");
  auto value = patch_value(*key, (*fields)["value"]);
  return patch_operation{what, std::move(*key), std::move(value)};
}

} // namespace

checked<metadata_patch> read_patch(std::string_view body) {
  auto items = read_array(body);
  if (auto* const why = std::get_if<refusal>(&items)) return std::move(*why);
  metadata_patch out;
  for (const auto item : std::get<std::vector<std::string_view>>(items)) {
    auto one = read_operation(item);
    if (auto* const why = std::get_if<refusal>(&one)) return std::move(*why);
    out.push_back(std::move(std::get<patch_operation>(one)));
  }
  return out;
}

checked<metadata> patched(metadata current, const metadata_patch& patch) {
  const auto defaults_text = shown_metadata({});
  const auto defaults = as_object(defaults_text).value_or(json_fields{});
  for (const auto& [what, key, value] : patch) {
    // Writing back a default that was only shown must not make it a setting, which would apply to dead letters and to
    // the other APIs.
    if (what == patch_operation::kind::replace && !current.contains(key) && defaults[key] == value) continue;
    if (what != patch_operation::kind::add && !current.contains(key) && !has_default(key))
      return refusal{409, "Resource conflict", "The metadata have no key " + key.substr(0, 255) + '.'};
    if (what == patch_operation::kind::remove)
      current.erase(key);
    else
      current.insert_or_assign(key, value);
  }
  return current;
}

} // namespace burrow::zaqar
