#!/usr/bin/env bash
# The dashboard's types of answers are those of the OpenAPI documents. usage: fresh_types.sh [--write]
exec "$(dirname "$0")/../python" "$(dirname "$0")/api_types.py" "$@"
