#!/usr/bin/env bash
# Packs dist/sdk/ into dist/tabmq.tgz, from which npm installs the package. It contains the page, for `npx tabmq --ui`, and the
# examples.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

rm -rf dist/sdk/{ui,examples}
mkdir dist/sdk/ui
cp -R dist/{index.html,js,css,vendor,lab,lessons} dist/sdk/ui/
# The page imports the package from sdk/. With these it runs wherever the package's files are served, as elements.js needs.
mkdir dist/sdk/ui/sdk
for name in index model archive; do echo "export * from '../../$name.js'" >"dist/sdk/ui/sdk/$name.js"; done
cp dist/THIRD-PARTY-LICENSES.txt dist/sdk/ui/
tar -cf - --exclude={node_modules,venv,dist,__pycache__,.pytest_cache,package-lock.json} examples/*/ | tar -xf - -C dist/sdk
sed 's|docs/||g' examples/README.md >dist/sdk/examples/README.md
# npm prints the name of the file, which has the version in it.
packed=$(npm pack --silent --pack-destination dist ./dist/sdk)
mv "dist/$packed" dist/tabmq.tgz
