// The texts of the live cluster's picture, ledger and traces.
export default {
  'live.title': 'Records on their way',
  'live.hint':
    "Click a client to stop, slow or crash it. Click a record, or a lane's name, for a trace. The dots repeat some of what just happened, in slow motion.",
  'live.down': 'The lanes of a broker that is down are the last known ones.',
  'live.capped': 'Partitions {from} to {to} of {count} are drawn. The ledger counts all.',
  'live.from': 'From partition',
  'live.legend': 'a record, with the last digits of its',
  'live.slowed': 'slowed',
  'live.foreign': 'another client',
  'live.notOurs':
    "This client runs elsewhere: in another tab, a program or the view Code. It can't be controlled from here.",
  'live.byHand': 'This producer sends only when you ask for it, so there is nothing to stop.',
  'live.do.start': 'Start again',
  'live.do.stop': 'Stop',
  'live.do.crash': 'Crash',
  'live.do.slow': 'Slow down',
  'live.do.fast': 'Back to its pace',
  'live.producerHint':
    'A producer that stops waits for its acks. One that crashes never learns what became of its last records.',
  'live.memberHint':
    'A member that stops leaves its group at once. After a crash the group waits for the session timeout, and records that were not committed are delivered again.',
  'live.ledger': 'Ledger of {topic}',
  'live.ledger.inDoubt': {
    one: 'No verdict yet: one partition has no leader, or the log of its new leader is not checked yet.',
    other: 'No verdict yet: {count} partitions have no leader, or the logs of their new leaders are not checked yet.',
  },
  'live.ledger.unchecked': {
    one: 'No loss was found, but one acknowledged record could not be checked.',
    other: 'No loss was found, but {count} acknowledged records could not be checked.',
  },
  'live.ledger.limits':
    "Counts this tab's demos, generators, forms and members since the page was loaded, at {since}. It does not know other tabs and programs, the view Code, transactions, or what became of records with acks=0. Retention and compaction are no loss. A loss stays counted even if an unclean election brings the record back.",
  'live.trace': 'Its way through the cluster',
  'live.trace.of': 'The way of offset {offset} in {place}',
  'live.trace.open': 'Show its key and value',
  'live.trace.after': '+{ms} ms',
  'live.trace.nothing':
    'Nothing is known of this offset. The page keeps only the latest reports, and none from before it was loaded.',
  'live.trace.noSend': 'Send and ack are known only if a producer of this tab got an ack lately.',
  'live.trace.reused': 'Leaders gave this offset to different records. The list has the steps of all of them.',
  'live.trace.limits':
    'Brokers report about every 16 ms, so their steps may have been earlier than listed. Only the {lab} shows exact times, each frame, the writes to storage, and causes.',
  'live.step.sent': 'Producer {who} sends the record.',
  'live.step.appended': 'Leader {who} has appended it.',
  'live.step.copied': 'Follower {who} has copied it.',
  'live.step.watermark': 'The high watermark of leader {who} has passed it.',
  'live.step.acked': 'Producer {who} has the acks for its send.',
  'live.step.delivered': 'Member {who} of {group} gets it.',
  'live.step.committed': 'Group {who} has committed offset {to}.',
  'live.step.truncated': 'Broker {who} has cut it from its log.',
  'live.step.lost': "The acknowledged record of {who} is not in the new leader's log.",
  'lab.state.starting': 'starting',
  'lab.state.failed': 'failed',
  'lab.figure.reachedLog': 'reached the log',
  'lab.figure.offsetsInLog': 'offsets in the log',
  'lab.figure.unchecked': 'not checked',
  'demo.kept': 'No acknowledged order is lost.',
  'demo.lost': {
    one: 'One acknowledged order is lost.',
    other: '{count} acknowledged orders are lost.',
  },
  'demo.lessons': 'Learn why, in short lessons',
  'terms.here': 'Terms:',
}
