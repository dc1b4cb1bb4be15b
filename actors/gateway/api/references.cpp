#include "actors/gateway/api/references.hpp"

#include "actors/gateway/api/names.hpp"
#include "cluster/base/nearest.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace burrow {
namespace {

constexpr std::string_view stored_topic_suffix = ":topic";
constexpr std::uint32_t catalog_page_size = 1000;

std::string stored_sns_name(std::string_view name) { return std::string{name}.append(stored_topic_suffix); }

std::string without_topic_suffix(std::string_view name) {
  if (name.ends_with(stored_topic_suffix)) name.remove_suffix(stored_topic_suffix.size());
  return std::string{name};
}

/// The third part of arn:PARTITION:SERVICE:REGION:ACCOUNT:NAME; empty for any other text.
std::string_view service_in_arn(std::string_view text) {
  if (!text.starts_with("arn:") || std::ranges::count(text, ':') != 5) return {};
  text.remove_prefix(text.find(':', 4) + 1);
  return text.substr(0, text.find(':'));
}

/// The path ends in /NUMBER/NAME (SQS), /queue/NAME (ElasticMQ), /queues/NAME (Zaqar) or /v1.0/ACCOUNT/NAME.
std::optional<std::string> name_in_queue_url(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  const auto path = url.find('/', url.find("//") + 2);
  if (path == std::string_view::npos || url.find_first_of("?#") != std::string_view::npos) return std::nullopt;
  const auto segments = path_segments(url.substr(path));
  if (segments.size() < 2) return std::nullopt;
  const auto owner = segments[segments.size() - 2];
  const bool is_number = !owner.empty() && owner.find_first_not_of("0123456789") == std::string_view::npos;
  const bool is_native = segments.size() > 2 && segments[segments.size() - 3] == "v1.0";
  if (!is_number && !is_native && owner != "queue" && owner != "queues") return std::nullopt;
  return percent_decoded(segments.back());
}

std::string reference_subject(reference_role role) {
  switch (role) {
  case reference_role::target: return "the target";
  case reference_role::dead_letter: return "the dead-letter queue";
  case reference_role::source:
  case reference_role::queue: break;
  }
  return "the queue";
}

} // namespace

std::string_view arn_prefix_of(std::string_view written) {
  const auto service = service_in_arn(written);
  return service == "sqs" || service == "sns" ? written.substr(0, written.rfind(':') + 1) : std::string_view{};
}

result<std::string> referenced_name(std::string_view written) {
  std::optional<std::string> name{written.substr(arn_prefix_of(written).size())};
  if (written.starts_with("http://") || written.starts_with("https://")) name = name_in_queue_url(written);
  if (!name) return error{errc::invalid_name, "This URL is not that of a queue."};
  if (!name->empty() && service_in_arn(written) == "sns") name = stored_sns_name(*name);
  if (const auto why = name_problem(*name); !why.empty()) return error{errc::invalid_name, std::string{why}};
  return std::move(*name);
}

std::string advice_argument(const std::string& word) {
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:";
  if (word.find_first_not_of(plain) == std::string::npos) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string{"'\\''"} : std::string(1, c);
  return quoted + '\'';
}

std::string republish_advice(std::string_view account, std::string_view topic) {
  const auto name = advice_argument(std::string{account}.append("/").append(topic));
  return "burrow queue export " + name + " --out held.jsonl && burrow queue import " + name +
         " held.jsonl && burrow queue purge " + name;
}

std::string missing_topic_advice(const std::string& full_name) {
  const bool is_sns = full_name.ends_with(stored_topic_suffix);
  const auto name = without_topic_suffix(full_name);
  return "declare the topic under queues as {queue: " + name + (is_sns ? ", sns: {}}" : ", settings: {topic: true}}") +
         ", or run burrow topic create " + advice_argument(name) + (is_sns ? " --sns" : "");
}

name_catalog::name_catalog(std::string account)
    : account_(std::move(account)) {}

void name_catalog::add(const std::string& name, catalog_entry entry) {
  catalog_entry& known = entries_[name];
  known.is_topic = known.is_topic || entry.is_topic;
  known.is_declared = known.is_declared || entry.is_declared;
  known.is_source = known.is_source || entry.is_source;
}

bool name_catalog::has_sns_topic(const std::string& name) const {
  const auto found = entries_.find(stored_sns_name(name));
  return found != entries_.end() && found->second.is_topic;
}

