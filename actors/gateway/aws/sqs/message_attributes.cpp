#include "actors/gateway/aws/sqs/message_attributes.hpp"

#include "actors/text/hex.hpp"
#include "cluster/base/assert.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

namespace burrow::sqs {

struct digester::context {
  EVP_MD* kind = EVP_MD_fetch(nullptr, "MD5", nullptr);
  EVP_MD_CTX* made = EVP_MD_CTX_new();

  context() { BURROW_ASSERT(kind != nullptr && made != nullptr); }
  ~context() {
    EVP_MD_CTX_free(made);
    EVP_MD_free(kind);
  }
  context(const context&) = delete;
  context& operator=(const context&) = delete;

  void begin() const { BURROW_ASSERT(EVP_DigestInit_ex(made, kind, nullptr) == 1); }
  void add(std::string_view bytes) const { BURROW_ASSERT(EVP_DigestUpdate(made, bytes.data(), bytes.size()) == 1); }
  void add_sized(std::string_view bytes) const {
    std::string size;
    byte_writer{size}.u32(static_cast<std::uint32_t>(bytes.size()));
    add(size);
    add(bytes);
  }
  [[nodiscard]] std::string end() const {
    std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
    unsigned size = 0;
    BURROW_ASSERT(EVP_DigestFinal_ex(made, bytes.data(), &size) == 1);
    std::string out;
    append_hex(out, std::span{bytes}.first(size));
    return out;
  }
};

digester::digester()
    : made_(std::make_unique<context>()) {}
digester::~digester() = default;

std::string digester::of(std::string_view bytes) const {
  made_->begin();
  made_->add(bytes);
  return made_->end();
}

std::string digester::of(const std::vector<typed_value>& attributes) const {
  made_->begin();
  for (const auto& x : attributes) {
    made_->add_sized(x.name);
    made_->add_sized(x.type);
    made_->add(x.has_bytes ? "\2" : "\1");
    made_->add_sized(x.value);
  }
  return made_->end();
}

std::string put_in_order(std::vector<typed_value>& attributes) {
  if (attributes.size() > aws::sent_attributes_max)
    return "Number of message attributes exceeds the allowed maximum [10].";
  return aws::check_and_sort(attributes, aws::attribute_rules::sqs);
}

std::string check_system(const std::vector<typed_value>& attributes) {
  const bool fine = std::ranges::all_of(attributes, [](const typed_value& x) {
    return x.name == "AWSTraceHeader" && x.type == "String" && x.has_text && !x.value.empty() && is_text(x.value);
  });
  if (!fine || attributes.size() > 1) return "The only message system attribute is AWSTraceHeader, of type String.";
  const bool too_long = !attributes.empty() && attributes[0].value.size() > aws::trace_header_bytes_max;
  return too_long ? "AWSTraceHeader must have at most 32768 bytes." : "";
}

std::string keep(const entry& from, queue::message_attributes& to, const typed_value* trace) {
  const bool has_trace = !from.system.empty() && from.system.front().name == "AWSTraceHeader";
  return aws::store_attributes(from.attributes, has_trace ? &from.system.front() : trace, to);
}

void keep_wanted(std::vector<typed_value>& attributes, const std::vector<std::string>& wanted) {
  const auto asked = [&](const typed_value& x) {
    return std::ranges::any_of(wanted, [&](std::string_view name) {
      if (name == "*" || equal_ignoring_case(name, "all")) return true;
      if (name.ends_with(".*")) return x.name.starts_with(name.substr(0, name.size() - 2));
      return name == x.name;
    });
  };
  std::erase_if(attributes, [&](const typed_value& x) { return !asked(x); });
}

std::optional<aws::typed_value> trace_header_of(const http_request& http) {
  const auto value = http.field("x-amzn-trace-id");
  if (value.empty() || value.size() > aws::trace_header_bytes_max || !aws::is_text(value)) return std::nullopt;
  return aws::typed_value{"AWSTraceHeader", "String", std::string{value}, true};
}

} // namespace burrow::sqs
