#include "cluster/codec/identity_codec.hpp"

#include "cluster/base/limits.hpp"
#include "cluster/codec/seal.hpp"
#include "cluster/codec/wire_limits.hpp"
#include "proto/identity.pb.h"

#include <algorithm>

namespace burrow::codec {
namespace {

constexpr std::uint32_t identity_layout = 1;
constexpr std::uint64_t identity_seed = 0x6964656e74697479; // a value under a wrong key is damage

void write_record(proto::identity_tenant& out, const identity::tenant& in) {
  out.set_name(in.name);
  out.set_number(in.number);
  out.set_suspended(in.suspended);
  out.set_stored_bytes(in.stored_bytes);
  out.set_queues(in.queues);
  out.set_label(in.label);
  out.set_created_ms(in.created.ms);
  out.set_deleted(in.deleted);
  out.set_begins_anew(in.begins_anew);
  out.set_requests(in.requests);
  out.set_bytes(in.bytes);
  if (in.weight != 1) out.set_weight(in.weight); // as records without a weight are
  out.set_project_name(in.project_name);
  out.set_is_local(in.is_local);
  out.set_urls_revoked_ms(in.urls_revoked.ms);
  for (const auto alias : in.aliases) out.add_aliases(alias);
}

void write_record(proto::identity_credential& out, const identity::credential& in) {
  out.set_id(in.id);
  out.set_tenant(in.tenant);
  out.set_role(static_cast<std::uint32_t>(in.role));
  for (const auto& pattern : in.queues) out.add_queues(pattern);
  out.set_label(in.label);
  out.set_made_by(std::string(in.made_by.text()));
  out.set_created_ms(in.created.ms);
  out.set_expires_ms(in.expires.ms);
  if (in.original_expiry) out.set_original_expiry_ms(in.original_expiry->ms);
  out.set_disabled(in.disabled);
  out.set_secret_sha256(in.secret.data(), in.secret.size());
  out.set_secret_sealed(in.sealed);
  out.set_restored(in.restored);
  out.set_certificate(std::string(in.certificate.text()));
  out.set_issuer(std::string(in.issuer.text()));
  for (const auto& condition : in.claims) out.add_claims(condition);
}

identity::tenant read_record(const proto::identity_tenant& in) {
  return {.name = in.name(),
          .number = in.number(),
          .suspended = in.suspended(),
          .stored_bytes = in.stored_bytes(),
          .queues = in.queues(),
          .label = in.label(),
          .created = {in.created_ms()},
          .deleted = in.deleted(),
          .begins_anew = in.begins_anew(),
          .requests = in.requests(),
          .bytes = in.bytes(),
          .weight = std::max(1U, in.weight()),
          .project_name = in.project_name(),
          .is_local = in.is_local(),
          .urls_revoked = {in.urls_revoked_ms()},
          .aliases = {in.aliases().begin(), in.aliases().end()}};
}

/// Takes the texts out of `in`: a start reads all keys. `maker` is that of the record before, mostly the same.
identity::credential read_record(proto::identity_credential& in, identity::shared_text& maker) {
  identity::credential out;
  out.id = std::move(*in.mutable_id());
  out.tenant = in.tenant();
  out.role = static_cast<identity::role>(std::min<std::uint32_t>(in.role(), 255));
  out.queues.assign(in.queues().begin(), in.queues().end());
  out.label = std::move(*in.mutable_label());
  if (maker.text() != in.made_by()) maker = in.made_by();
  out.made_by = maker;
  out.created = {in.created_ms()};
  out.expires = {in.expires_ms()};
  if (in.has_original_expiry_ms()) out.original_expiry = instant{in.original_expiry_ms()};
  out.disabled = in.disabled();
  out.certificate = in.certificate();
  out.issuer = in.issuer();
  out.claims.assign(in.claims().begin(), in.claims().end());
  const auto& hash = in.secret_sha256();
  if (hash.size() != out.secret.size()) out.disabled = true; // nobody knows what would fit
  for (std::size_t i = 0; i < std::min(hash.size(), out.secret.size()); ++i)
    out.secret[i] = static_cast<unsigned char>(hash[i]);
  out.sealed = std::move(*in.mutable_secret_sealed());
  out.restored = in.restored();
  return out;
}

struct identity_writer {
  proto::identity_talk& out;

