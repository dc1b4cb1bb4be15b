// Publishes numbered messages to one or several servers and waits for each acknowledgement: a closed loop on one
// thread, the same for all systems, so that what is compared is the servers. Says what it cost itself.
//
// usage: bench_publish_load KIND TARGET PORT[,PORT...] CONNECTIONS WINDOW SECONDS SIZE [NAME=NUMBER...]
//   KIND and TARGET: http or http-batch and /v1.0/ACCOUNT/QUEUE; amqp, sqs or sqs-batch and a queue; nats and a
//   subject; redis and a stream; postgres and a table. http-take and sqs-take take ten and acknowledge them in turn,
//   from a queue that has enough. sns publishes to the ARN of a topic.
//   CONNECTIONS are spread over the ports of 127.0.0.1, WINDOW requests in flight on each (take: 1).
//   messages=N     ends after so many
//   batch=N        messages per request (http) or COPY (postgres); WINDOW and messages must be multiples of it
//   unnamed=1      the server assigns the ids, as it always does for batches (http)
//   groups=N       the messages of batches go to so many groups in turn (http)
//   step=N         reports in "steps" the seconds that had passed after every N messages
//   rate=N         sends so many a second, evenly
//   queues=N       spreads them over so many queues (http)
//   workers=N      more connections, which take them (not sqs or sns); times are then from sending to delivery
//   limit=N        messages per round of a worker; 10 by default
//   separate=1     an http worker claims and acknowledges in separate requests
//   random=1       each body has other values, and SIZE is at least 80 (not sqs or sns)
//   undelivered=N  senders pause while workers are behind by so many
//   partial=1      workers stop after SECONDS, even if messages remain
//   handshake=1    prints an empty line once connected, and reads a line before it starts and before it disconnects
//   Prints a JSON object; exit 1 on any error.
#include "test/bench/postgres_dialects.hpp"
#include "test/bench/worker_dialects.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace publish {
namespace {

using steady = std::chrono::steady_clock;

struct connection {
  int socket = -1;
  std::unique_ptr<dialect> speaks;
  std::string out, in;
  std::map<std::uint64_t, steady::time_point> flying;
  std::uint64_t last = 0;
  bool wants_write = false;
};

constexpr std::size_t no_bound = ~std::size_t{0};

struct options {
  std::string kind, target;
  std::vector<int> ports;
  std::size_t connections = 64, window = 1, size = 1024;
  std::size_t messages = no_bound, undelivered = no_bound, rate = 0, queues = 1, workers = 0;
  std::size_t limit = 10, separate = 0, random = 0, partial = 0, handshake = 0, batch = 1, step = no_bound;
  std::size_t unnamed = 0, groups = 0;
  double seconds = 5;
};

std::unique_ptr<dialect> make_dialect(const options& o, std::size_t who) {
  if (o.kind == "http" && o.batch > 1) return std::make_unique<http_batch_dialect>(o.target, o.size, o.batch, o.groups);
  if (o.kind == "postgres" && o.batch > 1) return std::make_unique<postgres_copier>(o.target, o.size, o.batch);
  if (o.kind == "http" && o.unnamed != 0)
    return std::make_unique<http_unnamed_dialect>(o.target, o.size, who, o.queues);
  if (o.kind == "http") return std::make_unique<http_dialect>(o.target, o.size, who, o.queues);
  if (o.kind == "redis") return std::make_unique<redis_dialect>(o.target, o.size);
  if (o.kind == "amqp") return std::make_unique<amqp_dialect>(o.target, o.size);
  if (o.kind == "nats") return std::make_unique<nats_dialect>(o.target, o.size, who);
  if (o.kind == "postgres") return std::make_unique<postgres_sender>(o.target, o.size);
  if (o.kind == "sqs") return std::make_unique<sqs_sender>(o.target, o.size, who);
  if (o.kind == "sns") return std::make_unique<sns_publisher>(o.target, o.size, who);
  if (o.kind == "http-take" || o.kind == "sqs-take")
    return std::make_unique<taker>(o.target, who, o.kind.starts_with("sqs"));
  if (o.kind == "http-batch" || o.kind == "sqs-batch")
    return std::make_unique<batch_sender>(o.target, o.size, who, o.kind.starts_with("sqs"));
  throw std::runtime_error("there is no kind " + o.kind);
}

std::unique_ptr<dialect> make_worker(const options& o, std::size_t who, deliveries& to) {
  if (o.kind == "http") return std::make_unique<http_worker>(o.target, o.limit, o.separate != 0, to);
  if (o.kind == "amqp") return std::make_unique<amqp_worker>(o.target, o.limit, to);
  if (o.kind == "redis") return std::make_unique<redis_worker>(o.target, who, o.limit, to);
  if (o.kind == "nats") return std::make_unique<nats_worker>(o.target, who, o.limit, to);
  if (o.kind == "postgres") return std::make_unique<postgres_worker>(o.target, o.limit, to);
  throw std::runtime_error("there are no workers of kind " + o.kind);
}

/// Into the body that the last request ends with.
void stamp(std::string& requests, steady::time_point now) {
  char* const end = requests.data() + requests.size();
  char* const at = end - deliveries::stamp_bytes;
  *at = '@';
  std::to_chars(at + 1, end, std::chrono::nanoseconds{now.time_since_epoch()}.count());
}

/// Bodies that repeat so rarely that no compression window sees one twice.
class random_bodies {
 public:
  static constexpr std::size_t size_min = 80;

