#include "actors/transport/outbound/http_pool.hpp"

#include "actors/transport/outbound/curl_request.hpp"
#include "actors/transport/outbound/trusted_cas.hpp"
#include "actors/transport/tls/certificate_reload.hpp"
#include "actors/transport/tls/system_cas.hpp"

#include <spdlog/spdlog.h>

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

namespace burrow {
namespace {

/// One request, from its libcurl handle to its completion.
class outbound_transfer {
 public:
  outbound_transfer(outbound_request request, http_pool::completion done, const http_pool_options& options)
      : options_(options)
      , request_(std::move(request))
      , done_(std::move(done)) {
    curl_.begin(request_.url, {.bytes = options.response_bytes_max, .includes_headers = true});
    set_connection_options(options);
    curl_.add_header_line("Expect:");
    curl_.add_headers(request_.headers);
    curl_.set(CURLOPT_USERAGENT, "burrow");
    if (request_.is_post || !request_.body.empty()) curl_.set_body(request_.body);
  }

  /// Uses neither CAs that libcurl cached, nor a connection that it opened, longer ago than `age`.
  void distrust_older_than(std::chrono::seconds age) {
    constexpr std::chrono::seconds libcurl_cache_lifetime = std::chrono::hours(24);
    const auto seconds = static_cast<long>(age.count());
#if LIBCURL_VERSION_NUM >= 0x075700
    curl_.set(CURLOPT_CA_CACHE_TIMEOUT, std::min<long>(seconds, libcurl_cache_lifetime.count())); // 0: no cache
#endif
    if (!uses_tls()) return;
    curl_.set(CURLOPT_MAXLIFETIME_CONN, std::min(seconds, connection_age_max_s)); // 0: no limit
    curl_.set(CURLOPT_FRESH_CONNECT, seconds == 0 ? 1L : 0L);
  }

  /// Whether the transfer ended because its reused connection closed before the response began.
  [[nodiscard]] bool should_repeat(CURLcode code) const { return code == CURLE_ABORTED_BY_CALLBACK && !is_repetition_; }

  /// The other idle connections may be just as stale, so the repetition opens a new one.
  void prepare_repetition() {
    is_repetition_ = true;
    const auto left = std::chrono::ceil<duration>(deadline_ - std::chrono::steady_clock::now());
    curl_.set(CURLOPT_TIMEOUT_MS, std::max<long>(left.count(), 1)); // 0: no limit
    curl_.set(CURLOPT_FRESH_CONNECT, 1L);
    curl_.send_only_once();
  }

  [[nodiscard]] bool uses_tls() const { return curl_strnequal(request_.url.c_str(), "https:", 6) != 0; }
  [[nodiscard]] curl_request& curl() { return curl_; }
  [[nodiscard]] CURL* handle() const { return curl_.handle(); }
  /// Anything but CURLE_OK: the transfer cannot start.
  [[nodiscard]] CURLcode setup() const {
    constexpr std::string_view line_breaks{"\r\n\0", 3};
    for (const auto& [name, value] : request_.headers)
      if ((name + value).find_first_of(line_breaks) != std::string::npos) return CURLE_BAD_FUNCTION_ARGUMENT;
    return curl_.setup();
  }

  void complete(CURLcode code) {
    if (code != CURLE_OK && !(options_.truncates_body && curl_.has_all_headers())) return done_(error_of(code));
    done_(curl_.take_response());
  }

 private:
  void set_connection_options(const http_pool_options& options) {
    curl_.connect_directly();
    curl_.send_only_once();
    // Recent versions of libcurl share TLS sessions within the pool. A resumed session skips the certificate check, so
    // a removed CA would stay trusted.
    curl_.set(CURLOPT_SSL_SESSIONID_CACHE, 0L);
    curl_.set(CURLOPT_TIMEOUT_MS, static_cast<long>(request_.timeout.count()));
#if LIBCURL_VERSION_NUM >= 0x075700
    curl_.set(CURLOPT_QUICK_EXIT, 1L); // otherwise a timeout waits for a hanging name resolution, and stalls the pool
#endif
    if (!options.proxy.empty()) {
      curl_.set(CURLOPT_PROXY, options.proxy.c_str());
      curl_.set(CURLOPT_NOPROXY, ""); // overrides the variable no_proxy
    } else if (options.check_address) {
      curl_.set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
      curl_.set(CURLOPT_OPENSOCKETDATA, this);
    }
    // With a CA directory, libcurl parses the whole bundle again for each connection, which stalls the pool.
    if (!options.ca_file.empty()) return curl_.trust(options.ca_file);
    curl_.set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }

