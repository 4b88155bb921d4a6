"""Celery with a worker in a process of its own, on classic and on quorum queues."""

import os
import subprocess
import sys
import time

import pytest
from celery import Celery, chain, group


def make_app(queue_type):
    app = Celery("shop", broker="amqp://127.0.0.1", backend="rpc://")
    app.conf.update(
        task_default_queue=queue_type,
        task_default_queue_type=queue_type,
        task_default_exchange_type="topic",
        task_acks_late=True,
        task_reject_on_worker_lost=True,
        broker_transport_options={"confirm_publish": True},
    )

    @app.task(name="add")
    def add(one, other):
        return one + other

    @app.task(name="flaky", bind=True)
    def flaky(task):
        if task.request.retries < 2:
            raise task.retry(countdown=1)
        return task.request.retries

    @app.task(name="dies", bind=True)
    def dies(task):
        if not task.request.delivery_info["redelivered"]:
            os._exit(1)
        return "again"

    return app


app = make_app(os.environ.get("QUEUE_TYPE", "classic"))


@pytest.fixture(scope="module", params=["classic", "quorum"])
def shop(request):
    command = [sys.executable, "-m", "celery", "-A", "test_celery", "worker", "--concurrency", "2"]
    worker = subprocess.Popen(command, env={**os.environ, "QUEUE_TYPE": request.param, "C_FORCE_ROOT": "1"})
    shop = make_app(request.param)
    while not shop.control.ping(timeout=0.5):
        assert worker.poll() is None
    yield shop
    worker.terminate()
    worker.wait()


def test_results(shop):
    add = shop.tasks["add"]
    assert group(add.s(n, n) for n in range(100))().get(timeout=30) == list(range(0, 200, 2))
    assert chain(add.s(1, 2), add.s(3))().get(timeout=30) == 6


def test_countdown_and_retry(shop):
    begun = time.monotonic()
    assert shop.tasks["flaky"].apply_async(countdown=1).get(timeout=30) == 2
    assert time.monotonic() - begun > 1


def test_a_task_of_a_dead_process_comes_again(shop):
    assert shop.tasks["dies"].delay().get(timeout=60) == "again"


def test_remote_control(shop):
    [queues] = shop.control.inspect(timeout=5, limit=1).active_queues().values()
    assert [queue["name"] for queue in queues] == [shop.conf.task_default_queue]
