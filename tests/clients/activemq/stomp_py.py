"""The unmodified stomp.py: stomp_py.py HOST PORT. Prints what it has got with each version of STOMP."""

import queue
import sys

import stomp

ADDRESS = [(sys.argv[1], int(sys.argv[2]))]
WAIT_S = 20


class Inbox(stomp.ConnectionListener):
    def __init__(self):
        self.messages = queue.Queue()
        self.receipts = queue.Queue()

    def on_message(self, frame):
        self.messages.put(frame)

    def on_receipt(self, frame):
        self.receipts.put(frame.headers["receipt-id"])

    def take(self):
        return self.messages.get(timeout=WAIT_S)

    def wait_for(self, receipt):
        while self.receipts.get(timeout=WAIT_S) != receipt:
            pass


def connect(kind, **headers):
    connection, inbox = kind(ADDRESS, auto_decode=False), Inbox()
    connection.set_listener("inbox", inbox)
    connection.connect("admin", "admin", wait=True, headers=headers)
    return connection, inbox


def leave(connection, inbox):
    connection.disconnect(receipt="bye")
    inbox.wait_for("bye")


def work(version, kind):
    """What is not acked, and what is committed, is there for the next connection."""
    jobs = f"/queue/python.{version}"
    connection, inbox = connect(kind)
    connection.send(jobs, b"\0\xff", persistent="true", city="서울")
    connection.send(jobs, "held", persistent="true")
    for body, end in [("aborted", connection.abort), ("committed", connection.commit)]:
        transaction = connection.begin()
        connection.send(jobs, body, persistent="true", transaction=transaction)
        end(transaction)
    connection.subscribe(jobs, id="1", ack="client")
    first, _, _ = inbox.take(), inbox.take(), inbox.take()
    names = {
        "1.0": ["message-id"],
        "1.1": ["message-id", "subscription"],
        "1.2": ["ack"],
    }
    connection.ack(*(first.headers[name] for name in names[version]))
    leave(connection, inbox)

    connection, inbox = connect(kind)
    connection.subscribe(jobs, id="1")
    print(
        version, first.body, first.headers["city"], inbox.take().body, inbox.take().body
    )
    leave(connection, inbox)


def durable():
    headers = {"activemq.subscriptionName": "wet", "selector": "mm > 1"}
    connection, inbox = connect(stomp.Connection12, **{"client-id": "python"})
    connection.subscribe("/topic/python", id="1", headers=headers)
    leave(connection, inbox)

    connection, inbox = connect(stomp.Connection12)
    for body, mm in [("sun", "0"), ("rain", "5")]:
        connection.send("/topic/python", body, persistent="true", mm=mm)
    leave(connection, inbox)

    connection, inbox = connect(stomp.Connection12, **{"client-id": "python"})
    connection.subscribe("/topic/python", id="1", headers=headers)
    print("durable", inbox.take().body)
    leave(connection, inbox)


work("1.0", stomp.Connection10)
work("1.1", stomp.Connection11)
work("1.2", stomp.Connection12)
durable()
