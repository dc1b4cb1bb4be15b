// Names threads by their job, for `top -H`, profiles and the metric burrow_thread_cpu_seconds_total.
#pragma once

#include <string_view>

namespace burrow {

/// Names the calling thread. Linux keeps the first 15 bytes.
void name_thread(std::string_view name);

/// Call this first in a thread that serves requests. It names the thread KIND-N, counting from 0 for each kind, and on
/// a node with many such threads gives it an allocator arena of its own.
void begin_request_thread(std::string_view kind);

/// Returns memory that the allocator holds for reuse to the kernel now. It does nothing without jemalloc.
void release_free_memory();

} // namespace burrow
