// How `burrow bench` writes requests and reads answers, and what all its sources count.
#pragma once

#include "node/cli/commands/bench/bench_body.hpp"
#include "node/cli/commands/bench/bench_sources.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow::bench {

[[nodiscard]] steady::time_point deadline(const workload& what);
[[nodiscard]] std::string queue_of(const workload& what, std::uint64_t n);
void append_request(std::string& out, const workload& what, std::string_view method, std::string_view target,
                    std::string_view type, std::size_t length, std::string_view group = "");
/// Whether a batch's answer says that no entry failed; the member comes first in it.
[[nodiscard]] bool none_failed(std::string_view json);

/// What a take with details was given, and the body of the `~ack` that is done with it.
struct claimed {
  std::vector<std::uint64_t> numbers;
  std::string ack;
};
[[nodiscard]] claimed claimed_in(std::string_view json);

/// What all sources share: counting, the end by count, the bar.
class counted : public source {
 public:
  explicit counted(const workload& what)
      : what_(what)
      , begun_(steady::now()) {}
  void progress() override {
    if (what_.show) what_.show(out_.messages, std::chrono::duration<double>(steady::now() - begun_).count());
  }
  /// A run that ends after a number of messages would otherwise repeat a refused request for an hour.
  [[nodiscard]] bool has_given_up() const override { return out_.messages == 0 && refusals_ >= refusals_max; }
  outcome finish() {
    out_.seconds = std::chrono::duration<double>(last_ - begun_).count();
    return std::move(out_);
  }

 protected:
  void count(const answer& a, std::uint64_t messages) {
    last_ = steady::now();
    ++out_.requests;
    out_.messages += messages;
    if (messages > 0) out_.times.add(a.micros);
  }
  void failed(const answer& response);
  workload what_;
  outcome out_;
  steady::time_point begun_, last_ = begun_;

 private:
  static constexpr std::uint64_t refusals_max = 100;
  std::uint64_t refusals_ = 0; ///< the errors that waiting does not end
};

template <class Source>
result<outcome> run_one(const workload& what, ledger& book, std::size_t connections) {
  Source from(what, book);
  if (auto ran = run_load(what.host, what.port, connections, from, deadline(what)); !ran) return ran.error();
  return from.finish();
}

} // namespace burrow::bench