  random_bodies(std::size_t size, bool are_escaped) {
    for (std::size_t number = 0; number <= (std::size_t{8} << 20) / size; ++number)
      bodies_.push_back(are_escaped ? escaped(order_body(size, number)) : order_body(size, number));
  }
  /// Replaces the body that the last request ends with. A protocol may send two bytes after it.
  void fill(std::string& requests) {
    const std::string& body = bodies_[next_++ % bodies_.size()];
    body.copy(requests.data() + requests.rfind('}') + 1 - body.size(), body.size());
  }

 private:
  std::vector<std::string> bodies_;
  std::size_t next_ = 0;
};

int connect_to(int port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    throw std::runtime_error("cannot connect to port " + std::to_string(port));
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return socket;
}

class load {
 public:
  explicit load(const options& o)
      : o_(o)
      , all_(o.connections + o.workers)
      , poll_(::epoll_create1(EPOLL_CLOEXEC)) {
    if (o.random != 0) random_.emplace(o.size, o.kind == "http" && o.batch > 1);
    for (std::size_t i = 0; i < all_.size(); ++i) {
      auto& c = all_[i];
      c.socket = connect_to(o.ports[i % o.ports.size()]);
      c.speaks = is_worker(i) ? make_worker(o, i, got_) : make_dialect(o, i);
      greeting with(c.socket);
      c.speaks->greet(with);
      watch(i, EPOLL_CTL_ADD, EPOLLIN);
    }
  }

  void run() {
    begun_ = steady::now();
    until_ = begun_ + std::chrono::duration_cast<steady::duration>(std::chrono::duration<double>(o_.seconds));
    const auto give_up = until_ + std::chrono::seconds(30);
    if (o_.connections == 0) sent_ = o_.messages; // by an earlier run
    for (std::size_t i = 0; i < all_.size(); ++i) fill(i);
    std::array<epoll_event, 256> events;
    while (flying_ > 0 || has_more(steady::now()) || (o_.workers > 0 && got_.acknowledged < sent_)) {
      const auto wait = longest_wait();
      const int n = ::epoll_pwait2(poll_, events.data(), static_cast<int>(events.size()), &wait, nullptr);
      for (int e = 0; e < n; ++e) {
        const auto i = static_cast<std::size_t>(events[static_cast<std::size_t>(e)].data.u64);
        if ((events[static_cast<std::size_t>(e)].events & ~static_cast<unsigned>(EPOLLOUT)) != 0) receive(i);
        fill(i);
      }
      while (!paused_.empty() && may_send(steady::now())) fill(paused_.extract(paused_.begin()).value());
      if (o_.partial != 0 && steady::now() > until_) break;
      if (steady::now() > give_up) throw std::runtime_error("some messages were never answered, or never came");
    }
    if (got_.acknowledged > sent_) throw std::runtime_error("more messages came than were sent");
  }

