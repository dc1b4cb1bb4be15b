#include "actors/gateway/sqs/message_attributes.hpp"

#include "actors/gateway/text/base64.hpp"
#include "actors/gateway/text/hex.hpp"
#include "actors/gateway/text/json_members.hpp"
#include "actors/gateway/text/json_write.hpp"
#include "cluster/base/assert.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

namespace burrow::sqs {
namespace {

constexpr std::size_t attributes_max = 10, name_bytes_max = 256, digits_max = 38;
/// The trace header does not count against the message size, so it needs a limit of its own.
constexpr std::size_t trace_bytes_max = 32 * limits::kib;
/// The `meta` that holds what does not fit one of its own: {"Name":["Type","value"]}, or ["Type"] where the value does.
constexpr std::string_view others_name = "sqs-attributes";
/// Begins as no name of a client's does.
constexpr std::string_view trace_name = "AWS.TraceHeader";

bool is_numeral(char c) { return c >= '0' && c <= '9'; }
bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

bool is_name(std::string_view name) {
  const auto allowed = [](char c) { return is_letter(c) || is_numeral(c) || c == '_' || c == '-' || c == '.'; };
  return !name.empty() && name.size() <= name_bytes_max && std::ranges::all_of(name, allowed) &&
         !name.starts_with('.') && !name.ends_with('.') && name.find("..") == name.npos &&
         !begins_ignoring_case(name, "aws.") && !begins_ignoring_case(name, "amazon.");
}

/// A decimal number, which may have a sign, a fraction and an exponent.
bool is_number(std::string_view text) {
  const auto digits = [&] {
    const auto run = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(run.size());
    return run;
  };
  const auto sign = [&] {
    if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  };
  sign();
  std::string mantissa{digits()};
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    mantissa += digits();
  }
  if (mantissa.empty()) return false;
  // Leading and trailing zeros do not count towards the precision.
  const auto first = mantissa.find_first_not_of('0');
  if (first != mantissa.npos && mantissa.find_last_not_of('0') - first >= digits_max) return false;
  if (text.empty()) return true;
  if (text.front() != 'e' && text.front() != 'E') return false;
  text.remove_prefix(1);
  sign();
  const auto power = digits().size();
  return power > 0 && power <= 3 && text.empty();
}

/// The type without its label.
std::string_view kind_of(std::string_view type) { return type.substr(0, type.find('.')); }

std::string fault_of(const typed_value& x) {
  if (!is_name(x.name)) return "Message attribute name '" + x.name.substr(0, name_bytes_max) + "' is not allowed.";
  const auto kind = kind_of(x.type);
  const auto said = "The message attribute '" + x.name + "' ";
  if ((kind != "String" && kind != "Number" && kind != "Binary") || x.type.size() > name_bytes_max ||
      x.type.ends_with('.'))
    return said + "has an invalid message attribute type, the set of supported type prefixes is Binary, Number, and "
                  "String.";
  if (x.has_text == x.has_bytes || x.has_bytes != (kind == "Binary") || x.value.empty())
    return said + "must have a non-empty value that matches its data type.";
  if (x.has_text && !is_text(x.value)) return said + "contains characters that are not allowed.";
  if (kind == "Number" && !is_number(x.value))
    return said + "must be a decimal number with at most 38 significant digits.";
  return {};
}

/// Whether it may stand by itself among the `meta` of a message (native.md section 5.4).
bool fits_meta(const typed_value& x) {
  const auto allowed = [](char c) { return (c >= 'a' && c <= 'z') || is_numeral(c) || c == '-'; };
  const auto control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; };
  return !x.has_bytes && x.name != others_name && x.name.size() <= limits::meta_name_bytes_max &&
         std::ranges::all_of(x.name, allowed) && std::ranges::none_of(x.value, control);
}

void add_other(std::string& json, std::string_view name, std::string_view type, const std::string* value) {
  json += json.empty() ? "{" : ",";
  json_string(json, name);
  json += ":[";
  json_string(json, type);
  if (value != nullptr) {
    json += ",";
    json_string(json, *value);
  }
  json += "]";
}

/// What keep() wrote. Anybody may have written something else there: what is no such text is passed over.
void read_others(std::string_view json, kept_attributes& out) {
  json_scan whole{json};
  static_cast<void>(json_object(whole, [&](std::string_view name, std::string_view raw) {
    json_scan scan{raw};
    std::vector<std::string> parts;
    if (!scan.take('[')) return true;
    do {
      const char* const from = scan.at();
      if (parts.size() == 2 || !scan.string()) return true;
      parts.push_back(json_unquoted({from, static_cast<std::size_t>(scan.at() - from)}));
    } while (scan.take(','));
    const auto there = std::ranges::find(out.sent, name, &typed_value::name);
    if (name == trace_name && parts.size() == 2) {
      out.trace_header = parts[1];
    } else if (parts.size() == 1 && there != out.sent.end()) {
      there->type = parts[0];
    } else if (parts.size() == 2 && there == out.sent.end()) {
      typed_value made{std::string{name}, parts[0], parts[1], true};
      if (kind_of(made.type) == "Binary") {
        made.value = base64_decoded(parts[1]).value_or(std::string{});
        made.has_bytes = true;
        made.has_text = false;
      }
      if (fault_of(made).empty()) out.sent.push_back(std::move(made));
    }
    return true;
  }));
}

