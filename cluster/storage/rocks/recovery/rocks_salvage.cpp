#include "cluster/storage/rocks/recovery/rocks_salvage.hpp"

#include "cluster/storage/rocks/rocks_encoding.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <utility>
#include <vector>

namespace burrow {

namespace {

namespace fs = std::filesystem;

// The WAL's format (RocksDB wiki, "Write Ahead Log File Format"): blocks of 32 KiB; in them fragments of a masked
// CRC-32C over type and payload (4 bytes), a length (2), a type (1) and the payload, all little endian; a block's last
// 6 bytes or fewer stay empty. Recycled and compressed files look different, and we never write them.
constexpr std::size_t wal_block_bytes = std::size_t{32} * 1024, header_bytes = 7;
enum fragment_type : std::uint8_t { whole = 1, first = 2, middle = 3, last = 4 };

std::uint32_t masked_crc(std::uint8_t type, std::string_view payload) {
  const auto type_byte = static_cast<char>(type);
  return masked_crc32c({&type_byte, 1}, payload);
}

std::uint32_t little(std::string_view bytes) {
  std::uint32_t value = 0;
  for (auto at = bytes.rbegin(); at != bytes.rend(); ++at) value = (value << 8) | static_cast<std::uint8_t>(*at);
  return value;
}

void put_little(std::string& out, std::uint32_t value, int bytes) {
  for (; bytes > 0; --bytes, value >>= 8) out.push_back(static_cast<char>(value & 0xffU));
}

void append_record(std::string& out, std::string_view record) {
  bool begun = false;
  do {
    auto room = wal_block_bytes - out.size() % wal_block_bytes;
    if (room < header_bytes) {
      out.append(room, '\0');
      room = wal_block_bytes;
    }
    const auto part = record.substr(0, room - header_bytes);
    record.remove_prefix(part.size());
    const std::uint8_t type = record.empty() ? (begun ? last : whole) : (begun ? middle : first);
    put_little(out, masked_crc(type, part), 4);
    put_little(out, static_cast<std::uint32_t>(part.size()), 2);
    out.push_back(static_cast<char>(type));
    out.append(part);
    begun = true;
  } while (!record.empty());
}

using record_sink = std::function<void(std::string_view record)>;

/// Puts fragments together to records; one that lacks a part is dropped.
class assembler {
public:
  explicit assembler(record_sink sink) : sink_(std::move(sink)) {}
  void fragment(std::uint8_t type, std::string_view payload) {
    if (type == whole || type == first) {
      record_.assign(payload);
      open_ = true;
    } else if (open_) {
      record_.append(payload);
    }
    if (open_ && (type == whole || type == last)) sink_(record_);
    if (type == whole || type == last) open_ = false;
  }
  void damage() { open_ = false; }

private:
  record_sink sink_;
  std::string record_;
  bool open_ = false;
};

enum class flaw : std::uint8_t { damaged, unknown };

/// Hands on each whole record of a WAL, and says where there is none: damage, or a type of a later version.
void read_records(std::string_view wal, record_sink sink, const std::function<void(flaw)>& met) {
  assembler records(std::move(sink));
  for (std::size_t start = 0; start < wal.size(); start += wal_block_bytes) {
    auto block = wal.substr(start, wal_block_bytes);
    while (block.size() >= header_bytes) {
      const auto length = little(block.substr(4, 2));
      const auto type = static_cast<std::uint8_t>(block[6]);
      if (type == 0 && length == 0) {
        // Zeros: space that was never written, or damage. Fragments on both sides of them are not one record.
        records.damage();
        met(flaw::damaged);
        break;
      }
      const bool fits = header_bytes + length <= block.size();
      const auto payload = block.substr(header_bytes, length);
      const bool sound = fits && masked_crc(type, payload) == little(block.substr(0, 4));
      if (sound && type >= whole && type <= last) {
        records.fragment(type, payload);
      } else {
        records.damage();
        met(sound ? flaw::unknown : flaw::damaged);
      }
      // If it was the length that is damaged, what follows here will not fit its checksum either.
      block.remove_prefix(std::min<std::size_t>(block.size(), header_bytes + length));
    }
  }
}

/// Oldest first.
result<std::vector<fs::path>> wals_of(const std::string& database) {
  std::error_code failed;
  std::vector<fs::path> paths;
  fs::directory_iterator at(database, failed);
  for (const fs::directory_iterator end; !failed && at != end; at.increment(failed))
    if (at->path().extension() == ".log") paths.push_back(at->path());
  if (failed) return error{errc::io_failed, "cannot list " + database + ": " + failed.message()};
  std::ranges::sort(paths);
  return paths;
}

result<std::string> read_all(const std::filesystem::path& path) {
  std::error_code failed;
  const auto size = std::filesystem::file_size(path, failed);
  std::string bytes(failed ? 0 : size, '\0'); // an iterator would throw at a bad sector
  std::ifstream file(path, std::ios::binary);
  if (!failed && file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()))) return bytes;
  return error{errc::io_failed, "cannot read " + path.string()};
}

} // namespace

