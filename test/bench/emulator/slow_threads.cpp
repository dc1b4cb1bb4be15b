// A library that nodes preload for test/bench/many_cores.py. It adds up the CPU time of each actor and thread.
//
// Once the script has set a pace, a thread that has worked for 1 µs sleeps until `factor` µs have passed, and the
// node's clocks, timers and syncs are slower by the same factor. So threads overlap as if each had a core. "Node time"
// is what the node's clocks show, and "real time" what the machine's do.
//
// The library and the script share the files `pace` and `usage-PID` in the directory BURROW_EMULATOR_DIR.
// It depends on glibc's symbol versions for x86-64, and on the layout of CAF 0.17's actors.
#include <caf/scheduled_actor.hpp>

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdarg>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <string>

// The allocator calls these functions, and dlsym() calls the allocator, so they are bound when the library is linked.
extern "C" {
int real_clock_gettime(clockid_t clock, timespec* out) asm("__clock_gettime");
int real_mutex_lock(pthread_mutex_t* mutex);
int real_mutex_trylock(pthread_mutex_t* mutex);
int real_mutex_unlock(pthread_mutex_t* mutex);
}
asm(".symver real_mutex_lock,__pthread_mutex_lock@GLIBC_2.2.5\n"
    ".symver real_mutex_trylock,__pthread_mutex_trylock@GLIBC_2.2.5\n"
    ".symver real_mutex_unlock,__pthread_mutex_unlock@GLIBC_2.2.5");

namespace {

using nanoseconds = std::int64_t;
constexpr nanoseconds second = 1'000'000'000;

/// The script writes `start` last, and only once.
struct pace_record {
  std::atomic<nanoseconds> start; ///< in real time; 0 = not set yet
  std::int64_t factor;
  nanoseconds sync, sync_per_kb;
};

/// Of one actor on one thread, or with actor 0 of the thread outside its actors.
struct usage_record {
  std::atomic<std::uint64_t> key; ///< actor << thread_bits | thread; 0 = free
  nanoseconds cpu;
  nanoseconds late; ///< node time that the thread has lost while it waited for a real core
  std::int64_t syncs;
  nanoseconds in_syncs;
  std::array<char, 24> actor_name;
};
constexpr unsigned thread_bits = 24, usage_bits = 15;
constexpr std::size_t usage_records = std::size_t{1} << usage_bits;

struct thread_state {
  nanoseconds due;        ///< the real time at which its work so far would be done at the slower pace
  nanoseconds booked_at;  ///< in real time
  nanoseconds booked_cpu; ///< its CPU clock at that time
  usage_record* own;
  usage_record* running; ///< that of the current actor, or `own`
  int mutexes_held;
};

constexpr nanoseconds booking_interval = 50'000;                 ///< in real time
constexpr nanoseconds sleep_min = 200'000, credit_max = 500'000; ///< in node time

const pace_record* pace; ///< null until the library is initialized
usage_record* usage;
std::array<std::atomic<std::int64_t>, 1U << 16U> unsynced_bytes; ///< by file descriptor
std::array<nanoseconds, CLOCK_BOOTTIME + 1> clock_offsets;       ///< from the monotonic clock
thread_local thread_state self;

template <class Function>
Function* next_definition(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

nanoseconds from_timespec(const timespec& time) { return time.tv_sec * second + time.tv_nsec; }
timespec to_timespec(nanoseconds time) { return {time / second, time % second}; }

nanoseconds real_time(clockid_t clock = CLOCK_MONOTONIC) {
  timespec time{};
  real_clock_gettime(clock, &time);
  return from_timespec(time);
}

bool is_slow_at(nanoseconds now) { return pace != nullptr && pace->start != 0 && now >= pace->start; }
std::int64_t factor_at(nanoseconds now) { return is_slow_at(now) ? pace->factor : 1; }
nanoseconds node_time(nanoseconds now) {
  return is_slow_at(now) ? pace->start + (now - pace->start) / pace->factor : now;
}

void sleep_until(nanoseconds real) {
  const timespec end = to_timespec(real);
  clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, nullptr);
}

[[noreturn]] void fail(const char* why) {
  std::fprintf(stderr, "slow_threads: %s\n", why);
  std::abort();
}

template <class Record>
Record* map_shared_file(const std::string& path, std::size_t count) {
  const int file = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  const std::size_t size = count * sizeof(Record);
  if (file < 0 || ftruncate(file, static_cast<off_t>(size)) != 0) fail("cannot create a file in BURROW_EMULATOR_DIR");
  void* const memory = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) fail("cannot map a file in BURROW_EMULATOR_DIR");
  close(file);
  return static_cast<Record*>(memory);
}

