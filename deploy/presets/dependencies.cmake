# Every library that Burrow stands on, all of them Debian packages (deploy/packages.txt).

set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CURL 7.85 REQUIRED)  # built with OpenSSL: the CLI configures its SSL_CTX
find_package(Protobuf REQUIRED)
find_package(Boost 1.74 CONFIG REQUIRED COMPONENTS program_options)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)  # its target brings SPDLOG_COMPILED_LIB and SPDLOG_FMT_EXTERNAL
find_package(simdjson REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(prometheus-cpp REQUIRED COMPONENTS core)

# Debian ships no package file for CAF, xxHash, CCTZ, cjose, LZ4, jemalloc and (in the static form we do not want) RocksDB.
function(burrow_system_library target header library)
  string(MAKE_C_IDENTIFIER ${target} id)
  find_path(${id}_INCLUDE_DIR ${header} REQUIRED)
  find_library(${id}_LIBRARY ${library} REQUIRED)
  add_library(${target} UNKNOWN IMPORTED GLOBAL)
  set_target_properties(${target} PROPERTIES IMPORTED_LOCATION "${${id}_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${${id}_INCLUDE_DIR}" INTERFACE_LINK_LIBRARIES "${ARGN}")
endfunction()

# Names as upstream's own package exports them from 0.18 on.
burrow_system_library(CAF::core caf/all.hpp caf_core Threads::Threads)
burrow_system_library(CAF::io caf/io/all.hpp caf_io CAF::core)
burrow_system_library(xxhash::xxhash xxhash.h xxhash)
burrow_system_library(cctz::cctz cctz/time_zone.h cctz)
burrow_system_library(cjose::cjose cjose/cjose.h cjose)
burrow_system_library(lz4::lz4 lz4.h lz4)
burrow_system_library(yaml::cpp yaml-cpp/parser.h yaml-cpp)  # its own target has another name in each version
burrow_system_library(rocksdb::shared rocksdb/db.h rocksdb)
burrow_system_library(jemalloc::shared jemalloc/jemalloc.h jemalloc)

# burrow_hot_library(target shared static...): a program with the property BURROW_STATIC_HOT_LIBRARIES links the static
# form, so that BOLT can arrange that code too. Packages must then carry the library's licence and version.
function(burrow_hot_library target shared)
  add_library(${target} INTERFACE IMPORTED GLOBAL)
  set(is_static $<BOOL:$<TARGET_PROPERTY:BURROW_STATIC_HOT_LIBRARIES>>)
  target_link_libraries(${target} INTERFACE $<$<NOT:${is_static}>:${shared}> "$<${is_static}:${ARGN}>")
endfunction()
burrow_hot_library(rocksdb::rocksdb rocksdb::shared -l:librocksdb.a snappy z bz2 lz4 zstd)
burrow_hot_library(jemalloc::jemalloc jemalloc::shared -l:libjemalloc_pic.a)
burrow_hot_library(protobuf::runtime protobuf::libprotobuf -l:libprotobuf.a)

# Boost 1.74: <utility> must come before any Asio header, or std::exchange is unknown. The precompiled
# headers see to it; a source without one writes it first itself.
add_library(burrow_asio INTERFACE)
target_compile_definitions(burrow_asio INTERFACE BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_DISABLE_BOOST_ARRAY
  BOOST_ASIO_DISABLE_BOOST_REGEX BOOST_BEAST_USE_STD_STRING_VIEW)
target_link_libraries(burrow_asio INTERFACE Boost::headers Threads::Threads OpenSSL::SSL OpenSSL::Crypto)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # With clang, Asio 1.74 looks for coroutines only in clang's own library.
  target_compile_definitions(burrow_asio INTERFACE BOOST_ASIO_HAS_CO_AWAIT BOOST_ASIO_HAS_STD_COROUTINE)
endif()
