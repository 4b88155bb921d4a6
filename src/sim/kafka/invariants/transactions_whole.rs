//! A transaction takes effect completely or not at all: consumers with `read_committed` see all of
//! its records, once, or none (KIP-98). They never read past an open transaction, and the last
//! stable offset never decreases. No transaction stays open when its producer is gone.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use tabmq_base::types::{BrokerId, LogId, Offset, ProducerId, TopicPartition};
use tabmq_protocol::batch::batches;
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::{Record, decode_records};

use super::super::records::RecordName;
use super::{Checked, LogView, Violation};

/// A transaction that is open in one partition: its end marker is not committed yet.
#[derive(Debug, Clone)]
struct Open {
    first: Offset,
    records: Vec<Record>,
}

/// How a transaction ended, as far as its producer knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ended {
    /// The producer got a successful response to its commit.
    Committed,
    /// The producer aborted it, or was replaced before it sent the commit.
    Aborted,
    /// The producer ended after it had sent the commit, before the response.
    Unknown,
}

/// Follows the transactions in each partition, and checks that they are atomic.
#[derive(Debug, Clone, Default)]
pub struct TransactionsWhole {
    /// The offset up to which each log was read.
    ends: BTreeMap<LogId, Offset>,
    open: BTreeMap<(LogId, ProducerId), Open>,
    stable: BTreeMap<(BrokerId, LogId), (u64, Offset)>,
    /// The partitions in which each record of a committed transaction is visible.
    visible: BTreeMap<RecordName, BTreeSet<TopicPartition>>,
}

impl TransactionsWhole {
    /// Takes newly committed batches. Returns the records whose transactions end in these batches.
    pub(super) fn committed(
        &mut self,
        view: &LogView<'_>,
        bytes: &Bytes,
    ) -> Result<Vec<Record>, Violation> {
        let Some(tp) = view.tp else {
            return Ok(Vec::new());
        };
        let mut ended = Vec::new();
        for (header, range) in batches(bytes).map_while(Result::ok) {
            let end = self.ends.entry(view.id).or_default();
            if header.base_offset < *end || header.next_offset() > view.high_watermark {
                continue;
            }
            *end = header.next_offset();
            let Some(id) = header.producer_id.filter(|_| header.is_transactional()) else {
                continue;
            };
            let batch = bytes.slice(range);
            if !header.is_control() {
                let new = || Open {
                    first: header.base_offset,
                    records: Vec::new(),
                };
                let open = self.open.entry((view.id, id)).or_insert_with(new);
                open.records
                    .extend(decode_records(&batch).unwrap_or_default());
                continue;
            }
            let open = self.open.remove(&(view.id, id));
            let commits = TxnMarker::read(&header, &batch).is_some_and(|marker| marker.commit);
            let records = open
                .filter(|_| commits)
                .map(|open| open.records)
                .unwrap_or_default();
            for record in &records {
                let Some(name) = record.value.as_deref().and_then(RecordName::read) else {
                    continue;
                };
                if !self
                    .visible
                    .entry(name.clone())
                    .or_default()
                    .insert(tp.clone())
                {
                    return violation(format!("{name} is in {tp} twice")).map(|()| Vec::new());
                }
            }
            ended.extend(records);
        }
        Ok(ended)
    }

    /// Checks a leader's last stable offset.
    pub(super) fn check(&mut self, view: &LogView<'_>) -> Checked {
        let Some(tp) = view.tp.filter(|_| view.leads.is_some()) else {
            return Ok(());
        };
        let stable = view.log.last_stable_offset(view.high_watermark);
        let last = self
            .stable
            .insert((view.broker, view.id), (view.incarnation, stable));
        if let Some((incarnation, before)) = last
            && incarnation == view.incarnation
            && stable < before
        {
            return violation(format!(
                "the last stable offset of {tp} went back from {before} to {stable}"
            ));
        }
        let of_log = self
            .open
            .range((view.id, ProducerId(i64::MIN))..)
            .take_while(|((log, _), _)| *log == view.id);
        let first = of_log
            .map(|(_, open)| open.first)
            .filter(|first| *first < view.high_watermark)
            .min();
        match first.filter(|first| stable > *first) {
            // The transaction's marker may be below a high watermark that only this leader knows
            // yet.
            Some(first)
                if self
                    .ends
                    .get(&view.id)
                    .is_some_and(|end| *end >= view.high_watermark) =>
            {
                violation(format!(
                    "the last stable offset of {tp} is {stable}, but a transaction is open since {first}"
                ))
            }
            _ => Ok(()),
        }
    }

    /// Forgets a replica that its broker has removed.
    pub(super) fn forget(&mut self, broker: BrokerId, log: LogId) {
        self.stable.remove(&(broker, log));
    }

    /// Describes a transaction that is still open, if there is one.
    pub(crate) fn is_open(&self) -> Option<String> {
        let open = self.open.iter().next();
        open.map(|((log, id), open)| {
            format!(
                "the transaction of producer {id} in {log} is open since {}",
                open.first
            )
        })
    }

    /// The records of committed transactions, each with its partition.
    pub(crate) fn visible(&self) -> impl Iterator<Item = (RecordName, TopicPartition)> {
        self.visible
            .iter()
            .flat_map(|(name, places)| places.iter().map(|tp| (name.clone(), tp.clone())))
    }

    /// A consumer with `read_committed` has got a record.
    pub(crate) fn seen(&self, name: &RecordName, tp: &TopicPartition) -> Checked {
        match self
            .visible
            .get(name)
            .is_some_and(|places| places.contains(tp))
        {
            true => Ok(()),
            false => violation(format!(
                "a consumer got {name} of {tp}, whose transaction is not committed"
            )),
        }
    }

    /// Compares the visible records with the results that producers got. Each record in `sent` is
    /// in all of `partitions`, or in none.
    pub(crate) fn at_the_end(
        &self,
        sent: &BTreeMap<RecordName, Ended>,
        partitions: usize,
    ) -> Checked {
        for (name, ended) in sent {
            let seen = self.visible.get(name).map_or(0, BTreeSet::len);
            let right = match ended {
                Ended::Committed => seen == partitions,
                Ended::Aborted => seen == 0,
                Ended::Unknown => seen == 0 || seen == partitions,
            };
            if !right {
                return violation(format!(
                    "{name} is {ended:?} and visible in {seen} of {partitions} partitions"
                ));
            }
        }
        Ok(())
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "transactions_whole",
        what,
    })
}
