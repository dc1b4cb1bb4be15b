#include "actors/gateway/aws/sns/parameters.hpp"

#include "actors/text/json_scan.hpp"

#include <algorithm>
#include <map>

namespace burrow::sns {

parameters::parameters(sqs::pairs& all)
    : sorted_(all) {
  std::ranges::stable_sort(all, {}, &parameter::first);
}

std::string_view parameters::name_of(const parameter& one) const {
  return std::string_view{one.first}.substr(std::min(prefix_bytes_, one.first.size()));
}

std::optional<std::string_view> parameters::find(std::string_view name) const {
  const auto after = std::ranges::upper_bound(sorted_, name, {}, [this](const parameter& one) { return name_of(one); });
  if (after == sorted_.begin() || name_of(*std::prev(after)) != name) return std::nullopt;
  return std::prev(after)->second;
}

std::vector<parameters> parameters::members(std::string_view prefix) const {
  const auto start = std::string{prefix} + '.';
  const auto index_of = [&](std::size_t at) {
    const auto name = name_of(sorted_[at]);
    const auto rest = name.starts_with(start) ? name.substr(start.size()) : std::string_view{};
    return rest.substr(0, rest.find('.'));
  };
  // A dot sorts before the digits, so the parameters of one member are adjacent.
  std::map<std::int64_t, parameters> numbered;
  for (std::size_t first = 0, end = 0; first < sorted_.size(); first = end) {
    const auto index = index_of(first);
    while (end < sorted_.size() && index_of(end) == index) ++end;
    if (const auto number = json_natural(index))
      numbered.emplace(
          *number, parameters{sorted_.subspan(first, end - first), prefix_bytes_ + start.size() + index.size() + 1});
  }
  std::vector<parameters> out;
  out.reserve(numbered.size());
  for (const auto& [number, member] : numbered) out.push_back(member);
  return out;
}

std::vector<std::string> parameters::texts(std::string_view prefix) const {
  std::vector<std::string> out;
  for (const auto& member : members(prefix)) out.emplace_back(member.text(""));
  return out;
}

sqs::pairs parameters::entries(std::string_view prefix, std::string_view key, std::string_view value) const {
  sqs::pairs out;
  for (const auto& member : members(prefix)) out.emplace_back(member.text(key), member.text(value));
  return out;
}

sqs::pairs parameters::attributes() const {
  std::map<std::string_view, std::string_view> by_name;
  for (const auto& entry : members("Attributes.entry")) by_name[entry.text("key")] = entry.text("value");
  sqs::pairs out;
  out.reserve(by_name.size());
  for (const auto& [name, value] : by_name) out.emplace_back(name, value);
  return out;
}

} // namespace burrow::sns
