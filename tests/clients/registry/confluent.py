"""confluent-kafka and its serializers: confluent.py BROKER REGISTRY write|read PLANS. See plans.mjs."""

import json
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, SchemaRegistryError
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory
from grpc_tools import protoc

broker, url, step, plans = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})


def compiled(plan: dict, text: str) -> type:
    """The class of an order, as protoc generates it."""
    with TemporaryDirectory() as folder:
        Path(folder, plan["reference"]["name"]).write_text(plan["customer"])
        Path(folder, "order.proto").write_text(text)
        assert protoc.main(["protoc", f"-I{folder}", f"-o{folder}/set", "--include_imports", "order.proto"]) == 0
        files = descriptor_pb2.FileDescriptorSet.FromString(Path(folder, "set").read_bytes())
    return message_factory.GetMessages(files.file)["shop.Order"]


def encode(plan: dict, text: str, value: dict) -> bytes:
    """The serializers register the schema. The one for Protobuf also registers its imports."""
    context = SerializationContext(plan["topic"], MessageField.VALUE)
    if plan["type"] == "PROTOBUF":
        order = compiled(plan, text)
        return ProtobufSerializer(order, registry)(order(**value), context)
    registry.register_schema(plan["reference"]["subject"], Schema(plan["customer"], plan["type"]))
    schema = Schema(text, plan["type"], [SchemaReference(**plan["reference"])])
    serializer = AvroSerializer if plan["type"] == "AVRO" else JSONSerializer
    return serializer(schema_registry_client=registry, schema_str=schema)(value, context)


def decode(plan: dict, value: bytes) -> dict:
    context = SerializationContext(plan["topic"], MessageField.VALUE)
    if plan["type"] == "PROTOBUF":
        order = compiled(plan, plan["versions"][-1])
        return json_format.MessageToDict(ProtobufDeserializer(order, schema_registry_client=registry)(value, context))
    deserializer = AvroDeserializer if plan["type"] == "AVRO" else JSONDeserializer
    return deserializer(schema_registry_client=registry, schema_str=None)(value, context)


def write(plan: dict) -> int | None:
    producer = Producer({"bootstrap.servers": broker})
    for text, value in zip(plan["versions"], plan["values"], strict=True):
        encoded = encode(plan, text, value)
        # The client now decodes with what it cached from the registration.
        assert decode(plan, encoded) == value
        producer.produce(plan["topic"], encoded)
    assert producer.flush(60) == 0
    try:
        encode(plan, plan["refused"], {})
    except SchemaRegistryError as error:
        return error.http_status_code
    return None


def read(plan: dict) -> list[dict]:
    consumer = Consumer({"bootstrap.servers": broker, "group.id": "python", "enable.auto.commit": False})
    consumer.assign([TopicPartition(plan["topic"], 0, 0)])
    records = consumer.consume(len(plan["values"]), 60)
    consumer.close()
    return [decode(plan, record.value()) for record in records]


print(json.dumps([{"write": write, "read": read}[step](plan) for plan in json.loads(plans)]))
