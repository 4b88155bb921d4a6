//! Responses that wait until appended batches are acknowledged: with acks=all by the high
//! watermark, otherwise by the leader's storage.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_effects::Turn;
use tabmq_protocol::ErrorCode;

use crate::purgatory::Purgatory;
use crate::state::replicas::Replicas;

/// A response with a place for the outcome of each append.
pub(crate) trait Answer {
    /// Identifies the place of an append.
    type Place: Clone + std::fmt::Debug;

    /// Sets the error of an append.
    fn fail(&mut self, place: &Self::Place, error: ErrorCode);

    /// Sends the response.
    fn send(self, replicas: &Replicas, turn: &mut Turn<'_>);
}

/// A batch that was appended now, or earlier if it is a duplicate.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingAppend<Place> {
    pub(crate) place: Place,
    pub(crate) log: LogId,
    /// The offset after its last record.
    pub(crate) required: Offset,
    pub(crate) epoch: LeaderEpoch,
}

/// A request whose appends are not all acknowledged yet.
#[derive(Debug, Clone)]
pub(crate) struct Awaited<A: Answer> {
    pub(crate) answer: A,
    pub(crate) acks_all: bool,
    pub(crate) pending: Vec<PendingAppend<A::Place>>,
}

/// A request that waits. A change of a partition concerns only the appends to that partition.
#[derive(Debug, Clone)]
struct Parked<A: Answer> {
    answer: A,
    acks_all: bool,
    pending: SortedMap<LogId, Vec<PendingAppend<A::Place>>>,
}

/// The requests that wait for acknowledgements.
#[derive(Debug, Clone)]
pub(crate) struct Acks<A: Answer> {
    parked: Purgatory<Parked<A>>,
}

impl<A: Answer> Default for Acks<A> {
    fn default() -> Self {
        Self {
            parked: Purgatory::default(),
        }
    }
}

impl<A: Answer> Acks<A> {
    /// Answers a request if its appends are decided. Otherwise it waits, until `deadline` at the
    /// latest.
    pub(crate) fn complete_or_park(
        &mut self,
        replicas: &Replicas,
        turn: &mut Turn<'_>,
        Awaited {
            answer,
            acks_all,
            pending,
        }: Awaited<A>,
        deadline: Instant,
    ) {
        // While this broker is suspended it appends nothing, so nothing is pending.
        let mut awaited = Parked {
            answer,
            acks_all,
            pending: SortedMap::new(),
        };
        for append in pending {
            if append.waits(replicas, acks_all, &mut awaited.answer) {
                awaited.pending.entry(append.log).or_default().push(append);
            }
        }
        if awaited.pending.is_empty() {
            awaited.answer.send(replicas, turn);
        } else {
            let logs = awaited.pending.keys().copied().collect();
            self.parked.park(awaited, logs, deadline);
        }
    }

    /// Answers the requests that can be answered now that this partition has changed.
    pub(crate) fn wake(&mut self, replicas: &Replicas, turn: &mut Turn<'_>, log: LogId) {
        if replicas.suspended {
            return;
        }
        for id in self.parked.watchers(log) {
            let Some(awaited) = self.parked.operation_mut(id) else {
                continue;
            };
            let Some(appends) = awaited.pending.get_mut(&log) else {
                continue;
            };
            appends.retain(|append| append.waits(replicas, awaited.acks_all, &mut awaited.answer));
            if appends.is_empty() {
                awaited.pending.remove(&log);
            }
            if awaited.pending.is_empty()
                && let Some(awaited) = self.parked.remove(id)
            {
                awaited.answer.send(replicas, turn);
            }
        }
    }

    /// The partitions that requests wait for.
    pub(crate) fn logs(&self) -> impl Iterator<Item = LogId> {
        self.parked.logs()
    }

    /// Answers the requests whose timeout is over.
    pub(crate) fn expire(&mut self, replicas: &Replicas, turn: &mut Turn<'_>) {
        while let Some(Parked {
            mut answer,
            pending,
            ..
        }) = self.parked.pop_due(turn.now)
        {
            for append in pending.into_values().flatten() {
                answer.fail(&append.place, ErrorCode::RequestTimedOut);
            }
            answer.send(replicas, turn);
        }
    }

    /// When `expire` has something to do.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.parked.next_deadline()
    }
}

impl<Place> PendingAppend<Place> {
    /// True until the append is decided. If it has failed, the answer gets its error.
    fn waits(
        &self,
        replicas: &Replicas,
        acks_all: bool,
        answer: &mut impl Answer<Place = Place>,
    ) -> bool {
        let outcome = match replicas.partitions.get(&self.log) {
            Some(partition) => partition.acknowledgement(self.required, self.epoch, acks_all),
            None => Some(Err(ErrorCode::NotLeaderOrFollower)),
        };
        if let Some(Err(error)) = outcome {
            answer.fail(&self.place, error);
        }
        outcome.is_none()
    }
}
