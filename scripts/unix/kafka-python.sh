#!/usr/bin/env bash
# Runs a script with kafka-python, in a virtual environment that the first run creates.
# Without Python or PyPI it prints only SKIPPED, and succeeds.
set -euo pipefail
. "$(dirname "$0")/env.sh"
cd "$ROOT"

version=3.0.13
venv=target/kafka-python-$version
if [ ! -e "$venv/ready" ]; then
  log=$(mktemp)
  if ! { python3 -m venv "$venv" && time_limit 120 "$venv/bin/pip" install --quiet "kafka-python==$version" && touch "$venv/ready"; } >"$log" 2>&1; then
    echo "kafka-python is not to be had: $(tail -n 1 "$log")" >&2
    echo SKIPPED
    exit 0
  fi
fi
exec "$venv/bin/python" "$@"
