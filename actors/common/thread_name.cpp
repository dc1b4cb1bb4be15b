#include "actors/common/thread_name.hpp"

#include <map>
#include <mutex>
#include <pthread.h>
#include <string>

// Null in test programs and under sanitizers, which do not link jemalloc.
extern "C" int mallctl(const char* name, void* old_value, std::size_t* old_size, void* new_value, std::size_t new_size)
    __attribute__((weak));

namespace burrow {
namespace {

/// A node on two cores has so many, and stays small with the four arenas of node/cli/main.cpp. More threads would
/// contend for the arenas' locks.
constexpr std::size_t threads_in_shared_arenas = 6;

void use_own_arena() {
  unsigned arena = 0;
  std::size_t size = sizeof arena;
  if (mallctl != nullptr && mallctl("arenas.create", &arena, &size, nullptr, 0) == 0)
    mallctl("thread.arena", nullptr, nullptr, &arena, sizeof arena);
}

} // namespace

void name_thread(std::string_view name) {
  ::pthread_setname_np(::pthread_self(), std::string(name.substr(0, 15)).c_str());
}

void begin_request_thread(std::string_view kind) {
  static std::mutex mutex;
  static std::map<std::string, std::size_t> started_of_kind;
  static std::size_t started = 0;
  const std::lock_guard lock(mutex);
  name_thread(std::string(kind) + '-' + std::to_string(started_of_kind[std::string(kind)]++));
  if (++started > threads_in_shared_arenas) use_own_arena();
}

void release_free_memory() {
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0); // MALLCTL_ARENAS_ALL
}

} // namespace burrow
