// How bench_publish_load sends: to Burrow over HTTP, RabbitMQ over AMQP 0-9-1, NATS JetStream and Redis over their text
// protocols. As small as the run allows, so that the clients cost about the same and little.
#pragma once

#include "actors/text/json_write.hpp"
#include "node/cli/commands/bench/bench_body.hpp"

#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include <charconv>
#include <cstdint>
#include <cstring>
#include <functional>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace publish {

/// A JSON order. Its only `@` is the one that a stamp adds, and it ends with `}` if it has 80 bytes or more.
inline std::string order_body(std::size_t size, std::uint64_t number = 0) {
  std::string body;
  burrow::bench::append_body(body, number, size);
  return body;
}

/// The text as it appears between the quotes of a JSON string.
inline std::string escaped(std::string_view text) {
  std::string literal;
  burrow::json_string(literal, text);
  return literal.substr(1, literal.size() - 2);
}

/// Reads from a socket that blocks, until `enough` says how much of it is an answer (0: read on).
class greeting {
public:
  explicit greeting(int socket) : socket_(socket) {}

  void say(std::string_view what) {
    while (!what.empty()) {
      const auto n = ::send(socket_, what.data(), what.size(), MSG_NOSIGNAL);
      if (n <= 0) throw std::runtime_error("the connection broke in the greeting");
      what.remove_prefix(static_cast<std::size_t>(n));
    }
  }
  std::string hear(const std::function<std::size_t(std::string_view)>& enough) {
    while (true) {
      if (const auto size = enough(in_); size != 0) {
        std::string out = in_.substr(0, size);
        in_.erase(0, size);
        return out;
      }
      char bytes[4096];
      const auto n = ::recv(socket_, bytes, sizeof bytes, 0);
      if (n <= 0) throw std::runtime_error("the connection broke in the greeting: " + in_.substr(0, 200));
      in_.append(bytes, static_cast<std::size_t>(n));
    }
  }

private:
  int socket_;
  std::string in_;
};

/// One connection's protocol. Requests are numbered from 1 on; an answer names the one it is for, or all up to it.
class dialect {
public:
  struct answer {
    std::uint64_t number;
    bool good, all_before;
  };
  virtual ~dialect() = default;
  virtual void greet(greeting& with) = 0;
  virtual void ask(std::string& out, std::uint64_t number) = 0;
  /// Appends the rest of a request whose body is followed by more than two bytes, once that body has been filled in.
  virtual void finish(std::string& /*out*/) {}
  /// Hands on every whole answer in `in`; returns the bytes they took. What must be said at once goes to `out`.
  virtual std::size_t hear(std::string_view in, std::string& out, const std::function<void(answer)>& each) = 0;
};

/// PUT /v1.0/ACCOUNT/QUEUE/NAME, as `burrow bench --mode insert` does; each run has names of its own. Several `queues`
/// have a number behind their name. Answers come in order.
class http_dialect : public dialect {
 public:
  http_dialect(std::string path, std::size_t size, std::size_t who, std::size_t queues = 1)
      : path_(std::move(path))
      , body_(order_body(size))
      , who_(std::to_string(::getpid()) + "-" + std::to_string(who))
      , queues_(queues)
      , chance_(who + 1) {}
  void greet(greeting&) override {}
  void ask(std::string& out, std::uint64_t number) override {
    out += method_and_path(path_ + (queues_ > 1 ? std::to_string(chance_() % queues_) : ""), number) +
           "?ttl=0 HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + std::to_string(body_.size()) + "\r\n\r\n";
    out += body_;
  }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::size_t taken = 0;
    while (true) {
      const auto rest = in.substr(taken);
      const auto end = rest.find("\r\n\r\n");
      if (end == std::string_view::npos) return taken;
      std::size_t length = 0;
      const auto head = rest.substr(0, end);
      for (auto at = head.find("\r\n"); at != std::string_view::npos; at = head.find("\r\n", at + 2))
        if (::strncasecmp(head.data() + at + 2, "content-length:", 15) == 0)
          length = std::strtoull(head.data() + at + 17, nullptr, 10);
      if (rest.size() < end + 4 + length) return taken;
      came(rest.substr(end + 4, length));
      each({++answered_, rest[9] == '2', false});
      taken += end + 4 + length;
    }
  }

 protected:
  virtual void came(std::string_view /*body*/) {}
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const std::string& body() const { return body_; }

 private:
  [[nodiscard]] virtual std::string method_and_path(const std::string& queue, std::uint64_t number) const {
    return "PUT " + queue + "/" + who_ + "-" + std::to_string(number);
  }

  std::string path_, body_, who_;
  std::size_t queues_;
  std::minstd_rand chance_;
  std::uint64_t answered_ = 0;
};

/// Lets the server assign the ids, as the other systems do.
class http_unnamed_dialect final : public http_dialect {
 public:
  using http_dialect::http_dialect;

 private:
  [[nodiscard]] std::string method_and_path(const std::string& queue, std::uint64_t) const override {
    return "POST " + queue + "/~raw";
  }
};

