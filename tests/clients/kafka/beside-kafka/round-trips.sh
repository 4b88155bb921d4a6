#!/usr/bin/env bash
# Clients whose own tests no registry has. Each writes a record to the broker at $BROKER, and reads it in a group. For suites.test.mjs.
. "$(dirname "$0")/../../../../scripts/unix/env.sh"
tools=$ROOT/scripts/unix/kafka-tools.sh

with_kcat() {
  echo hello | kcat -b "$BROKER" -P -t kcat && time_limit 60 kcat -b "$BROKER" -X auto.offset.reset=earliest -c 1 -G kcat kcat
}
with_tools() {
  local place=(--bootstrap-server "$BROKER" --topic tools)
  echo hello | "$tools" org.apache.kafka.tools.ConsoleProducer "${place[@]}" >&2 &&
    "$tools" org.apache.kafka.tools.consumer.ConsoleConsumer "${place[@]}" --from-beginning --max-messages 1 --timeout-ms 60000
}
with_confluent() {
  venv/bin/python - <<PYTHON
from confluent_kafka import Consumer, Producer
producer = Producer({'bootstrap.servers': '$BROKER'})
producer.produce('confluent', 'hello')
producer.flush(60)
consumer = Consumer({'bootstrap.servers': '$BROKER', 'group.id': 'confluent', 'auto.offset.reset': 'earliest'})
consumer.subscribe(['confluent'])
print(consumer.poll(60).value().decode())
consumer.close()
PYTHON
}

for client in kcat tools confluent; do
  if "with_$client" | grep -x hello; then echo "PASS $client"; else echo "FAIL $client"; fi
done
