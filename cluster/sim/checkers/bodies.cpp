#include "cluster/sim/checkers/bodies.hpp"

namespace burrow::sim {

void bodies::inserted(const std::vector<shared_bytes>& bytes) {
  for (const auto& body : bytes) inserted_.emplace(hash_of(body.view()), body);
}

void bodies::responded(duration now, std::uint64_t number, const std::vector<queue::body_ref>& refs,
                       const std::vector<shared_bytes>& included, std::uint32_t by_ref_above, findings& found) {
  open_.emplace(number, open_response{refs, now});
  for (std::size_t i = 0; i < refs.size(); ++i) {
    if (i < included.size() && included[i].present() == (refs[i].size <= by_ref_above)) continue;
    found.add("bodies", "the leader left the wrong bodies out of operation " + std::to_string(number));
  }
}

void bodies::delivered(std::uint64_t number, const std::vector<shared_bytes>& bytes, findings& found) {
  const auto name = "operation " + std::to_string(number);
  const auto response = open_.extract(number);
  if (response.empty()) return found.add("bodies", name + " ends twice");
  if (bytes.empty()) return;
  const auto& refs = response.mapped().refs;
  if (bytes.size() != refs.size()) return found.add("bodies", name + " delivers the wrong number of bodies");
  for (std::size_t i = 0; i < refs.size(); ++i) {
    const auto original = inserted_.find(refs[i].hash);
    if (original != inserted_.end() && original->second == bytes[i]) continue;
    found.add("bodies", name + " delivers \"" + std::string(bytes[i].view()) + "\", which is not its message's body");
  }
}

void bodies::check_time(duration now, findings& found) const {
  for (const auto& [number, response] : open_) {
    if (now - response.since <= body_fetcher::read_timeout + duration{1'000}) continue;
    found.add("bodies", "operation " + std::to_string(number) + " still waits for its bodies");
  }
}

} // namespace burrow::sim
