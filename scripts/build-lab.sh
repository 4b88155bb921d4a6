#!/usr/bin/env bash
# Builds the Lab's wasm in a site's lab/: scripts/build-lab.sh [quick|release [SITE]]; without arguments it updates dist/lab/.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

scripts/build-wasm.sh lab "${1:-quick}" "${2:-dist}/lab"
# An open page waits for this (pending-lab.js).
rm -f "${2:-dist}/lab/status.txt"
