//! For all cluster tests: a simulated cluster, and a client that sends raw requests.

#![allow(dead_code)]

pub mod clients;

use std::collections::BTreeSet;

use bytes::Bytes;
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_broker::Broker;
use tabmq_protocol::frame::FrameReader;
use tabmq_protocol::messages::*;
use tabmq_protocol::records::{BatchBuilder, BatchOptions, decode_records};
use tabmq_protocol::{ApiKey, Request, Response, StrBytes, batch, decode_response, encode_request};
use tabmq_sim::{ClientConn, Latencies, ToClient, World};

pub const START: Instant = Instant(1_800_000_000_000);

pub struct Bench {
    pub world: World,
}

pub fn configs(brokers: i32) -> Vec<BrokerConfig> {
    let voters: Vec<BrokerId> = (1..=brokers.min(3)).map(BrokerId).collect();
    (1..=brokers)
        .map(|id| {
            let mut config = BrokerConfig::new(Profile::Lab, BrokerId(id), voters.clone());
            config.cluster_id = "sim".to_owned();
            config
                .set("min.insync.replicas", if brokers > 1 { "2" } else { "1" })
                .unwrap();
            config
                .set(
                    "offsets.topic.replication.factor",
                    &brokers.min(3).to_string(),
                )
                .unwrap();
            config
                .set(
                    "share.coordinator.state.topic.replication.factor",
                    &brokers.min(3).to_string(),
                )
                .unwrap();
            config
                .set(
                    "share.coordinator.state.topic.min.isr",
                    if brokers > 1 { "2" } else { "1" },
                )
                .unwrap();
            config
                .set("default.replication.factor", &brokers.min(3).to_string())
                .unwrap();
            config
        })
        .collect()
}

pub fn leader_in(broker: &Broker, topic: &str, partition: i32) -> Option<BrokerId> {
    let (_, topic) = broker.image().topic_named(&TopicName::from(topic))?;
    topic.partitions.get(&partition.into())?.leader
}

impl Bench {
    pub fn new(seed: u64, brokers: i32) -> Self {
        Self {
            world: World::new(seed, START, configs(brokers), Latencies::default()),
        }
    }

    /// Runs until every broker is unfenced.
    pub fn ready(&mut self) {
        self.world
            .run_until(Duration::from_secs(10), "all brokers run", |world| {
                world
                    .ids()
                    .iter()
                    .all(|id| world.broker(*id).is_some_and(Broker::is_running))
            });
    }

    /// Runs until every running broker knows a leader and `in_sync` in-sync replicas for each
    /// partition.
    pub fn settled(&mut self, topic: &str, partitions: usize, in_sync: usize) {
        let name = TopicName::from(topic);
        self.world
            .run_until(Duration::from_secs(20), "partitions are in sync", |world| {
                world
                    .ids()
                    .iter()
                    .filter_map(|id| world.broker(*id))
                    .all(|broker| {
                        broker.image().topic_named(&name).is_some_and(|(_, topic)| {
                            topic.partitions.len() == partitions
                                && topic
                                    .partitions
                                    .values()
                                    .all(|p| p.leader.is_some() && p.isr.len() == in_sync)
                        })
                    })
            });
    }

    pub fn leader(&self, topic: &str, partition: i32) -> BrokerId {
        let ids = self.world.ids();
        let newest = ids
            .iter()
            .filter_map(|id| self.world.broker(*id))
            .filter_map(|broker| {
                let (_, topic) = broker.image().topic_named(&TopicName::from(topic))?;
                let state = topic.partitions.get(&partition.into())?;
                Some((state.leader_epoch, state.leader?))
            })
            .max();
        newest.expect("the partition has a leader").1
    }

    /// Sends a request on a new connection, and waits for the response.
    pub fn ask(&mut self, broker: BrokerId, version: i16, request: Request) -> Response {
        self.ask_all(broker, version, vec![request]).remove(0)
    }

