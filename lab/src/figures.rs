//! Figures of a stage, such as `lost:shop`, and checks on them, such as
//! `lost > 0 and isr:orders-0 == 2`. `docs/dev/lessons.md` lists the figures.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tabmq_base::types::{Offset, TopicPartition};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::error::wire_name;

use crate::command::{Feature, Name};
use crate::fact::{Process, RecordId, RecordLocation};
use crate::ledger::{Entry, GroupProgress, Ledger, Partition, RecordStatus, SendOutcome, Slot};
use crate::queues::{Counter, QueueSide};
use crate::stage::Stage;

/// The most ranges of offsets or numbers that are named.
const RANGES_MAX: usize = 8;

/// What can be counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Measure {
    // Of a producer, a topic or a partition.
    Sent,
    Acked,
    Waiting,
    Failed,
    Lost,
    Missing,
    InLog,
    Duplicates,
    Deleted,
    Aborted,
    LatencyMs,
    PartitionsUsed,
    Largest,
    Smallest,
    Switches,
    SplitKeys,
    // Of a group.
    Delivered,
    DeliveredAgain,
    Processed,
    ProcessedAgain,
    Skipped,
    Lag,
    OutOfOrder,
    KeyOutOfOrder,
    Idle,
    Revoked,
    PausedMs,
    // Of a partition; the sum for a topic.
    Leader,
    LeaderEpoch,
    Isr,
    Elr,
    LogStart,
    HighWatermark,
    LogEnd,
    Segments,
    // Of a client.
    Done,
    Requests,
    Failures,
    // Of the cluster.
    Controller,
    QuorumEpoch,
    Voters,
    Errors,
    Events,
    Violations,
    Refusals,
    // Of a publisher, a queue or a worker. These come last: see `feature`.
    Published,
    Republished,
    Confirmed,
    Unconfirmed,
    Unrouted,
    Vanished,
    Queued,
    Ready,
    Unacked,
    Redelivered,
    Finished,
    FinishedAgain,
    Overtaken,
    KeyOvertaken,
    Rejected,
    DeadLettered,
    Discarded,
    DrainMs,
}

/// A measure, of one subject or of all.
#[derive(Debug, Clone)]
pub struct Figure {
    pub measure: Measure,
    pub subject: Option<String>,
    /// `None` for whatever has the subject's name.
    kind: Option<Kind>,
}

/// What a subject is. A client, a topic and a group may have the same name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Client,
    Topic,
    Group,
}

/// The value of a figure.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Count {
    pub value: i64,
    /// Where the counted records are, such as `orders-0: 4–6, 9`.
    pub offsets: String,
    /// Their numbers in the picture: see `ranges`.
    pub numbers: Vec<[i64; 2]>,
}

impl Figure {
    pub fn new(measure: Measure, kind: Kind, name: &str) -> Self {
        Self {
            measure,
            subject: Some(name.to_owned()),
            kind: Some(kind),
        }
    }

    pub fn parse(text: &str) -> Result<Self, String> {
        let (name, subject) = text
            .split_once(':')
            .map_or((text, None), |(name, of)| (name, Some(of.to_owned())));
        let measure = serde_json::from_value(name.into())
            .map_err(|_| format!("there is no figure `{name}`"))?;
        Ok(Self {
            measure,
            subject,
            kind: None,
        })
    }

    pub fn feature(&self) -> Feature {
        match self.measure {
            // It came with message groups.
            Measure::KeyOvertaken => Feature::Jms,
            measure if measure >= Measure::Published => Feature::Queues,
            _ => Feature::Kafka,
        }
    }

    /// False if the stage has nothing by the subject's name. The figure would be 0 whatever
    /// happens.
    pub fn has_subject(&self, stage: &Stage) -> bool {
        use Measure::*;
        let ledger = &stage.lab.ledger;
        let is_client = || stage.actors.iter().any(|actor| self.is(&actor.name));
        let is_of_queues = || {
            stage
                .queues
                .iter()
                .any(|queues| queues.has(|name| self.is(name)))
        };
        let is_place = || self.partitions(ledger).next().is_some();
        match self.measure {
            _ if self.subject.is_none() => true,
            _ if self.feature() > Feature::Kafka => is_of_queues(),
            Failures if is_of_queues() => true,
            Lag | Skipped if is_place() => true,
            Delivered | DeliveredAgain | Processed | ProcessedAgain | Skipped | Lag
            | OutOfOrder | KeyOutOfOrder | Idle | Revoked | PausedMs => {
                self.groups(ledger).next().is_some()
            }
            Leader | LeaderEpoch | Isr | Elr | LogStart | HighWatermark | LogEnd | Segments => {
                is_place()
            }
            Done | Requests | Failures => is_client(),
            Errors => (1..200)
                .filter_map(ErrorCode::try_from_code)
                .any(|error| self.is(&wire_name(error))),
            Events | Violations => self.of(stage).value > 0,
            Controller | QuorumEpoch | Voters | Refusals => false,
            _ => is_client() || is_place(),
        }
    }

