# Sourced by every script, not run by itself: finds the tools and chooses the Rust toolchain.
# Works with bash 3.2, the one macOS ships.
# shellcheck shell=bash disable=SC2034 # The scripts that source this file use its variables.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/tabmq
WASM=wasm32-unknown-unknown
# Tools installed by this project come first, because wasm-bindgen must have exactly the version in Cargo.lock.
export PATH="$CACHE/bin:$PATH"

say() { echo "tabmq: $*" >&2; }
die() { say "$@"; exit 1; }

# progress WHAT COMMAND...: runs a command that may take minutes, and says every 20 s how long it has taken
progress() {
  local what=$1 begun=$SECONDS since
  shift
  # Nothing is written to the pipe, which ends with the command. bash 3.2 has one status for a timeout and for the end.
  { "$@" >&2; exit; } | while since=$SECONDS; read -r -t 20 _ || [ $((SECONDS - since)) -ge 19 ]; do
    say "$what: $((SECONDS - begun)) s so far"
  done
}

# locked PATH COMMAND...: runs a command that writes to PATH, after any other that does. macOS has no flock.
locked() (
  lock=${TMPDIR:-/tmp}/tabmq-$UID-$(echo "$1" | cksum | cut -d ' ' -f 1).lock
  awaited=
  [ -w "$(dirname "$lock")" ] || die "cannot write to $(dirname "$lock"): set TMPDIR to another folder"
  until ln -s $$ "$lock" 2>/dev/null; do
    holder=$(readlink "$lock") || { [ ! -e "$lock" ] || die "delete $lock, which is not a lock"; continue; }
    if ! kill -0 "$holder" 2>/dev/null; then rm -f "$lock"; continue; fi
    [ "$holder" = "$awaited" ] || say "waiting for process $holder, which writes to $1"
    awaited=$holder
    sleep 1
  done
  trap 'rm -f "$lock"' EXIT
  "${@:2}"
)

# time_limit SECONDS PROGRAM [ARGUMENT...]: runs a program, and ends it when the time is over. macOS has no timeout, but it has Perl.
time_limit() {
  if command -v timeout >/dev/null; then
    timeout "$@"
  else
    perl -e 'alarm shift; exec { $ARGV[0] } @ARGV or die "cannot run $ARGV[0]: $!\n"' "$@"
  fi
}

# is_at NAME VERSION: true if the tool on PATH has this version (the tools print `name 1.2.3 ...`)
is_at() { [ "$("$1" --version 2>/dev/null | awk 'NR == 1 { print $2 }')" = "$2" ]; }

bindgen_version() { awk '$0 == "name = \"wasm-bindgen\"" { getline; gsub(/[^0-9.]/, ""); print; exit }' "$ROOT/Cargo.lock"; }

# Prints the command that writes the JavaScript glue of a wasm file: wasm-bindgen, or the part of it in scripts/bindgen/.
find_bindgen() {
  local name
  for name in wasm-bindgen tabmq-bindgen; do
    if is_at $name "$(bindgen_version)"; then echo $name; return; fi
  done
  return 1
}

# has_wasm [toolchain]: true if the toolchain (default: the active one) has a standard library for wasm32
has_wasm() {
  local dir
  dir=$(RUSTUP_TOOLCHAIN=${1:-${RUSTUP_TOOLCHAIN-}} rustc --print target-libdir --target $WASM 2>/dev/null) || return 1
  ls "$dir"/libtest-*.rlib >/dev/null 2>&1
}

# If rustup could not download the wasm32 target, setup.sh has linked Debian's Rust as `debian`. Then that compiles native code,
# too, because two compilers in one target folder would rebuild each other's output.
if [ -z "${RUSTUP_TOOLCHAIN-}" ]; then
  unset RUSTUP_TOOLCHAIN
  if ! has_wasm && has_wasm debian; then export RUSTUP_TOOLCHAIN=debian; fi
fi

# first_of PATH-OR-NAME...: prints the first that can be run
first_of() {
  local candidate
  for candidate in "$@"; do
    if [ -n "$candidate" ] && command -v "$candidate" >/dev/null 2>&1; then command -v "$candidate"; return; fi
  done
  return 1
}

# Finds the browsers and their drivers; a variable is empty if there is none. Each can be set in the environment.
find_browsers() {
  local mac=/Applications lib
  # Not beside a Chromium that the environment names: the tests must run in that one.
  if [ -z "${CHROMIUM-}" ]; then HEADLESS_SHELL=$(first_of "${HEADLESS_SHELL-}" chromium-headless-shell chrome-headless-shell) || true; fi
  HEADLESS_SHELL=${HEADLESS_SHELL-}
  CHROMIUM=$(first_of "${CHROMIUM-}" chromium chromium-browser google-chrome google-chrome-stable \
    "$mac/Google Chrome.app/Contents/MacOS/Google Chrome" "$mac/Chromium.app/Contents/MacOS/Chromium") || CHROMIUM=
  CHROMEDRIVER=$(first_of "${CHROMEDRIVER-}" chromedriver chromium.chromedriver) || CHROMEDRIVER=
  FIREFOX=$(first_of "${FIREFOX-}" firefox-esr firefox "$mac/Firefox.app/Contents/MacOS/firefox") || FIREFOX=
  GECKODRIVER=$(first_of "${GECKODRIVER-}" geckodriver) || GECKODRIVER=
  WEBKIT_DRIVER=$(first_of "${WEBKIT_DRIVER-}" WebKitWebDriver) || WEBKIT_DRIVER=
  MINIBROWSER=${MINIBROWSER-}
  for lib in /usr/lib/*/webkit2gtk-4.[01] /usr/libexec/webkit2gtk-4.[01]; do
    if [ -z "$MINIBROWSER" ] && [ -x "$lib/MiniBrowser" ]; then MINIBROWSER=$lib/MiniBrowser; fi
  done
  # For wasm-bindgen's test runner.
  export CHROMEDRIVER GECKODRIVER
}
