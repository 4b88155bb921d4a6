#!/usr/bin/env bash
# Cargo's runner for wasm32 (.cargo/config.toml): runs a test binary in headless Chromium, or with TABMQ_BROWSER=firefox in Firefox.
# Installs wasm-bindgen's test runner in the version of Cargo.lock, the browser and its driver, if they are missing.
set -euo pipefail
# shellcheck source=scripts/env.sh
. "$(dirname "$0")/env.sh"
[ $# != 0 ] || die "cargo calls this script: cargo test --target $WASM"

# wasm-bindgen's runner uses the first driver that is set, so only one may be set.
case ${TABMQ_BROWSER:-chromium} in
  chromium)
    "$ROOT/scripts/setup.sh" wasm-test
    find_browsers
    unset GECKODRIVER
    options=goog:chromeOptions binary=$CHROMIUM
    ;;
  firefox)
    "$ROOT/scripts/setup.sh" wasm-test firefox
    find_browsers
    unset CHROMEDRIVER
    options=moz:firefoxOptions binary=$FIREFOX
    ;;
  *) die "the browser must be chromium or firefox, not $TABMQ_BROWSER" ;;
esac

# The browser's path differs between systems, so it is added to a copy of webdriver.json, beside the test binary.
export WASM_BINDGEN_TEST_WEBDRIVER_JSON=$1.webdriver.json
sed "s|\"$options\": {|& \"binary\": \"$binary\",|" "$ROOT/webdriver.json" >"$WASM_BINDGEN_TEST_WEBDRIVER_JSON"

# `cargo test --quiet` passes its flag on, and wasm-bindgen's runner would refuse it.
args=()
for arg in "$@"; do [ "$arg" = --quiet ] || args+=("$arg"); done
exec wasm-bindgen-test-runner "${args[@]}"
