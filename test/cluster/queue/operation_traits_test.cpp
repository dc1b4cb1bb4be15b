// Rules that every row of the operation traits must follow.
#include "cluster/queue/types/operation_traits.hpp"

#include <doctest/doctest.h>

#include <type_traits>

namespace burrow::queue {
namespace {

template <class... Commands>
void check_command_rows(std::type_identity<std::variant<Commands...>> /*unused*/) {
  for (const action& one : {action{Commands{}}...}) {
    CAPTURE(one.index());
    const auto kind = kind_of(one);
    CHECK(kind.access == access_mode::writes);
    CHECK(kind.scope != operation_scope::on_account);
    // A gateway retries what a client sends, so applying it again would double its effect.
    const bool from_client = kind.scope == operation_scope::on_queue && !std::holds_alternative<redrive_step>(one);
    CHECK((kind.retry == retry_mode::deduplicated) == from_client);
    CHECK((kind.store == store_effect::grows) == (kind.rank == admission_rank::refused_first));
  }
}

} // namespace

TEST_CASE("the traits of every command are consistent") {
  check_command_rows(std::type_identity<action::variant_type>{});
}

} // namespace burrow::queue
