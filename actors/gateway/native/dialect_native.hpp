// The native API (native.md sections 2 to 12 and 14 to 17): routes, parameters and status codes.
#pragma once

#include "actors/common/node_limits.hpp"
#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/api/dialect_description.hpp"
#include "actors/gateway/api/warning.hpp"
#include "actors/gateway/native/native_routes.hpp"
#include "actors/gateway/native/parameters.hpp"
#include "actors/gateway/api/seal.hpp"
#include "actors/gateway/api/subscription_rules.hpp"

#include <array>

namespace burrow {

struct native_settings {
  bool unknown_parameters = false; ///< compat.unknown_parameters
};

/// The entry for the list of dialects.
[[nodiscard]] std::shared_ptr<const dialect_description> describe_native(native_settings own);

/// Its own settings, and what it uses of the dialect_environment.
struct native_options {
  std::string zone;
  std::vector<seal_key> seal_keys;
  queue::defaults defaults;
  bool public_metrics = false;
  queue::dedupe_bounds dedupe{};
  bool unknown_parameters = false; ///< compat.unknown_parameters
  bool identity = false;           ///< auth is on: the document says what is asked for
  sealer::life_of account_life{};
  bool rates = false; ///< accounts have rates, and answers tell of them
  std::size_t waiters_max = limits::waiters_per_tenant_max;
  bool partial_redrives = false; ///< somebody carries them out
  subscription_rules subscriptions{};
  std::function<std::uint16_t()> machine_version{};
  std::uint64_t schedules_max = queue::schedules_per_account_default; ///< of an account; 0 = no limit
};

/// An entry of a batch that is refused before the operation.
struct refused_entry {
  std::size_t index = 0;
  problem_type type = problem_type::invalid_parameter;
  std::string why{}; ///< more than the title of the problem says; empty = nothing
};

/// Where a list or take begins.
struct list_start {
  queue::position from;
  std::optional<partition_cursor> partitions;
};

struct native_context : dialect_context {
  detail_level detail = detail_level::none;
  bool is_list = false;      ///< the answer is an array; else one message
  bool is_batch = false;     ///< ~messages as JSON, ~ack, ~extend, ~settle
  bool settles = false;      ///< its results have `state` and `hide`
  bool acknowledges = false; ///< a claim of ~ack?take=true; the fields of a batch describe the acknowledgement
  bool skips_claim = false;  ///< it has take=true, but its account is over a rate
  bool is_claim = false;     ///< receipts are shown
  bool is_change = false;    ///< Burrow-Durability, Burrow-Count
  bool empty_is_ok = false;
  bool lifo = false;
  bool atomic = false;
  std::optional<std::string> cursor; ///< as given
  bool with_sources = false;         ///< settings: where each value comes from
  std::size_t entries = 0;           ///< of a batch, refused ones included
  std::optional<std::uint64_t> events_left; ///< of a stream with a limit
  std::vector<refused_entry> refused;
  std::vector<std::string> ids; ///< of ~ack and ~extend: as the entries give them; empty = by receipt alone
};

class native_dialect final : public dialect {
public:
  explicit native_dialect(native_options options);
  [[nodiscard]] std::string_view account_of(const http_request& head) const override;
  [[nodiscard]] identity::demand demand_of(const http_request& head) const override;
  [[nodiscard]] body_rule body_limit(const http_request& head) const override;
  [[nodiscard]] rate_class rate_class_of(const http_request& head) const override;
  [[nodiscard]] plan ask_body_limit(const http_request& head) const override;
  [[nodiscard]] result<std::size_t> body_limit_by(const operation_result& answer) const override;
  [[nodiscard]] plan begin(http_request& request) const override;
  [[nodiscard]] http_response finish(const http_request& request, const plan& made,
                                     operation_result& outcome) const override;
  [[nodiscard]] bool goes_on(const http_request& request, plan& made, operation_result& outcome) const override;
  [[nodiscard]] event_page events(const http_request& request, plan& made, operation_result& outcome) const override;

private:
  struct target_path;

