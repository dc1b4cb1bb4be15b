// A filter policy and, after a line feed, a body. The policy is refused with a reason in UTF-8, or is JSON that can be
// matched within its budget. The tree accepts exactly the texts that the scanner does.
#include "actors/filters/policy.hpp"
#include "actors/text/json_scan.hpp"

#include <algorithm>
#include <array>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const std::string_view text = input.substr(0, input.find('\n')), body = input.substr(std::min(size, text.size() + 1));
  filters::work_budget budget{10'000'000};
  const auto tree = filters::json_tree::parse(body, budget);
  BURROW_ASSERT(budget.is_exceeded() || tree.has_value() == json_is_valid(body));
  for (const auto scope : {queue::filter_scope::attributes, queue::filter_scope::body}) {
    const auto compiled = filters::policy::compile(text, scope);
    if (!compiled) {
      BURROW_ASSERT(!compiled.error().context.empty() && utf8_is_valid(compiled.error().context));
      continue;
    }
    BURROW_ASSERT(json_is_valid(text) && compiled->bytes() < 64 * queue::filter_bytes_max);
    using enum filter_attribute::value_type;
    const std::array<filter_attribute, 3> typed{
        {{"s", string, std::string(body)}, {"n", number, std::string(body)}, {"a", json_array, std::string(body)}}};
    filters::message_attributes attributes(typed);
    static_cast<void>(compiled->matches(attributes, budget));
    if (tree) static_cast<void>(compiled->matches(*tree, budget));
  }
  return 0;
}
