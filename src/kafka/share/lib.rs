//! Share groups (KIP-932) at the leaders of their partitions: ShareFetch and ShareAcknowledge 1-2.
//! The members of a share group take single records of a partition and acknowledge them. Records
//! that a member does not finish are delivered again.
//!
//! `Shares` has all their state. The broker passes requests, responses and time to it, each with a
//! `Context`.
//!
//! This part of the broker is a client of the others, and asks them in Kafka's own requests: the
//! replicas for records (Fetch) and for where a new group begins (ListOffsets), and the share
//! coordinator for the group's state. Some of these requests go to this broker itself.
//!
//! | file | contents |
//! |---|---|
//! | `context` | what the broker lends for one call |
//! | `partition` | which records are available, acquired and finished |
//! | `schedule` | which partitions and requests a turn visits |
//! | `sessions` | which partitions each member fetches |
//! | `requests` | ShareFetch and ShareAcknowledge: checks and responses |
//! | `acquiring` | which records a fetch gets, and when they are read |
//! | `cache` | the batches that were read and are not finished |
//! | `internal_requests` | this part's own requests |
//! | `dead_letters` | the records that a group gives up (KIP-1191) |
//! | `key` | the key with which FindCoordinator asks for a share coordinator |
//! | `offsets` | clients' requests about how far groups are |
//! | `progress` | what the waits of tests see |
//!
//! A share group copies no records. The leader tracks the acquired ones in memory, and reports the
//! finished ones to the share coordinator.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod acquiring;
mod cache;
mod context;
mod dead_letters;
mod internal_requests;
mod key;
mod offsets;
mod partition;
mod progress;
mod requests;
mod schedule;
mod sessions;

use bytes::Bytes;

use tabmq_base::config::ShareGroupConfig;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{LeaderEpoch, LogId, PartitionIndex, TopicId, TopicPartition, Uuid};
use tabmq_coordinator::ShareKey;
use tabmq_effects::{ReplyToken, RequestId};
use tabmq_protocol::ErrorCode;

use cache::Cache;
use dead_letters::DeadLetterState;
use internal_requests::InternalRequest;
use offsets::OffsetsJob;
use partition::{Acquired, SharePartition};
use schedule::{Schedule, SessionKey, Task};
use sessions::{Gone, Sessions};

pub use context::{Conn, Context, MissingTopic, Requester};
pub use key::share_key;
pub use progress::{ShareProgress, Unfinished};

/// The pause before a failed request to another part of the cluster is repeated.
const RETRY: Duration = Duration::from_millis(100);

/// The share groups' partitions that this broker leads, and the requests of their members.
#[derive(Debug, Clone, Default)]
pub struct Shares {
    sessions: Sessions,
    partitions: SortedMap<ShareKey, PartitionEntry>,
    waiting: SortedMap<ReplyToken, PendingRequest>,
    internal_requests: SortedMap<RequestId, InternalRequest>,
    jobs: SortedMap<ReplyToken, OffsetsJob>,
    gone: Vec<Gone>,
    schedule: Schedule,
    /// The bytes in the caches of all partitions.
    cached_bytes: usize,
    /// The groups with a partition that was loaded with newer configs than the others have.
    mixed_configs: SortedSet<String>,
    next_deadline: Option<Instant>,
    /// The partitions that were unloaded with delivered records unfinished.
    left_behind: SortedMap<ShareKey, Unfinished>,
}

/// A partition that a share group reads: its records' states, its cache and its requests in flight.
#[derive(Debug, Clone)]
struct PartitionEntry {
    /// The epoch in which this broker leads the partition.
    epoch: LeaderEpoch,
    /// The epoch of the group's state when this broker read it.
    state_epoch: i32,
    config: ShareGroupConfig,
    /// `None` until the group's state is known.
    records: Option<SharePartition>,
    /// A request about the group's state is under way.
    awaits_state: bool,
    /// After a failure, no request about the group's state is sent before this time.
    retry_at: Option<Instant>,
    /// Changed only by `change_cache`.
    cache: Cache,
    /// The time at which the cache was last filled or used.
    used_at: Instant,
    /// Records are being read into the cache.
    is_reading: bool,
    /// The last read, at this offset and with this high watermark, has found nothing so far.
    nothing_at: Option<(i64, i64)>,
    dead_letters: DeadLetterState,
}

/// A member's request that has no response yet.
#[derive(Debug, Clone)]
struct PendingRequest {
    session: SessionKey,
    /// The connection that it came in on.
    conn: Option<Conn>,
    /// True if the session ends with it.
    closes: bool,
    /// The result for each partition with acknowledgements.
    acks: Vec<(LogId, AckResult)>,
    /// `None` for a request that only acknowledges.
    fetch: Option<Fetch>,
}

