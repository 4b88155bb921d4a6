"""Starts a Kafka cluster for each run of the tests, and resets it for each test: no Java, no Docker."""

import itertools
import json
import re
import subprocess
import urllib.request

import pytest

# Not through npx: on Windows that is a batch file, and terminate() would end only its shell.
# The profile `lab` has short timeouts: a crashed consumer is noticed within a second.
TABMQ = (
    "node node_modules/tabmq/cli.js --brokers 3 --port 0 --control-port 0 --topic orders:1:3"
    " --profile lab --config group.consumer.session.timeout.ms=1000"
)


@pytest.fixture(scope="session")
def control():
    """A function that calls the control port, as in control("POST /brokers/1/kill")."""
    with subprocess.Popen(TABMQ.split(), stdout=subprocess.PIPE, encoding="utf-8") as tabmq:
        try:
            printed = "".join(itertools.takewhile(lambda line: line != "ready\n", tabmq.stdout))
            found = re.search(r"the control port is at (\S+)", printed)
            assert found, "tabmq did not start. Its reason is in the captured stderr."
            # The port is on this machine, whatever proxy the environment names.
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

            def call(line, **body):
                method, path = line.split()
                data = json.dumps(body).encode() if body else None
                with opener.open(urllib.request.Request(found[1] + path, data, method=method)) as response:
                    return json.load(response)

            yield call
        finally:
            tabmq.terminate()


@pytest.fixture
def brokers(control):
    control("POST /reset")
    return control("GET /ready")["bootstrapServers"]
