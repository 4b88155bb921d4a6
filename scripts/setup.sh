#!/usr/bin/env bash
# Installs missing tools, and is silent if none is missing. Downloads a prebuilt tool if there is one, else compiles it. Installs system
# packages only as root.
#
#   check       installs nothing: fails if Node, Rust or a C compiler is missing
#   rust        check, and Rust's wasm32 target
#   build       rust, the npm packages (unless TABMQ_NPM_READY=1) and wasm-bindgen
#   wasm-test   Chromium, chromedriver and wasm-bindgen's test runner; `wasm-test firefox`: Firefox and geckodriver instead
#   test        build, wasm-test, clippy, rustfmt and shellcheck; as root on Debian, Chromium's headless shell
#   ruff        the linter for Python; only warns if it cannot be fetched
#   more        test, ruff, Firefox, geckodriver, WebKit, Xvfb and trunk
#   kcat        the Kafka client, for the step `suites`
#   wasm-pack   for the step `rust`
#   system      only the system packages of `more`. For sudo: it writes nothing to the home folder or the repository
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

TRUNK_VERSION=0.21.14
GECKODRIVER_VERSION=0.37.1
SHELLCHECK_VERSION=0.11.0
RUFF_VERSION=0.16.9
WASM_PACK_VERSION=0.14.0
CPU=$(uname -m | sed 's/^arm64$/aarch64/')

is_root() { [ "$(id -u)" = 0 ]; }
is_mac() { [ "$(uname -s)" = Darwin ]; }
reachable() { curl -so /dev/null --connect-timeout 5 --max-time 10 "$1" 2>/dev/null; }

node_and_cargo() {
  local node="https://nodejs.org"
  if is_mac; then node="brew install node"; fi
  cargo --version >/dev/null 2>&1 || die "Rust is needed to build tabmq: install it from https://rustup.rs, then run the same command again"
  command -v npm >/dev/null || die "Node.js (20 or newer) with npm is missing: $node"
  [ "$(node -p 'process.versions.node.split(".")[0]')" -ge 20 ] || die "Node.js 20 or newer is needed, this is $(node -v): $node"
  command -v cc >/dev/null || die "a C compiler is missing: $(is_mac && echo xcode-select --install || echo sudo apt-get install build-essential)"
  local want have
  want=$(sed -n 's/^rust-version = "1\.\([0-9]*\).*/\1/p' Cargo.toml)
  have=$(rustc --version | sed 's/^rustc 1\.\([0-9]*\).*/\1/')
  [ "$have" -ge "$want" ] || die "Rust 1.$want or newer is needed, this is 1.$have: rustup update stable"
}

wasm_target() {
  has_wasm && return
  if command -v rustup >/dev/null && reachable "${RUSTUP_DIST_SERVER:-https://static.rust-lang.org}"; then
    say "adding the $WASM target to Rust (about 10 s)"
    rustup target add "$WASM" >/dev/null 2>&1 || true
    has_wasm && return
  fi
  # Links Debian's Rust into rustup as `debian`, which env.sh then chooses.
  if ! debian_has_wasm; then
    command -v apt-get >/dev/null || die "Rust's $WASM target is missing and cannot be downloaded here: rustup target add $WASM"
    say "rustup cannot download the $WASM target here, so Debian's own Rust has to do"
    is_root || die "run this, then the same command again: sudo $ROOT/scripts/debian-rust.sh"
    scripts/debian-rust.sh
  fi
  if command -v rustup >/dev/null; then rustup toolchain link debian /usr; fi
  . scripts/env.sh
  has_wasm || die "Rust's $WASM target is missing, and Debian's Rust in /usr was no help"
}
debian_has_wasm() { ls "$(/usr/bin/rustc --print target-libdir --target "$WASM" 2>/dev/null)"/libtest-*.rlib >/dev/null 2>&1; }

# download NAME URL: puts the programs of an archive whose names begin with NAME into $CACHE/bin, if the archive can be fetched
download() {
  local tmp
  mkdir -p "$CACHE/bin"
  tmp=$(mktemp -d)
  if curl -sfL --connect-timeout 5 --max-time 120 -o "$tmp/archive" "$2" 2>/dev/null && tar -xf "$tmp/archive" -C "$tmp" 2>/dev/null; then
    find "$tmp" -type f -name "$1*" -perm -u+x -exec mv -f {} "$CACHE/bin/" \;
  fi
  rm -rf "$tmp"
  hash -r
}

