#!/usr/bin/env bash
# Runs all tests, or only the named steps: scripts/test.sh native wasm
# The steps: fmt clippy native build js node browser bugs wasm. Others run only by name: `unit`, the quick part of `native`, and `bundlers`,
# `runtimes`, `owners`, `releases` and `suites`, which take minutes each.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

has_web_tests() { ls tests/web_*.rs >/dev/null 2>&1; }

js_tests() { find tests -name '*.test.mjs' | grep -vE 'bundlers/|types/|beside-kafka/|builds.test'; }

step_fmt() { cargo fmt --all -- --check && node_modules/.bin/prettier --check --log-level=warn .; }
step_clippy() {
  cargo clippy --workspace --all-targets -- -D warnings
  # src/web exists on wasm32 only.
  if has_web_tests; then cargo clippy --workspace --target $WASM --lib --test 'web_*' -- -D warnings
  else cargo clippy --workspace --target $WASM --lib -- -D warnings; fi
}
step_native() { cargo test --workspace; }
step_unit() { cargo test --lib; }
# Tests the simulator: it must find each known bug.
BUGS=(--test native known_bugs -- --ignored)
step_bugs() { cargo test "${BUGS[@]}"; }
step_build() { scripts/build.sh; }
# Runs after the build, which writes the types of the wasm glue to dist/sdk/.
step_js() {
  node_modules/.bin/eslint .
  # The types of the wasm glue come from any build.
  [ -f dist/sdk/tabmq.d.ts ] || TABMQ_DEV=1 scripts/build-sdk.sh
  [ -f dist/lab/lab.d.ts ] || scripts/build-lab.sh
  node_modules/.bin/tsc --project tsconfig.json
  node_modules/.bin/tsc --project tests/tsconfig.json
  # The package's types, checked with the strict settings of an app.
  node_modules/.bin/tsc --project tests/package/types/tsconfig.json
  node_modules/.bin/tsc --project tests/package/types/tsconfig.kafkajs.json
  node_modules/.bin/tsc --project tests/package/types/tsconfig.node.json
  node --test --test-reporter=spec tests/package/types/*.test.mjs
}
# The package in Node, with real Kafka clients.
step_node() { node --test --test-concurrency=1 --test-reporter=spec $(js_tests | xargs grep -L 'support/browser.mjs'); }
step_wasm() {
  has_web_tests || { echo "no tests/web_*.rs"; return; }
  scripts/test-wasm.sh chromium
  scripts/test-wasm.sh firefox
}
step_browser() {
  node tests/support/kafkajs/build.mjs
  # Builds target/debug/lab, with which lab.test.mjs compares the browsers. After the step `native` it is there.
  cargo test --quiet --workspace --test lab --no-run
  # One file at a time, because each starts browsers and clusters, and some depend on timing.
  node --test --test-concurrency=1 --test-reporter=spec $(js_tests | xargs grep -l 'support/browser.mjs')
}
# Builds an app with the package with each bundler. The bundlers are installed once, into ~/.cache/tabmq.
step_bundlers() { node --test --test-reporter=spec tests/package/bundlers/*.test.mjs; }
# The package in newer versions of Node, in Bun and in Deno, which npx fetches.
step_runtimes() {
  for runtime in node@22 node@24 bun 'deno run --allow-all'; do npx --yes $runtime tests/package/node/any-runtime.mjs; done
}
step_owners() { TEN_OWNERS=1 node --test --test-reporter=spec --test-name-pattern='ten owners' tests/package/tabs/tabs.test.mjs; }
# The released builds beside this one, in one browser. They are built once, into ~/.cache/tabmq.
step_releases() { node --test --test-reporter=spec tests/releases/builds.test.mjs; }
# Beside Apache Kafka: the clients' own tests, and the page. Needs Java, Maven, Python, Go and kcat.
step_suites() {
  APACHE_KAFKA=1 node --test --test-concurrency=1 --test-reporter=spec tests/clients/kafka/beside-kafka/{suites,releases}.test.mjs tests/page/pipe-ui.test.mjs
}

run() {
  for step in "$@"; do
    echo
    echo "== $step"
    begun=$SECONDS
    "step_$step"
    echo "== $step: passed in $((SECONDS - begun)) s"
  done
}

if [ $# != 0 ]; then run "$@"; exit; fi
run fmt clippy native build js
# The tests in Node and in browsers often wait. Meanwhile the last two steps are compiled, at the lowest priority. These steps
# report an error of the compiler themselves.
nice -n 19 bash -c "cargo test ${BUGS[*]} --no-run -j 1; cargo test --target $WASM --test 'web_*' --no-run -j 1" >/dev/null 2>&1 &
run node browser
wait $! || true
run bugs wasm