    /// Sends requests of one API on a new connection, 1 ms apart, and only then waits for the
    /// responses.
    pub fn ask_all(
        &mut self,
        broker: BrokerId,
        version: i16,
        requests: Vec<Request>,
    ) -> Vec<Response> {
        let conn = self.world.connect(broker);
        let responses = self.ask_on(conn, version, requests);
        self.world.disconnect(conn);
        responses
    }

    /// Like `ask_all`, on a connection that stays open.
    pub fn ask_on(
        &mut self,
        conn: ClientConn,
        version: i16,
        requests: Vec<Request>,
    ) -> Vec<Response> {
        let (key, count): (ApiKey, _) = (requests[0].key(), requests.len());
        for (at, request) in requests.into_iter().enumerate() {
            if at > 0 {
                self.world.run_for(Duration::from_millis(1));
            }
            self.world.send(
                conn,
                encode_request(version, 1, Some("bench"), request).unwrap(),
            );
        }
        let mut responses = Vec::new();
        let until = self.world.now() + Duration::from_secs(30);
        let mut reader = FrameReader::new(100_000_000);
        loop {
            while let Some(arrived) = self.world.pop_inbox() {
                match arrived {
                    ToClient::Bytes(from, bytes) if from == conn => reader.push(bytes),
                    ToClient::Closed(from) if from == conn => panic!("{key:?} v{version}: closed"),
                    _ => {}
                }
            }
            responses.extend(
                std::iter::from_fn(|| reader.next())
                    .map(|frame| decode_response(key, version, frame.unwrap()).unwrap().1),
            );
            if responses.len() == count {
                return responses;
            }
            assert!(self.world.step(until), "{key:?} v{version}: no answer");
        }
    }

    pub fn create_topic_through(
        &mut self,
        broker: BrokerId,
        name: &str,
        partitions: i32,
        replication: i16,
    ) {
        let topic = create_topics_request::CreatableTopic::default()
            .with_name(tabmq_protocol::messages::TopicName(StrBytes::from_string(
                name.to_owned(),
            )))
            .with_num_partitions(partitions)
            .with_replication_factor(replication);
        let request = CreateTopicsRequest::default()
            .with_topics(vec![topic])
            .with_timeout_ms(5000);
        let Response::CreateTopics(response) = self.ask(broker, 7, request.into()) else {
            panic!()
        };
        assert_eq!(
            response.topics[0].error_code, 0,
            "{:?}",
            response.topics[0].error_message
        );
    }

    /// Produces a record with acks=all. Returns its offset.
    pub fn produce(&mut self, broker: BrokerId, topic: &str, partition: i32, value: &[u8]) -> i64 {
        let (code, offset) = self.try_produce(broker, topic, partition, value, -1);
        assert_eq!(code, 0);
        offset
    }

    pub fn try_produce(
        &mut self,
        broker: BrokerId,
        topic: &str,
        partition: i32,
        value: &[u8],
        acks: i16,
    ) -> (i16, i64) {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.push(self.world.now().as_timestamp(), None, Some(value), &[]);
        let data = produce_request::PartitionProduceData::default()
            .with_index(partition)
            .with_records(Some(builder.build()));
        let topic = produce_request::TopicProduceData::default()
            .with_name(tabmq_protocol::messages::TopicName(StrBytes::from_string(
                topic.to_owned(),
            )))
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(acks)
            .with_timeout_ms(5000)
            .with_topic_data(vec![topic]);
        let Response::Produce(response) = self.ask(broker, 9, request.into()) else {
            panic!()
        };
        let answer = &response.responses[0].partition_responses[0];
        (answer.error_code, answer.base_offset)
    }

    /// Sends a produce with acks=0 to the leader of partition 0.
    pub fn send_produce(&mut self, topic: &str, value: &str) {
        let leader = self.leader(topic, 0);
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.push(
            self.world.now().as_timestamp(),
            None,
            Some(value.as_bytes()),
            &[],
        );
        let data =
            produce_request::PartitionProduceData::default().with_records(Some(builder.build()));
        let topic = produce_request::TopicProduceData::default()
            .with_name(tabmq_protocol::messages::TopicName(StrBytes::from_string(
                topic.to_owned(),
            )))
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default().with_topic_data(vec![topic]);
        let conn = self.world.connect(leader);
        self.world.send(
            conn,
            encode_request(9, 1, Some("bench"), request.into()).unwrap(),
        );
    }