/// Sends `batch` unnamed messages per request. Each call of ask() appends one entry of it. Unless `groups` is 0, the
/// messages go to that many groups in turn.
class http_batch_dialect final : public http_dialect {
 public:
  http_batch_dialect(std::string queue, std::size_t size, std::size_t batch, std::size_t groups)
      : http_dialect(std::move(queue), size, 0)
      , escaped_body_(escaped(body()))
      , batch_(batch)
      , groups_(groups) {}
  void ask(std::string& out, std::uint64_t number) override {
    constexpr std::string_view envelope = R"({"messages":[)";
    constexpr std::uint64_t first_group = 1'000'000'000; // so that all entries have the same length
    std::string entry = "{";
    if (groups_ > 0) entry += R"("group":")" + std::to_string(first_group + number % groups_) + "\",";
    entry += R"("body":")";
    if ((number - 1) % batch_ == 0) {
      const auto length = envelope.size() + batch_ * (entry.size() + escaped_body_.size() + 3) + 1;
      out += "POST " + path() + "/~messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
      out.append("Content-Length: " + std::to_string(length) + "\r\n\r\n").append(envelope);
    }
    out.append(entry).append(escaped_body_);
    is_last_ = number % batch_ == 0;
  }
  void finish(std::string& out) override { out += is_last_ ? "\"}]}" : "\"},"; }
  std::size_t hear(std::string_view in, std::string& out, const std::function<void(answer)>& each) override {
    return http_dialect::hear(in, out, [&](answer response) { each({response.number * batch_, all_stored_, true}); });
  }

 private:
  void came(std::string_view response) override { all_stored_ = response.starts_with("{\"failed\": 0"); }

  std::string escaped_body_;
  std::size_t batch_, groups_;
  bool is_last_ = false, all_stored_ = false;
};

/// Persistent messages to a quorum queue through the default exchange, publisher confirms on.
class amqp_dialect : public dialect {
 public:
  amqp_dialect(std::string queue, std::size_t size)
      : queue_(std::move(queue))
      , body_(order_body(size)) {}

  void greet(greeting& with) override {
    with.say(std::string_view("AMQP\0\0\x09\x01", 8));
    expect(with, 10, 10);
    const std::string login("\0guest\0guest", 12);
    method(with, 0, number16(10) + number16(11) + number32(0) + short_text("PLAIN") + long_text(login) +
                      short_text("en_US"));
    const auto tune = expect(with, 10, 30);
    method(with, 0, number16(10) + number16(31) + tune.substr(4, 6) + number16(0));
    method(with, 0, number16(10) + number16(40) + short_text("/") + std::string(2, '\0'));
    expect(with, 10, 41);
    method(with, 1, number16(20) + number16(10) + std::string(1, '\0'));
    expect(with, 20, 11);
    const auto kind = short_text("x-queue-type") + "S" + long_text("quorum");
    method(with, 1, number16(50) + number16(10) + number16(0) + short_text(queue_) + "\x02" + long_text(kind));
    expect(with, 50, 11);
    method(with, 1, number16(85) + number16(10) + std::string(1, '\0'));
    expect(with, 85, 11);
    // One message is the same bytes every time.
    message_ = frame(1, 1, number16(60) + number16(40) + number16(0) + std::string(1, '\0') + short_text(queue_) +
                             std::string(1, '\0'));
    message_ += frame(2, 1, number16(60) + number16(0) + number32(0) +
                              number32(static_cast<std::uint32_t>(body_.size())) + number16(0x1000) + "\x02");
    message_ += frame(3, 1, body_);
  }
  void ask(std::string& out, std::uint64_t) override { out += message_; }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::size_t taken = 0;
    while (const auto size = frame_size(in.substr(taken))) {
      const auto payload = in.substr(taken + 7, size - 8);
      if (in[taken] == 1) {
        const auto what = std::pair{value(payload.substr(0, 2)), value(payload.substr(2, 2))};
        const bool good = what == std::pair<std::uint64_t, std::uint64_t>{60, 80};
        if (!good && what != std::pair<std::uint64_t, std::uint64_t>{60, 120})
          throw std::runtime_error("AMQP: " + std::string(payload.substr(4, 200)));
        each({value(payload.substr(4, 8)), good, (payload[12] & 1) != 0});
      }
      taken += size;
    }
    return taken;
  }

 protected:
  [[nodiscard]] const std::string& queue() const { return queue_; }
  static std::string number16(unsigned v) { return {static_cast<char>(v >> 8), static_cast<char>(v)}; }
  static std::string number32(std::uint32_t v) { return number16(v >> 16) + number16(v & 0xFFFF); }
  static std::string short_text(const std::string& s) { return std::string(1, static_cast<char>(s.size())) + s; }
  static std::string long_text(const std::string& s) { return number32(static_cast<std::uint32_t>(s.size())) + s; }
  static std::uint64_t value(std::string_view bytes) {
    std::uint64_t out = 0;
    for (const char c : bytes) out = out << 8 | static_cast<unsigned char>(c);
    return out;
  }
  static std::size_t frame_size(std::string_view in) {
    if (in.size() < 7) return 0;
    const auto size = value(in.substr(3, 4)) + 8;
    return in.size() < size ? 0 : size;
  }
  static std::string frame(char type, unsigned channel, const std::string& payload) {
    return std::string(1, type) + number16(channel) + long_text(payload) + "\xCE";
  }

 private:
  static void method(greeting& with, unsigned channel, const std::string& payload) {
    with.say(frame(1, channel, payload));
  }
  static std::string expect(greeting& with, unsigned of, unsigned what) {
    const auto whole = with.hear(frame_size);
    auto payload = whole.substr(7, whole.size() - 8);
    if (whole[0] != 1 || value(payload.substr(0, 2)) != of || value(payload.substr(2, 2)) != what)
      throw std::runtime_error("AMQP greeting: " + payload.substr(4, 200));
    return payload;
  }

  std::string queue_, body_, message_;
};