__attribute__((constructor)) void initialize() {
  const char* const directory = std::getenv("BURROW_EMULATOR_DIR");
  if (directory == nullptr) fail("BURROW_EMULATOR_DIR is not set");
  for (const clockid_t clock : {CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_BOOTTIME})
    clock_offsets[clock] = real_time(clock) - real_time();
  usage = map_shared_file<usage_record>(std::string(directory) + "/usage-" + std::to_string(getpid()), usage_records);
  pace = map_shared_file<pace_record>(std::string(directory) + "/pace", 1);
}

/// The records are a hash table with open addressing.
usage_record* usage_of(std::uint64_t actor) {
  static thread_local const auto thread = static_cast<std::uint64_t>(gettid());
  const std::uint64_t key = actor << thread_bits | thread;
  const std::size_t first = key * 0x9e3779b97f4a7c15U >> (64 - usage_bits);
  for (std::size_t probe = 0; probe < usage_records; ++probe) {
    usage_record& record = usage[(first + probe) % usage_records];
    std::uint64_t unused = 0;
    if (record.key == key || record.key.compare_exchange_strong(unused, key)) return &record;
  }
  fail("there are too many actors");
}

/// Books the CPU time since the last call, and sleeps for it once that takes `least`. It never sleeps with a mutex.
void book_and_sleep(nanoseconds least = sleep_min) {
  if (pace == nullptr) return;
  const int saved_errno = errno;
  const nanoseconds now = real_time(), cpu = real_time(CLOCK_THREAD_CPUTIME_ID);
  const std::int64_t factor = factor_at(now);
  if (self.own == nullptr) {
    self.own = self.running = usage_of(0);
    self.due = now;
    self.booked_cpu = cpu;
  }
  const nanoseconds worked = cpu - self.booked_cpu;
  self.running->cpu += worked;
  self.due = factor == 1 ? now : self.due + worked * factor;
  self.booked_at = now;
  self.booked_cpu = cpu;
  if (const nanoseconds lost = now - self.due - credit_max * factor; lost > 0) {
    self.own->late += lost / factor;
    self.due += lost;
  }
  if (self.mutexes_held == 0 && self.due - now > least * factor) {
    sleep_until(self.due);
    self.booked_cpu = real_time(CLOCK_THREAD_CPUTIME_ID); // the cost of sleeping is not the node's
    self.booked_at = real_time();
  }
  errno = saved_errno;
}

/// For calls that are too frequent to read the CPU clock each time.
void book_now_and_then() {
  if (pace == nullptr) return;
  const nanoseconds now = real_time();
  if (now - self.booked_at > booking_interval && self.mutexes_held == 0 && is_slow_at(now)) book_and_sleep();
}

/// A thread earns no credit while it waits.
template <class Call>
int run_blocking(Call call) {
  book_and_sleep();
  const nanoseconds before = real_time();
  const int result = call();
  self.due += real_time() - before;
  return result;
}

nanoseconds node_time_until(const timespec& end, clockid_t clock) {
  const timespec representable{std::min<time_t>(end.tv_sec, time_t{1} << 32U), end.tv_nsec};
  const nanoseconds left = from_timespec(representable) - clock_offsets[clock] - node_time(real_time());
  return std::clamp<nanoseconds>(left, 0, nanoseconds{1} << 50U);
}

timespec real_deadline(const timespec& end, clockid_t clock) {
  return to_timespec(real_time(clock) + node_time_until(end, clock) * factor_at(real_time()));
}

std::atomic<std::int64_t>& unsynced_bytes_of(int file) {
  return unsynced_bytes[static_cast<std::size_t>(file) % unsynced_bytes.size()];
}

} // namespace

extern "C" {

// ---- clocks and timers ----------------------------------------------------------------------------------------------

int clock_gettime(clockid_t clock, timespec* out) {
  const bool is_cpu_clock = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
  if (pace == nullptr || is_cpu_clock || clock > CLOCK_BOOTTIME) return real_clock_gettime(clock, out);
  book_now_and_then();
  *out = to_timespec(node_time(real_time()) + clock_offsets[clock]);
  return 0;
}

int gettimeofday(timeval* out, void*) {
  timespec time{};
  clock_gettime(CLOCK_REALTIME, &time);
  *out = {time.tv_sec, time.tv_nsec / 1000};
  return 0;
}

int timerfd_settime(int timer, int flags, const itimerspec* wanted, itimerspec* old) {
  static auto* const next = next_definition<int(int, int, const itimerspec*, itimerspec*)>("timerfd_settime");
  itimerspec stretched = *wanted;
  if (flags == 0) stretched.it_value = to_timespec(from_timespec(wanted->it_value) * factor_at(real_time()));
  return next(timer, flags, &stretched, old);
}

// ---- locks and waits ------------------------------------------------------------------------------------------------

int pthread_mutex_lock(pthread_mutex_t* mutex) {
  book_now_and_then();
  ++self.mutexes_held;
  return real_mutex_lock(mutex);
}

int pthread_mutex_trylock(pthread_mutex_t* mutex) {
  const int result = real_mutex_trylock(mutex);
  if (result == 0) ++self.mutexes_held;
  return result;
}

int pthread_mutex_unlock(pthread_mutex_t* mutex) {
  if (self.mutexes_held > 0) --self.mutexes_held;
  return real_mutex_unlock(mutex);
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  static auto* const next = next_definition<int(pthread_cond_t*, pthread_mutex_t*)>("pthread_cond_wait");
  return run_blocking([&] { return next(condition, mutex); });
}

/// A wait that began before the pace was set ends too early, and is then reported as a spurious wake-up.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* end) {
  static auto* const next =
      next_definition<int(pthread_cond_t*, pthread_mutex_t*, clockid_t, const timespec*)>("pthread_cond_clockwait");
  const timespec real_end = real_deadline(*end, clock);
  const int result = run_blocking([&] { return next(condition, mutex, clock, &real_end); });
  return result == ETIMEDOUT && node_time_until(*end, clock) > 0 ? 0 : result;
}

