#include "actors/common/thread_name.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <pthread.h>
#include <string>
#include <vector>

// Null in test programs and under sanitizers, which do not link jemalloc.
extern "C" int mallctl(const char* name, void* old_value, std::size_t* old_size, void* new_value, std::size_t new_size)
    __attribute__((weak));

namespace burrow {
namespace {

/// A node on two cores has so many, and stays small with the four arenas of node/cli/main.cpp. More threads would
/// contend for the arenas' locks.
constexpr std::size_t threads_in_shared_arenas = 6;

/// A thread's own arena, which passes to a later thread when it ends. Arenas are never freed, and each reset of
/// `serve --dev` starts new threads.
class arena_lease {
 public:
  arena_lease() {
    const std::lock_guard lock(pool_->mutex);
    std::size_t size = sizeof arena_;
    if (!pool_->unused.empty()) {
      arena_ = pool_->unused.back();
      pool_->unused.pop_back();
    } else if (mallctl("arenas.create", &arena_, &size, nullptr, 0) != 0) {
      return;
    }
    mallctl("thread.arena", nullptr, nullptr, &arena_, sizeof arena_);
  }
  ~arena_lease() {
    const std::lock_guard lock(pool_->mutex);
    if (arena_ != 0) pool_->unused.push_back(arena_);
  }
  arena_lease(const arena_lease&) = delete;
  arena_lease& operator=(const arena_lease&) = delete;

 private:
  struct arena_pool {
    std::mutex mutex;
    std::vector<unsigned> unused;
  };
  static std::shared_ptr<arena_pool> shared_pool() {
    static const auto instance = std::make_shared<arena_pool>();
    return instance;
  }

  std::shared_ptr<arena_pool> pool_ = shared_pool(); ///< a thread may outlive the statics
  unsigned arena_ = 0;                               ///< 0 if none could be created
};

void use_own_arena() {
  if (mallctl == nullptr) return;
  thread_local const arena_lease own_arena;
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
