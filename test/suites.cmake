# The suites that CTest runs. A label is a part of test/check.sh. COST is an estimate in seconds. The longest suites
# start first, by their duration in costs.txt or else by COST. The default time limit follows from the larger one.

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS costs.txt)
file(STRINGS costs.txt durations REGEX "^[^# ]+ [0-9]+$")
foreach(line ${durations})
  string(REGEX MATCH "(.*) (.*)" line "${line}")
  set("duration_${CMAKE_MATCH_1}" ${CMAKE_MATCH_2})
endforeach()

# burrow_test(name PART label [COST seconds] [TIMEOUT seconds] [ALONE|HEAVY] [ENVIRONMENT a=b...] COMMAND word...)
# A HEAVY suite keeps the cores busy by itself, and counts as two.
function(burrow_test name)
  cmake_parse_arguments(arg "ALONE;HEAVY" "PART;COST;TIMEOUT" "ENVIRONMENT;COMMAND" ${ARGN})
  if(NOT arg_COST)
    set(arg_COST 10)
  endif()
  set(longest ${arg_COST})
  if(DEFINED "duration_${arg_PART}/${name}")
    set(arg_COST ${duration_${arg_PART}/${name}})
  endif()
  if(arg_COST GREATER longest)
    set(longest ${arg_COST})
  endif()
  if(NOT arg_TIMEOUT)
    # The limit only ends a suite that hangs, so it leaves room for a slow machine.
    math(EXPR arg_TIMEOUT "240 + 4 * ${longest}")
  endif()
  set(processors 1)
  if(arg_HEAVY)
    set(processors 2)
  endif()
  # Otherwise lighter suites would take each free slot before a HEAVY one, which would then run last.
  math(EXPR arg_COST "${arg_COST} * ${processors}")
  # A plain `ctest` runs the default check, and `ctest -C full` knows every suite.
  if(NOT arg_PART STREQUAL "suites")
    set(configurations CONFIGURATIONS full)
  endif()
  add_test(NAME ${arg_PART}/${name} ${configurations} COMMAND ${arg_COMMAND} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  # glibc in the C++ suites and jemalloc in the node overwrite freed memory, so a use after free is likely to show.
  set(environment PYTHONDONTWRITEBYTECODE=1 MALLOC_PERTURB_=165 MALLOC_CONF=junk:free
    BURROW_TREE=${PROJECT_BINARY_DIR} TEST_SUITE=${arg_PART}/${name} ${arg_ENVIRONMENT})
  set_tests_properties(${arg_PART}/${name} PROPERTIES LABELS ${arg_PART} COST ${arg_COST} TIMEOUT ${arg_TIMEOUT}
    RUN_SERIAL ${arg_ALONE} PROCESSORS ${processors} ENVIRONMENT "${environment}")
endfunction()

# The C++ suites of this tree. burrow_unit runs as one test per folder, so that it uses all cores.
function(burrow_cpp_tests part slowdown)
  set(cost_storage 70)
  set(cost_transport 50)
  set(cost_gateway 25)
  set(cost_queue 50)
  foreach(suite ${cores} unit storage actor gateway transport threads node)
    if(suite IN_LIST cores)
      set(command burrow_unit --source-file=*test/cluster/${suite}/*)
      list(APPEND covered *test/cluster/${suite}/*)
    elseif(suite STREQUAL "unit")
      list(JOIN covered "," covered)
      set(command burrow_unit --source-file-exclude=${covered})
    else()
      set(command burrow_${suite}_test)
    endif()
    if(CMAKE_CROSSCOMPILING AND suite STREQUAL "storage")
      # This case starts its own program, which the kernel cannot run.
      list(APPEND command "--test-case-exclude=whoever owns the store hears first*")
    endif()
    math(EXPR cost "(0${cost_${suite}} + 5) * ${slowdown}")
    burrow_test(${suite} PART ${part} COST ${cost} ENVIRONMENT ${ARGN} COMMAND ${command} --no-colors=1)
  endforeach()
endfunction()

if(CMAKE_CROSSCOMPILING)
  burrow_cpp_tests(arm64 5 BURROW_SEED_PERCENT=1)
  burrow_test(replica_world PART arm64 COST 30 COMMAND burrow_sim --world replicas --from 8000000000 --count 2)
  foreach(case archive mixed_cluster data_directory)
    burrow_test(${case} PART arm64 COST 120 ALONE ENVIRONMENT BURROW_BINARY=${PROJECT_SOURCE_DIR}/build/dev/burrow
      COMMAND test/deploy/arm64_test.py $<TARGET_FILE:burrow> ${case})
  endforeach()
  return()
endif()

if(BURROW_SANITIZE STREQUAL "thread")
  # These suites run actors on real threads. support/caf_under_tsan.cpp shows TSan how CAF orders them.
  set(sanitizers TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/support/tsan.supp:second_deadlock_stack=1)
  foreach(suite threads gateway transport)
    burrow_test(${suite} PART tsan COST 60 COMMAND burrow_${suite}_test --no-colors=1 ENVIRONMENT ${sanitizers})
  endforeach()
  burrow_test(key_restarts PART tsan COST 120 ALONE ENVIRONMENT ${sanitizers}
    COMMAND test/support/no_sanitizer_report.sh test/node/key_restarts_test.py)
  burrow_test(tls_restarts PART tsan COST 150 ALONE ENVIRONMENT ${sanitizers}
    COMMAND test/support/no_sanitizer_report.sh test/node/tls_restarts_test.py 6)
  return()
endif()

if(BURROW_SANITIZE)
  set(sanitizers ASAN_OPTIONS=detect_leaks=1:strict_string_checks=1:check_initialization_order=1
    UBSAN_OPTIONS=print_stacktrace=1)
  burrow_cpp_tests(asan 3 ${sanitizers} BURROW_SEED_PERCENT=10)
  foreach(dialect native sqs sns zaqar)
    burrow_test(conformance_${dialect} PART asan COST 200 ALONE
      ENVIRONMENT ${sanitizers}
      COMMAND test/support/no_sanitizer_report.sh test/conformance/${dialect}/run)
  endforeach()
  foreach(target ${fuzz_targets})
    # libFuzzer writes new inputs to its first directory, so the corpus in the source tree comes second.
    set(found ${PROJECT_BINARY_DIR}/fuzz/${target})
    file(MAKE_DIRECTORY ${found} ${PROJECT_SOURCE_DIR}/build/check) # an input that fails goes to the logs
    file(GLOB corpus LIST_DIRECTORIES true fuzz/corpus/${target})
    burrow_test(${target} PART fuzz COST 30 ENVIRONMENT ${sanitizers} COMMAND ${target} -max_total_time=30 -timeout=10
      -rss_limit_mb=2048 -artifact_prefix=${PROJECT_SOURCE_DIR}/build/check/${target}- ${found} ${corpus})
  endforeach()
  return()
endif()

# What CI runs: lint, suites, node and chaos. Nothing here depends on the date or draws a seed.

foreach(script layers tidy references manual deploy lint_test)
  burrow_test(${script} PART lint COMMAND test/python test/lint/${script}.py)
endforeach()
burrow_test(combined_commands PART lint COMMAND test/lint/combined_commands.py)
burrow_test(call_site PART lint COMMAND test/lint/call_site_test.py)
burrow_test(build_scripts PART lint COMMAND test/python test/deploy/build_scripts_test.py)
burrow_test(batches PART lint COMMAND test/lint/batches.py ${PROJECT_BINARY_DIR})
# Each version of a formatter or linter has other findings, so those of Debian 12 define the style.
if(codename STREQUAL "bookworm")
  burrow_test(new_code PART lint COST 30 COMMAND test/lint/changed.py format shell python types)
  # All files take half an hour with an empty cache, which CI does not have.
  execute_process(COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python -c "from support.releases import *; print(COMMITS[PREVIOUS])"
    OUTPUT_VARIABLE last_release OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS support/releases.py)
  burrow_test(clang_tidy PART lint COST 60 TIMEOUT 3000 ALONE COMMAND test/lint/changed.py --tidy-since ${last_release} tidy)
  burrow_test(clang_tidy PART tidy COST 1800 ALONE COMMAND test/lint/changed.py tidy)
  burrow_test(changed_test PART lint COMMAND test/python test/lint/changed_test.py)
  burrow_test(clangd PART lint COST 20 COMMAND test/lint/clangd_test.py)
  # Elsewhere it would report that no suite runs the two scripts above.
  burrow_test(registered PART lint COST 2 COMMAND test/lint/registered.py ${PROJECT_BINARY_DIR})
endif()
burrow_test(site PART lint COST 5 COMMAND deploy/site ${PROJECT_BINARY_DIR}/site)
burrow_test(dashboard_types PART lint COMMAND tsc -p node/dashboard)
burrow_test(javascript_client PART lint COST 3 COMMAND test/lint/javascript_client.sh)

# burrow_world(name world first count [option...]): the default check runs the first third of the seeds, and `sim` runs all.
function(burrow_world name world first count)
  math(EXPR third "(${count} + 2) / 3")
  burrow_test(${name} PART suites COMMAND burrow_sim --world ${world} --from ${first} --count ${third} ${ARGN})
  burrow_test(${name} PART sim COST 30 COMMAND burrow_sim --world ${world} --from ${first} --count ${count} ${ARGN})
endfunction()

# The same applies to the long seeded loops of the C++ suites (support/seeds.hpp).
burrow_cpp_tests(suites 1 BURROW_SEED_PERCENT=34)
burrow_cpp_tests(sim 1)
burrow_test(kept_seeds PART suites COMMAND burrow_sim --kept test/sim/seeds.txt)
burrow_world(raft_world raft 1 400)
burrow_world(replica_world replicas 1 60)
burrow_world(backup_world replicas 6000000001 20)
# Seeds from 1000000000 on also draw queue settings, purges and deletions.
burrow_world(settings_world replicas 1000000001 100)
# Seeds from 3000000000 on also fetch bodies from followers.
burrow_world(bodies_world replicas 3000000001 40)
# Odd seeds from 5000000000 on also finalize an upgrade.
burrow_world(upgrade_world replicas 5000000001 30)
# Seeds from 7000000000 on also use subscriptions.
burrow_world(fanout_world replicas 7000000000 30)
# Seeds from 8000000000 on run jobs with outcomes, back-off and rates.
burrow_world(jobs_world replicas 8000000000 12 --needs jobs_settled)
burrow_world(endings_world replicas 8000500000 6 --needs endings_read)
burrow_world(partition_endings_world partitions 11000500000 30)
# Seeds from 11001000000 on stop nodes in order.
burrow_world(stops_world partitions 11001000000 90)
# Seeds from 11001500000 on often delete from several partitions at once.
burrow_world(scans_world partitions 11001500000 60)
# Seeds from 9000000000 on have schedules.
burrow_world(schedules_world replicas 9000000000 6 --needs schedule_runs)
# Seeds from 12000000000 on end with slow disks.
burrow_world(slow_disks_world raft 12000000000 300)
burrow_test(partition_world PART suites
  COMMAND burrow_sim --world partitions --from 11000000000 --count 60 --each-case 2)
burrow_test(long_run PART suites COST 3 COMMAND test/sim/long_run_test.py)
burrow_test(bench_report PART suites COST 1 COMMAND test/bench/report_test.py)
burrow_test(ports PART suites COST 1 COMMAND test/support/ports_test.py)
burrow_test(cases PART suites COST 1 COMMAND test/support/cases_test.py)
burrow_test(mutations_apply PART suites COMMAND python3 test/mutations/run.py --tree ${PROJECT_BINARY_DIR} --dry-run)

# Every test/node/NAME_test.py is in the part `node` unless it is listed here.
set(default_suites cluster documents)
set(timing_suites fairness rates weights)
set(slow_suites account_limits addresses cluster_damage cluster_operate deep_backlog floods foreign_cluster job_failover
  key_restarts keys_after_removal layout_repair many_senders many_threads openstack pinned_leader shards_per_account shipped
  tasks turning_on zone_bodies)
set(other_suites defaults_year horizon keystone large_cluster lost_leader_keys oidc package prometheus schedule_cluster
  sqs_move unsaved_map upgrade zone_leaders)
file(GLOB node_suites CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/node node/*_test.py)
list(TRANSFORM node_suites REPLACE "_test\\.py$" "")
list(REMOVE_ITEM node_suites ${timing_suites} ${other_suites})
# These measure resident memory, which grows when jemalloc overwrites buffers that the node never touched.
set(environment_connections MALLOC_CONF=junk:false)
set(environment_heavy_reads MALLOC_CONF=junk:false)
set(environment_floods MALLOC_CONF=junk:false)
foreach(suite ${node_suites})
  set(part node)
  if(suite IN_LIST slow_suites)
    set(part slow)
  elseif(suite IN_LIST default_suites)
    set(part suites)
  endif()
  burrow_test(${suite} PART ${part} COST 20 ENVIRONMENT ${environment_${suite}}
    COMMAND test/python test/node/${suite}_test.py)
endforeach()
burrow_test(crash_loop PART suites COST 30 COMMAND test/python test/node/crash_loop.py --rounds 10 --seed 1)
burrow_test(dashboard_quantities PART node COMMAND test/dashboard/quantities_test.py)
burrow_test(dashboard_display PART node COMMAND test/dashboard/display_test.py)
burrow_test(dashboard PART node COST 250 HEAVY COMMAND test/dashboard/browser_test.py)
burrow_test(dashboard_actions PART node COST 20 HEAVY COMMAND test/dashboard/actions_test.py)
burrow_test(dashboard_states PART node COST 20 HEAVY COMMAND test/dashboard/states_test.py)
burrow_test(dashboard_views PART node COST 25 HEAVY COMMAND test/dashboard/views_test.py)
burrow_test(dashboard_outage PART node COST 25 HEAVY COMMAND test/dashboard/outage_test.py)
burrow_test(lost_leader_keys PART slow COST 20 COMMAND test/node/lost_leader_keys_test.py)
burrow_test(celery PART node COST 185 COMMAND test/frameworks/celery_test.py)
burrow_test(defaults_year PART node COST 15 COMMAND test/node/defaults_year_test.py)
burrow_test(oidc PART node COST 20 COMMAND test/node/oidc_test.py)
burrow_test(progress PART node COST 60 COMMAND test/python test/node/combinations_test.py --progress 1)
burrow_test(worker_model PART suites COST 10 COMMAND test/workers/model_test.py)
burrow_test(generated_types PART node COST 1 COMMAND test/lint/fresh_types.sh)
burrow_test(generated_settings PART node COST 1 COMMAND test/lint/fresh_settings.sh)

# The corners of test/support/matrix.py. The default check runs the conformance suites in the plain corner. CI runs them,
# and chaos, also in the corner that is closest to production. The native suite leaves that corner and its longest checks
# to `slow`. The part `matrix` runs the other corners.
execute_process(COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python support/matrix.py
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} OUTPUT_VARIABLE corners COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "[a-z,]+" corners "${corners}")
foreach(corner ${corners})
  set(conformance_part matrix)
  set(chaos_part matrix)
  if(corner STREQUAL "plain")
    set(conformance_part suites)
  elseif(corner STREQUAL "tls,close,nginx,keys")
    set(conformance_part node)
    set(chaos_part chaos)
  endif()
  foreach(dialect native sqs)
    set(part ${conformance_part})
    if("${dialect}:${corner}" MATCHES "^native:(plain|tls,close,nginx,keys)$")
      set(part slow)
    endif()
    burrow_test(${dialect}:${corner} PART ${part} COST 120 HEAVY COMMAND test/conformance/${dialect}/run --matrix ${corner})
  endforeach()
  burrow_test(sns:${corner} PART ${conformance_part} COST 10 COMMAND test/conformance/sns/run --matrix ${corner})
  burrow_test(zaqar:${corner} PART ${conformance_part} COST 20 COMMAND test/conformance/zaqar/run --matrix ${corner})
  # scenarios/all runs every scenario in the plain corner, and each of them forwards requests.
  if(NOT corner MATCHES "^(plain|forwarded)$")
    burrow_test(chaos:${corner} PART ${chaos_part} COST 100 ALONE
      COMMAND test/python test/chaos/run.py --short --seconds 2 --seed 1 --matrix ${corner})
  endif()
endforeach()
burrow_test(native:plain PART suites COST 120 HEAVY COMMAND test/conformance/native/run --quick)

# The parts that --full adds.

burrow_test(cluster PART slow COST 80 COMMAND test/python test/node/cluster_test.py --full)
burrow_test(clock_steps PART slow COST 20 COMMAND test/python test/node/clock_steps_test.py --full)
burrow_test(processes PART slow COST 40 COMMAND test/python test/node/processes_test.py --full)
burrow_test(watch PART slow COST 50 COMMAND test/python test/node/watch_test.py --full)
burrow_test(part_clients PART slow COST 150 COMMAND test/python test/node/part_clients_test.py --full)
burrow_test(replacement PART slow COST 90 COMMAND test/python test/node/replacement_test.py --full)

foreach(world raft replicas partitions)
  burrow_test(fresh_${world} PART sim COST 1800 COMMAND test/sim/long_run.py ${world} --minutes 30
    --program $<TARGET_FILE:burrow_sim> --file ${PROJECT_SOURCE_DIR}/build/check/fresh_seeds.json)
endforeach()
burrow_test(last_long_run PART sim COST 240 COMMAND burrow_sim --sampled test/sim/last_run.json)

burrow_test(heavy_reads PART scenarios COST 240 ALONE ENVIRONMENT MALLOC_CONF=junk:false
  COMMAND test/python test/node/heavy_reads_test.py --full)
burrow_test(heavy_reads PART timing COST 120 ALONE COMMAND test/python test/node/heavy_reads_test.py --timing
  many_searches takes_beside_searches)
burrow_test(defaults PART scenarios COST 30 COMMAND test/node/defaults_test.py --full)
burrow_test(references PART scenarios COST 30 COMMAND test/python test/node/references_test.py --full)
burrow_test(apply_files PART scenarios COST 20 COMMAND test/python test/node/apply_files_test.py --full)
burrow_test(cli_failures PART scenarios COST 70 COMMAND test/python test/node/cli_failures_test.py --full)
burrow_test(cli_http PART scenarios COST 80 COMMAND test/python test/node/cli_http_test.py --full)

burrow_test(cluster PART soak COST 1900 ALONE COMMAND test/chaos/soak.py --minutes 30)

# With an empty cache, compiling the mutations takes most of the time.
burrow_test(planted PART mutations COST 1800 TIMEOUT 14400 ALONE COMMAND python3 test/mutations/run.py)

foreach(suite ${timing_suites})
  burrow_test(${suite} PART timing COST 40 ALONE COMMAND test/python test/node/${suite}_test.py)
endforeach()

foreach(suite backup bad_input cli cluster floods identity isolation metrics tls_stop zone_bodies zone_leaders)
  burrow_test(${suite} PART timing COST 150 ALONE ENVIRONMENT ${environment_${suite}}
    COMMAND test/python test/node/${suite}_test.py --timing)
endforeach()
burrow_test(topics PART timing COST 30 ALONE COMMAND test/python test/node/topics_test.py --timing)
burrow_test(webhooks PART timing COST 40 ALONE
  COMMAND test/python test/node/webhooks_test.py --timing one_node zaqar_formats)
burrow_test(webhook_receivers PART timing COST 120 ALONE
  COMMAND test/python test/node/webhook_receivers_test.py --timing one_node hanging_messages retries_compete)
burrow_test(partitions PART timing COST 60 ALONE COMMAND test/python test/node/partitions_test.py --full --timing)
burrow_test(conformance PART timing COST 60 ALONE COMMAND test/conformance/native/run --timing
  --only waiting: --only classic: --only expiry: --only bounds: --only streams: --only restart:)
burrow_test(dashboard PART timing COST 20 ALONE
  COMMAND test/dashboard/browser_test.py --timing large first_look many_messages)

burrow_test(dashboard PART scenarios COST 120 HEAVY
  COMMAND test/dashboard/browser_test.py --full repair incident owner_day large_flow)
burrow_test(all PART scenarios COST 900 ALONE COMMAND test/python test/chaos/run.py)
foreach(suite account_limits addresses import partition_tools pinned_leader production queue_work resources shards_per_account zone_bodies)
  burrow_test(${suite} PART scenarios COST 90 COMMAND test/python test/node/${suite}_test.py --full)
endforeach()
foreach(suite arrivals backup_damage backup_s3 discards empty_pages explanations foreign_cluster inserts layout_repair
    partition_limits queue_health queue_lifecycle topics)
  burrow_test(${suite} PART scenarios COST 90 COMMAND test/python test/node/${suite}_test.py --full)
endforeach()
foreach(suite backup_safety doctor_advice restore sick_nodes tasks webhooks)
  burrow_test(${suite} PART scenarios COST 300 COMMAND test/python test/node/${suite}_test.py --full)
endforeach()
burrow_test(slow_disks PART scenarios COST 600 COMMAND test/node/slow_disks_test.py --full)
burrow_test(exact_repairs PART scenarios COST 60 COMMAND test/python test/node/exact_repairs_test.py --full)
burrow_test(job_commands PART scenarios COST 40 COMMAND test/python test/node/job_commands_test.py --full)
burrow_test(cli_endings PART scenarios COST 25 COMMAND test/python test/node/cli_endings_test.py --full)
burrow_test(cli_failover PART scenarios COST 100 COMMAND test/python test/node/cli_failover_test.py --full)
burrow_test(job_repairs PART scenarios COST 40 COMMAND test/node/job_repairs_test.py --full)
burrow_test(kinds PART scenarios COST 60 COMMAND test/node/kinds_test.py --full)
burrow_test(takers PART scenarios COST 60 COMMAND test/node/takers_test.py --full)
burrow_test(find_jobs PART scenarios COST 90 COMMAND test/python test/node/find_jobs_test.py --full)
burrow_test(progress PART scenarios COST 200 ALONE COMMAND test/python test/node/combinations_test.py --progress 2 5)
burrow_test(job_endings PART scenarios COST 60 COMMAND test/python test/node/job_endings_test.py --full)
burrow_test(group_limits PART scenarios COST 120 COMMAND test/python test/node/group_limits_test.py --full)
burrow_test(job_rules PART scenarios COST 30 COMMAND test/python test/node/job_rules_test.py --full)
burrow_test(combinations PART scenarios COST 300 TIMEOUT 3000 ALONE
  COMMAND test/python test/node/combinations_test.py --full)
burrow_test(schedules PART scenarios COST 60 COMMAND test/python test/node/schedules_test.py --full)
burrow_test(schedule_zones PART scenarios COST 30 COMMAND test/python test/node/schedule_cluster_test.py all_zones)
burrow_test(schedules PART timing COST 260 ALONE
  COMMAND test/python test/node/schedule_cluster_test.py --timing failover midnight)
burrow_test(cron_parser PART clients COST 30 COMMAND test/python test/node/schedule_cluster_test.py cron_parser)
burrow_test(large_topics PART scenarios COST 60 COMMAND test/python test/node/large_topics_test.py --full)
burrow_test(spread_keys PART scenarios COST 15 COMMAND test/python test/node/spread_keys_test.py --full)
burrow_test(warnings PART scenarios COST 15 COMMAND test/python test/node/warnings_test.py --full)
burrow_test(webhook_progress PART scenarios COST 120 COMMAND test/python test/node/webhook_progress_test.py --full)
burrow_test(webhook_receivers PART scenarios COST 120 COMMAND test/python test/node/webhook_receivers_test.py --full)
burrow_test(partitions PART scenarios COST 150 HEAVY COMMAND test/python test/node/partitions_test.py --full)
burrow_test(account_limits_all_shards PART scenarios COST 90
  COMMAND test/python test/node/account_limits_test.py --all-shards)
burrow_test(large_cluster PART scenarios COST 150 ALONE COMMAND test/node/large_cluster_test.py)
burrow_test(resize PART scenarios COST 40 COMMAND test/python test/deploy/resize_test.py)
burrow_test(unsaved_map PART scenarios COST 15 COMMAND test/python test/node/unsaved_map_test.py)
burrow_test(prometheus PART scenarios COST 240 COMMAND test/python test/node/prometheus_test.py)
burrow_test(cluster_backup PART scenarios COST 200 COMMAND test/python test/node/cluster_backup_test.py --full)
burrow_test(backup_speed PART timing COST 150 ALONE COMMAND test/python test/node/backup_speed.py)
burrow_test(upgrade PART scenarios COST 200 ALONE COMMAND test/python test/node/upgrade_test.py)
burrow_test(upgrade_window PART scenarios COST 200 COMMAND test/node/upgrade_window_test.py --full)
burrow_test(aws_upgrade PART scenarios COST 40 COMMAND test/conformance/sns/upgrade.py)
burrow_test(oidc PART scenarios COST 140 COMMAND test/node/oidc_test.py --full)
burrow_test(copies PART scenarios COST 30 COMMAND test/node/copies_test.py --full)
burrow_test(declarations PART scenarios COST 30 COMMAND test/node/declarations_test.py --full)
burrow_test(backlog PART scenarios COST 90 HEAVY COMMAND test/python test/node/backlog_test.py --full)
burrow_test(disk_reserve PART scenarios COST 200 HEAVY COMMAND test/python test/node/disk_reserve_test.py --full)
burrow_test(crash_loop PART scenarios COST 300 COMMAND test/python test/node/crash_loop.py --rounds 100 --seconds 1200)
# Several scenarios need the earlier releases. The first run builds them from git, before any scenario starts.
get_directory_property(scenarios TESTS)
list(FILTER scenarios INCLUDE REGEX "^scenarios/")
burrow_test(releases PART scenarios COST 1 TIMEOUT 6000 ALONE COMMAND test/python -m support.releases)
set_tests_properties(${scenarios} PROPERTIES DEPENDS scenarios/releases)

burrow_test(keystone PART clients COST 150 COMMAND test/node/keystone_test.py)
burrow_test(oidc_providers PART clients COST 120 HEAVY COMMAND test/oidc/providers_test.py)
burrow_test(horizon PART clients COST 150 HEAVY COMMAND test/node/horizon_test.py)
burrow_test(dev_mode PART clients COST 30 COMMAND test/node/dev_mode_test.py --full)
burrow_test(testing_modules PART clients COST 15 COMMAND test/node/testing_modules_test.py --full)
burrow_test(migrate PART clients COST 60 COMMAND test/deploy/migrate_test.py)
burrow_test(site PART clients COST 40 COMMAND test/deploy/site_test.py)
burrow_test(sqs_move PART clients COST 40 COMMAND test/python test/node/sqs_move_test.py)
burrow_test(standardwebhooks PART clients COST 10 COMMAND test/python test/node/webhooks_test.py --library)
burrow_test(job_clients PART clients COST 90 COMMAND test/python test/node/job_clients_test.py --full)
burrow_test(job_clients PART timing COST 240 ALONE COMMAND test/python test/node/job_clients_test.py --timing)
burrow_test(workers PART clients COST 370 ALONE COMMAND test/python test/node/workers_test.py --full)
# The part `node` runs these with Debian's Python, which is the oldest that the client supports.
foreach(suite workers processes watch part_clients)
  burrow_test(${suite}_python3 PART clients COST 60 ENVIRONMENT WORKER_PYTHON=python3
    COMMAND test/python test/node/${suite}_test.py)
endforeach()
burrow_test(workers PART timing COST 90 ALONE COMMAND test/python test/node/workers_test.py --timing)
burrow_test(processes PART timing COST 30 ALONE COMMAND test/python test/node/processes_test.py --timing)
burrow_test(watch PART timing COST 30 ALONE COMMAND test/python test/node/watch_test.py --timing)
burrow_test(celery PART clients COST 1450 HEAVY COMMAND test/frameworks/celery_test.py --full)
burrow_test(celery_newest PART clients COST 1500 HEAVY COMMAND test/frameworks/celery_test.py --full --newest)
burrow_test(celery_previous PART clients COST 1500 HEAVY COMMAND test/frameworks/celery_test.py --full --newest --previous)
burrow_test(django PART clients COST 180 HEAVY COMMAND test/frameworks/django_test.py)
burrow_test(sns_full PART clients COST 90 COMMAND test/conformance/sns/run --full)
burrow_test(sns_full_keys PART clients COST 90 COMMAND test/conformance/sns/run --full --matrix keys)
burrow_test(sns_clients PART clients COST 200 COMMAND test/conformance/sns/run --only real_clients --matrix keys)
burrow_test(sns_validator PART clients COST 20 COMMAND test/conformance/sns/run --only real_clients --matrix tls,keys)
burrow_test(npm_programs PART clients COST 150 HEAVY COMMAND test/conformance/npm/run)
burrow_test(sdks PART clients COST 300 HEAVY COMMAND test/conformance/sdks/run)
burrow_test(generated_client PART clients COST 50 COMMAND test/workers/generated_client_test.py)
burrow_test(javascript PART clients COST 30 COMMAND test/conformance/sqs/run --only javascript)
burrow_test(program PART optimized COST 200 HEAVY COMMAND test/deploy/optimized_test.py)
burrow_test(install PART package COST 900 ALONE COMMAND test/python test/node/package_test.py)
burrow_test(archive PART package COST 400 ALONE COMMAND test/python test/deploy/archive_test.py)
burrow_test(pip_npm PART package COST 120 ALONE COMMAND test/deploy/pip_npm_test.py)
burrow_test(workflows PART package COST 300 ALONE COMMAND test/deploy/workflows_test.py)
burrow_test(docker PART containers COST 400 ALONE COMMAND test/deploy/container_test.py)
burrow_test(chart PART kubernetes COST 1100 ALONE COMMAND test/python test/deploy/kubernetes_test.py)

# The previous release's own tests.
set(previous test/compatibility/previous_release_test.py)
burrow_test(native PART compatibility COST 150 HEAVY COMMAND ${previous} test/conformance/native/run)
burrow_test(sqs PART compatibility COST 120 HEAVY COMMAND ${previous} test/conformance/sqs/run)
burrow_test(sns PART compatibility COST 90 COMMAND ${previous} test/conformance/sns/run --full)
burrow_test(zaqar PART compatibility COST 30 COMMAND ${previous} test/conformance/zaqar/run)
burrow_test(workers PART compatibility COST 570 ALONE COMMAND ${previous} test/node/workers_test.py --full)
burrow_test(job_clients PART compatibility COST 90 COMMAND ${previous} test/node/job_clients_test.py --full)
burrow_test(javascript PART compatibility COST 30 COMMAND ${previous} test/conformance/sqs/run --only javascript)
burrow_test(sns_clients PART compatibility COST 200
  COMMAND ${previous} test/conformance/sns/run --only real_clients --matrix keys)
# These run the examples of its manual.
foreach(suite declarations dev_mode documents export import jobs partition_tools production queue_lifecycle schedules topics)
  burrow_test(${suite} PART compatibility COST 20 COMMAND ${previous} test/node/${suite}_test.py)
endforeach()

burrow_test(commands PART compatibility COST 40 TIMEOUT 3000 COMMAND test/compatibility/commands_test.py)
burrow_test(pickles PART compatibility COST 10 COMMAND test/compatibility/pickles_test.py)
burrow_test(expiry_candidates PART compatibility COST 15 COMMAND test/compatibility/expiry_candidates_test.py)

# By name only.
burrow_test(root PART debian13 COST 4500 ALONE COMMAND test/python test/deploy/debian13_test.py)