std::uint64_t first_sequence(std::string_view batch) {
  return little(batch.substr(0, 4)) | std::uint64_t{little(batch.substr(4, 4))} << 32U;
}

std::string salvage_wal(std::string_view damaged) {
  std::string out;
  read_records(damaged, [&](std::string_view record) { append_record(out, record); }, [](flaw) {});
  return out;
}

result<std::uint64_t> last_whole_sequence(const std::string& database, std::uint64_t reached) {
  const auto paths = wals_of(database);
  if (!paths) return paths.error();
  for (const auto& path : *paths) {
    const auto bytes = read_all(path);
    if (!bytes) return bytes.error();
    bool broken = false, unknown = false; // nothing behind damage or a gap would be replayed
    const auto count = [&](std::string_view record) {
      // A batch begins with its first sequence number (8 bytes) and its number of operations (4).
      if (broken || record.size() < 12) return;
      const auto begins = first_sequence(record);
      broken = reached != 0 && begins > reached + 1;
      if (!broken) reached = std::max(reached, begins + little(record.substr(8, 4)) - 1);
    };
    read_records(*bytes, count, [&](flaw what) {
      unknown = unknown || (!broken && what == flaw::unknown);
      broken = true;
    });
    if (unknown) return ~std::uint64_t{0};
    if (broken && reached == 0) break; // the very first record is lost, so no later file continues anything
  }
  return reached;
}

bool wals_end_before(const std::string& database, std::uint64_t sequence) {
  const auto paths = wals_of(database);
  const auto has_bytes = [](const fs::path& path) {
    std::error_code failed;
    return !fs::is_empty(path, failed);
  };
  if (sequence == 0 || !paths || std::ranges::none_of(*paths, has_bytes)) return false;
  const auto reached = last_whole_sequence(database, 0);
  return reached && *reached < sequence;
}

std::optional<std::uint64_t> zeroed_first_wal(const std::string& database, std::uint64_t lowest) {
  const auto paths = wals_of(database);
  if (!paths) return std::nullopt;
  for (const auto& path : *paths) {
    const auto name = path.stem().string();
    std::uint64_t number = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), number).ec != std::errc{} || number < lowest) continue;
    std::array<char, header_bytes> header{};
    if (!std::ifstream(path, std::ios::binary).read(header.data(), header.size())) continue;
    const bool zeroed = header[4] == 0 && header[5] == 0 && header[6] == 0; // length and type
    return zeroed ? std::optional(number) : std::nullopt;
  }
  return std::nullopt;
}

result<void> salvage_wals(const std::string& database, const std::string& kept) {
  const auto paths = wals_of(database);
  if (!paths) return paths.error();
  std::error_code failed;
  for (const auto& path : *paths) {
    const auto bytes = read_all(path);
    if (!bytes) return bytes.error();
    const auto readable = salvage_wal(*bytes);
    if (bytes->starts_with(readable) && bytes->find_first_not_of('\0', readable.size()) == bytes->npos) continue;
    fs::create_directories(kept, failed);
    if (!failed) fs::copy_file(path, fs::path(kept) / path.filename(), fs::copy_options::skip_existing, failed);
    if (failed) return error{errc::io_failed, "cannot preserve " + path.string() + ": " + failed.message()};
    std::ofstream file(path, std::ios::binary | std::ios::trunc);
    file.write(readable.data(), static_cast<std::streamsize>(readable.size()));
    file.close();
    if (!file) return error{errc::io_failed, "cannot write " + path.string()};
  }
  return {};
}

} // namespace burrow
