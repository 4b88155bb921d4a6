//! Begins and ends the faults of a run at their times, and weakens those that no cluster could survive at that moment.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_broker::Broker;

use super::fault::{Fault, FaultKind, VOTERS};
use super::invariants::{Checker, metadata_caught_up};
use super::world::World;

/// A broker notices every pause that is at least this long: a session in the profile `lab`.
const LONG_PAUSE: Duration = Duration::from_secs(1);
/// A loss of power needs this much time without any other fault before it.
const QUIET: Duration = Duration::from_secs(1);

/// The clients of a run, as far as faults concern them.
pub trait Affected {
    /// Ends a consumer's process, or with `silent` stops it without closing its connections. Another replaces it.
    fn kill_consumer(&mut self, world: &mut World, index: usize, silent: bool);
    /// This broker is about to lose its storage.
    fn storage_is_lost(&mut self, world: &World, id: BrokerId);
    /// False while a change of the cluster is under way.
    fn is_idle(&self) -> bool;
}

/// The beginning or the end of a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Due {
    at: Instant,
    begins: bool,
    fault: usize,
}

/// See the file's head.
#[derive(Debug, Clone)]
pub struct Schedule {
    faults: Vec<Fault>,
    /// By time, the latest first.
    due: Vec<Due>,
    active: Vec<usize>,
    /// The last time at which a fault began or ended, except for faults of consumers.
    disturbed_at: Instant,
    /// What has happened, for the trace.
    pub told: Vec<(Instant, String)>,
}

impl Schedule {
    /// A schedule that has not started.
    pub fn new(faults: Vec<Fault>, now: Instant) -> Self {
        Self { faults, due: Vec::new(), active: Vec::new(), disturbed_at: now, told: Vec::new() }
    }

    /// Counts the times of the faults from `begin`.
    pub fn start(&mut self, begin: Instant) {
        let all = self.faults.iter().enumerate();
        self.due = all
            .flat_map(|(number, fault)| {
                let at = begin + Duration::from_millis(fault.at_ms);
                let end = at + Duration::from_millis(fault.for_ms);
                [Due { at, begins: true, fault: number }, Due { at: end, begins: false, fault: number }]
            })
            .collect();
        self.due.sort_by(|a, b| b.cmp(a));
    }

    /// When the next fault begins or ends; `None` when all are over.
    pub fn next_at(&self) -> Option<Instant> {
        self.due.last().map(|due| due.at)
    }

    /// Begins or ends one fault. Returns false if none is due.
    pub fn advance(&mut self, world: &mut World, checker: &mut Checker, clients: &mut impl Affected) -> bool {
        let due = self.due.pop_if(|due| due.at <= world.now());
        due.map(|due| self.change(due, world, checker, clients)).is_some()
    }

    fn change(&mut self, due: Due, world: &mut World, checker: &mut Checker, clients: &mut impl Affected) {
        let Some(fault) = self.faults.get(due.fault) else { return };
        let verb = if due.begins { "begins" } else { "ends" };
        self.told.push((world.now(), format!("fault {} {verb}: {fault}", due.fault)));
        match &fault.kind {
            FaultKind::KillConsumer { index, silent } => {
                if due.begins {
                    clients.kill_consumer(world, *index, *silent);
                }
                return;
            }
            _ if due.begins && checker.losses.in_sight(world) => {
                self.told.push((
                    world.now(),
                    "the fault is skipped: a broker that lost writes is in an ISR".to_owned(),
                ));
                return;
            }
            FaultKind::PowerLoss { broker, seed } | FaultKind::LoseStorage { broker, seed }
                if due.begins && !self.can_spare(&fault.kind, world, clients.is_idle()) =>
            {
                self.told.push((
                    world.now(),
                    "the cluster needs the broker's records: it crashes instead".to_owned(),
                ));
                FaultKind::Crash { broker: *broker, seed: *seed }.begin(world);
            }
            FaultKind::PowerLoss { broker, .. } if due.begins => {
                checker.loses_power(world, *broker);
                fault.kind.begin(world);
            }
            FaultKind::LoseStorage { broker, .. } if due.begins => {
                clients.storage_is_lost(world, *broker);
                checker.loses_storage(world, *broker);
                fault.kind.begin(world);
            }
            // It was skipped, and its end would crash the broker.
            FaultKind::Stop { .. } if !due.begins && !self.active.contains(&due.fault) => return,
            FaultKind::Pause { broker } if !due.begins => {
                if world.paused_for(*broker).is_some_and(|paused| paused >= LONG_PAUSE) {
                    checker.stale_leaders.comes_back(world, *broker);
                }
                fault.kind.end(world);
            }
            kind if due.begins => kind.begin(world),
            kind => kind.end(world),
        }
        self.disturbed_at = world.now();
        match due.begins {
            true => self.active.push(due.fault),
            false => self.active.retain(|number| *number != due.fault),
        }
    }

    /// True if the cluster can survive this loss now.
    fn can_spare(&self, kind: &FaultKind, world: &World, is_idle: bool) -> bool {
        match kind {
            FaultKind::PowerLoss { .. } => self.may_lose_power(world),
            FaultKind::LoseStorage { broker, .. } => self.may_lose_storage(*broker, world, is_idle),
            _ => true,
        }
    }

    /// True if all other brokers have every record, so that this one may lose acknowledged writes.
    fn may_lose_power(&self, world: &World) -> bool {
        let quiet = self.active.is_empty() && world.now().since(self.disturbed_at) > QUIET;
        quiet && metadata_caught_up(world).is_none()
    }

    /// True if a broker may register anew without a further fault, which counts as a loss of its records. A leader whose
    /// write has failed does so when a follower stays away. (In Kafka, the failed write itself ends the broker.)
    fn may_step_aside(&self, world: &World) -> bool {
        let has_begun = |number| !self.due.iter().any(|due| due.begins && due.fault == number);
        let mut faults = self.faults.iter().enumerate();
        faults.any(|(number, fault)| matches!(fault.kind, FaultKind::FailDisk { .. }) && has_begun(number))
            && !self.may_lose_power(world)
    }

    /// True if the broker may lose its storage. Of each partition, another running replica has every committed record.
    /// The other voters are a majority without it, and all know its directory id. No other fault ends a broker in the
    /// meantime.
    fn may_lose_storage(&self, id: BrokerId, world: &World, is_idle: bool) -> bool {
        let ids = world.ids();
        let brokers = || ids.iter().filter_map(|id| world.broker(*id));
        let others_elect = |broker: &Broker| {
            let (voter, voters) = (broker.quorum().voter_directory(id), broker.quorum().voters().len());
            voter.is_none_or(|directory| !directory.is_nil() && voters >= VOTERS)
        };
        let newest = brokers().max_by_key(|broker| broker.replayed()).map(Broker::image);
        let spared = newest.is_some_and(|image| {
            image.partitions().all(|(.., state)| {
                let mut complete = state.isr.iter().chain(&state.elr);
                !state.replicas.contains(&id) || complete.any(|other| *other != id && image.is_active(*other))
            })
        });
        let ends =
            self.active.iter().filter_map(|at| self.faults.get(*at)).any(|fault| fault.kind.ends_brokers());
        let all_run = ids.len() == brokers().filter(|broker| broker.is_running()).count();
        all_run && !ends && !self.may_step_aside(world) && spared && brokers().all(others_elect) && is_idle
    }
}
