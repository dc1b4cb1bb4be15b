// How bench_publish_load uses a PostgreSQL table as a queue: prepared statements with binary values, in the extended
// query protocol. Statements share a transaction until the next Sync message, which commits it.
#pragma once

#include "test/bench/worker_dialects.hpp"

#include <netinet/in.h>

#include <algorithm>

namespace publish {

class postgres_dialect : public dialect {
 protected:
  static std::string int16(std::uint8_t value) { return {'\0', static_cast<char>(value)}; }
  static std::string int32(std::size_t value) {
    const auto bytes = htonl(static_cast<std::uint32_t>(value));
    return {reinterpret_cast<const char*>(&bytes), sizeof bytes};
  }
  static std::string message(char type, const std::string& payload = {}) {
    return type + int32(payload.size() + 4) + payload;
  }
  static std::string prepare(const std::string& name, const std::string& sql) {
    return message('P', name + '\0' + sql + '\0' + int16(0));
  }
  static std::string execute() { return message('E', '\0' + int32(0)); }
  static std::string sync() { return message('S'); }

  /// The size of the first message, or 0 if it is incomplete. Throws if the message reports an error.
  static std::size_t message_size(std::string_view in) {
    std::uint32_t length = 0;
    if (in.size() <= sizeof length) return 0;
    std::memcpy(&length, in.data() + 1, sizeof length);
    const std::size_t size = std::size_t{ntohl(length)} + 1;
    if (in.size() < size) return 0;
    if (in[0] != 'E') return size;
    std::string fields{in.substr(5, size - 5)};
    std::ranges::replace(fields, '\0', ' ');
    throw std::runtime_error("PostgreSQL: " + fields);
  }

  static void log_in(greeting& with, const std::string& statements) {
    constexpr std::size_t protocol_version = 3 << 16;
    const auto startup = int32(protocol_version) + "user" + '\0' + "postgres" + '\0' + '\0';
    for (const auto& request : {int32(startup.size() + 4) + startup, statements + sync()}) {
      with.say(request);
      while (with.hear(message_size)[0] != 'Z') {
      }
    }
  }
};

/// Inserts each message in a transaction of its own.
class postgres_sender final : public postgres_dialect {
 public:
  postgres_sender(std::string table, std::size_t size)
      : table_(std::move(table))
      , bind_(message('B', '\0' + std::string{"insert"} + '\0' + int16(1) + int16(1) + int16(1) + int32(size) +
                               order_body(size) + int16(0))) {}
  void greet(greeting& with) override {
    log_in(with, prepare("insert", "INSERT INTO " + table_ + " (body) VALUES ($1)"));
  }
  void ask(std::string& out, std::uint64_t) override { out += bind_; }
  void finish(std::string& out) override { out += commit_; }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::size_t taken = 0;
    while (const auto size = message_size(in.substr(taken))) {
      if (in[taken] == 'Z') each({++committed_, true, false});
      taken += size;
    }
    return taken;
  }

 private:
  std::string table_, bind_, commit_ = execute() + sync();
  std::uint64_t committed_ = 0;
};

/// Inserts `batch` messages per transaction with a binary COPY. Each call of ask() appends one row.
class postgres_copier final : public postgres_dialect {
 public:
  postgres_copier(const std::string& table, std::size_t size, std::size_t batch)
      : begin_(message('Q', "COPY " + table + " (body) FROM STDIN (FORMAT binary)" + '\0') +
               message('d', std::string{"PGCOPY\n\xFF\r\n"} + '\0' + int32(0) + int32(0)))
      , row_(message('d', int16(1) + int32(size) + order_body(size)))
      , batch_(batch) {}
  void greet(greeting& with) override { log_in(with, ""); }
  void ask(std::string& out, std::uint64_t number) override {
    if ((number - 1) % batch_ == 0) out += begin_;
    out += row_;
    is_last_ = number % batch_ == 0;
  }
  void finish(std::string& out) override {
    if (is_last_) out += message('d', "\xFF\xFF") + message('c');
  }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    std::size_t taken = 0;
    while (const auto size = message_size(in.substr(taken))) {
      if (in[taken] == 'Z') each({++committed_ * batch_, true, true});
      taken += size;
    }
    return taken;
  }

 private:
  std::string begin_, row_;
  std::size_t batch_;
  bool is_last_ = false;
  std::uint64_t committed_ = 0;
};

/// Deletes the oldest rows that no other worker has locked, and acknowledges them by committing. This is cheaper than
/// a lease, which would write each row again. A table has no long poll, so a worker that finds nothing pauses.
class postgres_worker final : public postgres_dialect {
 public:
  postgres_worker(const std::string& table, std::size_t limit, deliveries& to)
      : take_("DELETE FROM " + table + " WHERE id = ANY (ARRAY(SELECT id FROM " + table + " ORDER BY id LIMIT " +
              std::to_string(limit) + " FOR UPDATE SKIP LOCKED)) RETURNING body")
      , to_(to) {}
  void greet(greeting& with) override {
    log_in(with, prepare("take", take_) + prepare("pause", "SELECT pg_sleep(0.01)"));
  }
  void ask(std::string& out, std::uint64_t number) override {
    number_ = number;
    if (number > 1) out += held_ > 0 ? sync() : sync() + run("pause") + sync();
    out += run("take") + message('H'); // Flush returns the rows and leaves the transaction open
  }
  std::size_t hear(std::string_view in, std::string&, const std::function<void(answer)>& each) override {
    constexpr std::size_t row_header = 11;
    std::size_t taken = 0;
    while (const auto size = message_size(in.substr(taken))) {
      const auto reply = in.substr(taken, size);
      if (reply[0] == 'Z') to_.acknowledged += std::exchange(held_, 0);
      if (reply[0] == 'D' && size > row_header) { // the row of a pause is empty
        to_.add(reply.substr(row_header));
        ++held_;
      }
      if (reply[0] == 'C' && reply.substr(5).starts_with("DELETE")) each({number_, true, false});
      taken += size;
    }
    return taken;
  }

 private:
  static std::string run(const std::string& name) {
    return message('B', '\0' + name + '\0' + int16(0) + int16(0) + int16(1) + int16(1)) + execute();
  }

  std::string take_;
  deliveries& to_;
  std::size_t held_ = 0;
  std::uint64_t number_ = 0;
};

} // namespace publish
