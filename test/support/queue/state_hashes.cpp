#include "test/support/queue/state_hashes.hpp"

#include "cluster/base/bytes.hpp"
#include "test/support/source_directory.hpp"

#include <fstream>
#include <set>
#include <sstream>

namespace burrow::test {

void state_history::add(const queue::delta& changes) {
  std::string bytes;
  byte_writer out(bytes);
  out.hash(hash_);
  for (const auto& change : changes.changes) {
    const auto new_hash = change.value ? hash_of(change.key, *change.value) : hash_of(change.key);
    if (new_hash != change.old_hash) out.hash(new_hash);
  }
  std::set<std::pair<std::uint64_t, std::uint64_t>> erased;
  for (const auto& body : changes.bodies_erased) erased.emplace(body.index.value, body.n);
  for (const auto& [index, number] : erased) {
    out.u64(index);
    out.u64(number);
  }
  hash_ = hash_of(bytes);
}

std::string state_history::line(std::string_view log, std::uint16_t version, std::uint64_t seed) const {
  std::ostringstream out;
  out << log << " version " << version << " seed " << seed << ' ' << std::hex << hash_.low;
  return out.str();
}

bool is_recorded_state(const std::string& line) {
  std::ifstream file(std::string(source_directory()) + "/test/golden/state-hashes.txt");
  for (std::string recorded; std::getline(file, recorded);)
    if (recorded == line) return true;
  return false;
}

} // namespace burrow::test
