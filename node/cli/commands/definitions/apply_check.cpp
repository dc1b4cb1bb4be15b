#include "node/cli/commands/definitions/apply_check.hpp"

#include "actors/gateway/api/references.hpp"
#include "actors/gateway/api/subscription_rules.hpp"
#include "cluster/queue/types/settings.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/admin/identity/identity_orders.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <map>
#include <utility>

namespace burrow {
namespace {

using step_json = definitions::json;
using step_verdict = std::optional<refused_step>;

step_verdict refuse_step(exit_code code, std::string reason) { return refused_step{nullptr, code, std::move(reason)}; }

step_verdict verdict_of(const std::optional<problem>& refusal) {
  if (!refusal) return std::nullopt;
  return refuse_step(refusal->type == problem_type::tenant_not_found ? exit_not_found : exit_usage, refusal->detail);
}

std::string account_part(const std::string& name) { return name.substr(0, name.find('/')); }
std::string queue_part(const std::string& name) { return name.substr(name.find('/') + 1); }

std::string step_text(const step_json& object, const char* field) {
  return object.contains(field) && object.at(field).is_string() ? object.at(field).get<std::string>() : "";
}

/// The options after the fields of `changes` are applied.
queue::subscription_options changed_options(queue::subscription_options options, const step_json& changes) {
  for (const auto& [field, text] :
       {std::pair{"url", &options.url}, {"queue", &options.queue}, {"dead_letter", &options.dead_letter}})
    if (changes.contains(field)) *text = step_text(changes, field);
  if (changes.contains("filter"))
    options.topic.filter =
        changes.at("filter").is_object() ? changes.at("filter").dump() : step_text(changes, "filter");
  if (changes.contains("filter_scope"))
    options.topic.scope =
        changes.at("filter_scope") == "body" ? queue::filter_scope::body : queue::filter_scope::attributes;
  if (changes.contains("envelope")) options.topic.enveloped = changes.at("envelope") == true;
  if (changes.contains("copy_arrivals")) options.controls.copies_arrivals = changes.at("copy_arrivals") == true;
  if (!step_text(changes, "dialect_data").empty()) options.format = queue::delivery_format::sns;
  if (!changes.contains("headers")) return options;
  options.headers.clear();
  for (const auto& header : changes.at("headers").items())
    options.headers.emplace_back(header.key(), step_text(changes.at("headers"), header.key().c_str()));
  return options;
}

/// The parts of a cluster that the steps change and depend on.
class cluster_model {
 public:
  cluster_model(const definitions& current, const apply_facts& facts)
      : current_(current)
      , facts_(facts) {
    for (const auto& name : facts.queues) add_queue(name);
    for (const auto& tenant : current.tenants.value()) tenants_.insert(tenant.first);
    for (const auto& key : current.keys.value()) certificates_.insert(step_text(key, "certificate"));
    for (const auto& [name, settings] : current.queues.value())
      if (const auto parsed = parse_queue_settings(settings.dump())) rules_[name] = parsed->values.rules;
    for (const auto& entry : current.subscriptions.value()) {
      const auto source = step_text(entry.second, "source");
      ++subscriptions_[source];
      if (changed_options({}, entry.second).needs_topic()) needing_topic_.emplace(entry.first, source);
      ++accounts_[account_part(source)].subscriptions;
      delivery_queues_.insert(source + '@' + step_text(entry.second, "id"));
    }
    if (current.schedules) add_schedules(*current.schedules);
    if (const auto guard = webhooks::address_guard::parse(facts.webhooks_allow))
      subscription_rules_.policy = std::make_shared<const webhooks::policy>(webhooks::policy_options{*guard});
  }

