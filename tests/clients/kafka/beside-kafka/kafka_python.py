"""What kafka-python sees of transactions: kafka_python.py ADDRESS. See compare.mjs.
This client has no KIP-848 groups and no share groups."""

import sys
import time

from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
from kafka.admin import KafkaAdminClient, NewTopic
from kafka.errors import KafkaError

COMMON = {"bootstrap_servers": sys.argv[1]}
WAIT_S = 30
PARTITION = TopicPartition("in", 0)
admin = KafkaAdminClient(**COMMON)


def outcome(call, *arguments):
    try:
        call(*arguments)
        return "ok"
    except KafkaError as error:
        return type(error).__name__


def begun(name, timeout_ms=60_000):
    producer = KafkaProducer(**COMMON, transactional_id=name, transaction_timeout_ms=timeout_ms)
    producer.init_transactions()
    producer.begin_transaction()
    return producer


def send(producer, value):
    return producer.send(PARTITION.topic, value.encode(), partition=0).get(WAIT_S).offset


def consumer(group, level="read_committed"):
    config = {"auto_offset_reset": "earliest", "enable_auto_commit": False, "fetch_max_wait_ms": 100}
    return KafkaConsumer(PARTITION.topic, **COMMON, **config, group_id=group, isolation_level=level)


def take(reader, count):
    records, end = [], time.monotonic() + WAIT_S
    while len(records) < count:
        assert time.monotonic() < end, records
        records += reader.poll(1000).get(PARTITION, [])
    return [(record.value.decode(), record.offset) for record in records]


def described(name):
    found = admin.describe_transactions([name])[name]
    return found.state.value, found.producer_epoch, found.transaction_timeout_ms, sorted(found.topic_partitions)


def fencing():
    old = begun("py")
    for value, end in [("commit", old.commit_transaction), ("abort", old.abort_transaction)]:
        print(f"{value}:", send(old, value), outcome(end))
        old.begin_transaction()
    print("left open:", send(old, "left open"), described("py"))
    new = begun("py")
    print("a new producer:", described("py"))
    print("the old producer commits:", outcome(old.commit_transaction))
    send(new, "left open again")
    last = begun("py")
    print("a fenced producer sends:", outcome(send, new, "fenced"))
    return last


def timeout(producer):
    slow = begun("py-slow", 3000)
    send(slow, "slow")
    send(producer, "behind the slow one")
    print("the last producer commits:", outcome(producer.commit_transaction))
    for level, count in [("read_uncommitted", 6), ("read_committed", 2)]:
        reader = consumer(level, level)
        print(f"{level}:", take(reader, count))
        reader.close()
    print("a commit after the timeout:", outcome(slow.commit_transaction))
    print("a timeout over the maximum:", outcome(begun, "py-long", 900_001))


def offsets(producer):
    def send_offset(offset, member):
        producer.begin_transaction()
        return outcome(producer.send_offsets_to_transaction, {PARTITION: OffsetAndMetadata(offset, "", -1)}, member)

    reader = consumer("copy")
    take(reader, 2)
    member = reader.group_metadata()
    commit, abort = producer.commit_transaction, producer.abort_transaction
    for offset, end in [(1, commit), (2, abort)]:
        sent = send_offset(offset, member)
        print(f"offset {offset}, {end.__name__}:", sent, outcome(end), reader.committed(PARTITION))
    stale = member._replace(generation_id=member.generation_id - 1)
    print("offsets of an old generation, then an abort:", send_offset(3, stale), outcome(abort))
    reader.close()
    print("offsets of a member that has left, then an abort:", send_offset(4, member), outcome(abort))
    reader = consumer("copy")
    print("the group reads on:", take(reader, 1))
    reader.close()


admin.create_topics([NewTopic(PARTITION.topic, 1, 1)])
survivor = fencing()
timeout(survivor)
offsets(survivor)
