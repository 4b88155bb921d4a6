#!/usr/bin/env bash
# Compiles a wasm file, and copies it with its glue into a folder: scripts/build-wasm.sh sdk|queues|lab release|quick FOLDER
# The queue server and the Lab have files of their own, so that a user of Kafka alone loads neither.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

case $#-${1-}-${2-} in
  3-sdk-release | 3-sdk-quick) what="the engine" crate=web name=tabmq profile=$2 options=(--omit-default-module-path) ;;
  3-queues-release | 3-queues-quick) what="the queue server" crate=queue-web name=queues profile=$2 options=(--omit-default-module-path) ;;
  3-lab-release) what="the Lab" crate=lab name=lab profile=lab options=() ;;
  3-lab-quick) what="the Lab" crate=lab name=lab profile=quick options=() ;;
  *) die "usage: scripts/build-wasm.sh sdk|queues|lab release|quick FOLDER" ;;
esac
# Function names would take a third of the file, and only a stack trace uses them.
if [ "$2" = release ]; then options+=(--remove-name-section --remove-producers-section); fi
# LLVM inlines each function that has one caller, which removes the repetitions that gzip uses. At these prices of an instruction and a
# call, it inlines only what is a few instructions longer than its call.
flags=
if [ "$profile" = release ]; then flags="-Cllvm-args=-inline-instr-cost=10000 -Cllvm-args=-inline-call-penalty=90000"; fi
# Nor does it run the optimizations that copy code, or make similar loops differ.
at_link=()
if [ "$profile" = release ]; then
  at_link=(-Cllvm-args=-{jump-threading-threshold=0,rotation-max-header-size=0,disable-lsr,enable-pre=false,enable-load-pre=false})
fi
# The variable replaces Cargo's config.
if [ -n "${RUSTFLAGS+set}" ]; then RUSTFLAGS="$RUSTFLAGS $flags"; fi

scripts/setup.sh rust
# Chooses the Rust that setup.sh may have installed.
. scripts/env.sh
# The other tools are not needed before cargo is done. A pipe runs both at once, and unlike `&` lets Ctrl-C end both.
{ scripts/setup.sh build >&2; } |
  progress "compiling $what" cargo rustc --package "tabmq-$crate" --profile "$profile" --target "$WASM" --lib --crate-type cdylib \
    --config "target.$WASM.rustflags = '$flags'" -- ${at_link[@]+"${at_link[@]}"}

compiled=${CARGO_TARGET_DIR:-target}/$WASM/$profile/tabmq_${crate//-/_}.wasm
bound=${compiled%.wasm}-bound
bind() {
  local input is_fresh=true
  for input in "$compiled" scripts/{build-wasm.sh,order-wasm.mjs}; do [ "$bound/.done" -nt "$input" ] || is_fresh=false; done
  if ! $is_fresh; then
    rm -rf "$bound"
    "$(find_bindgen)" --target=web ${options[@]+"${options[@]}"} --out-dir="$bound" --out-name="$name" "$compiled"
    if [ "$1" = release ]; then node scripts/order-wasm.mjs "$bound/${name}_bg.wasm"; fi
    touch "$bound/.done"
  fi
  mkdir -p "$2"
  # A page that is being served loads the glue first, so that comes last, and in one step.
  cp "$bound"/*.{wasm,ts} "$2/"
  cp "$bound/$name.js" "$2/$name.next"
  mv "$2/$name.next" "$2/$name.js"
}
locked "$ROOT/$bound" bind "$2" "$3"
