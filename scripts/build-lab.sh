#!/usr/bin/env bash
# Builds the Lab's wasm (lab/), which is a file of its own: the package's wasm has no simulator. Trunk runs it as a hook (Trunk.toml)
# and sets the output folder; run by hand it updates dist/lab/.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

cargo rustc --package tabmq-lab --profile lab --target $WASM --lib --crate-type cdylib
out=${TRUNK_STAGING_DIR:-dist}/lab
wasm-bindgen --target web --remove-name-section --remove-producers-section --out-dir "$out" --out-name lab \
  "${CARGO_TARGET_DIR:-target}/$WASM/lab/tabmq_lab.wasm"
node scripts/order-wasm.mjs "$out/lab_bg.wasm"
