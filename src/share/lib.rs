//! Share groups (KIP-932) at the leaders of their partitions: ShareFetch and ShareAcknowledge 1-2. The members of a share
//! group take single records of a partition, acknowledge them, and get those again that others did not finish.
//!
//! `Shares` has all their state. The broker passes requests, responses and time to it, each with a `Context`.
//!
//! This part of the broker is a client of the others, and asks them in Kafka's own requests: the replicas for records (Fetch)
//! and for where a new group begins (ListOffsets), and the share coordinator for the group's state. Some of these requests
//! go to this broker itself.
//!
//! | file | contents |
//! |---|---|
//! | `context` | what the broker lends for one call |
//! | `partition` | which records are available, acquired and finished |
//! | `sessions` | which partitions each member fetches |
//! | `requests` | ShareFetch and ShareAcknowledge: checks and responses |
//! | `acquiring` | which records a fetch gets, and when they are read |
//! | `cache` | the batches that were read and are not finished |
//! | `questions` | this part's own requests |
//! | `dead_letters` | the records that a group gives up (KIP-1191) |
//! | `key` | the key with which FindCoordinator asks for a share coordinator |
//! | `offsets` | clients' requests about how far groups are |

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod acquiring;
mod cache;
mod context;
mod dead_letters;
mod key;
mod offsets;
mod partition;
mod questions;
mod requests;
mod sessions;

use bytes::Bytes;

use tabmq_base::config::ShareGroupConfig;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest, sweep_pause};
use tabmq_base::types::{LeaderEpoch, LogId, TopicPartition};
use tabmq_coordinator::ShareKey;
use tabmq_effects::{ReplyToken, RequestId};
use tabmq_protocol::ErrorCode;

use cache::Cache;
use dead_letters::Burial;
use offsets::Job;
use partition::{Acquired, SharePartition};
use questions::Question;
use sessions::{SessionKey, Sessions};

pub use context::{Asked, Conn, Context, MissingTopic};
pub use key::share_key;

/// The pause before a failed request to another part of the cluster is repeated.
const RETRY: Duration = Duration::from_millis(100);

/// The share groups' partitions that this broker leads, and the requests of their members.
#[derive(Debug, Clone, Default)]
pub struct Shares {
    sessions: Sessions,
    partitions: SortedMap<ShareKey, Shared>,
    waiting: SortedMap<ReplyToken, Waiting>,
    questions: SortedMap<RequestId, Question>,
    jobs: SortedMap<ReplyToken, Job>,
    /// Members that are gone but may still have records.
    gone: Vec<SessionKey>,
    /// The partitions that got acknowledgements or answers. They are tended at once, the others in the next sweep.
    touched: Vec<ShareKey>,
    /// When all partitions were last tended.
    swept_at: Instant,
    next_deadline: Option<Instant>,
}

/// A partition that a share group reads.
#[derive(Debug, Clone)]
struct Shared {
    /// The epoch in which this broker leads the partition.
    epoch: LeaderEpoch,
    /// The epoch of the group's state when this broker read it.
    state_epoch: i32,
    config: ShareGroupConfig,
    /// `None` until the group's state is known.
    records: Option<SharePartition>,
    /// A question about the group's state is under way.
    is_asking: bool,
    /// Ask nothing before.
    retry_at: Option<Instant>,
    cache: Cache,
    /// When the cache was last filled or used.
    used_at: Instant,
    /// Records are being read into the cache.
    is_reading: bool,
    /// The last read, at this offset and with this high watermark, has found nothing so far.
    nothing_at: Option<(i64, i64)>,
    burial: Burial,
}

/// A request of a member.
#[derive(Debug, Clone)]
struct Waiting {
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
    partitions: Vec<LogId>,
    deadline: Instant,
    /// Before the deadline, the member wants no fewer.
    bytes_min: usize,
    bytes_max: usize,
    records_max: i64,
    batch_size: i64,
    exactly: bool,
    /// While it waits for reads: the partitions with records, and their high watermarks when it began to wait. It does not
    /// wait for later records.
    reading: Vec<(ShareKey, i64)>,
    /// No partition had records for it. It looks again in the next sweep.
    is_idle: bool,
    found: Vec<Found>,
}

