//! A share session with one broker (KIP-932), which knows the partitions that the member reads
//! there.
//!
//! | the next request | its epoch |
//! |---|---|
//! | opens the session, and has no acknowledgements | 0 |
//! | continues the session | 1, 2, ... |
//! | closes the session; the broker releases all records that are still locked | -1 |
//!
//! A session has one request in flight at a time, so acknowledgements wait for the response to a
//! fetch. To keep that wait short, a fetch is a long poll only if no record of the session is
//! locked: then there is nothing to acknowledge before its response. While the host has records, a
//! fetch waits `SHORT_WAIT` at most.
//!
//! A fetch with acknowledgements is answered only when they are written. While the host asks for
//! more and more records, it would wait for that write after every few. So such a fetch leaves the
//! acknowledgements to the next request, and does not wait for records.

use std::collections::VecDeque;
use std::sync::Arc;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, Uuid};
use tabmq_protocol::messages::{
    GroupId, ShareAcknowledgeRequest, ShareFetchRequest, share_acknowledge_request as acknowledge,
    share_fetch_request as fetch,
};
use tabmq_protocol::{Request, StrBytes};

use super::super::CallId;
use super::super::net::{Lane, Net, Tag};
use super::api::{Outcome, ShareOptions};
use super::locks::{Locks, Partition, RecordKey};
use super::unread::Unread;

/// The last version that this client knows, of ShareFetch and of ShareAcknowledge.
const VERSION_MAX: i16 = 2;
/// The epoch of the request that opens a session.
const OPENS: i32 = 0;
/// The epoch of the request that closes a session.
const CLOSES: i32 = -1;
/// `fetch.max.bytes`.
const BYTES_MAX: i32 = 50 << 20;
/// How long a broker may hold a fetch while records of the session are locked.
const SHORT_WAIT: Duration = Duration::from_millis(50);
/// How long an acknowledgement waits for others, or for the next fetch, to share a request with
/// them.
const LINGER: Duration = Duration::from_millis(50);

/// The protocol's types of acknowledgements, besides those in `Outcome`.
pub(super) const GAP: i8 = 0;
pub(super) const RENEW: i8 = 4;
const UNCOUNTED: i8 = Outcome::ReleaseUncounted as i8;

/// The type of acknowledgement of each record.
pub(super) type Acks = SortedMap<RecordKey, i8>;

/// The partitions to read from a broker. Shared, so that a session sees at once that they are the
/// same.
pub(super) type WantedPartitions = Arc<SortedSet<Partition>>;

/// A request in flight.
#[derive(Debug, Clone)]
pub(super) struct InFlight {
    pub tag: Tag,
    pub acks: Acks,
    /// The host's calls that it will answer, each with its record.
    pub calls: Vec<(CallId, RecordKey)>,
    pub closes: bool,
}

/// The share session with one broker: its partitions, its locked records and its unsent
/// acknowledgements.
#[derive(Debug, Clone, Default)]
pub(super) struct Session {
    /// The epoch of the next request.
    pub epoch: i32,
    /// The partitions that the broker has in the session.
    partitions: WantedPartitions,
    /// The locked records that are decoded.
    pub locks: Locks,
    /// The locked records that are not decoded yet. There are none while a fetch is in flight.
    pub unread: VecDeque<Unread>,
    /// The acknowledgements for the next request.
    pub acks: Acks,
    /// The time at which the acknowledgements are due, even without a fetch.
    acks_at: Option<Instant>,
    /// How many records the last fetch asked for.
    last_records_max: usize,
    pub calls: Vec<(CallId, RecordKey)>,
    pub in_flight: Option<InFlight>,
    /// The pause after an error.
    pub not_before: Option<Instant>,
}

impl Session {
    /// Acknowledges a record soon.
    pub(crate) fn acknowledge(&mut self, now: Instant, key: RecordKey, ack: i8) {
        self.acks.insert(key, ack);
        self.acks_at = earliest(self.acks_at, Some(now + LINGER));
    }

    /// Gives back records that the host has not seen.
    pub(crate) fn release(&mut self, now: Instant, unread: &Unread, outcome: Outcome) {
        for offset in unread.offsets() {
            let key = RecordKey {
                partition: unread.partition,
                offset,
            };
            self.acknowledge(now, key, outcome as i8);
        }
    }

