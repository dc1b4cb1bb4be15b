#!/usr/bin/env bash
# Type-checks the JavaScript client, and checks that burrow.d.ts is what tsc derives from it. Both clients must stay
# below 500 lines. usage: javascript_client.sh [--write]
set -euo pipefail
cd "$(dirname "$0")/../../deploy/clients"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

tsc -p javascript --outDir "$scratch"
if [ "${1:-}" = --write ]; then cp "$scratch/burrow.d.ts" javascript/; fi
if ! diff javascript/burrow.d.ts "$scratch/burrow.d.ts"; then
  echo 'deploy/clients/javascript/burrow.d.ts:1: is out of date; run test/lint/javascript_client.sh --write'
  exit 1
fi
awk 'FNR == 500 { print "deploy/clients/" FILENAME ":500: a client must have fewer than 500 lines"; failed = 1 }
     length > 120 { print "deploy/clients/" FILENAME ":" FNR ": more than 120 columns"; failed = 1 }
     END { exit failed }' javascript/burrow.js python/burrow/__init__.py
