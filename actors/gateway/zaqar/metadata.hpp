// A queue's metadata (proto/api/zaqar.md section 3). Keys that mean the same as a queue setting are stored as that
// setting, so that the other APIs see and change them. The rest is stored in private properties of the settings.
#pragma once

#include "actors/gateway/zaqar/response.hpp"
#include "cluster/queue/types/settings.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace burrow::zaqar {

inline constexpr std::int64_t ttl_min_s = 60, message_ttl_default_s = 3600, message_ttl_max_s = 1'209'600;
inline constexpr std::int64_t delay_max_s = 900, post_bytes_max = 262'144;
inline constexpr std::size_t metadata_bytes_max = 65'536;

/// The values are compact JSON.
using metadata = std::map<std::string, std::string, std::less<>>;

/// Without the defaults of reserved keys.
[[nodiscard]] metadata metadata_of(const queue::settings& settings);
/// Whether it is one of the seven keys that a response always has.
[[nodiscard]] bool has_default(std::string_view key);
/// The object that clients see, with the defaults filled in.
[[nodiscard]] std::string shown_metadata(metadata stored);
/// The limit of one post. Works on cached settings, which lack long properties.
[[nodiscard]] std::size_t post_bytes_limit(const queue::settings& settings);
/// Rewrites `_dead_letter_queue` where it is stored as a property, because `_max_claim_count` is not set.
void rename_dead_letter_queue(queue::settings& settings,
                              const std::function<std::string_view(std::string_view)>& shown);

/// For the `_retry_policy` of a queue or a subscription.
[[nodiscard]] std::optional<refusal> check_retry_policy(std::string_view json);
/// The body of a PUT; it may be empty.
[[nodiscard]] checked<metadata> read_metadata(std::string_view body);
/// The change of settings that gives a queue the metadata `wanted`. Only what differs is validated and changed, because
/// another API may have set a value that this one would refuse.
[[nodiscard]] checked<queue::settings_change> change_between(const queue::settings& current, metadata wanted);

} // namespace burrow::zaqar
