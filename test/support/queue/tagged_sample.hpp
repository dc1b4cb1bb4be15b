// A record with every kind of tagged field, for the unit tests and the fuzzer.
#pragma once

#include "cluster/base/time.hpp"
#include "cluster/queue/records/tagged_section.hpp"

namespace burrow::test {

struct tagged_sample {
  bool flag = false;
  std::uint16_t small = 0;
  std::string text{};
  instant time{};
  bool operator==(const tagged_sample&) const = default;
};

using sample_section =
    queue::tagged_section<queue::tagged_field<1, &tagged_sample::flag>, queue::tagged_field<2, &tagged_sample::small>,
                          queue::tagged_field<4, &tagged_sample::text>,
                          queue::tagged_field<200, &tagged_sample::time, &instant::ms>>;

inline std::string section_of(const tagged_sample& sample) {
  std::string bytes;
  byte_writer out(bytes);
  sample_section::write(out, sample);
  return bytes;
}

} // namespace burrow::test
