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

/// The most ranges of offsets or record numbers that a `Count` lists.
const RANGES_MAX: usize = 8;

/// What can be counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Measure {
    // Figures of a producer, a topic or a partition.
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
    // Figures of a group.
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
    // Figures of a partition; the sum for a topic.
    Leader,
    LeaderEpoch,
    Isr,
    Elr,
    LogStart,
    HighWatermark,
    LogEnd,
    Segments,
    // Figures of a client.
    Done,
    Requests,
    Failures,
    // Figures of the cluster.
    Controller,
    QuorumEpoch,
    Voters,
    Errors,
    Events,
    Violations,
    Refusals,
    // Figures of a publisher, a queue or a worker. These come last: see `feature`.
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
pub(crate) struct Figure {
    pub measure: Measure,
    pub subject: Option<String>,
    /// The subject's kind, or `None` if the subject is anything that has its name.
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
    /// The numbers that the page shows on these records, as ranges: see `ranges`.
    pub numbers: Vec<[i64; 2]>,
}

impl Figure {
    pub(crate) fn new(measure: Measure, kind: Kind, name: &str) -> Self {
        Self {
            measure,
            subject: Some(name.to_owned()),
            kind: Some(kind),
        }
    }

    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let (name, subject) = text
            .split_once(':')
            .map_or((text, None), |(name, subject_name)| {
                (name, Some(subject_name.to_owned()))
            });
        let measure = serde_json::from_value(name.into())
            .map_err(|_| format!("there is no figure `{name}`"))?;
        Ok(Self {
            measure,
            subject,
            kind: None,
        })
    }

    pub(crate) fn feature(&self) -> Feature {
        match self.measure {
            // This measure belongs to message groups, which are a JMS feature.
            Measure::KeyOvertaken => Feature::Jms,
            measure if measure >= Measure::Published => Feature::Queues,
            _ => Feature::Kafka,
        }
    }

    /// False if the stage has nothing with the subject's name, so that the figure would be 0
    /// whatever happens.
    pub(crate) fn has_subject(&self, stage: &Stage) -> bool {
        use Measure::*;
        let ledger = &stage.lab.ledger;
        let is_client = || {
            stage
                .actors
                .iter()
                .any(|actor| self.matches_subject(&actor.name))
        };
        let is_of_queues = || {
            stage
                .queues
                .iter()
                .any(|queues| queues.has(|name| self.matches_subject(name)))
        };
        let is_topic_or_partition = || self.partitions(ledger).next().is_some();

        match self.measure {
            _ if self.subject.is_none() => true,
            _ if self.feature() > Feature::Kafka => is_of_queues(),
            Failures if is_of_queues() => true,
            Lag | Skipped if is_topic_or_partition() => true,
            Delivered | DeliveredAgain | Processed | ProcessedAgain | Skipped | Lag
            | OutOfOrder | KeyOutOfOrder | Idle | Revoked | PausedMs => {
                self.groups(ledger).next().is_some()
            }
            Leader | LeaderEpoch | Isr | Elr | LogStart | HighWatermark | LogEnd | Segments => {
                is_topic_or_partition()
            }
            Done | Requests | Failures => is_client(),
            Errors => (1..200)
                .filter_map(ErrorCode::try_from_code)
                .any(|error| self.matches_subject(&wire_name(error))),
            Events | Violations => self.of(stage).value > 0,
            Controller | QuorumEpoch | Voters | Refusals => false,
            _ => is_client() || is_topic_or_partition(),
        }
    }

    /// Computes the figure for the stage's current state.
    pub(crate) fn of(&self, stage: &Stage) -> Count {
        use Measure::*;
        let ledger = &stage.lab.ledger;
        let now = stage.now();
        let with_status = |fate| {
            count_records(
                self.records(ledger)
                    .filter(|entry| entry.status(now) == fate),
            )
        };
        let slots = |chosen: fn(&Slot) -> bool| {
            count_slots(ledger, self.slots(ledger).filter(|(_, slot)| chosen(slot)))
        };
        let sum = |of: fn(&Partition) -> i64| {
            number_only(
                self.partitions(ledger)
                    .map(|(_, partition)| of(partition))
                    .sum::<i64>(),
            )
        };
        let group_records = |of: &dyn Fn(&GroupProgress) -> Vec<RecordId>| {
            count_records(
                self.groups(ledger)
                    .flat_map(of)
                    .map(|id| &ledger.records[id]),
            )
        };
        let counter_total = |name: &str| {
            let counts = ledger
                .counts
                .iter()
                .filter(|((figure, subject), _)| *figure == name && self.matches_subject(subject));
            number_only(counts.map(|(_, count)| count).sum::<i64>())
        };
        let of_queues =
            |of: &dyn Fn(&QueueSide) -> Count| stage.queues.as_ref().map(of).unwrap_or_default();
        let messages = |what| {
            of_queues(&|queues| {
                count_messages(
                    queues
                        .ledger
                        .counted(what, |name| self.matches_subject(name)),
                )
            })
        };
        let sizes = || {
            self.partitions(ledger)
                .map(|(_, partition)| partition.slots.len())
        };

        match self.measure {
            Sent => count_records(self.records(ledger)),
            Acked => count_records(
                self.records(ledger)
                    .filter(|entry| matches!(entry.send_outcome, SendOutcome::Acked(_))),
            ),
            Waiting => with_status(RecordStatus::Waiting),
            Failed => with_status(RecordStatus::Failed),
            Lost => with_status(RecordStatus::Lost),
            Missing => with_status(RecordStatus::Missing),
            InLog => slots(|slot| !slot.is_deleted),
            Deleted => slots(|slot| slot.is_deleted),
            Aborted => slots(|slot| slot.is_aborted),
            Duplicates => self.duplicates(ledger),
            LatencyMs => self.latency(ledger),
            PartitionsUsed => number_only(
                self.appended_records(ledger)
                    .map(|(_, tp)| tp)
                    .collect::<BTreeSet<_>>()
                    .len(),
            ),
            Largest => number_only(sizes().max().unwrap_or(0)),
            Smallest => number_only(sizes().min().unwrap_or(0)),
            Switches => number_only(
                self.appended_records(ledger)
                    .zip(self.appended_records(ledger).skip(1))
                    .filter(|(a, b)| a.1 != b.1)
                    .count(),
            ),
            SplitKeys => self.split_keys(ledger),

            Delivered => group_records(&|group| group.uses.keys().copied().collect()),
            DeliveredAgain => group_records(&|group| {
                group
                    .uses
                    .iter()
                    .flat_map(|(id, uses)| (1..uses.delivered).map(|_| *id))
                    .collect()
            }),
            Processed => group_records(&|group| processed(ledger, group, true)),
            ProcessedAgain => group_records(&|group| processed(ledger, group, false)),
            OutOfOrder => group_records(&|group| overtaken(group, |_| Some(()))),
            KeyOutOfOrder => {
                group_records(&|group| overtaken(group, |id| ledger.records[id].key.clone()))
            }
            Skipped | Lag => self.unread(stage),
            Idle => {
                let members = stage.actors.iter().filter(|actor| {
                    actor
                        .group()
                        .is_some_and(|group| self.matches_subject(group))
                });
                number_only(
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
                number_only(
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

            Done => number_only(
                stage
                    .actors
                    .iter()
                    .filter(|actor| self.matches_subject(&actor.name))
                    .map(|actor| actor.status.done)
                    .sum::<i32>(),
            ),
            Controller => number_only(stage.controller().map_or(0, |id| id.0)),
            QuorumEpoch => {
                let brokers = stage
                    .hosts
                    .ids()
                    .filter_map(|id| stage.lab.world.broker(id));
                number_only(
                    brokers
                        .map(|broker| broker.quorum().epoch().0)
                        .max()
                        .unwrap_or(0),
                )
            }
            Voters => number_only(stage.voters().len()),
            Revoked => counter_total("revoked"),
            Requests => counter_total("requests"),
            Failures => counter_total("failures"),
            Errors => counter_total("errors"),
            Events => counter_total("events"),
            Violations => counter_total("violations"),
            Refusals => counter_total("refusals"),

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
            Ready => of_queues(&|queues| {
                number_only(queues.queue_count("ready", |name| self.matches_subject(name)))
            }),
            Unacked => of_queues(&|queues| {
                number_only(queues.queue_count("unacked", |name| self.matches_subject(name)))
            }),
            DrainMs => {
                of_queues(&|queues| number_only(queues.drain_ms(|name| self.matches_subject(name))))
            }
        }
    }

    fn matches_subject(&self, name: &str) -> bool {
        self.subject.as_ref().is_none_or(|subject| subject == name)
    }

    fn matches_subject_of_kind(&self, kind: Kind, name: &str) -> bool {
        self.kind.is_none_or(|subject_kind| subject_kind == kind) && self.matches_subject(name)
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
        self.matches_subject_of_kind(Kind::Topic, tp.topic.as_str())
            || (self.kind.is_none() && index() == Some(tp.partition.0))
    }

    /// True if the subject is this record's topic, producer or partition.
    fn concerns(&self, entry: &Entry) -> bool {
        self.matches_subject_of_kind(Kind::Topic, entry.topic.as_str())
            || entry
                .producer
                .as_ref()
                .is_some_and(|name| self.matches_subject_of_kind(Kind::Client, name))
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

    fn appended_records<'a>(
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
            .filter(|(name, _)| self.matches_subject(name))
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
        let repeats = visible.filter(|(place, slot)| {
            !seen.insert((ledger.records[slot.record].original, place.tp.topic.clone()))
        });
        count_slots(ledger, repeats)
    }

    fn latency(&self, ledger: &Ledger) -> Count {
        let latency_of = |entry: &Entry| {
            if let SendOutcome::Acked(at) = entry.send_outcome {
                Some(i64::from(at - entry.sent_at))
            } else {
                None
            }
        };
        let times: Vec<i64> = self.records(ledger).filter_map(latency_of).collect();
        number_only(times.iter().sum::<i64>() / times.len().max(1) as i64)
    }

    fn split_keys(&self, ledger: &Ledger) -> Count {
        let mut partitions_by_key = BTreeMap::<_, BTreeSet<_>>::new();
        for (entry, tp) in self
            .appended_records(ledger)
            .filter(|(entry, _)| entry.key.is_some())
        {
            partitions_by_key
                .entry((&entry.key, &tp.topic))
                .or_default()
                .insert(tp.partition);
        }
        number_only(
            partitions_by_key
                .values()
                .filter(|partitions| partitions.len() > 1)
                .count(),
        )
    }

    /// Counts `lag`, which is the readable records from a group's committed offset on, or
    /// `skipped`, which `is_skipped` defines.
    fn unread(&self, stage: &Stage) -> Count {
        let ledger = &stage.lab.ledger;
        let mut unread_slots = Vec::new();
        for (name, group) in &ledger.groups {
            let subscribed = ledger
                .partitions
                .iter()
                .filter(|(tp, _)| group.topics.contains(&tp.topic));
            for (tp, partition) in
                subscribed.filter(|(tp, _)| self.matches_subject(name) || self.covers(tp))
            {
                let committed = group.committed.get(tp).copied().unwrap_or_default();
                let slots = partition.slots.range(..partition.offsets.high_watermark);
                let slots = slots.filter(|(offset, slot)| match self.measure {
                    Measure::Lag => **offset >= committed && !slot.is_deleted && !slot.is_aborted,
                    _ => is_skipped(stage, name, tp, **offset, slot),
                });
                unread_slots.extend(slots.map(|(offset, slot)| {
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
        count_slots(ledger, unread_slots.into_iter())
    }
}

/// True if a group has committed an offset beyond a record that no member has processed or is about
/// to process.
pub(crate) fn is_skipped(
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

/// The records that a group has processed: each first time if `wants_first_time`, and otherwise
/// each repetition. Two copies of one original count as the same record.
fn processed(ledger: &Ledger, group: &GroupProgress, wants_first_time: bool) -> Vec<RecordId> {
    let mut seen = BTreeSet::new();
    let processings = group
        .uses
        .iter()
        .flat_map(|(id, uses)| (0..uses.processed).map(|_| *id));
    processings
        .filter(|id| seen.insert(ledger.records[*id].original) == wants_first_time)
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

fn number_only(value: impl TryInto<i64>) -> Count {
    Count {
        value: value.try_into().unwrap_or(i64::MAX),
        ..Count::default()
    }
}

fn count_messages(messages: Vec<i32>) -> Count {
    Count {
        numbers: ranges(messages.iter().copied().map(i64::from).collect()),
        ..number_only(messages.len())
    }
}

fn count_records<'a>(entries: impl Iterator<Item = &'a Entry>) -> Count {
    tally(entries.map(|entry| (entry.place.clone(), entry)))
}

fn count_slots<'a>(
    ledger: &Ledger,
    slots: impl Iterator<Item = (RecordLocation, &'a Slot)>,
) -> Count {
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
        .map(|(tp, offsets)| format!("{tp}: {}", format_ranges(&ranges(offsets))))
        .collect();
    Count {
        value: numbers.len() as i64,
        offsets: texts.join("; "),
        numbers: ranges(numbers),
    }
}

/// The first and the last value of each run of consecutive values. If there are more than
/// `RANGES_MAX` runs, one extra range is kept to show that.
fn ranges(mut values: Vec<i64>) -> Vec<[i64; 2]> {
    values.sort_unstable();
    values.dedup();
    values
        .chunk_by(|a, b| a + 1 == *b)
        .take(RANGES_MAX + 1)
        .map(|run| [run[0], run[run.len() - 1]])
        .collect()
}

/// Formats ranges like `4–6, 9`.
fn format_ranges(ranges: &[[i64; 2]]) -> String {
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
pub(crate) struct Check(Vec<(Figure, Comparison, Operand)>);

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
            let split = signs
                .iter()
                .find_map(|(sign, compare)| Some((part.split_once(sign)?, *compare)));
            let ((left, right), compare) =
                split.ok_or_else(|| format!("`{part}` is not a comparison such as `lost > 0`"))?;
            let number = right.trim().parse().map(Operand::Number);
            let right = number.or_else(|_| Figure::parse(right.trim()).map(Operand::Figure))?;
            Ok((Figure::parse(left.trim())?, compare, right))
        });
        comparisons.collect::<Result<_, String>>().map(Self)
    }
}

impl Check {
    pub(crate) fn holds(&self, stage: &Stage) -> bool {
        self.0.iter().all(|(left, compare, right)| match right {
            Operand::Number(number) => compare(&left.of(stage).value, number),
            Operand::Figure(figure) => compare(&left.of(stage).value, &figure.of(stage).value),
        })
    }

    pub(crate) fn figures(&self) -> impl Iterator<Item = &Figure> {
        self.0.iter().flat_map(|(left, _, right)| match right {
            Operand::Number(_) => vec![left],
            Operand::Figure(right) => vec![left, right],
        })
    }
}