  step_verdict run(const apply_step& step) {
    const auto account = step.kind == "key" ? step_text(step.body, "tenant") : account_part(step.name);
    if (facts_.deleted_tenants.contains(account))
      return refuse_step(exit_refused, fmt::format("tenant {} is being deleted; wait until its data is gone", account));
    if (step.kind == "tenant") {
      tenants_.insert(step.name);
      return verdict_of(check_tenant_request(step.body));
    }
    if (step.kind == "key") return step.action == "create" ? create_key(step.body) : std::nullopt;
    if (step.kind == "queue") return step.action == "delete" ? delete_settings(step.name) : put_settings(step);
    if (step.kind == "schedule") return change_schedule(step);
    // Subscriptions are deleted after all others are created, so that frees no room.
    if (step.action != "delete") return put_subscription(step);
    needing_topic_.erase(step.name);
    return std::nullopt;
  }

 private:
  struct account_use {
    std::uint64_t queues = 0, subscriptions = 0, schedules = 0;
  };

  void add_queue(const std::string& name) {
    if (queues_.insert(name).second) ++accounts_[account_part(name)].queues;
  }

  void add_schedules(const std::map<std::string, step_json>& schedules) {
    for (const auto& [name, entry] : schedules) {
      ++accounts_[account_part(name)].schedules;
      if (entry.at("message").contains("group")) grouped_schedules_.insert(name);
      if (step_text(entry, "overlap") == "skip") skipping_schedules_.insert(name);
    }
  }

  step_verdict check_queue_count(const std::string& name) {
    if (facts_.queues_max == 0 || accounts_[account_part(name)].queues <= facts_.queues_max) return std::nullopt;
    return refuse_step(exit_limited, fmt::format("the account would have more than {} queues (limits.queues); each "
                                                 "subscription counts as one",
                                                 facts_.queues_max));
  }

  step_verdict create_key(const step_json& body) {
    if (auto refusal = verdict_of(check_new_key(body, tenants_.contains(step_text(body, "tenant"))))) return refusal;
    if (body.contains("certificate") && !certificates_.insert(step_text(body, "certificate")).second)
      return refuse_step(exit_refused, "the certificate already belongs to another key; delete that key first");
    return std::nullopt;
  }

  /// The queue goes away if it is empty. Assuming so refuses nothing that the cluster would accept.
  step_verdict delete_settings(const std::string& name) {
    if (auto refusal = check_topic(name, {})) return refusal;
    rules_.erase(name);
    accounts_[account_part(name)].queues -= queues_.erase(name);
    return std::nullopt;
  }

  step_verdict put_settings(const apply_step& step) {
    if (delivery_queues_.contains(step.name))
      return refuse_step(exit_usage, "it is the delivery queue of a subscription; remove it from the file");
    const auto change = parse_queue_settings(step.body.dump());
    if (!change) return refuse_step(exit_usage, change.error().context);
    if (auto refusal = check_topic(step.name, change->values.rules)) return refusal;
    if (auto refusal = check_partitions(step.name, change->values)) return refusal;
    rules_[step.name] = change->values.rules;
    if (auto refusal = check_dead_letter_chain(step.name)) return refusal;
    if (queues_.contains(step.name)) return std::nullopt;
    add_queue(step.name);
    return check_queue_count(step.name);
  }

  step_verdict check_topic(const std::string& name, const queue::queue_rules& wanted) {
    if (wanted.is_topic() &&
        (wanted.partitions.value_or(1) > 1 || wanted.has_rate() || wanted.has_back_off() || wanted.dead_letter))
      return refuse_step(exit_usage, "a topic cannot have partitions, a rate, a retry_delay or a dead-letter rule");
    if (const auto skipping = skipping_schedules_.lower_bound(name + '/');
        wanted.is_topic() && skipping != skipping_schedules_.end() && skipping->starts_with(name + '/'))
      return refuse_step(exit_usage, "first change the schedule " + *skipping + ": a topic cannot skip overlaps");
    if (!wanted.is_topic() && rules_[name].is_topic()) {
      for (const auto& [subscription, source] : needing_topic_)
        if (source == name) return refuse_step(exit_usage, "it must remain a topic for subscription " + subscription);
    }
    return wanted.dead_letter ? check_receiver(name, wanted.dead_letter->queue) : std::nullopt;
  }

