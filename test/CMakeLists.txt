# Each suite is one program in test/ of the build tree, and there only if its folder has sources. The tree above comes
# here only if there is doctest.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)

file(GLOB support_sources CONFIGURE_DEPENDS support/source_directory.cpp support/cluster/*.cpp support/queue/*.cpp
  support/routing/*.cpp)
burrow_library(burrow_test_support SOURCES ${support_sources} LINK burrow_sim_world burrow_cluster)
set_source_files_properties(support/source_directory.cpp
  PROPERTIES COMPILE_DEFINITIONS BURROW_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# Compiled once for all suites: doctest's implementation is the slowest part of a small test program.
add_library(burrow_doctest OBJECT support/doctest_main.cpp)
target_link_libraries(burrow_doctest PRIVATE burrow_options burrow_test_options doctest::doctest)

# Linked behind burrow_options, so that the last word is theirs.
add_library(burrow_test_options INTERFACE)
# Sources that are compiled together see each other's globals.
target_compile_options(burrow_test_options INTERFACE $<$<BOOL:${CMAKE_UNITY_BUILD}>:-Wno-shadow> ${BURROW_TEST_OPTIONS})
# Each assertion is one call instead of a try block. An exception in it then fails the whole case.
target_compile_definitions(burrow_test_options INTERFACE DOCTEST_CONFIG_SUPER_FAST_ASSERTS)

set(BURROW_TEST_FILTER "" CACHE STRING "Build only the NAME_test.cpp files whose path matches this regular expression")

# burrow_suite(name GLOB pattern... LINK library...)
function(burrow_suite name)
  cmake_parse_arguments(arg "" "" "GLOB;LINK" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${arg_GLOB})
  if(BURROW_TEST_FILTER)
    set(skipped ${sources})
    list(FILTER skipped INCLUDE REGEX "_test\\.cpp$")
    list(FILTER skipped EXCLUDE REGEX "${BURROW_TEST_FILTER}")
    list(REMOVE_ITEM sources ${skipped})
  endif()
  if(NOT sources)
    return()
  endif()
  add_executable(${name} ${sources} $<TARGET_OBJECTS:burrow_doctest>)
  target_link_libraries(${name} PRIVATE burrow_options burrow_test_options burrow_test_support doctest::doctest ${arg_LINK})
endfunction()

# Helpers of one suite live in support/ in that suite's folder, so that the pure suites link neither RocksDB nor CAF.
set(cores base queue raft replica membership placement routing identity codec backup schedule)
foreach(core ${cores})
  list(APPEND pure cluster/${core}/*.cpp)
endforeach()
burrow_suite(burrow_unit GLOB ${pure} script/*.cpp LINK burrow_cluster)
burrow_suite(burrow_storage_test GLOB cluster/storage/*.cpp support/storage/*.cpp LINK burrow_cluster burrow_rocks)
burrow_suite(burrow_actor_test GLOB actors/common/*.cpp actors/forwarding/*.cpp actors/identity/*.cpp actors/membership/*.cpp actors/queue/*.cpp
  actors/replica/*.cpp actors/supervision/*.cpp support/actor/*.cpp LINK burrow_gateway burrow_actors)
burrow_suite(burrow_gateway_test GLOB actors/text/*.cpp actors/filters/*.cpp actors/dispatch/*.cpp actors/gateway/*.cpp
  actors/webhooks/*.cpp actors/scheduler/*.cpp support/gateway/*.cpp LINK burrow_gateway)
# With the node's own maker of certificates, and nothing else of node/: that would link the store.
burrow_suite(burrow_transport_test GLOB actors/transport/*.cpp support/transport/*.cpp ${PROJECT_SOURCE_DIR}/node/base/authority.cpp
  LINK burrow_transport fmt::fmt)
# Real threads, for TSan: the other suites of actors run in one.
burrow_suite(burrow_threads_test GLOB actors/threads/*.cpp LINK burrow_transport)
if(BURROW_SANITIZE STREQUAL "thread")
  add_library(burrow_caf_under_tsan OBJECT support/caf_under_tsan.cpp)
  target_link_libraries(burrow_caf_under_tsan PRIVATE burrow_options CAF::core)
  foreach(program burrow burrow_threads_test burrow_gateway_test burrow_transport_test)
    target_sources(${program} PRIVATE $<TARGET_OBJECTS:burrow_caf_under_tsan>)
  endforeach()
endif()
burrow_suite(burrow_node_test GLOB node/*.cpp LINK burrow_node)

# The simulation is a program of its own: a seed a line, no test cases.
file(GLOB_RECURSE sim_sources CONFIGURE_DEPENDS sim/*.cpp)
add_executable(burrow_sim ${sim_sources})
target_link_libraries(burrow_sim PRIVATE burrow_test_options burrow_sim_world burrow_test_support)

if(TARGET burrow_unit)
  # These open the inner namespace, where a class has its name.
  get_target_property(sources burrow_unit SOURCES)
  list(FILTER sources INCLUDE REGEX "/(raft/(log|paper)|membership/[a-z]*)_test\\.cpp$")
  set_source_files_properties(${sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_precompile_headers(burrow_unit PRIVATE <doctest/doctest.h> <algorithm> <cstdint> <map> <memory> <optional>
    <span> <string> <string_view> <variant> <vector>)
endif()

# Everything a fuzz target or benchmark may need; the linker drops what it does not use.
set(everything burrow_cluster burrow_rocks burrow_gateway burrow_transport burrow_actors burrow_test_support)
if(BURROW_FUZZ)
  file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/fuzz_*.cpp)
  foreach(source ${fuzz_sources})
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${name} PRIVATE ${everything} burrow_node)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    list(APPEND fuzz_targets ${name})
  endforeach()
endif()
add_custom_target(burrow_fuzz DEPENDS ${fuzz_targets})

file(GLOB bench_sources CONFIGURE_DEPENDS bench/*.cpp)
foreach(source ${bench_sources})
  get_filename_component(name ${source} NAME_WE)
  add_executable(bench_${name} EXCLUDE_FROM_ALL ${source})
  target_link_libraries(bench_${name} PRIVATE ${everything} burrow_sim_world nlohmann_json::nlohmann_json)
  list(APPEND bench_targets bench_${name})
endforeach()
target_link_libraries(bench_publish_load PRIVATE burrow_node) # for the bodies of `burrow bench`
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # Nodes preload it, so it is not instrumented. Its symbol versions do not survive link-time optimization.
  add_library(slow_threads MODULE EXCLUDE_FROM_ALL bench/emulator/slow_threads.cpp)
  set_target_properties(slow_threads PROPERTIES PREFIX "" INTERPROCEDURAL_OPTIMIZATION OFF)
  target_compile_options(slow_threads PRIVATE -Wall -Wextra -Werror -ftls-model=initial-exec)
  target_include_directories(slow_threads PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(slow_threads PRIVATE CAF::core ${CMAKE_DL_LIBS})
  list(APPEND bench_targets slow_threads)
endif()
add_custom_target(burrow_bench DEPENDS ${bench_targets})

# Shims for LD_PRELOAD. They are not instrumented: they are loaded before any sanitizer's own library.
file(GLOB shim_sources CONFIGURE_DEPENDS support/*.c)
foreach(source ${shim_sources})
  get_filename_component(name ${source} NAME_WE)
  add_library(${name} MODULE ${source})
  set_target_properties(${name} PROPERTIES PREFIX "")
  target_compile_options(${name} PRIVATE -Wall -Wextra -Werror)
  target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS})
  list(APPEND shim_targets ${name})
endforeach()
add_executable(shard_positions support/shard_positions.cpp)
target_link_libraries(shard_positions PRIVATE burrow_options burrow_test_options burrow_cluster burrow_rocks)
add_custom_target(burrow_shims DEPENDS ${shim_targets} shard_positions)

include(suites.cmake)