    pub fn of(&self, stage: &Stage) -> Count {
        use Measure::*;
        let ledger = &stage.lab.ledger;
        let now = stage.now();
        let with_fate = |fate| places(self.records(ledger).filter(|entry| entry.fate(now) == fate));
        let slots = |chosen: fn(&Slot) -> bool| {
            in_slots(ledger, self.slots(ledger).filter(|(_, slot)| chosen(slot)))
        };
        let sum = |of: fn(&Partition) -> i64| {
            plain(
                self.partitions(ledger)
                    .map(|(_, partition)| of(partition))
                    .sum::<i64>(),
            )
        };
        let read = |of: &dyn Fn(&GroupProgress) -> Vec<RecordId>| {
            places(
                self.groups(ledger)
                    .flat_map(of)
                    .map(|id| &ledger.records[id]),
            )
        };
        let counted = |name: &str| {
            let counts = ledger
                .counts
                .iter()
                .filter(|((figure, subject), _)| *figure == name && self.is(subject));
            plain(counts.map(|(_, count)| count).sum::<i64>())
        };
        let of_queues =
            |of: &dyn Fn(&QueueSide) -> Count| stage.queues.as_ref().map(of).unwrap_or_default();
        let messages =
            |what| of_queues(&|queues| numbered(queues.ledger.counted(what, |name| self.is(name))));
        let sizes = || {
            self.partitions(ledger)
                .map(|(_, partition)| partition.slots.len())
        };
        match self.measure {
            Sent => places(self.records(ledger)),
            Acked => places(
                self.records(ledger)
                    .filter(|entry| matches!(entry.send_outcome, SendOutcome::Acked(_))),
            ),
            Waiting => with_fate(RecordStatus::Waiting),
            Failed => with_fate(RecordStatus::Failed),
            Lost => with_fate(RecordStatus::Lost),
            Missing => with_fate(RecordStatus::Missing),
            InLog => slots(|slot| !slot.is_deleted),
            Deleted => slots(|slot| slot.is_deleted),
            Aborted => slots(|slot| slot.is_aborted),
            Duplicates => self.duplicates(ledger),
            LatencyMs => self.latency(ledger),
            PartitionsUsed => plain(
                self.placed(ledger)
                    .map(|(_, tp)| tp)
                    .collect::<BTreeSet<_>>()
                    .len(),
            ),
            Largest => plain(sizes().max().unwrap_or(0)),
            Smallest => plain(sizes().min().unwrap_or(0)),
            Switches => plain(
                self.placed(ledger)
                    .zip(self.placed(ledger).skip(1))
                    .filter(|(a, b)| a.1 != b.1)
                    .count(),
            ),
            SplitKeys => self.split_keys(ledger),

            Delivered => read(&|group| group.uses.keys().copied().collect()),
            DeliveredAgain => read(&|group| {
                group
                    .uses
                    .iter()
                    .flat_map(|(id, uses)| (1..uses.delivered).map(|_| *id))
                    .collect()
            }),
            Processed => read(&|group| processed(ledger, group, true)),
            ProcessedAgain => read(&|group| processed(ledger, group, false)),
            OutOfOrder => read(&|group| overtaken(group, |_| Some(()))),
            KeyOutOfOrder => read(&|group| overtaken(group, |id| ledger.records[id].key.clone())),
            Skipped | Lag => self.unread(stage),
            Idle => {
                let members = stage
                    .actors
                    .iter()
                    .filter(|actor| actor.group().is_some_and(|group| self.is(group)));
                plain(
                    members
                        .filter(|actor| {
                            actor.status.state == Process::Running
                                && actor.status.partitions.is_empty()
                        })
                        .count(),
                )
            }
            PausedMs => {
                let open = |group: &GroupProgress| {
                    group.unowned.values().map(|since| now - since).sum::<i32>()
                };
                plain(
                    self.groups(ledger)
                        .map(|group| group.paused_ms + open(group))
                        .sum::<i32>(),
                )
            }

            Leader => sum(|partition| partition.leader.map_or(0, |id| id.0.into())),
            LeaderEpoch => sum(|partition| partition.leader_epoch.0.into()),
            Isr => sum(|partition| partition.isr.len() as i64),
            Elr => sum(|partition| partition.elr.len() as i64),
            LogStart => sum(|partition| partition.offsets.start.0),
            HighWatermark => sum(|partition| partition.offsets.high_watermark.0),
            LogEnd => sum(|partition| partition.offsets.end.0),
            Segments => sum(|partition| partition.offsets.segments.len() as i64),

            Done => plain(
                stage
                    .actors
                    .iter()
                    .filter(|actor| self.is(&actor.name))
                    .map(|actor| actor.status.done)
                    .sum::<i32>(),
            ),
            Controller => plain(stage.controller().map_or(0, |id| id.0)),
            QuorumEpoch => {
                let brokers = stage
                    .hosts
                    .ids()
                    .filter_map(|id| stage.lab.world.broker(id));
                plain(
                    brokers
                        .map(|broker| broker.quorum().epoch().0)
                        .max()
                        .unwrap_or(0),
                )
            }
            Voters => plain(stage.voters().len()),
            Revoked => counted("revoked"),
            Requests => counted("requests"),
            Failures => counted("failures"),
            Errors => counted("errors"),
            Events => counted("events"),
            Violations => counted("violations"),
            Refusals => counted("refusals"),

            Published => messages(Counter::Published),
            Republished => messages(Counter::Republished),
            Confirmed => messages(Counter::Confirmed),
            Unconfirmed => messages(Counter::Unconfirmed),
            Unrouted => messages(Counter::Unrouted),
            Vanished => messages(Counter::Vanished),
            Queued => messages(Counter::Queued),
            Redelivered => messages(Counter::Redelivered),
            Finished => messages(Counter::Finished),
            FinishedAgain => messages(Counter::FinishedAgain),
            Overtaken => messages(Counter::Overtaken),
            KeyOvertaken => messages(Counter::KeyOvertaken),
            Rejected => messages(Counter::Rejected),
            DeadLettered => messages(Counter::DeadLettered),
            Discarded => messages(Counter::Discarded),
            Ready => of_queues(&|queues| plain(queues.queue_count("ready", |name| self.is(name)))),
            Unacked => {
                of_queues(&|queues| plain(queues.queue_count("unacked", |name| self.is(name))))
            }
            DrainMs => of_queues(&|queues| plain(queues.drain_ms(|name| self.is(name)))),
        }
    }

