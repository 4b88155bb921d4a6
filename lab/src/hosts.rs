//! The brokers' processes and the network between them.

use std::collections::BTreeMap;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::types::BrokerId;
use tabmq_sim::Impairment;

use crate::command::{BROKERS_MAX, Broker};
use crate::fact::{FactKind, Node, Process};
use crate::observed::ObservedWorld;
use crate::script::Cluster;

/// The result of a command, or the reason why it is refused.
pub(crate) type CommandResult<T = ()> = Result<T, Coded>;

/// The loss rate of a link that is cut.
pub(crate) const CUT_PERMILLE: u64 = 1000;

/// The state of each broker's process, and the faults of the links between brokers.
#[derive(Clone, Default)]
pub(crate) struct Hosts {
    pub states: BTreeMap<BrokerId, Process>,
    /// The links that have a fault, by sender and receiver.
    pub links: BTreeMap<(BrokerId, BrokerId), Impairment>,
}

impl Hosts {
    pub(crate) fn ids(&self) -> impl Iterator<Item = BrokerId> {
        self.states
            .iter()
            .filter(|(_, state)| **state != Process::Removed)
            .map(|(id, _)| *id)
    }

    pub(crate) fn known(&self, broker: Broker) -> CommandResult<BrokerId> {
        self.ids()
            .find(|id| id.0 == broker.0)
            .ok_or_else(|| coded!("noBroker", "there is no broker {id}", id = broker.0))
    }

    pub(crate) fn all_known(&self, brokers: &[Broker]) -> CommandResult<Vec<BrokerId>> {
        brokers.iter().map(|broker| self.known(*broker)).collect()
    }

    /// Starts a new broker with the next id.
    pub(crate) fn add(&mut self, lab: &mut ObservedWorld, cluster: &Cluster) -> CommandResult {
        let id = BrokerId(self.states.len() as i32 + 1);
        if id.0 > BROKERS_MAX {
            return Err(coded!(
                "brokersMax",
                "a run has at most {max} brokers",
                max = BROKERS_MAX
            ));
        }
        lab.world.join(
            cluster
                .config_of(id)
                .map_err(|error| Coded::other(error.to_string()))?,
        );
        self.set_state(lab, id, Process::Running);
        Ok(())
    }

    pub(crate) fn change(
        &mut self,
        lab: &mut ObservedWorld,
        broker: Broker,
        to: Process,
    ) -> CommandResult {
        use Process::*;
        let id = self.known(broker)?;
        match (self.states[&id], to) {
            (Running | Frozen | Stopping, Crashed) => lab.world.crash(id),
            (Running, Stopping) => lab.world.stop(id),
            (Running, Frozen) => lab.world.pause(id),
            (Frozen, Running) => lab.world.resume(id),
            (Crashed | Stopped, Running) => lab.world.start(id),
            (_, Removed)
                if lab
                    .ledger
                    .partitions
                    .values()
                    .any(|partition| partition.replicas.contains(&id)) =>
            {
                return Err(coded!(
                    "hasReplicas",
                    "broker {id} still has replicas: reassign them first",
                    id
                ));
            }
            // The storage is kept, because the invariant checks may still need to read it.
            (Crashed | Stopped, Removed) => {}
            (state, _) => {
                return Err(coded!(
                    "brokerState",
                    "broker {id} is {state}",
                    id,
                    state = format!("{state:?}").to_lowercase()
                ));
            }
        }
        self.set_state(lab, id, to);
        Ok(())
    }

    /// Notes the end of controlled shutdowns.
    pub(crate) fn notice_stops(&mut self, lab: &mut ObservedWorld) {
        for (id, state) in &mut self.states {
            if *state == Process::Stopping && lab.world.broker(*id).is_none() {
                *state = Process::Stopped;
                lab.recorder.add(
                    Node::Broker(*id),
                    None,
                    Vec::new(),
                    FactKind::Process { state: *state },
                );
            }
        }
    }

    /// Changes the faults of each direction of a link that is `chosen`.
    pub(crate) fn impair(
        &mut self,
        lab: &mut ObservedWorld,
        chosen: impl Fn(BrokerId, BrokerId) -> bool,
        change: impl Fn(&mut Impairment),
    ) {
        for &from in self.states.keys() {
            for &to in self
                .states
                .keys()
                .filter(|to| **to != from && chosen(from, **to))
            {
                let link = self.links.entry((from, to)).or_default();
                change(link);
                lab.world.impair(from, to, *link);
            }
        }
        self.links.retain(|_, link| *link != Impairment::default());
    }

    fn set_state(&mut self, lab: &mut ObservedWorld, id: BrokerId, state: Process) {
        self.states.insert(id, state);
        lab.recorder
            .note(Node::Broker(id), Vec::new(), FactKind::Process { state });
    }
}