    /// The values of all records in a partition.
    pub fn fetch(&mut self, broker: BrokerId, topic: &str, partition: i32) -> Vec<Vec<u8>> {
        all_values(self.fetch_as(broker, topic, partition, 0))
    }

    /// The same from the partition's leader, also if its preferred leader takes over just now.
    pub fn fetch_from_leader(&mut self, topic: &str, partition: i32) -> Vec<Vec<u8>> {
        let mut data = self.fetch_as(self.leader(topic, partition), topic, partition, 0);
        if data.error_code == tabmq_protocol::ErrorCode::NotLeaderOrFollower.code() {
            self.world.run_for(Duration::from_secs(1));
            data = self.fetch_as(self.leader(topic, partition), topic, partition, 0);
        }
        all_values(data)
    }

    /// The values that a consumer with `read_committed` reads from a partition.
    pub fn fetch_committed(
        &mut self,
        broker: BrokerId,
        topic: &str,
        partition: i32,
    ) -> Vec<Vec<u8>> {
        let data = self.fetch_as(broker, topic, partition, 1);
        assert_eq!(data.error_code, 0);
        let bytes: Bytes = data.records.unwrap_or_default();
        let mut aborted = data
            .aborted_transactions
            .expect("read_committed gets a list");
        aborted.sort_by_key(|one| one.first_offset);
        let mut skipped = BTreeSet::new();
        let mut read = Vec::new();
        for (header, range) in batch::batches(&bytes).map(Result::unwrap) {
            while aborted
                .first()
                .is_some_and(|one| one.first_offset <= header.base_offset.0)
            {
                skipped.insert(aborted.remove(0).producer_id.0);
            }
            let producer = header
                .producer_id
                .map(|id| id.0)
                .filter(|_| header.is_transactional());
            if header.is_control() {
                producer.map(|id| skipped.remove(&id));
            } else if producer.is_none_or(|id| !skipped.contains(&id)) {
                read.extend(values(&bytes.slice(range)));
            }
        }
        read
    }

    fn fetch_as(
        &mut self,
        broker: BrokerId,
        topic: &str,
        partition: i32,
        isolation_level: i8,
    ) -> fetch_response::PartitionData {
        self.fetch_at(broker, topic, partition, 0, isolation_level)
    }

    pub fn fetch_at(
        &mut self,
        broker: BrokerId,
        topic: &str,
        partition: i32,
        offset: i64,
        isolation_level: i8,
    ) -> fetch_response::PartitionData {
        let asked = fetch_request::FetchPartition::default()
            .with_partition(partition)
            .with_fetch_offset(offset)
            .with_partition_max_bytes(1 << 20);
        let topic = fetch_request::FetchTopic::default()
            .with_topic(tabmq_protocol::messages::TopicName(StrBytes::from_string(
                topic.to_owned(),
            )))
            .with_partitions(vec![asked]);
        let request = FetchRequest::default()
            .with_max_wait_ms(1000)
            .with_min_bytes(1)
            .with_max_bytes(1 << 20)
            .with_isolation_level(isolation_level)
            .with_topics(vec![topic]);
        let Response::Fetch(mut response) = self.ask(broker, 11, request.into()) else {
            panic!()
        };
        response.responses.remove(0).partitions.remove(0)
    }
}

pub fn all_values(data: fetch_response::PartitionData) -> Vec<Vec<u8>> {
    assert_eq!(data.error_code, 0);
    let bytes: Bytes = data.records.unwrap_or_default();
    let found = batch::batches(&bytes)
        .map(Result::unwrap)
        .filter(|(header, _)| !header.is_control());
    found
        .flat_map(|(_, range)| values(&bytes.slice(range)))
        .collect()
}

fn values(batch: &Bytes) -> Vec<Vec<u8>> {
    decode_records(batch)
        .unwrap()
        .into_iter()
        .map(|record| record.value.unwrap().to_vec())
        .collect()
}
