//! Reads a journal without serving it. No time passes, so nothing expires, dies or is shovelled.
//!
//! The contents of messages go to a scratch file that the host keeps, in blocks of about 4 KiB. The
//! store takes a block's number for the offset of its records, so one queue is read without a pass
//! over the whole journal.
//!
//! ```text
//! block   (u64 message id, u32 piece, long value)*
//! ```

use std::collections::BTreeMap;

use bytes::{Buf, BufMut, Bytes};
use tabmq_base::time::Instant;

use crate::codec::{read_long, write_long};
use crate::entry::{Entry, NEVER, QueueId};
use crate::store::record::{self, Key, PIECE_BYTES};
use crate::{Binding, LoadError, Message, MessageId, Name, Options, Queues, Record};

const BLOCK_BYTES: u64 = 4 << 10;
/// Repairs read the name of a lost queue from its first message.
const CACHE_BYTES: usize = 1 << 20;
/// The most messages that `Export::messages` returns.
const STEP_MESSAGES: usize = 256;
/// After this many bytes, it takes no more messages.
const STEP_BYTES: usize = 1 << 20;

/// Loads a journal, and then gives out the messages of each queue in steps.
#[derive(Debug, Clone)]
pub struct Export {
    queues: Queues,
    /// Where each block begins in the file.
    blocks: Vec<u64>,
    file_bytes: u64,
    unwritten: Vec<u8>,
    /// The messages that only a running server had, by queue.
    added: BTreeMap<(u64, MessageId), ContentLocation>,
}

/// A message that waits in a queue.
#[derive(Debug, Clone)]
pub struct Waiting {
    /// Ids rise in the order of publishing.
    pub id: MessageId,
    /// When it expires, or when a delayed message is due. A dead letter that has not left its queue
    /// has expired.
    pub deadline: Option<Instant>,
    /// The message.
    pub message: Message,
}

/// Where a message's content is in the scratch file.
#[derive(Debug, Clone, Copy)]
struct ContentLocation {
    id: MessageId,
    deadline: Instant,
    block: usize,
    bytes: u32,
}

impl Default for Export {
    fn default() -> Self {
        Self {
            queues: Queues::new(
                Instant(0),
                Options {
                    seed: 0,
                    cache_bytes: CACHE_BYTES,
                },
            ),
            blocks: vec![0],
            file_bytes: 0,
            unwritten: Vec::new(),
            added: BTreeMap::new(),
        }
    }
}

impl Export {
    /// Takes the journal's records, in order.
    pub fn load(&mut self, record: Record) -> Result<(), LoadError> {
        let block = match (Key::read(&record.key)?, &record.value) {
            (Key::Content(id, piece), Some(value)) => self.write(id, piece, value),
            _ => self.blocks.len() - 1,
        };
        self.queues
            .store
            .load(&mut self.queues.loading, block as i64, &record)
    }

    /// Ends loading, and returns what was made in place of lost definitions.
    pub fn loaded(&mut self) -> Result<Vec<String>, LoadError> {
        self.queues.loaded(Instant(0))?;
        for queue in self.queues.queues.values_mut() {
            for leaving in std::mem::take(&mut queue.leaving) {
                queue.ready.insert(Entry {
                    deadline: Instant(0),
                    death: None,
                    ..leaving.entry
                });
            }
        }
        Ok(self.queues.take_repairs())
    }