    fn is(&self, name: &str) -> bool {
        self.subject.as_ref().is_none_or(|subject| subject == name)
    }

    fn is_the(&self, kind: Kind, name: &str) -> bool {
        self.kind.is_none_or(|own| own == kind) && self.is(name)
    }

    /// True if the subject is this partition or its topic.
    fn covers(&self, tp: &TopicPartition) -> bool {
        let index = || {
            self.subject
                .as_ref()?
                .strip_prefix(tp.topic.as_str())?
                .strip_prefix('-')?
                .parse()
                .ok()
        };
        self.is_the(Kind::Topic, tp.topic.as_str())
            || (self.kind.is_none() && index() == Some(tp.partition.0))
    }

    fn concerns(&self, entry: &Entry) -> bool {
        self.is_the(Kind::Topic, entry.topic.as_str())
            || entry
                .producer
                .as_ref()
                .is_some_and(|name| self.is_the(Kind::Client, name))
            || entry
                .place
                .as_ref()
                .is_some_and(|place| self.covers(&place.tp))
    }

    fn records<'a>(&self, ledger: &'a Ledger) -> impl Iterator<Item = &'a Entry> {
        ledger
            .records
            .iter()
            .filter(|entry| entry.producer.is_some() && self.concerns(entry))
    }

    fn placed<'a>(
        &self,
        ledger: &'a Ledger,
    ) -> impl Iterator<Item = (&'a Entry, &'a TopicPartition)> {
        self.records(ledger)
            .filter_map(|entry| Some((entry, &entry.place.as_ref()?.tp)))
    }

    fn partitions<'a>(
        &self,
        ledger: &'a Ledger,
    ) -> impl Iterator<Item = (&'a TopicPartition, &'a Partition)> {
        ledger.partitions.iter().filter(|(tp, _)| self.covers(tp))
    }

    fn groups<'a>(&self, ledger: &'a Ledger) -> impl Iterator<Item = &'a GroupProgress> {
        ledger
            .groups
            .iter()
            .filter(|(name, _)| self.is(name))
            .map(|(_, group)| group)
    }

    fn slots<'a>(&self, ledger: &'a Ledger) -> impl Iterator<Item = (RecordLocation, &'a Slot)> {
        let all = ledger
            .partitions
            .iter()
            .flat_map(|(tp, partition)| partition.slots.iter().map(move |slot| (tp, slot)));
        all.filter(|(_, (_, slot))| self.concerns(&ledger.records[slot.record]))
            .map(|(tp, (offset, slot))| {
                (
                    RecordLocation {
                        tp: tp.clone(),
                        offset: *offset,
                    },
                    slot,
                )
            })
    }

    fn duplicates(&self, ledger: &Ledger) -> Count {
        let mut seen = BTreeSet::new();
        let visible = self
            .slots(ledger)
            .filter(|(_, slot)| !slot.is_aborted && slot.open.is_none());
        let again = visible.filter(|(place, slot)| {
            !seen.insert((ledger.records[slot.record].original, place.tp.topic.clone()))
        });
        in_slots(ledger, again)
    }

    fn latency(&self, ledger: &Ledger) -> Count {
        let took = |entry: &Entry| {
            if let SendOutcome::Acked(at) = entry.send_outcome {
                Some(i64::from(at - entry.sent_at))
            } else {
                None
            }
        };
        let times: Vec<i64> = self.records(ledger).filter_map(took).collect();
        plain(times.iter().sum::<i64>() / times.len().max(1) as i64)
    }

    fn split_keys(&self, ledger: &Ledger) -> Count {
        let mut homes = BTreeMap::<_, BTreeSet<_>>::new();
        for (entry, tp) in self.placed(ledger).filter(|(entry, _)| entry.key.is_some()) {
            homes
                .entry((&entry.key, &tp.topic))
                .or_default()
                .insert(tp.partition);
        }
        plain(
            homes
                .values()
                .filter(|partitions| partitions.len() > 1)
                .count(),
        )
    }

    /// `lag`: the readable records from a group's committed offset on. `skipped`: see `is_skipped`.
    fn unread(&self, stage: &Stage) -> Count {
        let ledger = &stage.lab.ledger;
        let mut found = Vec::new();
        for (name, group) in &ledger.groups {
            let read = ledger
                .partitions
                .iter()
                .filter(|(tp, _)| group.topics.contains(&tp.topic));
            for (tp, partition) in read.filter(|(tp, _)| self.is(name) || self.covers(tp)) {
                let committed = group.committed.get(tp).copied().unwrap_or_default();
                let slots = partition.slots.range(..partition.offsets.high_watermark);
                let slots = slots.filter(|(offset, slot)| match self.measure {
                    Measure::Lag => **offset >= committed && !slot.is_deleted && !slot.is_aborted,
                    _ => is_skipped(stage, name, tp, **offset, slot),
                });
                found.extend(slots.map(|(offset, slot)| {
                    (
                        RecordLocation {
                            tp: tp.clone(),
                            offset: *offset,
                        },
                        slot,
                    )
                }));
            }
        }
        in_slots(ledger, found.into_iter())
    }
}

