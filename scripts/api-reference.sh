#!/usr/bin/env bash
# Writes the reference of the package's API from its types, to target/doc/package/. TypeDoc needs an older TypeScript than the
# project has, so npx fetches both.
set -euo pipefail
. "$(dirname "$0")/env.sh"

out=$ROOT/target/doc/package
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
cd "$folder"
cp "$ROOT"/www/sdk/{index,events}.d.ts .
echo '{ "compilerOptions": { "strict": true, "target": "esnext", "module": "preserve", "types": [] } }' >tsconfig.json
npx --yes --package typedoc@0.28 --package typescript@5.9 -- \
  typedoc index.d.ts --name tabmq --readme none --disableSources --logLevel Warn --out "$out"
echo "the package's reference is at $out/index.html"