/// Records for a member.
#[derive(Debug, Clone)]
struct Found {
    log: LogId,
    records: Bytes,
    acquired: Vec<Acquired>,
}

impl Shares {
    /// A connection was closed. Its members lose their records.
    pub fn disconnected(&mut self, conn: Conn) {
        self.gone.extend(self.sessions.disconnected(conn));
        for waiting in self.waiting.values_mut().filter(|waiting| waiting.conn == Some(conn)) {
            if let Some(fetch) = &mut waiting.fetch {
                fetch.records_max = 0;
            }
        }
    }

    /// The time at which `tick` must be called next.
    pub fn next_deadline(&self) -> Option<Instant> {
        self.next_deadline
    }

    /// The partitions that a group reads from this broker.
    fn of_group(&mut self, group: &str) -> impl Iterator<Item = &mut Shared> {
        self.partitions.iter_mut().filter(move |(key, _)| key.group == group).map(|(_, shared)| shared)
    }

    /// Takes back the records of members that are gone.
    fn release_gone(&mut self) {
        for (group, member) in std::mem::take(&mut self.gone) {
            for shared in self.of_group(&group) {
                if let Some(records) = &mut shared.records {
                    records.release(&member, &shared.config);
                }
            }
        }
    }

    /// The acknowledgements that the write `number` or an earlier one has are done or have failed.
    fn written(&mut self, key: &ShareKey, number: u64, result: AckResult) {
        let of_group = self.waiting.values_mut().filter(|waiting| waiting.session.0 == key.group);
        for (log, ack) in of_group.flat_map(|waiting| &mut waiting.acks) {
            if *log == key.log && matches!(ack, AckResult::Writing(write) if *write <= number) {
                *ack = result;
            }
        }
    }

    /// Forgets a partition that this broker no longer leads.
    fn forget(&mut self, key: &ShareKey) {
        self.partitions.remove(key);
        let error = ErrorCode::NotLeaderOrFollower;
        self.written(key, u64::MAX, AckResult::Failed(error, "This broker no longer leads the partition."));
    }

    /// Does what is due for the share groups, and answers the requests that can be answered. Call it after every
    /// input.
    pub fn tick(&mut self, cx: &mut Context<'_>) {
        let now = cx.turn.now;
        self.next_deadline = None;
        if cx.replicas.is_suspended() {
            return;
        }
        self.release_gone();
        let retry = self.retry_jobs(cx);
        let next = loop {
            let sweep_at = self.swept_at + sweep_pause(self.partitions.len());
            let sweeps = now >= sweep_at || now < self.swept_at;
            let mut keys = std::mem::take(&mut self.touched);
            let mut next = retry;
            if sweeps {
                keys = self.partitions.keys().cloned().collect();
                self.swept_at = now;
            } else {
                next = earliest(next, Some(sweep_at));
            }
            for key in keys {
                let deadline = self.tend(cx, &key);
                next = earliest(next, deadline);
            }
            let tokens: Vec<ReplyToken> = self.waiting.keys().copied().collect();
            let mut has_changed = false;
            for token in tokens {
                has_changed |= self.proceed(cx, token, sweeps);
                next = earliest(next, self.waiting.get(&token).and_then(Waiting::deadline));
            }
            if !has_changed {
                break next;
            }
        };
        // The members that have just left still have records.
        self.next_deadline = if self.gone.is_empty() { next } else { Some(now) };
    }