/// True if a group has committed an offset behind a record that no member has processed or is about
/// to.
pub fn is_skipped(
    stage: &Stage,
    name: &Name,
    tp: &TopicPartition,
    offset: Offset,
    slot: &Slot,
) -> bool {
    let ledger = &stage.lab.ledger;
    let group = &ledger.groups[name];
    // Compaction has left a later record in its place.
    let is_replaced = || slot.is_deleted && offset >= ledger.partitions[tp].offsets.start;
    group
        .committed
        .get(tp)
        .is_some_and(|committed| offset < *committed)
        && !(slot.is_aborted || group.has_processed(slot.record) || is_replaced())
        && !stage
            .actors
            .iter()
            .any(|actor| actor.group() == Some(name) && actor.holds(slot.record))
}

/// Each time that a group processed a record for the first time, or not for the first time. Two
/// copies of one original are the same record for whoever gets them.
fn processed(ledger: &Ledger, group: &GroupProgress, first: bool) -> Vec<RecordId> {
    let mut seen = BTreeSet::new();
    let each = group
        .uses
        .iter()
        .flat_map(|(id, uses)| (0..uses.processed).map(|_| *id));
    each.filter(|id| seen.insert(ledger.records[*id].original) == first)
        .collect()
}

/// The records that were processed after one of the same `series` that was sent later.
fn overtaken<S: Ord>(
    group: &GroupProgress,
    series: impl Fn(RecordId) -> Option<S>,
) -> Vec<RecordId> {
    let mut newest = BTreeMap::new();
    let mut is_late = |id: RecordId, series| {
        let newest = newest.entry(series).or_insert(id);
        *newest = id.max(*newest);
        id < *newest
    };
    group
        .order
        .iter()
        .copied()
        .filter(|id| series(*id).is_some_and(|series| is_late(*id, series)))
        .collect()
}

