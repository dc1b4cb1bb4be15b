#!/usr/bin/env bash
# Everything that CI runs, at a desk too. Its parts, measured one by one on 2 cores, add up to 38 minutes with a compiler
# cache that knows the g++ build; an empty one adds about ten:
#
#   Part                                                             Minutes
#   lint: style, references, names, linters on what is new           2
#   release: the g++ build                                           2 (8)
#   suites and sim on it: C++ tests, kept and fresh seeds            4
#   node: running nodes from outside, conformance, crash loop;      14
#     the build of asan begins beside it
#   mutations: a sixth of the planted mistakes and a fifth of the    4
#     simulation's, in rotation by the day (all: --full)
#   chaos: clusters of real processes that are broken under load     2
#   asan: the clang build with ASan and UBSan, and the C++ tests     9 (18)
#   fuzz: each target for 10 s over its corpus                       1
#   TSan: the threads and gateway suites (--full, see part_tsan)     3
#
# What outgrows its line moves to --full: longer crash loops, fuzzing for 10 minutes a target, benchmarks.
# usage: test/check.sh [--full] [PART...]     PART: packages lint release suites sim node mutations chaos asan
#        fuzz tsan
# Ends with one line `N passed, N failed`; exit 1 on any failure, and in CI (CI=true) on anything skipped.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
[ "${1:-}" = --full ] && full=1 && shift || full=
parts=${*:-packages lint release suites sim node mutations chaos asan fuzz ${full:+tsan}}

passed=0 failed=0 skipped=0 failures=() unsteady=() times=()
logs=build/check
mkdir -p "$logs"

fail() { failed=$((failed + 1)); failures+=("$1"); echo "FAIL $1"; }
skip() { skipped=$((skipped + 1)); echo "skipped: $1"; }

# Reads the counts of doctest and of our scripts from a log: passed, failed.
counts() {
  sed 's/\x1b\[[0-9;]*m//g' "$1" | awk '
    /^\[doctest\] test cases:/ { split($0, f, "|"); split(f[2], a, " "); split(f[3], b, " "); p += a[1]; q += b[1] }
    /^[0-9]+ passed, [0-9]+ failed/ { p += $1; q += $3 }
    /^skipped: / { s++ }
    END { print p + 0, q + 0, s + 0 }'
}

