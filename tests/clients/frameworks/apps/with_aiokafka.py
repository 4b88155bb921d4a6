"""An app with aiokafka. --group gives it a group, --assign keeps it from joining, and --commit commits by hand."""

import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from shop import BROKER, HANDLING_SECONDS, report, send_orders_in_background

COMMITS = "--commit" in sys.argv


async def main() -> None:
    loop = asyncio.get_running_loop()
    producer = AIOKafkaProducer(bootstrap_servers=BROKER)
    await producer.start()

    def send(order: str) -> None:
        sending = producer.send_and_wait("orders", order.encode(), partition=int(order) % 3)
        asyncio.run_coroutine_threadsafe(sending, loop).result()

    send_orders_in_background(send)

    options = {}
    if "--group" in sys.argv:
        options["group_id"] = "billing"
    if COMMITS:
        options["enable_auto_commit"] = False

    topics = [] if "--assign" in sys.argv else ["orders"]
    async with AIOKafkaConsumer(*topics, bootstrap_servers=BROKER, **options) as consumer:
        if not topics:
            consumer.assign([TopicPartition("orders", partition) for partition in range(3)])
        async for message in consumer:
            await asyncio.sleep(HANDLING_SECONDS)
            report(f"handled {message.value.decode()}")
            if COMMITS:
                await consumer.commit()


asyncio.run(main())