  void operator()(const identity_digest& in) const {
    auto& m = *out.mutable_digest();
    m.set_number(in.table.number);
    m.set_mix(in.table.mix);
    m.set_answer(in.answer);
  }
  void operator()(const identity_versions& in) const {
    auto& m = *out.mutable_versions();
    for (const auto& [page, version] : in.pages) m.add_pages(page), m.add_versions(version);
  }
  void operator()(const identity_pages& in) const {
    auto& m = *out.mutable_pages();
    for (const auto& [page, value] : in.pages) m.add_pages(page), m.add_values(value);
  }
  void operator()(const identity_uses_question& in) const {
    auto& m = *out.mutable_uses_question();
    m.set_number(in.number);
    for (const auto& id : in.ids) m.add_ids(id);
  }
  void operator()(const identity_uses& in) const {
    auto& m = *out.mutable_uses();
    m.set_number(in.number);
    for (const auto at : in.at_s) m.add_at_s(at);
  }
};

/// Pairs of a page and what is said of it; nothing if there is no such page, or one comes twice.
template <class Value, class Pages, class Values>
std::optional<std::vector<std::pair<std::uint16_t, Value>>> pairs_of(const Pages& pages, const Values& values) {
  std::vector<std::pair<std::uint16_t, Value>> out;
  if (pages.size() != values.size()) return std::nullopt;
  for (int i = 0; i < pages.size(); ++i) {
    const bool good = pages.Get(i) < identity::pages_count && (out.empty() || pages.Get(i) > out.back().first);
    if (!good) return std::nullopt;
    out.emplace_back(static_cast<std::uint16_t>(pages.Get(i)), values.Get(i));
  }
  return out;
}

} // namespace

result<std::string> encode_identity_page(std::uint16_t index, const identity::page& page) {
  proto::identity_page out;
  out.set_layout(identity_layout);
  out.set_version(page.version);
  for (const auto& one : page.tenants) write_record(*out.add_tenants(), one);
  for (const auto& one : page.credentials) write_record(*out.add_credentials(), one);
  auto bytes = out.SerializeAsString();
  seal(bytes, identity_seed + index);
  if (bytes.size() > limits::registry_value_bytes_max) return errc::too_large;
  return bytes;
}

result<identity::page> decode_identity_page(std::uint16_t index, std::string_view bytes) {
  const auto content = unseal(bytes, identity_seed + index);
  proto::identity_page in;
  if (!content || !in.ParseFromArray(content->data(), static_cast<int>(content->size()))) return errc::malformed;
  if (in.layout() != identity_layout || in.version() == 0) return errc::malformed;
  identity::page out;
  out.version = in.version();
  for (const auto& one : in.tenants()) out.tenants.push_back(read_record(one));
  out.credentials.reserve(static_cast<std::size_t>(in.credentials_size()));
  identity::shared_text maker;
  for (auto& one : *in.mutable_credentials()) out.credentials.push_back(read_record(one, maker));
  const auto knows_all = [](const auto& m) { return m.GetReflection()->GetUnknownFields(m).empty(); };
  out.has_more = !knows_all(in) || !std::ranges::all_of(in.tenants(), knows_all) ||
                 !std::ranges::all_of(in.credentials(), knows_all);
  const auto here = [&](const auto& name) { return identity::page_of(name) == index; };
  const bool good = std::ranges::all_of(out.tenants, [&](const auto& x) { return is_valid(x) && here(x.name); }) &&
                    std::ranges::all_of(out.credentials, [&](const auto& x) { return is_valid(x) && here(x.id); });
  return good ? result<identity::page>(std::move(out)) : errc::malformed;
}

std::string encode_identity(const identity_message& message) {
  proto::identity_talk out;
  std::visit(identity_writer{out}, message);
  return out.SerializeAsString();
}

result<identity_message> decode_identity(std::string_view bytes) {
  if (bytes.size() > limits::control_order_bytes_max) return errc::too_large;
  proto::identity_talk in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return errc::malformed;
  if (in.has_digest())
    return identity_message{identity_digest{{in.digest().number(), in.digest().mix()}, in.digest().answer()}};
  if (in.has_versions()) {
    auto pages = pairs_of<std::uint64_t>(in.versions().pages(), in.versions().versions());
    if (pages) return identity_message{identity_versions{std::move(*pages)}};
  }
  if (in.has_pages()) {
    auto pages = pairs_of<std::string>(in.pages().pages(), in.pages().values());
    if (pages) return identity_message{identity_pages{std::move(*pages)}};
  }
  if (in.has_uses_question() && in.uses_question().ids_size() <= static_cast<int>(identity_uses_max))
    return identity_message{identity_uses_question{in.uses_question().number(),
                                                   {in.uses_question().ids().begin(), in.uses_question().ids().end()}}};
  if (in.has_uses() && in.uses().at_s_size() <= static_cast<int>(identity_uses_max))
    return identity_message{identity_uses{in.uses().number(), {in.uses().at_s().begin(), in.uses().at_s().end()}}};
  return errc::malformed;
}

} // namespace burrow::codec
