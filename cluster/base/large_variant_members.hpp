// The members of large_variant. Include this only in the source that instantiates one.
#pragma once

#include "cluster/base/large_variant.hpp"

namespace burrow {

template <class Variant>
large_variant<Variant>::large_variant() = default;

template <class Variant>
large_variant<Variant>::large_variant(const large_variant& other) = default;

template <class Variant>
large_variant<Variant>::large_variant(large_variant&& other) noexcept = default;

template <class Variant>
large_variant<Variant>& large_variant<Variant>::operator=(const large_variant& other) = default;

template <class Variant>
large_variant<Variant>& large_variant<Variant>::operator=(large_variant&& other) noexcept = default;

template <class Variant>
large_variant<Variant>::~large_variant() = default;

} // namespace burrow