  [[nodiscard]] step_verdict check_receiver(const std::string& source, const std::string& receiver) const {
    const auto found = rules_.find(account_part(source) + '/' + receiver);
    if (found == rules_.end() || !found->second.is_topic()) return std::nullopt;
    return refuse_step(exit_usage, receiver + " is a topic, which accepts no messages from another queue");
  }

  step_verdict check_topic_subscription(const apply_step& step, const queue::subscription_options& options) {
    for (const auto* const receiver : {&options.queue, &options.dead_letter})
      if (auto refusal = check_receiver(step.source, *receiver)) return refusal;
    needing_topic_.erase(step.name);
    if (!options.needs_topic()) return std::nullopt;
    needing_topic_.emplace(step.name, step.source);
    if (rules_[step.source].is_topic()) return std::nullopt;
    const auto cause = options.topic.filter.empty() ? "The source of this subscription must be a topic."
                                                    : subscription_rules_.refusal({errc::not_a_topic}).detail;
    return refuse_step(exit_usage, cause + " First " + missing_topic_advice(step.source));
  }

  step_verdict check_partitions(const std::string& name, const queue::settings& wanted) {
    const unsigned count = wanted.rules.partitions.value_or(1);
    if (count == 1) return std::nullopt;
    if (count > rules_[name].partitions.value_or(1) && count > facts_.partitions_max)
      return refuse_step(exit_usage, fmt::format("a queue can have at most {} partitions here (limits.partitions, and "
                                                 "the number of shards)",
                                                 facts_.partitions_max));
    if (subscriptions_[name] > 0)
      return refuse_step(exit_usage, "a queue with subscriptions cannot be partitioned; delete them first");
    if (const auto grouped = grouped_schedules_.lower_bound(name + '/');
        grouped != grouped_schedules_.end() && grouped->starts_with(name + '/'))
      return refuse_step(exit_usage, fmt::format("the schedule {} has a group; remove that first", *grouped));
    auto conflict = partition_conflict_of(queue_part(name), wanted);
    return conflict.empty() ? std::nullopt : refuse_step(exit_usage, std::move(conflict));
  }

  [[nodiscard]] step_verdict check_dead_letter_chain(const std::string& first) const {
    std::string chain = queue_part(first);
    auto link = rules_.find(first);
    for (std::size_t hops = 1; link != rules_.end() && link->second.dead_letter; ++hops) {
      const auto& next = link->second.dead_letter.value().queue;
      chain += " -> " + next;
      if (next == queue_part(first))
        return refuse_step(exit_refused, "the dead-letter rules would form a loop: " + chain);
      if (hops > limits::dead_letter_hops_max)
        return refuse_step(exit_refused, "the chain of dead-letter rules would be too long: " + chain);
      link = rules_.find(account_part(first) + '/' + next);
    }
    return std::nullopt;
  }

  step_verdict put_subscription(const apply_step& step) {
    const auto& existing = current_.subscriptions.value();
    const auto found = existing.find(step.name);
    const bool is_new = found == existing.end();
    const auto stored = is_new ? queue::subscription_options{} : changed_options({}, found->second);
    const auto options = changed_options(stored, step.body);
    if (const auto invalid = subscription_rules_.check(queue_part(step.source), options, is_new ? nullptr : &stored))
      return refuse_step(exit_usage, invalid->explanation);
    if (auto refusal = check_topic_subscription(step, options)) return refusal;
    if (step.body.value("ttl", std::int64_t{0}) > limits::ttl_s_max)
      return refuse_step(exit_usage, "expires must be within ten years");
    return is_new ? add_subscription(step.source) : std::nullopt;
  }

  step_verdict change_schedule(const apply_step& step) {
    auto& count = accounts_[account_part(step.name)].schedules;
    if (step.action == "delete") {
      --count;
      grouped_schedules_.erase(step.name);
      skipping_schedules_.erase(step.name);
      return std::nullopt;
    }
    if (auto refusal = check_scheduled_message(step)) return refusal;
    if (step.action == "create" && ++count > facts_.schedules_max && facts_.schedules_max > 0)
      return refuse_step(exit_limited, fmt::format("the account would have more than {} schedules (limits.schedules)",
                                                   facts_.schedules_max));
    if (queues_.contains(step.source)) return std::nullopt;
    add_queue(step.source);
    return check_queue_count(step.source);
  }

