#include "node/cli/commands/bench/bench_requests.hpp"

#include "actors/text/json_write.hpp"

#include <fmt/format.h>

#include <iterator>

namespace burrow::bench {
namespace {

/// The string value of the member `"key":` after `at`, which moves past it. It ends at any quote.
std::string_view string_after(std::string_view json, std::string_view key, std::size_t& at) {
  const auto found = json.find(key, at);
  if (found == std::string_view::npos) return {};
  const auto from = json.find('"', found + key.size()) + 1;
  if (from == 0) return {};
  const auto end = json.find('"', from);
  if (end == std::string_view::npos) return {};
  at = end;
  return json.substr(from, end - from);
}

} // namespace

steady::time_point deadline(const workload& what) {
  return steady::now() + std::chrono::duration_cast<steady::duration>(std::chrono::duration<double>(what.seconds));
}

std::string queue_of(const workload& what, std::uint64_t n) {
  if (what.queues <= 1) return fmt::format("/v1.0/{}/{}", what.account, what.queue);
  return fmt::format("/v1.0/{}/{}{:06}", what.account, what.queue, n % what.queues);
}

void append_request(std::string& out, const workload& what, std::string_view method, std::string_view target,
                    std::string_view type, std::size_t length, std::string_view group) {
  fmt::format_to(std::back_inserter(out), "{} {}{} HTTP/1.1\r\nHost: {}:{}\r\n{}{}{}{}{}Content-Length: {}\r\n\r\n",
                 method, what.prefix, target, what.host, what.port, what.fields, group,
                 type.empty() ? "" : "Content-Type: ", type, type.empty() ? "" : "\r\n", length);
}

bool none_failed(std::string_view json) {
  constexpr std::string_view key = "\"failed\":";
  const auto at = json.find(key);
  if (at == std::string_view::npos) return false;
  const auto value = json.substr(at + key.size(), 3);
  return value.starts_with("0,") || value.starts_with(" 0,") || value.starts_with("0}") || value.starts_with(" 0}");
}

claimed claimed_in(std::string_view json) {
  claimed out;
  json_writer ack(json_style::compact);
  ack.begin_object().begin_array("messages");
  for (std::size_t at = 0;;) {
    const auto id = string_after(json, "\"id\":", at);
    if (id.empty()) break;
    // Of the body alone: an ETag may be as many digits.
    const auto body = string_after(json, "\"body\":", at);
    const auto number = body.empty() ? std::nullopt : number_of_body(json.substr(at - body.size()));
    const auto receipt = string_after(json, "\"receipt\":", at);
    ack.begin_object().member("id", id).member("receipt", receipt).end_object();
    out.numbers.push_back(number.value_or(~std::uint64_t{0}));
  }
  out.ack = ack.end_array().end_object().take();
  return out;
}

void counted::failed(const answer& response) {
  if (response.status / 100 == 4 && response.status != 408 && response.status != 429) ++refusals_;
  if (++out_.errors == 1) out_.first_error = response.status == 0 ? -1 : response.status;
  if (out_.refusal_status != 0) return;
  out_.refusal_status = response.status;
  out_.refusal_body = response.body;
}

} // namespace burrow::bench