    /// Acknowledges a record that the host has finished. False if the record is not locked by this
    /// session.
    pub(crate) fn finish(&mut self, now: Instant, delivery: u64, outcome: Outcome) -> bool {
        let lock = self.locks.remove(delivery);
        if let Some(lock) = &lock {
            self.acknowledge(now, lock.key, outcome as i8);
        }
        lock.is_some()
    }

    /// Acknowledges a record at once, and answers the call then. `lock_time`: how long the broker
    /// extends a lock. False if the record is not locked by this session.
    pub(crate) fn answer(
        &mut self,
        now: Instant,
        delivery: u64,
        outcome: Outcome,
        call: CallId,
        lock_time: Duration,
    ) -> bool {
        let Some(lock) = self.locks.get_mut(delivery) else {
            return false;
        };
        self.acks.insert(lock.key, outcome as i8);
        self.acks_at = Some(now);
        self.calls.push((call, lock.key));
        match outcome {
            Outcome::Renew => lock.renew_at = lock.renew_at.max(now + lock_time),
            _ => drop(self.locks.remove(delivery)),
        }
        true
    }

    /// Extends the locks that are due, which are due again after `interval`. The locks of records
    /// that the host has are extended only if `extends_host_locks` is set. Otherwise they are lost.
    pub(crate) fn renew_due(&mut self, now: Instant, interval: Duration, extends_host_locks: bool) {
        let acks = &mut self.acks;
        let acks_at = &mut self.acks_at;
        for unread in self
            .unread
            .iter_mut()
            .filter(|unread| unread.renew_at <= now)
        {
            unread.renew_at = now + interval;
            for offset in unread.offsets() {
                acks.insert(
                    RecordKey {
                        partition: unread.partition,
                        offset,
                    },
                    RENEW,
                );
            }
            *acks_at = Some(now);
        }

        if self.locks.due_at().is_none_or(|at| at > now) {
            return;
        }
        self.locks.retain(&mut |lock| {
            if lock.renew_at > now {
                return true;
            }
            if lock.with_host && !extends_host_locks {
                return false;
            }
            lock.renew_at = now + interval;
            acks.insert(lock.key, RENEW);
            *acks_at = Some(now);
            true
        });
    }

    /// Sends the request that is due, if there is one. `wanted` has the partitions to read, and
    /// `needs_records` is true if the host needs records. False if the session is over: it has
    /// neither partitions nor locked records, and the broker does not know it.
    pub(crate) fn act(
        &mut self,
        turn: &mut SessionTurn<'_>,
        wanted: &WantedPartitions,
        needs_records: bool,
    ) -> bool {
        let is_ending = wanted.is_empty() && self.locks.is_empty() && self.unread.is_empty();
        if is_ending && self.epoch == OPENS && self.in_flight.is_none() {
            return false;
        }
        if self.in_flight.is_some() || self.not_before.is_some_and(|at| at > turn.now) {
            return true;
        }
        self.not_before = None;

        let needs_records = needs_records && !wanted.is_empty();
        // A fetch with a renewal brings no records, and one with another partition would add it to
        // the session.
        let mut checked_partition = None;
        let can_go_with_fetch = |(RecordKey { partition, .. }, ack): (&RecordKey, &i8)| {
            *ack != RENEW
                && (checked_partition.replace(*partition) == Some(*partition)
                    || wanted.contains(partition))
        };

        if needs_records && self.acks.iter().all(can_go_with_fetch) {
            let records_max = turn.options.records_max.max(0) as usize;
            let demand_grows =
                records_max > 2 * self.last_records_max && self.acks.len() >= self.last_records_max;
            let deferred_until = self.acks_at.filter(|at| demand_grows && *at > turn.now);
            self.last_records_max = records_max;
            if deferred_until.is_some()
                && self.acks.values().all(|ack| *ack == Outcome::Accept as i8)
            {
                let acks = std::mem::take(&mut self.acks);
                self.fetch(turn, wanted, Duration::ZERO);
                self.acks = acks;
                self.acks_at = deferred_until;
            } else {
                let wait = turn.options.fetch_wait;
                self.fetch(
                    turn,
                    wanted,
                    if self.locks.is_empty() {
                        wait
                    } else {
                        SHORT_WAIT.min(wait)
                    },
                );
            }
        } else if is_ending {
            self.send_acks(turn, CLOSES);
        } else if !self.acks.is_empty()
            && (needs_records || self.acks_at.is_some_and(|at| at <= turn.now))
        {
            self.send_acks(turn, self.epoch);
        }
        true
    }

