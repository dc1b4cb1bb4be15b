# The build for editing and for a debugger: clang without optimisation. The program is several times slower than the release.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
include(${CMAKE_CURRENT_LIST_DIR}/clang.cmake)
set(BURROW_OPTIMIZE "-O0 -g" CACHE STRING "")
set(BURROW_NODE_OPTIMIZE "-O0" CACHE STRING "")
set(BURROW_TEST_OPTIONS "" CACHE STRING "")
