#include "actors/gateway/aws/common/reply.hpp"

#include "actors/text/byte_rewriter.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

constexpr std::string_view sqs_namespace = "http://queue.amazonaws.com/doc/2012-11-05/";
/// SDKs ask again within a fraction of a second unless they are told when.
constexpr std::string_view retry_after_ms = "1000", retry_after_s = "1";

/// A bare CR would be read as LF, which breaks the digest of a body.
void xml_text(std::string& out, std::string_view text) {
  const auto needs_entity = [](auto bytes) {
    return (bytes == '"') | (bytes == '&') | (bytes == '<') | (bytes == '>') | (bytes == '\r');
  };
  append_rewritten(out, text, needs_entity, [](const char*& from, char*& to) {
    const auto write = [&](std::string_view entity) { to += entity.copy(to, entity.size()); };
    switch (*from++) {
    case '&': write("&amp;"); break;
    case '<': write("&lt;"); break;
    case '>': write("&gt;"); break;
    case '"': write("&quot;"); break;
    default: write("&#13;"); break;
    }
  });
}

http_response response(int status, bool xml, std::string body, std::string request_id) {
  http_response out;
  out.status = status;
  out.fields.emplace_back("Content-Type", xml ? "text/xml" : "application/x-amz-json-1.0");
  out.fields.emplace_back("x-amzn-RequestId", std::move(request_id));
  out.body = std::move(body);
  return out;
}

void add_retry_headers(http_response& out, int refusal_status) {
  if (out.status != 503) return;
  out.refusal_status = refusal_status;
  out.fields.emplace_back("Retry-After", retry_after_s);
  out.fields.emplace_back("x-amz-retry-after", retry_after_ms);
}

std::string_view side_of(int status) { return status >= 500 ? "Receiver" : "Sender"; }

/// A message may quote a part of the request, which can have characters that XML does not allow.
std::string printable_message(std::string_view text) {
  std::string out{text};
  if (!aws::is_text(text))
    std::ranges::replace_if(
        out, [](unsigned char c) { return c < 0x20 || c >= 0x80; }, '?');
  return out;
}

} // namespace

std::string uuid_of(std::string_view request_id) { return hash_uuid(hash_of(request_id)); }

reply::reply(const input& to)
    : xml_(to.xml)
    , action_(facts_of(to.what).name) {
  if (xml_)
    begin_document(sqs_namespace);
  else
    json_.begin_object();
}

reply::reply(std::string_view action, std::string_view xml_namespace, bool has_result)
    : xml_(true)
    , action_(action)
    , has_result_(has_result) {
  begin_document(xml_namespace);
}

void reply::begin_document(std::string_view xml_namespace) {
  out_.append("<").append(action_).append("Response xmlns=\"").append(xml_namespace).append("\">");
  if (has_result_) open(action_ + "Result");
}

void reply::open(std::string_view element) {
  out_ += '<';
  out_ += element;
  out_ += '>';
}
void reply::close(std::string_view element) {
  out_ += "</";
  out_ += element;
  out_ += '>';
}

void reply::text(json_name name, std::string_view value) {
  if (xml_) {
    open(name.text);
    xml_text(out_, value);
    close(name.text);
  } else {
    json_.member(name, value);
  }
}

void reply::number(json_name name, std::int64_t value) {
  if (xml_) return text(name, std::to_string(value));
  json_.member(name, value);
}

void reply::flag(json_name name, bool value) {
  if (xml_) return text(name, value ? "true" : "false");
  json_.member(name, value);
}

void reply::texts(std::string_view list, std::string_view item, const std::vector<std::string>& values) {
  if (xml_) {
    for (const auto& value : values) text(item, value);
    return;
  }
  json_.key(list).array_of(values);
}

void reply::map(std::string_view member, std::string_view item, std::string_view key, const pairs& values) {
  if (xml_) {
    for (const auto& [name, value] : values) {
      open(item);
      text(key, name);
      text("Value", value);
      close(item);
    }
  } else if (!values.empty()) {
    json_.key(member).object_of(values);
  }
}

void reply::begin_list(std::string_view list) {
  if (!xml_) json_.begin_array(list);
}
void reply::end_list() {
  if (!xml_) json_.end_array();
}
void reply::begin_item(std::string_view item) {
  if (xml_) return open(item);
  json_.begin_object();
}
void reply::end_item(std::string_view item) {
  if (xml_) return close(item);
  json_.end_object();
}
void reply::begin_object(std::string_view member) {
  if (xml_) return open(member);
  json_.begin_object(member);
}
void reply::end_object(std::string_view member) { end_item(member); }

http_response reply::done(std::string_view request_id) {
  auto id = uuid_of(request_id);
  if (!xml_) return response(200, false, json_.end_object().take(), std::move(id));
  if (has_result_) close(action_ + "Result");
  out_ += "<ResponseMetadata><RequestId>" + id + "</RequestId></ResponseMetadata></" + action_ + "Response>";
  return response(200, true, std::move(out_), std::move(id));
}

http_response error_document(const query_error& why, std::string_view request_id) {
  auto id = uuid_of(request_id);
  std::string body = "<ErrorResponse xmlns=\"";
  body.append(why.xml_namespace).append("\"><Error><Type>").append(side_of(why.status));
  body.append("</Type><Code>").append(why.code).append("</Code><Message>");
  xml_text(body, printable_message(why.message));
  body.append(why.xml_namespace == sqs_namespace ? "</Message><Detail/>" : "</Message>");
  body.append("</Error><RequestId>").append(id).append("</RequestId></ErrorResponse>");
  auto out = response(why.status, true, std::move(body), std::move(id));
  add_retry_headers(out, why.refusal_status);
  return out;
}

http_response refused(const refusal& why, bool xml, std::string_view request_id) {
  const auto& names = names_of(why.why);
  if (xml) return error_document({sqs_namespace, names.code, names.status, why.text, why.refusal_status}, request_id);
  json_writer json{json_style::compact};
  json.begin_object();
  json.member("__type", names.type);
  json.member("message", why.text);
  auto out = response(names.status, false, json.end_object().take(), uuid_of(request_id));
  out.fields.emplace_back("x-amzn-query-error", std::string{names.code}.append(";").append(side_of(names.status)));
  add_retry_headers(out, why.refusal_status);
  return out;
}

} // namespace burrow::sqs
