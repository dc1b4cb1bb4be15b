// A message as the queue machine keeps it: everything but the body, which it only refers to.
#pragma once

#include "cluster/base/bytes.hpp"
#include "cluster/base/ids.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/base/time.hpp"
#include "cluster/queue/types/jobs/claim_holder.hpp"
#include "cluster/queue/types/jobs/part_links.hpp"
#include "cluster/queue/types/topic.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::queue {

/// Whether this can name a tenant, a queue, a message or a group. Bytes below 0x20 separate names in keys.
[[nodiscard]] inline bool is_name(std::string_view name) {
  return !name.empty() && name.size() <= limits::name_bytes_max &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) { return c >= 0x20; });
}
[[nodiscard]] inline bool is_valid(const queue_ref& ref) { return is_name(ref.tenant) && is_name(ref.queue); }

/// Where a body lies (storage/keys.hpp, family body) and what it must hash to. An empty body is stored like any other.
struct body_ref {
  log_index index;
  std::uint32_t n = 0;
  std::uint32_t size = 0;
  hash128 hash;
  bool shared = false; ///< other messages of the shard may refer to it too (records/shared_bodies.hpp)
  bool operator==(const body_ref&) const = default;
};

/// Where a dead letter came from (native.md section 12).
struct dead_letter_origin {
  std::string queue;
  shard_id shard; ///< on which that queue lies
  std::string id; ///< what the message showed as its id there
  std::string reason;
  std::uint32_t claims = 0;
  instant at;
  std::uint8_t hops = 0; ///< dead-lettered so often since it was inserted or redriven
  bool operator==(const dead_letter_origin&) const = default;
};

inline constexpr std::size_t job_error_bytes_max = 1024, job_stack_bytes_max = 1024, release_reason_bytes_max = 256;

/// Why an attempt failed, as its worker reported it.
struct job_error {
  std::string text; ///< user text: 1 to job_error_bytes_max bytes
  instant at;
  /// The innermost frames, as user text (version_0_8). Applications show `text` to their users, but only the admin
  /// API shows this.
  std::string stack{};
  bool operator==(const job_error&) const = default;
};

/// Celery retries a task by sending it again. Its transport then puts the error and the number of the failed attempt
/// into these metadata.
inline constexpr std::string_view retry_error_meta = "retry-error", retry_attempt_meta = "retry-attempt";

/// What an insert says of a message besides its body; kept unchanged until it is replaced.
struct message_attributes {
  std::string content_type; ///< empty = application/octet-stream
  std::map<std::string, std::string> meta;
  std::uint8_t priority = 0; ///< 9 is taken first
  std::string group;         ///< empty = none
  std::string sender;        ///< who posted it, for show; empty = nobody named
  std::string producer;      ///< dedupe identity; empty = none
  std::string traceparent, tracestate;
  std::optional<bool> persistent; ///< what the insert asked for
  /// This many bytes at the end of the stored body belong to the dialect that inserted it, and are not part of the
  /// client's body. A dialect keeps large attributes there, so that they are read only when the body is.
  std::uint32_t trailer_bytes = 0;
  std::uint8_t copy_hops = 0; ///< how often a subscription has copied it as an arrival (version_webhook_controls)
  std::string original_id{};  ///< of a webhook's copy: the shown id of the message in the source
  std::optional<topic_origin> topic{}; ///< kept through moves (version_topics)
  bool operator==(const message_attributes&) const = default;
};

/// The name of the topic may still be empty.
[[nodiscard]] inline bool is_valid(const topic_origin& origin) {
  return (origin.topic.empty() || is_name(origin.topic)) && origin.subject.size() <= subject_bytes_max &&
         origin.flags <= topic_flags_all;
}

/// What an ETag stands for: a message that was put again after it was deleted has another place, and must not pass for
/// the one that was there. (Multiplied by 2^64 over the golden ratio, places that are d apart stay at least
/// 2^64 / (2.3 d) apart, which is more than anybody raises a revision.)
[[nodiscard]] constexpr std::uint64_t version_of(burrow::place at, std::uint64_t revision) {
  return at.value * 0x9E3779B97F4A7C15ULL + revision;
}

/// Where the ttl of a message came from. Part of the disk format: never renumber.
enum class ttl_source : std::uint8_t {
  unknown = 0,  ///< it was stored before version_retention
  queue = 1,    ///< a default: it follows the retention of the queue that holds it
  presumed = 2, ///< a retention can only extend it, as for an unknown one that looks like that of an SQS message
  own = 3,      ///< a request set it
};

/// What has become of retries that did not fit into a message's ttl. Part of the disk format: never renumber.
enum class late_retry : std::uint8_t {
  unknown = 0,   ///< it has had no back-off under version_job_progress
  none = 1,      ///< all have fitted
  shortened = 2, ///< one has run early, so no other will
  given_up = 3,  ///< it waits for room to move to the dead-letter queue
};

