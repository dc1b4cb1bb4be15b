// Conversions and checks of single fields.
#pragma once

#include "cluster/base/error.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/raft/types.hpp"
#include "proto/forward.pb.h"

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

namespace burrow::codec {

using body_fields = google::protobuf::RepeatedPtrField<proto::forward_body>;
using rule_fields = google::protobuf::RepeatedPtrField<proto::setting>;

/// Collects what is wrong while reading on: a reader of ours never has to look back.
struct reader {
  const std::vector<raft::body_part>& bodies; ///< of the command: their sizes and hashes do not stand in it
  bool ok = true;

  duration time(std::uint64_t ms) {
    if (ms > static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) ok = false;
    return duration{static_cast<std::int64_t>(ms)};
  }
  template <class Number>
  Number narrow(std::uint32_t x) {
    if (x > std::numeric_limits<Number>::max()) ok = false;
    return static_cast<Number>(x);
  }
  /// A value of an enumeration whose last one is `last`.
  template <class Enum>
  Enum one_of(std::uint32_t x, Enum last) {
    if (x > static_cast<std::uint32_t>(last)) ok = false;
    return static_cast<Enum>(x);
  }
};

inline std::uint64_t ms(duration d) { return static_cast<std::uint64_t>(d.count()); }

inline errc read_code(reader& r, std::uint32_t code) {
  const auto out = static_cast<errc>(r.narrow<std::uint16_t>(code));
  if (to_string(out) == "unnamed") r.ok = false;
  return out;
}

inline void bounded(reader& r, int count, std::size_t most) {
  if (static_cast<std::size_t>(count) > most) r.ok = false;
}

inline const std::string& name(reader& r, const std::string& text, std::size_t most = limits::name_bytes_max) {
  if (text.size() > most) r.ok = false;
  return text;
}

inline std::uint32_t count(reader& r, std::uint32_t x, std::size_t most) {
  if (x > most) r.ok = false;
  return x;
}

inline std::uint32_t code(errc problem) { return static_cast<std::uint32_t>(problem); }

} // namespace burrow::codec
