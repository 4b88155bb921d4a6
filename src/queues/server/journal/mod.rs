//! The journal, which is the topic `__queues`. It has one partition, in which the latest value of
//! each key is the state of the queues.
//!
//! 1. The server gets a new producer epoch (`identity`), and finds or creates the topic (`topic`).
//! 2. It writes a fence in that epoch (`writer`). From then on the leader refuses the writes of all
//!    earlier servers.
//! 3. It reads all records before the fence (`load`). If a full disk refuses the fence, it reads
//!    all that are committed, and keeps trying to write the fence.
//! 4. It appends the records of the queues (`writer`), reads old ones again (`paging`), deletes
//!    those that are no longer needed (`trim`), and watches for a successor (`tail`). On a full
//!    disk, tombstones go first (`removals`).
//!
//! If other processes share the journal, the start is first tried without the fence (`preflight`),
//! and a standby asks about the last server (`predecessor`).
//!
//! Damaged records, and those of other programs, are skipped and reported (`damage`).

mod damage;
mod fatal;
mod identity;
mod load;
mod paging;
mod predecessor;
mod preflight;
mod records;
mod removals;
mod tail;
mod topic;
mod trim;
mod writer;

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::{ApiKey, ErrorCode};
use tabmq_queues::mutation::{Mutation, mutated};
use tabmq_queues::{Options, Queues};

use crate::partition::Partition;
use crate::retry::RequestResult;
use damage::Reports;
use identity::{Identity, Reply};
use load::Load;
use paging::Paging;
use records::{Pages, fence_value};
use removals::Removals;
use tail::Tail;
use topic::Topic;
use trim::Trim;
use writer::{CommittedBatch, Writer};

pub use damage::Damage;
pub(crate) use fatal::FatalError;
pub(crate) use predecessor::{Predecessor, PredecessorQuery};
pub(crate) use preflight::Preflight;

/// A storage that refuses for this long is full or broken. One failed write is repeated after a
/// second.
const STORAGE_STALL_AFTER: Duration = Duration::from_millis(1500);
/// Without a commit for this long, the journal is unavailable. An election takes less.
const UNAVAILABLE_AFTER: Duration = Duration::from_secs(15);
/// After this long without a check of the tail, a server checks before it writes.
const SILENCE_MAX: Duration = Duration::from_secs(30);

/// Why the journal takes no writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stall {
    /// The storage of an in-sync replica refuses them.
    Storage(StorageFault),
    /// There is no leader, or too few replicas follow it.
    Unavailable,
}

/// Why a storage refuses writes. The journal treats both alike, but only one is cured by deleting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StorageFault {
    Full,
    Failing,
}

/// The Kafka client that loads, writes and trims the journal.
#[derive(Debug, Clone)]
pub(crate) struct Journal {
    options: Options,
    identity: Identity,
    topic: Topic,
    /// The value of this server's fence; empty until there is a writer.
    fence: Bytes,
    writer: Option<Writer>,
    /// Committed batches that the queues have not been told of.
    written: VecDeque<CommittedBatch>,
    phase: Phase,
}

/// How far the start has got.
#[derive(Debug, Clone)]
enum Phase {
    Fencing,
    /// The flag is true if the fence is committed.
    Loading(Box<Load>, bool),
    Open(Box<OpenJournal>),
}

/// The state of a journal that is loaded and in use.
#[derive(Debug, Clone)]
struct OpenJournal {
    partition: Partition,
    tail: Tail,
    paging: Paging,
    trim: Trim,
    removals: Removals,
    reports: Reports,
    stall: Option<Stall>,
    /// What `Queues::set_disk_full` was last given.
    lacks_space: bool,
}

impl Journal {
    /// A journal for queues with these options.
    pub(crate) fn new(now: Instant, net: &mut Net, options: Options) -> Self {
        Self {
            options,
            identity: Identity::default(),
            topic: Topic::new(now, net),
            fence: Bytes::new(),
            writer: None,
            written: VecDeque::new(),
            phase: Phase::Fencing,
        }
    }

