// Compiles the large variants of this folder once (cluster/base/large_variant.hpp).
#include "cluster/base/large_variant_members.hpp"
#include "cluster/replica/effect.hpp"

namespace burrow {

template class large_variant<replica_effect::variant_type>;

} // namespace burrow
