#!/usr/bin/env bash
# Runs tests/web/ in a browser, with the toolchain that env.sh chooses: scripts/test-wasm.sh chromium|firefox [cargo test arguments]
set -euo pipefail
# shellcheck source=scripts/env.sh
. "$(dirname "$0")/env.sh"
cd "$ROOT"

case ${1-} in
  chromium | firefox) export TABMQ_BROWSER=$1 ;;
  *) die "usage: scripts/test-wasm.sh chromium|firefox [cargo test arguments]" ;;
esac
shift
if [ $# = 0 ]; then set -- --test web; fi
exec cargo test --target "$WASM" "$@"
