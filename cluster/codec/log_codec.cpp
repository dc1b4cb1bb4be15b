#include "cluster/codec/log_codec.hpp"

#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/machine_limits.hpp"

#include <google/protobuf/arena.h>

#include <array>
#include <utility>

namespace burrow::codec {

std::string encode_command(const logged_command& command) {
  const auto& [now, entry, offsets] = command;
  alignas(std::max_align_t) std::array<char, 16 * limits::kib> first_block;
  google::protobuf::Arena arena(first_block.data(), first_block.size());
  auto& m = *google::protobuf::Arena::CreateMessage<proto::logged_command>(&arena);
  m.set_time_ms(now.ms);
  m.set_wall_offset_ms(offsets.wall.count());
  m.set_date_offset_ms(offsets.date.count());
  for (const auto& c : entry.commands) write(*m.add_commands(), c);
  return m.SerializeAsString();
}

result<logged_command> decode_command(std::string_view bytes, const std::vector<raft::body_part>& bodies) {
  if (bytes.size() > limits::entry_bytes_max) return errc::too_large;
  google::protobuf::Arena arena;
  auto& in = *google::protobuf::Arena::CreateMessage<proto::logged_command>(&arena);
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return errc::malformed;
  if (in.commands_size() == 0) return errc::malformed;
  if (static_cast<std::size_t>(in.commands_size()) > limits::entry_commands_max) return errc::too_large;
  reader r{bodies};
  logged_command out{{in.time_ms()}, {}, {duration{in.wall_offset_ms()}, duration{in.date_offset_ms()}}};
  out.what.commands.reserve(static_cast<std::size_t>(in.commands_size()));
  for (const auto& c : in.commands()) {
    auto command = read(r, c);
    if (!r.ok) return errc::malformed;
    if (auto fine = check_limits(command); !fine) return fine.error();
    out.what.commands.push_back(std::move(command));
  }
  return out;
}

} // namespace burrow::codec