    /// Takes the response to a request of the journal. `queues` are those that `load` has returned.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
        queues: Option<&mut Queues>,
    ) -> Result<(), FatalError> {
        match (tag.api, &mut self.phase) {
            (_, Phase::Open(open)) if open.removals.has_sent(tag) => {
                open.removals.handle_response(now, net, tag, answer)
            }
            (ApiKey::Produce, _) => {
                let Some(writer) = &mut self.writer else {
                    return Ok(());
                };
                writer.handle_response(now, net, tag, answer)?;
                self.written
                    .extend(std::iter::from_fn(|| writer.pop_written(now)));
            }
            (ApiKey::FindCoordinator | ApiKey::InitProducerId, _) => {
                match (
                    self.identity.handle_response(now, net, tag, answer)?,
                    &mut self.writer,
                ) {
                    (Some(Reply::Epoch(producer)), Some(writer)) => writer.renew(producer),
                    (Some(Reply::Epoch(producer)), None) => {
                        self.fence = fence_value(producer);
                        let writer = self.writer.insert(Writer::new(now, producer));
                        if !mutated(Mutation::LoadBeforeFence) {
                            writer.fence(now, net.skew().date(now), &self.fence);
                        }
                    }
                    _ => {}
                }
            }
            (_, Phase::Fencing) => self.topic.handle_response(now, net, tag, answer)?,
            (_, Phase::Loading(load, _)) => load.handle_response(now, net, tag, answer)?,
            (ApiKey::DeleteRecords, Phase::Open(open)) => {
                open.trim.handle_response(now, tag, answer)
            }
            (_, Phase::Open(open)) => {
                let Some(queues) = queues else { return Ok(()) };
                if open.tail.ends(tag) {
                    open.tail
                        .handle_response(now, net, answer, queues, &mut open.reports)?;
                } else {
                    open.paging.handle_response(
                        now,
                        net,
                        tag,
                        answer,
                        queues,
                        &mut open.reports,
                    )?;
                }
            }
        }
        Ok(())
    }

    /// Advances the start, which is steps 1 to 3 above. Returns the queues when they are loaded.
    pub(crate) fn load(
        &mut self,
        now: Instant,
        net: &mut Net,
    ) -> Result<Option<Queues>, FatalError> {
        self.topic.watch(now, net)?;

        // The producer id comes first, because the coordinator's topic waits until enough brokers
        // have registered. Only then are the brokers counted for the journal's replicas.
        let Some(writer) = &mut self.writer else {
            self.identity.request(now, net, None);
            return Ok(None);
        };

        if let Some(refused) = writer.refused_producer() {
            self.identity.request(now, net, Some(refused));
        }
        let Some((partition, tombstones_kept)) = self.topic.open(now, net) else {
            return Ok(None);
        };
        writer.send(now, net, &partition);

        let pages = Pages::new(writer.producer().id);
        if matches!(self.phase, Phase::Fencing) {
            let fence = self.written.pop_front();
            let has_fenced = fence.is_some() || mutated(Mutation::LoadBeforeFence);
            if has_fenced || lacks_space(writer, now) {
                let until = fence
                    .and_then(|fence| fence.base_offset)
                    .map(|offset| offset + 1);
                let load = Load::new(self.options.clone(), tombstones_kept, until, pages.clone());
                self.phase = Phase::Loading(Box::new(load), has_fenced);
            }
        }

        let Phase::Loading(load, has_fenced) = &mut self.phase else {
            return Ok(None);
        };
        let Some((mut queues, end, reports)) = load.advance(now, net, &partition)? else {
            return Ok(None);
        };
        queues.set_has_fenced(*has_fenced);

        let tail = Tail::new(self.fence.clone(), *has_fenced, end, pages.clone());
        let paging = Paging::new(pages);
        let removals = Removals::default();
        let mut trim = Trim::default();
        trim.schedule(now);

        // Until the fence is committed the predecessor may write, whatever the brokers answer
        // meanwhile.
        let stall = (!*has_fenced).then(|| storage_stall(writer));
        self.phase = Phase::Open(Box::new(OpenJournal {
            partition,
            tail,
            paging,
            trim,
            removals,
            reports,
            stall,
            lacks_space: false,
        }));
        Ok(Some(queues))
    }

    /// Tells the queues what is committed, and whether the disk is full.
    pub(crate) fn commit(
        &mut self,
        now: Instant,
        net: &mut Net,
        queues: &mut Queues,
    ) -> Result<(), FatalError> {
        self.topic.watch(now, net)?;
        let (Phase::Open(open), Some(writer)) = (&mut self.phase, &self.writer) else {
            return Ok(());
        };

        while let Some(written) = self.written.front() {
            let mut offset = written.base_offset.unwrap_or(open.tail.end());
            if !open.tail.follows(now, offset, written.count)? {
                break;
            }
            for count in &written.parts {
                queues.committed(offset);
                offset += *count as i64;
            }
            self.written.pop_front();
            open.trim.schedule(now);
        }
        queues.set_has_fenced(open.tail.has_fenced());
        open.removals.commit(queues, &mut open.tail);

        let stall = match writer.refusal(now) {
            Some((ErrorCode::KafkaStorageError, time)) if time >= STORAGE_STALL_AFTER => {
                Some(storage_stall(writer))
            }
            _ => (writer.waited(now) >= UNAVAILABLE_AFTER).then_some(Stall::Unavailable),
        };
        // A stall ends with a commit, not with another error.
        open.stall = stall.or(open.stall.filter(|_| !writer.waited(now).is_zero()));

        let lacks_space = lacks_space(writer, now) || (open.lacks_space && open.stall.is_some());
        if std::mem::replace(&mut open.lacks_space, lacks_space) != lacks_space {
            queues.set_disk_full(lacks_space);
        }
        if lacks_space {
            open.trim.schedule(now);
        }
        Ok(())
    }

    /// Sends the requests of step 4 that are due.
    pub(crate) fn send(&mut self, now: Instant, net: &mut Net, queues: &mut Queues) {
        let (Phase::Open(open), Some(writer)) = (&mut self.phase, &mut self.writer) else {
            return;
        };

        if let Some(refused) = writer.refused_producer() {
            self.identity.request(now, net, Some(refused));
        }
        if open.lacks_space {
            open.removals
                .send(now, net, &open.partition, queues, &mut open.tail);
        }

        writer.fill(now, queues);
        if self.written.is_empty() && open.tail.was_checked_within(now, SILENCE_MAX) {
            writer.send(now, net, &open.partition);
        }

        open.paging
            .advance(now, net, &open.partition, queues, open.tail.end());
        open.trim
            .advance(now, net, &open.partition, queues, &mut open.tail);
        open.tail.advance(now, net, &open.partition);
    }

    /// Makes the next `send` write tombstones without lingering, because a client waits for all
    /// that was written so far.
    pub(crate) fn hurry(&mut self) {
        self.writer.iter_mut().for_each(Writer::hurry);
    }

    /// Why the journal takes no writes.
    pub(crate) fn stall(&self) -> Option<Stall> {
        match &self.phase {
            Phase::Open(open) => open.stall,
            _ => None,
        }
    }

    /// What is wrong with the storage, if that is why the journal takes no writes.
    pub(crate) fn storage_fault(&self) -> Option<StorageFault> {
        match self.stall()? {
            Stall::Storage(fault) => Some(fault),
            Stall::Unavailable => None,
        }
    }

    /// What was found wrong with the journal since the last call.
    pub(crate) fn take_damage(&mut self) -> Vec<Damage> {
        match &mut self.phase {
            Phase::Open(open) => open.reports.take(),
            _ => Vec::new(),
        }
    }

    /// The next warning about the topic.
    pub(crate) fn pop_warning(&mut self) -> Option<String> {
        self.topic.warnings.pop().or_else(|| match &mut self.phase {
            Phase::Open(open) => open.trim.warnings.pop(),
            _ => None,
        })
    }

    /// The reason why step 1 gets no producer epoch, if a broker has given one.
    pub(crate) fn pending_reason(&self, now: Instant) -> Option<String> {
        self.identity
            .pending_reason(now)
            .filter(|_| !self.has_epoch())
    }

    /// True once step 1 has an epoch.
    pub(crate) fn has_epoch(&self) -> bool {
        self.writer.is_some()
    }

    /// Says, before step 1, whether the server is a member of the group.
    pub(crate) fn set_in_group(&mut self, is_in_group: bool) {
        self.identity.is_in_group = is_in_group;
    }

    /// True if a Fetch that was sent at `time` or later has found no successor. Otherwise such a
    /// Fetch is scheduled.
    pub(crate) fn was_unfenced_at(&mut self, time: Instant) -> bool {
        match &mut self.phase {
            Phase::Open(open) => open.tail.was_unfenced_at(time),
            _ => false,
        }
    }

    /// Polls the journal for a successor, unless that was done within this time.
    pub(crate) fn check_within(&mut self, now: Instant, time: Duration) {
        if let Phase::Open(open) = &mut self.phase {
            open.tail.was_checked_within(now, time);
        }
    }

    /// True if all that `send` has taken is committed.
    pub(crate) fn is_idle(&self) -> bool {
        self.written.is_empty() && self.writer.as_ref().is_none_or(Writer::is_idle)
    }

    /// Moves the timeouts back after the process was paused for this long.
    pub(crate) fn postpone(&mut self, by: Duration) {
        if let Some(writer) = &mut self.writer {
            writer.postpone(by);
        }
    }

    /// The time at which the next turn is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let own = match &self.phase {
            Phase::Fencing => self.topic.retry.deadline(now),
            Phase::Loading(load, _) => load.retry.deadline(now),
            Phase::Open(open) => earliest(
                earliest(open.tail.deadline(now), open.trim.deadline(now)),
                earliest(open.paging.retry.deadline(now), open.removals.deadline(now)),
            ),
        };

        let writer = self.writer.as_ref().and_then(|writer| writer.deadline(now));
        earliest(earliest(own, writer), self.identity.retry.deadline(now))
    }
}

fn storage_stall(writer: &Writer) -> Stall {
    Stall::Storage(match writer.is_storage_full() {
        true => StorageFault::Full,
        false => StorageFault::Failing,
    })
}

/// True if only trimming may let writes through again. Followers whose disks are full leave the
/// ISR, and then the leader refuses for too few replicas.
fn lacks_space(writer: &Writer, now: Instant) -> bool {
    match writer.refusal(now) {
        Some((ErrorCode::KafkaStorageError, time)) => time >= STORAGE_STALL_AFTER,
        Some((ErrorCode::NotEnoughReplicas, _)) => writer.waited(now) >= UNAVAILABLE_AFTER,
        _ => false,
    }
}
