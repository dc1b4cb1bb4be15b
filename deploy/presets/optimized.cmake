# The release with profile-guided and link-time optimisation. deploy/optimize builds this tree
# twice, and sets BURROW_PROFILE for each pass.
set(CMAKE_BUILD_TYPE Release CACHE STRING "")
set(CMAKE_CXX_COMPILER g++ CACHE STRING "")
set(CMAKE_C_COMPILER gcc CACHE STRING "")
set(BURROW_TESTS OFF CACHE BOOL "")
