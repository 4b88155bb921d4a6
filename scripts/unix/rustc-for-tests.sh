#!/bin/sh
# A RUSTC_WRAPPER that leaves test binaries unoptimized. Each holds a second copy of its crate, and optimizing that takes longer than its
# tests run. A Cargo profile can't say this: it would also apply to the libraries, which the simulator needs optimized.
case " $* " in
  *" --test "*) exec "$@" -C opt-level=0 ;;
  *) exec "$@" ;;
esac