/// PUB with a reply subject of its own for each message: the stream's acknowledgement comes there.
class nats_dialect final : public dialect {
public:
 nats_dialect(std::string subject, std::size_t size, std::size_t who)
     : subject_(std::move(subject))
     , body_(order_body(size))
     , inbox_("_INBOX.load" + std::to_string(who) + ".") {}

 void greet(greeting& with) override { subscribe(with, inbox_ + "*"); }
 void ask(std::string& out, std::uint64_t number) override {
   out += "PUB " + subject_ + " " + inbox_ + std::to_string(number) + " " + std::to_string(body_.size()) + "\r\n";
   out += body_;
   out += "\r\n";
 }
 std::size_t hear(std::string_view in, std::string& out, const std::function<void(answer)>& each) override {
   return read_messages(in, out, [&](std::string_view head, std::string_view body) {
     std::uint64_t number = 0;
     std::from_chars(head.data() + 4 + inbox_.size(), head.data() + head.size(), number);
     each({number, body.find("\"seq\":") != std::string_view::npos && !body.starts_with("{\"error\""), false});
   });
 }

 static void subscribe(greeting& with, const std::string& subject) {
   with.hear(line_size);
   with.say("CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB " + subject + " 1\r\nPING\r\n");
   while (!with.hear(line_size).starts_with("PONG")) {
   }
 }
 /// Passes the first line and the body of each whole message to `each`, and returns the bytes that it has read.
 static std::size_t read_messages(std::string_view in, std::string& out,
                                  const std::function<void(std::string_view, std::string_view)>& each) {
   std::size_t taken = 0;
   while (true) {
     const auto rest = in.substr(taken);
     const auto line = line_size(rest);
     if (line == 0) return taken;
     if (!rest.starts_with("MSG ")) {
       if (rest.starts_with("PING"))
         out += "PONG\r\n";
       else if (rest.starts_with("-ERR"))
         throw std::runtime_error("NATS: " + std::string(rest.substr(0, line)));
       taken += line;
       continue;
     }
     const auto head = rest.substr(0, line - 2);
     std::size_t size = 0;
     std::from_chars(head.data() + head.rfind(' ') + 1, head.data() + head.size(), size);
     if (rest.size() < line + size + 2) return taken;
     each(head, rest.substr(line, size));
     taken += line + size + 2;
   }
 }

private:
  static std::size_t line_size(std::string_view in) {
    const auto at = in.find("\r\n");
    return at == std::string_view::npos ? 0 : at + 2;
  }
  std::string subject_, body_, inbox_;
};

/// XADD to a stream. Answers come in order.
class redis_dialect : public dialect {
 public:
  redis_dialect(std::string stream, std::size_t size)
      : stream_(std::move(stream))
      , message_(command({"XADD", stream_, "*", "body", order_body(size)})) {}
  void greet(greeting&) override {}
  void ask(std::string& out, std::uint64_t) override { out += message_; }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::size_t taken = 0;
    while (const auto size = reply_size(in.substr(taken), nullptr)) {
      each({++answered_, in[taken] == '$', false});
      taken += size;
    }
    return taken;
  }

 protected:
  [[nodiscard]] const std::string& stream() const { return stream_; }
  static std::string command(const std::vector<std::string_view>& words) {
    std::string out = "*" + std::to_string(words.size()) + "\r\n";
    for (const auto word : words) out.append("$" + std::to_string(word.size()) + "\r\n").append(word).append("\r\n");
    return out;
  }
  /// 0: it is not whole yet. Its strings are added to `texts`, unless that is null.
  static std::size_t reply_size(std::string_view in, std::vector<std::string_view>* texts) {
    std::size_t at = 0;
    for (std::size_t open = 1; open > 0; --open) {
      const auto end = in.find("\r\n", at);
      if (end == std::string_view::npos) return 0;
      std::size_t count = 0;
      std::from_chars(in.data() + at + 1, in.data() + end, count);
      const char kind = in[at];
      at = end + 2;
      if (kind == '*') open += count;
      if (kind != '$') continue;
      if (in.size() < at + count + 2) return 0;
      if (texts != nullptr) texts->push_back(in.substr(at, count));
      at += count + 2;
    }
    return at;
  }

 private:
  std::string stream_, message_;
  std::uint64_t answered_ = 0;
};

} // namespace publish
