//! Starts and ends the queue servers of a run, as its faults say, and replaces one that has ended
//! by itself.

use std::collections::BTreeMap;

use tabmq_base::time::{Duration, Instant};
use tabmq_queue_server::{SocketId, State};
use tabmq_sim::World;
use tabmq_sim::invariants::Violation;

use super::fault::{Kind, QueueFault};
use super::invariants::QueueChecker;
use super::workload::Workload;
use crate::{Host, ServerId};

/// What is to be done at some time.
enum Step {
    Begin(QueueFault),
    /// Starts a server, unless the newest one runs and was not asked to stop.
    Replace,
    Resume(ServerId),
    Read(SocketId),
}

/// The scheduled starts, faults and replacements of a run's queue servers.
#[derive(Default)]
pub(super) struct Servers {
    steps: BTreeMap<(Instant, usize), Step>,
    added: usize,
}

impl Servers {
    /// Counts the times of the faults from `begin`.
    pub(super) fn schedule(&mut self, begin: Instant, faults: &[QueueFault]) {
        for fault in faults {
            self.add(
                begin + Duration::from_millis(fault.at_ms),
                Step::Begin(fault.clone()),
            );
        }
    }

    /// When `advance` is due; `None` when all faults are over.
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.steps.first_key_value().map(|((at, _), _)| *at)
    }

    pub(super) fn advance(&mut self, world: &mut World, host: &mut Host, workload: &mut Workload) {
        while let Some(step) = self
            .steps
            .first_entry()
            .filter(|first| first.key().0 <= world.now())
        {
            let checker = &mut workload.checker;
            match step.remove() {
                Step::Begin(fault) => self.begin(&fault, world, host, workload),
                Step::Replace if checker.ledger.ended.contains(&host.newest()) => {
                    start(world, host, checker)
                }
                Step::Replace => {}
                Step::Resume(id) => {
                    checker.log(format_args!("server {} resumes", id.0));
                    host.set_paused(id, false);
                }
                Step::Read(socket) => host.set_reading(socket, true),
            }
        }
    }

    /// A server has reported a new state.
    pub(super) fn changed(&mut self, id: ServerId, state: &State, checker: &mut QueueChecker) {
        checker.log(format_args!("server {} is {state:?}", id.0));
        let now = checker.ledger.now;
        let ledger = &mut checker.ledger;
        let has_rival = ledger
            .ran_at
            .keys()
            .any(|other| *other < id && !ledger.ended.contains(other));
        if matches!(state, State::Blocked(_)) {
            ledger.blocked.insert(id);
            if !ledger.ran_at.contains_key(&id) {
                ledger.loaded_blocked.insert(id);
                ledger.unfenced.extend(has_rival.then_some(id));
            }
        }
        match state {
            State::Loading | State::Stopped => {}
            State::Running => drop(checker.ledger.ran_at.entry(id).or_insert(now)),
            State::Blocked("diskFull") => checker.reach("server blocked by a full disk"),
            State::Blocked("storageFailed") => {}
            State::Blocked(_) => checker.reach("server blocked without a leader"),
            State::Fenced => {
                checker.reach("server fenced");
                // A request of a killed server may arrive late, and fence the next one.
                checker.ledger.ended.insert(id);
                self.add(now, Step::Replace);
            }
            State::Failed(why) => {
                checker.note(Err(Violation {
                    invariant: "progress",
                    what: format!("server {} has failed: {why}", id.0),
                }));
            }
        }
    }

    fn add(&mut self, at: Instant, step: Step) {
        self.added += 1;
        self.steps.insert((at, self.added), step);
    }

    fn begin(
        &mut self,
        fault: &QueueFault,
        world: &mut World,
        host: &mut Host,
        workload: &mut Workload,
    ) {
        let id = host.newest();
        let end = world.now() + Duration::from_millis(fault.for_ms);
        let checker = &mut workload.checker;
        checker.log(format_args!("fault begins: {fault}"));
        match fault.kind {
            Kind::Kill => {
                kill(world, host, checker);
                self.add(end, Step::Replace);
            }
            Kind::ShutDown => {
                checker.ledger.ended.insert(id);
                host.shut_down(id);
                self.add(end, Step::Replace);
            }
            Kind::Pause => {
                host.set_paused(id, true);
                self.add(end, Step::Resume(id));
            }
            Kind::Double { is_paused } => {
                host.set_paused(id, is_paused);
                self.add(end, Step::Resume(id));
                start(world, host, checker);
            }
            Kind::Reset { client } => {
                workload
                    .socket(client)
                    .into_iter()
                    .for_each(|socket| workload.reset(socket, host));
            }
            Kind::Stall { client } => {
                if let Some(socket) = workload.socket(client) {
                    host.set_reading(socket, false);
                    self.add(end, Step::Read(socket));
                }
            }
            Kind::CrashLeader { .. } | Kind::IsolateLeader | Kind::HideLeader | Kind::FullDisks => {
            }
        }
    }
}

/// Starts a server. One that has not yet run is killed first: it might fence the new one, and the
/// invariants take the servers' numbers for their order.
pub(super) fn start(world: &mut World, host: &mut Host, checker: &mut QueueChecker) {
    if !checker.ledger.ran_at.contains_key(&host.newest()) {
        kill(world, host, checker);
    }
    let id = host.start(world);
    checker.log(format_args!("server {} starts", id.0));
}

pub(super) fn kill(world: &mut World, host: &mut Host, checker: &mut QueueChecker) {
    if host
        .queues()
        .is_some_and(|queues| queues.uncommitted_bytes() > 0)
    {
        checker.reach("server killed with uncommitted records");
    }
    checker.ledger.ended.insert(host.newest());
    host.kill(world, host.newest());
}
