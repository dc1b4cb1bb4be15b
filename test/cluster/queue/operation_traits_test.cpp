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
    if (std::holds_alternative<erase_job>(one)) {
      CHECK(version_needed(one) == version_0_7);
      continue;
    }
    // A command of the first release, without optional parts, must work in a cluster that still has such nodes.
    const bool is_newer = std::holds_alternative<hold_arrivals>(one) || std::holds_alternative<renew>(one) ||
                          std::holds_alternative<subscribe>(one);
    const bool is_of_jobs = std::holds_alternative<settle>(one) || std::holds_alternative<change_schedule>(one);
    const int released = is_of_jobs ? version_jobs : is_newer ? 5 : version_first;
    CHECK(version_needed(one) == (std::holds_alternative<retry_jobs>(one) ? version_job_progress : released));
  }
}

} // namespace

TEST_CASE("the traits of every command are consistent") {
  check_command_rows(std::type_identity<action::variant_type>{});
}

} // namespace burrow::queue
