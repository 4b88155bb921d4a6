#!/usr/bin/env bash
# Builds a release from the history, once, and prints its folder: scripts/build-release.sh COMMIT
set -euo pipefail
# shellcheck source=scripts/env.sh
. "$(dirname "$0")/env.sh"

commit=${1?usage: scripts/build-release.sh COMMIT}
folder=$CACHE/releases/$commit
if [ ! -e "$folder/ready" ]; then
  echo "building $commit (about 5 min on 2 cores)" >&2
  mkdir -p "$folder"
  git -C "$ROOT" archive "$commit" | tar -xf - -C "$folder"
  env -u CARGO_TARGET_DIR make -C "$folder" build >&2
  rm -rf "$folder/target"
  touch "$folder/ready"
fi
echo "$folder/dist"
