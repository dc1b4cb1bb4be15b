# The build for editing and for a debugger: clang without optimisation. The program is several times slower than the release.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
include(${CMAKE_CURRENT_LIST_DIR}/clang.cmake)
# Without optimisation, libstdc++ enables its assertions. CAF 0.17 fails one whenever it spawns a function that has no
# arguments, because it dereferences a null pointer to their empty tuple.
set(BURROW_OPTIMIZE "-O0 -g -D_GLIBCXX_NO_ASSERTIONS" CACHE STRING "")
set(BURROW_NODE_OPTIMIZE "-O0" CACHE STRING "")
set(BURROW_TEST_OPTIONS "" CACHE STRING "")
