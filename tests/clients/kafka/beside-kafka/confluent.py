"""What confluent-kafka (librdkafka) sees of transactions, consumer groups (KIP-848) and share groups: confluent.py ADDRESS.
See compare.mjs. This client has no renewal of locks."""

import sys
import time

from confluent_kafka import AcknowledgeType, Consumer, KafkaException, Producer, ShareConsumer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

COMMON = {"bootstrap.servers": sys.argv[1], "log_level": 0}
WAIT_S = 30
admin, plain = AdminClient(COMMON), Producer(COMMON)


def create(topic, partitions=1):
    admin.create_topics([NewTopic(topic, partitions, 1)])[topic].result()


def send(producer, topic, *values):
    for value in values:
        producer.produce(topic, value, partition=0)
    producer.flush(WAIT_S)


def outcome(call):
    try:
        call(WAIT_S)
        return "ok"
    except KafkaException as failure:
        error = failure.args[0]
        return f"{error.name()}, fatal {error.fatal()}, abortable {error.txn_requires_abort()}"


def eventually(holds):
    end = time.monotonic() + WAIT_S
    while time.monotonic() < end:
        if holds():
            return True
    return False


def take(reader, count):
    records = []
    poll = reader.poll if isinstance(reader, ShareConsumer) else lambda wait: reader.consume(1, wait)
    eventually(lambda: records.extend(poll(0.2)) or len(records) >= count)
    return records


def shown(records):
    return [record.error() or (record.value().decode(), record.offset(), record.delivery_count()) for record in records]


def consumer(group, topic, more=None):
    config = {"group.id": group, "group.protocol": "consumer", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    member = Consumer(COMMON | config | (more or {}))
    member.subscribe([topic])
    return member


def begun(name, timeout_ms=60_000):
    producer = Producer(COMMON | {"transactional.id": name, "transaction.timeout.ms": timeout_ms})
    producer.init_transactions(WAIT_S)
    producer.list_topics("py-in")
    producer.begin_transaction()
    return producer


def transactions():
    create("py-in")
    old = begun("py")
    for value, end in [("commit", old.commit_transaction), ("abort", old.abort_transaction)]:
        send(old, "py-in", value)
        print(f"{value}:", outcome(end))
        old.begin_transaction()
    send(old, "py-in", "left open")
    new = begun("py")
    print("the old producer commits:", outcome(old.commit_transaction))
    slow = begun("py-slow", 3000)
    send(slow, "py-in", "slow")
    send(new, "py-in", "new")
    print("the new producer commits:", outcome(new.commit_transaction))
    for level, count in [("read_uncommitted", 5), ("read_committed", 2)]:
        reader = consumer(f"py-{level}", "py-in", {"isolation.level": level})
        print(f"{level}:", shown(take(reader, count)))
    print("a commit after the timeout:", outcome(slow.commit_transaction))
    member = reader.consumer_group_metadata()
    for offset, end in [(1, new.commit_transaction), (2, new.abort_transaction)]:
        new.begin_transaction()
        offsets = [TopicPartition("py-in", 0, offset)]
        new.send_offsets_to_transaction(offsets, member)
        print(f"offset {offset}, {end.__name__}:", outcome(end), reader.committed(offsets, WAIT_S)[0].offset)
    reader.close()
    new.begin_transaction()
    print("offsets of a member that has left:", outcome(lambda wait: new.send_offsets_to_transaction(offsets, member, wait)))
    print("then an abort:", outcome(new.abort_transaction))


def each_has(count, *members):
    return eventually(lambda: all([member.poll(0.05) is None and len(member.assignment()) == count for member in members]))


def described(name):
    group = admin.describe_consumer_groups([name])[name].result()
    return group.type.name, group.partition_assignor, len(group.members)


def groups():
    create("py-wide", 4)
    send(plain, "py-wide", "a", "b")
    first = consumer("py-readers", "py-wide", {"group.protocol": "classic", "heartbeat.interval.ms": 200})
    print("a classic member:", shown(take(first, 2)), described("py-readers"))
    first.commit(asynchronous=False)
    second = consumer("py-readers", "^py-wi.*", {"group.instance.id": "one"})
    print("a member of the new protocol joins:", each_has(2, first, second), described("py-readers"))
    first.close()
    print("the classic member has left:", each_has(4, second), described("py-readers"))
    second.close()
    send(plain, "py-wide", "c")
    again = consumer("py-readers", "^py-wi.*", {"group.instance.id": "one", "group.remote.assignor": "range"})
    print("the static member is back:", shown(take(again, 1)))
    again.close()


def worker(mode):
    member = ShareConsumer(COMMON | {"group.id": "py-workers", "share.acknowledgement.mode": mode})
    member.subscribe(["py-tasks"])
    return member


def acknowledge(member, records, *kinds):
    for record, kind in zip(records, kinds):
        member.acknowledge(record, kind)
    return shown(records), [error and error.args[0].name() for error in member.commit_sync().values()]


def shares():
    accept, release, reject = AcknowledgeType
    create("py-tasks")
    configs = {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": "4000", "share.delivery.count.limit": "3"}
    entries = [ConfigEntry(*config, incremental_operation=AlterConfigOpType.SET) for config in configs.items()]
    group = ConfigResource("group", "py-workers", incremental_configs=entries)
    admin.incremental_alter_configs([group])[group].result()
    send(plain, "py-tasks", "accept", "release", "reject")
    first = worker("explicit")
    print("shared:", *acknowledge(first, take(first, 3), accept, release, reject))
    for delivery in (2, 3):
        print(f"delivery {delivery}:", *acknowledge(first, take(first, 1), release))
    send(plain, "py-tasks", "slow")
    held = take(first, 1)
    second = worker("implicit")
    print("another member, after the lock has ended:", shown(take(second, 1)))
    print("accepted too late:", *acknowledge(first, held, accept))
    print("accepted implicitly:", *acknowledge(second, []))
    first.close()
    second.close()


transactions()
groups()
shares()
