#!/usr/bin/env bash
# The job of the worker suite for `burrow work`. README.md lists the actions.
[[ $BURROW_META =~ \"do\":\"([a-z]+)\ ?([0-9]*)\" ]]
action=${BASH_REMATCH[1]} number=${BASH_REMATCH[2]}
log() { printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$BURROW_MESSAGE_ID" "$BURROW_ATTEMPT" "$PPID" "${2:-}" >>"$EVENTS"; }
fail() { log end; echo 'no price for cocoa' >&2; exit "$1"; }

trap 'log cancelled; exit 1' TERM
log start
case $action in
  hold)
    sleep 600 >/dev/null 2>&1 &
    log children "$$ $!"
    until [ -e "$EVENTS.go" ]; do sleep 0.05; done
    ;;
  hang)
    trap '' TERM
    until [ -e "$EVENTS.go" ]; do sleep 0.05; done
    ;;
  show)
    [[ $BURROW_META =~ \"note\":\"([^\"]*)\" ]]
    log shown "$(sha256sum | cut -d' ' -f1) $BURROW_CONTENT_TYPE $BURROW_GROUP ${BASH_REMATCH[1]} $TRACEPARENT"
    ;;
  flaky) sleep 0.01; [ "$BURROW_ATTEMPT" -gt "$number" ] || fail 1 ;;
  broken) [ -e "$EVENTS.go" ] || fail 1 ;;
  reject) [ -e "$EVENTS.go" ] || fail 65 ;;
  kill) sleep 0.1; kill -KILL "$PPID"; exit 1 ;;
  sleep) sleep "${number}e-3" ;;
  slow) sleep 0.4 ;;
  release) fail 75 ;;
  result) cat >"$BURROW_RESULT_FILE" ;;
  progress)
    body=$(cat)
    until [ -e "$EVENTS.go" ]; do echo "$body" >"$BURROW_PROGRESS_FILE"; sleep 0.05; done
    ;;
  step)
    [ "$BURROW_ATTEMPT" -gt 1 ] || { cat >"$BURROW_PROGRESS_FILE"; fail 1; }
    echo "$BURROW_LAST_PROGRESS" >"$BURROW_RESULT_FILE"
    ;;
esac
log end ok
