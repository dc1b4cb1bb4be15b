// The fields that a record has gained since machine version 13 (README.md, "To add a field").
//
//   0x81 0x00  size  (tag value)...  the record's other fields
//
// The size, tags and numbers are varints, and a text has its size before it. Tags ascend. A field that is zero or empty
// is left out, and so is a section without fields, so such a record has the bytes that earlier versions gave it.
#pragma once

#include "cluster/base/bytes.hpp"

#include <algorithm>
#include <array>
#include <concepts>
#include <functional>
#include <string>
#include <string_view>

namespace burrow::queue {

/// No record starts like this otherwise. It is not the shortest form of its varint, and not a valid state or set of
/// flags: a subscription's flag 0x80 comes only with 0x04.
inline constexpr std::string_view tagged_section_marker{"\x81\x00", 2};

/// Consumes the marker if it comes next.
[[nodiscard]] inline bool skip_marker(byte_reader& in, std::string_view marker) {
  auto ahead = in;
  if (ahead.raw(marker.size()) != marker) return false;
  in = ahead;
  return true;
}

/// An integer, a bool or a string, which the pointers to members in `Path` lead to.
template <std::uint64_t Tag, auto... Path>
struct tagged_field {
  static constexpr std::uint64_t tag = Tag;

  /// A fold over the operator `.*`.
  template <class Record>
  static auto& member_of(Record& record) {
    return (record.*....*Path);
  }

  template <class Record>
  static void write(byte_writer& out, const Record& record) {
    const auto& value = member_of(record);
    using value_type = std::remove_cvref_t<decltype(value)>;
    if (value == value_type{}) return;
    out.varint(tag);
    if constexpr (std::integral<value_type>)
      out.varint(static_cast<std::uint64_t>(value));
    else
      out.sized(value);
  }

  /// Does nothing unless its tag comes next.
  template <class Record>
  static void read(byte_reader& in, Record& record) {
    if (byte_reader(in).varint() != tag) return;
    in.varint();
    auto& value = member_of(record);
    using value_type = std::remove_cvref_t<decltype(value)>;
    if constexpr (std::integral<value_type>)
      value = static_cast<value_type>(in.varint());
    else
      value = in.sized();
  }
};

template <class... Fields>
class tagged_section {
 public:
  template <class Record>
  static void write(byte_writer& out, const Record& record) {
    const std::string fields = encode_fields(record);
    if (fields.empty()) return;
    out.raw(tagged_section_marker);
    out.sized(fields);
  }

  /// Reads the section, if there is one, into a new record. False unless write() could have written it.
  template <class Record>
  [[nodiscard]] static bool read(byte_reader& in, Record& record) {
    if (!skip_marker(in, tagged_section_marker)) return true;
    const std::string_view stored = in.sized();
    [[maybe_unused]] byte_reader fields(stored);
    (Fields::read(fields, record), ...);
    // An unknown, repeated or misplaced tag was not read, and a value that does not fit was cut.
    return !stored.empty() && stored == encode_fields(record);
  }

 private:
  static constexpr std::array<std::uint64_t, sizeof...(Fields) + 1> tags{0, Fields::tag...};
  static_assert(std::ranges::adjacent_find(tags, std::greater_equal{}) == tags.end(), "tags must ascend from 1");

  template <class Record>
  static std::string encode_fields([[maybe_unused]] const Record& record) {
    std::string bytes;
    [[maybe_unused]] byte_writer out(bytes);
    (Fields::write(out, record), ...);
    return bytes;
  }
};

} // namespace burrow::queue
