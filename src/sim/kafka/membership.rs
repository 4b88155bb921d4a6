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
const STEP_INTERVAL: Duration = Duration::from_millis(150);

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
pub(crate) struct Membership {
    id: BrokerId,
    config: BrokerConfig,
    state: State,
    admin: Handle<Admin>,
    call: Option<CallId>,
    joins_at: Instant,
    leaves_at: Instant,
    next_step_at: Instant,
    has_taken_partitions: bool,
    /// The incarnation of the broker that was asked to stop.
    stopped_incarnation: u64,
}

impl Membership {
    /// A broker that joins at one time and leaves at another.
    pub(crate) fn new(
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
            next_step_at: joins_at,
            has_taken_partitions: false,
            stopped_incarnation: 0,
        }
    }

    /// The time of the next step.
    pub(crate) fn next_at(&self) -> Option<Instant> {
        match self.state {
            State::Away => Some(self.joins_at),
            // A call may still be in flight when it is time to leave.
            State::Member if self.has_taken_partitions => {
                Some(self.leaves_at.max(self.next_step_at))
            }
            _ => Some(self.next_step_at),
        }
    }

    /// The step that is still missing; `None` when the broker has left.
    pub(crate) fn waits_for(&self) -> Option<String> {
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
    pub(crate) fn act(&mut self, world: &mut World, replayed_max: Offset, rng: &mut Rng) {
        for (_, call, result) in self.admin.take_replies() {
            if self.call == Some(call) {
                self.call = None;
                self.on_reply(result);
            }
        }

        if self.next_at().is_none_or(|at| at > world.now()) {
            return;
        }
        self.next_step_at = world.now() + STEP_INTERVAL;
        if self.call.is_some() {
            return;
        }

        match self.state {
            State::Away => {
                world.join(self.config.clone());
                self.state = State::Member;
            }
            State::Member if !self.has_taken_partitions => {
                if world.broker(self.id).is_some_and(Broker::is_running) {
                    self.has_taken_partitions = true;
                    let moves = newest_image(world, self.id, replayed_max)
                        .map(|image| self.moves_to_broker(image, rng));
                    self.reassign(world, moves.unwrap_or_default());
                }
            }
            State::Member => self.state = State::Moving,
            State::Moving | State::Stopping | State::Gone => {
                self.decommission(world, replayed_max, rng)
            }
            State::Unregistering => {
                let call = AdminCall::UnregisterBroker(self.id.0);
                self.call = Some(self.admin.call(world, call));
            }
        }
    }

    fn decommission(&mut self, world: &mut World, replayed_max: Offset, rng: &mut Rng) {
        let Some(moves) = newest_image(world, self.id, replayed_max)
            .map(|image| self.moves_off_broker(image, rng))
        else {
            return;
        };

        let has_process = world.broker(self.id).is_some();
        match self.state {
            State::Stopping if moves.is_empty() && !has_process => {
                world.retire(self.id);
                self.state = State::Unregistering;
            }
            State::Moving | State::Stopping if moves.is_empty() => {
                world.stop(self.id);
                self.stopped_incarnation = world.incarnation(self.id);
                self.state = State::Stopping;
            }
            // This incarnation is about to stop. If it were started again now, it would stop for
            // good afterwards.
            State::Stopping
                if has_process && self.stopped_incarnation == world.incarnation(self.id) => {}
            State::Stopping => {
                world.start(self.id);
                self.state = State::Moving;
                self.reassign(world, moves);
            }
            _ => self.reassign(world, moves),
        }
    }

    fn reassign(&mut self, world: &mut World, moves: Moves) {
        if !moves.is_empty() {
            let call = AdminCall::AlterPartitionReassignments(moves);
            self.call = Some(self.admin.call(world, call));
        }
    }

    fn on_reply(&mut self, result: Result<AdminReply, ClientError>) {
        // An earlier call, whose response was lost, may have unregistered the broker.
        let done = match &result {
            Ok(_) => true,
            Err(error) => error.kind == FailureKind::Protocol(ErrorCode::BrokerIdNotRegistered),
        };
        if self.state == State::Unregistering && done {
            self.state = State::Gone;
        }
    }

    /// Draws the partitions that the joining broker takes over, each from one other broker.
    fn moves_to_broker(&self, image: &MetadataImage, rng: &mut Rng) -> Moves {
        let mut moves = Vec::new();
        for (_, topic, partition, state) in image.partitions() {
            if state.replicas.len() < 3 || state.is_reassigning() || rng.below(3) == 0 {
                continue;
            }
            let mut replicas: Vec<i32> = state.replicas.iter().map(|id| id.0).collect();
            let index = rng.below(replicas.len() as u64) as usize;
            if let Some(replaced) = replicas.get_mut(index) {
                *replaced = self.id.0;
            }
            moves.push((topic.name.to_string(), vec![(partition.0, Some(replicas))]));
        }
        moves
    }

    /// The moves that take all partitions off the leaving broker, including those in progress.
    /// Empty when no partition names the broker.
    fn moves_off_broker(&self, image: &MetadataImage, rng: &mut Rng) -> Moves {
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
                let candidates: Vec<BrokerId> = others
                    .iter()
                    .copied()
                    .filter(|id| !replicas.contains(&id.0))
                    .collect();
                let index = rng.below(candidates.len() as u64) as usize;
                replicas.extend(candidates.get(index).map(|id| id.0));
            }
            moves.push((topic.name.to_string(), vec![(partition.0, Some(replicas))]));
        }
        moves
    }
}

/// The newest image among the other brokers; `None` while all of them have replayed less than
/// `replayed_max`.
fn newest_image(world: &World, except: BrokerId, replayed_max: Offset) -> Option<&MetadataImage> {
    let others = world.ids().into_iter().filter(|id| *id != except);
    let newest = others
        .filter_map(|id| world.broker(id))
        .max_by_key(|broker| broker.replayed())?;
    (newest.replayed() >= replayed_max).then(|| newest.image())
}
