// Frameworks wrap a job's text: PHP escapes slashes, an SNS envelope quotes JSON, and Celery uses Base64 twice. A
// search removes these layers one by one. The text need not be valid JSON, because an error often quotes only a part of
// it. node/dashboard/src/decoded_text.ts shows the innermost layer by the same rules.
#pragma once

#include <functional>
#include <string_view>

namespace burrow {

/// How often JSON escapes, and then Base64, are decoded.
inline constexpr int text_layer_depth = 4;

/// Whether `matches` accepts the text or a decoded form of it. Each form is shorter than the one before.
[[nodiscard]] bool any_text_layer(std::string_view text, const std::function<bool(std::string_view)>& matches);

} // namespace burrow