/// What became of a partition's acknowledgements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AckResult {
    /// They take effect with this write of the partition's state.
    Writing(u64),
    Done,
    Failed(ErrorCode, &'static str),
}

/// The part of a request that asks for records.
#[derive(Debug, Clone)]
struct Fetch {
    /// The partition of its session with which it begins. `None` if it has no partitions.
    first: Option<LogId>,
    deadline: Instant,
    /// The fewest bytes that the member wants before the deadline.
    bytes_min: usize,
    bytes_max: usize,
    records_max: i64,
    batch_size: i64,
    is_strict_limit: bool,
    /// The partitions of its session from which it may take records. `None` for all, including
    /// those that join the session while it waits.
    only: Option<SortedSet<LogId>>,
    /// While it waits for reads: the partitions with records, and their high watermarks when it
    /// began to wait. It does not wait for later records.
    reading: Vec<(ShareKey, i64)>,
    found: Vec<FetchedRecords>,
}

/// Records for a member.
#[derive(Debug, Clone)]
struct FetchedRecords {
    log: LogId,
    records: Bytes,
    acquired: Vec<Acquired>,
}

impl Shares {
    /// A connection was closed. Its members lose their records.
    pub fn disconnected(&mut self, conn: Conn) {
        self.gone
            .extend(self.sessions.disconnected(&mut self.schedule, conn));
        for (token, waiting) in self
            .waiting
            .iter_mut()
            .filter(|(_, waiting)| waiting.conn == Some(conn))
        {
            if let Some(fetch) = &mut waiting.fetch {
                fetch.records_max = 0;
                self.schedule.mark(Task::Request(*token));
            }
        }
    }

    /// A replica's leader epoch, role, log start offset or high watermark has changed. Call it
    /// before `tick`.
    pub fn log_changed(&mut self, log: LogId) {
        self.schedule.mark_log(log);
    }

    /// The time at which `tick` must be called next.
    pub fn next_deadline(&self) -> Option<Instant> {
        self.next_deadline
    }

    /// The partitions that a group reads from this broker.
    fn of_group(&self, group: &str) -> impl Iterator<Item = (&ShareKey, &PartitionEntry)> {
        let log = LogId {
            topic_id: TopicId(Uuid::nil()),
            partition: PartitionIndex(i32::MIN),
        };
        let later = self.partitions.range(
            ShareKey {
                group: group.to_owned(),
                log,
            }..,
        );
        later.take_while(move |(key, _)| key.group == group)
    }

    /// Changes each partition of a group. `change` returns true if the partition must be visited.
    fn change_group(
        &mut self,
        group: &str,
        change: &dyn Fn(&mut PartitionEntry, &mut usize) -> bool,
    ) {
        let keys: Vec<ShareKey> = self.of_group(group).map(|(key, _)| key.clone()).collect();
        for key in keys {
            if self
                .partitions
                .get_mut(&key)
                .is_some_and(|shared| change(shared, &mut self.cached_bytes))
            {
                self.touch(&key);
            }
        }
    }

    /// True if the group's first partition has other configs.
    fn differs(&self, group: &str, config: &ShareGroupConfig) -> bool {
        self.of_group(group)
            .next()
            .is_some_and(|(_, shared)| shared.config != *config)
    }

    /// Gives the partitions of a group its newest configs.
    fn configure(&mut self, group: &str, config: ShareGroupConfig) {
        if self.mixed_configs.remove(group) || self.differs(group, &config) {
            self.change_group(group, &|shared, cached_bytes| {
                if config.read_committed != shared.config.read_committed {
                    shared.change_cache(cached_bytes, std::mem::take);
                    shared.nothing_at = None;
                }
                std::mem::replace(&mut shared.config, config) != config
            });
        }
    }

    /// Takes back the records of members that are gone.
    fn release_gone(&mut self) {
        for Gone { key, is_uncounted } in std::mem::take(&mut self.gone) {
            let (group, member) = key;
            self.change_group(&group, &|shared, _| {
                let Some(records) = &mut shared.records else {
                    return false;
                };
                if is_uncounted {
                    records.release_uncounted(&member);
                } else {
                    records.release(&member, &shared.config);
                }
                records.has_unreported_changes()
            });
        }
    }

