# The compilers that Burrow needs: g++ for the program, and clang for the sanitizers and the linters.

set(oldest_gcc 16)
if(CMAKE_CROSSCOMPILING)
  set(oldest_gcc 15) # conda-forge's cross compiler for arm64 may be a release behind
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
  message(FATAL_ERROR "Burrow needs g++ ${oldest_gcc}, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "See deploy/manual/install.md.")
endif()

# clang must use the standard library of the g++ on the PATH. Unless it is configured so, it would find Debian's.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  cmake_path(NORMAL_PATH gcc_directory)
  if(NOT gcc_directory IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
    add_compile_options(--gcc-install-dir=${gcc_directory})
    add_link_options(--gcc-install-dir=${gcc_directory} LINKER:-rpath,${gcc_directory})
  endif()
endif()
