//! Members of a consumer group come, go and miss responses, while writes fail and the coordinator
//! moves. No partition is ever read by two members, and in the end each is read by one (KIP-848).

use super::super::harness::*;
use tabmq_base::rng::Rng;
use tabmq_protocol::messages::consumer_group_heartbeat_request::TopicPartitions;
use tabmq_protocol::messages::*;
use tabmq_protocol::{ErrorCode, Response};

const PARTITIONS: usize = 5;

#[derive(Debug, Default)]
struct Client {
    id: String,
    epoch: i32,
    reads: Vec<i32>,
    /// True until the member knows that the coordinator has all it told.
    tells_all: bool,
}

impl Client {
    fn new(id: usize) -> Self {
        Self {
            id: format!("m{id}"),
            tells_all: true,
            ..Self::default()
        }
    }

    fn request(&self) -> ConsumerGroupHeartbeatRequest {
        let reads = TopicPartitions::default()
            .with_topic_id(topic_id("t").0)
            .with_partitions(self.reads.clone());
        let reads = if self.reads.is_empty() {
            Vec::new()
        } else {
            vec![reads]
        };
        let request = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(group())
            .with_member_id(text(&self.id))
            .with_member_epoch(self.epoch)
            .with_topic_partitions(Some(reads));
        match self.tells_all {
            true => request
                .with_rebalance_timeout_ms(REBALANCE_MS)
                .with_subscribed_topic_names(Some(vec![text("t").into()])),
            false => request,
        }
    }

    fn learn(&mut self, response: ConsumerGroupHeartbeatResponse) {
        match ErrorCode::try_from_code(response.error_code) {
            None => {}
            Some(ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId) => {
                *self = Self {
                    id: std::mem::take(&mut self.id),
                    tells_all: true,
                    ..Self::default()
                };
                return;
            }
            Some(_) => {
                self.tells_all = true;
                return;
            }
        }
        self.epoch = response.member_epoch;
        self.tells_all = false;
        if let Some(assignment) = response.assignment {
            self.reads = assignment
                .topic_partitions
                .into_iter()
                .flat_map(|topic| topic.partitions)
                .collect();
        }
    }
}

fn check(clients: &[Client], seed: u64) {
    let mut all: Vec<i32> = clients
        .iter()
        .flat_map(|client| client.reads.clone())
        .collect();
    all.sort_unstable();
    let mut once = all.clone();
    once.dedup();
    assert_eq!(all, once, "read by two members, seed {seed}: {clients:?}");
}

#[test]
fn no_partition_has_two_readers_and_in_the_end_each_has_one() {
    for seed in 0..200 {
        let mut h = Harness::new();
        let mut rng = Rng::new(seed);
        h.topics(&[("t", PARTITIONS)]);
        let mut clients: Vec<Client> = Vec::new();
        let mut joined = 0;
        for _ in 0..60 {
            match rng.below(12) {
                0..=1 if clients.len() < 4 => {
                    joined += 1;
                    clients.push(Client::new(joined));
                }
                2 if clients.len() > 1 => {
                    let client = clients.remove(rng.below(clients.len() as u64) as usize);
                    let leaves = client.request().with_member_epoch(-1);
                    h.call(1, "c", leaves);
                }
                3 => {
                    h.fail_over();
                    h.topics(&[("t", PARTITIONS)]);
                }
                _ => {}
            }
            for client in &mut clients {
                let token = h.send(1, "c", client.request());
                if rng.below(8) == 0 {
                    h.refuse(ErrorCode::NotEnoughReplicas);
                }
                h.commit();
                let Some(Response::ConsumerGroupHeartbeat(response)) = h.answer(token) else {
                    panic!()
                };
                // Some responses are lost.
                match rng.below(6) {
                    0 => client.tells_all = true,
                    _ => client.learn(response),
                }
            }
            check(&clients, seed);
            h.advance(rng.below(1000));
            h.commit();
        }
        for _ in 0..12 {
            for client in &mut clients {
                let Response::ConsumerGroupHeartbeat(response) = h.call(1, "c", client.request())
                else {
                    panic!()
                };
                client.learn(response);
            }
            check(&clients, seed);
        }
        let read: usize = clients.iter().map(|client| client.reads.len()).sum();
        assert_eq!(
            read,
            if clients.is_empty() { 0 } else { PARTITIONS },
            "seed {seed}: {clients:?}"
        );
        let least = clients
            .iter()
            .map(|client| client.reads.len())
            .min()
            .unwrap_or(0);
        let most = clients
            .iter()
            .map(|client| client.reads.len())
            .max()
            .unwrap_or(0);
        assert!(most - least <= 1, "seed {seed}: {clients:?}");
    }
}
