#include "actors/transport/outbound/curl_request.hpp"

#include "actors/common/text_file.hpp"
#include "actors/transport/tls/system_cas.hpp"

#include <algorithm>
#include <cctype>
#include <fstream>
#include <utility>

namespace burrow {

bool initialize_curl() {
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  return initialized == CURLE_OK;
}

void curl_request::begin(const std::string& url, response_limit limit) {
  if (!handle_) return;
  curl_easy_reset(handle());
  setup_ = CURLE_OK;
  remaining_ = limit;
  response_ = {};
  is_interim_ = true;
  has_started_ = has_all_headers_ = is_body_truncated_ = false;
  detail_[0] = '\0';
  headers_.reset();
  set(CURLOPT_ERRORBUFFER, detail_.data());
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_FOLLOWLOCATION, 0L);
  set(CURLOPT_CAINFO, system_ca_bundle());
  set(CURLOPT_PROXY_CAINFO, system_ca_bundle());
  set(CURLOPT_MAXLIFETIME_CONN, connection_age_max_s);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L); // those of a proxy
  set(CURLOPT_HEADERFUNCTION, store_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, store_body);
  set(CURLOPT_WRITEDATA, this);
}

void curl_request::connect_directly() {
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_PROXY, "");
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
}

void curl_request::send_only_once() {
  has_started_ = false;
  set(CURLOPT_PREREQFUNCTION, allow_first_attempt);
  set(CURLOPT_PREREQDATA, this);
}

/// libcurl replaces a connection that it finds closed before it calls this.
int curl_request::allow_first_attempt(void* data, char* /*remote_ip*/, char* /*local_ip*/, int /*remote_port*/,
                                      int /*local_port*/) {
  auto& self = *static_cast<curl_request*>(data);
  return std::exchange(self.has_started_, true) ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

void curl_request::trust(const std::string& ca_file) {
  set(CURLOPT_CAINFO, ca_file.c_str());
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr)); // or else the system's CAs stay trusted
  // libcurl caches a bundle only if it reads the file itself, which it cannot do in UTF-16 or UTF-32.
  std::array<char, 4> start{' ', ' ', ' ', ' '};
  std::ifstream(ca_file, std::ios::binary).read(start.data(), start.size());
  if (std::ranges::find(start, '\0') == start.end()) return;
  if (auto text = read_text_file(ca_file)) {
    curl_blob bundle{text->data(), text->size(), CURL_BLOB_COPY};
    set(CURLOPT_CAINFO_BLOB, &bundle);
  }
}

void curl_request::add_header_line(const std::string& line) {
  auto* const first = curl_slist_append(headers_.get(), line.c_str());
  if (first == nullptr) setup_ = CURLE_OUT_OF_MEMORY;
  if (!headers_) headers_.reset(first);
  set(CURLOPT_HTTPHEADER, headers_.get());
}

void curl_request::add_headers(const outbound_headers& headers) {
  for (const auto& [name, value] : headers)
    add_header_line(std::string(name).append(value.empty() ? ";" : ": ").append(value)); // "Name;" is an empty value
}

void curl_request::set_body(std::string_view body) {
  set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
  set(CURLOPT_POSTFIELDS, body.empty() ? "" : body.data()); // with null, libcurl would read stdin
}

outbound_response curl_request::take_response() {
  long status = 0;
  curl_easy_getinfo(handle(), CURLINFO_RESPONSE_CODE, &status);
  response_.status = static_cast<int>(status);
  return std::move(response_);
}

std::string curl_request::describe(CURLcode code) const {
  return detail_[0] != '\0' ? detail_.data() : curl_easy_strerror(code);
}

bool curl_request::reserve(std::size_t bytes) {
  if (bytes > remaining_.bytes) return false;
  remaining_.bytes -= bytes;
  return true;
}

std::size_t curl_request::store_header(char* bytes, std::size_t /*one*/, std::size_t size, void* data) {
  auto& self = *static_cast<curl_request*>(data);
  if (self.remaining_.includes_headers && !self.reserve(size)) return 0;
  if (self.has_all_headers_) return size; // a trailer
  std::string_view line{bytes, size};
  line = line.substr(0, line.find_last_not_of(" \t\r\n") + 1);
  if (line.empty()) {
    self.has_all_headers_ = !self.is_interim_;
  } else if (line.starts_with("HTTP/")) {
    self.response_.headers.clear(); // drops those of an interim response
    self.is_interim_ = line.substr(line.find(' ') + 1).starts_with('1');
  } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
    std::string name{line.substr(0, colon)};
    for (auto& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const auto value = std::min(line.find_first_not_of(" \t", colon + 1), line.size());
    self.response_.headers.emplace_back(std::move(name), line.substr(value));
  }
  return size;
}

std::size_t curl_request::store_body(char* bytes, std::size_t /*one*/, std::size_t size, void* data) {
  auto& self = *static_cast<curl_request*>(data);
  self.is_body_truncated_ = !self.reserve(size);
  if (self.is_body_truncated_) return 0;
  self.response_.body.append(bytes, size);
  return size;
}

} // namespace burrow
