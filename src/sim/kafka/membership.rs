//! A broker that joins while the others work, takes over partitions, and leaves again in the same
//! steps as `cluster.decommission`: its replicas move to other brokers, it has a controlled
//! shutdown, and the cluster unregisters it.

use tabmq_base::config::BrokerConfig;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset};
use tabmq_broker::Broker;
use tabmq_client::{Admin, AdminCall, AdminReply, CallId, ClientError, FailureKind, NewReplicas};
use tabmq_controller::MetadataImage;
use tabmq_protocol::ErrorCode;

use super::clients::Handle;
use super::world::World;

/// The new replicas of partitions, by topic.
type Moves = Vec<(String, Vec<NewReplicas>)>;

/// The pause between two steps.
const LOOK: Duration = Duration::from_millis(150);

/// | state | leaves it when |
/// |---|---|
/// | away | it is time to join |
/// | member | it has taken over partitions once, and it is time to leave |
/// | moving | no partition has a replica on it |
/// | stopping | the broker has stopped |
/// | unregistering | UnregisterBroker has succeeded |
/// | gone | (never; partitions that still name the broker are moved away) |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Away,
    Member,
    Moving,
    Stopping,
    Unregistering,
    Gone,
}

/// Adds one broker to the cluster during a run, and decommissions it again.
pub struct Membership {
    id: BrokerId,
    config: BrokerConfig,
    state: State,
    admin: Handle<Admin>,
    call: Option<CallId>,
    joins_at: Instant,
    leaves_at: Instant,
    look_at: Instant,
    took: bool,
    /// The incarnation of the broker that was asked to stop.
    stopped: u64,
}

impl Membership {
    /// A broker that joins at one time and leaves at another.
    pub fn new(
        config: BrokerConfig,
        admin: Handle<Admin>,
        joins_at: Instant,
        leaves_at: Instant,
    ) -> Membership {
        Membership {
            id: config.node_id,
            config,
            state: State::Away,
            admin,
            call: None,
            joins_at,
            leaves_at,
            look_at: joins_at,
            took: false,
            stopped: 0,
        }
    }

    /// The time of the next step.
    pub fn next_at(&self) -> Option<Instant> {
        match self.state {
            State::Away => Some(self.joins_at),
            // A call may still be in flight when it is time to leave.
            State::Member if self.took => Some(self.leaves_at.max(self.look_at)),
            _ => Some(self.look_at),
        }
    }

    /// The step that is still missing; `None` when the broker has left.
    pub fn waits_for(&self) -> Option<String> {
        let done = self.state == State::Gone && self.call.is_none();
        (!done).then(|| {
            format!(
                "broker {} has not left yet, and is {:?}",
                self.id, self.state
            )
        })
    }

    /// Takes the next step if it is due. `replayed_max` is the highest offset up to which any
    /// broker has replayed the metadata log: a broker that has replayed less does not know which
    /// partitions are on the leaving broker.
    pub fn act(&mut self, world: &mut World, replayed_max: Offset, rng: &mut Rng) {
        for (_, call, result) in self.admin.take_replies() {
            if self.call == Some(call) {
                self.call = None;
                self.answered(result);
            }
        }
        if self.next_at().is_none_or(|at| at > world.now()) {
            return;
        }
        self.look_at = world.now() + LOOK;
        if self.call.is_some() {
            return;
        }
        match self.state {
            State::Away => {
                world.join(self.config.clone());
                self.state = State::Member;
            }
            State::Member if !self.took => {
                if world.broker(self.id).is_some_and(Broker::is_running) {
                    self.took = true;
                    let moves =
                        newest(world, self.id, replayed_max).map(|image| self.taken(image, rng));
                    self.call(world, moves.unwrap_or_default());
                }
            }
            State::Member => self.state = State::Moving,
            State::Moving | State::Stopping | State::Gone => self.move_on(world, replayed_max, rng),
            State::Unregistering => {
                let call = AdminCall::UnregisterBroker(self.id.0);
                self.call = Some(self.admin.call(world, call));
            }
        }
    }