    /// Closes the session now, whatever is in flight.
    pub(crate) fn depart(&mut self, turn: &mut SessionTurn<'_>) {
        if self.epoch != OPENS {
            self.send_acks(turn, CLOSES);
        }
    }

    fn fetch(&mut self, turn: &mut SessionTurn<'_>, wanted: &WantedPartitions, wait: Duration) {
        let options = turn.options;
        let mut partitions = acknowledgements(&self.acks);
        let mut forgotten: Vec<Partition> = Vec::new();
        if !Arc::ptr_eq(wanted, &self.partitions) {
            for added in wanted
                .iter()
                .filter(|partition| !self.partitions.contains(partition))
            {
                partitions.entry(*added).or_default();
            }
            forgotten.extend(
                self.partitions
                    .iter()
                    .filter(|partition| !wanted.contains(partition)),
            );
        }

        let partitions = partitions.into_iter().map(|((topic, index), batches)| {
            let batches = batches.into_iter().map(|batch| {
                fetch::AcknowledgementBatch::default()
                    .with_first_offset(batch.first)
                    .with_last_offset(batch.last)
                    .with_acknowledge_types(batch.types)
                    .with_is_uncounted(batch.is_uncounted)
            });
            let partition = fetch::FetchPartition::default()
                .with_partition_index(index)
                .with_acknowledgement_batches(batches.collect());
            (topic, partition)
        });
        let topics = by_topic(partitions).into_iter().map(|(id, partitions)| {
            fetch::FetchTopic::default()
                .with_topic_id(id)
                .with_partitions(partitions)
        });
        let forgotten = by_topic(forgotten.into_iter())
            .into_iter()
            .map(|(id, partitions)| {
                fetch::ForgottenTopic::default()
                    .with_topic_id(id)
                    .with_partitions(partitions)
            });

        let body = ShareFetchRequest::default()
            .with_group_id(Some(turn.group_id()))
            .with_member_id(Some(turn.member_id()))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(wait.as_millis() as i32)
            .with_min_bytes(1)
            .with_max_bytes(BYTES_MAX)
            .with_max_records(options.records_max)
            .with_batch_size(options.records_max)
            .with_share_acquire_mode(i8::from(options.strict_limit))
            .with_is_end_uncounted(options.is_end_uncounted)
            .with_topics(topics.collect())
            .with_forgotten_topics_data(forgotten.collect());
        self.partitions = wanted.clone();
        self.send(turn, body.into(), wait, false);
    }

    fn send_acks(&mut self, turn: &mut SessionTurn<'_>, epoch: i32) {
        let partitions =
            acknowledgements(&self.acks)
                .into_iter()
                .map(|((topic, index), batches)| {
                    let batches = batches.into_iter().map(|batch| {
                        acknowledge::AcknowledgementBatch::default()
                            .with_first_offset(batch.first)
                            .with_last_offset(batch.last)
                            .with_acknowledge_types(batch.types)
                            .with_is_uncounted(batch.is_uncounted)
                    });
                    let partition = acknowledge::AcknowledgePartition::default()
                        .with_partition_index(index)
                        .with_acknowledgement_batches(batches.collect());
                    (topic, partition)
                });
        let topics = by_topic(partitions).into_iter().map(|(id, partitions)| {
            acknowledge::AcknowledgeTopic::default()
                .with_topic_id(id)
                .with_partitions(partitions)
        });
        let body = ShareAcknowledgeRequest::default()
            .with_group_id(Some(turn.group_id()))
            .with_member_id(Some(turn.member_id()))
            .with_share_session_epoch(epoch)
            .with_is_renew_ack(self.acks.values().any(|ack| *ack == RENEW))
            .with_topics(topics.collect());
        self.send(turn, body.into(), Duration::ZERO, epoch == CLOSES);
    }

