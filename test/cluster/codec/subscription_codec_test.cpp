#include "cluster/codec/log_codec.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

queue::subscribe full_subscribe() {
  const queue::subscription_options options{.url = "receiver",
                                            .dead_letter = "failed",
                                            .shard = {3},
                                            .max_attempts = 9,
                                            .format = queue::delivery_format::zaqar,
                                            .headers = {{"b", "1"}, {"a", "2"}},
                                            .post_data = "",
                                            .retry =
                                                queue::retry_policy{1, 2, 3, 4, 5, queue::backoff_function::geometric},
                                            .dialect_options = "{}"};
  return {queue::subscribe_action::change,
          "id",
          options,
          0s,
          false,
          true,
          "secret",
          24h,
          queue::delivery_attempt{{7}, 503, "busy"},
          11,
          {.ttl = 60s, .tenant_queues_max = 12},
          13};
}

result<codec::logged_command> through_log(const queue::action& what) {
  return codec::decode_command(codec::encode_command({{1}, {{{{"ann", "one"}, {}, what}}}}), {});
}

} // namespace

TEST_CASE("a subscription command survives the log") {
  queue::insert announced;
  announced.copies = 64;
  for (const queue::action& what : {queue::action{full_subscribe()}, {queue::subscribe{}}, {announced}})
    CHECK(through_log(what).value().what.commands.at(0).what == what);
}

TEST_CASE("the options of an import survive the log") {
  queue::insert without_copies, with_origin;
  without_copies.skips_copies = true;
  auto& item = with_origin.items.emplace_back();
  item.refused = errc::invalid_name; // so that it needs no body
  item.origin = queue::dead_letter_origin{"jobs", {3}, "id", "expired", 4, {5}, 1};
  for (const queue::action& what : {queue::action{without_copies}, {with_origin}})
    CHECK(through_log(what).value().what.commands.at(0).what == what);
}

TEST_CASE("a subscription command over a limit is not decoded") {
  std::vector<queue::subscribe> bad(6, full_subscribe());
  bad[0].options->queue = "second target";
  bad[1].options->url.resize(queue::webhook_url_bytes_max + 1, 'x');
  bad[2].options->headers.resize(queue::webhook_headers_max + 1);
  bad[3].options->max_attempts = 0;
  bad[4].secret->resize(queue::webhook_secret_bytes_max + 1);
  bad[5].attempt->error.resize(queue::attempt_error_bytes_max + 1);
  for (const auto& what : bad) CHECK(!through_log(what).ok());
}

} // namespace burrow::test
