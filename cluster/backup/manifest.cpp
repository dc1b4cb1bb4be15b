#include "cluster/backup/manifest.hpp"

#include "cluster/queue/types/version.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <limits>

namespace burrow::backup {
namespace {

using json = nlohmann::ordered_json;

// The checksum covers the text between these, so that it can be checked before anything is parsed.
constexpr std::string_view before_checksum = R"({"checksum":")", before_content = R"(","backup":)",
                           after_content = "}\n";
constexpr std::size_t hash_digits = 32, shards_max = 1024;
/// Leaves room for the gap that a restore adds, in the 48 bits that a place has for its index.
constexpr std::uint64_t index_max = std::uint64_t{1} << 47;

json object_json(const object_ref& object) { return {{"size", object.size}, {"hash", hex_of(object.hash)}}; }

json shard_json(const shard_copy& copy) {
  json state = json::array(), bodies = json::array();
  for (const auto& object : copy.state) state.push_back(object_json(object));
  for (const auto& object : copy.bodies) {
    bodies.push_back(object_json(object.content));
    bodies.back().update({{"first", object.first.value}, {"last", object.last.value}});
  }
  json out{{"shard", copy.shard.value},
           {"life", copy.life},
           {"index", copy.applied.index.value},
           {"term", copy.applied.term.value},
           {"machine_version", copy.applied.machine_version},
           {"time_ms", copy.applied.time.ms},
           {"state_hash", hex_of(copy.applied.state_hash)},
           {"messages", copy.messages},
           {"message_bytes", copy.message_bytes},
           {"state", std::move(state)},
           {"bodies", std::move(bodies)}};
  if (const auto& offsets = copy.applied.offsets; offsets != clock_offsets{})
    out.update({{"wall_offset_ms", offsets.wall.count()}, {"date_offset_ms", offsets.date.count()}});
  return out;
}

/// Reads fields of the expected types. After any mismatch `ok` is false, and the values must not be used.
struct field_reader {
  bool ok = true;

  const json& field(const json& from, const char* name, json::value_t type) {
    static const json none;
    const auto found = from.find(name);
    if (found != from.end() && found->type() == type) return *found;
    ok = false;
    return none;
  }
  template <class Number = std::uint64_t>
  Number number(const json& from, const char* name, std::uint64_t max = std::numeric_limits<Number>::max()) {
    const auto& value = field(from, name, json::value_t::number_unsigned);
    ok = ok && value.get<std::uint64_t>() <= max;
    return ok ? value.get<Number>() : 0;
  }
  /// 0 if it is absent.
  duration offset(const json& from, const char* name) {
    const auto found = from.find(name);
    if (found == from.end()) return duration{0};
    ok = ok && found->is_number_integer();
    return duration{ok ? found->get<std::int64_t>() : 0};
  }
  std::string text(const json& from, const char* name) {
    const auto& value = field(from, name, json::value_t::string);
    return ok ? value.get<std::string>() : std::string();
  }
  hash128 hash(const json& from, const char* name) {
    const auto digits = text(from, name);
    hash128 out;
    if (digits.size() == hash_digits) {
      const char* const middle = digits.data() + hash_digits / 2;
      std::from_chars(digits.data(), middle, out.high, 16);
      std::from_chars(middle, digits.data() + hash_digits, out.low, 16);
    }
    ok = ok && hex_of(out) == digits;
    return out;
  }
  const json& list(const json& from, const char* name) { return field(from, name, json::value_t::array); }
  object_ref object(const json& from) { return {number(from, "size", object_bytes_max), hash(from, "hash")}; }
};

shard_copy read_shard_json(field_reader& in, const json& from) {
  shard_copy copy;
  copy.shard = {in.number<std::uint16_t>(from, "shard")};
  copy.life = in.number(from, "life");
  copy.applied = {{in.number(from, "index", index_max)},
                  {in.number(from, "term")},
                  in.number<std::uint16_t>(from, "machine_version"),
                  {in.number<std::int64_t>(from, "time_ms")},
                  in.hash(from, "state_hash")};
  copy.applied.offsets = {in.offset(from, "wall_offset_ms"), in.offset(from, "date_offset_ms")};
  copy.messages = in.number(from, "messages");
  copy.message_bytes = in.number(from, "message_bytes");
  for (const auto& object : in.list(from, "state")) copy.state.push_back(in.object(object));
  for (const auto& object : in.list(from, "bodies")) {
    const body_object next{{in.number(object, "first")}, {in.number(object, "last")}, in.object(object)};
    in.ok = in.ok && next.first <= next.last && (copy.bodies.empty() || copy.bodies.back().last < next.first);
    copy.bodies.push_back(next);
  }
  return copy;
}

manifest read_manifest_json(field_reader& in, const json& from) {
  manifest out;
  out.id = in.text(from, "id");
  out.program = in.text(from, "program");
  if (in.number(from, "format") == manifest::format_encrypted) out.key_id = in.text(from, "key_id");
  out.cluster = in.hash(from, "cluster");
  out.routing = {in.number<std::uint16_t>(from, "shard_count", shards_max),
                 in.number<std::uint16_t>(from, "shards_per_tenant")};
  out.created = {in.number<std::int64_t>(from, "created_ms")};
  for (const auto& shard : in.list(from, "shards")) {
    auto copy = read_shard_json(in, shard);
    in.ok =
        in.ok && copy.shard.value <= out.routing.shards && (out.shards.empty() || out.shards.back().shard < copy.shard);
    out.shards.push_back(std::move(copy));
  }
  for (const auto& shard : in.list(from, "missing")) out.missing.push_back({in.number<std::uint16_t>(shard, "shard")});
  in.ok = in.ok && is_id(out.id) && out.routing.shards > 0 && out.routing.per_tenant > 0;
  return out;
}

} // namespace

const shard_copy* manifest::find(shard_id shard) const {
  const auto found = std::ranges::find(shards, shard, &shard_copy::shard);
  return found == shards.end() ? nullptr : &*found;
}

listing manifest::objects() const {
  listing all;
  for (const auto& copy : shards) {
    for (std::size_t n = 0; n < copy.state.size(); ++n) all.emplace(state_name(id, copy.shard, n), copy.state[n].size);
    for (const auto& object : copy.bodies) all.emplace(body_name(cluster, copy.shard, object), object.content.size);
  }
  return all;
}

std::vector<std::string> manifest::absent_from(const listing& present) const {
  std::vector<std::string> names;
  for (const auto& [name, size] : objects())
    if (const auto found = present.find(name); found == present.end() || found->second != size) names.push_back(name);
  return names;
}

std::uint64_t manifest::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [name, size] : objects()) sum += size;
  return sum;
}