  [[nodiscard]] plan begin_anywhere(http_request& request) const;
  [[nodiscard]] plan begin_at(http_request& request, const target_path& at) const;
  /// The query, by the row of the route table. Parameters outside `mask` are ignored.
  [[nodiscard]] std::optional<problem> read_query(const http_request& request, place_kind kind, parameters& out,
                                                  std::uint32_t mask = ~std::uint32_t{0}) const;
  [[nodiscard]] plan list_names(const http_request& request, const target_path& at) const;
  [[nodiscard]] plan stream(const http_request& request, const queue_ref& queue) const;
  [[nodiscard]] plan on_queue(const http_request& request, const queue_ref& queue) const;
  [[nodiscard]] plan list_or_take(const http_request& request, const queue_ref& queue, parameters given) const;
  /// `lifo`: the direction that is asked for; nothing = the queue knows, and compares.
  [[nodiscard]] std::optional<problem> start_from(const queue_ref& queue, const parameters& given,
                                                  std::optional<bool> lifo, list_start& out) const;
  [[nodiscard]] std::shared_ptr<operation> take_of(const http_request& request, const queue_ref& queue,
                                                   const parameters& given, detail_level detail) const;
  [[nodiscard]] plan on_message(http_request& request, const queue_ref& queue, std::string id) const;
  [[nodiscard]] plan put(http_request& request, const queue_ref& queue, std::string id) const;
  [[nodiscard]] std::optional<problem> attributes_of(const http_request& request, const parameters& given,
                                                     queue::message_attributes& out) const;
  [[nodiscard]] plan messages(http_request& request, const queue_ref& queue) const;
  /// `kind` is ack or settle.
  [[nodiscard]] plan acknowledge(const http_request& request, const queue_ref& queue, place_kind kind) const;
  /// The plan has no operation if no entry is valid; it has no context if the request is refused.
  [[nodiscard]] plan by_receipts(const http_request& request, const queue_ref& queue, bool extends,
                                 bool may_be_empty = false) const;
  [[nodiscard]] http_response service_document(const http_request& request, const target_path& at) const;
  [[nodiscard]] plan account_limits(const http_request& request, const tenant_id& tenant) const;
  [[nodiscard]] plan redrive(const http_request& request, const queue_ref& queue) const;
  [[nodiscard]] plan tasks(const http_request& request, const queue_ref& queue) const;
  [[nodiscard]] plan task(const http_request& request, const queue_ref& queue, std::string_view id) const;
  [[nodiscard]] plan settings(const http_request& request, const queue_ref& queue) const;
  [[nodiscard]] queue::condition settings_guard(const http_request& request) const;
  [[nodiscard]] std::optional<problem> guard_of(const http_request& request, const queue_ref& queue,
                                                const parameters& given, queue::condition& out) const;

  [[nodiscard]] http_response listed(const http_request& request, const plan& made, operation_result& outcome) const;
  [[nodiscard]] http_response named(const http_request& request, const plan& made,
                                    const operation_result& outcome) const;
  [[nodiscard]] http_response one(const http_request& request, const plan& made, operation_result& outcome) const;
  [[nodiscard]] http_response shown(const http_request& request, const plan& made, const queue::message* item,
                                    instant now, const operation_result& outcome) const;
  [[nodiscard]] http_response settings_shown(const http_request& request, const plan& made,
                                             const operation_result& outcome) const;
  [[nodiscard]] http_response redriven(const http_request& request, const plan& made,
                                       const queue::task_reply& reply) const;

  native_options options_;
  std::string settings_tag_; ///< part of every ETag of settings: what the server's own defaults are
  sealer sealer_;
  mutable std::string ignored_parameter_; ///< from read_query() to the end of begin()
  struct document {
    std::string text, etag;
  };
  mutable std::array<document, 2> documents_; ///< /openapi.json without and with /metrics; empty until asked for
};

/// Adds the headers of a successful change.
void change_fields(http_response& out);

/// Whether a Content-Type says application/json, with or without parameters.
[[nodiscard]] bool is_json(std::string_view content_type);
[[nodiscard]] bool is_merge_patch(std::string_view type);

} // namespace burrow
