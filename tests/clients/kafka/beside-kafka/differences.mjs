// Where tabmq differs from Apache Kafka 4.4.0 in the programs of compare.mjs, and why. A line is
// `what: Kafka result, tabmq result`.
export const DIFFERENCES = [
  {
    reason:
      'tabmq has no streams groups, its metadata.version is 4.1-IV1, and its voters can always change (kraft.version 1).',
    lines: [/^kafka-features describe: .*, tabmq EXIT 0 .* 4\.1-IV1 /],
  },
  {
    reason:
      "A new group's first epoch is 1. In Kafka it is 2, and a share group takes one more to initialize its partitions.",
    lines: [
      /^kafka-\w+-groups --describe --group \w+ --(members|state) --verbose: .*(tabmq 1 1 orders:0 1 orders:0|tabmq 1 1 idle:0|uniform Stable 1 1 1)$/,
    ],
  },
  {
    reason:
      "tabmq writes a share group's whole state each time, with the new start offset. Kafka writes updates, and its start offset lags.",
    lines: [
      /^kafka-share-groups --describe --group workers --verbose: .* orders 0 0 3 0$/,
      /state-decoder, type 1: .*tabmq nothing$/,
    ],
  },
  {
    reason: "A share group's partition needs no initialization: its state begins when its leader first reads it.",
    lines: [/^ReadShareGroupState \d \S+groupId \w+: Kafka \[INVALID_REQUEST\], tabmq \[\]$/],
  },
  {
    reason: 'Kafka has no error code for this: it fails with an exception, or does not answer within 10 s.',
    lines: [/^\w+ \d+ \/.*: Kafka (\[UNKNOWN_SERVER_ERROR\]|no response), tabmq \[\w*\]$/],
  },
  {
    reason: 'No coordinator writes a marker with a negative producer id. Kafka appends it, and tabmq refuses it.',
    lines: [/^WriteTxnMarkers 2 \S+producerId -5: /],
  },
  {
    reason: 'If a request names a partition twice, tabmq applies both acknowledgements, and the second one fails.',
    lines: [/^ShareAcknowledge 2 \S+ twice: Kafka \[\], tabmq \[INVALID_RECORD_STATE\]$/],
  },
]
