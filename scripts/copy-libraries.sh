#!/usr/bin/env bash
# Copies the page's libraries and sample data from npm packages, so that the page loads nothing from other sites:
# scripts/copy-libraries.sh [SITE]
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

out=${1:-dist}
mkdir -p "$out/vendor/lit/directives" "$out/vendor/lit-html/directives" "$out/vendor/lit-element" "$out/vendor/reactive-element" \
  "$out/vendor/uplot" "$out/data"
# Unchanged files, under the names in the import map of www/index.html.
cp node_modules/lit/{index,directive,async-directive}.js "$out/vendor/lit/"
cp node_modules/lit/directives/{repeat,live,ref,guard}.js "$out/vendor/lit/directives/"
cp node_modules/lit-html/{lit-html,directive,directive-helpers,async-directive,is-server}.js "$out/vendor/lit-html/"
cp node_modules/lit-html/directives/{repeat,live,ref,guard}.js "$out/vendor/lit-html/directives/"
cp node_modules/lit-element/lit-element.js "$out/vendor/lit-element/"
cp node_modules/@lit/reactive-element/{reactive-element,css-tag}.js "$out/vendor/reactive-element/"
cp node_modules/uplot/dist/uPlot.min.css "$out/vendor/uplot/"
# The package has its ES module only unminified.
node_modules/.bin/esbuild node_modules/uplot/dist/uPlot.esm.js --minify --log-level=warning --outfile="$out/vendor/uplot/uplot.js"
node_modules/.bin/esbuild uqr --bundle --format=esm --minify --log-level=warning --outfile="$out/vendor/uqr.js"
# Play's own connections to the queue server.
echo "export { AMQPWebSocketClient } from '@cloudamqp/amqp-client/amqp-websocket-client'" |
  node_modules/.bin/esbuild --bundle --format=esm --minify --log-level=warning --outfile="$out/vendor/amqp-client.js"
echo "export { Client } from '@stomp/stompjs'" |
  node_modules/.bin/esbuild --bundle --format=esm --platform=neutral --minify --log-level=warning --outfile="$out/vendor/stompjs.js"
# What the page and the package's archive.js import.
echo "export { Inflate, deflateSync, inflateSync } from 'fflate'" |
  node_modules/.bin/esbuild --bundle --format=esm --minify --log-level=warning --outfile="$out/vendor/fflate.js"
cp node_modules/vega-datasets/data/{flights-20k.json,weather.csv,stocks.csv,penguins.json} "$out/data/"
# Bundles the editor's dozen packages, which import each other by name. Only the view with the editor loads this file.
node_modules/.bin/esbuild scripts/codemirror.mjs --bundle --format=esm --minify --log-level=warning --outfile="$out/vendor/codemirror.js"
# Only code that uses RabbitMQ's clients loads this file.
node -e "import('./scripts/bundle-amqplib.mjs').then(({ bundleClients }) => bundleClients(process.argv[1]))" "$out/vendor"
