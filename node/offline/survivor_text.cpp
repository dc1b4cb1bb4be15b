#include "node/offline/survivor_text.hpp"

#include "cluster/base/limits.hpp"
#include "node/offline/backup_manifest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

std::string hex(std::uint64_t n) { return fmt::format("{:016x}", n); }

/// 16 digits; `good` stays as it is or becomes false.
std::uint64_t number(std::string_view text, bool& good) {
  std::uint64_t out = 0;
  const auto* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out, 16);
  good = good && text.size() == 16 && read.ec == std::errc{} && read.ptr == end;
  return out;
}

} // namespace

json to_json(const placement::survivor& what) {
  json out{{"node", what.self.name},       {"node_id", hex(what.self.node.value)},
           {"zone", what.self.zone},       {"cluster_id", hex_id(what.cluster)},
           {"cluster", what.self.cluster}, {"http", what.self.http},
           {"admin", what.self.admin},     {"version", what.self.version},
           {"shards", what.shards},        {"shards_per_tenant", what.shards_per_tenant},
           {"epoch", what.epoch},          {"next_replica", hex(what.next_replica.value)},
           {"copies", json::array()}};
  for (const auto& c : what.copies)
    out["copies"].push_back({{"shard", c.shard.value},
                             {"replica", hex(c.replica.value)},
                             {"term", c.term.value},
                             {"index", c.last.value},
                             {"at", c.at.ms > 0 ? time_text(c.at.ms / 1000) : ""},
                             {"at_ms", c.at.ms},
                             {"known_term", c.known.value},
                             {"life", c.life},
                             {"damaged", c.damaged}});
  return out;
}

result<placement::survivor> read_survivor(const json& from) {
  placement::survivor out;
  bool good = true;
  const auto id = [&good](const json& text) { return number(text.get<std::string>(), good); };
  try {
    const auto cluster = from.at("cluster_id").get<std::string>();
    const std::string_view halves(cluster);
    out.cluster = {number(halves.substr(0, 16), good),
                   number(halves.substr(std::min<std::size_t>(16, halves.size())), good)};
    out.self = {{id(from.at("node_id"))}, from.at("node"),  from.at("zone"),    from.at("cluster"),
                from.at("http"),          from.at("admin"), from.at("version"), placement::node_state::storage};
    out.shards = from.at("shards").get<std::uint16_t>();
    out.shards_per_tenant = from.at("shards_per_tenant").get<std::uint16_t>();
    out.epoch = from.at("epoch").get<std::uint64_t>();
    out.next_replica = {id(from.at("next_replica"))};
    for (const auto& c : from.at("copies"))
      out.copies.push_back({{c.at("shard").get<std::uint16_t>()},
                            {id(c.at("replica"))},
                            {c.at("term").get<std::uint64_t>()},
                            {c.at("index").get<std::uint64_t>()},
                            {c.at("at_ms").get<std::int64_t>()},
                            {c.at("known_term").get<std::uint64_t>()},
                            c.at("life").get<std::uint64_t>(),
                            c.at("damaged").get<bool>()});
  } catch (const json::exception&) {
    good = false;
  }
  good = good && out.shards <= limits::shards_max && placement::validate(out.self).ok();
  if (good) return out;
  return error{errc::config_invalid, "is not a node report from burrow recover --output json"};
}

} // namespace burrow
