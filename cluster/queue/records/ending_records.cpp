#include "cluster/queue/records/ending_records.hpp"

#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/records/times.hpp"
#include "cluster/queue/types/stored_size.hpp"

namespace burrow::queue {
namespace {

constexpr char endings_family = 0x30;
constexpr std::uint64_t ending_fixed_bytes = 96;

std::string ending_key_prefix(queue_number number, key::kind kind, std::size_t rest_bytes) {
  std::string prefix = key::everything(number);
  prefix.reserve(key::kind_bytes + rest_bytes);
  prefix.push_back(static_cast<char>(kind));
  return prefix;
}

using ending_section = tagged_section<>;

} // namespace

std::string key::ending(queue_number number, std::string_view id) {
  std::string bytes = ending_key_prefix(number, kind::ending, id.size());
  bytes.append(id);
  return bytes;
}

std::string key::ending_time(queue_number number, const ending_index_key& parts) {
  std::string bytes =
      ending_key_prefix(number, kind::ending_time, sizeof parts.ended + sizeof parts.bytes + parts.id.size());
  byte_writer out(bytes);
  out.u64(ms(parts.ended));
  out.u32(parts.bytes);
  out.raw(parts.id);
  return bytes;
}

ending_index_key key::split_ending_time(std::string_view key) {
  byte_reader in(key.substr(kind_bytes));
  return {{static_cast<std::int64_t>(in.u64())}, in.u32(), in.rest()};
}

std::uint32_t key::indexed_ending_bytes(std::string_view key) {
  const bool is_index = key.size() > kind_bytes && key.front() == endings_family && kind_of(key) == kind::ending_time;
  return is_index ? split_ending_time(key).bytes : 0;
}

std::uint32_t ending_bytes(std::string_view id, const job_status& ending) {
  const std::size_t texts = ending.progress.size() + ending.result.size() + error_bytes(ending.last_error) +
                            ending.dead_queue.size() + ending.dead_reason.size() + ending.kind.size() +
                            ending.task_id.size();
  return static_cast<std::uint32_t>(ending_fixed_bytes + 2 * id.size() + texts);
}

std::string encode(const job_status& ending) {
  std::string bytes;
  bytes.reserve(ending_bytes({}, ending));
  byte_writer out(bytes);
  ending_section::write(out, ending);
  out.u8(static_cast<std::uint8_t>(ending.state));
  out.u8(static_cast<std::uint8_t>(ending.result_omitted));
  out.u64(ending.id.high);
  out.u64(ending.id.low);
  out.varint(ending.attempts);
  for (const instant time : {ending.created, ending.ended}) out.varint(ms(time));
  for (const auto* text : {&ending.progress, &ending.result, &ending.dead_queue, &ending.dead_reason}) out.sized(*text);
  out.sized(ending.last_error ? std::string_view(ending.last_error->text) : std::string_view{});
  if (ending.last_error) out.varint(ms(ending.last_error->at));
  if (ending.kind.empty() && ending.task_id.empty() && !ending.running) return bytes; // as before version_0_9
  out.sized(ending.kind);
  out.sized(ending.task_id);
  out.varint(ending.running ? static_cast<std::uint64_t>(ending.running->count()) + 1 : 0);
  return bytes;
}

std::optional<job_status> decode_ending(std::string_view bytes) {
  byte_reader in(bytes);
  job_status ending;
  if (!ending_section::read(in, ending)) return std::nullopt;
  ending.state = static_cast<job_state>(in.u8());
  ending.result_omitted = static_cast<result_omission>(in.u8());
  ending.id = {in.u64(), in.u64()};
  ending.attempts = static_cast<std::uint32_t>(in.varint());
  for (instant* time : {&ending.created, &ending.ended}) *time = read_instant(in);
  for (auto* text : {&ending.progress, &ending.result, &ending.dead_queue, &ending.dead_reason}) *text = in.sized();
  if (const auto text = in.sized(); !text.empty()) ending.last_error = job_error{std::string(text), read_instant(in)};
  if (in.left() > 0) {
    ending.kind = in.sized();
    ending.task_id = in.sized();
    if (const std::uint64_t running = in.varint(); running != 0) ending.running = duration{running - 1};
  }
  const bool is_known = ending.state <= job_state::dropped && ending.result_omitted <= result_omission::invalid;
  if (!in.done() || !is_known || !ending.has_ended()) return std::nullopt;
  return ending;
}

std::string encode_ending_hash(const hash128& hash) {
  std::string bytes;
  byte_writer(bytes).hash(hash);
  return bytes;
}

} // namespace burrow::queue