  [[nodiscard]] result<void> check_address(const curl_sockaddr& to) const {
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> service{};
    if (::getnameinfo(&to.addr, to.addrlen, host.data(), host.size(), service.data(), service.size(),
                      NI_NUMERICHOST | NI_NUMERICSERV) != 0)
      return error{errc::unavailable, "the host has no IP address"};
    std::uint16_t port = 0;
    std::from_chars(service.data(), service.data() + service.size(), port);
    return options_.check_address(host.data(), port);
  }

  static curl_socket_t open_socket(void* data, curlsocktype /*purpose*/, curl_sockaddr* to) {
    auto& self = *static_cast<outbound_transfer*>(data);
    if (const auto allowed = self.check_address(*to); !allowed) {
      self.refusal_ = allowed.error();
      return CURL_SOCKET_BAD;
    }
    self.has_allowed_address_ = true;
    return ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
  }

  [[nodiscard]] error error_of(CURLcode code) const {
    if (refusal_ && !has_allowed_address_) return *refusal_;
    // libcurl's text would give the proxy's address to a tenant.
    if (!options_.proxy.empty() && (code == CURLE_COULDNT_RESOLVE_PROXY || code == CURLE_COULDNT_CONNECT))
      return {errc::unavailable, "cannot connect to the proxy"};
    switch (code) {
    case CURLE_OPERATION_TIMEDOUT:
      return {errc::timed_out, "no response within " + std::to_string(request_.timeout.count()) + " ms"};
    case CURLE_SSL_CACERT_BADFILE: // libcurl's text has the path
      return {errc::unavailable, "the server cannot read its file of trusted CAs"};
    case CURLE_WRITE_ERROR: return {errc::too_large, "the response is too large"};
    case CURLE_BAD_FUNCTION_ARGUMENT: return {errc::malformed, "a request header contains a line break"};
    default: return {errc::unavailable, curl_.describe(code)};
    }
  }

  const http_pool_options& options_;
  const outbound_request request_;
  const http_pool::completion done_;
  const std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + request_.timeout;
  std::optional<error> refusal_; ///< of the last address that was refused
  bool has_allowed_address_ = false, is_repetition_ = false;
  curl_request curl_; ///< last, because it points to the members above
};

class curl_http_pool final : public http_pool {
 public:
  curl_http_pool(http_pool_options options, curl_multi_ptr multi)
      : options_(std::move(options))
      , multi_(std::move(multi))
      , ca_reload_({options_.ca_file.empty() ? system_ca_bundle() : options_.ca_file})
      , cas_(options_.ca_file)
      , thread_([this] { run(); }) {}
  ~curl_http_pool() override { join(); }

  void send(outbound_request request, completion done) override {
    auto task = [this, request = std::move(request), done = std::move(done)]() mutable {
      begin(std::make_unique<outbound_transfer>(std::move(request), std::move(done), options_));
    };
    post(std::move(task), duration{0});
  }

  void post(std::function<void()> task, duration delay) override {
    const std::lock_guard lock{mutex_};
    if (stopped_) return;
    tasks_.emplace(clock::now() + delay, std::move(task));
    curl_multi_wakeup(multi_.get());
  }

  void stop() override { join(); }

