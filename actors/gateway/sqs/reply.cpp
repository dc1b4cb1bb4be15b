#include "actors/gateway/sqs/reply.hpp"

#include "actors/gateway/text/hex.hpp"
#include "actors/gateway/text/json_write.hpp"

namespace burrow::sqs {
namespace {

constexpr std::string_view xml_namespace = "http://queue.amazonaws.com/doc/2012-11-05/";
/// SDKs ask again within a fraction of a second unless they are told when.
constexpr std::string_view retry_after_ms = "1000", retry_after_s = "1";

/// A bare CR would be read as LF, which breaks the digest of a body.
void xml_text(std::string& out, std::string_view text) {
  while (!text.empty()) {
    const auto run = std::min(text.find_first_of("&<>\"\r"), text.size());
    out.append(text.substr(0, run));
    text.remove_prefix(run);
    if (text.empty()) return;
    switch (text.front()) {
    case '&': out += "&amp;"; break;
    case '<': out += "&lt;"; break;
    case '>': out += "&gt;"; break;
    case '"': out += "&quot;"; break;
    default: out += "&#13;"; break;
    }
    text.remove_prefix(1);
  }
}

http_response response(int status, bool xml, std::string body, std::string request_id) {
  http_response out;
  out.status = status;
  out.fields.emplace_back("Content-Type", xml ? "text/xml" : "application/x-amz-json-1.0");
  out.fields.emplace_back("x-amzn-RequestId", std::move(request_id));
  out.body = std::move(body);
  return out;
}

} // namespace

std::string uuid_of(std::uint64_t high, std::uint64_t low) {
  std::string out;
  out.reserve(36);
  append_hex(out, high >> 32, 8);
  for (const auto part : {high >> 16, high, low >> 48}) {
    out += '-';
    append_hex(out, part, 4);
  }
  out += '-';
  append_hex(out, low, 12);
  return out;
}

std::string uuid_of(std::string_view request_id) {
  const auto hash = hash_of(request_id);
  return uuid_of(hash.high, hash.low);
}

reply::reply(const input& to)
    : xml_(to.xml)
    , action_(facts_of(to.what).name) {
  if (xml_) {
    out_ = "<" + action_ + "Response xmlns=\"";
    out_ += xml_namespace;
    out_ += "\"><" + action_ + "Result>";
  } else {
    out_ = "{";
  }
}

void reply::name(std::string_view text) {
  if (!out_.ends_with('{') && !out_.ends_with('[')) out_ += ',';
  out_ += '"';
  out_ += text;
  out_ += "\":";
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

void reply::text(std::string_view member, std::string_view value) {
  if (!xml_) return name(member), json_string(out_, value);
  open(member);
  xml_text(out_, value);
  close(member);
}

void reply::number(std::string_view member, std::int64_t value) {
  if (!xml_) return name(member), append_number(out_, value);
  text(member, std::to_string(value));
}

void reply::flag(std::string_view member, bool value) {
  if (xml_) return text(member, value ? "true" : "false");
  name(member);
  out_ += value ? "true" : "false";
}

void reply::texts(std::string_view list, std::string_view item, const std::vector<std::string>& values) {
  if (xml_) {
    for (const auto& value : values) text(item, value);
    return;
  }
  name(list);
  out_ += '[';
  for (const auto& value : values) {
    if (!out_.ends_with('[')) out_ += ',';
    json_string(out_, value);
  }
  out_ += ']';
}

void reply::map(std::string_view member, std::string_view item, std::string_view key, const pairs& values) {
  if (values.empty()) return;
  if (!xml_) name(member), out_ += '{';
  for (const auto& [k, value] : values) {
    if (xml_) {
      open(item);
      text(key, k);
      text("Value", value);
      close(item);
    } else {
      if (!out_.ends_with('{')) out_ += ',';
      json_string(out_, k);
      out_ += ':';
      json_string(out_, value);
    }
  }
  if (!xml_) out_ += '}';
}

void reply::begin_list(std::string_view list) {
  if (!xml_) name(list), out_ += '[';
}
void reply::end_list() {
  if (!xml_) out_ += ']';
}
void reply::begin_item(std::string_view item) {
  if (xml_) return open(item);
  if (!out_.ends_with('[')) out_ += ',';
  out_ += '{';
}
void reply::end_item(std::string_view item) {
  if (xml_) return close(item);
  out_ += '}';
}
void reply::begin_object(std::string_view member) {
  if (xml_) return open(member);
  name(member);
  out_ += '{';
}
void reply::end_object(std::string_view member) { end_item(member); }

http_response reply::done(std::string_view request_id) {
  auto id = uuid_of(request_id);
  if (!xml_) {
    out_ += '}';
    return response(200, false, std::move(out_), std::move(id));
  }
  out_ += "</" + action_ + "Result>"; // also where nothing is in it: clients look for it
  out_ += "<ResponseMetadata><RequestId>" + id + "</RequestId></ResponseMetadata></" + action_ + "Response>";
  return response(200, true, std::move(out_), std::move(id));
}

http_response refused(const refusal& why, bool xml, std::string_view request_id) {
  const auto& names = names_of(why.why);
  const std::string_view side = names.status >= 500 ? "Receiver" : "Sender";
  auto id = uuid_of(request_id);
  std::string body;
  if (xml) {
    body = "<ErrorResponse xmlns=\"";
    body += xml_namespace;
    body += "\"><Error><Type>";
    body += side;
    body += "</Type><Code>";
    body += names.code;
    body += "</Code><Message>";
    xml_text(body, why.text);
    body += "</Message><Detail/></Error><RequestId>" + id + "</RequestId></ErrorResponse>";
  } else {
    body = "{\"__type\":\"";
    body += names.type;
    body += "\",\"message\":";
    json_string(body, why.text);
    body += "}";
  }
  auto out = response(names.status, xml, std::move(body), std::move(id));
  if (!xml) out.fields.emplace_back("x-amzn-query-error", std::string{names.code} + ";" + std::string{side});
  if (names.status == 503) {
    out.refusal_status = why.refusal_status;
    out.fields.emplace_back("Retry-After", retry_after_s);
    out.fields.emplace_back("x-amz-retry-after", retry_after_ms);
  }
  return out;
}

} // namespace burrow::sqs
