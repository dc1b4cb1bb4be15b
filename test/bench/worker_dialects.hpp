// How a worker of bench_publish_load speaks to Burrow, RabbitMQ and Redis: it waits for up to ten messages,
// acknowledges them together, and waits again.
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
  http_worker(std::string queue, deliveries& to)
      : http_dialect(std::move(queue), 0, 0)
      , to_(to) {}
  void ask(std::string& out, std::uint64_t) override {
    if (held_ == 0) return ask_native(out, path() + "?limit=10&hide=60&detail=full&wait=20", "");
    ask_native(out, path() + "/~ack", ack_);
  }

 private:
  void came(std::string_view body) override {
    if (held_ > 0) {
      if (body.find("\"failed\": 0") == std::string_view::npos) throw std::runtime_error(std::string{body});
      to_.acknowledged += std::exchange(held_, 0);
      return;
    }
    const auto ids = values_of("{\"id\": \"", body), receipts = values_of("\"receipt\": \"", body);
    held_ = ids.size();
    ack_ = R"({"messages": [)";
    for (std::size_t i = 0; i < held_; ++i)
      ack_.append(i > 0 ? ", " : "").append(R"({"id": ")" + ids[i] + R"(", "receipt": ")" + receipts.at(i) + "\"}");
    ack_ += "]}";
    to_.add(body);
  }

  deliveries& to_;
  std::string ack_;
  std::size_t held_ = 0;
};

/// A consumer with a prefetch of ten. AMQP does not answer an acknowledgement: it counts when it is sent.
class amqp_worker final : public amqp_dialect {
 public:
  amqp_worker(std::string queue, deliveries& to)
      : amqp_dialect(std::move(queue), 0)
      , to_(to) {}
  void ask(std::string& out, std::uint64_t) override {
    out += frame(1, 1, number16(60) + number16(10) + number32(0) + number16(10) + '\0');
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
  deliveries& to_;
  std::uint32_t tag_ = 0; ///< deliveries of a channel are numbered from 1 on
};

/// A member of the stream's consumer group. It deletes what it acknowledges, as a queue does.
class redis_worker final : public redis_dialect {
 public:
  redis_worker(std::string stream, std::size_t who, deliveries& to)
      : redis_dialect(std::move(stream), 0)
      , who_(std::to_string(who))
      , to_(to) {}
  void greet(greeting& with) override {
    with.say(command({"XGROUP", "CREATE", stream(), "g", "0", "MKSTREAM"})); // refused for all but the first
    with.hear([](std::string_view in) { return reply_size(in, nullptr); });
  }
  void ask(std::string& out, std::uint64_t number) override {
    number_ = number;
    if (ids_.empty()) {
      out += command({"XREADGROUP", "GROUP", "g", who_, "COUNT", "10", "BLOCK", "0", "STREAMS", stream(), ">"});
      return;
    }
    for (auto words : {std::vector<std::string_view>{"XACK", stream(), "g"}, {"XDEL", stream()}}) {
      words.insert(words.end(), ids_.begin(), ids_.end());
      out += command(words);
    }
  }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::vector<std::string_view> texts; // the stream; then id, field and body of each message
    auto size = reply_size(in, &texts);
    if (size == 0) return 0;
    if (ids_.empty()) {
      for (std::size_t i = 1; i < texts.size(); i += 3) ids_.emplace_back(texts[i]);
      to_.add(in.substr(0, size));
    } else {
      const auto second = reply_size(in.substr(size), nullptr);
      if (second == 0) return 0;
      size += second;
      to_.acknowledged += std::exchange(ids_, {}).size();
    }
    each({number_, in[0] != '-', false});
    return size;
  }

 private:
  std::string who_;
  deliveries& to_;
  std::vector<std::string> ids_;
  std::uint64_t number_ = 0;
};

} // namespace publish