    /// The bytes to append to the scratch file, before the next call of `messages`.
    pub fn take_unwritten(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.unwritten)
    }

    /// The definitions.
    pub fn queues(&self) -> &Queues {
        &self.queues
    }

    /// The id of a queue, which is the same in each copy of the journal.
    pub fn queue_id(&self, vhost: &str, name: &str) -> Option<u64> {
        Some(self.queues.vhosts.get(vhost)?.queues.get(name)?.0)
    }

    /// The id of the queue in which an exchange holds its delayed messages.
    pub fn delay_queue_id(&self, vhost: &str, exchange: &str) -> Option<u64> {
        Some(
            self.queues
                .vhosts
                .get(vhost)?
                .exchanges
                .get(exchange)?
                .delayed?
                .0,
        )
    }

    /// The id of the topic that a queue with `x-kafka-topic` reads, or 0, and the next offset of
    /// its partitions.
    pub fn positions(&self, queue: u64) -> Option<(u128, Vec<(i32, i64)>)> {
        let positions = &self
            .queues
            .queues
            .get(&QueueId(queue))?
            .source
            .as_ref()?
            .positions;
        Some((
            positions.topic_id,
            positions
                .offsets
                .iter()
                .map(|(index, at)| (*index, *at))
                .collect(),
        ))
    }

    /// A binding's place on the ring of a consistent-hash exchange.
    pub fn rank(&self, vhost: &str, source: &Name, binding: &Binding) -> Option<u64> {
        self.queues
            .vhosts
            .get(vhost)?
            .exchanges
            .get(source)?
            .router
            .as_ref()?
            .rank(binding)
    }

    /// True if the journal has this message in this queue.
    pub fn has(&self, queue: u64, id: MessageId) -> bool {
        let queue = self.queues.queues.get(&QueueId(queue));
        queue.is_some_and(|queue| queue.ready.levels().any(|level| level.get(id.0).is_some()))
    }

    /// Adds a message that the journal lacks. For a queue that it lacks too, `queue` is any unused
    /// number.
    pub fn add(&mut self, queue: u64, id: MessageId, deadline: Option<Instant>, message: &Message) {
        let value = record::encode_content(message, &mut Vec::new());
        let mut block = usize::MAX;
        for (piece, bytes) in (0..).zip(value.chunks(PIECE_BYTES)) {
            block = block.min(self.write(id, piece, bytes));
        }
        let place = ContentLocation {
            id,
            deadline: deadline.unwrap_or(NEVER),
            block,
            bytes: value.len() as u32,
        };
        self.added.insert((queue, id), place);
    }

    /// The next messages of a queue from an id on, oldest first; none at its end. `read` gets a
    /// position and a length in the file.
    pub fn messages(
        &self,
        queue: u64,
        from: MessageId,
        read: &mut dyn FnMut(u64, usize) -> Bytes,
    ) -> Result<Vec<Waiting>, LoadError> {
        let added = self
            .added
            .range((queue, from)..(queue + 1, MessageId(0)))
            .take(STEP_MESSAGES);
        // `collect` would add a sort to the wasm.
        let mut places = BTreeMap::new();
        places.extend(added.map(|(_, place)| (place.id, *place)));
        for level in self
            .queues
            .queues
            .get(&QueueId(queue))
            .iter()
            .flat_map(|queue| queue.ready.levels())
        {
            for Entry {
                message: id,
                deadline,
                ..
            } in level.iter_from(from.0).take(STEP_MESSAGES)
            {
                let (block, bytes) = self.queues.store.place_of(id).ok_or_else(|| missing(id))?;
                places.insert(
                    id,
                    ContentLocation {
                        id,
                        deadline,
                        block: block as usize,
                        bytes,
                    },
                );
            }
        }
        let mut messages = Vec::new();
        let mut bytes = 0;
        let mut last = (usize::MAX, Bytes::new());
        let mut block = |number: usize| {
            if number != last.0 {
                let start = *self.blocks.get(number)?;
                let end = self
                    .blocks
                    .get(number + 1)
                    .copied()
                    .unwrap_or(self.file_bytes);
                last = (number, read(start, (end - start) as usize));
            }
            Some(last.1.clone())
        };
        for place in places.into_values().take(STEP_MESSAGES) {
            if bytes >= STEP_BYTES {
                break;
            }
            bytes += place.bytes as usize;
            let value = content(place, &mut block).ok_or_else(|| missing(place.id))?;
            let deadline = Some(place.deadline).filter(|at| *at != NEVER);
            messages.push(Waiting {
                id: place.id,
                deadline,
                message: record::read_content(value, None)?,
            });
        }
        Ok(messages)
    }

    /// Returns the number of the block.
    fn write(&mut self, id: MessageId, piece: u32, value: &[u8]) -> usize {
        if self
            .blocks
            .last()
            .is_some_and(|start| self.file_bytes - start >= BLOCK_BYTES)
        {
            self.blocks.push(self.file_bytes);
        }
        self.unwritten.put_u64(id.0);
        self.unwritten.put_u32(piece);
        write_long(&mut self.unwritten, value);
        self.file_bytes += 16 + value.len() as u64;
        self.blocks.len() - 1
    }
}

/// Joins the pieces of a content, which are in its block and the following ones.
fn content(
    place: ContentLocation,
    block: &mut impl FnMut(usize) -> Option<Bytes>,
) -> Option<Bytes> {
    let mut pieces = BTreeMap::new();
    for number in place.block.. {
        let mut rest = block(number)?;
        while !rest.is_empty() {
            let id = rest.try_get_u64().ok()?;
            let piece = rest.try_get_u32().ok()?;
            let value = read_long(&mut rest).ok()?;
            if id == place.id.0 {
                pieces.insert(piece, value);
            }
        }
        if pieces.len() == record::pieces(place.bytes) as usize {
            break;
        }
    }
    Some(Vec::from_iter(pieces.into_values()).concat().into())
}

fn missing(id: MessageId) -> LoadError {
    LoadError(format!("the content of message {} can't be read", id.0))
}
