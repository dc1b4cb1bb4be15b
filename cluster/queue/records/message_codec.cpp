// The value of a message key: two words of flags say what is there, so that a plain message costs few bytes.
#include "cluster/queue/records/part_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/queue/records/times.hpp"

namespace burrow::queue {

namespace {

// Part of the disk format: never renumber. A bit that is set says that the field follows, in this order.
enum flag : std::uint32_t {
  own_number = 1U << 0, // id.number() is not the place (it came from another shard)
  named = 1U << 1,
  replaced = 1U << 2, // created later than the id says
  expires = 1U << 3,
  hidden = 1U << 4,
  claim = 1U << 5,
  claims = 1U << 6,
  changed = 1U << 7,
  claimed = 1U << 8,
  in_ttl_order = 1U << 9,
  ttl_group = 1U << 10,
  content_type = 1U << 11,
  meta = 1U << 12,
  priority = 1U << 13,
  group = 1U << 14,
  sender = 1U << 15,
  producer = 1U << 16,
  trace = 1U << 17,
  persistent_set = 1U << 18,
  persistent = 1U << 19,
  dead_letter = 1U << 20,
  lined = 1U << 21,
  ended = 1U << 22,
  unnamed = 1U << 23,
  ttl_from = 3U << 24, // a ttl_source; no field follows
  first_claimed = 1U << 26,
  trailer = 1U << 27,
  ttl_restarted = 1U << 28,
  reprieved = 1U << 29,
  body_shared = 1U << 30,
  surcharged = 1U << 31,
};
constexpr unsigned ttl_from_shift = 24;
constexpr std::uint64_t visible_since_flag = std::uint64_t{1} << 32; // the first of the second word
constexpr std::uint64_t last_error_flag = std::uint64_t{1} << 33, rerun_flag = std::uint64_t{1} << 34;
constexpr std::uint64_t rejected_flag = std::uint64_t{1} << 35; // no field follows
constexpr std::uint64_t stack_flag = std::uint64_t{1} << 36, release_reason_flag = std::uint64_t{1} << 37;
constexpr std::uint64_t job_flags = last_error_flag | rerun_flag | rejected_flag | release_reason_flag;
constexpr std::uint64_t holder_flag = std::uint64_t{1} << 38;
constexpr std::uint64_t runs_now_flag = std::uint64_t{1} << 39, republished_flag = std::uint64_t{1} << 42; // no fields
constexpr std::uint64_t copied_flag = std::uint64_t{1} << 40, topic_flag_bit = std::uint64_t{1} << 41;
constexpr std::uint64_t lacks_receipt_flag = std::uint64_t{1} << 43; // no field follows
constexpr std::uint64_t copies_from_flag = std::uint64_t{1} << 44;
constexpr std::uint64_t parent_flag = std::uint64_t{1} << 45, part_flag = std::uint64_t{1} << 46;
constexpr std::uint64_t due_date_flag = std::uint64_t{1} << 48;
constexpr std::uint64_t expired_claims_flag = std::uint64_t{1} << 49, overrun_flag = std::uint64_t{1} << 50;
constexpr std::uint64_t valid_claim_flag = std::uint64_t{1} << 51;
// No field follows these.
constexpr std::uint64_t outlives_ttl_flag = std::uint64_t{1} << 52, postponed_flag = std::uint64_t{1} << 53;
constexpr unsigned lateness_shift = 54; // two bits
constexpr std::uint64_t redriven_flag = std::uint64_t{1} << 56, progress_text_flag = std::uint64_t{1} << 57;

std::int64_t made_ms(const message_id& id) { return static_cast<std::int64_t>(id.high >> 16); }

std::uint32_t attribute_flags(const message_attributes& a) {
  return (a.content_type.empty() ? 0U : content_type) | (a.meta.empty() ? 0U : meta) |
         (a.priority == 0 ? 0U : priority) | (a.group.empty() ? 0U : group) | (a.sender.empty() ? 0U : sender) |
         (a.producer.empty() ? 0U : producer) | (a.traceparent.empty() && a.tracestate.empty() ? 0U : trace) |
         (a.persistent ? persistent_set : 0U) | (a.persistent.value_or(false) ? persistent : 0U) |
         (a.trailer_bytes == 0 ? 0U : trailer);
}
std::uint32_t flags_of(const stored_message& x) {
  const message& m = x.item;
  return (m.id.number() == m.place.value ? 0U : own_number) | (m.name.empty() ? 0U : named) |
         (m.created.ms == made_ms(m.id) ? 0U : replaced) | (m.expires == no_instant ? 0U : expires) |
         (m.hidden_until == no_instant ? 0U : hidden) | (m.claim.value == 0 ? 0U : claim) |
         (m.claims == 0 && m.claims_total == 0 ? 0U : claims) | (x.changed ? changed : 0U) |
         (m.claimed ? claimed : 0U) | (m.in_ttl_order ? in_ttl_order : 0U) | (x.ttl_group == 0 ? 0U : ttl_group) |
         attribute_flags(m.attributes) | (m.dead_letter ? dead_letter : 0U) | (x.lined ? lined : 0U) |
         (x.ended ? ended : 0U) | (x.unnamed ? unnamed : 0U) |
         (static_cast<std::uint32_t>(m.ttl_from) << ttl_from_shift) |
         (m.first_claimed == no_instant ? 0U : first_claimed) | (m.ttl_restarted == no_instant ? 0U : ttl_restarted) |
         (x.reprieved ? reprieved : 0U) | (m.body.shared ? body_shared : 0U) | (x.surcharge == 0 ? 0U : surcharged);
}

void write_attributes(byte_writer& out, const message_attributes& a, std::uint32_t flags) {
  if (flags & content_type) out.sized(a.content_type);
  if (flags & meta) {
    out.varint(a.meta.size());
    for (const auto& [name, value] : a.meta) {
      out.sized(name);
      out.sized(value);
    }
  }
  if (flags & priority) out.u8(a.priority);
  if (flags & group) out.sized(a.group);
  if (flags & sender) out.sized(a.sender);
  if (flags & producer) out.sized(a.producer);
  if (flags & trace) {
    out.sized(a.traceparent);
    out.sized(a.tracestate);
  }
  if (flags & trailer) out.varint(a.trailer_bytes);
}
void read_attributes(byte_reader& in, message_attributes& a, std::uint32_t flags) {
  if (flags & content_type) a.content_type = in.sized();
  if (flags & meta) {
    for (auto n = in.varint(); n > 0 && in.ok(); --n) {
      std::string name(in.sized());
      a.meta.insert_or_assign(std::move(name), std::string(in.sized()));
    }
  }
  if (flags & priority) a.priority = in.u8();
  if (flags & group) a.group = in.sized();
  if (flags & sender) a.sender = in.sized();
  if (flags & producer) a.producer = in.sized();
  if (flags & trace) {
    a.traceparent = in.sized();
    a.tracestate = in.sized();
  }
  if (flags & persistent_set) a.persistent = (flags & persistent) != 0;
  if (flags & trailer) a.trailer_bytes = static_cast<std::uint32_t>(in.varint());
}

void write_origin(byte_writer& out, const dead_letter_origin& o) {
  out.sized(o.queue);
  out.varint(o.shard.value);
  out.sized(o.id);
  out.sized(o.reason);
  out.varint(o.claims);
  out.varint(static_cast<std::uint64_t>(o.at.ms));
  out.u8(o.hops);
}
dead_letter_origin read_origin(byte_reader& in) {
  dead_letter_origin o;
  o.queue = in.sized();
  o.shard = {static_cast<std::uint16_t>(in.varint())};
  o.id = in.sized();
  o.reason = in.sized();
  o.claims = static_cast<std::uint32_t>(in.varint());
  o.at = {static_cast<std::int64_t>(in.varint())};
  o.hops = in.u8();
  return o;
}

std::uint64_t job_flags_of(const message& m) {
  return (m.last_error ? last_error_flag : 0) | (m.rerun_at == no_instant ? 0 : rerun_flag) |
         (m.rejected ? rejected_flag : 0) | (m.last_error && !m.last_error->stack.empty() ? stack_flag : 0) |
         (m.notes.release_reason.empty() ? 0 : release_reason_flag);
}
void write_job_fields(byte_writer& out, const message& m) {
  if (m.last_error) {
    out.sized(m.last_error->text);
    out.varint(ms(m.last_error->at));
    if (!m.last_error->stack.empty()) out.sized(m.last_error->stack);
  }
  if (m.rerun_at != no_instant) out.varint(ms(m.rerun_at));
  if (!m.notes.release_reason.empty()) out.sized(m.notes.release_reason);
}
void read_job_fields(byte_reader& in, message& m, std::uint64_t flags) {
  if (flags & last_error_flag) {
    job_error& last = m.last_error.emplace();
    last.text = in.sized();
    last.at = read_instant(in);
    if (flags & stack_flag) last.stack = in.sized();
  }
  if (flags & rerun_flag) m.rerun_at = read_instant(in);
  if (flags & release_reason_flag) m.notes.release_reason = in.sized();
  m.rejected = (flags & rejected_flag) != 0;
}

std::uint64_t progress_flags_of(const stored_message& stored) {
  const message& item = stored.item;
  return (item.notes.expired_claims == 0 ? 0 : expired_claims_flag) |
         (item.overrun_from == no_instant ? 0 : overrun_flag) |
         (stored.first_valid_claim.value == 0 ? 0 : valid_claim_flag) | (item.outlives_ttl ? outlives_ttl_flag : 0) |
         (item.postponed ? postponed_flag : 0) | (static_cast<std::uint64_t>(item.lateness) << lateness_shift);
}
void write_progress_fields(byte_writer& out, const stored_message& stored) {
  if (stored.item.notes.expired_claims != 0) out.u8(stored.item.notes.expired_claims);
  if (stored.item.overrun_from != no_instant) out.varint(ms(stored.item.overrun_from));
  if (stored.first_valid_claim.value != 0) out.varint(stored.first_valid_claim.value);
}
void read_progress_fields(byte_reader& in, stored_message& stored, std::uint64_t flags) {
  if (flags & expired_claims_flag) stored.item.notes.expired_claims = in.u8();
  if (flags & overrun_flag) stored.item.overrun_from = read_instant(in);
  if (flags & valid_claim_flag) stored.first_valid_claim = {in.varint()};
  stored.item.outlives_ttl = (flags & outlives_ttl_flag) != 0;
  stored.item.postponed = (flags & postponed_flag) != 0;
  stored.item.lateness = static_cast<late_retry>((flags >> lateness_shift) & 3U);
}

std::uint64_t worker_flags_of(const message& item) {
  return (item.notes.holder ? holder_flag : 0) | (item.notes.runs_now ? runs_now_flag : 0) |
         (item.notes.republished ? republished_flag : 0) | (item.notes.lacks_receipt ? lacks_receipt_flag : 0);
}
/// The later times are stored as distances from the claim, which are short.
void write_holder(byte_writer& out, const claim_holder& holder) {
  out.sized(holder.worker);
  out.varint(ms(holder.claimed));
  out.varint(ms(holder.heard) - ms(holder.claimed));
  out.varint(holder.started == no_instant ? 0 : ms(holder.started) - ms(holder.claimed) + 1);
}
void read_holder(byte_reader& in, claim_holder& holder) {
  holder.worker = in.sized();
  holder.claimed = read_instant(in);
  const auto after_claim = [&](std::uint64_t distance) {
    return instant{static_cast<std::int64_t>(ms(holder.claimed) + distance)};
  };
  holder.heard = after_claim(in.varint());
  if (const std::uint64_t started = in.varint(); started != 0) holder.started = after_claim(started - 1);
}

std::uint64_t link_flags_of(const message& item) {
  return (item.parent ? parent_flag : 0) | (item.part ? part_flag : 0);
}
void write_links(byte_writer& out, const message& item) {
  if (item.parent) write_link(out, *item.parent);
  if (item.part) write_link(out, *item.part);
}
void read_links(byte_reader& in, message& item, std::uint64_t flags) {
  if ((flags & parent_flag) != 0) read_link(in, item.parent.emplace());
  if ((flags & part_flag) != 0) read_link(in, item.part.emplace());
}

void write_topic_origin(byte_writer& out, const topic_origin& origin) {
  out.sized(origin.topic);
  for (const message_id& id : {origin.subscription, origin.publish}) {
    out.u64(id.high);
    out.u64(id.low);
  }
  out.sized(origin.subject);
  out.u8(origin.flags);
}
void read_topic_origin(byte_reader& in, topic_origin& origin) {
  origin.topic = in.sized();
  for (message_id* id : {&origin.subscription, &origin.publish}) {
    id->high = in.u64();
    id->low = in.u64();
  }
  origin.subject = in.sized();
  origin.flags = in.u8();
}

} // namespace

std::string encode(const stored_message& x) {
  const message& m = x.item;
  const std::uint32_t flags = flags_of(x);
  std::string bytes;
  bytes.reserve(80 + m.name.size() + m.attributes.content_type.size() + (m.notes.holder ? worker_name_bytes_max : 0));
  byte_writer out(bytes);
  const bool is_copied = m.attributes.copy_hops > 0 || !m.attributes.original_id.empty();
  out.varint(flags | job_flags_of(m) | (is_copied ? copied_flag : 0) |
             (x.visible_since == no_instant ? 0 : visible_since_flag) | (m.attributes.topic ? topic_flag_bit : 0) |
             (m.due_date == no_instant ? 0 : due_date_flag) | progress_flags_of(x) |
             (m.redriven.count == 0 ? 0 : redriven_flag) | (m.notes.progress.empty() ? 0 : progress_text_flag) |
             worker_flags_of(m) | (m.notes.copies_from == place{} ? 0 : copies_from_flag) | link_flags_of(m));
  // The mark takes the top bit of the time, which is always clear. A flag would lengthen every record.
  out.u64(m.id.high | (m.id.low & message_id::mark));
  if (flags & own_number) out.u64(m.id.number());
  if (flags & named) out.sized(m.name);
  out.varint(m.body.index.value);
  out.varint(m.body.n);
  out.varint(m.body.size);
  out.hash(m.body.hash);
  out.varint(m.revision);
  if (flags & replaced) out.u64(static_cast<std::uint64_t>(m.created.ms));
  if (flags & expires) out.varint(static_cast<std::uint64_t>(m.expires.ms));
  if (flags & hidden) {
    out.varint(static_cast<std::uint64_t>(m.hidden_until.ms));
    out.varint(x.hide_group);
  }
  if (flags & claim) out.varint(m.claim.value);
  if (flags & claims) {
    out.varint(m.claims);
    out.varint(m.claims_total);
  }
  if (flags & ttl_group) out.varint(x.ttl_group);
  write_attributes(out, m.attributes, flags);
  if (flags & dead_letter) write_origin(out, *m.dead_letter);
  if (flags & first_claimed) out.varint(ms(m.first_claimed));
  if (flags & ttl_restarted) out.varint(ms(m.ttl_restarted));
  if (flags & surcharged) out.varint(x.surcharge);
  if (x.visible_since != no_instant) out.varint(ms(x.visible_since));
  write_job_fields(out, m);
  if (is_copied) {
    out.u8(m.attributes.copy_hops);
    out.sized(m.attributes.original_id);
  }
  if (m.attributes.topic) write_topic_origin(out, *m.attributes.topic);
  if (m.due_date != no_instant) out.varint(ms(m.due_date));
  write_progress_fields(out, x);
  if (m.redriven.count != 0) {
    out.varint(ms(m.redriven.at));
    out.u8(m.redriven.count);
  }
  if (!m.notes.progress.empty()) out.sized(m.notes.progress);
  if (m.notes.holder) write_holder(out, *m.notes.holder);
  if (m.notes.copies_from != place{}) out.varint(m.notes.copies_from.value);
  write_links(out, m);
  return bytes;
}

std::optional<stored_message> decode_message(place at, std::string_view bytes) {
  std::optional<stored_message> read(std::in_place);
  if (!decode_message(at, bytes, *read)) read.reset();
  return read;
}

bool decode_message(place at, std::string_view bytes, stored_message& x) {
  message& m = x.item;
  byte_reader in(bytes);
  const std::uint64_t all_flags = in.varint();
  const auto flags = static_cast<std::uint32_t>(all_flags);
  m.place = at;
  const std::uint64_t high_and_mark = in.u64();
  m.id.high = high_and_mark & ~message_id::mark;
  m.id.low = (flags & own_number ? in.u64() : at.value) | (high_and_mark & message_id::mark);
  if (flags & named) m.name = in.sized();
  m.body.index = {in.varint()};
  m.body.n = static_cast<std::uint32_t>(in.varint());
  m.body.size = static_cast<std::uint32_t>(in.varint());
  m.body.hash = in.hash();
  m.body.shared = (flags & body_shared) != 0;
  m.revision = in.varint();
  m.created = {flags & replaced ? static_cast<std::int64_t>(in.u64()) : made_ms(m.id)};
  if (flags & expires) m.expires = {static_cast<std::int64_t>(in.varint())};
  if (flags & hidden) {
    m.hidden_until = {static_cast<std::int64_t>(in.varint())};
    x.hide_group = in.varint();
  }
  if (flags & claim) m.claim = {in.varint()};
  if (flags & claims) {
    m.claims = static_cast<std::uint32_t>(in.varint());
    m.claims_total = static_cast<std::uint32_t>(in.varint());
  }
  x.changed = (flags & changed) != 0;
  x.lined = (flags & lined) != 0;
  x.ended = (flags & ended) != 0;
  x.unnamed = (flags & unnamed) != 0;
  m.claimed = (flags & claimed) != 0;
  m.in_ttl_order = (flags & in_ttl_order) != 0;
  if (flags & ttl_group) x.ttl_group = in.varint();
  read_attributes(in, m.attributes, flags);
  if (flags & dead_letter) m.dead_letter = read_origin(in);
  m.ttl_from = static_cast<ttl_source>((flags & ttl_from) >> ttl_from_shift);
  if (flags & first_claimed) m.first_claimed = read_instant(in);
  if (flags & ttl_restarted) m.ttl_restarted = read_instant(in);
  if (flags & surcharged) x.surcharge = static_cast<std::uint32_t>(in.varint());
  if (all_flags & visible_since_flag) x.visible_since = read_instant(in);
  if (all_flags & job_flags) read_job_fields(in, m, all_flags);
  if (all_flags & copied_flag) {
    m.attributes.copy_hops = in.u8();
    m.attributes.original_id = in.sized();
  }
  if (all_flags & topic_flag_bit) read_topic_origin(in, m.attributes.topic.emplace());
  if (all_flags & due_date_flag) m.due_date = read_instant(in);
  read_progress_fields(in, x, all_flags);
  if (all_flags & redriven_flag) m.redriven = {read_instant(in), in.u8()};
  if (all_flags & progress_text_flag) m.notes.progress = in.sized();
  if (all_flags & holder_flag) read_holder(in, m.notes.holder.emplace());
  if (all_flags & copies_from_flag) m.notes.copies_from = {in.varint()};
  read_links(in, m, all_flags);
  m.notes.lacks_receipt = (all_flags & lacks_receipt_flag) != 0;
  m.notes.runs_now = (all_flags & runs_now_flag) != 0;
  m.notes.republished = (all_flags & republished_flag) != 0;
  x.reprieved = (flags & reprieved) != 0;
  return in.done() && m.attributes.trailer_bytes <= m.body.size;
}

} // namespace burrow::queue
