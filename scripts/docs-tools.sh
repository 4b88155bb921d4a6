#!/usr/bin/env bash
# Installs the packages of docs-site/, unless they match its lock file already.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT/docs-site"

install_packages() {
  if cmp -s package-lock.json node_modules/.tabmq-lock; then return; fi
  say "installing the docs generator (about 10 s)"
  npm ci --ignore-scripts --include=optional --loglevel=error --no-progress >&2
  cp package-lock.json node_modules/.tabmq-lock
}
locked "$PWD/node_modules" install_packages
