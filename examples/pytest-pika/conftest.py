"""Starts a RabbitMQ-compatible server for each run of the tests: no Erlang, no Docker."""

import itertools
import re
import subprocess

import pytest

# With --no, npx runs only the installed package. Port 0 means a free one.
TABMQ = "npx --no tabmq -- --port 0 --amqp-port 0 --definitions definitions.json"


@pytest.fixture(scope="session")
def amqp_url():
    with subprocess.Popen(TABMQ.split(), stdout=subprocess.PIPE, text=True) as npx:
        try:
            printed = itertools.takewhile(lambda line: line != "ready\n", npx.stdout)
            url = re.search(r"amqp://\S+", "".join(printed))
            assert url, "tabmq did not start. Its reason is in the captured stderr."
            yield url[0]
        finally:
            npx.terminate()
