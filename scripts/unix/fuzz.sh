#!/usr/bin/env bash
# Fuzzes the decoders of foreign bytes, and a running broker: scripts/unix/fuzz.sh [minutes per target, default 10] [targets, default all]
# The targets are in fuzz/targets. Failing inputs go to fuzz/found/<target>, from where tests/native/fuzz_targets_hold.rs runs them again.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"
minutes=${1:-10}
[ $# = 0 ] || shift
if [ $# = 0 ]; then
  set -- amqp1_connection amqp1_values amqp_connection amqp_frames batches client_login frames import logins openwire_connection \
    recovery requests selectors stomp_connection
fi
if ! cargo fuzz --version >/dev/null 2>&1; then
  echo "fuzz: installing cargo-fuzz (about 2 min)"
  cargo install --quiet --locked cargo-fuzz || { echo "SKIPPED: cargo-fuzz can't be installed here"; exit 0; }
fi
# Coverage needs unstable compiler flags, which a stable compiler accepts with RUSTC_BOOTSTRAP. There is no sanitizer, because this
# code has no `unsafe`, and without one the fuzzer is several times as fast.
export RUSTC_BOOTSTRAP=1
command -v "${CXX:-c++}" >/dev/null || { echo "SKIPPED: libFuzzer needs a C++ compiler"; exit 0; }
for target in "$@"; do cargo fuzz build --sanitizer none "$target"; done
seeds=$(mktemp -d)
trap 'rm -rf "$seeds"' EXIT
TABMQ_FUZZ_SEEDS=$seeds cargo test --quiet --test native fuzz_targets_hold::seeds_are_written >/dev/null
for target in "$@"; do
  echo "== $target, $minutes min"
  mkdir -p "fuzz/corpus/$target" "fuzz/found/$target"
  cargo fuzz run --sanitizer none "$target" "fuzz/corpus/$target" "$seeds/$target" "fuzz/found/$target" -- \
    -artifact_prefix="fuzz/found/$target/" -max_total_time=$((minutes * 60)) -timeout=20 -rss_limit_mb=2048 \
    -max_len=4096 -print_final_stats=1
done
