# One library a room. RocksDB is linked by burrow_rocks alone, protobuf by burrow_codec alone.
foreach(room base queue raft sim replica membership placement routing identity codec storage backup schedule)
  file(GLOB_RECURSE ${room}_sources CONFIGURE_DEPENDS ${room}/*.cpp)
endforeach()
set(rocks_sources ${storage_sources})
list(FILTER storage_sources EXCLUDE REGEX "/storage/rocks/")
list(FILTER rocks_sources INCLUDE REGEX "/storage/rocks/")

burrow_library(burrow_base SOURCES ${base_sources} LINK xxhash::xxhash)
burrow_library(burrow_queue SOURCES ${queue_sources} LINK burrow_storage burrow_base xxhash::xxhash)
burrow_library(burrow_raft SOURCES ${raft_sources} LINK burrow_base)
burrow_library(burrow_membership SOURCES ${membership_sources} LINK burrow_base)
burrow_library(burrow_placement SOURCES ${placement_sources} LINK burrow_base xxhash::xxhash)
# No message waits for these two, and -O1 takes a quarter less time.
target_compile_options(burrow_membership PRIVATE -O1)
target_compile_options(burrow_placement PRIVATE -O1)
burrow_library(burrow_routing SOURCES ${routing_sources} LINK burrow_queue burrow_placement)
burrow_library(burrow_schedule SOURCES ${schedule_sources} LINK burrow_routing cctz::cctz)
target_compile_options(burrow_schedule PRIVATE -O1)
burrow_library(burrow_identity SOURCES ${identity_sources} LINK burrow_base)
burrow_library(burrow_storage SOURCES ${storage_sources} LINK burrow_base)
burrow_library(burrow_codec SOURCES ${codec_sources} LINK burrow_base burrow_queue burrow_raft burrow_membership
  burrow_placement burrow_identity burrow_proto)
burrow_library(burrow_replica SOURCES ${replica_sources} LINK burrow_raft burrow_queue burrow_storage burrow_codec)
burrow_library(burrow_backup SOURCES ${backup_sources} LINK burrow_replica burrow_placement nlohmann_json::nlohmann_json)
target_compile_options(burrow_backup PRIVATE -O1)
burrow_library(burrow_sim_world SOURCES ${sim_sources} LINK burrow_backup burrow_raft burrow_replica burrow_routing
  burrow_schedule)
burrow_library(burrow_rocks SOURCES ${rocks_sources} LINK burrow_storage rocksdb::rocksdb xxhash::xxhash lz4::lz4)

# A fuzzer learns the bytes of a format from comparisons, at the price of a call for each. These get what is decoded
# already, and the sanitized suites spend their time in them. Their branches are still counted.
if(BURROW_FUZZ)
  foreach(room queue raft replica membership placement sim_world)
    target_compile_options(burrow_${room} PRIVATE -fno-sanitize-coverage=trace-cmp,indirect-calls,stack-depth)
  endforeach()
endif()

add_library(burrow_cluster INTERFACE)
target_link_libraries(burrow_cluster INTERFACE
  burrow_replica burrow_codec burrow_raft burrow_queue burrow_storage burrow_placement burrow_membership burrow_identity
  burrow_routing burrow_schedule burrow_backup burrow_base)
