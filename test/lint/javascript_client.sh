#!/usr/bin/env bash
# Type-checks the JavaScript client, also against burrow.d.ts, and limits the lines of both clients to 120 columns.
set -euo pipefail
cd "$(dirname "$0")/../.."

tsc -p deploy/clients/javascript
if grep -rnE '.{121}' --include='*.js' --include='*.ts' --include='*.py' deploy/clients; then
  echo 'these lines have more than 120 columns'
  exit 1
fi