    /// Schedules a visit to a partition and to the requests that wait for it. It must follow every
    /// change of a partition outside `maintain_partition`.
    fn touch(&mut self, key: &ShareKey) {
        // Only once, because each of many requests may change the partition in one pass.
        if self.schedule.mark(Task::Partition(key.clone())) {
            self.wake(key);
        }
    }

    /// Makes a partition a candidate of its sessions, and schedules a visit to the requests that
    /// wait for it.
    fn wake(&mut self, key: &ShareKey) {
        let mut tokens = self.schedule.watchers(key).to_vec();
        for member in self.schedule.sessions(key) {
            let Some(session) = self.sessions.get_mut(member) else {
                continue;
            };
            session.candidates.insert(key.log);
            tokens.extend(&session.waiting);
        }
        for token in tokens {
            self.schedule.mark(Task::Request(token));
        }
    }

    /// Gives `result` to the acknowledgements that waited for the write `number`, or for an earlier
    /// one.
    fn written(&mut self, key: &ShareKey, number: u64, result: AckResult) {
        for token in self.schedule.watchers(key) {
            let Some(waiting) = self.waiting.get_mut(token) else {
                continue;
            };
            for (log, ack) in &mut waiting.acks {
                if *log == key.log && matches!(ack, AckResult::Writing(write) if *write <= number) {
                    *ack = result;
                }
            }
        }
    }

    fn unload(&mut self, key: &ShareKey) {
        self.cached_bytes -= self
            .partitions
            .remove(key)
            .map_or(0, |shared| shared.cache.bytes());
        self.schedule.set_loaded(key, false);
        if self.of_group(&key.group).next().is_none() {
            self.mixed_configs.remove(&key.group);
        }
    }

    /// Forgets a partition that this broker no longer leads.
    fn forget(&mut self, key: &ShareKey) {
        self.unload(key);
        let error = ErrorCode::NotLeaderOrFollower;
        self.written(
            key,
            u64::MAX,
            AckResult::Failed(error, "This broker no longer leads the partition."),
        );
    }

    /// Does what is due for the share groups, and answers the requests that can be answered. Call
    /// it after every input.
    pub fn tick(&mut self, cx: &mut Context<'_>) {
        let now = cx.turn.now;
        self.next_deadline = None;
        if cx.replicas.is_suspended() {
            return;
        }

        self.release_gone();
        let retry = self.retry_jobs(cx);
        while self.pass(cx) {}

        let next = earliest(retry, self.schedule.next_deadline());
        // The members that have just left still have records.
        self.next_deadline = if self.gone.is_empty() {
            next
        } else {
            Some(now)
        };
    }

    /// Visits the partitions and the requests that are due. True if a request has changed a
    /// partition's records.
    fn pass(&mut self, cx: &mut Context<'_>) -> bool {
        self.schedule.expire(cx.turn.now);
        let mut last = None;
        let mut has_changed = false;
        while let Some(task) = self.schedule.take_after(last.as_ref()) {
            let deadline = match &task {
                Task::Partition(key) => {
                    self.wake(key);
                    self.maintain_partition(cx, key)
                }
                Task::Request(token) => {
                    has_changed |= self.advance_request(cx, *token);
                    self.waiting.get(token).and_then(PendingRequest::deadline)
                }
            };
            self.schedule.set_timer(&task, deadline);
            last = Some(task);
        }
        has_changed
    }

    /// Takes back records that members have held for too long, and writes what has changed. Returns
    /// when to call it again.
    fn maintain_partition(&mut self, cx: &mut Context<'_>, key: &ShareKey) -> Option<Instant> {
        let now = cx.turn.now;
        let led = cx.replicas.led(key.log);
        let shared = self.partitions.get_mut(key)?;
        let Some((_, log_start, _)) = led.filter(|(epoch, ..)| *epoch == shared.epoch) else {
            self.forget(key);
            return None;
        };

        // The log start offset is applied first, because the originals of dead letters can't be
        // read from below it.
        if let Some(records) = &mut shared.records {
            records.log_begins(log_start.0);
        }
        self.send_dead_letters(cx, key);

        let shared = self.partitions.get_mut(key)?;
        let waits = shared.retry_at.filter(|at| *at > now);
        let Some(records) = &mut shared.records else {
            if !shared.awaits_state && waits.is_none() {
                self.ask_state(cx, key);
            }
            return self
                .partitions
                .get(key)
                .and_then(|shared| shared.retry_at.filter(|at| *at > now));
        };

        records.expire(now, &shared.config);
        let start = records.start();
        shared.change_cache(&mut self.cached_bytes, |cache| cache.drop_before(start));

        let records = shared.records.as_mut()?;
        if records.has_unreported_changes()
            && let Some(topic) = cx.image.topic(key.log.topic_id)
        {
            let tp = TopicPartition {
                topic: topic.name.clone(),
                partition: key.log.partition,
            };
            let event = records.event(&key.group, tp, shared.epoch, cx.turn.fx.skew());
            cx.turn.fx.event(event);
        }
        let deadline = records.next_deadline();
        if waits.is_none()
            && let Some(state) = records.begin_write(shared.state_epoch, shared.epoch.0)
        {
            self.ask_to_write(cx, key, &state);
        } else if records.is_written()
            && !shared.is_reading
            && !self.schedule.is_fetched(&key.group, key.log)
        {
            self.note_left_behind(key);
            self.unload(key);
            return None;
        }

        let shared = self.partitions.get(key)?;
        let retry = earliest(
            shared.retry_at.filter(|at| *at > now),
            shared.dead_letters.retry_at,
        );
        earliest(deadline, retry)
    }

