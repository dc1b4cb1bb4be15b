# A compilation database for clangd and other editor tools, with one command for each source. Nothing is compiled here.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 REQUIRED)
find_program(CMAKE_C_COMPILER NAMES clang-22 REQUIRED)
set(BURROW_BATCH 1 CACHE STRING "")
set(BURROW_PLAIN_HEADERS ON CACHE BOOL "")
set(BURROW_FUZZ ON CACHE BOOL "")
