//! Processes a consumer's records one at a time, writes their results, and enters the work in the
//! ledger.

use std::collections::VecDeque;
use std::rc::Rc;

use tabmq_base::types::TopicPartition;
use tabmq_client::{ConsumerEvent, FetchedBatch, ProducerOptions, TransactionalOptions};
use tabmq_sim::ToClient;

use super::kafka_client::{fail, note};
use super::status::Status;
use super::writer::{Draft, POISON, RecordWriter, producer_options};
use crate::command::{Acks, ConsumerSpec, Protocol};
use crate::fact::{FactKind, Process, RecordId, RecordLocation, duration};
use crate::ledger::{Entry, GroupProgress};
use crate::logs::known_id;
use crate::observed::ObservedWorld;

const TRANSACTION_TIMEOUT_MS: i32 = 10_000;

/// The records that a consumer has received and not processed yet, and the writer of their results.
#[derive(Clone)]
pub struct Processor {
    pub spec: Rc<ConsumerSpec>,
    pub tasks: VecDeque<Task>,
    pub writer: Option<RecordWriter>,
    /// The time at which the present attempt at the first task began, or will begin.
    since: Option<i32>,
}

/// A received record that is to be processed.
#[derive(Clone)]
pub struct Task {
    pub record: RecordId,
    pub place: RecordLocation,
    /// The record's position in its batch, counted from `first` of `Processor::put`.
    pub delivery: u64,
    pub is_poison: bool,
    retries: i32,
}

impl Processor {
    pub(crate) fn new(lab: &mut ObservedWorld, spec: Rc<ConsumerSpec>) -> Self {
        let writer = spec.written().next().map(|_| {
            let id = spec.client.to_string();
            let timeout = duration(TRANSACTION_TIMEOUT_MS);
            let transactional = spec
                .transactional
                .then_some(TransactionalOptions { id, timeout });
            let options = ProducerOptions {
                transactional,
                ..producer_options(&spec.client, lab.world.ids())
            };
            RecordWriter::new(lab, Acks::ALL, options)
        });
        let processor = Self {
            spec,
            writer,
            tasks: VecDeque::new(),
            since: None,
        };
        processor
            .reading(lab)
            .topics
            .push((*processor.spec.topic).into());
        processor
    }

    pub(crate) fn put(&mut self, lab: &ObservedWorld, batch: &FetchedBatch, first: u64) {
        let tp = TopicPartition::new(batch.topic.clone(), batch.partition);
        self.tasks.extend(
            batch
                .records
                .iter()
                .zip(first..)
                .filter_map(|(record, delivery)| {
                    let by_place = || {
                        Some(
                            lab.ledger
                                .partitions
                                .get(&tp)?
                                .slots
                                .get(&record.offset)?
                                .record,
                        )
                    };
                    Some(Task {
                        record: known_id(&lab.ledger.records, &tp, record).or_else(by_place)?,
                        place: RecordLocation {
                            tp: tp.clone(),
                            offset: record.offset,
                        },
                        delivery,
                        is_poison: record.value.as_ref().is_some_and(|value| value == POISON),
                        retries: 0,
                    })
                }),
        );
    }

    /// Works on the first task. Returns it after its last attempt, as poison if it must not be
    /// acknowledged.
    pub(crate) fn work(&mut self, lab: &mut ObservedWorld, status: &mut Status) -> Option<Task> {
        let Task {
            record,
            place,
            is_poison,
            retries,
            ..
        } = self.tasks.front()?.clone();
        if self.since.is_none() {
            self.since = Some(lab.now());
            status.working = Some(record);
            let uses = self.reading(lab).uses.entry(record).or_default();
            uses.delivered += 1;
            let what = FactKind::Delivered {
                place: place.clone(),
                times: uses.delivered,
            };
            note(lab, &self.spec.client, Some(record), what);
        }
        self.since
            .take_if(|since| *since + status.pace_ms <= lab.now())?;
        let service = self.spec.service.clone();
        let has_failed = is_poison || service.fails(&mut lab.rng);
        if has_failed {
            note(
                lab,
                &self.spec.client,
                Some(record),
                FactKind::Failed {
                    error: POISON.to_owned(),
                },
            );
            if retries < service.retries.0 {
                (self.since, self.tasks[0].retries) =
                    (Some(lab.now() + service.retry_ms.0), retries + 1);
                return None;
            }
        }
        status.working = None;
        if has_failed {
            self.forward(lab, record, true);
            return Some(Task {
                is_poison: !service.gives_up(),
                ..self.tasks.pop_front()?
            });
        }
        let original = lab.ledger.records[record].original;
        let reading = self.reading(lab);
        let uses = reading.uses.entry(record).or_default();
        uses.processed += 1;
        reading
            .order
            .extend((uses.processed == 1).then_some(record));
        let times = reading.times.entry(original).or_default();
        *times += 1;
        status.count_processed(record, *times > 1);
        note(
            lab,
            &self.spec.client,
            Some(record),
            FactKind::Processed { place },
        );
        if self
            .spec
            .crash_after
            .is_some_and(|count| count.0 == status.done)
        {
            status.state = Process::Crashed;
            return None;
        }
        self.forward(lab, record, false);
        self.tasks.pop_front()
    }

