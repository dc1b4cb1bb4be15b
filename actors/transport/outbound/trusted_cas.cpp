#include "actors/transport/outbound/trusted_cas.hpp"

#include "actors/common/text_file.hpp"
#include "actors/transport/outbound/curl_request.hpp"
#include "actors/transport/tls/openssl_ptr.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <spdlog/spdlog.h>

namespace burrow {
namespace {

/// Parses the text as libcurl does, for which one damaged entry makes the whole file unusable.
bool is_ca_bundle(const std::string& pem) {
  const bio_ptr input{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  auto* const entries = input ? PEM_X509_INFO_read_bio(input.get(), nullptr, nullptr, nullptr) : nullptr;
  bool has_certificate = false;
  for (int i = 0; i < sk_X509_INFO_num(entries); ++i)
    has_certificate = has_certificate || sk_X509_INFO_value(entries, i)->x509 != nullptr;
  sk_X509_INFO_pop_free(entries, X509_INFO_free);
  ERR_clear_error();
  return has_certificate;
}

} // namespace

trusted_cas::trusted_cas(std::string path)
    : path_(std::move(path)) {
  if (const auto loaded = reload(); !loaded)
    spdlog::error("https:// requests will fail until their CAs can be read: {}", loaded.error().context);
}

result<void> trusted_cas::reload() {
  if (path_.empty()) return {};
  auto text = read_text_file(path_);
  is_valid_ = text && is_ca_bundle(*text);
  if (!text) return text.error();
  if (!is_valid_) return error{errc::config_invalid, path_ + " contains no PEM certificate, or a damaged one"};
  last_valid_ = std::move(*text);
  return {};
}

void trusted_cas::replace_if_invalid(curl_request& request) {
  if (is_valid_ || last_valid_.empty()) return;
  curl_blob bundle{last_valid_.data(), last_valid_.size(), CURL_BLOB_COPY};
  request.set(CURLOPT_CAINFO_BLOB, &bundle);
}

} // namespace burrow