/// The last redrive of a message by an SQS move task, from version_0_5 on. SQS then shows it as a new message.
struct redrive_stamp {
  instant at{};
  std::uint8_t count = 0; ///< 0 = it was never redriven; 255 is followed by 1
  bool operator==(const redrive_stamp&) const = default;

  [[nodiscard]] redrive_stamp next(instant now) const { return {now, static_cast<std::uint8_t>(count % 255 + 1)}; }
};

/// What workers and users have said about the attempts of a message. A move or a replacement resets it, but a
/// replacement that waits for the claim keeps `holder`.
struct attempt_notes {
  /// Why a worker released it (version_0_8). The next claim clears it. It is not a `last_error`, with which a delayed
  /// job counts as retrying.
  std::string release_reason{};
  // From version_0_9.
  std::optional<claim_holder> holder{}; ///< of the claim, also after that has expired, since an extension revives it
  bool runs_now = false;                ///< a user has ended its delay, and its worker must not wait either
  bool republished = false;             ///< it was inserted with retry_error_meta
  // From version_0_10.
  bool lacks_receipt = false; ///< its claim has returned none
  /// Of a delayed replacement: its copies for subscriptions start here, and not at its own place. 0 = it has none.
  burrow::place copies_from{};
  // From version_job_progress and version_0_6.
  std::uint8_t expired_claims = 0; ///< earlier claims that ran out, since a worker last reported a failure
  std::string progress{};          ///< the last that a worker reported (jobs/status.hpp)
  bool operator==(const attempt_notes&) const = default;
};

struct message {
  message_id id;
  burrow::place place; ///< its position; shard-wide ascending, kept when replaced
  std::string name;    ///< the client's own id; empty = none
  body_ref body;
  message_attributes attributes;
  instant created;      ///< insert or last replacement
  instant expires;      ///< no_instant = never
  instant hidden_until; ///< visible at or after this; no_instant = visible
  claim_id claim;       ///< last claim that hid it; 0 = none since insert, replace, release. The receipt names it.
  bool claimed = false; ///< hidden by a claim (counts as claimed), else by a delay (counts as delayed)
  std::uint32_t claims = 0;
  std::uint32_t claims_total = 0;
  std::uint64_t revision = 1; ///< raised by PUT, POST and claims
  bool in_ttl_order = false;  ///< expires in the order of places, so the queue's one deadline serves it (sweep.hpp)
  std::optional<dead_letter_origin> dead_letter;
  ttl_source ttl_from = ttl_source::unknown;
  instant ttl_restarted{}; ///< when a move last restarted its ttl; no_instant = none has
  instant first_claimed{}; ///< since its insert or redrive; no_instant = never, or before version_first_claim
  std::optional<job_error> last_error{}; ///< kept through moves; a replacement clears it
  /// Set if it was replaced under its claim. When that claim ends, it starts again, but not before this time.
  instant rerun_at{};
  bool rejected = false; ///< a worker rejected it, and it waits for room to move to the dead-letter queue
  instant due_date{};    ///< the date that its delay stands for, if it was given as one (commands/redate.hpp)
  // From version_job_progress. A move or a replacement resets them.
  late_retry lateness = late_retry::unknown;
  bool outlives_ttl = false; ///< its last claim postpones `expires` while it lasts (retention.hpp)
  bool postponed = false;    ///< it has had attempts, but its delay is no back-off
  instant overrun_from{};    ///< the end of its ttl if `expires` is postponed; otherwise no_instant
  redrive_stamp redriven{};  ///< kept through moves and replacements, like the id
  attempt_notes notes{};
  // From version_0_10. A move keeps both.
  std::optional<parent_link> parent{}; ///< if it has sent parts; a replacement clears it
  std::optional<part_link> part{};
  bool operator==(const message&) const = default;

  /// Makes earlier receipts stale.
  void set_claim(claim_id next) {
    claim = next;
    notes.holder.reset();
    notes.lacks_receipt = false;
  }
  [[nodiscard]] bool waits_for_parts() const { return parent && parent->state == parent_state::waiting; }
  [[nodiscard]] bool is_live_part() const { return part && part->tally.value != 0; }
  [[nodiscard]] bool is_gone(instant now) const { return expires != no_instant && expires <= now; }
  [[nodiscard]] bool is_visible(instant now) const { return !is_gone(now) && hidden_until <= now; }
  [[nodiscard]] instant ttl_start() const { return ttl_restarted == no_instant ? created : ttl_restarted; }
  [[nodiscard]] instant ttl_end() const { return overrun_from == no_instant ? expires : overrun_from; }
  [[nodiscard]] std::uint64_t version() const { return version_of(place, revision); }
  /// The body as the client sent it: the stored bytes, which `body` describes, without the trailer.
  [[nodiscard]] std::string_view client_body(std::string_view stored) const {
    return attributes.trailer_bytes == 0 ? stored : stored.substr(0, body.size - attributes.trailer_bytes);
  }
  /// What this API calls its id: the name, or the 26 characters.
  [[nodiscard]] std::string shown_id() const { return name.empty() ? id.text26() : name; }
};

} // namespace burrow::queue
