// One request on its way through the actors: which operations it takes, one after the other, and its answer. Pure: an
// outcome comes in, the next operation or the end comes out.
#pragma once

#include "actors/common/operation.hpp"
#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/api/seal.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "actors/gateway/aws/sqs/message_attributes.hpp"
#include "actors/gateway/aws/sqs/queue_attributes.hpp"
#include "actors/gateway/aws/common/reply.hpp"

#include <memory>
#include <optional>
#include <string>

namespace burrow::sqs {

/// What all requests of a thread share.
struct tools {
  queue::defaults defaults; ///< where settings and requests are silent
  sealer seals;
  digester digests;
  std::int64_t max_delay_s = 0; ///< of a send
  subscription_rules subscriptions{};
  std::function<std::uint16_t()> machine_version{}; ///< as in dialect_environment
  bool authenticates = false;
  naming::alias_test has_alias{};
};

/// What is known of a request beside its parameters.
struct caller {
  naming names;
  std::string base_url;   ///< scheme, host and port, by which it came
  std::string sender;     ///< the access key id; empty: it was not signed
  std::string path_queue; ///< the queue that the path names; empty: none
  instant now;
};

class conversation : public dialect_context {
 public:
  using operation_ptr = std::shared_ptr<operation>;

  /// The next operation, now that the last one has come out so; `last` is null at first. Null: answer() comes next, or
  /// the refusal that there is by then.
  [[nodiscard]] virtual operation_ptr next(operation_result* last) = 0;
  /// Null: there was no operation.
  virtual void answer(reply& to, operation_result* last) = 0;

  /// False: answer() does not need the last operation to have succeeded.
  [[nodiscard]] virtual bool needs_outcome() const { return true; }

  [[nodiscard]] const input& asked() const { return in_; }
  /// What the next operation needs of who signed the request.
  [[nodiscard]] identity::demand needs() const { return {need_, by_.names.tenant, queue_}; }
  std::optional<refusal> refused;

 protected:
  conversation(const tools& with, caller by, input given)
      : with_(with)
      , by_(std::move(by))
      , in_(std::move(given))
      , need_(facts_of(in_.what).need) {}

  [[nodiscard]] operation_ptr on(std::string queue, operation_body what) const;
  [[nodiscard]] operation_ptr on_queue(operation_body what) const { return on(queue_, std::move(what)); }
  operation_ptr refuse(fault why, std::string text) { return refuse(refusal{why, std::move(text)}); }
  operation_ptr refuse(refusal why) {
    refused = std::move(why);
    return nullptr;
  }
  operation_ptr refuse_missing_queue();
  /// Reads which queue it is about; false: it is refused.
  [[nodiscard]] bool find_queue();
  [[nodiscard]] std::string url_of(std::string_view queue) const;
  [[nodiscard]] queue_ref queue_called(std::string_view name) const { return {by_.names.tenant, std::string{name}}; }

  const tools& with_;
  const caller by_;
  input in_;
  std::string queue_;
  identity::right need_;
};

/// A request to a queue that has to be there, which is to say: that has settings. They are read first.
class queue_conversation : public conversation {
 public:
  operation_ptr next(operation_result* last) final;

 protected:
  using conversation::conversation;
  /// The queue is there, and `known` has its settings. May be called again after read_again().
  virtual operation_ptr begin() = 0;
  virtual operation_ptr go_on(operation_result&) { return nullptr; }
  /// Another has changed the settings meanwhile. Refuses after a few times.
  operation_ptr read_again();

  queue::settings_answer known;

 private:
  bool is_known_ = false;
  unsigned tries_ = 0;
};

using conversation_ptr = std::unique_ptr<conversation>;

// Each for some actions; null for others.
[[nodiscard]] conversation_ptr talk_of_queues(const tools& with, const caller& by, input& given);
[[nodiscard]] conversation_ptr talk_of_lists(const tools& with, const caller& by, input& given);
[[nodiscard]] conversation_ptr talk_of_messages(const tools& with, const caller& by, input& given);
[[nodiscard]] conversation_ptr talk_of_receipts(const tools& with, const caller& by, input& given);
[[nodiscard]] conversation_ptr talk_of_tasks(const tools& with, const caller& by, input& given);

/// What is wrong with a batch as a whole; nothing for an action that is none.
[[nodiscard]] std::optional<refusal> check_batch(const input& given);

/// An entry of a batch that failed, or was refused before the operation.
struct failed_entry {
  std::string id;
  refusal why;
};
void answer_failed(reply& to, const std::vector<failed_entry>& failed);

} // namespace burrow::sqs
