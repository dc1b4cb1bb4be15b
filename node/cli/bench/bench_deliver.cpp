// Senders and workers at once: what a queue is for. Latency is from the first byte of an insert to the delivery.
#include "node/cli/bench/bench_requests.hpp"

#include <algorithm>

namespace burrow::bench {
namespace {

/// The first half of the connections send, the others wait, take and acknowledge.
class deliverer final : public counted {
 public:
  deliverer(const workload& what, ledger& book)
      : counted(what)
      , book_(book)
      , senders_(std::max<std::size_t>(1, what.connections / 2))
      , sent_(senders_)
      , acks_(what.connections)
      , held_(what.connections) {}

  next_step next(std::size_t i, std::string& out) override { return i < senders_ ? send(i, out) : take(i, out); }

  void answered(std::size_t i, const answer& a) override {
    ++out_.requests;
    if (i < senders_) return stored(i, a);
    if (acks_[i].empty()) return taken(i, a);
    acks_[i].clear();
    const bool good = a.status == 200 && none_failed(a.body);
    for (const auto n : held_[i]) good ? book_.seen(n) : book_.unknown(n);
    if (!good) return failed(a.status);
    out_.messages += held_[i].size();
    last_ = steady::now();
  }

  [[nodiscard]] int idle_ms() const override { return 1; }

 private:
  next_step send(std::size_t i, std::string& out) {
    if (what_.count != 0 && begins_.size() >= what_.count) return next_step::done;
    if (begins_.size() - delivered_ >= what_.undelivered) return next_step::pause;
    const auto now = steady::now();
    const double passed = std::chrono::duration<double>(now - begun_).count();
    if (what_.rate > 0 && static_cast<double>(begins_.size()) >= passed * what_.rate) return next_step::pause;
    const auto n = sent_[i] = book_.draw();
    begins_.push_back(now);
    const std::size_t size = std::max(what_.size, digits);
    append_request(out, what_, "POST", queue_of(what_, n) + "/~messages?ttl=0", "application/octet-stream", size);
    append_body(out, n, size);
    return next_step::send;
  }
  void stored(std::size_t i, const answer& a) {
    if (a.status == 201) return book_.acknowledged(sent_[i]);
    book_.unknown(sent_[i]);
    ++delivered_; // it may never come
    failed(a.status);
  }

  next_step take(std::size_t i, std::string& out) {
    if (!acks_[i].empty()) {
      append_request(out, what_, "POST", queue_of(what_, i) + "/~ack", "application/json", acks_[i].size());
      out += acks_[i];
      return next_step::send;
    }
    if (what_.count != 0 && out_.messages >= what_.count) return next_step::done;
    // A short wait, since the run ends when all have had their answer.
    const auto how = "?hide=600&wait=1&detail=full&on_empty=200&limit=" + std::to_string(what_.batch);
    append_request(out, what_, "POST", queue_of(what_, i) + how, "", 0);
    return next_step::send;
  }
  void taken(std::size_t i, const answer& a) {
    if (a.status != 200) return failed(a.status);
    auto got = claimed_in(a.body);
    if (got.numbers.empty()) return;
    const auto now = steady::now();
    for (const auto n : got.numbers) {
      if (n < begins_.size()) out_.times.add(std::chrono::duration<double, std::micro>(now - begins_[n]).count());
      ++delivered_;
    }
    held_[i] = std::move(got.numbers);
    acks_[i] = std::move(got.ack);
  }

  ledger& book_;
  std::size_t senders_;
  std::vector<std::uint64_t> sent_; ///< by sender
  std::vector<std::string> acks_;
  std::vector<std::vector<std::uint64_t>> held_;
  std::vector<steady::time_point> begins_; ///< by message
  std::uint64_t delivered_ = 0;
};

} // namespace

result<outcome> run_deliver(const workload& what, ledger& book) {
  return run_one<deliverer>(what, book, std::max<std::size_t>(2, what.connections));
}

} // namespace burrow::bench
