#!/usr/bin/env bash
# Builds the static site, for make and for Trunk: scripts/build.sh [release|quick [SITE [PART...]]]. The default is release, dist and all parts:
#
#   page   the page and the package, sdk/. It replaces the site, once every part has succeeded. Until `lab` is built, the page waits for it.
#   lab    the Lab's wasm
#   pack   the licences, and the package for npm: tabmq.tgz
#   docs   the docs site, docs/. Until it is built, the page's link leads to a notice
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

usage() { die "usage: scripts/build.sh [release|quick [SITE [page] [lab] [pack] [docs]]]"; }
profile=${1:-release}
site=${2:-dist}
parts="${*:3}"
parts=${parts:-page lab pack docs}
case $profile in release | quick) ;; *) usage ;; esac
for part in $parts; do
  case $part in page | lab | pack | docs) ;; *) usage ;; esac
done
case $site in /*) ;; *) site=$ROOT/$site ;; esac
has() { [[ " $parts " = *" $1 "* ]]; }
is_site() {
  case ${site%/} in "$ROOT/dist" | "$ROOT/dist-dev" | "${TRUNK_STAGING_DIR:-$ROOT/dist}") return ;; esac
  [ -f "$site/sdk/tabmq_bg.wasm" ] && grep -qsxE 'release|quick' "$site/profile.txt"
}
mkdir -p "$(dirname "$site")"
# These parts delete files of the site, so a mistyped folder must not be taken for one.
if { has page || has pack || has docs; } && [ -n "$(ls -A "$site" 2>/dev/null)" ] && ! is_site; then
  die "$site has other files than a built site: name an empty folder"
fi

page() {
  scripts/build-sdk.sh "$profile" "$1"
  node scripts/bundle-page.mjs "$1"
  mkdir "$1/lab" "$1/docs"
  cp docs-site/pending.html "$1/docs/index.html"
  cp scripts/pending-lab.js "$1/lab/lab.js"
  echo building >"$1/lab/status.txt"
  # Limits of size hold only for `release`.
  echo "$profile" >"$1/profile.txt"
}

build() {
  local out=$site
  if has page; then
    out=$stage
    rm -rf "$out"
    page "$out"
  fi
  if has lab; then scripts/build-lab.sh "$profile" "$out"; fi
  if has pack; then scripts/pack.sh "$out"; fi
  if has docs; then scripts/build-docs.sh "$out"; fi
  if has page; then
    rm -rf "$site"
    mv "$out" "$site"
  fi
}

# The same for make and for Trunk, because its path is in comments of the bundles.
stage=${CARGO_TARGET_DIR:-$ROOT/target}/site/$profile
locked "$site" locked "$stage" build
if has page && has pack; then
  say "built ${site#"$ROOT"/}/ with the profile $profile in $SECONDS s; the package has $(gzip -9c "$site/sdk/tabmq_bg.wasm" | wc -c | tr -d ' ') bytes of wasm gzipped"
fi
