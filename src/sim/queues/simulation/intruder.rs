//! A Kafka producer that writes into the journal by mistake. The servers must ignore its records.

use bytes::Bytes;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::Compression;
use tabmq_client::{CallId, ClientInput, Producer, ProducerCall, ProducerRecord};
use tabmq_queue_server::JOURNAL_TOPIC;
use tabmq_sim::World;

use super::layout::one_in;
use crate::kafka::{self, KafkaClient};

/// A Kafka producer that sends foreign records to the queue server's journal.
pub(super) struct Intruder {
    pub(super) producer: KafkaClient<Producer>,
    rng: Rng,
    next_at: Instant,
    /// The time at which it stops writing.
    pub(super) until: Instant,
}

impl Intruder {
    pub(super) fn new(world: &World, seed: u64) -> Self {
        Self {
            producer: kafka::producer(world, seed),
            rng: Rng::new(seed),
            next_at: Instant(0),
            until: Instant(0),
        }
    }

    pub(super) fn act(&mut self, world: &mut World) {
        self.producer.wake(world);
        if !(self.next_at..self.until).contains(&world.now()) {
            return;
        }
        self.next_at = world.now() + Duration::from_millis(1 + self.rng.below(1000));

        let key = Some(self.junk());
        let value = (!one_in(&mut self.rng, 4)).then(|| self.junk());
        let topics = vec![(
            JOURNAL_TOPIC.into(),
            vec![ProducerRecord {
                key,
                value,
                ..Default::default()
            }],
        )];
        let send = ProducerCall::Send {
            topics,
            acks: -1,
            compression: Compression::None,
            timeout: None,
        };
        self.producer
            .give(world, ClientInput::Call(CallId(self.next_at.0), send));
    }

    /// Random bytes that resemble a record of the journal: a byte that could be a kind or a
    /// version, and then text.
    fn junk(&mut self) -> Bytes {
        let first = self.rng.below(20) as u8;
        let length = 1 + self.rng.below(30);
        std::iter::once(first)
            .chain((0..length).map(|_| b'a' + self.rng.below(26) as u8))
            .collect()
    }
}
