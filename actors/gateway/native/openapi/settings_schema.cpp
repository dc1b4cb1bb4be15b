// The schema of ~settings, from the rows of cluster/queue/types/settings_table.hpp. The dashboard's form and the
// manual's table are generated from it, so it also has each setting's description, default and unit.
#include "actors/gateway/native/openapi/openapi.hpp"
#include "actors/gateway/native/settings_json.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/settings_table.hpp"

namespace burrow {
namespace {

void write_setting_fields(json_writer& json, const queue::setting_row* parent);

void write_setting_range(json_writer& json, const queue::setting_row& row, std::string_view unit) {
  json.key("type").raw(row.unset_means.empty() ? R"("integer")" : R"(["integer", "null"])");
  json.member("minimum", row.range.low);
  if (row.range.high != queue::setting_unlimited) json.member("maximum", row.range.high);
  json.member("x-burrow-unit", unit);
}

void write_setting_type(json_writer& json, const queue::setting_row& row) {
  using queue::setting_type;
  switch (row.type) {
  case setting_type::count: write_setting_range(json, row, "count"); break;
  case setting_type::seconds: write_setting_range(json, row, "seconds"); break;
  case setting_type::bytes: write_setting_range(json, row, "bytes"); break;
  case setting_type::boolean: json.member("type", "boolean"); break;
  case setting_type::choice: json.key("enum").array_of(std::span{row.choices}.first(row.values().high + 1)); break;
  case setting_type::flags: write_setting_fields(json, &row); break;
  case setting_type::dead_letter:
    json.key("anyOf").raw(R"([{"$ref": "#/components/schemas/DeadLetterRule"}, {"type": "null"}])");
    break;
  case setting_type::zone: json.key("type").raw(R"(["string", "null"])"); break;
  case setting_type::labels:
    json.member("type", "object");
    json.member("maxProperties", limits::labels_max);
    json.key("additionalProperties").raw(R"({"type": "string"})");
    break;
  }
}

void write_setting_schema(json_writer& json, const queue::setting_row& row) {
  json.begin_object();
  json.member("description", row.description);
  write_setting_type(json, row);
  write_default_setting(json.key("default"), row);
  if (!row.zero_means.empty()) json.member("x-burrow-zero", row.zero_means);
  if (!row.unset_means.empty()) json.member("x-burrow-null", row.unset_means);
  json.member("x-burrow-title", row.form.title);
  json.member("x-burrow-group", queue::setting_group_titles.at(static_cast<std::size_t>(row.form.group)));
  json.end_object();
}

/// Empty unless the row is directly within `parent`, or at the top level if that is null.
std::string_view setting_field_name(const queue::setting_row& row, const queue::setting_row* parent) {
  if (parent != nullptr) return row.name_in(*parent);
  return row.is_nested() ? std::string_view{} : row.name;
}

/// The keywords of an object whose fields are the rows within `parent`, or the top-level rows if it is null.
void write_setting_fields(json_writer& json, const queue::setting_row* parent) {
  json.member("type", "object");
  json.begin_array("required");
  for (const auto& row : queue::setting_rows)
    if (const auto name = setting_field_name(row, parent); !name.empty() && !row.is_optional()) json.value(name);
  json.end_array();
  json.begin_object("properties");
  for (const auto& row : queue::setting_rows)
    if (const auto name = setting_field_name(row, parent); !name.empty()) write_setting_schema(json.key(name), row);
  json.end_object();
}

void write_change_fields(json_writer& json, const queue::setting_row* parent);

/// A merge patch can give a part of an object, and removes a label with null.
void write_change_schema(json_writer& json, const queue::setting_row& row) {
  json.begin_object();
  if (row.type == queue::setting_type::flags)
    write_change_fields(json, &row);
  else if (row.type == queue::setting_type::dead_letter)
    json.member("$ref", "#/components/schemas/DeadLetterChange");
  else if (row.type == queue::setting_type::labels)
    json.member("type", "object").key("additionalProperties").raw(R"({"type": ["string", "null"]})");
  else
    write_setting_type(json, row);
  json.end_object();
}

/// Like write_setting_fields(), but each field is optional and can be null. None has a default, because generated
/// clients would send it.
void write_change_fields(json_writer& json, const queue::setting_row* parent) {
  json.member("type", "object");
  json.member("additionalProperties", false);
  json.begin_object("properties");
  if (parent == nullptr)
    json.key("dialect_data").raw(R"({"description": "Only for PUT", "type": "object", "additionalProperties": true})");
  for (const auto& row : queue::setting_rows) {
    const auto name = setting_field_name(row, parent);
    if (name.empty()) continue;
    json.begin_object(name);
    json.member("description", row.description);
    json.begin_array("anyOf");
    write_change_schema(json, row);
    json.raw(R"({"type": "null"})");
    json.end_array().end_object();
  }
  json.end_object();
}

} // namespace

std::string settings_schema() {
  json_writer json;
  json.begin_object();
  write_setting_fields(json, nullptr);
  json.key("x-burrow-groups").array_of(queue::setting_group_titles);
  return json.end_object().take();
}

std::string settings_change_schema() {
  json_writer json;
  json.begin_object().member("description", "Null restores a default");
  write_change_fields(json, nullptr);
  return json.end_object().take();
}

} // namespace burrow
