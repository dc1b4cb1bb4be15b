#!/usr/bin/env bash
# Bundles the dashboard into OUT: each file as it is and packed, so that the program can hold both.
# usage: build.sh OUT     needs Debian's esbuild, and neither node nor a network
# Fails where the pages outgrow what they may weigh, packed: they open in a moment on a slow line, too.
set -euo pipefail
[ $# = 1 ] || { echo "usage: build.sh OUT" >&2; exit 2; }
mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")"
esbuild src/main.tsx --bundle --minify --format=esm --target=es2022 --jsx-factory=h --jsx-fragment=h --charset=utf8 \
  --log-level=warning --outfile="$out/main.js"
esbuild app.css --minify --log-level=warning --outfile="$out/app.css"
cp index.html icon.svg "$out/"
for file in index.html icon.svg main.js app.css; do gzip -9nc "$out/$file" >"$out/$file.gz"; done

bounded() { # bounded FILE KIB
  local size
  size=$(stat -c %s "$out/$1.gz")
  [ "$size" -le $(($2 * 1024)) ] || { echo "node/dashboard: $1 has $size bytes packed, more than $2 KiB" >&2; exit 1; }
}
bounded main.js 52
bounded app.css 6
