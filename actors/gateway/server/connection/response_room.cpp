#include "actors/gateway/server/connection/response_room.hpp"

#include "actors/gateway/server/connection/connection.hpp"

#include <boost/asio/redirect_error.hpp>

#include <algorithm>

namespace burrow {
namespace {

/// A wait is interrupted this often, to notice a closed connection or a stop.
constexpr std::chrono::milliseconds room_check_every{250};
constexpr std::chrono::milliseconds poll_idle_after{250};

void lower_bytes_max(std::uint64_t& bytes_max, std::uint64_t most) {
  if (bytes_max == 0 || bytes_max > most) bytes_max = most;
}

/// What a DELETE has taken cannot be given up.
bool is_removal(const operation& requested) {
  const auto* const take = std::get_if<queue::take>(&requested.what);
  return take != nullptr && take->action == queue::take_action::remove;
}

} // namespace

void response_room::begin_page(std::string_view account, operation& requested) {
  auto* const list = std::get_if<queue::list_messages>(&requested.what);
  auto* const take = requested.want_bodies ? std::get_if<queue::take>(&requested.what) : nullptr;
  const bool removes = take != nullptr && is_removal(requested);
  // A list of ids has no next page.
  const bool is_page =
      list != nullptr ? list->limit > 1 && list->filter.ids.empty() : take != nullptr && take->limit > 1;
  // A removal counts for as long as it waits, so those that wait share a count of their own.
  const bool may_idle = requested.wait.count() > 0 && !removes;
  poll_idle_at_ = may_idle ? std::optional{std::chrono::steady_clock::now() + poll_idle_after} : std::nullopt;
  if (!is_page && !removes) return;
  const auto counted_as = std::string(account).append(removes && requested.wait.count() > 0 ? "/removals" : "");
  std::size_t most = page_.emplace(home_.shared().buffers, counted_as).bytes_max();
  if (reserved_ > 0) most = std::min(most, reserved_ / 2);
  most = std::max(most, limits::http_uncharged_bytes);
  if (take != nullptr) return lower_bytes_max(take->bytes_max, most);
  if (requested.want_bodies) lower_bytes_max(list->bytes_max, most);
  list->limit = static_cast<std::uint32_t>(std::min<std::size_t>(list->limit, most / listed_message_bytes));
}

void response_room::forget_idle_poll(steady_time now) {
  if (poll_idle_at_ && *poll_idle_at_ <= now) release();
}

bool response_room::may_run(std::string_view account, const operation& requested) const {
  if (is_removal(requested)) return !is_lacking(account);
  return reserved_ > 0 || !home_.shared().buffers.is_full(account);
}

bool response_room::is_lacking(std::string_view account) const {
  return reserved_ == 0 && home_.shared().buffers.is_crowded(account);
}

io_task<bool> response_room::wait(std::string_view account, std::size_t bytes) {
  auto& shared = home_.shared();
  if (bytes > shared.buffers.bytes_max()) co_return false;
  // The clients that do not read are cut off in the first half of this time.
  if (!deadline_) deadline_ = std::chrono::steady_clock::now() + 2 * shared.options.unread_max;
  const steady_time deadline = *deadline_;
  shared.metrics.waits_for_room();
  connection_.enter(connection::phase::busy);
  struct signal {
    steady_timer timer;
    bool is_served = false;
  };
  const auto served = std::make_shared<signal>(signal{steady_timer{home_.io()}});
  reserved_ = 0;
  held_.request(account, bytes, [&io = home_.io(), waiting = std::weak_ptr{served}] {
    net::post(io, [waiting] {
      const auto woken = waiting.lock();
      if (!woken) return;
      woken->is_served = true;
      woken->timer.cancel();
    });
  });
  const auto has_client = [this] { return !connection_.is_closed() && connection_.is_established(); };
  while (!served->is_served && has_client() && !shared.draining && std::chrono::steady_clock::now() < deadline) {
    served->timer.expires_after(room_check_every);
    boost::system::error_code ignored;
    co_await served->timer.async_wait(net::redirect_error(use_io_task, ignored));
  }
  if (access_.is_revoked()) connection_.close();
  if (!held_.end_request()) co_return false;
  reserved_ = bytes;
  co_return has_client() && std::chrono::steady_clock::now() < deadline;
}

bool response_room::should_give_up(std::string_view account, std::size_t bytes) const {
  return bytes > limits::http_uncharged_bytes && (is_lacking(account) || (reserved_ == 0 && home_.is_behind()));
}

bool response_room::hold(std::string_view account, std::size_t bytes) {
  if (bytes <= std::max(reserved_, limits::http_uncharged_bytes)) return true;
  if (!held_.take(account, bytes - reserved_)) return false;
  reserved_ = bytes;
  return true;
}

void response_room::hold_anyway(std::string_view account, std::size_t bytes) {
  if (bytes <= std::max(reserved_, limits::http_uncharged_bytes)) return;
  held_.take_anyway(account, bytes - reserved_);
  reserved_ = bytes;
}

void response_room::release() {
  held_.release();
  end_page();
  deadline_.reset();
  reserved_ = 0;
}

} // namespace burrow
