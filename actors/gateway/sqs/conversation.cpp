#include "actors/gateway/sqs/conversation.hpp"

#include "actors/gateway/api/names.hpp"

#include <algorithm>
#include <set>

namespace burrow::sqs {
namespace {

constexpr unsigned rounds_max = 8; ///< to change what another changes at the same time
constexpr std::size_t batch_max = 10;

bool is_entry_id(std::string_view id) { return is_plain_name(id); } // the same characters, as many of them

} // namespace

conversation::operation_ptr conversation::on(std::string queue, operation_body what) const {
  auto out = std::make_shared<operation>();
  out->queue = {by_.names.tenant, std::move(queue)};
  out->what = std::move(what);
  return out;
}

conversation::operation_ptr conversation::refuse_missing_queue() {
  return refuse(fault::queue_missing, "The specified queue does not exist.");
}

std::string conversation::url_of(std::string_view queue) const {
  return by_.base_url + "/" + by_.names.account + "/" + std::string{queue};
}

bool conversation::find_queue() {
  // Whatever host the URL names, the queue is here; another account's is told as one that there is not.
  std::string_view url = in_.queue_url;
  if (url.empty()) url = by_.path_queue;
  if (url.empty()) return refuse(fault::missing_parameter, "The request must contain the parameter QueueUrl."), false;
  const auto name = url.substr(url.rfind('/') + 1);
  const auto account = name.size() == url.size() ? std::string_view{} : url.substr(0, url.size() - name.size() - 1);
  const auto owner = account.substr(account.rfind('/') + 1);
  const bool ours = name.size() == url.size() || owner == by_.names.account || owner == by_.names.tenant;
  if (!ours || !is_queue_name(name)) return refuse_missing_queue(), false;
  queue_ = name;
  return true;
}

conversation::operation_ptr queue_conversation::next(operation_result* last) {
  if (last == nullptr) {
    if (!find_queue()) return nullptr;
    return on_queue(queue::get_settings{});
  }
  if (is_known_) return go_on(*last);
  known = std::get<queue::settings_answer>(last->what);
  if (known.revision == 0) return refuse_missing_queue();
  is_known_ = true;
  return begin();
}

conversation::operation_ptr queue_conversation::read_again() {
  is_known_ = false;
  if (++tries_ < rounds_max) return on_queue(queue::get_settings{});
  return refuse(fault::unavailable, "The queue's settings are changed by others all the time.");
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
