# AddressSanitizer and UndefinedBehaviorSanitizer with clang; the fuzz targets are built here too.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
include(${CMAKE_CURRENT_LIST_DIR}/clang.cmake)
set(BURROW_OPTIMIZE "-O1 -g1" CACHE STRING "")
set(BURROW_SANITIZE "address,undefined" CACHE STRING "")
set(BURROW_FUZZ ON CACHE BOOL "")
# Half of the build is test cases, each of whose assertions is many calls: optimised, with counters for the fuzzers' sake,
# they take twice as long to compile. What they test is optimised and counted as before.
# debug.cmake explains the macro.
set(BURROW_TEST_OPTIONS "-O0;-D_GLIBCXX_NO_ASSERTIONS;-fno-sanitize=fuzzer-no-link" CACHE STRING "")