    fn move_on(&mut self, world: &mut World, replayed_max: Offset, rng: &mut Rng) {
        let Some(moves) =
            newest(world, self.id, replayed_max).map(|image| self.given_away(image, rng))
        else {
            return;
        };
        let there = world.broker(self.id).is_some();
        match self.state {
            State::Stopping if moves.is_empty() && !there => {
                world.retire(self.id);
                self.state = State::Unregistering;
            }
            State::Moving | State::Stopping if moves.is_empty() => {
                world.stop(self.id);
                self.stopped = world.incarnation(self.id);
                self.state = State::Stopping;
            }
            // This incarnation is about to stop. If it were started again now, it would stop for
            // good afterwards.
            State::Stopping if there && self.stopped == world.incarnation(self.id) => {}
            State::Stopping => {
                world.start(self.id);
                self.state = State::Moving;
                self.call(world, moves);
            }
            _ => self.call(world, moves),
        }
    }

    fn call(&mut self, world: &mut World, moves: Moves) {
        if !moves.is_empty() {
            let call = AdminCall::AlterPartitionReassignments(moves);
            self.call = Some(self.admin.call(world, call));
        }
    }

    fn answered(&mut self, result: Result<AdminReply, ClientError>) {
        // An earlier call, whose response was lost, may have unregistered the broker.
        let done = match &result {
            Ok(_) => true,
            Err(error) => error.kind == FailureKind::Protocol(ErrorCode::BrokerIdNotRegistered),
        };
        if self.state == State::Unregistering && done {
            self.state = State::Gone;
        }
    }

    /// Some partitions that the joining broker takes over, each from one other broker.
    fn taken(&self, image: &MetadataImage, rng: &mut Rng) -> Moves {
        let mut moves = Vec::new();
        for (_, topic, partition, state) in image.partitions() {
            if state.replicas.len() < 3 || state.is_reassigning() || rng.below(3) == 0 {
                continue;
            }
            let mut replicas: Vec<i32> = state.replicas.iter().map(|id| id.0).collect();
            let at = rng.below(replicas.len() as u64) as usize;
            if let Some(replaced) = replicas.get_mut(at) {
                *replaced = self.id.0;
            }
            moves.push((topic.name.to_string(), vec![(partition.0, Some(replicas))]));
        }
        moves
    }

    /// Moves all partitions of the leaving broker to others, and repeats the moves that are in
    /// progress. Empty when no partition names the broker.
    fn given_away(&self, image: &MetadataImage, rng: &mut Rng) -> Moves {
        let others: Vec<BrokerId> = image
            .brokers()
            .map(|(id, _)| id)
            .filter(|id| *id != self.id)
            .collect();
        let mut moves = Vec::new();
        for (_, topic, partition, state) in image
            .partitions()
            .filter(|(.., state)| state.replicas.contains(&self.id))
        {
            let stays = |id: &&BrokerId| **id != self.id && !state.removing.contains(id);
            let mut replicas: Vec<i32> =
                state.replicas.iter().filter(stays).map(|id| id.0).collect();
            if !state.removing.contains(&self.id) {
                let free: Vec<BrokerId> = others
                    .iter()
                    .copied()
                    .filter(|id| !replicas.contains(&id.0))
                    .collect();
                let at = rng.below(free.len() as u64) as usize;
                replicas.extend(free.get(at).map(|id| id.0));
            }
            moves.push((topic.name.to_string(), vec![(partition.0, Some(replicas))]));
        }
        moves
    }
}

/// The newest image among the other brokers; `None` while all of them have replayed less than
/// `replayed_max`.
fn newest(world: &World, but: BrokerId, replayed_max: Offset) -> Option<&MetadataImage> {
    let others = world.ids().into_iter().filter(|id| *id != but);
    let newest = others
        .filter_map(|id| world.broker(id))
        .max_by_key(|broker| broker.replayed())?;
    (newest.replayed() >= replayed_max).then(|| newest.image())
}
