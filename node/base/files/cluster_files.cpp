#include "node/base/files/cluster_files.hpp"

#include "cluster/codec/admin_codec.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/version.hpp"

#include <fmt/format.h>

#include <charconv>
#include <fstream>

namespace burrow {

result<std::optional<placement::map_order>> read_cluster_file(const std::string& directory) {
  const auto bytes = read_file(directory + '/' + cluster_file);
  if (!bytes) return bytes.error();
  if (!*bytes) return std::optional<placement::map_order>{};
  auto read = codec::decode_admin(**bytes);
  const auto* const map = read ? std::get_if<placement::map_order>(&*read) : nullptr;
  if (map == nullptr)
    return error{errc::corrupt,
                 fmt::format("data: {}/{} is damaged. {}", directory, cluster_file, cluster_file_remedy)};
  return std::optional{*map};
}

result<void> write_cluster_file(const std::string& directory, const placement::map_order& what) {
  return replace_file(directory, cluster_file, codec::encode_admin(what));
}

placement::node_entry own_entry(const settings& with, node_id self) {
  const auto first = [](const std::string& list) {
    const auto one = list.substr(0, list.find(','));
    const auto scheme = one.find("//");
    return scheme == std::string::npos ? one : one.substr(scheme + 2);
  };
  return {self,
          with.node,
          with.zone,
          with.cluster.empty() ? cluster_default : with.cluster,
          first(with.http),
          first(with.admin),
          std::string(version_text),
          placement::node_state::storage};
}

result<std::vector<outlived_cluster>> outlived_clusters(const std::string& directory) {
  std::vector<outlived_cluster> out;
  std::ifstream in(directory + '/' + recovered_file);
  for (std::string line; in.is_open() && std::getline(in, line);) {
    outlived_cluster one;
    const auto read = [&](std::size_t from, std::uint64_t& to) {
      const auto* const begin = line.data() + from;
      return std::from_chars(begin, begin + 16, to, 16).ptr == begin + 16;
    };
    if (line.size() < 54 || !read(0, one.cluster.high) || !read(16, one.cluster.low))
      return error{errc::corrupt,
                   fmt::format("data: {}/{} is damaged. It only records earlier recoveries, so remove it", directory,
                               recovered_file)};
    one.when = line.substr(33, 20);
    one.reason = line.substr(54);
    out.push_back(std::move(one));
  }
  if (in.bad()) return error{errc::io_failed, fmt::format("cannot read {}/{}", directory, recovered_file)};
  return out;
}

} // namespace burrow
