# The compilers that Burrow needs: g++ for the program, and clang for the sanitizers and the linters.

set(oldest_gcc 16)
if(CMAKE_CROSSCOMPILING)
  set(oldest_gcc 15) # conda-forge's cross compiler for arm64 may be a release behind
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
  message(FATAL_ERROR "Burrow needs g++ ${oldest_gcc}, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "See deploy/manual/install.md.")
endif()
