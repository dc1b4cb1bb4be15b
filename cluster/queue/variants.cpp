// Compiles the large variants of types/ once (cluster/base/large_variant.hpp).
#include "cluster/base/large_variant_members.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/query.hpp"

namespace burrow {

template class large_variant<queue::action::variant_type>;
template class large_variant<queue::reply::variant_type>;
template class large_variant<decltype(queue::query::what)::variant_type>;
template class large_variant<queue::answer::variant_type>;

} // namespace burrow