# from_conda NAME VERSION: installs a tool from conda-forge, if there is micromamba and a package with this version
from_conda() {
  command -v micromamba >/dev/null || return 0
  local env=$CACHE/conda/$1
  micromamba create -qy -p "$env" -c conda-forge --override-channels "$1=$2" >/dev/null 2>&1 || return 0
  ln -sf "$env/bin/$1" "$CACHE/bin/$1"
  hash -r
}

# from_pypi NAME VERSION: installs a tool whose wheel holds a native program, if there is pip
from_pypi() {
  local tmp
  tmp=$(mktemp -d)
  if python3 -m pip install --quiet --disable-pip-version-check --retries 1 --only-binary :all: --target "$tmp" "$1==$2" >/dev/null 2>&1; then
    mv -f "$tmp/bin/$1" "$CACHE/bin/" || true
  fi
  rm -rf "$tmp"
  hash -r
}

# tool NAME VERSION MINUTES URL CARGO-ARGS...: downloads a tool as an archive or from conda-forge, or compiles it, into $CACHE/bin
tool() {
  local name=$1 version=$2 minutes=$3 url=$4
  shift 4
  is_at "$name" "$version" && return
  say "fetching $name $version"
  download "$name" "$url"
  is_at "$name" "$version" || from_conda "$name" "$version"
  is_at "$name" "$version" && return
  say "compiling $name $version, as no prebuilt one can be fetched (about $minutes min on 2 cores)"
  # The tools run only for seconds. Building them with few optimizations takes a third less time.
  progress "compiling $name" env -u CARGO_TARGET_DIR -u RUSTUP_TOOLCHAIN CARGO_PROFILE_RELEASE_OPT_LEVEL=1 CARGO_PROFILE_RELEASE_LTO=off \
    CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 cargo install --quiet --root "$CACHE" --force --version "$version" "$@"
  hash -r
  is_at "$name" "$version" || die "$name $version was compiled into $CACHE/bin but does not run"
}

has_bindgen() { find_bindgen >/dev/null; }
has_test_runner() { is_at wasm-bindgen-test-runner "$(bindgen_version)"; }

# bindgen_tool HAS PROGRAM DURATION CARGO-ARGS...: unless HAS succeeds, downloads wasm-bindgen's release or compiles PROGRAM of scripts/bindgen/
bindgen_tool() {
  local has=$1 program=$2 duration=$3 version os=unknown-linux-musl
  shift 3
  "$has" && return
  version=$(bindgen_version)
  if is_mac; then os=apple-darwin; fi
  download wasm-bindgen "https://github.com/wasm-bindgen/wasm-bindgen/releases/download/$version/wasm-bindgen-$version-$CPU-$os.tar.gz"
  if "$has"; then say "fetched wasm-bindgen $version"; return; fi
  say "compiling $program, as wasm-bindgen $version cannot be downloaded (about $duration on 2 cores)"
  progress "compiling $program" \
    cargo build --quiet --locked --manifest-path scripts/bindgen/Cargo.toml --target-dir "$CACHE/bindgen" --bin "$program" "$@"
  mv -f "$CACHE/bindgen/debug/$program" "$CACHE/bin/"
  hash -r
  "$has" || die "scripts/bindgen/Cargo.toml must name the version of wasm-bindgen that Cargo.lock has, $version"
  # The two programs share most of what was compiled, which is 400 MB.
  if has_bindgen && has_test_runner; then rm -rf "$CACHE/bindgen"; fi
  say "compiled $program"
}
bindgen() { has_bindgen || locked "$CACHE/bindgen" bindgen_tool has_bindgen tabmq-bindgen '1 min'; }
test_runner() {
  has_test_runner || locked "$CACHE/bindgen" bindgen_tool has_test_runner wasm-bindgen-test-runner '1 min' --features test-runner
}

