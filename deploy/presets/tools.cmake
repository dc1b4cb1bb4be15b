# Compiler cache and linker, each used when it is there.

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Precompiled headers are only cached with these concessions (ccache manual, "Precompiled headers").
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
    CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fpch-preprocess>)
  else()
    add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang -fno-pch-timestamp>")
  endif()
endif()

# Sources may rely on their target's precompiled header, which clangd can read only as text.
option(BURROW_PLAIN_HEADERS "Include precompiled headers as ordinary ones" OFF)
if(BURROW_PLAIN_HEADERS)
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include <PCH_HEADER>)
endif()

# No object holds the path of its checkout, so that every checkout can use what another one has compiled.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

# By default g++ collects garbage from a heap of 128 MiB on, which takes about 6 % of its time. This is 512 MiB.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=524288>)

# Nodes of both processors share a cluster, so they must compute alike. By default, `char` is unsigned on arm64, and a
# multiplication and an addition are rounded as one. -Wpsabi only reports differences from g++ 9 and older.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-fsigned-char -ffp-contract=off -Wno-psabi)
endif()

# The cross compiler finds only its own linker.
find_program(LLD NAMES ld.lld)
if(LLD AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=lld)
endif()
