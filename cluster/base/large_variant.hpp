// A std::variant whose copy, move and destructor are compiled once.
//
// Each of these functions instantiates several templates per alternative, in every translation unit that uses it. With
// twenty alternatives that takes seconds. Here they are only declared. One source includes large_variant_members.hpp
// and instantiates them:
//
//   template class large_variant<reply::variant_type>;
//
// std::get, std::visit and the comparisons accept a derived class, so callers treat it as a std::variant.
#pragma once

#include <variant>

namespace burrow {

template <class Variant>
class large_variant : public Variant {
 public:
  using variant_type = Variant;
  using Variant::Variant;
  using Variant::operator=;

  large_variant();
  large_variant(const large_variant& other);
  large_variant(large_variant&& other) noexcept;
  large_variant& operator=(const large_variant& other);
  large_variant& operator=(large_variant&& other) noexcept;
  ~large_variant();
};

} // namespace burrow
