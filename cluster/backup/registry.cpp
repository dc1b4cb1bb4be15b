#include "cluster/backup/registry.hpp"

#include "cluster/base/bytes.hpp"

#include <algorithm>

namespace burrow::backup {

std::string encode(const lease& value) {
  std::string bytes;
  byte_writer out(bytes);
  out.u64(value.job);
  out.u64(value.node.value);
  out.u64(static_cast<std::uint64_t>(value.began.ms));
  out.u64(static_cast<std::uint64_t>(value.until.ms));
  out.u8(value.finished ? 1 : 0);
  out.sized(value.status);
  return bytes;
}

lease decode_lease(std::string_view bytes) {
  byte_reader in(bytes);
  const auto time = [&] { return instant{static_cast<std::int64_t>(in.u64())}; };
  lease value{in.u64(), {in.u64()}, time(), time(), in.u8() != 0, std::string(in.sized())};
  return in.ok() ? value : lease{};
}

instant next_backup_time(instant last_success, instant last_job_end, duration every, instant now) {
  constexpr duration retry_pause_max = std::chrono::minutes{5};
  // A time far in the future came from a wrong clock, and must not stop the schedule.
  const auto after = [&](instant time, duration wait) {
    return time == no_instant || time > now + every ? no_instant : time + wait;
  };
  return std::max(after(last_success, every), after(last_job_end, std::min(every / 4, retry_pause_max)));
}

restore_record restore_record::followed_by(const hash128& next, instant now) const {
  if (is_continued_by(next)) return *this;
  // The time keeps lives ascending in a restored cluster, whose shards remember them but whose registry does not.
  return {next, std::max(life + 1, static_cast<std::uint64_t>(now.ms)), false};
}

std::string encode(const restore_record& value) {
  std::string bytes;
  byte_writer out(bytes);
  out.hash(value.request);
  out.u64(value.life);
  out.u8(value.finished ? 1 : 0);
  return bytes;
}

restore_record decode_restore_record(std::string_view bytes) {
  byte_reader in(bytes);
  const restore_record value{in.hash(), in.u64(), in.u8() != 0};
  return in.ok() ? value : restore_record{};
}

} // namespace burrow::backup
