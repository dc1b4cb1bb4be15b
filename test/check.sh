#!/usr/bin/env bash
# Installs what the tests need, builds, and runs the suites of test/suites.cmake with CTest.
# usage: test/check.sh            the default check: build suites
#        test/check.sh --ci       those, and: lint node chaos
#        test/check.sh --full     those, and: tidy slow asan tsan fuzz sim mutations soak timing scenarios matrix bench
#                                 clients package compatibility containers kubernetes optimized arm64. It skips the
#                                 parts that have already passed on this commit.
#        test/check.sh PART...    only these parts; `debian13` runs only by name
#        test/check.sh --list [--ci | --full]    prints the parts instead of running them
# The last line is `N passed, N failed`. The exit status is 1 if anything failed. Logs are in build/check/.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
export BURROW_QUIET=1 BURROW_NEED_TESTS=1
unset BURROW_BINARY BURROW_TREE BURROW_SEED BURROW_SEED_PERCENT BURROW_CHAOS_SEED
# Debian 13 keeps /tmp in memory, but the tests of syncs, disk space and memory need a disk.
if [ -z "${TMPDIR:-}" ] && [ "$(stat --file-system --format=%T /tmp)" = tmpfs ]; then export TMPDIR=/var/tmp; fi
default=(build suites)
ci=("${default[@]}" lint node chaos)
full=("${ci[@]}" tidy slow asan tsan fuzz sim mutations soak timing scenarios matrix bench clients package compatibility
  containers kubernetes)
# Only amd64 has an optimized program, and `arm64` compares an emulated program with the machine's own.
[ "$(uname -m)" != x86_64 ] || full+=(optimized arm64)
known=("${full[@]}" debian13)
logs=$PWD/build/check
cores=$(nproc)

resume='' lists=''
if [ "${1:-}" = --list ]; then lists=1 && shift; fi
case ${1:-} in
  '') set -- "${default[@]}" ;;
  --ci) set -- "${ci[@]}" "${@:2}" ;;
  --full) shift && if [ $# = 0 ]; then resume=1 && set -- "${full[@]}"; fi ;;
  -h | --help) sed -n '2,/^set /s/^# //p' test/check.sh && exit ;;
esac
for part; do
  if [[ " ${known[*]} " != *" $part "* ]]; then
    echo "test/check.sh: unknown part '$part'; the parts are: ${known[*]}" >&2
    exit 2
  fi
done
if [ "$lists" ]; then echo "$@" && exit; fi
deploy/check_tools --tests || exit

# suites TREE JOBS [PART|PART...]: runs the suites of those parts, by default of the current one.
suites() {
  local ctest=(ctest --test-dir "build/$1/test" --build-config full --label-regex "^(${3:-$part})\$")
  echo "${BURROW_BINARY:+BURROW_BINARY=$BURROW_BINARY }ctest --test-dir build/$1/test" >"$logs/$part.ctest" # for summary.py
  "${ctest[@]}" --show-only=json-v1 | sed -n '/^{/,$p' | python3 test/support/expected_time.py "$2"
  "${ctest[@]}" --parallel "$2" --no-tests=error --output-on-failure \
    --output-junit "$logs/$part.xml" --test-output-size-passed 10000000 --test-output-size-failed 10000000 </dev/null
  local status=$?
  cp "build/$1/test/Testing/Temporary/LastTest.log" "$logs/$part.log"
  # The summary names the suites that failed. Only a failure of CTest itself is a failure of this step.
  [ $status = 0 ] || grep -qs 'status="\(fail\|notrun\)"' "$logs/$part.xml"
}

# Likewise with the program that ships, stripped as in the package.
shipped_suites() {
  local program=$PWD/build/optimized/stripped/burrow
  deploy/optimize && deploy/build release burrow_shims && install -D --strip build/optimized/burrow "$program" &&
    BURROW_BINARY=$program suites release "$@"
}

run_part() {
  # Suites that start nodes spend much of their time waiting.
  local slots=$((cores * 3 / 2))
  case $part in
    # clang-tidy takes its flags and generated headers from the clang tree.
    lint | tidy) deploy/build dev burrow_generated && deploy/build asan burrow_generated && suites dev "$cores" ;;
    build) deploy/build dev ;;
    suites) deploy/build dev && suites dev "$slots" ;;
    sim | mutations) deploy/build dev && suites dev "$cores" ;;
    bench) deploy/build release burrow burrow_bench ;;
    asan) deploy/build asan && suites asan "$cores" ;;
    fuzz) deploy/build asan burrow_fuzz && suites asan "$cores" ;;
    tsan) deploy/build tsan burrow burrow_{threads,gateway,transport}_test && suites tsan "$cores" ;;
    arm64) deploy/build dev burrow && deploy/build arm64-dev && suites arm64-dev "$cores" ;;
    timing | matrix) shipped_suites "$slots" ;;
    optimized) shipped_suites "$slots" 'optimized|node|chaos' ;;
    package) deploy/optimize && BURROW_BINARY=$PWD/build/optimized/burrow suites release "$slots" ;;
    *) deploy/build dev burrow burrow_shims && suites dev "$slots" ;;
  esac
}

# Prints the commit, or nothing if the working tree differs from it. A long run may be writing its record.
clean_commit() {
  local changes
  changes=$(git status --porcelain -- . ':!test/sim/last_run.*' 2>/dev/null) && [ -z "$changes" ] && git rev-parse HEAD
}

# The record of a part that passed is its report, which is empty if the part only builds. A skipped case prevents it.
record_part() {
  [ -n "$commit" ] && [ "$(clean_commit)" = "$commit" ] || return 0
  mkdir -p "$records"
  if [ ! -f "$logs/$part.xml" ]; then
    echo '<testsuite/>' >"$records/$part.xml"
  elif CI=true python3 test/support/summary.py "$logs/$part.xml" >/dev/null; then
    cp "$logs/$part.xml" "$records/$part.new" && mv "$records/$part.new" "$records/$part.xml"
  fi
}

mkdir -p "$logs"
commit=$(clean_commit)
records=$logs/passed/${commit:-none}
if [ "$resume" ] && [ -z "$commit" ]; then echo "The tree differs from its commit, so no part is skipped or recorded."; fi
failures=() times=() reports=() pending=()
for part; do
  if [ "$resume" ] && [ -f "$records/$part.xml" ]; then
    echo "== $part has already passed on this commit"
    reports+=("$records/$part.xml")
  else
    pending+=("$part")
  fi
done

# All packages come first, so that sudo asks for a password only at the start.
deploy/install --for "${pending[*]}" deploy/packages.txt test/packages.txt
case $? in
  0) ;;
  3) echo "Continuing without those packages. The suites that need them will fail." ;;
  *) failures+=(--failed packages) && pending=() ;;
esac
test/python --install || { failures+=(--failed libraries) && pending=(); }
trap 'exit 130' INT
for part in "${pending[@]}"; do
  echo "== $part"
  begin=$SECONDS
  rm -f "$logs/$part".{xml,log} "$records/$part.xml"
  if run_part; then record_part; else failures+=(--failed "$part"); fi
  [ ! -f "$logs/$part.xml" ] || reports+=("$logs/$part.xml")
  times+=("$(printf '%7d s  %s' $((SECONDS - begin)) "$part")")
  if [ "$part" = build ] && [[ " ${failures[*]} " = *" build "* ]]; then break; fi
done

printf '\nparts:\n'
printf '%s\n' "${times[@]}" "$(printf '%7d s  in total' $SECONDS)"
exec python3 test/support/summary.py "${failures[@]}" "${reports[@]}"