/// Fills `meta` with these attributes and the trace header, which is null if it is absent or in the trailer. Returns
/// whether the result is within the native limit.
bool fill_meta(const std::vector<const typed_value*>& attributes, const typed_value* trace,
               std::map<std::string, std::string>& meta) {
  meta.clear();
  std::string others;
  for (const auto* x : attributes) {
    if (fits_meta(*x)) {
      meta[x->name] = x->value;
      if (x->type != "String") add_other(others, x->name, x->type, nullptr);
      continue;
    }
    std::string coded;
    if (x->has_bytes) base64_append(coded, x->value);
    add_other(others, x->name, x->type, x->has_bytes ? &coded : &x->value);
  }
  if (trace != nullptr) add_other(others, trace_name, trace->type, &trace->value);
  if (!others.empty()) meta[std::string{others_name}] = others + "}";
  std::size_t bytes = 0;
  for (const auto& [name, value] : meta) bytes += name.size() + value.size();
  return bytes <= limits::meta_bytes_max;
}

// A trailer is a sequence of attributes, each as name, type and value with their lengths. This is a stored format.
void append_to_trailer(std::string& trailer, std::string_view name, const typed_value& x) {
  byte_writer out{trailer};
  out.sized(name);
  out.sized(x.type);
  out.sized(x.value);
}

void read_trailer(std::string_view trailer, kept_attributes& out) {
  byte_reader in{trailer};
  for (std::size_t n = 0; n <= attributes_max && in.left() > 0; ++n) {
    const auto name = in.sized();
    const auto type = in.sized();
    const auto value = in.sized();
    if (!in.ok()) return;
    const bool is_binary = kind_of(type) == "Binary";
    if (name == trace_name)
      out.trace_header = value;
    else
      out.sent.push_back({std::string{name}, std::string{type}, std::string{value}, !is_binary, is_binary});
  }
}

} // namespace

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

bool is_text(std::string_view body) {
  const auto refused = [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte < 0x20 && c != '\t' && c != '\n' && c != '\r';
  };
  // U+FFFE and U+FFFF are the only others that UTF-8 has and that are not allowed.
  return std::ranges::none_of(body, refused) && body.find("\xEF\xBF\xBE") == body.npos &&
         body.find("\xEF\xBF\xBF") == body.npos && utf8_is_valid(body);
}

std::string put_in_order(std::vector<typed_value>& attributes) {
  if (attributes.size() > attributes_max) return "Number of message attributes exceeds the allowed maximum [10].";
  for (const auto& x : attributes)
    if (auto why = fault_of(x); !why.empty()) return why;
  std::ranges::sort(attributes, {}, &typed_value::name);
  const auto twice = std::ranges::adjacent_find(attributes, {}, &typed_value::name);
  return twice == attributes.end() ? std::string{} : "Message attribute '" + twice->name + "' occurs more than once.";
}

std::string check_system(const std::vector<typed_value>& attributes) {
  const bool fine = std::ranges::all_of(attributes, [](const typed_value& x) {
    return x.name == "AWSTraceHeader" && x.type == "String" && x.has_text && !x.value.empty() && is_text(x.value);
  });
  if (!fine || attributes.size() > 1) return "The only message system attribute is AWSTraceHeader, of type String.";
  const bool too_long = !attributes.empty() && attributes[0].value.size() > trace_bytes_max;
  return too_long ? "AWSTraceHeader must have at most 32768 bytes." : "";
}

std::size_t size_of(const std::vector<typed_value>& attributes) {
  std::size_t out = 0;
  for (const auto& x : attributes) out += x.name.size() + x.type.size() + x.value.size();
  return out;
}

std::string keep(const entry& from, queue::message_attributes& to) {
  std::string trailer;
  if (from.attributes.empty() && from.system.empty()) return trailer;
  std::vector<const typed_value*> small;
  for (const auto& x : from.attributes) small.push_back(&x);
  const typed_value* trace = from.system.empty() ? nullptr : &from.system.front();
  const auto size = [](const typed_value* x) { return x->name.size() + x->type.size() + x->value.size(); };
  // Each round moves one attribute, and an empty set fits.
  for (;;) {
    const auto largest = std::ranges::max_element(small, {}, size);
    const bool moves_trace = trace != nullptr && (small.empty() || size(trace) > size(*largest));
    const typed_value* next = moves_trace ? trace : small.empty() ? nullptr : *largest;
    const bool may_fit = next == nullptr || next->value.size() <= limits::meta_bytes_max; // spares encoding a large one
    if ((may_fit && fill_meta(small, trace, to.meta)) || next == nullptr) break;
    append_to_trailer(trailer, moves_trace ? trace_name : std::string_view{next->name}, *next);
    if (moves_trace)
      trace = nullptr;
    else
      small.erase(largest);
  }
  to.trailer_bytes = static_cast<std::uint32_t>(trailer.size());
  return trailer;
}

kept_attributes attributes_of(const queue::message_attributes& from, std::string_view stored) {
  kept_attributes out;
  const std::string* others = nullptr;
  for (const auto& [name, value] : from.meta) {
    if (name == others_name)
      others = &value;
    else if (!value.empty())
      out.sent.push_back({name, "String", value, true});
  }
  if (others == nullptr && from.trailer_bytes == 0) return out;
  if (others != nullptr) read_others(*others, out);
  if (from.trailer_bytes <= stored.size()) read_trailer(stored.substr(stored.size() - from.trailer_bytes), out);
  std::ranges::sort(out.sent, {}, &typed_value::name);
  return out;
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

} // namespace burrow::sqs