    /// Answers a member's request, or starts the reads that it needs. Returns true if a partition's
    /// records have changed.
    fn advance_request(&mut self, cx: &mut Context<'_>, token: ReplyToken) -> bool {
        let Some(waiting) = self
            .waiting
            .get_mut(&token)
            .filter(|waiting| !waiting.is_writing())
        else {
            return false;
        };

        let session = self.sessions.get_mut(&waiting.session);
        let has_partition = || {
            session.is_some_and(|session| {
                session
                    .partitions
                    .iter()
                    .any(|log| cx.replicas.led(*log).is_some())
            })
        };
        let wants = |fetch: &mut Fetch| {
            fetch.records_max > 0 && fetch.bytes_max > 0 && fetch.first.is_some() && has_partition()
        };

        let mut has_changed = false;
        let mut waits = false;
        if let Some(mut fetch) = waiting.fetch.take_if(wants) {
            let session = waiting.session.clone();
            let was_reading = !fetch.reading.is_empty();
            has_changed = self.acquire_for(cx, &session, &mut fetch);
            waits = fetch.found.is_empty()
                && (!fetch.reading.is_empty() || cx.turn.now < fetch.deadline);
            // The fetch is visited again, because it ignored newer records during its reads.
            if waits && was_reading && fetch.reading.is_empty() {
                self.schedule.mark(Task::Request(token));
            }
            if let Some(waiting) = self.waiting.get_mut(&token) {
                waiting.fetch = Some(fetch);
            }
        }

        if !waits {
            self.answer_member(cx, token);
        }
        has_changed
    }

    /// The group's partition, if this broker leads it. Its state is loaded if it is new.
    fn shared(&mut self, cx: &Context<'_>, group: &str, log: LogId) -> Option<&mut PartitionEntry> {
        let (epoch, ..) = cx.replicas.led(log)?;
        let key = ShareKey {
            group: group.to_owned(),
            log,
        };

        let known = self.partitions.get(&key).map(|shared| shared.epoch);
        if known != Some(epoch) {
            if known.is_some() {
                self.forget(&key);
            }

            let config = cx.share_config(group);
            if self.differs(group, &config) {
                self.mixed_configs.insert(group.to_owned());
            }
            let new = PartitionEntry {
                epoch,
                state_epoch: 0,
                config,
                records: None,
                awaits_state: false,
                retry_at: None,
                cache: Cache::default(),
                used_at: Instant::default(),
                is_reading: false,
                nothing_at: None,
                dead_letters: DeadLetterState::default(),
            };
            self.partitions.insert(key.clone(), new);
            self.schedule.set_loaded(&key, true);
            self.touch(&key);
        }
        self.partitions.get_mut(&key)
    }
}

impl PartitionEntry {
    /// Changes the cache, and with it `cached_bytes`, the sum of all caches.
    fn change_cache<T>(
        &mut self,
        cached_bytes: &mut usize,
        change: impl FnOnce(&mut Cache) -> T,
    ) -> T {
        *cached_bytes -= self.cache.bytes();
        let result = change(&mut self.cache);
        *cached_bytes += self.cache.bytes();
        result
    }
}

impl PendingRequest {
    /// True until its acknowledgements are written.
    fn is_writing(&self) -> bool {
        self.acks
            .iter()
            .any(|(_, result)| matches!(result, AckResult::Writing(_)))
    }

    /// When it must be answered, unless it waits for another part of the cluster.
    fn deadline(&self) -> Option<Instant> {
        let fetch = self
            .fetch
            .as_ref()
            .filter(|fetch| fetch.reading.is_empty() && !self.is_writing());
        fetch.map(|fetch| fetch.deadline)
    }
}
