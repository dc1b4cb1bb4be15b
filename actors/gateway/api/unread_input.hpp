// A request is carried out as written, or refused. This is the refusal of a part that would not be read, and the tests
// by which the native and the admin API recognise such a part.
#pragma once

#include "actors/gateway/api/problem.hpp"

#include <cstdint>
#include <string_view>

namespace burrow {

enum class request_part : std::uint8_t { parameter, header, field };

/// `why` continues a sentence that starts with the part's name, and includes the remedy. The name may be any bytes.
[[nodiscard]] problem refused_part(request_part part, std::string_view name, std::string_view why);

/// Whether a body says nothing: it is empty, `null` or `{}`. Many HTTP libraries send those with every POST.
[[nodiscard]] bool is_blank_body(std::string_view body);

/// Whether an unknown name is surely meant to be `known`. A read accepts other unknown names, because caches and
/// trackers add their own.
[[nodiscard]] bool is_misspelling(std::string_view name, std::string_view known);

} // namespace burrow
