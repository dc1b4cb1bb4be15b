// Lists of queues: all of the account, or those whose dead letters go to one (proto/api/sqs.md section 4).
#include "actors/gateway/api/queue_cursor.hpp"
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

constexpr std::int64_t results_max = 1000;

struct running_search : queue_search {
  queue_cursor queues;
  std::vector<std::string> found{};
};

step continue_search(const request& r, const std::shared_ptr<running_search>& search) {
  while (search->found.size() < search->wanted && !search->queues.is_done()) {
    const auto one = search->queues.next();
    if (!one) return search->queues.read_page([&r, search] { return continue_search(r, search); });
    if (!one->has_settings || !is_queue_name(one->name)) continue;
    if (search->dead_letters_to) {
      const auto check_rule = [&r, search, name = one->name](const queue::settings_answer& stored) {
        const auto& rule = stored.value.rules.dead_letter;
        if (rule && rule->queue == search->dead_letters_to) search->found.push_back(name);
        return continue_search(r, search);
      };
      return perform<queue::settings_answer>(r.ref_of(one->name), queue::get_settings{}, check_rule);
    }
    search->found.push_back(one->name);
  }
  return search->then(std::move(search->found));
}

http_response page_of_urls(const request& r, std::vector<std::string> names, std::size_t limit) {
  const bool has_more = names.size() > limit, lists_sources = r.in.what == action::list_dead_letter_source_queues;
  if (has_more) names.resize(limit);
  std::vector<std::string> urls;
  for (const auto& name : names) urls.push_back(r.url_of(name));
  reply out{r.in};
  if (!urls.empty() || lists_sources) out.texts(lists_sources ? "queueUrls" : "QueueUrls", "QueueUrl", urls);
  // A client that sends no MaxResults reads no further.
  if (has_more && r.in.results_max) out.text("NextToken", r.with.seals.seal_name(r.by.names.tenant, names.back()));
  return out.done(r.http.request_id);
}

std::optional<refusal> prepare_page(const request& r, queue_search& search) {
  const std::int64_t limit = r.in.results_max.value_or(results_max);
  if (limit < 1 || limit > results_max)
    return refusal{fault::invalid_parameter, "Value for parameter MaxResults is invalid. Reason: Must be an integer "
                                             "value between 1 and 1000."};
  if (!r.in.next_token.empty()) {
    const auto last = r.with.seals.open_name(r.by.names.tenant, r.in.next_token);
    if (!last) return refusal{fault::invalid_parameter, "Invalid or expired next token."};
    search.after = *last;
  }
  search.prefix = r.in.prefix;
  search.wanted = static_cast<std::size_t>(limit) + 1;
  search.then = [&r, limit](std::vector<std::string> names) {
    return page_of_urls(r, std::move(names), static_cast<std::size_t>(limit));
  };
  return std::nullopt;
}

} // namespace

step search_queues(const request& r, queue_search search) {
  queue_cursor queues(r.by.names.tenant, search.after, search.prefix, search.dead_letters_to ? 0 : search.wanted);
  return continue_search(r, std::make_shared<running_search>(running_search{std::move(search), std::move(queues)}));
}

step list_queues(request& r) {
  queue_search search;
  if (auto why = prepare_page(r, search)) return std::move(*why);
  return search_queues(r, std::move(search));
}

step list_dead_letter_sources(request& r) {
  queue_search search;
  if (auto why = prepare_page(r, search)) return std::move(*why);
  if (auto why = find_queue(r)) return std::move(*why);
  search.dead_letters_to = r.name;
  return read_queue(r, [&r, search](const queue::settings_answer&) { return search_queues(r, search); });
}

} // namespace burrow::sqs
