// Compiles the large variants of this folder once (cluster/base/large_variant.hpp).
#include "cluster/base/large_variant_members.hpp"
#include "cluster/routing/operation.hpp"

namespace burrow {

template class large_variant<operation_body::variant_type>;
// Never defined: an error has no default value.
template <>
large_variant<decltype(operation_result::what)::variant_type>::large_variant();
template class large_variant<decltype(operation_result::what)::variant_type>;

} // namespace burrow