    fn forward(&mut self, lab: &mut ObservedWorld, record: RecordId, has_failed: bool) {
        let Some(writer) = &mut self.writer else {
            return;
        };
        let route = lab.ledger.routes.get(&record).cloned().unwrap_or_default();
        let (targets, route) = self.spec.service.onward(&route, has_failed);
        let output = self.spec.output.iter().filter(|_| !has_failed);
        for topic in output.chain(targets.iter().map(|target| &target.name)) {
            let Entry {
                number,
                key,
                content,
                original,
                ..
            } = lab.ledger.records[record].clone();
            if !targets.is_empty() {
                lab.ledger
                    .routes
                    .insert(lab.ledger.records.len(), route.clone());
            }
            let topic = (**topic).into();
            let original = Some(original);
            writer.send(
                lab,
                Draft {
                    topic,
                    number,
                    key,
                    content,
                    partition: None,
                    original,
                },
            );
        }
    }

    /// Takes its producer's results. Returns true once everything that it has written is stored.
    pub(crate) fn flush(&mut self, lab: &mut ObservedWorld, status: &mut Status) -> bool {
        let Some(writer) = &mut self.writer else {
            return true;
        };
        writer.act(lab);
        // To go on would leave a record out.
        if writer.has_failed {
            status.state = Process::Crashed;
        }
        writer.is_idle() && !writer.has_failed
    }

    pub(crate) fn take(&mut self, lab: &mut ObservedWorld, what: &ToClient) -> bool {
        self.writer
            .as_mut()
            .is_some_and(|writer| writer.kafka_client.take(lab, what))
    }

    pub(crate) fn close(&mut self, lab: &mut ObservedWorld, status: &mut Status) {
        self.writer
            .iter_mut()
            .for_each(|writer| writer.hang_up(lab));
        self.assign(lab, status, Vec::new());
    }

    pub(crate) fn hear(&self, lab: &mut ObservedWorld, status: &mut Status, event: ConsumerEvent) {
        match event {
            ConsumerEvent::Assigned { partitions, .. } => {
                self.assign(
                    lab,
                    status,
                    partitions.values().flatten().copied().collect(),
                );
            }
            ConsumerEvent::Revoked(revoked) => {
                let mut kept = status.partitions.clone();
                kept.retain(|partition| !revoked.values().any(|gone| gone.contains(partition)));
                self.assign(lab, status, kept);
            }
            ConsumerEvent::Lost => self.assign(lab, status, Vec::new()),
            ConsumerEvent::NotAcknowledged { error, .. }
            | ConsumerEvent::PartitionFailed(error) => {
                fail(lab, &self.spec.client, None, &error);
            }
            ConsumerEvent::Crashed(error) => {
                fail(lab, &self.spec.client, None, &error);
                status.state = Process::Crashed;
            }
            _ => {}
        }
    }

    fn assign(&self, lab: &mut ObservedWorld, status: &mut Status, partitions: Vec<i32>) {
        let before = std::mem::replace(&mut status.partitions, partitions.clone());
        // In a share group a partition has no single owner.
        if before == partitions || self.spec.protocol == Protocol::Share {
            return;
        }
        let now = lab.now();
        let tp = |index: &i32| TopicPartition::new(&*self.spec.topic, *index);
        for index in before.iter().filter(|index| !partitions.contains(index)) {
            self.reading(lab).unowned.insert(tp(index), now);
            lab.ledger.count("revoked", &self.spec.group);
        }
        let reading = self.reading(lab);
        for index in &partitions {
            reading.paused_ms += reading
                .unowned
                .remove(&tp(index))
                .map_or(0, |since| now - since);
        }
        note(
            lab,
            &self.spec.client,
            None,
            FactKind::Assigned { partitions },
        );
    }

    fn reading<'a>(&self, lab: &'a mut ObservedWorld) -> &'a mut GroupProgress {
        lab.ledger
            .groups
            .entry(self.spec.group.clone())
            .or_default()
    }
}
