#include "cluster/codec/status_codec.hpp"

#include "proto/status.pb.h"

namespace burrow::codec {
namespace {

/// Sums and differences of such times do not wrap.
constexpr std::int64_t time_ms_max = std::int64_t{1} << 52;

bool is_time(std::int64_t ms) { return ms >= -time_ms_max && ms <= time_ms_max; }

using wire_query = proto::node_status_question;

void write_queue_hash(proto::status_queue_hash& out, hash128 hash) {
  out.set_high(hash.high);
  out.set_low(hash.low);
}

void write_query(wire_query& out, simple_query in) { out.set_simple(static_cast<std::uint32_t>(in)); }
void write_query(wire_query& out, const history_query& in) { out.set_history_seconds(in.seconds); }
void write_query(wire_query& out, const takers_query& in) { write_queue_hash(*out.mutable_takers(), in.queue); }
void write_query(wire_query& out, const sign_outs_query& in) { out.set_sign_outs(in.entry); }
void write_query(wire_query& out, const traffic_query& in) { out.set_traffic_account(in.account); }

void write_query(wire_query& out, const audit_query& in) {
  auto& audit = *out.mutable_audit();
  audit.set_since(in.since);
  audit.set_about(in.about);
  audit.set_limit(in.limit);
  audit.set_until(in.until);
  audit.set_skip(in.skip);
}

void write_query(wire_query& out, const checkpoint_query& in) {
  auto& checkpoint = *out.mutable_checkpoint();
  checkpoint.set_action(static_cast<std::uint32_t>(in.action));
  checkpoint.set_cut(in.cut);
  for (const auto& [shard, index] : in.barriers) (*checkpoint.mutable_barriers())[shard.value] = index.value;
  checkpoint.set_family(in.family);
  checkpoint.set_from(in.from);
  checkpoint.set_to(in.to);
  checkpoint.set_offset(in.offset);
}

admin_query read_checkpoint_query(const proto::status_checkpoint_query& in) {
  if (in.action() > UINT8_MAX || in.family() > UINT8_MAX) return simple_query::unknown;
  checkpoint_query query{static_cast<checkpoint_query::kind>(in.action()), in.cut()};
  for (const auto& [shard, index] : in.barriers()) {
    if (shard > UINT16_MAX) return simple_query::unknown;
    query.barriers[{static_cast<std::uint16_t>(shard)}] = {index};
  }
  query.family = static_cast<std::uint8_t>(in.family());
  query.from = in.from();
  query.to = in.to();
  query.offset = in.offset();
  return query;
}

admin_query read_admin_query(const wire_query& in) {
  const auto& audit = in.audit();
  switch (in.query_case()) {
  case wire_query::kSimple: return static_cast<simple_query>(in.simple() > UINT8_MAX ? 0 : in.simple());
  case wire_query::kHistorySeconds: return history_query{in.history_seconds()};
  case wire_query::kTakers: return takers_query{{in.takers().high(), in.takers().low()}};
  case wire_query::kAudit: return audit_query{audit.since(), audit.about(), audit.limit(), audit.until(), audit.skip()};
  case wire_query::kSignOuts: return sign_outs_query{in.sign_outs()};
  case wire_query::kCheckpoint: return read_checkpoint_query(in.checkpoint());
  case wire_query::kTrafficAccount: return traffic_query{in.traffic_account()};
  case wire_query::QUERY_NOT_SET: break;
  }
  return simple_query::unknown;
}

} // namespace

std::string encode_status(const status_message& m) {
  proto::node_status out;
  if (const auto* const q = std::get_if<status_question>(&m)) {
    out.mutable_question()->set_number(q->number);
    std::visit([&](const auto& query) { write_query(*out.mutable_question(), query); }, q->query);
  } else {
    const auto& a = std::get<status_answer>(m);
    auto& to = *out.mutable_answer();
    to.set_number(a.number);
    to.set_heard_ms(a.heard.ms);
    to.set_said_ms(a.said.ms);
    to.set_text(a.text);
  }
  return out.SerializeAsString();
}

result<status_message> decode_status(std::string_view bytes) {
  if (bytes.size() > limits::control_order_bytes_max) return errc::too_large;
  proto::node_status in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return errc::malformed;
  if (in.has_question())
    return status_message{status_question{in.question().number(), read_admin_query(in.question())}};
  if (!in.has_answer()) return errc::malformed;
  const auto& a = in.answer();
  if (a.text().size() > status_text_max) return errc::too_large;
  if (!is_time(a.heard_ms()) || !is_time(a.said_ms())) return errc::malformed;
  return status_message{status_answer{a.number(), {a.heard_ms()}, {a.said_ms()}, a.text()}};
}

} // namespace burrow::codec