npm_packages() {
  # `npm ci` would empty the folder that a link points to.
  if [ "${TABMQ_NPM_READY-}" = 1 ] || [ -L node_modules ] || cmp -s package-lock.json node_modules/.tabmq-lock; then return; fi
  say "installing the npm packages (about 15 s)"
  # The `prepare` script of package.json would start a release build.
  progress "installing the npm packages" npm ci --ignore-scripts --include=dev --loglevel=error --no-progress ||
    die "npm could not install what package-lock.json lists"
  cp package-lock.json node_modules/.tabmq-lock
}

rust_components() {
  if cargo clippy --version >/dev/null 2>&1 && cargo fmt --version >/dev/null 2>&1; then return; fi
  say "adding clippy and rustfmt to Rust (about 10 s)"
  rustup component add clippy rustfmt >/dev/null 2>&1 || die "clippy and rustfmt are missing: rustup component add clippy rustfmt"
}

# Prints a line for each missing program of these browsers or tools: its name, and its package for apt, snap and Homebrew.
# Debian has every browser as a package. Ubuntu has Chromium and Firefox as snaps only, each with its driver in it.
missing() {
  local name has_own_chromium=${CHROMIUM-}
  find_browsers
  for name in "$@"; do
    case $name in
      chromium)
        [ -n "$CHROMIUM" ] || echo Chromium chromium chromium google-chrome
        [ -n "$CHROMEDRIVER" ] || echo chromedriver chromium-driver chromium chromedriver
        ;;
      # Only saves time, so nobody is asked to install it.
      headless-shell)
        if [ -z "$HEADLESS_SHELL" ] && is_root && grep -qsx ID=debian /etc/os-release && [ -z "$has_own_chromium" ]; then
          echo chromium-headless-shell chromium-headless-shell - -
        fi
        ;;
      firefox) [ -n "$FIREFOX" ] || echo Firefox firefox-esr firefox firefox ;;
      webkit)
        if is_mac; then continue; fi
        if [ -z "$WEBKIT_DRIVER" ] || [ -z "$MINIBROWSER" ]; then echo WebKitWebDriver webkit2gtk-driver - -; fi
        command -v Xvfb >/dev/null || echo Xvfb xvfb - -
        ;;
      shellcheck | kcat) command -v "$name" >/dev/null || echo "$name $name - $name" ;;
    esac
  done
}

install_missing() {
  local names="" apt="" snap="" brew="" cmd="" name as_apt as_snap as_brew
  while read -r name as_apt as_snap as_brew; do
    names="$names $name"
    brew="$brew $as_brew"
    if [ "$as_snap" = - ] || ! grep -qsx ID=ubuntu /etc/os-release; then apt="$apt $as_apt"
    elif [ "${snap##* }" != "$as_snap" ]; then snap="$snap $as_snap"; fi
  done < <(missing "$@")
  [ -n "$names" ] || return 0
  if is_mac; then
    command -v brew >/dev/null || die "missing:$names; install them, or Homebrew (https://brew.sh) for this script to do it"
    cmd="brew install$brew"
  else
    command -v apt-get >/dev/null || die "missing:$names; install them with this system's package manager"
    if [ -n "$apt" ]; then cmd="apt-get update -qq && apt-get install -qqy --no-install-recommends$apt"; fi
    if [ -n "$snap" ]; then cmd="${cmd:+$cmd && }snap install$snap"; fi
    is_root || die "missing:$names. Run this, then the same command again: sudo sh -c '$cmd'"
  fi
  say "installing$names (about 2 min)"
  progress "installing$names" env DEBIAN_FRONTEND=noninteractive sh -c "{ $cmd; } >/dev/null" || die "missing:$names; this failed: $cmd"
  [ -z "$(missing "$@")" ] || die "still missing after the installation, of:$names"
}
system_packages() { [ -z "$(missing "$@")" ] || locked "the system's packages" install_missing "$@"; }

fetch_shellcheck() {
  command -v shellcheck >/dev/null && return
  say "fetching shellcheck $SHELLCHECK_VERSION"
  local file
  file=shellcheck-v$SHELLCHECK_VERSION.$(uname -s | tr DL dl).$CPU.tar.xz
  download shellcheck "https://github.com/koalaman/shellcheck/releases/download/v$SHELLCHECK_VERSION/$file"
  command -v shellcheck >/dev/null || from_conda shellcheck $SHELLCHECK_VERSION
}