  void print() {
    std::sort(micros_.begin(), micros_.end());
    rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    const auto micros = [](const timeval& t) {
      return static_cast<double>(t.tv_sec) * 1e6 + static_cast<double>(t.tv_usec);
    };
    const double took = std::chrono::duration<double>(ended_ - begun_).count();
    const auto count = static_cast<double>(micros_.size());
    std::printf("{\"messages\": %zu, \"errors\": %zu, \"seconds\": %.3f, \"rate\": %.1f, \"client_cpu_us\": %.2f, "
                "\"p50\": %.0f, \"p99\": %.0f, \"p999\": %.0f, \"max\": %.0f, \"steps\": [%s]}\n",
                micros_.size(), errors_, took, count / took, (micros(used.ru_utime) + micros(used.ru_stime)) / count,
                at(0.5), at(0.99), at(0.999), at(1), steps_.c_str());
  }
  [[nodiscard]] bool sound() const { return errors_ == 0 && !micros_.empty(); }

private:
 [[nodiscard]] bool is_worker(std::size_t i) const { return i >= o_.connections; }
 [[nodiscard]] bool has_more(steady::time_point now) const { return now < until_ && sent_ < o_.messages; }
 [[nodiscard]] steady::time_point next_due() const {
   return begun_ + std::chrono::nanoseconds{o_.rate == 0 ? 0 : sent_ * 1'000'000'000 / o_.rate};
 }
 [[nodiscard]] bool may_send(steady::time_point now) const {
   return has_more(now) && now >= next_due() && sent_ - micros_.size() < o_.undelivered;
 }
 [[nodiscard]] timespec longest_wait() const {
   constexpr long most_ns = 100'000'000;
   if (o_.rate == 0 || paused_.empty() || !has_more(steady::now())) return {0, most_ns};
   return {0, std::clamp<long>(std::chrono::nanoseconds{next_due() - steady::now()}.count(), 0, most_ns)};
 }

  void watch(std::size_t i, int how, unsigned events) {
    epoll_event event{};
    event.events = events;
    event.data.u64 = i;
    ::epoll_ctl(poll_, how, all_[i].socket, &event);
  }

  /// As many requests as the window has room for, and what is left to write.
  void fill(std::size_t i) {
    auto& c = all_[i];
    const auto now = steady::now();
    while (c.flying.size() < (is_worker(i) ? 1 : o_.window)) {
      if (!is_worker(i) && !may_send(now)) {
        paused_.insert(i);
        break;
      }
      c.speaks->ask(c.out, ++c.last);
      c.flying.emplace(c.last, now);
      if (is_worker(i)) break;
      if (random_) random_->fill(c.out);
      if (o_.workers > 0 || o_.messages != no_bound) stamp(c.out, now);
      c.speaks->finish(c.out);
      ++flying_;
      ++sent_;
    }
    std::size_t sent = 0;
    while (sent < c.out.size()) {
      const auto n = ::send(c.socket, c.out.data() + sent, c.out.size() - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
      if (n < 0 && errno == EAGAIN) break;
      if (n <= 0) throw std::runtime_error("a connection broke");
      sent += static_cast<std::size_t>(n);
    }
    c.out.erase(0, sent);
    if (c.wants_write == c.out.empty()) {
      c.wants_write = !c.out.empty();
      watch(i, EPOLL_CTL_MOD, c.wants_write ? EPOLLIN | EPOLLOUT : EPOLLIN);
    }
  }

  void receive(std::size_t i) {
    auto& c = all_[i];
    const auto n = ::recv(c.socket, buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (n < 0 && errno == EAGAIN) return;
    if (n <= 0) throw std::runtime_error("a connection broke");
    c.in.append(buffer_.data(), static_cast<std::size_t>(n));
    last_ = steady::now();
    const auto taken = c.speaks->hear(c.in, c.out, [&](dialect::answer a) {
      const auto end = c.flying.upper_bound(a.number);
      for (auto f = a.all_before ? c.flying.begin() : c.flying.find(a.number); f != end && f != c.flying.end();) {
        if (!a.good) ++errors_;
        if (a.good && o_.workers == 0) note_time(f->second);
        if (!is_worker(i)) --flying_;
        f = c.flying.erase(f);
      }
    });
    c.in.erase(0, taken);
    for (const auto ns : got_.sent_ns) note_time(steady::time_point{std::chrono::nanoseconds{ns}});
    got_.sent_ns.clear();
  }
  void note_time(steady::time_point since) {
    ended_ = last_;
    micros_.push_back(std::chrono::duration<float, std::micro>(last_ - since).count());
    if (micros_.size() % o_.step == 0)
      steps_ += (steps_.empty() ? "" : ", ") + std::to_string(std::chrono::duration<double>(last_ - begun_).count());
  }

  [[nodiscard]] double at(double share) const {
    if (micros_.empty()) return 0;
    const auto i = static_cast<std::size_t>(share * static_cast<double>(micros_.size()));
    return static_cast<double>(micros_[std::min(i, micros_.size() - 1)]);
  }

  options o_;
  std::vector<connection> all_;
  int poll_;
  std::size_t flying_ = 0, sent_ = 0, errors_ = 0;
  std::set<std::size_t> paused_; ///< senders with room in their window
  deliveries got_;
  std::vector<float> micros_;
  std::string steps_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{256} << 10);
  steady::time_point begun_, until_, last_;
  steady::time_point ended_; ///< of the last message that counts
  std::optional<random_bodies> random_;
};

options read_options(char** argv) {
  options o;
  o.kind = argv[1];
  o.target = argv[2];
  for (const char* p = argv[3]; *p != '\0';) {
    char* end = nullptr;
    o.ports.push_back(static_cast<int>(std::strtol(p, &end, 10)));
    p = *end == ',' ? end + 1 : end;
    if (*end != ',' && *end != '\0') throw std::runtime_error("ports are numbers, separated by commas");
  }
  o.connections = std::strtoull(argv[4], nullptr, 10);
  o.window = std::strtoull(argv[5], nullptr, 10);
  o.seconds = std::strtod(argv[6], nullptr);
  o.size = std::strtoull(argv[7], nullptr, 10);
  const std::map<std::string_view, std::size_t*> named{{"messages", &o.messages}, {"undelivered", &o.undelivered},
                                                       {"rate", &o.rate},         {"queues", &o.queues},
                                                       {"limit", &o.limit},       {"separate", &o.separate},
                                                       {"random", &o.random},     {"workers", &o.workers},
                                                       {"partial", &o.partial},   {"handshake", &o.handshake},
                                                       {"batch", &o.batch},       {"step", &o.step},
                                                       {"unnamed", &o.unnamed},   {"groups", &o.groups}};
  for (char** word = argv + 8; *word != nullptr; ++word) {
    const char* const value = std::strchr(*word, '=');
    const auto found = value == nullptr ? named.end() : named.find({*word, value});
    if (found == named.end()) throw std::runtime_error(std::string("there is no option ") + *word);
    *found->second = std::strtoull(value + 1, nullptr, 10);
  }
  if (o.size < deliveries::stamp_bytes) throw std::runtime_error("a message has 24 bytes at least");
  if (o.random != 0 && o.size < random_bodies::size_min) throw std::runtime_error("SIZE is too small for random=1");
  if (o.ports.empty() || o.connections + o.workers == 0 || o.window == 0 || !(o.seconds > 0))
    throw std::runtime_error("a number is missing");
  if (o.step == 0 || o.batch == 0 || o.window % o.batch != 0 || (o.messages != no_bound && o.messages % o.batch != 0))
    throw std::runtime_error("step and batch must be positive, and batch must divide WINDOW and messages");
  return o;
}

/// Lets the caller read the servers' CPU time without the cost of opening and closing connections.
void wait_for_caller() {
  std::fflush(stdout);
  std::getchar();
}

} // namespace
} // namespace publish

int main(int argc, char** argv) {
  if (argc < 8) {
    std::fputs("usage: bench_publish_load KIND TARGET PORT[,PORT...] CONNECTIONS WINDOW SECONDS SIZE [NAME=N...]\n",
               stderr);
    return 2;
  }
  try {
    const auto options = publish::read_options(argv);
    publish::load run(options);
    if (options.handshake != 0) {
      std::puts("");
      publish::wait_for_caller();
    }
    run.run();
    run.print();
    if (options.handshake != 0) publish::wait_for_caller();
    return run.sound() ? 0 : 1;
  } catch (const std::exception& e) {
    std::fprintf(stderr, "bench_publish_load: %s\n", e.what());
    return 1;
  }
}
