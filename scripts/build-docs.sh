#!/usr/bin/env bash
# Writes the docs site into a site's docs/: scripts/build-docs.sh SITE. TypeDoc generates the API reference, Eleventy renders the pages,
# and Pagefind indexes them. The result is kept in target/, and is generated again only after a change.
set -euo pipefail
. "$(dirname "$0")/env.sh"

# The repository has a docs/, too, which this would replace.
[ -f "${1-}/profile.txt" ] || die "usage: scripts/build-docs.sh SITE, where the page is built in SITE"
site=$(cd "$1" && pwd)
cache=${CARGO_TARGET_DIR:-target}/docs-site
case $cache in /*) ;; *) cache=$ROOT/$cache ;; esac
cd "$ROOT/docs-site"

generate() {
  local output
  "$ROOT/scripts/docs-tools.sh"
  rm -rf "$cache"
  # Eleventy loops forever if it writes to a closed pipe, as in `make build | head`.
  output=$(node_modules/.bin/eleventy --quiet --output "$cache/docs" 2>&1) || die "$output"
  node_modules/.bin/pagefind --silent --site "$cache/docs"
  # Pagefind also writes its other user interfaces.
  rm -f "$cache"/docs/pagefind/pagefind-{ui,modular-ui,highlight}.*
}

build() {
  local fingerprint
  fingerprint=$(node fingerprint.mjs)
  if [ ! -f "$cache/$fingerprint" ]; then
    generate
    touch "$cache/$fingerprint"
  fi
  # The site may be served meanwhile.
  rm -rf "$site/docs.new"
  cp -R "$cache/docs" "$site/docs.new"
  rm -rf "$site/docs"
  mv "$site/docs.new" "$site/docs"
}
locked "$cache" build