  step_verdict check_scheduled_message(const apply_step& step) {
    if (delivery_queues_.contains(step.source))
      return refuse_step(exit_usage, "a delivery queue cannot have schedules");
    const auto parsed = parse_schedule(step.name.substr(step.source.size() + 1), step.body.dump());
    if (!parsed) return refuse_step(exit_usage, parsed.error().context);
    const queue::schedule_message& message = parsed->message;
    queue::settings values;
    const queue::queue_rules& rules = values.rules = rules_[step.source];
    if (parsed->skips_overlap && rules.is_topic())
      return refuse_step(exit_usage, "a topic keeps no previous message, so overlap must be allow");
    const bool has_group = !message.attributes.group.empty();
    if (has_group && rules.partitions.value_or(1) > 1)
      return refuse_step(exit_usage, "a schedule of a partitioned queue cannot have a group");
    if (!has_group &&
        queue::deduplication_scope_of(queue_part(step.source), values) != queue::deduplication_scope::none)
      return refuse_step(exit_usage, "this is a FIFO queue, so the message needs a group");
    if ((rules.max_body && message.body.size() - message.attributes.trailer_bytes > *rules.max_body) ||
        (message.ttl_s && rules.too_long(std::chrono::seconds(*message.ttl_s))))
      return refuse_step(exit_usage, "the message exceeds the queue's max_body or max_ttl");
    if (rules.durability == queue::durability_level::memory && message.attributes.persistent.value_or(false))
      return refuse_step(exit_refused, "the queue has the durability memory, so the message cannot be persistent");
    return std::nullopt;
  }

  step_verdict add_subscription(const std::string& source) {
    const auto refuse_as = [&](errc cause, exit_code code) {
      return refuse_step(code, subscription_rules_.refusal({cause}).detail);
    };
    if (rules_[source].partitions.value_or(1) > 1) return refuse_as(errc::partitioned, exit_usage);
    if (queue_part(source).size() > queue::subscribed_name_bytes_max) return refuse_as(errc::invalid_name, exit_usage);
    if (delivery_queues_.contains(source)) return refuse_as(errc::invalid_parameter, exit_usage);
    if (++subscriptions_[source] > queue::subscriptions_limit(rules_[source].is_topic()))
      return refuse_as(errc::too_many_subscriptions, exit_limited);
    auto& use = accounts_[account_part(source)];
    if (++use.subscriptions > facts_.subscriptions_max && facts_.subscriptions_max > 0)
      return refuse_step(exit_limited, fmt::format("the account would have more than {} subscriptions "
                                                   "(limits.subscriptions)",
                                                   facts_.subscriptions_max));
    add_queue(source);
    ++use.queues; // the delivery queue
    return check_queue_count(source);
  }

  const definitions& current_;
  const apply_facts& facts_;
  subscription_rules subscription_rules_;
  std::set<std::string> tenants_, certificates_, queues_, delivery_queues_, grouped_schedules_, skipping_schedules_;
  std::map<std::string, queue::queue_rules> rules_;  ///< by ACCOUNT/QUEUE
  std::map<std::string, std::size_t> subscriptions_; ///< by source
  std::map<std::string, std::string> needing_topic_; ///< the source of each subscription that needs a topic
  std::map<std::string, account_use> accounts_;
};

} // namespace

std::optional<refused_step> find_refused_step(const definitions& current, const apply_facts& facts,
                                              const apply_plan& plan) {
  cluster_model cluster(current, facts);
  for (const auto& step : plan.steps) {
    if (auto refusal = cluster.run(step)) {
      refusal->step = &step;
      return refusal;
    }
  }
  return std::nullopt;
}

} // namespace burrow
