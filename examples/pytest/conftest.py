"""Starts a Kafka-compatible cluster for each run of the tests, and resets it for each test: no Java, no Docker."""

import functools
import itertools
import json
import re
import subprocess
import urllib.error
import urllib.request
import warnings

import pytest

# Not through npx, which is a batch file on Windows. Port 0 means a free one.
# With --exit-with-stdin, the command ends with pytest, even if that is killed.
# The profile `test` shortens the clients' waits, and the config lets a crashed consumer be noticed within a second.
TABMQ = (
    "node node_modules/tabmq/cli.js --exit-with-stdin --brokers 3 --port 0 --control-port 0 --topic orders:1:3"
    " --profile test --config group.consumer.session.timeout.ms=1000"
)


@pytest.fixture(scope="session")
def tabmq_log(tmp_path_factory):
    """The file that gets the command's warnings and errors."""
    path = tmp_path_factory.mktemp("tabmq") / "stderr.log"
    path.touch()
    with path.open(encoding="utf-8") as log:
        yield log


@pytest.fixture(autouse=True)
def tabmq_warnings(tabmq_log):
    """Lists tabmq's warnings in pytest's summary, which leaves out the stderr of a test that passes."""
    yield
    for line in tabmq_log.read().splitlines():
        warnings.warn(line, stacklevel=1)


@pytest.fixture(scope="session")
def control(tabmq_log):
    """A function that calls the control port, as in control("POST /brokers/1/kill")."""
    with (
        open(tabmq_log.name, "ab") as stderr,
        subprocess.Popen(
            TABMQ.split(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr, encoding="utf-8"
        ) as tabmq,
    ):
        try:
            printed = "".join(itertools.takewhile(lambda line: line != "ready\n", tabmq.stdout))
            found = re.search(r"the control port is at (\S+)", printed)
            if not found:
                pytest.fail(f"tabmq did not start:\n{tabmq_log.read()}", pytrace=False)
            yield functools.partial(call, found[1])
        finally:
            tabmq.stdin.close()


def call(url, line, **body):
    """Fails the test with tabmq's explanation, such as what a wait still missed at its timeout."""
    __tracebackhide__ = True
    method, path = line.split()
    request = urllib.request.Request(url + path, json.dumps(body).encode() if body else None, method=method)
    # The port is on this machine, whatever proxy the environment names.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{line}: {json.load(error)['error']}") from None


@pytest.fixture
def brokers(control):
    control("POST /reset")
    return control("GET /ready")["bootstrapServers"]
