// How a worker of bench_publish_load speaks to Burrow, RabbitMQ, NATS and Redis: it waits for some messages, then
// acknowledges them and asks for the next ones without a round trip in between.
#pragma once

#include "test/bench/sqs_dialects.hpp"

#include <utility>

namespace publish {

/// What workers have got. A body ends with a stamp: `@` and the time at which it was sent.
struct deliveries {
  static constexpr std::size_t stamp_bytes = 24;
  std::vector<std::int64_t> sent_ns; ///< of those that came since the load last looked
  std::size_t acknowledged = 0;

  /// Of the bodies that stand in a text without another `@`.
  void add(std::string_view text) {
    for (auto at = text.find('@'); at != std::string_view::npos; at = text.find('@', at + 1))
      std::from_chars(text.data() + at + 1, text.data() + text.size(), sent_ns.emplace_back());
  }
};

class http_worker final : public http_dialect {
 public:
  /// `separate`: the claim and the acknowledgement are two requests, as 0.1.0 needs.
  http_worker(std::string queue, std::size_t limit, bool separate, deliveries& to)
      : http_dialect(std::move(queue), 0, 0)
      // The wait is short, because it delays the response to the last acknowledgement of a run.
      , claim_("limit=" + std::to_string(limit) + "&hide=60&detail=full&wait=1&on_empty=200")
      , separate_(separate)
      , to_(to) {}
  void ask(std::string& out, std::uint64_t) override {
    if (held_ == 0) return ask_native(out, path() + "?" + claim_, "");
    ask_native(out, path() + (separate_ ? "/~ack" : "/~ack?take=true&" + claim_), ack_);
  }

 private:
  void came(std::string_view body) override {
    if (held_ > 0) {
      if (!body.starts_with("{\"failed\": 0")) throw std::runtime_error(std::string{body.substr(0, 300)});
      to_.acknowledged += std::exchange(held_, 0);
      if (separate_) return;
      body.remove_prefix(body.find("\"messages\": "));
    }
    const auto ids = values_of("{\"id\": \"", body), receipts = values_of("\"receipt\": \"", body);
    held_ = ids.size();
    ack_ = R"({"messages": [)";
    for (std::size_t i = 0; i < held_; ++i)
      ack_.append(i > 0 ? ", " : "").append(R"({"id": ")" + ids[i] + R"(", "receipt": ")" + receipts.at(i) + "\"}");
    ack_ += "]}";
    to_.add(body);
  }

  std::string claim_;
  bool separate_;
  deliveries& to_;
  std::string ack_;
  std::size_t held_ = 0;
};

/// A consumer with a prefetch of `limit`. AMQP does not answer an acknowledgement: it counts when it is sent.
class amqp_worker final : public amqp_dialect {
 public:
  amqp_worker(std::string queue, std::size_t limit, deliveries& to)
      : amqp_dialect(std::move(queue), 0)
      , limit_(static_cast<unsigned>(limit))
      , to_(to) {}
  void ask(std::string& out, std::uint64_t) override {
    out += frame(1, 1, number16(60) + number16(10) + number32(0) + number16(limit_) + '\0');
    out += frame(1, 1, number16(60) + number16(20) + number16(0) + short_text(queue()) + number16(0) + number32(0));
  }
  std::size_t hear(std::string_view in, std::string& out, const std::function<void(answer)>&) override {
    std::size_t taken = 0;
    const auto before = tag_;
    while (const auto size = frame_size(in.substr(taken))) {
      if (in[taken] == 3) {
        to_.add(in.substr(taken + 7, size - 8));
        ++tag_;
      }
      taken += size;
    }
    if (tag_ > before) out += frame(1, 1, number16(60) + number16(80) + number32(0) + number32(tag_) + '\1');
    to_.acknowledged += tag_ - before;
    return taken;
  }

 private:
  unsigned limit_;
  deliveries& to_;
  std::uint32_t tag_ = 0; ///< deliveries of a channel are numbered from 1 on
};

/// Pulls from the stream's consumer `workers`. As with AMQP, an acknowledgement counts when it is sent.
class nats_worker final : public dialect {
 public:
  nats_worker(const std::string& stream, std::size_t who, std::size_t limit, deliveries& to)
      : inbox_("_INBOX.worker" + std::to_string(who))
      , limit_(limit)
      , to_(to) {
    const auto batch = std::to_string(limit);
    pull_ = "PUB $JS.API.CONSUMER.MSG.NEXT." + stream + ".workers " + inbox_ + " " + std::to_string(batch.size()) +
            "\r\n" + batch + "\r\n";
  }
  void greet(greeting& with) override { nats_dialect::subscribe(with, inbox_); }
  void ask(std::string& out, std::uint64_t) override { out += pull_; }
  std::size_t hear(std::string_view in, std::string& out, const std::function<void(answer)>&) override {
    return nats_dialect::read_messages(in, out, [&](std::string_view head, std::string_view body) {
      const auto reply = head.find("$JS.ACK.");
      if (reply == std::string_view::npos) throw std::runtime_error("NATS: " + std::string{head});
      out.append("PUB ").append(head.substr(reply, head.rfind(' ') - reply)).append(" 0\r\n\r\n");
      to_.add(body);
      ++to_.acknowledged;
      if (++received_ % limit_ == 0) out += pull_;
    });
  }

 private:
  std::string inbox_, pull_;
  std::size_t limit_, received_ = 0;
  deliveries& to_;
};

/// A member of the stream's consumer group. It deletes what it acknowledges, as a queue does.
class redis_worker final : public redis_dialect {
 public:
  redis_worker(std::string stream, std::size_t who, std::size_t limit, deliveries& to)
      : redis_dialect(std::move(stream), 0)
      , who_(std::to_string(who))
      , limit_(std::to_string(limit))
      , to_(to) {}
  void greet(greeting& with) override {
    with.say(command({"XGROUP", "CREATE", stream(), "g", "0", "MKSTREAM"})); // refused for all but the first
    with.hear([](std::string_view in) { return reply_size(in, nullptr); });
  }
  void ask(std::string& out, std::uint64_t number) override {
    number_ = number;
    for (auto words : {std::vector<std::string_view>{"XACK", stream(), "g"}, {"XDEL", stream()}}) {
      if (ids_.empty()) break;
      words.insert(words.end(), ids_.begin(), ids_.end());
      out += command(words);
    }
    out += command({"XREADGROUP", "GROUP", "g", who_, "COUNT", limit_, "BLOCK", "0", "STREAMS", stream(), ">"});
  }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::size_t taken = 0;
    if (!ids_.empty()) {
      const auto first = reply_size(in, nullptr);
      const auto second = first == 0 ? 0 : reply_size(in.substr(first), nullptr);
      if (second == 0) return 0;
      if (in[0] == '-' || in[first] == '-') throw std::runtime_error("Redis: " + std::string{in.substr(0, 200)});
      taken = first + second;
      to_.acknowledged += std::exchange(ids_, {}).size();
    }
    std::vector<std::string_view> texts; // the stream; then id, field and body of each message
    const auto size = reply_size(in.substr(taken), &texts);
    if (size == 0) return taken;
    for (std::size_t i = 1; i < texts.size(); i += 3) ids_.emplace_back(texts[i]);
    to_.add(in.substr(taken, size));
    each({number_, in[taken] != '-', false});
    return taken + size;
  }

 private:
  std::string who_, limit_;
  deliveries& to_;
  std::vector<std::string> ids_;
  std::uint64_t number_ = 0;
};

} // namespace publish
