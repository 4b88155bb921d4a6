#!/usr/bin/env bash
# Runs go vet on each folder with Go code, tests included.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

# These files, one a line, are older than this check. Don't add to the list.
OLDER=./tests/clients/kafka/beside-kafka/franz-go/main.go

folders() {
  find . \( -name '.?*' -o -name node_modules -o -name venv -o -name testdata -o -path ./target -o -path ./test-results \
    -o -path ./dist -o -path './dist-*' \) -prune -o -type f -name '*.go' -print |
    { grep -vxF "$OLDER" || true; } | sed 's|/[^/]*$||' | sort -u
}

# vet FOLDER: go vet takes whole packages, so its findings in older files are dropped afterwards
vet() (
  cd "$1" || exit
  package=(.)
  # Outside of a module, Go needs the names of the files.
  [ -f "$(go env GOMOD)" ] || package=(./*.go)
  # The dependencies are compiled only for their types, so they need no optimization. Fewer collections save time too.
  if output=$(CGO_ENABLED=0 GOGC=400 go vet -gcflags='all=-N -l -dwarf=false' "${package[@]}" 2>&1); then exit; fi
  status=0
  while IFS= read -r line; do
    case $line in '# '* | 'go: downloading '*) continue ;; esac
    file=${line%%:*}
    if grep -qxF "$1/${file#./}" <<<"$OLDER"; then continue; fi
    echo "${1#./}: $line"
    status=1
  done <<<"$output"
  exit $status
)

folders=$(folders)
[ -n "$folders" ] || exit 0
failed=0
while IFS= read -r folder; do vet "$folder" || failed=1; done <<<"$folders"
exit $failed
