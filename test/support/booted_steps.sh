# shellcheck shell=sh
# Functions for the scripts that booted_debian.py runs. A script sets `part` to name its next checks.
part=

# Shows the output of a step only if it fails.
check() {
  if eval "$2" >/root/step 2>&1; then
    echo "ok $part: $1"
  else
    echo "FAIL $part: $1"
    { echo "--- $part: $1"; tail -n 20 /root/step; } >&2
  fi
}
serves() { burrow status | grep "^node .* ok "; }
main_pid() { systemctl show --property MainPID --value burrow; }
