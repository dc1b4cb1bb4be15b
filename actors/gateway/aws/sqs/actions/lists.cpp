// Lists of queues: all of the account, or those whose dead letters go to one (proto/api/sqs.md section 4).
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <deque>

namespace burrow::sqs {
namespace {

constexpr std::int64_t results_max = 1000;

struct running_search : queue_search {
  std::vector<std::string> found{};
  std::deque<std::string> candidates{}; ///< whose settings have yet to be read
  bool has_more = true;
};

step continue_search(const request& r, const std::shared_ptr<running_search>& search) {
  if (search->found.size() >= search->wanted || (search->candidates.empty() && !search->has_more))
    return search->then(std::move(search->found));
  if (!search->candidates.empty()) {
    const auto check_rule = [&r, search](const queue::settings_answer& stored) {
      const auto& rule = stored.value.rules.dead_letter;
      if (rule && rule->queue == search->dead_letters_to) search->found.push_back(search->candidates.front());
      search->candidates.pop_front();
      return continue_search(r, search);
    };
    return perform<queue::settings_answer>(r.ref_of(search->candidates.front()), queue::get_settings{}, check_rule);
  }
  queue::list_queues list{r.by.names.tenant, search->after, search->prefix, limits::list_items_max, true};
  if (!search->dead_letters_to) list.limit = std::min(list.limit, static_cast<std::uint32_t>(search->wanted));
  list.skips_delivery_queues = true;
  return perform<queue::queues_answer>(r.ref_of({}), std::move(list), [&r, search](const queue::queues_answer& page) {
    for (const auto& one : page.items) {
      if (!one.has_settings || !is_queue_name(one.name)) continue;
      search->dead_letters_to ? search->candidates.push_back(one.name) : search->found.push_back(one.name);
    }
    search->has_more = page.more && !page.items.empty();
    if (search->has_more) search->after = page.items.back().name;
    return continue_search(r, search);
  });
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
  return continue_search(r, std::make_shared<running_search>(running_search{std::move(search)}));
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
