# The tree that deploy/run, test/check.sh, test/run and CI share. It has less optimisation than the release and no debug
# information, so it compiles faster. No flag may depend on whether the tests are built, or the first check would compile
# the program again.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
set(CMAKE_CXX_COMPILER g++ CACHE STRING "")
set(CMAKE_C_COMPILER gcc CACHE STRING "")
set(BURROW_OPTIMIZE "-O1" CACHE STRING "")
set(BURROW_NODE_OPTIMIZE "-Og" CACHE STRING "")
