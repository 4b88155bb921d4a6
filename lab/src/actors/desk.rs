//! Where a consumer's program works on its records, one at a time. It enters the work in the ledger.

use std::collections::VecDeque;
use std::rc::Rc;

use tabmq_base::types::TopicPartition;
use tabmq_client::{ConsumerEvent, FetchedBatch};

use super::line::{fail, note};
use super::outlet::POISON;
use super::status::Status;
use crate::command::{ConsumerSpec, Protocol};
use crate::fact::{Place, Process, RecordId, What};
use crate::ledger::Reading;
use crate::logs::known_id;
use crate::observed::Observed;

#[derive(Clone)]
pub struct Desk {
    pub spec: Rc<ConsumerSpec>,
    pub tasks: VecDeque<Task>,
    /// When the work on the first task began.
    since: Option<i32>,
}

#[derive(Clone)]
pub struct Task {
    pub record: RecordId,
    pub place: Place,
    /// The record's position in its batch, counted from `first` of `Desk::put`.
    pub delivery: u64,
    pub is_poison: bool,
}

impl Desk {
    pub fn new(lab: &mut Observed, spec: Rc<ConsumerSpec>) -> Self {
        let desk = Self { spec, tasks: VecDeque::new(), since: None };
        desk.reading(lab).topics.push((*desk.spec.topic).into());
        desk
    }

    pub fn put(&mut self, lab: &Observed, batch: &FetchedBatch, first: u64) {
        let tp = TopicPartition::new(batch.topic.clone(), batch.partition);
        self.tasks.extend(batch.records.iter().zip(first..).filter_map(|(record, delivery)| {
            let by_place = || Some(lab.ledger.partitions.get(&tp)?.slots.get(&record.offset)?.record);
            Some(Task {
                record: known_id(&lab.ledger.records, &tp, record).or_else(by_place)?,
                place: Place { tp: tp.clone(), offset: record.offset },
                delivery,
                is_poison: record.value.as_ref().is_some_and(|value| value == POISON),
            })
        }));
    }

    /// Works on the first task. Returns the task when it is processed, or has turned out to be poison.
    pub fn work(&mut self, lab: &mut Observed, status: &mut Status) -> Option<Task> {
        let Task { record, place, is_poison, .. } = self.tasks.front()?.clone();
        if self.since.is_none() {
            (self.since, status.working) = (Some(lab.now()), Some(record));
            let uses = self.reading(lab).uses.entry(record).or_default();
            uses.delivered += 1;
            let what = What::Delivered { place: place.clone(), times: uses.delivered };
            note(lab, &self.spec.client, Some(record), what);
        }
        self.since.take_if(|since| *since + status.pace_ms <= lab.now())?;
        status.working = None;
        if is_poison {
            note(lab, &self.spec.client, Some(record), What::Failed { error: POISON.to_owned() });
            return self.tasks.pop_front();
        }
        let original = lab.ledger.records[record].original;
        let reading = self.reading(lab);
        let uses = reading.uses.entry(record).or_default();
        uses.processed += 1;
        reading.order.extend((uses.processed == 1).then_some(record));
        let times = reading.times.entry(original).or_default();
        *times += 1;
        status.count_processed(record, *times > 1);
        note(lab, &self.spec.client, Some(record), What::Processed { place });
        if self.spec.crash_after.is_some_and(|count| count.0 == status.done) {
            status.state = Process::Crashed;
            return None;
        }
        self.tasks.pop_front()
    }

    pub fn hear(&self, lab: &mut Observed, status: &mut Status, event: ConsumerEvent) {
        match event {
            ConsumerEvent::Assigned { partitions, .. } => {
                self.assign(lab, status, partitions.values().flatten().copied().collect());
            }
            ConsumerEvent::Revoked(revoked) => {
                let mut kept = status.partitions.clone();
                kept.retain(|partition| !revoked.values().any(|gone| gone.contains(partition)));
                self.assign(lab, status, kept);
            }
            ConsumerEvent::Lost => self.assign(lab, status, Vec::new()),
            ConsumerEvent::NotAcknowledged { error, .. } | ConsumerEvent::PartitionFailed(error) => {
                fail(lab, &self.spec.client, None, &error);
            }
            ConsumerEvent::Crashed(error) => {
                fail(lab, &self.spec.client, None, &error);
                status.state = Process::Crashed;
            }
            _ => {}
        }
    }

    pub fn assign(&self, lab: &mut Observed, status: &mut Status, partitions: Vec<i32>) {
        let before = std::mem::replace(&mut status.partitions, partitions.clone());
        // In a share group a partition has no single owner.
        if before == partitions || self.spec.protocol == Protocol::Share {
            return;
        }
        let (now, tp) = (lab.now(), |index: &i32| TopicPartition::new(&*self.spec.topic, *index));
        for index in before.iter().filter(|index| !partitions.contains(index)) {
            self.reading(lab).unowned.insert(tp(index), now);
            lab.ledger.count("revoked", &self.spec.group);
        }
        let reading = self.reading(lab);
        for index in &partitions {
            reading.paused_ms += reading.unowned.remove(&tp(index)).map_or(0, |since| now - since);
        }
        note(lab, &self.spec.client, None, What::Assigned { partitions });
    }

    fn reading<'a>(&self, lab: &'a mut Observed) -> &'a mut Reading {
        lab.ledger.groups.entry(self.spec.group.clone()).or_default()
    }
}
