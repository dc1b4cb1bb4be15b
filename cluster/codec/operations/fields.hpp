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
#include <type_traits>
#include <vector>

namespace burrow::codec {

using body_fields = google::protobuf::RepeatedPtrField<proto::forward_body>;
using rule_fields = google::protobuf::RepeatedPtrField<proto::setting>;
using pair_fields = google::protobuf::RepeatedPtrField<proto::meta_field>;

/// Names members that are deliberately not encoded.
constexpr void stays_local(const auto&... /*members*/) {}

/// Records that the input is malformed, so that reading can continue and the caller checks only once.
struct reader {
  const std::vector<raft::body_part>& bodies; ///< of the command: it does not encode their sizes and hashes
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

inline std::uint32_t write_code(errc problem) { return static_cast<std::uint32_t>(problem); }

template <class Fields, class Pairs>
void write_pairs(Fields& out, const Pairs& in) {
  for (const auto& [name, value] : in) {
    auto& field = *out.Add();
    field.set_name(name);
    field.set_value(value);
  }
}

inline std::uint64_t ms(duration d) { return static_cast<std::uint64_t>(d.count()); }

inline void bounded(reader& r, int count, std::size_t most) {
  if (static_cast<std::size_t>(count) > most) r.ok = false;
}

inline const std::string& read_name(reader& r, const std::string& text, std::size_t most = limits::name_bytes_max) {
  if (text.size() > most) r.ok = false;
  return text;
}

inline std::uint32_t read_count(reader& r, std::uint32_t x, std::size_t most) {
  if (x > most) r.ok = false;
  return x;
}

/// An unknown code is malformed, because it does not tell whether the request took effect.
inline errc read_code(reader& r, std::uint32_t code) {
  const auto out = static_cast<errc>(r.narrow<std::uint16_t>(code));
  if (to_string(out) == "unnamed") r.ok = false;
  return out;
}

/// A repeated name is malformed.
inline std::map<std::string, std::string> read_pairs(reader& r, const pair_fields& in) {
  std::map<std::string, std::string> out;
  for (const auto& field : in)
    if (!out.emplace(field.name(), field.value()).second) r.ok = false;
  return out;
}

} // namespace burrow::codec
