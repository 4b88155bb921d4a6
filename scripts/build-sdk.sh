#!/usr/bin/env bash
# Builds the package: bundles www/sdk/ into a few files, next to the wasm. Trunk runs it as a hook (Trunk.toml) and sets the output
# folder; run by hand it updates dist/sdk/. With TABMQ_DEV=1 it builds the wasm for `make dev`, with function names.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

out=${TRUNK_STAGING_DIR:-dist}/sdk
target=${CARGO_TARGET_DIR:-target}
# Function names would take a third of the file, and only a debugger uses them.
profile=(release release --remove-name-section --remove-producers-section)
if [ "${TABMQ_DEV-}" = 1 ]; then profile=(dev debug); fi
cargo rustc --package tabmq-web --profile "${profile[0]}" --target $WASM --lib --crate-type cdylib
mkdir -p "$out"
# The bundles contain the glue (tabmq.js). The separate file is for tests of unbundled sources and the type checker.
wasm-bindgen --target web --omit-default-module-path "${profile[@]:2}" --out-dir "$out" --out-name tabmq "$target/$WASM/${profile[1]}/tabmq_web.wasm"
if [ "${TABMQ_DEV-}" != 1 ]; then node scripts/order-wasm.mjs "$out/tabmq_bg.wasm"; fi
node scripts/bundle-sdk.mjs "$out"
cp www/sdk/{package.json,README.md,*.d.ts} docs/{BROWSERS,BUNDLERS,CONNECT,KAFKAJS,LAB,LIMITS,OUTBOX}.md LICENSE NOTICE "$out/"
# In the package the examples are beside the guides (pack.sh).
for guide in NODE TABLES; do sed 's|](\.\./examples/|](examples/|g' docs/$guide.md >"$out/$guide.md"; done
# TypeScript wants types of their own for `require`.
sed 's/events\.js/events.cjs/' www/sdk/index.d.ts >"$out/index.d.cts"
cp www/sdk/events.d.ts "$out/events.d.cts"
