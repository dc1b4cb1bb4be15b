// The SQS dialect beside the native API: messages sent one or ten a request, and what a worker does in either: take
// ten, acknowledge them together, over and over.
#pragma once

#include "actors/text/percent.hpp"
#include "test/bench/publish_dialects.hpp"

#include <vector>

namespace publish {

/// A request of AwsJson1.0, with the fields that SDKs send. Its signature is for show: nobody checks it without keys.
inline void ask_sqs(std::string& out, std::string_view action, const std::string& members) {
  out += "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.";
  out += action;
  out += "\r\nX-Amz-Date: 20261222T000000Z\r\nAuthorization: AWS4-HMAC-SHA256 Credential=any/20261222/us-east-1/sqs/"
         "aws4_request, SignedHeaders=content-type;host;x-amz-date;x-amz-target, Signature=0\r\nContent-Length: " +
         std::to_string(members.size()) + "\r\n\r\n" + members;
}

inline void ask_native(std::string& out, const std::string& path, const std::string& members) {
  out += "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: " +
         std::to_string(members.size()) + "\r\n\r\n" + members;
}

inline std::vector<std::string> values_of(std::string_view name, std::string_view body) {
  std::vector<std::string> out;
  for (auto at = body.find(name); at != std::string_view::npos; at = body.find(name, at)) {
    at += name.size();
    out.emplace_back(body.substr(at, body.find('"', at) - at));
  }
  return out;
}

class sqs_sender final : public http_dialect {
 public:
  using http_dialect::http_dialect;
  void ask(std::string& out, std::uint64_t) override {
    ask_sqs(out, "SendMessage", R"({"QueueUrl": ")" + path() + R"(", "MessageBody": ")" + escaped_body_ + "\"}");
  }

 private:
  std::string escaped_body_ = escaped(body());
};

/// Publishes to the topic with this ARN.
class sns_publisher final : public http_dialect {
 public:
  using http_dialect::http_dialect;
  void ask(std::string& out, std::uint64_t) override {
    const auto form = "Action=Publish&Version=2010-03-31&TopicArn=" + path() + "&Message=" + encoded_body_;
    out += "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-www-form-urlencoded\r\n"
           "X-Amz-Date: 20261222T000000Z\r\nAuthorization: AWS4-HMAC-SHA256 Credential=any/20261222/us-east-1/sns/"
           "aws4_request, SignedHeaders=content-type;host;x-amz-date, Signature=0\r\nContent-Length: " +
           std::to_string(form.size()) + "\r\n\r\n" + form;
  }

 private:
  std::string encoded_body_ = burrow::percent_encoded(body());
};

/// Ten messages a request.
class batch_sender final : public http_dialect {
 public:
  batch_sender(std::string queue, std::size_t size, std::size_t who, bool sqs)
      : http_dialect(std::move(queue), size, who)
      , sqs_(sqs)
      , members_(sqs ? R"({"QueueUrl": ")" + path() + R"(", "Entries": [)" : R"({"messages": [)") {
    for (int i = 0; i < 10; ++i) {
      members_ += i > 0 ? ", {" : "{";
      members_ += sqs ? R"("Id": ")" + std::to_string(i) + R"(", "MessageBody": ")" : std::string{R"("body": ")"};
      members_ += escaped(body()) + "\"}";
    }
    members_ += "]}";
  }
  void ask(std::string& out, std::uint64_t) override {
    if (sqs_) return ask_sqs(out, "SendMessageBatch", members_);
    ask_native(out, path() + "/~messages", members_);
  }

 private:
  void came(std::string_view body) override {
    if (body.find(sqs_ ? "\"Failed\":[]" : "\"failed\": 0") == std::string_view::npos)
      throw std::runtime_error("a batch failed: " + std::string{body.substr(0, 300)});
  }

  bool sqs_;
  std::string members_;
};

class taker final : public http_dialect {
 public:
  taker(std::string queue, std::size_t who, bool sqs)
      : http_dialect(std::move(queue), 0, who)
      , sqs_(sqs) {}

  void ask(std::string& out, std::uint64_t) override {
    if (receipts_.empty()) {
      if (sqs_) return ask_sqs(out, "ReceiveMessage", R"({"MaxNumberOfMessages": 10, "QueueUrl": ")" + path() + "\"}");
      return ask_native(out, path() + "?limit=10&hide=30&detail=full", "");
    }
    std::string members = sqs_ ? R"({"QueueUrl": ")" + path() + R"(", "Entries": [)" : R"({"messages": [)";
    for (std::size_t i = 0; i < receipts_.size(); ++i) {
      members += i > 0 ? ", {\"" : "{\"";
      members +=
          sqs_ ? R"(Id": ")" + std::to_string(i) + R"(", "ReceiptHandle)" : R"(id": ")" + ids_[i] + R"(", "receipt)";
      members += "\": \"" + receipts_[i] + "\"}";
    }
    members += "]}";
    if (sqs_) return ask_sqs(out, "DeleteMessageBatch", members);
    ask_native(out, path() + "/~ack", members);
  }

 private:
  void came(std::string_view body) override {
    if (!receipts_.empty()) return receipts_.clear();
    receipts_ = values_of(sqs_ ? "\"ReceiptHandle\":\"" : "\"receipt\": \"", body);
    if (!sqs_) ids_ = values_of("{\"id\": \"", body);
    if (receipts_.size() != 10)
      throw std::runtime_error("a take found " + std::to_string(receipts_.size()) + " messages");
  }

  bool sqs_;
  std::vector<std::string> receipts_, ids_;
};

} // namespace publish
