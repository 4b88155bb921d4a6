//! The faults that only runs with queues have, as data.

use std::fmt;

use tabmq_base::rng::Rng;
use tabmq_base::types::BrokerId;
use tabmq_sim::{Fault, FaultKind};

use super::layout::{one_in, pick};

/// One fault. `at_ms` and `for_ms` mean the same as in Kafka's `Fault`.
#[derive(Debug, Clone)]
pub(super) struct QueueFault {
    pub(super) at_ms: u64,
    pub(super) for_ms: u64,
    pub(super) kind: Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// The server's process ends. Another starts when the fault is over.
    Kill,
    /// The server is asked to stop. Another starts when the fault is over, whether it has stopped
    /// or not.
    ShutDown,
    Pause,
    /// A second server starts, and the first keeps its clients. If the first is paused, it resumes
    /// when the fault is over.
    Double {
        is_paused: bool,
    },
    /// A client's socket breaks, and the bytes in it are lost.
    Reset {
        client: u64,
    },
    /// A client does not read its socket.
    Stall {
        client: u64,
    },
    /// The broker that initially leads the journal's partition crashes.
    CrashLeader {
        seed: u64,
    },
    /// The journal's initial leader is cut off from the other brokers.
    IsolateLeader,
    /// The queue server can't reach the journal's initial leader.
    HideLeader,
    /// The quota of each broker is used up.
    FullDisks,
}

impl QueueFault {
    /// Translates this fault to faults of Kafka's brokers. A fault of the queue server or a client
    /// gives none.
    pub(super) fn of_brokers(&self, leader: BrokerId, brokers: &[BrokerId]) -> Vec<Fault> {
        let kinds = match self.kind {
            Kind::CrashLeader { seed } => vec![FaultKind::Crash {
                broker: leader,
                seed,
            }],
            Kind::IsolateLeader => vec![FaultKind::Isolate { broker: leader }],
            Kind::HideLeader => vec![FaultKind::HideFromClients { broker: leader }],
            Kind::FullDisks => brokers
                .iter()
                .map(|&broker| FaultKind::FullDisk { broker })
                .collect(),
            _ => Vec::new(),
        };
        kinds
            .into_iter()
            .map(|kind| Fault {
                at_ms: self.at_ms,
                for_ms: self.for_ms,
                kind,
            })
            .collect()
    }
}

impl fmt::Display for QueueFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self.kind {
            Kind::Kill => "the queue server is killed",
            Kind::ShutDown => "the queue server is shut down",
            Kind::Pause => "the queue server is paused",
            Kind::Double { is_paused: false } => "a second queue server starts",
            Kind::Double { is_paused: true } => {
                "the queue server is paused, and a second one starts"
            }
            Kind::Reset { .. } => "a client's socket breaks",
            Kind::Stall { .. } => "a client does not read",
            Kind::CrashLeader { .. } => "the journal's first leader crashes",
            Kind::IsolateLeader => "the journal's first leader is cut off from all others",
            Kind::HideLeader => "clients can't reach the journal's first leader",
            Kind::FullDisks => "all quotas are used up",
        };
        write!(
            f,
            "at {:>5} ms, for {:>4} ms: {what}",
            self.at_ms, self.for_ms
        )
    }
}

/// Draws faults that begin within `span_ms`.
pub(super) fn draw(rng: &mut Rng, span_ms: u64) -> Vec<QueueFault> {
    let mut faults = Vec::new();
    for _ in 0..rng.below(5) {
        let client = rng.next_u64();
        let seed = rng.next_u64();
        let (kind, for_max_ms) = match rng.below(18) {
            0..=2 => (Kind::Kill, 300),
            3 => (Kind::ShutDown, 500),
            4 => (Kind::Pause, 5000),
            5..=7 => (
                Kind::Double {
                    is_paused: one_in(rng, 3),
                },
                1500,
            ),
            8 | 9 => (Kind::Reset { client }, 1),
            10 => (Kind::Stall { client }, 2000),
            11 => (Kind::CrashLeader { seed }, 2500),
            12 | 13 => (Kind::IsolateLeader, 4000),
            14 => (Kind::HideLeader, 7000),
            _ => (Kind::FullDisks, 5000),
        };
        let fault = QueueFault {
            at_ms: rng.below(span_ms),
            for_ms: 1 + rng.below(for_max_ms),
            kind,
        };

        // A server has most to lose while its writes are not committed. So half of the long faults,
        // which hold up its writes, come with a kill or a second server.
        if for_max_ms >= 2500 && one_in(rng, 2) {
            let kind = pick(
                rng,
                &[Kind::Kill, Kind::Kill, Kind::Double { is_paused: false }],
            );
            faults.push(QueueFault {
                at_ms: fault.at_ms + rng.below(fault.for_ms),
                for_ms: 1 + rng.below(300),
                kind,
            });
        }
        faults.push(fault);
    }
    faults.sort_by_key(|fault| fault.at_ms);
    faults
}