std::uint64_t manifest::messages() const {
  std::uint64_t sum = 0;
  for (const auto& copy : shards) sum += copy.messages;
  return sum;
}

std::string encode(const manifest& backup) {
  json shards = json::array(), missing = json::array();
  for (const auto& copy : backup.shards) shards.push_back(shard_json(copy));
  for (const auto shard : backup.missing) missing.push_back({{"shard", shard.value}});
  json content{{"format", backup.key_id.empty() ? manifest::format : manifest::format_encrypted},
               {"id", backup.id},
               {"program", backup.program},
               {"cluster", hex_of(backup.cluster)},
               {"shard_count", backup.routing.shards},
               {"shards_per_tenant", backup.routing.per_tenant},
               {"created_ms", backup.created.ms},
               {"missing", std::move(missing)},
               {"shards", std::move(shards)}};
  if (!backup.key_id.empty()) content["key_id"] = backup.key_id;
  const auto text = content.dump();
  return std::string(before_checksum)
      .append(hex_of(hash_of(text)))
      .append(before_content)
      .append(text)
      .append(after_content);
}

result<manifest> decode_manifest(std::string_view text) {
  constexpr auto content_start = before_checksum.size() + hash_digits + before_content.size();
  if (text.size() < content_start + after_content.size() || !text.starts_with(before_checksum))
    return error{errc::corrupt, "it is not a backup manifest"};
  const auto content = text.substr(content_start, text.size() - content_start - after_content.size());
  if (text.substr(before_checksum.size(), hash_digits) != hex_of(hash_of(content)))
    return error{errc::corrupt, "it does not match its checksum"};
  const auto parsed = json::parse(content, nullptr, false);
  const error too_new{errc::config_invalid, "a later version of Burrow wrote it; use that version"};
  field_reader in;
  if (in.number(parsed, "format") > manifest::format_encrypted) return too_new;
  auto out = read_manifest_json(in, parsed);
  if (!in.ok) return error{errc::corrupt, "a field is missing or invalid"};
  for (const auto& copy : out.shards)
    if (copy.applied.machine_version > queue::version_supported) return too_new;
  return out;
}

} // namespace burrow::backup
