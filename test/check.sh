#!/usr/bin/env bash
# Installs what the tests need, builds, and runs the suites of test/suites.cmake with CTest. CI runs `lint`, and then the
# quick check.
# usage: test/check.sh            the quick check: build suites node chaos
#        test/check.sh --full     those, and: slow lint asan fuzz sim mutations timing scenarios matrix bench clients
#                                 package kubernetes
#        test/check.sh PART...    only these parts; `tsan` and `debian13` run only by name
# The last line is `N passed, N failed`. The exit status is 1 if anything failed. Logs are in build/check/.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
export BURROW_QUIET=1 BURROW_NEED_TESTS=1
unset BURROW_BINARY BURROW_SEED BURROW_SEED_PERCENT BURROW_CHAOS_SEED
# Debian 13 keeps /tmp in memory, but the tests of syncs, disk space and memory need a disk.
if [ -z "${TMPDIR:-}" ] && [ "$(stat --file-system --format=%T /tmp)" = tmpfs ]; then export TMPDIR=/var/tmp; fi
quick=(build suites node chaos)
long=(slow lint asan fuzz sim mutations timing scenarios matrix bench clients package kubernetes)
by_name=(tsan debian13)
logs=$PWD/build/check
cores=$(nproc)

full=
case ${1:-} in
  --full) full=1 && shift ;;
  -h | --help) sed -n '2,/^set /s/^# //p' test/check.sh && exit ;;
esac
[ $# -gt 0 ] || set -- "${quick[@]}" ${full:+"${long[@]}"}
for part; do
  if [[ " ${quick[*]} ${long[*]} ${by_name[*]} " != *" $part "* ]]; then
    echo "test/check.sh: unknown part '$part'; the parts are: ${quick[*]} ${long[*]} ${by_name[*]}" >&2
    exit 2
  fi
  case $part in package | scenarios | debian13) full=1 ;; esac # they need the packages listed under [full]
done

# suites TREE JOBS: runs the suites of the current part.
suites() {
  local ctest=(ctest --test-dir "build/$1/test" --label-regex "^$part\$")
  "${ctest[@]}" --show-only=json-v1 | sed -n '/^{/,$p' | python3 test/support/expected_time.py "$2"
  "${ctest[@]}" --parallel "$2" --no-tests=error --output-on-failure \
    --output-junit "$logs/$part.xml" --test-output-size-passed 10000000 --test-output-size-failed 10000000 </dev/null
  local status=$?
  cp "build/$1/test/Testing/Temporary/LastTest.log" "$logs/$part.log"
  # The summary names the suites that failed. Only a failure of CTest itself is a failure of this step.
  [ $status = 0 ] || grep -qs 'status="\(fail\|notrun\)"' "$logs/$part.xml"
}

run_part() {
  case $part in
    # clang-tidy takes its flags and generated headers from the clang tree.
    lint) echo "clang-tidy adds up to 25 min on two cores with an empty cache" &&
      deploy/build dev burrow_generated && deploy/build asan burrow_generated && suites dev "$cores" ;;
    build) echo "up to 40 min on two cores with an empty compiler cache" && deploy/build dev ;;
    bench) deploy/build dev burrow_bench ;;
    asan) deploy/build dev burrow_shims && deploy/build asan && suites asan "$cores" ;;
    fuzz) deploy/build asan burrow_fuzz && suites asan "$cores" ;;
    tsan) deploy/build tsan burrow_{threads,gateway,transport}_test && suites tsan "$cores" ;;
    suites | sim | mutations) deploy/build dev && suites dev "$cores" ;;
    # Suites that start nodes spend much of their time waiting.
    *) deploy/build dev burrow burrow_shims && suites dev $((cores * 3 / 2)) ;;
  esac
}

mkdir -p "$logs"
failures=() times=() reports=()
if ! deploy/install ${full:+--full} deploy/packages.txt test/packages.txt; then
  failures+=(--failed packages)
  set --
fi
for part; do
  echo "== $part"
  begin=$SECONDS
  rm -f "$logs/$part".{xml,log}
  run_part || failures+=(--failed "$part")
  [ ! -f "$logs/$part.xml" ] || reports+=("$logs/$part.xml")
  times+=("$(printf '%7d s  %s' $((SECONDS - begin)) "$part")")
  if [ "$part" = build ] && [[ " ${failures[*]} " = *" build "* ]]; then break; fi
done

printf '\nparts:\n'
printf '%s\n' "${times[@]}" "$(printf '%7d s  in total' $SECONDS)"
exec python3 test/support/summary.py "${failures[@]}" "${reports[@]}"