std::optional<name_lookup> name_catalog::next_lookup(const std::string& name) const {
  if (is_complete_ || !failure_.empty()) return std::nullopt;
  std::vector<name_lookup> lookups{{"", catalog_page_size}};
  for (const auto& stored : {name, stored_sns_name(name)})
    if (!contains(stored)) lookups.push_back({stored, 1});
  if (!contains(name)) lookups.push_back({name.substr(0, 1), catalog_page_size}); // for a suggestion
  for (const auto& lookup : lookups)
    if (!finished_.contains(lookup)) return lookup;
  return std::nullopt;
}

void name_catalog::finish_lookup(const name_lookup& lookup, bool has_more) {
  finished_.insert(lookup);
  if (lookup.prefix.empty() && !has_more) is_complete_ = true;
}

void name_catalog::fail_lookups(std::string reason) { failure_ = std::move(reason); }

std::string name_catalog::nearest_name(const std::string& name, bool wants_topic) const {
  // Only neighbours are compared, so that the cost of a name does not grow with the account.
  auto at = entries_.lower_bound(name);
  for (std::uint32_t steps = 0; steps < catalog_page_size && at != entries_.begin(); ++steps) --at;
  std::vector<std::string> candidates;
  for (std::uint32_t steps = 0; steps < 2 * catalog_page_size && at != entries_.end(); ++steps, ++at) {
    const auto& [stored, entry] = *at;
    if (queue::looks_like_delivery_queue(stored) || (wants_topic && !entry.is_topic)) continue;
    const bool omits_suffix = entry.is_topic && !name.ends_with(stored_topic_suffix);
    candidates.push_back(omits_suffix ? without_topic_suffix(stored) : stored);
  }
  std::erase(candidates, name);
  return nearest(name, candidates).value_or("");
}

std::string name_catalog::unknown_text(const std::string& name, bool wants_topic) const {
  const std::string text = (wants_topic ? "no topic " : "no queue ") + qualified(name) + " is known";
  if (!wants_topic && has_sns_topic(name)) return text + "; an SNS topic has that name, see burrow topic --help";
  if (wants_topic && contains(name) && !entries_.at(name).is_topic)
    return text + "; a queue has that name, see burrow queue --help";
  if (const auto similar = nearest_name(name, wants_topic); !similar.empty())
    return text + "; did you mean " + qualified(similar) + '?';
  return is_complete_ && entries_.empty() ? text + "; its account has no queues" : text;
}

/// Messages alone do not make a queue the source, because one send to the wrong name would then change the meaning.
resolution name_catalog::resolve_sns_source(const std::string& name) const {
  const auto topic = stored_sns_name(name);
  if (contains(name) && entries_.at(name).is_source)
    return {.name = name,
            .warning = qualified(name) + " means a queue here; for the SNS topic, write " + qualified(topic)};
  return {.name = topic, .note = qualified(name) + " is the SNS topic, which is stored as " + qualified(topic)};
}

resolution name_catalog::resolve(const reference& wanted) const {
  const auto parsed = referenced_name(wanted.written);
  if (!parsed) return {.name = wanted.written, .warning = "this is not the name, ARN or URL of a queue"};
  const std::string& name = *parsed;
  const catalog_entry entry = contains(name) ? entries_.at(name) : catalog_entry{};
  const bool receives = wanted.role == reference_role::target || wanted.role == reference_role::dead_letter;
  if (receives && entry.is_topic)
    return {.name = name, .warning = qualified(name) + " is a topic, which accepts no messages from another queue"};
  if (receives && name.starts_with("arn:") && std::ranges::count(name, ':') >= 5 && !contains(name))
    return {.name = name,
            .warning = name + " is not an ARN of SQS or SNS; its messages will stay in a queue of that name"};
  if (entry.is_declared) return {.name = name};
  if (!failure_.empty()) return {.name = name, .warning = qualified(name) + " was not checked: " + failure_};
  // An ARN or a URL says by itself whether it means a queue.
  if (wanted.role == reference_role::source && name == wanted.written && has_sns_topic(name))
    return resolve_sns_source(name);
  if (contains(name)) return {.name = name};
  return resolve_unknown(name, wanted.role);
}

resolution name_catalog::resolve_unknown(const std::string& name, reference_role role) const {
  resolution unknown{.name = name,
                     .nearest = has_sns_topic(name) ? stored_sns_name(name) : nearest_name(name, false),
                     .is_unknown = true};
  if (role == reference_role::source && name.ends_with(stored_topic_suffix))
    unknown.warning = unknown_text(name, true) + " (" + missing_topic_advice(qualified(name)) + ')';
  else if (!unknown.nearest.empty())
    unknown.warning = reference_subject(role) + " is new or misspelt: " + unknown_text(name, false);
  else
    unknown.note = reference_subject(role) + ' ' + qualified(name) + " will be created";
  return unknown;
}

} // namespace burrow
