#include "actors/gateway/aws/sqs/request.hpp"

#include "actors/gateway/api/names.hpp"

#include <algorithm>
#include <set>

namespace burrow::sqs {
namespace {

constexpr std::size_t batch_max = 10;

bool is_entry_id(std::string_view id) { return is_plain_name(id); } // the same characters, as many of them

/// Removes the last part of `text` and the separator before it, and returns that part.
std::string_view pop_last_part(std::string_view& text, char separator) {
  const auto at = text.rfind(separator);
  const auto part = text.substr(at + 1);
  text = text.substr(0, at == text.npos ? 0 : at);
  return part;
}

std::string_view pop_path_segment(std::string_view& path) {
  path = path.substr(0, path.find_last_not_of('/') + 1);
  return pop_last_part(path, '/');
}

} // namespace

bool is_account_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == text.npos;
}

bool naming::is_own(std::string_view owner) const {
  if (owner == account || owner == tenant) return true;
  if (has_alias != nullptr && is_account_number(owner) && (*has_alias)(tenant, std::stoull(std::string{owner})))
    return true;
  // ElasticMQ writes `queue` in place of the account. Any other word may be meant as the name of a native account.
  return is_anonymous && (owner == "queue" || is_account_number(owner));
}

std::optional<std::string> naming::queue_in(std::string_view arn) const {
  const auto name = pop_last_part(arn, ':');
  const auto owner = pop_last_part(arn, ':');
  pop_last_part(arn, ':'); // the region
  const auto service = pop_last_part(arn, ':');
  pop_last_part(arn, ':'); // the partition
  if (arn != "arn" || service != "sqs" || !is_own(owner) || !is_queue_name(name)) return std::nullopt;
  return std::string{name};
}

std::optional<std::string> naming::queue_at(std::string_view url) const {
  if (url.starts_with("arn:")) return queue_in(url);
  if (const auto scheme = url.find("://"); scheme != url.npos)
    url.remove_prefix(std::min(url.find('/', scheme + 3), url.size()));
  const bool ends_in_slash = url.ends_with('/');
  const auto name = pop_path_segment(url);
  const auto owner = pop_path_segment(url);
  // `/ACCOUNT/` lacks its queue name.
  const bool is_ours = owner.empty() ? !(ends_in_slash && is_own(name)) : is_own(owner);
  if (!is_ours || !is_queue_name(name)) return std::nullopt;
  return std::string{name};
}

std::string request::url_of(std::string_view queue) const {
  return by.base_url + "/" + by.names.account + "/" + std::string{queue};
}

http_response request::text_result(std::string_view field, std::string_view value) const {
  reply out{in};
  out.text(field, value);
  return out.done(http.request_id);
}

bool is_form(const http_request& http) {
  return begins_ignoring_case(http.field("content-type"), "application/x-www-form-urlencoded");
}

/// The type decides: an old client sends a form together with X-Amz-Target.
bool uses_json(const http_request& http) {
  return begins_ignoring_case(http.field("content-type"), "application/x-amz-json-1.0") ||
         (!http.field("x-amz-target").empty() && !is_form(http));
}

http_response refusal_response(const refusal& why, const http_request& http) {
  return refused(why, !uses_json(http), http.request_id);
}

refusal queue_missing() { return {fault::queue_missing, "The specified queue does not exist."}; }

refusal parameter_missing(std::string_view parameter) {
  return {fault::missing_parameter, "The request must contain the parameter " + std::string{parameter} + "."};
}

std::optional<refusal> find_queue(request& r) {
  const std::string& url = r.in.queue_url.empty() ? r.by.path_queue : r.in.queue_url;
  if (url.empty()) return parameter_missing("QueueUrl");
  auto name = r.by.names.queue_at(url);
  if (!name) return queue_missing(); // also for another account's queue, whether or not it exists
  r.name = std::move(*name);
  return std::nullopt;
}

std::optional<refusal> check_batch(const input& given) {
  if (!facts_of(given.what).is_batch) return std::nullopt;
  const auto& all = given.entries;
  if (all.empty()) return refusal{fault::empty_batch, "There should be at least one entry in the request."};
  if (all.size() > batch_max)
    return refusal{fault::too_many_entries,
                   "Maximum number of entries per request are 10. You have sent " + std::to_string(all.size()) + "."};
  for (const auto& one : all)
    if (!is_entry_id(one.id))
      return refusal{fault::invalid_id, "A batch entry id can only contain alphanumeric characters, hyphens and "
                                        "underscores. It can be at most 80 letters long."};
  std::set<std::string_view> seen;
  for (const auto& one : all)
    if (!seen.insert(one.id).second) return refusal{fault::ids_not_distinct, "Id " + one.id + " repeated."};
  return std::nullopt;
}

void answer_failed(reply& to, const std::vector<failed_entry>& failed) {
  to.begin_list("Failed");
  for (const auto& [id, why] : failed) {
    const auto& names = names_of(why.why);
    to.begin_item("BatchResultErrorEntry");
    to.text("Id", id);
    to.flag("SenderFault", names.status < 500);
    to.text("Code", names.code);
    to.text("Message", why.text);
    to.end_item("BatchResultErrorEntry");
  }
  to.end_list();
}

} // namespace burrow::sqs
