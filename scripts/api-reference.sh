#!/usr/bin/env bash
# Writes the package's API reference to target/doc/package/. Unlike the docs site, this copy needs no build and no web server.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

out=$ROOT/target/doc/package
scripts/docs-tools.sh
node docs-site/api.js "$out"
echo "the package's reference is at $out/index.html"