    /// Takes back records that members have held for too long, and writes what has changed. Returns when to call it again.
    fn tend(&mut self, cx: &mut Context<'_>, key: &ShareKey) -> Option<Instant> {
        let now = cx.turn.now;
        let led = cx.replicas.led(key.log);
        let shared = self.partitions.get_mut(key)?;
        let Some((_, log_start, _)) = led.filter(|(epoch, ..)| *epoch == shared.epoch) else {
            self.forget(key);
            return None;
        };
        // First, because the originals of dead letters can't be read from below the log start offset.
        if let Some(records) = &mut shared.records {
            records.log_begins(log_start.0);
        }
        self.bury_dead(cx, key);
        let shared = self.partitions.get_mut(key)?;
        let waits = shared.retry_at.filter(|at| *at > now);
        let Some(records) = &mut shared.records else {
            if !shared.is_asking && waits.is_none() {
                self.ask_state(cx, key);
            }
            return self.partitions.get(key).and_then(|shared| shared.retry_at.filter(|at| *at > now));
        };
        records.expire(now, &shared.config);
        shared.cache.drop_before(records.start());
        if records.has_news()
            && let Some(topic) = cx.image.topic(key.log.topic_id)
        {
            let tp = TopicPartition { topic: topic.name.clone(), partition: key.log.partition };
            cx.turn.fx.events.push_back(records.event(&key.group, tp, shared.epoch));
        }
        let deadline = records.next_deadline();
        if waits.is_none()
            && let Some(state) = records.begin_write(shared.state_epoch, shared.epoch.0)
        {
            self.ask_to_write(cx, key, &state);
        } else if records.is_written() && !shared.is_reading && !self.sessions.has(&key.group, key.log) {
            self.partitions.remove(key);
            return None;
        }
        let shared = self.partitions.get(key)?;
        let retry = earliest(shared.retry_at.filter(|at| *at > now), shared.burial.retry_at);
        earliest(deadline, retry)
    }

    /// Answers a member's request, or has records read for it. True if a partition's records have changed.
    fn proceed(&mut self, cx: &mut Context<'_>, token: ReplyToken, sweeps: bool) -> bool {
        let now = cx.turn.now;
        let Some(waiting) = self.waiting.get_mut(&token).filter(|waiting| !waiting.is_writing()) else {
            return false;
        };
        let rests = |fetch: &Fetch| fetch.is_idle && fetch.records_max > 0 && now < fetch.deadline;
        if !sweeps && waiting.fetch.as_ref().is_some_and(rests) {
            return false;
        }
        let wants = |fetch: &mut Fetch| {
            let has_partition = fetch.partitions.iter().any(|log| cx.replicas.led(*log).is_some());
            fetch.records_max > 0 && fetch.bytes_max > 0 && has_partition
        };
        let (mut has_changed, mut waits) = (false, false);
        if let Some(mut fetch) = waiting.fetch.take_if(wants) {
            let (group, member) = waiting.session.clone();
            has_changed = self.acquire_for(cx, &group, &member, &mut fetch);
            waits = fetch.found.is_empty() && (!fetch.reading.is_empty() || now < fetch.deadline);
            fetch.is_idle = !has_changed && fetch.reading.is_empty();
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
    fn shared(&mut self, cx: &Context<'_>, group: &str, log: LogId) -> Option<&mut Shared> {
        let (epoch, ..) = cx.replicas.led(log)?;
        let key = ShareKey { group: group.to_owned(), log };
        let known = self.partitions.get(&key).map(|shared| shared.epoch);
        if known != Some(epoch) {
            if known.is_some() {
                self.forget(&key);
            }
            let new = Shared {
                epoch,
                state_epoch: 0,
                config: cx.share_config(group),
                records: None,
                is_asking: false,
                retry_at: None,
                cache: Cache::default(),
                used_at: Instant::default(),
                is_reading: false,
                nothing_at: None,
                burial: Burial::default(),
            };
            self.partitions.insert(key.clone(), new);
        }
        self.partitions.get_mut(&key)
    }
}

impl Shared {
    fn configure(&mut self, config: ShareGroupConfig) {
        if config.read_committed != self.config.read_committed {
            (self.cache, self.nothing_at) = (Cache::default(), None);
        }
        self.config = config;
    }
}

impl Waiting {
    /// True until its acknowledgements are written.
    fn is_writing(&self) -> bool {
        self.acks.iter().any(|(_, result)| matches!(result, AckResult::Writing(_)))
    }

    /// When it must be answered, unless it waits for another part of the cluster.
    fn deadline(&self) -> Option<Instant> {
        let fetch = self.fetch.as_ref().filter(|fetch| fetch.reading.is_empty() && !self.is_writing());
        fetch.map(|fetch| fetch.deadline)
    }
}
