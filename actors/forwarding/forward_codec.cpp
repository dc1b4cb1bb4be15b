#include "actors/forwarding/forward_codec.hpp"

#include "actors/common/http_limits.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/wire_limits.hpp"
#include "cluster/routing/forward_limits.hpp"
#include "cluster/routing/operation_traits.hpp"

#include <google/protobuf/arena.h>

namespace burrow {
namespace {

using google::protobuf::Arena;

constexpr std::uint32_t kind_asks = 1, kind_tells = 2;
constexpr std::size_t revisions_max = limits::http_head_bytes_max; ///< more do not fit into a request

// ---- what both directions share -----------------------------------------------------------------------------------

/// What commands say of bodies by their number.
std::vector<raft::body_part> described(const std::vector<shared_bytes>& bodies) {
  std::vector<raft::body_part> out;
  out.reserve(bodies.size());
  for (const auto& b : bodies) out.push_back({{}, static_cast<std::uint32_t>(b.size()), hash_of(b.view())});
  return out;
}

/// Nothing if it is none that may cross.
std::optional<queue::command> read_command(const proto::command& in, const std::vector<shared_bytes>& bodies) {
  const auto parts = described(bodies);
  codec::reader r{parts};
  auto out = codec::read(r, in);
  if (!r.ok || !codec::check_limits(out)) return std::nullopt;
  return out;
}

std::string finished(const proto::forward_frame& frame) { return frame.SerializeAsString(); }

// ---- questions ----------------------------------------------------------------------------------------------------

proto::forward_frame& begin_ask(Arena& arena, const ask_head& head) {
  const auto& [port, number, shard, hops, patience] = head;
  BURROW_ASSERT(port != 0 && hops >= 1 && hops <= limits::forward_hops_max);
  auto& out = *Arena::CreateMessage<proto::forward_frame>(&arena);
  out.set_kind(kind_asks);
  out.set_port(port);
  out.set_number(number);
  out.set_shard(shard.value);
  out.set_hops(hops);
  out.set_patience_ms(static_cast<std::uint64_t>(std::max(patience, duration{0}).count()));
  return out;
}

template <class T>
concept is_account_wide = (queue::traits<T>.scope == queue::operation_scope::on_account);

/// Null if the operation is not a command.
const proto::command* command_of(const proto::forward_operation& in) {
  if (in.has_command()) return &in.command();
  if (in.has_command_v5()) return &in.command_v5();
  if (in.has_command_v6()) return &in.command_v6();
  if (in.has_command_v7()) return &in.command_v7();
  if (in.has_command_v8()) return &in.command_v8();
  if (in.has_command_v9()) return &in.command_v9();
  if (in.has_command_v10()) return &in.command_v10();
  if (in.has_command_v11()) return &in.command_v11();
  return in.has_command_v12() ? &in.command_v12() : nullptr;
}

template <class T>
void write_request(proto::forward_operation& out, const queue_ref& name, const queue::request_id& retry_id,
                   const T& body, std::uint64_t revision) {
  if constexpr (std::is_constructible_v<queue::action, const T&>) {
    codec::write(*out.mutable_command(), queue::command{name, retry_id, body, revision});
  } else if constexpr (is_account_wide<T>) {
    BURROW_ASSERT(false); // the dispatcher asks shards for these, one by one
  } else {
    codec::write(*out.mutable_query(), queue::query{name, body, revision});
  }
}

void write(proto::forward_operation& out, const operation& in) {
  const auto& [name, request, retry_id, bodies, want_bodies, wait, in_steps, steps_limit, client, known_revisions,
               waiter_slot, by_ref_above, shard, layout_revision, cursor, only_shards, from_zone, filter_attributes,
               only_subscription] = in;
  codec::stays_local(client);
  codec::stays_local(cursor, only_shards, filter_attributes, only_subscription); // the router has applied them
  std::visit([&](const auto& body) { write_request(out, in.queue, in.retry_id, body, in.layout_revision); }, request);
  codec::write(*out.mutable_bodies(), bodies);
  out.set_want_bodies(want_bodies);
  out.set_wait_ms(codec::ms(std::max(wait, duration{0})));
  out.set_in_steps(in_steps);
  out.set_steps_limit(steps_limit);
  for (const auto revision : known_revisions) out.add_known_revisions(revision);
  out.set_by_ref_above(by_ref_above);
  out.set_seated(waiter_slot != nullptr);
  out.set_shard(shard.value);
  if (!from_zone.empty()) out.set_from_zone(from_zone);
}

template <class T>
bool adopt(operation& out, T& what) {
  if constexpr (std::is_constructible_v<operation_body, T&&>) {
    if constexpr (!is_account_wide<T>) {
      out.what = std::move(what);
      return true;
    }
  }
  return false; // none that clients ask for
}

std::shared_ptr<operation> read_operation(proto::forward_operation& in) {
  auto out = std::make_shared<operation>();
  const std::vector<raft::body_part> none;
  codec::reader r{none};
  out->bodies = codec::read(r, *in.mutable_bodies());
  bool fine = r.ok;
  if (const auto* encoded = command_of(in)) {
    auto command = read_command(*encoded, out->bodies);
    if (!command) return nullptr;
    out->queue = std::move(command->queue);
    out->retry_id = command->request;
    out->layout_revision = command->revision;
    fine = fine && std::visit([&](auto& what) { return adopt(*out, what); }, command->what);
  } else if (in.has_query() || in.has_query_v5()) {
    auto query = codec::read(r, in.has_query() ? in.query() : in.query_v5());
    out->queue = std::move(query.queue);
    out->layout_revision = query.revision;
    fine = r.ok && std::visit([&](auto& what) { return adopt(*out, what); }, query.what);
  } else {
    return nullptr;
  }
  out->want_bodies = in.want_bodies();
  out->by_ref_above = in.by_ref_above();
  fine = fine && in.wait_ms() <= static_cast<std::uint64_t>(limits::http_wait_max.count());
  out->wait = duration{static_cast<std::int64_t>(in.wait_ms())};
  out->in_steps = in.in_steps();
  out->steps_limit = in.steps_limit();
  fine = fine && static_cast<std::size_t>(in.known_revisions_size()) <= revisions_max;
  out->known_revisions.assign(in.known_revisions().begin(), in.known_revisions().end());
  out->client = std::make_shared<client_presence>();
  if (in.seated()) out->waiter_slot = std::make_shared<budget_share>();
  fine = fine && in.shard() < 0xFFFF && in.from_zone().size() <= limits::name_bytes_max;
  out->shard = {static_cast<std::uint16_t>(in.shard())};
  if (!in.from_zone().empty()) out->from_zone = in.from_zone();
  fine = fine && !out->queue.tenant.empty() && !out->queue.queue.empty();
  return fine ? out : nullptr;
}

std::optional<ask_head> read_ask_head(const proto::forward_frame& in) {
  const auto patience_max = limits::http_wait_max + limits::gateway_retry_max;
  if (in.kind() != kind_asks || in.port() == 0 || in.shard() >= 0xFFFF || in.hops() > limits::forward_hops_max ||
      in.hops() == 0 || in.patience_ms() > static_cast<std::uint64_t>(patience_max.count())) {
    return std::nullopt;
  }
  return ask_head{in.port(), in.number(), {static_cast<std::uint16_t>(in.shard())}, in.hops(),
                  duration{static_cast<std::int64_t>(in.patience_ms())}};
}

// ---- outcomes -----------------------------------------------------------------------------------------------------

proto::forward_frame& begin_result(Arena& arena, const result_head& head) {
  const auto& [port, number, leader, zone] = head;
  BURROW_ASSERT(port != 0);
  auto& out = *Arena::CreateMessage<proto::forward_frame>(&arena);
  out.set_kind(kind_tells);
  out.set_port(port);
  out.set_number(number);
  out.set_leader(leader.value);
  out.set_zone(zone);
  return out;
}

std::string finished_result(const result_head& head, proto::forward_frame& frame) {
  auto out = finished(frame);
  if (out.size() <= limits::forward_frame_bytes_max) return out;
  Arena arena;
  auto& refusal = begin_result(arena, head);
  const error why{errc::too_large, "response from another node"};
  if (frame.has_result())
    codec::write(*refusal.mutable_result()->mutable_error(), why);
  else if (frame.has_reply())
    codec::write(*refusal.mutable_reply()->mutable_error(), why);
  else
    codec::write(*refusal.mutable_answer()->mutable_error(), why);
  return finished(refusal);
}

void write(proto::forward_result& out, const operation_result& in) {
  const auto& [outcome, bodies, waiters, claimed_before, step, zone, is_polled, shard, shards, claimed_elsewhere,
               cursor_before, cursor, partitions, keyed_partitions, has_unknown_part] = in;
  codec::stays_local(zone); // the receiver takes it from the header
  codec::stays_local(shard, shards, claimed_elsewhere, cursor_before, cursor, partitions, keyed_partitions);
  codec::stays_local(has_unknown_part);
  std::visit(
      [&]<class T>(const T& what) {
        if constexpr (std::is_same_v<T, error>)
          codec::write(*out.mutable_error(), what);
        else if constexpr (std::is_constructible_v<queue::reply, const T&>)
          codec::write(*out.mutable_reply(), what);
        else
          codec::write(*out.mutable_answer(), what);
      },
      outcome);
  codec::write(*out.mutable_bodies(), bodies);
  out.set_waiters(waiters);
  out.set_is_polled(is_polled);
  for (const auto& undo : claimed_before) codec::write(*out.add_claimed_before(), undo);
  out.set_step(step);
}

template <class Variant>
bool adopt_result(operation_result& out, Variant& from) {
  return std::visit(
    [&]<class T>(T& what) {
      if constexpr (std::is_constructible_v<decltype(out.what), T&&>) {
        out.what = std::move(what);
        return true;
      } else {
        return false; // shards tell each other these, not clients
      }
    },
    from);
}

std::shared_ptr<operation_result> read_result(codec::reader& r, proto::forward_result& in) {
  auto out = std::make_shared<operation_result>();
  if (in.has_error()) {
    out->what = codec::read(r, in.error());
  } else if (in.has_reply()) {
    auto reply = codec::read(r, in.reply());
    if (!adopt_result(*out, reply)) r.ok = false;
  } else if (in.has_answer()) {
    auto answer = codec::read(r, in.answer());
    if (!adopt_result(*out, answer)) r.ok = false;
  } else {
    r.ok = false;
  }
  out->bodies = codec::read(r, *in.mutable_bodies());
  out->waiters = in.waiters();
  out->is_polled = in.is_polled();
  std::size_t places = 0;
  for (const auto& undo : in.claimed_before()) {
    places += static_cast<std::size_t>(undo.places_size());
    out->claimed_before.push_back(codec::read(undo));
  }
  // The last step of those that are remembered may go over the bound by what one entry may hold.
  if (places > limits::undo_places_max + limits::entry_messages_max) r.ok = false;
  out->step = in.step();
  return out;
}

template <class Effect, class Message, class Content>
Effect read_effect(codec::reader& r, Message& in, const Content* content) {
  Effect out{{}, errc::unknown_outcome, {}};
  if (content != nullptr) out.outcome = codec::read(r, *content);
  else if (in.has_error())
    out.outcome = codec::read(r, in.error());
  else r.ok = false;
  out.bodies = codec::read(r, *in.mutable_bodies());
  return out;
}

} // namespace

std::string encode_ask(const ask_head& head, const operation& what) {
  Arena arena;
  auto& frame = begin_ask(arena, head);
  write(*frame.mutable_operation(), what);
  return finished(frame);
}
std::string encode_ask(const ask_head& head, const proposal& what) {
  const auto& [from, command, bodies, want_bodies, weight, by_ref_above] = what;
  codec::stays_local(from, weight, by_ref_above); // only the leader's own queue actors set the last two
  Arena arena;
  auto& frame = begin_ask(arena, head);
  auto& out = *frame.mutable_proposal();
  codec::write(*out.mutable_command(), command);
  codec::write(*out.mutable_bodies(), bodies);
  out.set_want_bodies(want_bodies);
  return finished(frame);
}
std::string encode_ask(const ask_head& head, const question& what) {
  const auto& [from, query, want_bodies, by_ref_above] = what;
  codec::stays_local(from, by_ref_above);
  Arena arena;
  auto& frame = begin_ask(arena, head);
  codec::write(*frame.mutable_question()->mutable_query(), query);
  frame.mutable_question()->set_want_bodies(want_bodies);
  return finished(frame);
}
std::string encode_ask(const ask_head& head, const asked_withdraw& what) {
  Arena arena;
  auto& frame = begin_ask(arena, head);
  frame.mutable_withdraw()->set_wants_result(what.wants_result);
  return finished(frame);
}
std::string encode_ask(const ask_head& head, const body_read& what) {
  const auto& [from, refs] = what;
  codec::stays_local(from);
  Arena arena;
  auto& frame = begin_ask(arena, head);
  codec::write(*frame.mutable_get_bodies(), refs);
  return finished(frame);
}

result<asked> decode_ask(std::string_view bytes) {
  if (bytes.size() > limits::forward_frame_bytes_max) return errc::too_large;
  // Not in an arena: bodies are moved out.
  proto::forward_frame in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return error{errc::malformed, "question"};
  const auto head = read_ask_head(in);
  if (!head) return error{errc::malformed, "invalid header in a forwarded read"};
  asked out{*head, asked_withdraw{in.withdraw().wants_result()}};
  const std::vector<raft::body_part> none;
  codec::reader r{none};
  if (in.has_operation()) {
    auto what = read_operation(*in.mutable_operation());
    if (!what || (what->shard.value != 0 && what->shard != head->shard)) return error{errc::malformed, "operation"};
    out.what = std::move(what);
  } else if (in.has_proposal()) {
    auto& p = *in.mutable_proposal();
    proposal what;
    what.bodies = codec::read(r, *p.mutable_bodies());
    auto command = read_command(p.command(), what.bodies);
    if (!r.ok || !command) return error{errc::malformed, "proposal"};
    what.what = std::move(*command);
    what.want_bodies = p.want_bodies();
    out.what = std::move(what);
  } else if (in.has_question()) {
    question what{{}, codec::read(r, in.question().query()), in.question().want_bodies()};
    if (!r.ok) return error{errc::malformed, "query"};
    out.what = std::move(what);
  } else if (in.has_get_bodies()) {
    out.what = body_read{{}, codec::read(r, in.get_bodies())};
    if (!r.ok) return error{errc::malformed, "body references"};
  } else if (!in.has_withdraw()) {
    return error{errc::malformed, "unknown type of forwarded read"};
  }
  return out;
}

std::optional<ask_head> asked_by(std::string_view bytes) {
  proto::forward_frame in;
  if (bytes.size() > limits::forward_frame_bytes_max ||
      !in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return std::nullopt;
  }
  return read_ask_head(in);
}

std::string encode_result(const result_head& head, const operation_result& what) {
  Arena arena;
  auto& frame = begin_result(arena, head);
  write(*frame.mutable_result(), what);
  return finished_result(head, frame);
}
std::string encode_result(const result_head& head, const reply_effect& what) {
  const auto& [to, outcome, bodies, is_retry] = what;
  codec::stays_local(to, is_retry); // only the leader's own queue actors use the latter
  Arena arena;
  auto& frame = begin_result(arena, head);
  auto& out = *frame.mutable_reply();
  if (outcome)
    codec::write_reply(*out.mutable_reply(), outcome.value());
  else
    codec::write(*out.mutable_error(), outcome.error());
  codec::write(*out.mutable_bodies(), bodies);
  return finished_result(head, frame);
}
std::string encode_result(const result_head& head, const answer_effect& what) {
  const auto& [to, outcome, bodies] = what;
  codec::stays_local(to);
  Arena arena;
  auto& frame = begin_result(arena, head);
  auto& out = *frame.mutable_answer();
  if (outcome)
    codec::write_answer(*out.mutable_answer(), outcome.value());
  else
    codec::write(*out.mutable_error(), outcome.error());
  codec::write(*out.mutable_bodies(), bodies);
  return finished_result(head, frame);
}
std::string encode_result(const result_head& head, const bodies_effect& what) {
  const auto& [to, problem, bodies] = what;
  codec::stays_local(to);
  Arena arena;
  auto& frame = begin_result(arena, head);
  frame.mutable_bodies()->set_problem(static_cast<std::uint32_t>(problem));
  codec::write(*frame.mutable_bodies()->mutable_bodies(), bodies);
  return finished_result(head, frame);
}

result<told> decode_result(std::string_view bytes) {
  if (bytes.size() > limits::forward_frame_bytes_max) return errc::too_large;
  proto::forward_frame in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return error{errc::malformed, "outcome"};
  if (in.kind() != kind_tells || in.port() == 0 || in.zone().size() > limits::name_bytes_max)
    return error{errc::malformed, "invalid header in a forwarded result"};
  told out{{in.port(), in.number(), {in.leader()}, in.zone()}, {}};
  const std::vector<raft::body_part> none;
  codec::reader r{none};
  if (in.has_result()) {
    out.what = read_result(r, *in.mutable_result());
  } else if (in.has_reply()) {
    auto& m = *in.mutable_reply();
    out.what = read_effect<reply_effect>(r, m, m.has_reply() ? &m.reply() : nullptr);
  } else if (in.has_answer()) {
    auto& m = *in.mutable_answer();
    out.what = read_effect<answer_effect>(r, m, m.has_answer() ? &m.answer() : nullptr);
  } else if (in.has_bodies()) {
    auto& m = *in.mutable_bodies();
    out.what = bodies_effect{{}, codec::read_code(r, m.problem()), codec::read(r, *m.mutable_bodies())};
  } else {
    r.ok = false;
  }
  if (!r.ok) return error{errc::malformed, "inconsistent forwarded result"};
  return out;
}

std::optional<std::uint32_t> port_told(std::string_view bytes) {
  // Fields 1 and 2 of every frame, in this order: each encoder writes them so, and neither is ever 0.
  byte_reader in(bytes);
  if (in.u8() != 0x08 || in.varint() != kind_tells || in.u8() != 0x10) return std::nullopt;
  const auto port = in.varint();
  if (!in.ok() || port == 0 || port > 0xFFFFFFFF) return std::nullopt;
  return static_cast<std::uint32_t>(port);
}

} // namespace burrow