# logged NAME SECONDS COMMAND...: runs it under a time limit; keeps its output and its exit status.
logged() {
  local log=$logs/${1//[ \/]/_}.log
  timeout --kill-after=20 "$2" "${@:3}" >"$log" 2>&1
  echo $? >"$log.status"
}

# beside COMMAND...: runs it in the background, as soon as a core is free. `wait` for all of them.
beside() {
  [ "$(jobs -rp | wc -l)" -lt "$(nproc)" ] || wait -n
  "$@" &
}

# suite NAME SECONDS COMMAND...: runs it under a time limit and adds up what it counted.
suite() {
  echo "-- $1"
  logged "$@"
  add_up "$1" "$2"
}

# add_up NAME SECONDS [CASES]: of a suite that was logged. doctest counts as passed what lies outside of a slice of CASES.
add_up() {
  local name=$1 limit=$2 log=$logs/${1//[ \/]/_}.log p f s status
  status=$(cat "$log.status")
  read -r p f s < <(counts "$log")
  if [ -n "${3:-}" ] && [ "$p" -gt 0 ]; then p=$(($3 - f)); fi
  passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
  [ "$s" = 0 ] || grep '^skipped: ' "$log"
  if [ "$status" = 0 ] && [ "$f" = 0 ] && [ "$p" -gt 0 ]; then return 0; fi
  if [ "$f" = 0 ]; then failed=$((failed + 1)); fi
  failures+=("$name")
  tail -n 60 "$log"
  if [ "$status" = 124 ]; then echo "FAIL $name: not done after $limit s (all of it: $log)"
  else echo "FAIL $name: exit status $status (all of it: $log)"; fi
  return 1
}

# nodes NAME SECONDS COMMAND...: a suite of running nodes, whose timing depends on what else the machine does. One that
# fails has a second run. If that passes, the summary names it as unsteady: a bug of the test or of ours, to be mended.
# What looks for lost messages with a new seed each time (crash loop, chaos) has no second run.
nodes() {
  local p=$passed f=$failed s=$skipped n=${#failures[@]}
  suite "$@" && return
  passed=$p failed=$f skipped=$s failures=("${failures[@]:0:n}")
  suite "$1, again" "${@:2}" && unsteady+=("$1")
}

# step NAME SECONDS COMMAND...: one check that passes or fails as a whole.
step() {
  local name=$1 limit=$2 log=$logs/${1//[ \/]/_}.log
  shift 2
  echo "-- $name"
  if timeout --kill-after=20 "$limit" "$@" >"$log" 2>&1; then passed=$((passed + 1)); return 0; fi
  tail -n 60 "$log"
  fail "$name"
  return 1
}

# program TREE NAME SECONDS: a suite of a build tree, if it has sources.
program() {
  if [ -x "build/$1/test/$2" ]; then suite "$1 $2" "$3" "build/$1/test/$2" --no-colors=1; else absent "$2 ($1)"; fi
}

# sliced TREE SECONDS NAME...: suites that no real clock hurries, on all cores. Each is cut into slices of test cases.
sliced() {
  local tree=$1 limit=$2 name cases first size slice slices=() sizes=()
  echo "-- $tree ${*:3}"
  for name in "${@:3}"; do
    cases=$("build/$tree/test/$name" --no-colors=1 --count | sed -n 's/.*passing the current filters: //p')
    [ "${cases:-0}" -gt 0 ] || { fail "$tree $name: no test cases"; continue; }
    size=$((cases / 12 + 1))
    for ((first = 1; first <= cases; first += size)); do
      slices+=("$tree $name from $first")
      sizes+=($((cases - first < size ? cases - first + 1 : size)))
      beside logged "${slices[-1]}" "$limit" "build/$tree/test/$name" --no-colors=1 --first=$first \
        --last=$((first + size - 1))
    done
  done
  wait
  for slice in "${!slices[@]}"; do add_up "${slices[slice]}" "$limit" "${sizes[slice]}"; done
}

# A suite without sources is not there yet, which is no failure; one whose build failed has failed already.
absent() { echo "-- $1: no sources"; }

part_packages() {
  step "install packages" 600 deploy/install ${full:+--full} deploy/packages.txt test/packages.txt
}

part_lint() {
  step "layers" 60 python3 test/lint/layers.py
  step "tidy" 60 python3 test/lint/tidy.py
  step "references" 120 python3 test/lint/references.py
  # Configures the tree, which says what is compiled together.
  step "generated sources" 120 deploy/build release burrow_generated && step "batches" 60 test/lint/batches.py build/release
  step "linters on what is new" 120 test/lint/changed.py format shell python
  # Reading CAF's headers takes clang-tidy minutes; in rotation by the day.
  step "headers for clang-tidy" 120 deploy/build asan burrow_generated &&
    step "clang-tidy" 300 test/lint/changed.py --part "$( [ -n "$full" ] && echo 0/1 || echo $(($(date +%s) / 86400 % 6))/6 )" tidy
  suite "units and containers" 120 python3 test/lint/deploy.py
  suite "lint tests" 120 python3 test/lint/lint_test.py
  step "types of the dashboard" 60 tsc -p node/dashboard
  local generated
  for generated in test/lint/fresh_*.sh; do [ -x "$generated" ] && step "$(basename "$generated")" 60 "$generated"; done
}

part_release() { step "release build" 1500 deploy/build release; }

part_suites() {
  local name
  sliced release 300 burrow_unit burrow_actor_test
  for name in burrow_storage_test burrow_gateway_test burrow_transport_test burrow_threads_test burrow_node_test; do
    program release "$name" 300
  done
}

# Fresh seeds, every seed that ever failed, and 1 % of the last long run, drawn anew each time.
part_sim() {
  local sim=build/release/test/burrow_sim
  if [ ! -x $sim ]; then absent "simulation"; return; fi
  suite "kept seeds" 120 $sim --kept test/sim/seeds.txt
  if [ -f test/sim/last_run.json ]; then suite "seeds of the last long run" 300 $sim --sampled test/sim/last_run.json; fi
  if [ -n "$full" ]; then suite "fresh seeds" 1000 $sim --seconds 900; else suite "fresh seeds" 120 $sim --seconds 30; fi
  if [ -n "$full" ]; then suite "fresh seeds of replicas" 1000 $sim --world replicas --seconds 900
  else suite "fresh seeds of replicas" 120 $sim --world replicas --seconds 30; fi
}

# conformance against a node of our own: ours, and the smoke test that lies beside a clone.
part_node() {
  if [ ! -x build/release/burrow ]; then absent "node tests"; return; fi
  begin_asan_build
  nodes "slow sync" 120 python3 test/node/slow_sync_test.py
  if [ -n "$full" ]; then suite "crash loop" 2600 python3 test/node/crash_loop.py --rounds 300 --seconds 2400
  else suite "crash loop" 300 python3 test/node/crash_loop.py --rounds 30 --seconds 200; fi
  step "generated files are fresh" 60 test/lint/fresh_settings.sh
  nodes "command" 150 python3 test/node/cli_test.py
  nodes "usage" 60 python3 test/node/usage_test.py
  nodes "bad input" 150 python3 test/node/bad_input_test.py
  nodes "connections" 60 python3 test/node/connections_test.py
  nodes "polls" 60 python3 test/node/polls_test.py
  nodes "disk reserve" 90 python3 test/node/disk_reserve_test.py
  nodes "damage" 120 python3 test/node/damage_test.py
  nodes "repair" 120 python3 test/node/repair_test.py
  nodes "backup" 120 python3 test/node/backup_test.py
  nodes "deep backlog" 120 python3 test/node/deep_backlog_test.py
  nodes "output" 120 python3 test/node/output_test.py
  nodes "operation" 120 python3 test/node/operate_test.py
  nodes "cluster" 180 python3 test/node/cluster_test.py
  nodes "damaged members" 180 python3 test/node/cluster_damage_test.py
  nodes "recovery of a cluster" 240 python3 test/node/recover_test.py
  nodes "operating a cluster" 240 python3 test/node/cluster_operate_test.py
  nodes "description of administration" 120 python3 test/node/admin_document_test.py
  nodes "identity" 90 python3 test/node/identity_test.py
  nodes "secrets" 90 python3 test/node/secrets_test.py
  nodes "isolation" 90 python3 test/node/isolation_test.py
  nodes "rates" 90 python3 test/node/rates_test.py
  nodes "floods" 150 python3 test/node/floods_test.py
  nodes "weights" 60 python3 test/node/weights_test.py
  nodes "rights over SQS" 60 python3 test/node/sqs_rights_test.py
  nodes "identity turned on" 120 python3 test/node/turning_on_test.py
  nodes "client certificates" 90 python3 test/node/client_certificate_test.py
  nodes "keys without a leader" 90 python3 test/node/lost_leader_keys_test.py
  nodes "certificates" 60 python3 test/node/cert_test.py
  nodes "https" 90 python3 test/node/tls_test.py
  nodes "what deploy/ ships" 120 python3 test/node/shipped_test.py
  nodes "what the pages show" 120 python3 test/node/documents_test.py
  nodes "queues as an operator sees them" 60 python3 test/node/queue_views_test.py
  nodes "fairness" 90 python3 test/node/fairness_test.py
  nodes "dashboard" 150 /usr/bin/python3 test/dashboard/browser_test.py
  if [ -n "$full" ]; then nodes "package" 3600 python3 test/node/package_test.py; fi
  local script
  for script in test/conformance/*/run; do
    if [ -x "$script" ]; then nodes "conformance $(basename "$(dirname "$script")")" 300 "$script"; fi
  done
  # Its packages come from the npm registry, which a machine need not reach.
  if timeout 20 npm view @aws-sdk/client-sqs version >/dev/null 2>&1; then
    nodes "SQS from JavaScript" 300 test/conformance/sqs/run --only javascript
  else echo "-- SQS from JavaScript: no npm, or no registry"; fi
  for script in test/conformance/native-smoke ../shared/conformance/native-smoke; do
    if [ -f "$script" ]; then
      nodes "native smoke" 180 python3 test/support/with_node.py python3 "$script" URL
      return
    fi
  done
  skip "native-smoke: neither in test/conformance nor in ../shared/conformance"
}

# Each planted mistake must be caught by what its list names: by a test case, or by a simulated run. Needs the release
# build; the patched copies lie under build/.
part_mutations() {
  if [ ! -x build/release/test/burrow_actor_test ]; then absent "mutations"
  elif [ -n "$full" ]; then suite "mutations" 3000 python3 test/mutations/run.py
  else suite "mutations" 900 python3 test/mutations/run.py --part $(($(date +%s) / 86400 % 6))/6; fi
  if [ ! -x build/release/test/burrow_sim ]; then absent "mutations of the simulation"; return; fi
  if [ -n "$full" ]; then suite "mutations of the simulation" 1800 test/sim/mutations/run.py
  else suite "mutations of the simulation" 300 test/sim/mutations/run.py --part $(($(date +%s) / 86400 % 5))/5; fi
}

# In network namespaces of its own where they can be made (as root), else on loopback, without the network's faults.
part_chaos() {
  if [ ! -x build/release/burrow ]; then absent "chaos"; return; fi
  if [ -n "$full" ]; then suite "chaos" 2400 python3 test/chaos/run.py
  else suite "chaos" 240 python3 test/chaos/run.py --short --seconds 2; fi
}

sanitizers() {
  export ASAN_OPTIONS=detect_leaks=1:strict_string_checks=1:check_initialization_order=1
  export UBSAN_OPTIONS=print_stacktrace=1
  export TSAN_OPTIONS=suppressions=$PWD/test/support/tsan.supp:halt_on_error=0:second_deadlock_stack=1
}

asan_suites="burrow_unit burrow_storage_test burrow_actor_test burrow_gateway_test burrow_threads_test
  burrow_transport_test"

# Tests of nodes wait most of the time, and leave the cores to the longest build; an idle task gives way at once.
begin_asan_build() {
  [[ " $parts " = *" asan "* ]] || return
  local idle="chrt --idle 0"
  $idle true 2>/dev/null || idle="nice -n 19"
  # shellcheck disable=SC2046,SC2086
  $idle deploy/build asan $(ninja_targets asan $asan_suites burrow_fuzz) >"$logs/asan_build_begun.log" 2>&1 &
  # shellcheck disable=SC2064
  trap "kill $! 2>/dev/null" EXIT
}

part_asan() {
  local name
  # Waits for the build that was begun, and says what failed in it.
  # shellcheck disable=SC2046,SC2086
  step "asan build" 1500 deploy/build asan $(ninja_targets asan $asan_suites burrow_fuzz) || return
  sanitizers
  sliced asan 1500 burrow_unit burrow_storage_test burrow_actor_test
  for name in burrow_gateway_test burrow_threads_test burrow_transport_test; do program asan "$name" 900; done
}

# fuzz TARGET SECONDS: new inputs land outside the source tree; whoever wants to keep one moves it into test/fuzz/corpus/.
fuzz() {
  local name=$1 corpus=$logs/corpus_$1 kept=test/fuzz/corpus/$1
  mkdir -p "$corpus"
  [ -d "$kept" ] || kept=
  timeout --kill-after=20 $(($2 + 60)) "build/asan/test/$name" -max_total_time="$2" -timeout=10 -rss_limit_mb=2048 \
    -artifact_prefix="$logs/$name-" "$corpus" ${kept:+"$kept"} >"$logs/run_$name.log" 2>&1
  echo $? >"$logs/run_$name.status"
}

part_fuzz() {
  local target name seconds=10
  [ -n "$full" ] && seconds=600
  sanitizers
  for target in build/asan/test/fuzz_*; do
    [ -x "$target" ] || continue
    beside fuzz "$(basename "$target")" $seconds
  done
  wait
  for target in build/asan/test/fuzz_*; do
    name=$(basename "$target")
    [ ! -x "$target" ] ||
      step "fuzz $name" 10 bash -c "cat '$logs/run_$name.log'; exit \$(cat '$logs/run_$name.status')"
  done
}

# Only with --full, since it does not pass: CAF's library is not instrumented, so TSan does not see what orders two turns
# of an actor, and reports some thousand races between frames of ours that have CAF in the middle of the stack. A
# suppression of them would hide our own. What helps is to tell TSan of that order (__tsan_release where a message is
# enqueued, __tsan_acquire where the actor is resumed).
part_tsan() {
  local targets
  targets=$(ninja_targets tsan burrow_threads_test burrow_gateway_test burrow_transport_test)
  [ -n "$targets" ] || { absent "tsan suites"; return; }
  # shellcheck disable=SC2086
  step "tsan build" 1500 deploy/build tsan $targets || return
  sanitizers
  program tsan burrow_threads_test 300
  program tsan burrow_gateway_test 300
  program tsan burrow_transport_test 300
}

# Those of the given targets that the tree has: a folder without sources makes none.
ninja_targets() {
  local tree=$1 all name
  shift
  deploy/build "$tree" help >"$logs/$tree-targets.log" 2>&1 || true
  all=$(ninja -C "build/$tree" -t targets all 2>/dev/null | awk -F: '$2 ~ /phony/ { print $1 }')
  for name in "$@"; do grep -qx "$name" <<<"$all" && echo "$name"; done
}

export BURROW_QUIET=1 BURROW_NEED_TESTS=1
for part in $parts; do
  begin=$SECONDS
  echo "== $part"
  "part_$part"
  times+=("$(printf '%-10s %5.1f min' "$part" "$(awk "BEGIN { print ($SECONDS - $begin) / 60 }")")")
done

echo
printf '%s\n' "${times[@]}"
[ ${#failures[@]} = 0 ] || printf 'failed: %s\n' "${failures[@]}"
[ ${#unsteady[@]} = 0 ] || printf 'unsteady (failed, then passed): %s\n' "${unsteady[@]}"
[ $skipped = 0 ] || echo "skipped: $skipped"
if [ "${CI:-}" = true ] && [ $skipped != 0 ]; then failed=$((failed + 1)); echo "CI allows no skips"; fi
[ $((passed + failed)) -gt 0 ] || failed=1
echo "$passed passed, $failed failed"
[ $failed = 0 ]
