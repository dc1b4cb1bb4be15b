// Part of the precompiled headers: uses the formatting code of libfmt instead of compiling it again.
//
// libfmt 9 exports this function but does not declare that, because clang gives it another symbol than g++ does. Each
// batch that logs would compile its own copy, for some seconds. Version 10 declares it.
#pragma once

#include <fmt/format.h>

#if FMT_VERSION >= 90100 && FMT_VERSION < 100000 && !defined(__clang__)
extern template void fmt::detail::vformat_to(fmt::detail::buffer<char>&, fmt::string_view, fmt::format_args,
                                             fmt::detail::locale_ref);
#endif
