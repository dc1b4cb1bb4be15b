// The coroutines of an io_thread, and how one waits for work that is done elsewhere, behind the interface `resumer`.
#pragma once

#include "actors/gateway/server/io_thread.hpp"

#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace burrow {

template <class T>
using io_task = net::awaitable<T, io_executor>;
inline constexpr net::use_awaitable_t<io_executor> use_io_task{};

template <class Handler>
struct resumer_of final : resumer {
  explicit resumer_of(Handler h) : handler(std::move(h)) {}
  void go() override {
    auto h = std::move(handler);
    std::move(h)();
  }
  Handler handler;
};

/// Suspends the coroutine; `start` gets what resumes it, to be used once and on this thread.
template <class Start>
auto suspend(Start start) {
  return net::async_initiate<const net::use_awaitable_t<io_executor>&, void()>(
      [](auto handler, Start begin) {
        begin(std::unique_ptr<resumer>{std::make_unique<resumer_of<decltype(handler)>>(std::move(handler))});
      },
      use_io_task, std::move(start));
}

} // namespace burrow