has_ruff() { is_at "$CACHE/bin/ruff" $RUFF_VERSION; }
fetch_ruff() {
  has_ruff && return
  local os=unknown-linux-musl
  if is_mac; then os=apple-darwin; fi
  say "fetching ruff $RUFF_VERSION"
  mkdir -p "$CACHE/bin"
  from_pypi ruff $RUFF_VERSION
  has_ruff || from_conda ruff $RUFF_VERSION
  has_ruff || download ruff "https://github.com/astral-sh/ruff/releases/download/$RUFF_VERSION/ruff-$CPU-$os.tar.gz"
  has_ruff && return
  # Another version has other rules.
  rm -f "$CACHE/bin/ruff"
  say "ruff $RUFF_VERSION cannot be fetched from PyPI, conda-forge or GitHub, so Python code will not be linted"
}
ruff_tool() { locked "$CACHE/bin/ruff" fetch_ruff; }

# Named differently from the tool, because `command -v` would find the function.
firefox_driver() {
  find_browsers
  [ -z "$GECKODRIVER" ] || return 0
  local os
  case $(uname -s)-$CPU in
    Darwin-aarch64) os=macos-aarch64 ;;
    Darwin-*) os=macos ;;
    Linux-aarch64) os=linux-aarch64 ;;
    *) os=linux64 ;;
  esac
  locked "$CACHE/bin/geckodriver" tool geckodriver $GECKODRIVER_VERSION 3 \
    "https://github.com/mozilla/geckodriver/releases/download/v$GECKODRIVER_VERSION/geckodriver-v$GECKODRIVER_VERSION-$os.tar.gz" \
    geckodriver --locked
}

trunk_tool() {
  local os=unknown-linux-gnu
  if is_mac; then os=apple-darwin; fi
  locked "$CACHE/bin/trunk" tool trunk $TRUNK_VERSION 8 \
    "https://github.com/trunk-rs/trunk/releases/download/v$TRUNK_VERSION/trunk-$CPU-$os.tar.gz" \
    trunk --locked --no-default-features --features rustls
}

wasm_pack_tool() {
  local os=unknown-linux-musl
  if is_mac; then os=apple-darwin; fi
  locked "$CACHE/bin/wasm-pack" tool wasm-pack $WASM_PACK_VERSION 4 \
    "https://github.com/wasm-bindgen/wasm-pack/releases/download/v$WASM_PACK_VERSION/wasm-pack-v$WASM_PACK_VERSION-$CPU-$os.tar.gz" \
    wasm-pack --locked
}

for_rust() {
  node_and_cargo
  has_wasm || locked "Rust's $WASM target" wasm_target
  # Chooses Debian's Rust, if that has been linked.
  . scripts/env.sh
}

# A pipe runs both at once, and unlike `&` lets Ctrl-C end both.
for_build() { { locked "$ROOT/node_modules" npm_packages >&2; } | bindgen; }

# for_tests BROWSER...: steps that may ask the user for something come before those that take minutes
for_tests() {
  for_rust
  rust_components
  locked "$CACHE/bin/shellcheck" fetch_shellcheck
  # Root is asked nothing, so its packages are installed while the tools are compiled.
  if ! is_root; then system_packages shellcheck "$@"; fi
  { system_packages shellcheck headless-shell "$@" >&2; } | { for_build; test_runner; }
}

case $* in
  check) node_and_cargo ;;
  rust) for_rust ;;
  build) for_rust; for_build ;;
  wasm-test | 'wasm-test chromium') system_packages chromium; test_runner ;;
  'wasm-test firefox') system_packages firefox; firefox_driver; test_runner ;;
  test) for_tests chromium ;;
  ruff) ruff_tool ;;
  more) for_tests chromium firefox webkit; ruff_tool; firefox_driver; trunk_tool ;;
  kcat) system_packages kcat ;;
  wasm-pack) wasm_pack_tool ;;
  system) system_packages shellcheck headless-shell chromium firefox webkit ;;
  *) die "usage: scripts/setup.sh check|rust|build|wasm-test [firefox]|test|ruff|more|kcat|wasm-pack|system" ;;
esac