fn plain(value: impl TryInto<i64>) -> Count {
    Count {
        value: value.try_into().unwrap_or(i64::MAX),
        ..Count::default()
    }
}

fn numbered(messages: Vec<i32>) -> Count {
    Count {
        numbers: ranges(messages.iter().copied().map(i64::from).collect()),
        ..plain(messages.len())
    }
}

fn places<'a>(entries: impl Iterator<Item = &'a Entry>) -> Count {
    tally(entries.map(|entry| (entry.place.clone(), entry)))
}

fn in_slots<'a>(ledger: &Ledger, slots: impl Iterator<Item = (RecordLocation, &'a Slot)>) -> Count {
    tally(slots.map(|(place, slot)| (Some(place), &ledger.records[slot.record])))
}

fn tally<'a>(records: impl Iterator<Item = (Option<RecordLocation>, &'a Entry)>) -> Count {
    let mut numbers = Vec::new();
    let mut partitions = BTreeMap::<TopicPartition, Vec<i64>>::new();
    for (place, entry) in records {
        numbers.push(entry.number.into());
        if let Some(place) = place {
            partitions.entry(place.tp).or_default().push(place.offset.0);
        }
    }
    let texts: Vec<String> = partitions
        .into_iter()
        .map(|(tp, offsets)| format!("{tp}: {}", listed(&ranges(offsets))))
        .collect();
    Count {
        value: numbers.len() as i64,
        offsets: texts.join("; "),
        numbers: ranges(numbers),
    }
}

/// The first and the last value of each range without a gap. One range more than `RANGES_MAX` says
/// that there are more.
fn ranges(mut values: Vec<i64>) -> Vec<[i64; 2]> {
    values.sort_unstable();
    values.dedup();
    values
        .chunk_by(|a, b| a + 1 == *b)
        .take(RANGES_MAX + 1)
        .map(|run| [run[0], run[run.len() - 1]])
        .collect()
}

/// `4–6, 9`
fn listed(ranges: &[[i64; 2]]) -> String {
    let texts = ranges.iter().enumerate().map(|range| match range {
        (RANGES_MAX.., _) => "…".to_owned(),
        (_, [first, last]) if first == last => first.to_string(),
        (_, [first, last]) => format!("{first}–{last}"),
    });
    texts.collect::<Vec<_>>().join(", ")
}

/// Comparisons that must all hold.
#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "String")]
pub struct Check(Vec<(Figure, Comparison, Operand)>);

type Comparison = fn(&i64, &i64) -> bool;

/// The right side of a comparison.
#[derive(Debug, Clone)]
enum Operand {
    Number(i64),
    Figure(Figure),
}

impl TryFrom<String> for Check {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let signs: [(&str, Comparison); 6] = [
            ("==", i64::eq),
            ("!=", i64::ne),
            ("<=", i64::le),
            (">=", i64::ge),
            ("<", i64::lt),
            (">", i64::gt),
        ];
        let comparisons = text.split(" and ").map(|part| {
            let found = signs
                .iter()
                .find_map(|(sign, compare)| Some((part.split_once(sign)?, *compare)));
            let ((left, right), compare) =
                found.ok_or_else(|| format!("`{part}` is not a comparison such as `lost > 0`"))?;
            let number = right.trim().parse().map(Operand::Number);
            let right = number.or_else(|_| Figure::parse(right.trim()).map(Operand::Figure))?;
            Ok((Figure::parse(left.trim())?, compare, right))
        });
        comparisons.collect::<Result<_, String>>().map(Self)
    }
}

impl Check {
    pub fn holds(&self, stage: &Stage) -> bool {
        self.0.iter().all(|(left, compare, right)| match right {
            Operand::Number(number) => compare(&left.of(stage).value, number),
            Operand::Figure(figure) => compare(&left.of(stage).value, &figure.of(stage).value),
        })
    }

    pub fn figures(&self) -> impl Iterator<Item = &Figure> {
        self.0.iter().flat_map(|(left, _, right)| match right {
            Operand::Number(_) => vec![left],
            Operand::Figure(right) => vec![left, right],
        })
    }
}
