# For the presets that use clang. It takes the standard library of g++ on the PATH, because Debian's is too old.
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 REQUIRED)
find_program(CMAKE_C_COMPILER NAMES clang-22 REQUIRED)
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE
  COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH "${libgcc}" libgcc)
cmake_path(GET libgcc PARENT_PATH gcc_directory)
set(CMAKE_CXX_FLAGS "--gcc-install-dir=${gcc_directory}" CACHE STRING "")
set(CMAKE_EXE_LINKER_FLAGS "-Wl,-rpath,${gcc_directory}" CACHE STRING "")
