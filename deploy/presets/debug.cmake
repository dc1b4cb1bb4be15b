# The build for editing and for a debugger: clang without optimisation. The program is several times slower than the release.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 REQUIRED)
find_program(CMAKE_C_COMPILER NAMES clang-22 REQUIRED)
set(BURROW_OPTIMIZE "-O0 -g" CACHE STRING "")
set(BURROW_NODE_OPTIMIZE "-O0" CACHE STRING "")
set(BURROW_TEST_OPTIONS "" CACHE STRING "")
