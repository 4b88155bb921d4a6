"""A user's tests, for either pytest example. fixtures.test.mjs runs one at a time."""

import time
from collections.abc import Callable
from pathlib import Path

import conftest
from test_packing import start_packing

# This flag causes a warning.
conftest.TABMQ += " --unset-config num.partitions"


def test_failed_wait(control: Callable) -> None:
    control("POST /wait-for", group='no "body"', timeout=200)


def test_warning(control: Callable) -> None:
    control("GET /ready")


def test_killed(control: Callable) -> None:
    ready = control("GET /ready")
    packing = start_packing(ready.get("amqpUrl") or ready["bootstrapServers"])
    control("POST /wait-for", **{"queue" if "amqpUrl" in ready else "group": "packing"})
    with packing:
        Path("running").touch()
        time.sleep(600)
