#include "actors/gateway/native/openapi/openapi.hpp"

#include "actors/text/json_write.hpp"
#include "actors/gateway/native/native_routes.hpp"

#include <algorithm>
#include <map>
#include <vector>

namespace burrow {
namespace {

/// A query parameter, header field or answer field: its bit, its name, its schema, what it means.
struct named_bit {
  std::uint64_t bit;
  std::string_view name, schema, meaning;
};

constexpr named_bit parameter_rows[] = {
    {with_take, "take", R"({"type": "boolean"})",
     "Also claim messages; requires `hide`. The other parameters require it"},
    {with_ttl, "ttl", R"({"type": "integer", "minimum": 0, "maximum": 315360000})",
     "Seconds until the message expires; 0 means never"},
    {with_hide, "hide", R"({"type": "integer", "minimum": 0, "maximum": 1209600})",
     "Seconds until the message becomes visible; 0 means immediately"},
    {with_at, "at", R"({"type": "string", "format": "date-time"})",
     "When the message becomes visible and its ttl starts, at most 366 days ahead; instead of `hide`"},
    {with_if_claimed, "if_claimed", R"({"type": "string", "enum": ["replace", "wait"]})",
     "`wait` lets the claim of a replaced message continue; the new message is delivered when it ends. That is the "
     "default if the claim returned receipts and the group stays"},
    {with_limit, "limit", R"({"type": "integer", "minimum": 1})",
     "Maximum number of items; a response lists at most 1000"},
    {with_marker, "marker", R"({"type": "string"})", "Match only items after this id; an unknown id is ignored"},
    {with_match_hidden, "match_hidden", R"({"type": "string"})",
     "`true` (case-insensitive) also matches hidden messages"},
    {with_wait, "wait", R"({"type": "integer", "minimum": 0})", "Seconds to wait if nothing matches, at most 120"},
    {with_persistent, "persistent", R"({"type": "boolean"})", "false requests the durability `memory`"},
    {with_order, "order", R"({"type": "string", "enum": ["fifo", "lifo"]})",
     "Order in which messages are listed or taken"},
    {with_priority, "priority", R"({"type": "integer", "minimum": 0, "maximum": 9})",
     "Priority of the message; 9 is taken first"},
    {with_cursor, "cursor", R"({"type": "string"})", "Continue after the response that returned this Burrow-Cursor"},
    {with_on_empty, "on_empty", R"({"type": "string", "enum": ["404", "200"]})", "Status to return if nothing matches"},
    {with_receipt, "receipt", R"({"type": "string"})", "Proceed only if this receipt is valid"},
    {with_prefix, "prefix", R"({"type": "string"})", "Match only ids that start with these bytes"},
    {with_name, "name", R"({"type": "string"})", "The name, ARN or URL of a queue"},
    {with_role, "role", R"({"type": "string", "enum": ["source", "target", "dead_letter", "queue"]})",
     "What the name is used as; the queue of a schedule is a source"},
    {with_include_empty, "include_empty", R"({"type": "boolean"})",
     "Include queues that have settings but no messages"},
    {with_purge, "purge", R"({"type": "boolean"})",
     "Delete the whole queue: its messages, subscriptions, schedules and partitions too"},
    {with_copies, "copies", R"({"type": "boolean"})", "false makes no copies for subscribers; needs the role owner"},
    {with_publish, "publish", R"({"type": "boolean"})",
     "true requires a topic, and gives SNS subscribers their envelopes"},
    {with_keep_origin, "keep_origin", R"({"type": "boolean"})",
     "Store the `dead_letter`, `last_error` and `topic` of each message; needs the role worker, or owner for `topic`"},
    {with_from_export, "from_export", R"({"type": "boolean"})",
     "Store the `default_ttl` and `original_deduplication_id` of each message"},
    {with_id, "id", R"({"type": "array", "items": {"type": "string"}, "minItems": 1, "maxItems": 100})",
     "The id or SQS MessageId of a job; repeatable"},
    {with_state, "state", R"({"type": "string", "enum": ["done", "dead", "deleted", "expired", "dropped"]})",
     "Match only jobs that ended in this way"},
    {with_group, "group", R"({"type": "string"})", "The name of a group"},
    {with_run_now, "run_now", R"({"type": "boolean"})",
     "With hide=0: tell the next worker to run the job at once, even if its body names a later time"},
    {with_match_meta, "match_meta", R"({"type": "array", "items": {"type": "string", "pattern": "^[^:]+:"}})",
     "`name:value`, repeatable: match only messages whose meta has all of these pairs"},
};
constexpr parameter_set required_parameters = with_name | with_id | with_group;
constexpr std::string_view delay_schema = R"({"type": "integer", "minimum": 0, "maximum": 31622400})";
constexpr std::string_view detail_meaning = "Level of detail for each item";
constexpr std::string_view message_detail_meaning =
    "`body` returns the bytes of the body with its stored content type, and `id` returns the id as text/plain. "
    "`attributes`, `all` and `full` return JSON";
constexpr std::string_view detail_schema =
    R"({"type": "string", "enum": ["none", "id", "attributes", "body", "all", "full"]})";
constexpr std::string_view names_detail = R"({"type": "string", "enum": ["none", "id", "attributes", "all", "full"]})";
constexpr std::string_view settings_detail = R"({"type": "string", "enum": ["all", "full"]})";
constexpr std::string_view schedules_detail = R"({"type": "string", "enum": ["attributes", "all", "full"]})";

constexpr std::string_view text_schema = R"({"type": "string"})";
constexpr named_bit field_rows[] = {
    {in_prefer, "Prefer", text_schema,
     "With `handling=strict`, unknown parameters also cause 400 on reads. A claim with `one-per-group` gets "
     "one message of each fifo group, and one with `outlive-ttl` can last up to 12 hours past the ttl. "
     "`pipelined` declares that a producer with sequences does not wait for responses"},
    {in_if_match, "If-Match", text_schema, "Proceed only if the ETag is one of these"},
    {in_if_none_match, "If-None-Match", text_schema, "Return 304 if the ETag is one of these"},
    {in_none_match, "If-None-Match", text_schema,
     "Return 412 if the ETag is one of these or, with `*`, if the resource exists"},
    {in_receipt, "Burrow-Receipt", text_schema, "Same as the `receipt` parameter"},
    {in_group, "Burrow-Group", R"({"type": "string", "maxLength": 255})",
     "Group of the message. The `groups` setting keeps each group in order or serves groups in turn"},
    {in_trace, "traceparent", text_schema, "W3C trace context, stored with the message; ignored if invalid"},
    {in_trace, "tracestate", text_schema, "Stored if traceparent is valid; at most 512 bytes"},
    {in_origin, "Burrow-Dead-Letter", text_schema, "With `keep_origin`: the `dead_letter` of the message, as JSON"},
    {in_origin, "Burrow-Last-Error", text_schema, "With `keep_origin`: the `last_error` of the message, as JSON"},
    {in_origin, "Burrow-Default-Ttl", text_schema, "With `from_export`: the `default_ttl` of the message"},
    {in_origin, "Burrow-Original-Deduplication-Id", text_schema,
     "With `from_export`: the `original_deduplication_id` of the message, as a JSON string"},
    {in_origin, "Burrow-Topic", text_schema, "With `keep_origin`: the `topic` of the message, as JSON"},
    {in_worker, "Burrow-Worker", text_schema,
     "Of a claim: the worker's name, 1 to 64 printable ASCII characters; ignored if invalid"},
    {in_last_event, "Last-Event-ID", text_schema, "Resume a stream after the event with this id"},
    {in_key, "Idempotency-Key", R"({"type": "string", "minLength": 1, "maxLength": 255})",
     "A retry with the same key returns the original response and has no effect"},
    {in_producer, "Burrow-Producer", R"({"type": "string", "pattern": "^[A-Za-z0-9._-]{1,64}$"})",
     "Name of the producer; requires Burrow-Sequence"},
    {in_producer, "Burrow-Sequence", R"({"type": "integer", "minimum": 1})",
     "The message is dropped as a duplicate unless this exceeds the producer's highest sequence number"},
};

constexpr named_bit answer_rows[] = {
    {out_count, "Burrow-Count", R"({"type": "integer", "minimum": 0})", "Number of matching messages"},
    {out_cursor, "Burrow-Cursor", text_schema, "Pass this as `cursor` to continue after the last item"},
    {out_link, "Link", text_schema, "`rel=next` points to the next page, if there may be one"},
    {out_etag, "ETag", text_schema, "Strong, but weak for a list of messages; a partitioned queue has none"},
    {out_ttl, "Burrow-Ttl", R"({"type": "integer", "minimum": 0})", "The ttl in effect"},
    {out_location, "Location", text_schema, "URL of the created resource"},
    {out_durability, "Burrow-Durability", R"({"type": "string", "enum": ["memory", "local", "quorum"]})",
     "Durability level reached before the response was sent"},
    {out_trace, "Burrow-Message-Traceparent", text_schema, "The traceparent of the message, with detail=body"},
    {out_no_store, "Cache-Control", text_schema, "no-store"},
    {out_replayed, "Idempotency-Replayed", R"({"type": "string", "const": "true"})",
     "This is the stored response to the first request with this key"},
    {out_rate, "RateLimit-Policy", text_schema,
     "The account's rate limit; `\"requests\";q=1000;w=1` means 1000 requests per second"},
    {out_rate, "RateLimit", text_schema,
     "Number of further requests that would be accepted immediately, and for how many seconds that applies"},
    {out_duplicate, "Burrow-Duplicate", R"({"type": "string", "const": "true"})",
     "The producer's sequence number was already seen, so nothing was stored"},
    {out_groups, "Burrow-Groups", R"({"type": "string", "enum": ["none", "fair", "fifo"]})",
     "Of a claim: the queue's `groups` setting. With `fifo`, process the messages of each group in order"},
    {out_groups, "Burrow-Max-Claims", R"({"type": "integer", "minimum": 0})",
     "Of a claim: the number of attempts after which a message becomes a dead letter; 0 if there is no such rule"},
    {out_keep_finished, "Burrow-Keep-Finished", R"({"type": "integer", "minimum": 1})",
     "The queue's `keep_finished`, if it is on. A worker reports results and progress only then"},
    {out_worker, "Burrow-Worker", text_schema,
     "Of a claim: the worker's name, if the node stores it. A worker reports `running_ms` only then"},
    {out_ttl_extended, "Burrow-Ttl-Extended", R"({"type": "string", "const": "true"})",
     "default_ttl is new or longer, and also extends the stored messages that have no ttl of their own"},
    {out_dropped, "Burrow-Dropped", R"({"type": "integer", "minimum": 1})",
     "How many of the queue's oldest messages were dropped to make room; pipelined inserts report them once"},
};

void schema_ref(json_writer& out, std::string_view name) {
  out.begin_object()
      .key("schema")
      .raw(json_object_with("$ref", "#/components/schemas/" + std::string{name}))
      .end_object();
}

/// Generators of clients skip `*/*`, so a concrete type stands beside it.
void write_any_bytes(json_writer& out) {
  out.key("application/octet-stream").raw(R"({"schema": {"type": "string", "format": "binary"}})");
  out.key("*/*").raw("{}");
}

void content(json_writer& out, media form, std::string_view schema) {
  const auto typed = [&](std::string_view type) { schema_ref(out.key(type), schema); };
  out.begin_object("content");
  switch (form) {
  case media::none: break;
  case media::json_or_empty:
  case media::json: typed("application/json"); break;
  case media::merge_patch: typed("application/json"), typed("application/merge-patch+json"); break;
  case media::text: out.key("text/plain").raw(R"({"schema": {"type": "string"}})"); break;
  case media::html:
    typed("application/json");
    out.key("text/html").raw(R"({"schema": {"type": "string"}})");
    break;
  case media::bytes: write_any_bytes(out); break;
  case media::batch:
    typed("application/json");
    write_any_bytes(out);
    break;
  case media::one:
    typed("application/json"); // first, because some generated clients read only the first type
    out.key("text/plain").raw(R"({"schema": {"type": "string", "description": "With detail=id"}})");
    write_any_bytes(out);
    break;
  case media::events:
    typed("application/json");
    out.key("text/event-stream").raw(R"({"schema": {"type": "string"}})");
    break;
  }
  out.end_object();
}

void header_refs(json_writer& out, std::uint32_t fields) {
  out.begin_object("headers");
  const auto ref = [&](std::string_view name) {
    out.key(name).raw(json_object_with("$ref", "#/components/headers/" + std::string{name}));
  };
  ref("X-Request-Id");
  ref("Burrow-Zone");
  ref("Burrow-Warning");
  for (const auto& row : answer_rows) {
    if ((fields & row.bit) != 0) ref(row.name);
  }
  out.end_object();
}

void parameter(json_writer& out, std::string_view in, std::string_view name, std::string_view schema,
               std::string_view meaning, bool is_required = false) {
  out.begin_object().member("name", name).member("in", in);
  if (in == "path" || is_required) out.member("required", true);
  out.member("description", meaning).key("schema").raw(schema).end_object();
}

std::string_view detail_schema_of(const native_route& route, const native_method& method) {
  if ((method.parameters & names_only) != 0) return names_detail;
  if ((method.parameters & settings_only) != 0) return settings_detail;
  return route.kind == place_kind::schedules || route.kind == place_kind::schedule ? schedules_detail : detail_schema;
}

void write_parameters(json_writer& out, const native_route& route, const native_method& method) {
  out.begin_array("parameters");
  for (auto at = route.path.find('{'); at != std::string_view::npos; at = route.path.find('{', at + 1)) {
    const auto name = route.path.substr(at + 1, route.path.find('}', at) - at - 1);
    parameter(out, "path", name, R"({"type": "string", "minLength": 1})", "One path segment, percent-encoded");
  }
  for (const auto& row : parameter_rows) {
    if ((method.parameters & row.bit) == 0) continue;
    if (row.bit == with_state && (method.parameters & of_parts) != 0) {
      parameter(out, "query", row.name, R"({"type": "string", "enum": ["live", "done", "failed"]})",
                "Match only parts in this state");
      continue;
    }
    const bool is_delay = row.bit == with_hide && (method.parameters & hide_is_delay) != 0;
    parameter(out, "query", row.name, is_delay ? delay_schema : row.schema, row.meaning,
              (row.bit & required_parameters) != 0);
  }
  if ((method.parameters & with_detail) != 0) {
    const bool is_one_message = method.answers.front().form == media::one;
    parameter(out, "query", "detail", detail_schema_of(route, method),
              is_one_message ? message_detail_meaning : detail_meaning);
  }
  for (const auto& row : field_rows) {
    if ((method.fields & row.bit) != 0) parameter(out, "header", row.name, row.schema, row.meaning);
  }
  parameter(out, "header", "X-Request-Id", text_schema, "Echoed in the response; generated by the server if absent");
  out.end_array();
}

/// The slugs of one operation by status, those of any request among them.
std::map<int, std::vector<std::string_view>> slugs_of(const native_method& method, bool with_identity,
                                                      std::uint32_t rate_fields) {
  std::map<int, std::vector<std::string_view>> out;
  const auto add = [&](problem_type type) {
    auto& slugs = out[facts_of(type).status];
    if (std::find(slugs.begin(), slugs.end(), facts_of(type).slug) == slugs.end()) slugs.push_back(facts_of(type).slug);
  };
  for (const auto type : method.problems) add(type);
  for (const auto type : common_problems()) add(type);
  if (with_identity && method.need != identity::right::open)
    add(problem_type::unauthorized), add(problem_type::forbidden);
  if (rate_fields != 0) add(problem_type::rate_limited);
  if (is_safe(method.method)) return out;
  for (const auto type : change_problems()) add(type);
  return out;
}

/// The types are an extension: in the schema, they would give a generated client a class for each operation and status.
void problem_answer(json_writer& out, const std::vector<std::string_view>& slugs, std::uint32_t fields, bool head) {
  std::string description;
  for (const auto slug : slugs) description.append(description.empty() ? "" : ", ").append(slug);
  out.begin_object().member("description", description);
  header_refs(out, fields);
  out.begin_array("x-burrow-problem-types");
  for (const auto slug : slugs) out.value("/problems/" + std::string{slug});
  out.end_array();
  if (!head) {
    out.begin_object("content");
    schema_ref(out.key("application/problem+json"), "Problem");
    out.key("text/plain").raw(R"({"schema": {"type": "string"}})");
    out.end_object();
  }
  out.end_object();
}

void write_operation(json_writer& out, const native_route& route, const native_method& method, bool head,
                     const openapi_options& options) {
  const bool with_identity = options.identity;
  const std::uint32_t rate_fields =
      options.rates && route.path.find("{account}") != route.path.npos ? std::uint32_t{out_rate} : 0;
  static constexpr std::string_view names[] = {"get", "head", "put", "post", "patch", "delete"};
  out.key(head ? "head" : names[static_cast<std::size_t>(method.method)]).begin_object();
  out.member("operationId", head ? std::string{method.id} + "Head" : std::string{method.id});
  out.member("summary", method.summary);
  // OpenAPI cannot describe a family of headers. A generated client would send the pattern as a name.
  if ((method.fields & in_meta) != 0)
    out.member("description", "Up to 16 headers `Burrow-Meta-NAME` set the metadata of the message. NAME must match "
                              "[a-z0-9-]{1,64}.");
  out.member("x-burrow-roles", to_string(method.need));
  if (with_identity && method.need == identity::right::open) out.key("security").raw("[]");
  write_parameters(out, route, method);
  if (method.body_form != media::none) {
    out.begin_object("requestBody");
    if (method.body_form == media::json || method.body_form == media::merge_patch) out.member("required", true);
    content(out, method.body_form, method.body_schema);
    out.end_object();
  }
  out.begin_object("responses");
  auto problems = slugs_of(method, with_identity, rate_fields);
  for (const auto& answer : method.answers) {
    out.key(std::to_string(answer.status)).begin_object().member("description", answer.meaning);
    header_refs(out, answer.fields | rate_fields);
    if (answer.form != media::none && !head) content(out, answer.form, answer.schema);
    out.end_object();
    problems.erase(answer.status);
  }
  for (const auto& [status, slugs] : problems)
    problem_answer(out.key(std::to_string(status)), slugs, rate_fields | (status == 404 ? method.fields_of_nothing : 0),
                   head);
  out.end_object().end_object();
}

void header(json_writer& out, std::string_view name, std::string_view schema, std::string_view meaning) {
  out.begin_object(name).member("description", meaning).key("schema").raw(schema).end_object();
}

void components(json_writer& out, bool with_identity) {
  out.begin_object("components").begin_object("schemas");
  for (const auto& schema : openapi_schemas()) out.key(schema.name).raw(with_table_fields(schema));
  out.key("SettingsValues").raw(settings_schema());
  out.key("SettingsChange").raw(settings_change_schema());
  out.end_object().begin_object("headers");
  header(out, "X-Request-Id", text_schema, "Copied from the request, or generated by the server");
  header(out, "Burrow-Zone", text_schema, "The zone that served the request");
  header(out, "Burrow-Warning", text_schema, "A code and a sentence, if a part of the request had no effect");
  for (const auto& row : answer_rows) header(out, row.name, row.schema, row.meaning);
  out.end_object();
  if (with_identity)
    out.key("securitySchemes")
        .raw(R"({"bearer": {"type": "http", "scheme": "bearer"},)"
             R"( "basic": {"type": "http", "scheme": "basic"}})");
  out.end_object();
}

bool is_served(const native_route& route, const openapi_options& options) {
  return route.kind != place_kind::metrics || options.metrics;
}

} // namespace

std::string openapi_document(const openapi_options& options) {
  json_writer out;
  out.begin_object().member("openapi", "3.1.0");
  out.begin_object("info").member("title", "Burrow native HTTP API").member("version", "1.0");
  std::string text = "Multi-tenant message queues. Unknown fields, and a body that is not read, are rejected. Unknown "
                     "parameters are ignored";
  if (!options.unknown_parameters)
    text += " by GET unless they are misspelt, and rejected by requests that change data";
  text += ". Errors follow RFC 9457. Browsers display responses, but do not run scripts or load resources from them.";
  out.member("description", text);
  out.end_object().begin_object("paths");
  for (const auto& route : native_routes()) {
    if (!is_served(route, options)) continue;
    out.begin_object(route.path);
    for (const auto& method : route.methods) {
      write_operation(out, route, method, false, options);
      if (method.method == http_method::get) write_operation(out, route, method, true, options);
    }
    out.end_object();
  }
  out.end_object();
  components(out, options.identity);
  if (options.identity) out.key("security").raw(R"([{"bearer": []}, {"basic": []}])");
  out.end_object();
  return out.take();
}

} // namespace burrow
