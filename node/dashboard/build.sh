#!/usr/bin/env bash
# Bundles the dashboard into OUT: each file as it is and packed, so that the program can hold both.
# usage: build.sh OUT     needs Debian's esbuild, and neither node nor a network
# Fails where the pages outgrow what they may weigh, packed: they open in a moment on a slow line, too.
set -euo pipefail
[ $# = 1 ] || { echo "usage: build.sh OUT" >&2; exit 2; }
mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")"
# Only operators load operator.js. schedule_editor.js is loaded on demand. chunk.js is the code that they share with
# main.js; see src/shared.ts.
esbuild src/main.tsx --bundle --minify --format=esm --target=es2022 --jsx-factory=h --jsx-fragment=h --charset=utf8 \
  --log-level=warning --splitting --chunk-names='[name]' --outdir="$out"
cp index.html "$out/"
# A page that was opened before an upgrade must not combine the new editor with its old chunk.
version=$(cksum <"$out/chunk.js" | cut -d' ' -f1)
sed -i "s/chunk\.js/&?$version/g" "$out"/{index.html,main.js,operator.js,schedule_editor.js}
esbuild app.css --minify --log-level=warning --outfile="$out/app.css"
# Only the forms of a queue's settings load queue_settings.json.
cp icon.svg src/queue_settings.json "$out/"
for file in index.html icon.svg main.js chunk.js operator.js schedule_editor.js app.css queue_settings.json; do
  gzip -9nc "$out/$file" >"$out/$file.gz"
done

bounded() { # bounded KIB FILE...
  local size
  size=$(cd "$out" && cat "${@:2}" | wc -c)
  [ "$size" -le $(($1 * 1024)) ] || { echo "node/dashboard: ${*:2}: $size bytes, more than $1 KiB" >&2; exit 1; }
}
bounded 58 main.js.gz chunk.js.gz
bounded 12 operator.js.gz
bounded 3 schedule_editor.js.gz
bounded 6 app.css.gz
bounded 3 queue_settings.json.gz
