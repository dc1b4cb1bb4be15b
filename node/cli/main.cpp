// The program: everything else is in libraries, so that tests can link it.
#include "node/cli/cli.hpp"

// Read by jemalloc before main() begins: a few arenas instead of four a core, and what is free goes back to the kernel
// after two seconds. By a thread of jemalloc's own, which sleeps while there is nothing to give back: without it only
// later allocations would see to that, and an idle node makes none. A node with many threads adds arenas
// (actors/common/thread_name.cpp).
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "narenas:4,dirty_decay_ms:2000,muzzy_decay_ms:0,"
                          "background_thread:true,max_background_threads:1";
}

int main(int argc, char** argv) { return burrow::run_cli(argc, argv); }
