# A compilation database for clangd and other editor tools, with one command for each source. Nothing is compiled here.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
include(${CMAKE_CURRENT_LIST_DIR}/clang.cmake)
set(BURROW_BATCH 1 CACHE STRING "")
set(BURROW_PLAIN_HEADERS ON CACHE BOOL "")
set(BURROW_FUZZ ON CACHE BOOL "")
