#include "node/admin/messages/error_status.hpp"

#include "node/base/text.hpp"

#include <algorithm>
#include <span>

namespace burrow {
namespace {

struct http_failure {
  std::string_view status, phrase; ///< the start of the reason phrase
};
constexpr http_failure http_failures[] = {
    {"400", "bad request"}, {"401", "unauthorized"}, {"402", "payment"},      {"403", "forbidden"},
    {"404", "not found"},   {"405", "method not"},   {"406", "not accept"},   {"408", "request time"},
    {"409", "conflict"},    {"410", "gone"},         {"412", "precondition"}, {"413", "payload too"},
    {"415", "unsupported"}, {"422", "unprocess"},    {"429", "too many"},     {"500", "internal"},
    {"501", "not implem"},  {"502", "bad gateway"},  {"503", "service"},      {"504", "gateway"},
};

/// Any small number after one of these is a status.
constexpr std::string_view status_labels[] = {"status",     "code",   "exit",   "exited",   "exited with",
                                              "exit value", "signal", "errno",  "http",     "http error",
                                              "status of",  "smtp",   "http/2", "http/1.0", "http/1.1"};
/// These also precede counts and ids, so the number must be one of http_failures.
constexpr std::string_view status_hints[] = {"error",    "exception", "response", "responded", "returned", "replied",
                                             "answered", "received",  "got",      "said",      "failed",   "with",
                                             "was",      "upstream",  "->",       "=>"};
constexpr std::string_view status_padding = " :=_-\"'`([";
/// Keeps the cost of a text linear.
constexpr std::size_t status_context_bytes = 120;

/// As in `503ms`, `404.5` or `500,000`.
bool continues_number(std::string_view after) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (after.empty()) return false;
  if (after[0] >= 'a' && after[0] <= 'z') return true;
  return after.size() > 1 && std::string_view(".,:-").find(after[0]) != std::string_view::npos && is_digit(after[1]);
}

bool ends_with_one_of(std::string_view text, std::span<const std::string_view> endings) {
  return std::ranges::any_of(endings, [&](std::string_view ending) { return text.ends_with(ending); });
}

} // namespace

bool is_error_status(std::string_view before, std::string_view digits, std::string_view after) {
  if (digits.size() > 3) return false;
  const auto left = lower_case(before.substr(before.size() - std::min(before.size(), status_context_bytes)));
  const auto right = lower_case(after.substr(0, status_context_bytes));
  if (continues_number(right)) return false;
  const auto label = std::string_view(left).substr(0, left.find_last_not_of(status_padding) + 1);
  if (ends_with_one_of(label, status_labels) && !label.ends_with("decode") && !label.ends_with(" encode")) return true;

  const auto* const failure = std::ranges::find(http_failures, digits, &http_failure::status);
  if (failure == std::end(http_failures)) return false;
  const auto phrase = std::string_view(right).substr(std::min(right.size(), right.find_first_not_of(status_padding)));
  if (phrase.starts_with(failure->phrase) || phrase.starts_with("error") || phrase.starts_with("response")) return true;
  const bool stands_alone = label.empty() || left.ends_with(": ") || left.ends_with('(') || left.ends_with('[');
  const bool follows_url = left.ends_with(' ') && left.find("://") != std::string::npos;
  return stands_alone || follows_url || ends_with_one_of(label, status_hints);
}

} // namespace burrow
