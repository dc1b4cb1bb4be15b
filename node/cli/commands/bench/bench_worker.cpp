#include "node/cli/commands/bench/bench_worker.hpp"

#include <fmt/format.h>

#include <utility>

namespace burrow::bench {

void worker::ask(std::string& out, const workload& what, const std::string& queue, std::string_view claim,
                 bool wants_more) {
  if (held().empty()) return append_request(out, what, "POST", fmt::format("{}?{}", queue, claim), "", 0);
  const auto target = wants_more ? fmt::format("{}/~ack?take=true&{}", queue, claim) : queue + "/~ack";
  append_request(out, what, "POST", target, "application/json", held_.ack.size());
  out += held_.ack;
}

worker::round worker::answered(const answer& response, ledger& book) {
  round out;
  const auto finished = std::exchange(held_, {}).numbers;
  const bool good = response.status == 200 && (finished.empty() || none_failed(response.body));
  for (const auto number : finished) good ? book.seen(number) : book.unknown(number);
  if (good) out.acknowledged = finished.size();
  const auto list = finished.empty() ? 0 : response.body.find("\"messages\":");
  const bool has_claim = response.status == 200 && list != std::string_view::npos;
  if (has_claim) {
    held_ = claimed_in(response.body.substr(list));
    out.claimed = held().size();
  }
  const bool claim_failed =
      has_claim && held().empty() && response.body.find("\"take_error\":", list) != std::string_view::npos;
  if (claim_failed) out.claimed.reset();
  out.has_failed = !good || claim_failed;
  return out;
}

} // namespace burrow::bench
