# The compilers that Burrow needs: g++ for the program, and clang for the sanitizers and the linters.

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Burrow needs g++ 16, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "See deploy/manual/install.md.")
endif()