 private:
  using clock = std::chrono::steady_clock;
  static constexpr duration sleep_max{60'000};

  void join() {
    {
      const std::lock_guard lock{mutex_};
      stopped_ = true;
      curl_multi_wakeup(multi_.get());
    }
    if (thread_.joinable()) thread_.join();
  }

  void run() {
    for (auto sleep = time_to_next_task(); sleep; sleep = time_to_next_task()) {
      curl_multi_poll(multi_.get(), nullptr, 0, static_cast<int>(sleep->count()), nullptr);
      for (const auto& task : take_due_tasks()) task();
      int count = 0;
      curl_multi_perform(multi_.get(), &count);
      while (const auto* const message = curl_multi_info_read(multi_.get(), &count))
        finish(message->easy_handle, message->data.result);
    }
    for (const auto& transfer : transfers_) curl_multi_remove_handle(multi_.get(), transfer.first);
    transfers_.clear();
    // The destructor of a task may report to an object that ends before the pool does, so tasks are dropped now.
    decltype(tasks_) dropped;
    const std::lock_guard lock{mutex_};
    dropped.swap(tasks_);
  }

  /// Nothing: the pool has been stopped.
  std::optional<duration> time_to_next_task() {
    const std::lock_guard lock{mutex_};
    if (stopped_) return std::nullopt;
    if (tasks_.empty()) return sleep_max;
    return std::clamp(std::chrono::ceil<duration>(tasks_.begin()->first - clock::now()), duration{0}, sleep_max);
  }

  std::vector<std::function<void()>> take_due_tasks() {
    const std::lock_guard lock{mutex_};
    std::vector<std::function<void()>> due;
    const auto end = tasks_.upper_bound(clock::now());
    for (auto at = tasks_.begin(); at != end; at = tasks_.erase(at)) due.push_back(std::move(at->second));
    return due;
  }

  /// libcurl cannot be told to read the CAs again, but it can be told how old its copy may be.
  void apply_ca_reload(outbound_transfer& transfer) {
    const auto now = clock::now();
    // A valid file is checked before each use, because that costs only a stat().
    if (ca_reload_.is_requested() || now >= next_ca_check_ || (cas_.is_valid() && transfer.uses_tls())) {
      next_ca_check_ = now + std::chrono::seconds(1);
      const auto reloaded = ca_reload_.poll([this] { return cas_.reload(); });
      if (reloaded && *reloaded)
        ca_changed_ = now;
      else if (reloaded)
        spdlog::error("cannot reload the CAs for https:// requests, so the previous ones stay in use: {}",
                      reloaded->error().context);
    }
    if (transfer.uses_tls()) cas_.replace_if_invalid(transfer.curl());
    if (ca_changed_) transfer.distrust_older_than(std::chrono::floor<std::chrono::seconds>(now - *ca_changed_));
  }

  void begin(std::unique_ptr<outbound_transfer> transfer) {
    apply_ca_reload(*transfer);
    add(std::move(transfer));
  }

  void add(std::unique_ptr<outbound_transfer> transfer) {
    if (transfer->setup() != CURLE_OK) return transfer->complete(transfer->setup());
    auto* const handle = transfer->handle();
    if (curl_multi_add_handle(multi_.get(), handle) != CURLM_OK) return transfer->complete(CURLE_FAILED_INIT);
    transfers_.emplace(handle, std::move(transfer));
  }

  void finish(CURL* handle, CURLcode code) {
    curl_multi_remove_handle(multi_.get(), handle);
    auto transfer = std::move(transfers_.extract(handle).mapped());
    if (!transfer->should_repeat(code)) return transfer->complete(code);
    transfer->prepare_repetition();
    add(std::move(transfer));
  }

  const http_pool_options options_;
  const curl_multi_ptr multi_;
  certificate_reload ca_reload_;
  trusted_cas cas_;
  clock::time_point next_ca_check_;
  std::optional<clock::time_point> ca_changed_;
  std::map<CURL*, std::unique_ptr<outbound_transfer>> transfers_; ///< only the pool's thread uses it
  std::mutex mutex_;                                              ///< guards the next two
  std::multimap<clock::time_point, std::function<void()>> tasks_;
  bool stopped_ = false;
  std::thread thread_; ///< last, because it uses the members above
};

} // namespace

std::string_view outbound_response::header(std::string_view lower) const {
  const auto found = std::ranges::find(headers, lower, &outbound_headers::value_type::first);
  return found == headers.end() ? std::string_view{} : found->second;
}

result<std::unique_ptr<http_pool>> http_pool::start(http_pool_options options) {
  curl_multi_ptr multi{initialize_curl() ? curl_multi_init() : nullptr, ::curl_multi_cleanup};
  if (!multi) return error{errc::unavailable, "cannot initialize libcurl"};
  curl_multi_setopt(multi.get(), CURLMOPT_MAXCONNECTS, static_cast<long>(options.idle_connections_max));
  return std::unique_ptr<http_pool>{std::make_unique<curl_http_pool>(std::move(options), std::move(multi))};
}

} // namespace burrow
