"""A small service: shows one order after another to a person who packs them, and Enter says that an order is packed.

packing.py AMQP_URL
"""

import sys

import pika

channel = pika.BlockingConnection(pika.URLParameters(sys.argv[1])).channel()
channel.basic_qos(prefetch_count=1)
for delivery, _properties, body in channel.consume("packing"):
    print(body.decode() + (" (may be packed already)" if delivery.redelivered else ""), flush=True)
    sys.stdin.readline()
    channel.basic_ack(delivery.delivery_tag)
