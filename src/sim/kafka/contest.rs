//! Cuts the quorum's leader off from the other voters, so that they elect another one.
//!
//! - `begin` also asks the leader for several changes of voters at once, which tests Raft's rules
//!   for changes of membership. The leader may accept one, and may not commit it without the other
//!   voters.
//! - `depose_unaware` also stops the leader's clock. The leader does not notice, and answers
//!   observers as before.

use tabmq_base::rng::Rng;
use tabmq_base::types::{BrokerId, Uuid};
use tabmq_broker::Broker;
use tabmq_protocol::messages::{
    AddRaftVoterRequest, RemoveRaftVoterRequest, add_raft_voter_request::Listener,
};
use tabmq_protocol::{Request, StrBytes, encode_request};

use super::world::World;

/// The timeout of a requested change, in ms: longer than any fault that cuts the leader off.
const TIMEOUT_MS: i32 = 5000;

/// Cuts the leader off from the other voters and asks it to change the voters. Brokers up to
/// `brokers` may become voters. Does nothing without a leader.
pub(super) fn begin(world: &mut World, brokers: usize, seed: u64) {
    let mut rng = Rng::new(seed);
    let live_brokers: Vec<(BrokerId, &Broker)> = world
        .ids()
        .into_iter()
        .filter_map(|id| Some((id, world.broker(id)?)))
        .collect();
    let Some((leader, other_voters)) = leader_and_others(world) else {
        return;
    };

    let mut changes: Vec<Request> = Vec::new();
    for (id, broker) in live_brokers
        .iter()
        .filter(|(id, _)| *id != leader && id.0 as usize <= brokers)
    {
        let directory = broker.quorum().directory();
        let change = match other_voters.contains(id) {
            true => remove_voter_request(*id, directory),
            false => add_voter_request(*id, directory),
        };
        // Shuffle the changes, because the leader may accept only the first one that reaches it.
        changes.insert(rng.below(changes.len() as u64 + 1) as usize, change);
    }
    other_voters
        .into_iter()
        .for_each(|voter| world.split(leader, voter));

    let conn = world.connect(leader);
    for (number, change) in changes.into_iter().enumerate() {
        // The responses do not matter: the log shows what was changed.
        if let Ok(bytes) = encode_request(0, number as i32, Some("contest"), change) {
            world.send(conn, bytes);
        }
    }
}

/// Cuts the leader off from the other voters and stops its clock. Does nothing without a leader.
pub(super) fn depose_unaware(world: &mut World) {
    let Some((leader, other_voters)) = leader_and_others(world) else {
        return;
    };
    other_voters
        .into_iter()
        .for_each(|voter| world.split(leader, voter));
    world.stop_clock(leader);
}

/// The quorum's leader and the other voters.
fn leader_and_others(world: &World) -> Option<(BrokerId, Vec<BrokerId>)> {
    let brokers = world
        .ids()
        .into_iter()
        .filter_map(|id| Some((id, world.broker(id)?.quorum())));
    let leaders = brokers.filter(|(_, quorum)| quorum.is_leader());
    let (leader, quorum) = leaders.max_by_key(|(_, quorum)| quorum.epoch())?;
    Some((leader, quorum.voters().filter(|id| *id != leader).collect()))
}

fn add_voter_request(id: BrokerId, directory: Uuid) -> Request {
    let listener = Listener::default()
        .with_host(StrBytes::from_string(format!("broker-{id}")))
        .with_port(9092);
    AddRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_timeout_ms(TIMEOUT_MS)
        .with_voter_id(id.0)
        .with_voter_directory_id(directory)
        .with_listeners(vec![listener])
        .into()
}

fn remove_voter_request(id: BrokerId, directory: Uuid) -> Request {
    RemoveRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(id.0)
        .with_voter_directory_id(directory)
        .into()
}