/// The condition's clock cannot be queried, but only the wall clock shows more than thirty years.
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* end) {
  return pthread_cond_clockwait(condition, mutex, end->tv_sec > 1'000'000'000 ? CLOCK_REALTIME : CLOCK_MONOTONIC, end);
}

/// A std::future waits with this.
long syscall(long number, ...) {
  static auto* const next = next_definition<long(long, ...)>("syscall");
  std::array<long, 6> arguments{};
  va_list list;
  va_start(list, number);
  for (long& argument : arguments) argument = va_arg(list, long);
  va_end(list);
  const long operation = arguments[1];
  long& deadline = arguments[3];
  timespec real_end{};
  if (number == SYS_futex && (operation & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && deadline != 0) {
    const clockid_t clock = (operation & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    real_end = real_deadline(*reinterpret_cast<const timespec*>(deadline), clock);
    deadline = reinterpret_cast<long>(&real_end);
  }
  return next(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}

int epoll_wait(int poll, epoll_event* events, int count, int timeout_ms) {
  static auto* const next = next_definition<int(int, epoll_event*, int, int)>("epoll_wait");
  if (timeout_ms != 0) return run_blocking([&] { return next(poll, events, count, timeout_ms); });
  book_now_and_then();
  return next(poll, events, count, 0);
}

// ---- output ---------------------------------------------------------------------------------------------------------

ssize_t send(int socket, const void* bytes, size_t size, int flags) {
  static auto* const next = next_definition<ssize_t(int, const void*, size_t, int)>("send");
  book_now_and_then();
  return next(socket, bytes, size, flags);
}

ssize_t sendmsg(int socket, const msghdr* message, int flags) {
  static auto* const next = next_definition<ssize_t(int, const msghdr*, int)>("sendmsg");
  book_now_and_then();
  return next(socket, message, flags);
}

ssize_t write(int file, const void* bytes, size_t size) {
  static auto* const next = next_definition<ssize_t(int, const void*, size_t)>("write");
  book_now_and_then();
  unsynced_bytes_of(file) += static_cast<std::int64_t>(size);
  return next(file, bytes, size);
}

/// It takes its own CPU time and then the time of the emulated disk, or as long as the real one if that is slower.
int fdatasync(int file) {
  static auto* const next = next_definition<int(int)>("fdatasync");
  book_and_sleep(0);
  const nanoseconds before = real_time();
  const int result = next(file);
  const std::int64_t bytes = unsynced_bytes_of(file).exchange(0);
  if (!is_slow_at(before)) return result;
  self.due += (pace->sync + bytes * pace->sync_per_kb / 1000) * pace->factor;
  book_and_sleep(0);
  ++self.own->syncs;
  self.own->in_syncs += (real_time() - before) / pace->factor;
  return result;
}

// ---- actors ---------------------------------------------------------------------------------------------------------

/// Replaces caf::scheduled_actor::resume where the scheduler calls it, which is through the base class `resumable`.
int resume_actor(caf::resumable* job, caf::execution_unit* unit,
                 std::size_t messages) asm("_ZThn160_N3caf15scheduled_actor6resumeEPNS_14execution_unitEm");

int resume_actor(caf::resumable* job, caf::execution_unit* unit, std::size_t messages) {
  static auto* const next = next_definition<int(caf::scheduled_actor*, caf::execution_unit*, std::size_t)>(
      "_ZN3caf15scheduled_actor6resumeEPNS_14execution_unitEm");
  auto* const actor = static_cast<caf::scheduled_actor*>(job);
  book_and_sleep();
  self.running = usage_of(actor->id());
  auto& name = self.running->actor_name;
  if (name[0] == '\0' && actor->getf(caf::abstract_actor::is_initialized_flag))
    std::strncpy(name.data(), actor->name(), name.size() - 1);
  const int result = next(actor, unit, messages);
  book_and_sleep();
  self.running = self.own;
  return result;
}

} // extern "C"
