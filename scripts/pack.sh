#!/usr/bin/env bash
# Writes a site's licences, and packs its sdk/ into tabmq.tgz, from which npm installs the package: scripts/pack.sh [SITE]. The package
# contains the page, for `npx tabmq --ui`, and the examples.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

site=$(cd "${1:-dist}" && pwd)
node scripts/licences.mjs "$site"
rm -rf "$site"/sdk/{ui,examples}
mkdir "$site/sdk/ui"
cp -R "$site"/{js,css,vendor,lab,lessons,THIRD-PARTY-LICENSES.txt} "$site/sdk/ui/"
gzip -n "$site/sdk/ui/lab/lab_bg.wasm"
mv "$site"/sdk/ui/lab/{lab,glue}.js
cp scripts/packed-lab.js "$site/sdk/ui/lab/lab.js"
# This copy has no wasm at that address, and an embedded lesson needs none. It has no docs site either.
grep -v -e 'rel="preload".*\.wasm' -e 'rel="help"' "$site/index.html" >"$site/sdk/ui/index.html"
# The page imports the package from sdk/. With these it runs wherever the package's files are served, as elements.js needs.
mkdir "$site/sdk/ui/sdk"
for name in index amqp model archive; do echo "export * from '../../$name.js'" >"$site/sdk/ui/sdk/$name.js"; done
tar -cf - --exclude={rust-\*,node_modules,venv,dist,__pycache__,.pytest_cache,package-lock.json} examples/*/ | tar -xf - -C "$site/sdk"
sed 's|docs/||g' examples/README.md >"$site/sdk/examples/README.md"
# npm prints the name of the file, which has the version in it.
packed=$(npm pack --silent --pack-destination "$site" "$site/sdk")
mv "$site/$packed" "$site/tabmq.tgz"
