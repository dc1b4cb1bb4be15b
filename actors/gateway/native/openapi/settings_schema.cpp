// The schema of ~settings, from the rows of cluster/queue/types/settings_table.hpp. The dashboard's form and the
// manual's table are generated from it, so it also has each setting's description, default and unit.
#include "actors/gateway/native/openapi/openapi.hpp"
#include "actors/gateway/native/settings_json.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/settings_table.hpp"

namespace burrow {
namespace {

void append_setting_fields(std::string& out, const queue::setting_row* parent);

void append_range(std::string& out, const queue::setting_row& row) {
  const auto& range = row.range;
  out += row.unset_means.empty() ? R"("type": "integer")" : R"("type": ["integer", "null"])";
  out += R"(, "minimum": )" + std::to_string(range.low);
  if (range.high != queue::setting_unlimited) out += R"(, "maximum": )" + std::to_string(range.high);
}

void append_choices(std::string& out, const queue::setting_row& row) {
  out += R"("enum": [)";
  for (std::size_t i = 0; i <= row.values().high; ++i) {
    if (i > 0) out += ", ";
    json_string(out, row.choices[i]);
  }
  out += "]";
}

void append_setting_type(std::string& out, const queue::setting_row& row) {
  using queue::setting_type;
  switch (row.type) {
  case setting_type::count:
  case setting_type::seconds:
  case setting_type::bytes:
    append_range(out, row);
    out += R"(, "x-burrow-unit": )";
    json_string(out, row.type == setting_type::count ? "count" : row.type == setting_type::bytes ? "bytes" : "seconds");
    break;
  case setting_type::boolean: out += R"("type": "boolean")"; break;
  case setting_type::choice: append_choices(out, row); break;
  case setting_type::flags: append_setting_fields(out, &row); break;
  case setting_type::dead_letter:
    out += R"("anyOf": [{"$ref": "#/components/schemas/DeadLetterRule"}, {"type": "null"}])";
    break;
  case setting_type::zone: out += R"("type": ["string", "null"])"; break;
  case setting_type::labels:
    out += R"("type": "object", "maxProperties": )" + std::to_string(limits::labels_max) +
           R"(, "additionalProperties": {"type": "string"})";
    break;
  }
}

void append_setting_schema(std::string& out, const queue::setting_row& row) {
  out += R"({"description": )";
  json_string(out, row.description);
  out += ", ";
  append_setting_type(out, row);
  out += R"(, "default": )";
  default_setting_json(out, row);
  if (!row.zero_means.empty()) {
    out += R"(, "x-burrow-zero": )";
    json_string(out, row.zero_means);
  }
  if (!row.unset_means.empty()) {
    out += R"(, "x-burrow-null": )";
    json_string(out, row.unset_means);
  }
  out += "}";
}

/// Empty unless the row is directly within `parent`, or at the top level if that is null.
std::string_view setting_field_name(const queue::setting_row& row, const queue::setting_row* parent) {
  if (parent != nullptr) return row.name_in(*parent);
  return row.is_nested() ? std::string_view{} : row.name;
}

/// The keywords of an object whose fields are the rows within `parent`, or the top-level rows if it is null.
void append_setting_fields(std::string& out, const queue::setting_row* parent) {
  std::string names, properties;
  for (const auto& row : queue::setting_rows) {
    const auto name = setting_field_name(row, parent);
    if (name.empty()) continue;
    for (auto* list : {&names, &properties}) {
      if (!list->empty()) *list += ", ";
      json_string(*list, name);
    }
    properties += ": ";
    append_setting_schema(properties, row);
  }
  out += R"("type": "object", "required": [)" + names + R"(], "properties": {)" + properties + "}";
}

void append_change_fields(std::string& out, const queue::setting_row* parent);

/// A merge patch can give a part of an object, and removes a label with null.
void append_change_type(std::string& out, const queue::setting_row& row) {
  if (row.type == queue::setting_type::flags)
    append_change_fields(out, &row);
  else if (row.type == queue::setting_type::dead_letter)
    out += R"("$ref": "#/components/schemas/DeadLetterChange")";
  else if (row.type == queue::setting_type::labels)
    out += R"("type": "object", "additionalProperties": {"type": ["string", "null"]})";
  else
    append_setting_type(out, row);
}

/// Like append_setting_fields(), but each field is optional and can be null. None has a default, because generated
/// clients would send it.
void append_change_fields(std::string& out, const queue::setting_row* parent) {
  out += R"("type": "object", "additionalProperties": false, "properties": {)";
  if (parent == nullptr)
    out += R"("dialect_data": {"description": "Only for PUT", "type": "object", "additionalProperties": true})";
  for (const auto& row : queue::setting_rows) {
    const auto name = setting_field_name(row, parent);
    if (name.empty()) continue;
    if (out.back() != '{') out += ", ";
    json_string(out, name);
    out += R"(: {"description": )";
    json_string(out, row.description);
    out += R"(, "anyOf": [{)";
    append_change_type(out, row);
    out += R"(}, {"type": "null"}]})";
  }
  out += "}";
}

} // namespace

std::string settings_schema() {
  std::string out = "{";
  append_setting_fields(out, nullptr);
  return out + "}";
}

std::string settings_change_schema() {
  std::string out = R"({"description": "Null restores a default", )";
  append_change_fields(out, nullptr);
  return out + "}";
}

} // namespace burrow
