//! Holds back the response to a write until its batches are acknowledged. With acks=all that is
//! when the high watermark has passed them, and otherwise when the leader has stored them. Kafka's
//! counterpart is `DelayedProduce`.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_effects::Turn;
use tabmq_protocol::ErrorCode;

use crate::purgatory::Purgatory;
use crate::state::replicas::Replicas;

/// A response that is not sent yet, with a slot for the outcome of each append.
pub(crate) trait PendingResponse {
    /// The position of an append's outcome in the response.
    type Slot: Clone + std::fmt::Debug;

    /// Sets the error of an append.
    fn fail(&mut self, slot: &Self::Slot, error: ErrorCode);

    /// Sends the response.
    fn send(self, replicas: &Replicas, turn: &mut Turn<'_>);
}

/// An append that waits for its acknowledgement. For a duplicate, it is that of the original batch.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingAppend<Slot> {
    pub(crate) slot: Slot,
    pub(crate) log: LogId,
    /// The offset after its last record.
    pub(crate) required: Offset,
    pub(crate) epoch: LeaderEpoch,
}

/// A request whose appends are not all acknowledged yet.
#[derive(Debug, Clone)]
pub(crate) struct AwaitingAcks<A: PendingResponse> {
    pub(crate) answer: A,
    pub(crate) acks_all: bool,
    pub(crate) pending: Vec<PendingAppend<A::Slot>>,
}

/// A request in the purgatory. Its appends are grouped by log, because a change of a partition
/// affects only the appends to that partition.
#[derive(Debug, Clone)]
struct ParkedRequest<A: PendingResponse> {
    answer: A,
    acks_all: bool,
    pending: SortedMap<LogId, Vec<PendingAppend<A::Slot>>>,
}

/// The requests that wait for acknowledgements.
#[derive(Debug, Clone)]
pub(crate) struct Acks<A: PendingResponse> {
    parked: Purgatory<ParkedRequest<A>>,
}

impl<A: PendingResponse> Default for Acks<A> {
    fn default() -> Self {
        Self {
            parked: Purgatory::default(),
        }
    }
}

impl<A: PendingResponse> Acks<A> {
    /// Answers a request if its appends are decided. Otherwise it waits, until `deadline` at the
    /// latest.
    pub(crate) fn complete_or_park(
        &mut self,
        replicas: &Replicas,
        turn: &mut Turn<'_>,
        AwaitingAcks {
            answer,
            acks_all,
            pending,
        }: AwaitingAcks<A>,
        deadline: Instant,
    ) {
        // While this broker is suspended it appends nothing, so nothing is pending.
        let mut request = ParkedRequest {
            answer,
            acks_all,
            pending: SortedMap::new(),
        };
        for append in pending {
            if append.waits(replicas, acks_all, &mut request.answer) {
                request.pending.entry(append.log).or_default().push(append);
            }
        }

        if request.pending.is_empty() {
            request.answer.send(replicas, turn);
        } else {
            let logs = request.pending.keys().copied().collect();
            self.parked.park(request, logs, deadline);
        }
    }

    /// Answers the requests that can be answered now that this partition has changed.
    pub(crate) fn wake(&mut self, replicas: &Replicas, turn: &mut Turn<'_>, log: LogId) {
        if replicas.suspended {
            return;
        }

        for id in self.parked.watchers(log) {
            let Some(request) = self.parked.operation_mut(id) else {
                continue;
            };
            let Some(appends) = request.pending.get_mut(&log) else {
                continue;
            };

            appends.retain(|append| append.waits(replicas, request.acks_all, &mut request.answer));
            if appends.is_empty() {
                request.pending.remove(&log);
            }
            if request.pending.is_empty()
                && let Some(request) = self.parked.remove(id)
            {
                request.answer.send(replicas, turn);
            }
        }
    }

    /// The partitions that requests wait for.
    pub(crate) fn logs(&self) -> impl Iterator<Item = LogId> {
        self.parked.logs()
    }

    /// Answers the requests whose timeout is over.
    pub(crate) fn expire(&mut self, replicas: &Replicas, turn: &mut Turn<'_>) {
        while let Some(ParkedRequest {
            mut answer,
            pending,
            ..
        }) = self.parked.pop_due(turn.now)
        {
            for append in pending.into_values().flatten() {
                answer.fail(&append.slot, ErrorCode::RequestTimedOut);
            }
            answer.send(replicas, turn);
        }
    }

    /// When `expire` has something to do.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.parked.next_deadline()
    }
}

impl<Slot> PendingAppend<Slot> {
    /// True until the append is acknowledged or has failed. If it has failed, its error is written
    /// into the response.
    fn waits(
        &self,
        replicas: &Replicas,
        acks_all: bool,
        answer: &mut impl PendingResponse<Slot = Slot>,
    ) -> bool {
        let outcome = match replicas.partitions.get(&self.log) {
            Some(partition) => partition.acknowledgement(self.required, self.epoch, acks_all),
            None => Some(Err(ErrorCode::NotLeaderOrFollower)),
        };
        debug_assert!(
            !acks_all
                || outcome != Some(Ok(()))
                || replicas
                    .partitions
                    .get(&self.log)
                    .and_then(|partition| partition.led())
                    .is_some_and(
                        |(epoch, _, committed)| epoch == self.epoch && committed >= self.required
                    ),
            "acks=all is answered below the high watermark, in the append's epoch"
        );
        if let Some(Err(error)) = outcome {
            answer.fail(&self.slot, error);
        }
        outcome.is_none()
    }
}
