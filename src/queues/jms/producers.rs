//! Remembers the last message of each producer that may reconnect, so that a send that it repeats
//! is dropped. This state is only in memory.

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_queues::ConnectionId;

/// Beyond this many producers, the least recently active half is forgotten.
const PRODUCERS_MAX: u64 = 10_000;

/// The last send of one producer.
#[derive(Debug, Clone, Copy)]
struct LastSend {
    sequence: i64,
    connection: ConnectionId,
    /// The value of `Producers::sends` at that send.
    sent_at: u64,
}

/// Recognizes a send that a producer repeats after it has reconnected.
#[derive(Debug, Clone, Default)]
pub(crate) struct Producers {
    last: SortedMap<Bytes, LastSend>,
    sends: u64,
}

impl Producers {
    /// Records a send. False if it is a duplicate of one from another connection.
    pub(crate) fn admit(
        &mut self,
        producer: &[u8],
        sequence: i64,
        connection: ConnectionId,
    ) -> bool {
        self.sends += 1;
        let new = LastSend {
            sequence,
            connection,
            sent_at: self.sends,
        };
        match self.last.get_mut(producer) {
            Some(last) if last.connection != connection && sequence <= last.sequence => {
                return false;
            }
            Some(last) => *last = new,
            None => drop(self.last.insert(Bytes::copy_from_slice(producer), new)),
        }

        if self.last.len() as u64 > PRODUCERS_MAX {
            let mut times = Vec::from_iter(self.last.values().map(|last| last.sent_at));
            times.sort_unstable();
            self.last
                .retain(|_, last| last.sent_at >= times[times.len() / 2]);
        }
        true
    }
}
