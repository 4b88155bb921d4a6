"""kafka-python's producer, consumer in a group and admin against a running cluster: clients.py BOOTSTRAP.

Prints one line for each thing done, with what came of it.
"""

import sys
import time

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewTopic

TOPIC = "orders"
GROUP = "readers"
RECORDS = 2000

bootstrap = sys.argv[1].split(",")
admin = KafkaAdminClient(bootstrap_servers=bootstrap)
admin.create_topics([NewTopic(TOPIC, 4, 3, topic_configs={"min.insync.replicas": "2"})])
print("topics", admin.list_topics())

producer = KafkaProducer(bootstrap_servers=bootstrap, acks="all", enable_idempotence=True, linger_ms=2)
sent = [producer.send(TOPIC, key=b"%d" % n, value=b"order %d" % n) for n in range(RECORDS)]
producer.flush()
offsets = [(future.get(10).partition, future.get(10).offset) for future in sent]
print("produced", len(set(offsets)))

consumer = KafkaConsumer(
    TOPIC, bootstrap_servers=bootstrap, group_id=GROUP, auto_offset_reset="earliest", enable_auto_commit=False
)
seen, deadline = set(), time.time() + 60
while len(seen) < RECORDS and time.time() < deadline:
    for records in consumer.poll(timeout_ms=1000).values():
        seen.update((record.partition, record.offset) for record in records)
print("consumed", len(seen), "the same" if seen == set(offsets) else "others")
consumer.commit()
consumer.close()

committed = admin.list_group_offsets(GROUP)[GROUP]
reader = KafkaConsumer(bootstrap_servers=bootstrap)
ends = reader.end_offsets([TopicPartition(TOPIC, partition) for partition in range(4)])
print("committed", sum(found.offset for found in committed.values()), "of", sum(ends.values()))
reader.close()
producer.close()

described = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, TOPIC, ["min.insync.replicas"])])
print("min.insync.replicas", described["topic"][TOPIC]["min.insync.replicas"]["value"])
admin.delete_topics([TOPIC])
admin.close()
