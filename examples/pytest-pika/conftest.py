"""Starts a RabbitMQ-compatible server for each run of the tests: no Erlang, no Docker."""

import itertools
import re
import subprocess

import pytest

# Not through npx: on Windows that is a batch file, and terminate() would end only its shell.
# Port 0 means a free one.
TABMQ = "node node_modules/tabmq/cli.js --port 0 --amqp-port 0 --definitions definitions.json"


@pytest.fixture(scope="session")
def amqp_url():
    with subprocess.Popen(TABMQ.split(), stdout=subprocess.PIPE, encoding="utf-8") as tabmq:
        try:
            printed = itertools.takewhile(lambda line: line != "ready\n", tabmq.stdout)
            url = re.search(r"amqp://\S+", "".join(printed))
            assert url, "tabmq did not start. Its reason is in the captured stderr."
            yield url[0]
        finally:
            tabmq.terminate()
