//! What a salvage must know of the records in `__queues`. `queues/store/record.rs` describes them; that crate is in
//! another wasm file.

use std::collections::{BTreeMap, BTreeSet};

use bytes::{Buf, Bytes};
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId, Uuid};
use tabmq_protocol::records::{BatchBuilder, BatchOptions, Record};

pub const QUEUES_TOPIC: &str = "__queues";

const VERSION: u8 = 1;
const VHOST: u8 = 1;
const EXCHANGE: u8 = 5;
const QUEUE: u8 = 6;
const POSITION: u8 = 8;
const FORMAT: u8 = 9;
const CONTENT: u8 = 16;
const ENTRY: u8 = 17;
const FENCE_KEY: &[u8] = b"\xfffence";
/// The copy of a definition is a position of queue 0, followed by the definition's key and value.
const COPY_PREFIX: [u8; 13] = [POSITION, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
const POSITION_BYTES: usize = 25;
/// The vhost `/`, after its length.
const ROOT: &[u8] = b"\x01/";

/// True if these records can only be the queue server's.
pub fn are_of_queues(records: &[Record]) -> bool {
    let is_telling = |record: &Record| match record.key.as_deref().unwrap_or_default() {
        key @ [CONTENT, 0, ..] => key.len() == 13,
        key @ [ENTRY, 0, ..] => key.len() == 17,
        key => key == FENCE_KEY,
    };
    let is_definition = |record: &Record| matches!(record.key.as_deref(), Some([VHOST..CONTENT, ..]));
    let has_format = records.iter().any(|record| record.key.as_deref() == Some(&[FORMAT]));
    (has_format || records.iter().any(is_telling))
        && records.iter().all(|one| is_telling(one) || is_definition(one))
}

#[derive(Default)]
pub struct Queues {
    /// How far a queue has taken a partition, by the record's key.
    pub positions: BTreeMap<Vec<u8>, (u64, LogId, Offset)>,
    defined: BTreeSet<u64>,
    with_messages: BTreeSet<u64>,
    /// Names, each after its length.
    vhosts_defined: BTreeSet<Vec<u8>>,
    vhosts_used: BTreeSet<Vec<u8>>,
    timestamp: i64,
}

impl Queues {
    pub fn apply(&mut self, record: &Record) {
        let key = record.key.as_deref().unwrap_or_default();
        let (key, skipped) = key.strip_prefix(&COPY_PREFIX).map_or((key, 0), |key| (key, POSITION_BYTES));
        let [kind, key @ ..] = key else { return };
        let value = record.value.as_deref().and_then(|value| value.get(skipped + 1..));
        self.timestamp = record.timestamp;
        match (*kind, value) {
            (VHOST, _) => drop(self.vhosts_defined.insert(key.to_vec())),
            (EXCHANGE | QUEUE, Some(value)) => {
                self.defined.extend(id_of(value));
                let vhost = key.first().and_then(|length| key.get(..=usize::from(*length)));
                self.vhosts_used.extend(vhost.map(<[u8]>::to_vec));
            }
            (ENTRY, Some(_)) => self.with_messages.extend(id_of(key)),
            (POSITION, _) => {
                self.positions.remove(key);
                self.positions
                    .extend(value.and_then(|value| position_of(key, value)).map(|at| (key.to_vec(), at)));
            }
            _ => {}
        }
    }

    /// The ids and the new names of the queues whose definitions are lost.
    pub fn undefined(&self) -> impl Iterator<Item = (u64, String)> {
        self.with_messages.difference(&self.defined).map(|id| (*id, format!("salvaged-{id}")))
    }

    /// A batch that defines the lost queues and vhosts again. The queue server would delete their messages.
    pub fn definitions(&self) -> Option<Bytes> {
        let (mut batch, mut vhosts) = (BatchBuilder::new(BatchOptions::default()), self.vhosts_used.clone());
        let mut push = |key: &[&[u8]], value: &[&[u8]]| {
            batch.push(self.timestamp, Some(&key.concat()), Some(&value.concat()), &[]);
        };
        for (id, name) in self.undefined() {
            // No flags and no arguments.
            push(
                &[&[QUEUE], ROOT, &[name.len() as u8], name.as_bytes()],
                &[&[VERSION], &id.to_be_bytes(), &[0; 5]],
            );
            vhosts.insert(ROOT.to_vec());
        }
        for vhost in vhosts.difference(&self.vhosts_defined) {
            // No description, tags or default queue type.
            push(&[&[VHOST], vhost], &[&[VERSION], &[0; 9]]);
        }
        (!batch.is_empty()).then(|| batch.build())
    }
}

fn id_of(mut bytes: &[u8]) -> Option<u64> {
    bytes.try_get_u64().ok().filter(|id| *id < 1 << 53)
}

fn position_of(key: &[u8], mut value: &[u8]) -> Option<(u64, LogId, Offset)> {
    let partition = PartitionIndex(key.get(8..)?.try_get_i32().ok()?);
    let offset = Offset(value.try_get_i64().ok()?);
    let topic_id = TopicId(Uuid::from_u128(value.try_get_u128().ok()?));
    Some((id_of(key)?, LogId { topic_id, partition }, offset))
}
