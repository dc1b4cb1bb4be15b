# Burrow. This file holds options, dependencies and warnings; each folder adds its own targets, and finds its sources
# by itself, so a new file needs no change here. The build trees and their settings are in deploy/presets/.
cmake_minimum_required(VERSION 4.4)
project(burrow VERSION 0.10.0 LANGUAGES C CXX)
include(deploy/presets/compilers.cmake)

set(BURROW_SANITIZE "" CACHE STRING "Sanitizers: empty, 'address,undefined' or 'thread'")
option(BURROW_FUZZ "Build the fuzz targets (clang only)" OFF)
option(BURROW_TESTS "Build the tests and benchmarks" ON)
# Warnings are errors only where CI has seen them first: on Debian 12 for amd64, with g++ 16 or clang 22, at -O1.
cmake_host_system_information(RESULT codename QUERY DISTRIB_VERSION_CODENAME)
string(REGEX MATCH "^bookworm-x86_64-(GNU-16|Clang-22)\\..* -O1" ci_compiler
  "${codename}-${CMAKE_SYSTEM_PROCESSOR}-${CMAKE_CXX_COMPILER_ID}-${CMAKE_CXX_COMPILER_VERSION} ${BURROW_OPTIMIZE}")
string(COMPARE NOTEQUAL "${ci_compiler}" "" is_ci_compiler)
option(BURROW_WERROR "Warnings are errors" ${is_ci_compiler})
# Sources are compiled in the batches of deploy/presets/batches.txt, so a name in an unnamed namespace must be unique in
# its library.
set(BURROW_BATCH 0 CACHE STRING "1: compile each source by itself; any other value: in batches")

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and the scan would prevent batches
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# Assertions (BURROW_ASSERT) do not depend on NDEBUG: they are on in every build.
# -g1 keeps stack traces with lines, at a fraction of the link time of -g.
set(BURROW_OPTIMIZE "-O2 -g1" CACHE STRING "Optimisation and debug flags")
# Test cases are mostly calls of assertions, and compile in half the time with -Og.
set(BURROW_TEST_OPTIONS "-Og" CACHE STRING "More of them for the sources of test suites")
set(CMAKE_C_FLAGS_RELEASE "${BURROW_OPTIMIZE}")
set(CMAKE_CXX_FLAGS_RELEASE "${BURROW_OPTIMIZE}")
# BOLT misnumbers the files in the DWARF 5 of g++, so stack traces would name wrong ones. After -g1, this would imply -g2.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND BURROW_OPTIMIZE MATCHES " -g")
  string(PREPEND CMAKE_CXX_FLAGS_RELEASE "-gdwarf-4 ")
endif()

if(NOT BURROW_BATCH EQUAL 1)
  set(CMAKE_UNITY_BUILD ON)
endif()

include(deploy/presets/tools.cmake)
include(deploy/presets/dependencies.cmake)

# What every target of ours is compiled with. -Wconversion is absent: CAF's and Asio's templates, instantiated in our
# code, set it off by the hundred. The three -Wno- are known false alarms of g++ in its own headers at -O2
# (std::string operator+, variant, coroutine frames); the clang build has the sound versions of them. Sources that are compiled together look like headers to the check
# that no header has a type of an unnamed namespace.
add_library(burrow_options INTERFACE)
target_include_directories(burrow_options INTERFACE ${PROJECT_SOURCE_DIR})
# conda-forge's libstdc++ is configured for an old glibc. Without this, its timed waits would follow the wall clock, and
# stall when that is set back.
target_compile_definitions(burrow_options INTERFACE _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
target_compile_options(burrow_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wextra-semi -Wcast-align -Wundef
  -Wimplicit-fallthrough -Wformat=2 -fno-omit-frame-pointer
  $<$<BOOL:${BURROW_WERROR}>:-Werror>
  $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions;-Wno-cpp> # Debian's doctest uses __COUNTER__ and <ciso646>
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<BOOL:${CMAKE_UNITY_BUILD}>>:-Wno-subobject-linkage>
  $<$<CXX_COMPILER_ID:GNU>:-Wduplicated-cond;-Wlogical-op;-Wno-restrict;-Wno-maybe-uninitialized;-Wno-stringop-overflow>)
if(BURROW_SANITIZE)
  target_compile_options(burrow_options INTERFACE -fsanitize=${BURROW_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(burrow_options INTERFACE -fsanitize=${BURROW_SANITIZE})
endif()
if(BURROW_SANITIZE MATCHES "undefined" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(burrow_options INTERFACE -fsanitize-ignorelist=${PROJECT_SOURCE_DIR}/test/support/sanitizer_ignore.txt)
endif()
if(BURROW_SANITIZE STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(burrow_options INTERFACE -Wno-tsan)  # fences of Asio, which TSan models badly
endif()
if(BURROW_FUZZ)
  # Coverage counters for libFuzzer in all our code; only the fuzz targets link the engine.
  target_compile_options(burrow_options INTERFACE -fsanitize=fuzzer-no-link)
  target_link_options(burrow_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

# burrow_library(name SOURCES ... LINK ...): a static library, or an interface one as long as the folder has no source.
function(burrow_library name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINK" ${ARGN})
  if(arg_SOURCES)
    add_library(${name} STATIC ${arg_SOURCES})
    target_link_libraries(${name} PUBLIC burrow_options ${arg_LINK})
    target_compile_options(${name} PRIVATE ${BURROW_LIBRARY_OPTIONS})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE burrow_options ${arg_LINK})
  endif()
endfunction()

# burrow_precompile(target header...): does nothing while the target has no source. REUSE_FROM another: its headers.
function(burrow_precompile target)
  get_target_property(type ${target} TYPE)
  if(type STREQUAL "INTERFACE_LIBRARY")
    return()
  endif()
  if("${ARGV1}" STREQUAL "REUSE_FROM")
    target_precompile_headers(${target} ${ARGN})
  else()
    target_precompile_headers(${target} PRIVATE ${ARGN})
  endif()
endfunction()

# g++ inlines until a source has grown by two fifths. A batch reaches that where each source by itself would not: without
# this a message costs 8 % more instructions. Its warnings of array bounds are false then, in its own headers. What is in
# node/ is not on the way of a message.
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND BURROW_OPTIMIZE MATCHES "-O[23]")
  set(BURROW_LIBRARY_OPTIONS --param=inline-unit-growth=300 -Wno-array-bounds -Wno-stringop-overread)
endif()
add_subdirectory(proto)
add_subdirectory(cluster)
add_subdirectory(actors)
unset(BURROW_LIBRARY_OPTIONS)
add_subdirectory(node)
# Who only wants to run Burrow has not installed what tests need (test/packages.txt). deploy/build configures such a tree
# again each time, so that it gets its tests once doctest is there.
if(BURROW_TESTS)
  find_package(doctest QUIET)
  if(doctest_FOUND)
    enable_testing()
    add_subdirectory(test)
  else()
    message(STATUS "No tests in this tree: doctest is not installed (deploy/install test/packages.txt)")
  endif()
endif()
include(deploy/presets/batches.cmake)
