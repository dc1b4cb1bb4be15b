#include "cluster/codec/release_0_2.hpp"

#include "cluster/base/bytes.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace burrow::codec::release_0_2 {
namespace {

/// In the order of simple_query. 0.2.0 does not know the later ones.
constexpr std::array<std::string_view, 6> simple_texts{"", "load", "doctor", "upgrade", "refusals", "backup-finished"};
constexpr std::string_view history_prefix = "history ", takers_prefix = "takers ", audit_prefix = "audit ",
                           sign_outs_prefix = "sign-outs ", redrives_prefix = "redrives ",
                           cancel_prefix = "redrive-end t-", checkpoint_prefix = "checkpoint:";

std::string hex(std::uint64_t number, std::size_t digits_min) {
  std::string text;
  for (; number > 0 || text.size() < digits_min; number >>= 4U) text.insert(0, 1, "0123456789abcdef"[number & 15U]);
  return text;
}

std::uint64_t number_in(std::string_view text, int base = 10) {
  std::uint64_t number = 0;
  std::from_chars(text.begin(), text.end(), number, base);
  return number;
}

std::string escaped(std::string_view value) {
  std::string text;
  for (const char c : value) text.append("%").append(hex(static_cast<unsigned char>(c), 2));
  return text;
}

/// A value in `name=value&name=value`, percent-decoded.
std::string parameter(std::string_view text, const std::string& name) {
  const auto start = ('&' + std::string(text)).find('&' + name + '=');
  if (start == std::string::npos) return {};
  text.remove_prefix(start + name.size() + 1);
  std::string value;
  for (std::size_t i = 0; i < text.size() && text[i] != '&'; i += text[i] == '%' ? 3 : 1)
    value += text[i] == '%' ? static_cast<char>(number_in(text.substr(i + 1, 2), 16)) : text[i];
  return value;
}

std::string hash_text(hash128 hash) { return hex(hash.high, 16) + hex(hash.low, 16); }
hash128 hash_in(std::string_view text) { return {number_in(text.substr(0, 16), 16), number_in(text.substr(16), 16)}; }

std::string text_of(simple_query query) {
  const auto index = static_cast<std::size_t>(query);
  return std::string(simple_texts[index < simple_texts.size() ? index : 0]);
}
std::string text_of(const traffic_query& /*query*/) { return text_of(simple_query::unknown); }
std::string text_of(const history_query& query) { return std::string(history_prefix) + std::to_string(query.seconds); }
std::string text_of(const takers_query& query) { return std::string(takers_prefix) + hash_text(query.queue); }
std::string text_of(const sign_outs_query& query) { return std::string(sign_outs_prefix) + query.entry; }
std::string text_of(const redrives_query& query) { return std::string(redrives_prefix) + hash_text(query.queue); }
std::string text_of(const cancel_redrive_query& query) { return std::string(cancel_prefix) + hex(query.task, 1); }

std::string text_of(const audit_query& query) {
  return std::string(audit_prefix) + "limit=" + std::to_string(query.limit) + "&since=" + escaped(query.since) +
         "&about=" + escaped(query.about) + "&until=" + escaped(query.until) + "&skip=" + std::to_string(query.skip);
}

std::string text_of(const checkpoint_query& query) {
  std::string text(checkpoint_prefix);
  byte_writer out(text);
  out.u8(static_cast<std::uint8_t>(query.action));
  out.u64(query.cut);
  for (const auto& [shard, index] : query.barriers) {
    out.u16(shard.value);
    out.u64(index.value);
  }
  if (query.action != checkpoint_query::kind::scan) return text;
  out.u64(query.offset);
  out.u8(query.family);
  out.sized(query.from);
  out.sized(query.to);
  return text;
}

admin_query parse_checkpoint(byte_reader in) {
  checkpoint_query query{checkpoint_query::kind{in.u8()}, in.u64()};
  while (query.action == checkpoint_query::kind::create && in.left() > 0) {
    const shard_id shard{in.u16()};
    query.barriers[shard] = {in.u64()};
  }
  if (query.action == checkpoint_query::kind::scan) {
    query.offset = in.u64();
    query.family = in.u8();
    query.from = in.sized();
    query.to = in.sized();
  }
  return in.done() ? admin_query{std::move(query)} : simple_query::unknown;
}

} // namespace

std::string query_text(const admin_query& query) {
  return std::visit([](const auto& typed) { return text_of(typed); }, query);
}

admin_query parse_query(std::string_view text) {
  const auto consume = [&text](std::string_view prefix) {
    if (!text.starts_with(prefix)) return false;
    text.remove_prefix(prefix.size());
    return true;
  };
  if (const auto* const found = std::ranges::find(simple_texts, text); found != simple_texts.end())
    return static_cast<simple_query>(found - simple_texts.begin());
  if (consume(history_prefix)) return history_query{number_in(text)};
  if (text.size() == takers_prefix.size() + 32 && consume(takers_prefix)) return takers_query{hash_in(text)};
  if (text.size() == redrives_prefix.size() + 32 && consume(redrives_prefix)) return redrives_query{hash_in(text)};
  if (consume(cancel_prefix)) return cancel_redrive_query{number_in(text, 16)};
  if (consume(sign_outs_prefix)) return sign_outs_query{std::string(text)};
  if (consume(checkpoint_prefix)) return parse_checkpoint(byte_reader(text));
  if (!consume(audit_prefix)) return simple_query::unknown;
  return audit_query{parameter(text, "since"), parameter(text, "about"), number_in(parameter(text, "limit")),
                     parameter(text, "until"), number_in(parameter(text, "skip"))};
}

bool is_upgrade_pending(std::string_view text) { return text.find("burrow upgrade finalize") != text.npos; }

} // namespace burrow::codec::release_0_2
