set(generated ${PROJECT_BINARY_DIR}/generated)
add_custom_target(burrow_version
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${generated}/node
    -DVERSION=${PROJECT_VERSION} -P ${CMAKE_CURRENT_SOURCE_DIR}/version.cmake
  BYPRODUCTS ${generated}/node/version.hpp ${generated}/node/version.cpp VERBATIM)
set_source_files_properties(${generated}/node/version.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
  SKIP_PRECOMPILE_HEADERS ON)
add_dependencies(burrow_generated burrow_version)

# The dashboard is bundled by Debian's esbuild, and part of every build.
find_program(BURROW_ESBUILD esbuild REQUIRED)
set(dashboard ${PROJECT_BINARY_DIR}/dashboard)
file(GLOB_RECURSE pages CONFIGURE_DEPENDS dashboard/*.ts dashboard/*.tsx dashboard/*.css dashboard/*.html dashboard/*.svg
  dashboard/*.json dashboard/build.sh)
set(bundled ${dashboard}/main.js ${dashboard}/chunk.js ${dashboard}/operator.js ${dashboard}/app.css
  ${dashboard}/index.html ${dashboard}/icon.svg)
add_custom_command(OUTPUT ${bundled} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/dashboard/build.sh ${dashboard}
  DEPENDS ${pages} VERBATIM)
add_custom_target(burrow_dashboard DEPENDS ${bundled})
set_source_files_properties(dashboard/dashboard_files.cpp PROPERTIES OBJECT_DEPENDS "${bundled}"
  COMPILE_DEFINITIONS "BURROW_DASHBOARD=\"${dashboard}\"" SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)

# The schemas of /admin/v1 are embedded as string literals.
file(GLOB schema_files CONFIGURE_DEPENDS admin/api/schemas/*.json)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${schema_files})
set(schema_literals "")
foreach(schema_file ${schema_files})
  file(READ ${schema_file} schema_text)
  string(APPEND schema_literals "R\"json(${schema_text})json\",\n")
endforeach()
set(embedded_schemas ${generated}/node/admin_schema_files.cpp)
configure_file(admin/api/schemas/embed.cpp.in ${embedded_schemas} @ONLY)
set_source_files_properties(${embedded_schemas} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
list(APPEND sources ${embedded_schemas})
list(FILTER sources EXCLUDE REGEX "/(main|node/packaged/[^/]*)\\.cpp$")
list(APPEND sources ${generated}/node/version.cpp)
burrow_library(burrow_node SOURCES ${sources} LINK burrow_gateway burrow_transport burrow_actors burrow_rocks burrow_backup
  burrow_sim_world Boost::program_options nlohmann_json::nlohmann_json prometheus-cpp::core spdlog::spdlog fmt::fmt)
burrow_precompile(burrow_node <utility> <actors/common/fmt_instances.hpp> <nlohmann/json.hpp> <algorithm> <chrono>
  <cstdint> <functional> <map> <memory> <optional> <string> <string_view> <variant> <vector>)
# No message waits for this code, which is a quarter of the build.
set(BURROW_NODE_OPTIMIZE "-O1" CACHE STRING "Optimisation of what no message waits for")
get_target_property(type burrow_node TYPE)
if(NOT type STREQUAL "INTERFACE_LIBRARY")
  target_compile_options(burrow_node PRIVATE ${BURROW_NODE_OPTIMIZE})
  add_dependencies(burrow_node burrow_version burrow_dashboard)
  target_include_directories(burrow_node PUBLIC ${generated})
  target_link_libraries(burrow_node PRIVATE CURL::libcurl yaml::cpp)
endif()

# burrow_program(target source...): all else is in the library, so that tests can link it.
function(burrow_program name)
  add_executable(${name} ${ARGN})
  add_dependencies(${name} burrow_version)
  target_include_directories(${name} PRIVATE ${generated})
  target_link_libraries(${name} PRIVATE burrow_node)
  # A queue is many small allocations that one thread makes and another frees. Sanitizers bring an allocator of their own.
  if(NOT BURROW_SANITIZE)
    target_link_libraries(${name} PRIVATE jemalloc::jemalloc)
  endif()
  set_target_properties(${name} PROPERTIES OUTPUT_NAME burrow)
endfunction()
burrow_program(burrow cli/main.cpp)
set_target_properties(burrow PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# The input of deploy/optimize. Only in a static RocksDB can the checksum function be replaced. BOLT needs the
# relocations.
burrow_program(burrow_packaged EXCLUDE_FROM_ALL cli/main.cpp packaged/crc32c.cpp packaged/reserved_space.cpp)
target_link_libraries(burrow_packaged PRIVATE isal)
target_link_options(burrow_packaged PRIVATE LINKER:--emit-relocs,-z,now,--wrap=_ZN7rocksdb6crc32c6ExtendEjPKcm)
set_target_properties(burrow_packaged PROPERTIES BURROW_STATIC_HOT_LIBRARIES ON UNITY_BUILD OFF
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/packaged)

include(GNUInstallDirs)
install(TARGETS burrow)
install(FILES ../LICENSE ../deploy/burrow.conf.example ../deploy/CHANGELOG.md TYPE DOC)
install(DIRECTORY ../deploy/manual TYPE DOC)