    fn send(&mut self, turn: &mut SessionTurn<'_>, body: Request, wait: Duration, closes: bool) {
        let timeout = wait
            + turn
                .options
                .client
                .request_timeout
                .min(Duration::from_secs(5));
        let tag = turn.net.send(
            turn.now,
            turn.broker,
            Lane::Fetch,
            body,
            VERSION_MAX,
            timeout,
        );
        self.acks_at = None;
        let acks = std::mem::take(&mut self.acks);
        self.in_flight = Some(InFlight {
            tag,
            acks,
            calls: std::mem::take(&mut self.calls),
            closes,
        });
    }

    /// Resets a session that the broker has ended. Returns the records whose acknowledgements it
    /// may not have, or that the host still has.
    pub(crate) fn lose(&mut self) -> Acks {
        self.epoch = OPENS;
        self.partitions = WantedPartitions::default();
        self.unread.clear();
        self.acks_at = None;
        self.forget(&|_| true)
    }

    /// Forgets the locks and acknowledgements of some records. Returns those that the host has
    /// finished, or still has.
    pub(crate) fn forget(&mut self, is_lost: &dyn Fn(&RecordKey) -> bool) -> Acks {
        let mut lost = Acks::new();
        self.acks.retain(|key, ack| {
            if is_lost(key) {
                lost.insert(*key, *ack);
            }
            !is_lost(key)
        });
        self.locks.retain(&mut |lock| {
            if is_lost(&lock.key) && lock.with_host {
                lost.insert(lock.key, Outcome::Accept as i8);
            }
            !is_lost(&lock.key)
        });
        lost
    }

    /// When `act` has something to do.
    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        if self.in_flight.is_some() {
            return None;
        }
        let renewal = earliest(
            self.locks.due_at(),
            self.unread.iter().map(|unread| unread.renew_at).min(),
        );
        let due = earliest(self.acks_at, renewal);
        earliest(
            due.filter(|at| *at > now),
            self.not_before.filter(|at| *at > now),
        )
    }
}

/// What a session needs to send a request.
pub(super) struct SessionTurn<'a> {
    pub now: Instant,
    pub net: &'a mut Net,
    pub options: &'a ShareOptions,
    pub broker: BrokerId,
}

impl SessionTurn<'_> {
    fn group_id(&self) -> GroupId {
        GroupId(StrBytes::from_string(self.options.group_id.clone()))
    }

    fn member_id(&self) -> StrBytes {
        StrBytes::from_string(self.options.member_id.clone())
    }
}

/// The acknowledgements of consecutive offsets.
struct AckBatch {
    first: i64,
    last: i64,
    /// A type for each offset, or a single type if all have the same.
    types: Vec<i8>,
    is_uncounted: bool,
}

/// Groups each partition's acknowledgements into batches.
fn acknowledgements(acks: &Acks) -> SortedMap<Partition, Vec<AckBatch>> {
    let mut partitions: SortedMap<Partition, Vec<AckBatch>> = SortedMap::new();
    let mut acks = acks.iter().peekable();
    while let Some((
        &RecordKey {
            partition,
            offset: first,
        },
        ack,
    )) = acks.next()
    {
        let mut last = first;
        let mut types = vec![*ack];
        let is_uncounted = *ack == UNCOUNTED;
        while let Some((_, ack)) = acks.next_if(|(key, ack)| {
            key.partition == partition
                && key.offset == last + 1
                && (**ack == UNCOUNTED) == is_uncounted
        }) {
            last += 1;
            types.push(*ack);
        }
        if is_uncounted {
            types = vec![Outcome::Release as i8];
        } else if types.iter().all(|other| other == ack) {
            types.truncate(1);
        }
        partitions.entry(partition).or_default().push(AckBatch {
            first,
            last,
            types,
            is_uncounted,
        });
    }
    partitions
}

fn by_topic<T>(partitions: impl Iterator<Item = (Uuid, T)>) -> SortedMap<Uuid, Vec<T>> {
    let mut topics: SortedMap<Uuid, Vec<T>> = SortedMap::new();
    for (topic, partition) in partitions {
        topics.entry(topic).or_default().push(partition);
    }
    topics
}
