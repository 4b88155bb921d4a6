//! A program that sends numbered records at a steady pace.

use std::rc::Rc;

use tabmq_base::types::BrokerId;
use tabmq_client::{Partitioner, ProducerOptions};

use super::status::Status;
use super::writer::{Draft, RecordWriter, producer_options};
use crate::command::{Acks, Content, Name, Placement, ProducerSpec};
use crate::fact::{Process, duration};
use crate::observed::ObservedWorld;

/// A running producer.
#[derive(Clone)]
pub struct Sender {
    spec: Rc<ProducerSpec>,
    pub writer: RecordWriter,
    last_sent_at: Option<i32>,
}

impl Sender {
    pub(crate) fn start(lab: &mut ObservedWorld, spec: Rc<ProducerSpec>) -> Self {
        let bootstrap_ids = spec
            .bootstrap
            .as_ref()
            .map(|brokers| brokers.iter().map(|id| BrokerId(id.0)).collect());
        let options = ProducerOptions {
            idempotent: spec.idempotent.unwrap_or(spec.acks == Acks::ALL),
            partitioner: match spec.partitioner {
                Placement::RoundRobin => Partitioner::RoundRobin,
                Placement::Sticky | Placement::Random => Partitioner::Sticky,
            },
            linger: duration(spec.linger_ms.0),
            batch_bytes: spec.batch_bytes.0 as usize,
            delivery_timeout: duration(spec.timeout_ms.0),
            ..producer_options(
                &spec.client,
                bootstrap_ids.unwrap_or_else(|| lab.world.ids()),
            )
        };
        Self {
            writer: RecordWriter::new(lab, spec.acks, options),
            spec,
            last_sent_at: None,
        }
    }

    pub(crate) fn act(&mut self, lab: &mut ObservedWorld, status: &mut Status) {
        if status.has_more()
            && self
                .last_sent_at
                .is_none_or(|at| at + status.pace_ms <= lab.now())
        {
            self.last_sent_at = Some(lab.now());
            let key = self
                .spec
                .keys
                .iter()
                .cycle()
                .nth(status.done as usize)
                .cloned();
            self.send(lab, status, key, Content::Plain);
        }

        self.writer.act(lab);
        if status.state == Process::Stopping && self.writer.is_idle() {
            status.state = Process::Stopped;
        }
    }

    pub(crate) fn send(
        &mut self,
        lab: &mut ObservedWorld,
        status: &mut Status,
        key: Option<Name>,
        content: Content,
    ) {
        // Kafka's clients have no random partitioner, so the program draws the partition.
        let partition = (self.spec.partitioner == Placement::Random && key.is_none()).then(|| {
            lab.rng
                .below(lab.ledger.partitions_of(&self.spec.topic).count().max(1) as u64)
                as i32
        });

        status.done += 1;
        let earlier = lab
            .ledger
            .records
            .iter()
            .filter(|entry| entry.topic.as_str() == &*self.spec.topic);
        let number = earlier.count() as i32 + 1;
        let topic = (*self.spec.topic).into();
        self.writer.send(
            lab,
            Draft {
                topic,
                number,
                key,
                content,
                partition,
                original: None,
            },
        );
    }
}
