#!/usr/bin/env bash
# Writes a site's licences, and packs its sdk/ into tabmq.tgz, from which npm installs the package: scripts/pack.sh [SITE]. The package
# contains the page, for `npx tabmq --ui`, and the examples.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

site=$(cd "${1:-dist}" && pwd)
node scripts/licences.mjs "$site"
rm -rf "$site"/sdk/{ui,examples}
node scripts/bundle-embed.mjs "$site"
cp "$site/THIRD-PARTY-LICENSES.txt" "$site/sdk/ui/"
tar -cf - --exclude={rust-\*,node_modules,venv,dist,.angular,.next,__pycache__,.pytest_cache,package-lock.json} examples/*/ | tar -xf - -C "$site/sdk"
sed 's|docs/||g' examples/README.md >"$site/sdk/examples/README.md"
# npm prints the name of the file, which has the version in it.
packed=$(npm pack --silent --pack-destination "$site" "$site/sdk")
mv "$site/$packed" "$site/tabmq.tgz"
