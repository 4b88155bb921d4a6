//! Sends requests about transactions, consumer groups and share groups to a running broker.
//! Whatever their fields are, the broker does not panic or loop, its responses can be read, and it
//! starts again from what it has stored.
//!
//! An input is a list of requests, each after a byte with its length. An empty request lets time
//! pass.

use bytes::Bytes;
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_broker::Broker;
use tabmq_protocol::frame::FrameReader;
use tabmq_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use tabmq_protocol::messages::{self, CreateTopicsRequest, FindCoordinatorRequest, ProduceRequest};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{
    Request, Response, StrBytes, decode_request, decode_response, encode_request,
};
use tabmq_sim::{ClientConn, Latencies, ToClient, World};

use super::script::Script;

const BROKER: BrokerId = BrokerId(1);
/// Stands for the id of the topic `fields`.
const TOPIC_ID: [u8; 16] = [b'T'; 16];
const REQUESTS_MAX: usize = 24;
/// Longer than the locks of records.
const PAUSE: Duration = Duration::from_millis(1200);
const CONFIGS: [(&str, &str); 10] = [
    ("offsets.topic.num.partitions", "1"),
    ("offsets.topic.replication.factor", "1"),
    ("transaction.state.log.num.partitions", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("group.share.min.record.lock.duration.ms", "1000"),
    ("group.share.record.lock.duration.ms", "1000"),
];

pub fn run(data: &[u8]) {
    responses(data);
}

/// The responses that have an error.
pub fn refusals(data: &[u8]) -> Vec<Response> {
    let has_error = |text: String| {
        text.split("error_code: ")
            .skip(1)
            .any(|rest| !rest.starts_with('0'))
    };
    responses(data)
        .into_iter()
        .filter(|response| has_error(format!("{response:?}")))
        .collect()
}

/// The valid requests of `tests/clients/kafka/beside-kafka/requests.txt`, as
/// `WrongFields.java --frames` prints them.
pub fn seeds() -> Vec<Vec<u8>> {
    let byte =
        |line: &str, at: usize| u8::from_str_radix(&line[at..at + 2], 16).expect("the file is hex");
    let bytes = |line: &str| {
        (0..line.len())
            .step_by(2)
            .map(|at| byte(line, at))
            .collect()
    };
    include_str!("requests.txt").lines().map(bytes).collect()
}

/// True for the keys of records, groups and transactions. Other requests may rightly stop the
/// broker.
fn is_fuzzed(key: i16) -> bool {
    matches!(key, 0..=2 | 8..=16 | 22 | 24..=28 | 42 | 47 | 61 | 65 | 66 | 68 | 69 | 76..=79 | 83..=87 | 90..=92)
}

fn responses(data: &[u8]) -> Vec<Response> {
    thread_local! {
    static NEW: Client = Client::of_new_broker();
    }
    let mut client = NEW.with(Client::clone);
    let topic = client
        .world
        .broker(BROKER)
        .and_then(|broker| broker.image().topic_named(&"fields".into()));
    let topic_id = topic.expect("the topic was created").0.0;
    let mut data = data.to_vec();
    while let Some(at) = data
        .windows(TOPIC_ID.len())
        .position(|bytes| bytes == TOPIC_ID)
    {
        data[at..at + TOPIC_ID.len()].copy_from_slice(topic_id.as_bytes());
    }
    let mut script = Script(&data);
    let mut responses = Vec::new();
    for frame in
        std::iter::from_fn(|| (!script.is_over()).then(|| script.bytes())).take(REQUESTS_MAX)
    {
        match decode_request(Bytes::copy_from_slice(frame)) {
            Ok(read) if is_fuzzed(read.key as i16) => {
                responses.extend(client.ask(read.version, read.body))
            }
            _ if frame.is_empty() => client.world.run_for(PAUSE),
            _ => {}
        }
    }
    client.world.crash(BROKER);
    client.world.start(BROKER);
    wait_for_broker(&mut client.world);
    client.world.run_for(PAUSE / 4);
    responses
}

fn wait_for_broker(world: &mut World) {
    world.run_until(10 * PAUSE, "the broker runs", |world| {
        world.broker(BROKER).is_some_and(Broker::is_running)
    });
}

#[derive(Clone)]
struct Client {
    world: World,
    conn: ClientConn,
}

impl Client {
    /// Starts a broker with its coordinators, two topics and some records.
    fn of_new_broker() -> Self {
        let mut config = BrokerConfig::new(Profile::Lab, BROKER, vec![BROKER]);
        CONFIGS
            .iter()
            .for_each(|(name, value)| config.set(name, value).expect("the config is valid"));
        let mut world = World::new(
            1,
            Instant(1_800_000_000_000),
            vec![config],
            Latencies::default(),
        );
        wait_for_broker(&mut world);
        let mut client = Client {
            conn: world.connect(BROKER),
            world,
        };
        let text = |text: &str| StrBytes::from_string(text.to_owned());
        let topic =
            messages::create_topics_request::CreatableTopic::default().with_num_partitions(2);
        let topics = ["fields", "marked"].map(|name| {
            topic
                .clone()
                .with_name(text(name).into())
                .with_replication_factor(1)
        });
        client.ask(
            7,
            CreateTopicsRequest::default()
                .with_topics(topics.into())
                .with_timeout_ms(1000)
                .into(),
        );
        let find = FindCoordinatorRequest::default()
            .with_coordinator_keys(vec![text("g:VFRUVFRUVFRUVFRUVFRUVA:0")]);
        for key_type in 0..3 {
            client.ask(6, find.clone().with_key_type(key_type).into());
        }
        client.world.run_for(PAUSE / 4);
        let mut batch = BatchBuilder::new(BatchOptions::default());
        for _ in 0..5 {
            batch.push(client.world.now().as_timestamp(), None, Some(b"value"), &[]);
        }
        let records = PartitionProduceData::default().with_records(Some(batch.build()));
        let topic = TopicProduceData::default()
            .with_name(text("fields").into())
            .with_partition_data(vec![records]);
        client.ask(
            9,
            ProduceRequest::default()
                .with_acks(1)
                .with_timeout_ms(1000)
                .with_topic_data(vec![topic])
                .into(),
        );
        client
    }

    /// `None` if the request waits for long, or the broker closes the connection. The next request
    /// then has a new one.
    fn ask(&mut self, version: i16, request: Request) -> Option<Response> {
        let key = request.key();
        let until = self.world.now() + PAUSE;
        self.world.send(
            self.conn,
            encode_request(version, 1, None, request).expect("read, so it can be written"),
        );
        let mut reader = FrameReader::new(usize::MAX / 2);
        while self.world.step(until) {
            if let Some(ToClient::Bytes(conn, bytes)) = self.world.pop_inbox()
                && conn == self.conn
            {
                reader.push(bytes);
            }
            if let Some(frame) = reader.next() {
                let response = decode_response(key, version, frame.expect("a response is a frame"));
                return Some(response.expect("a response can be read").1);
            }
        }
        self.conn = self.world.connect(BROKER);
        None
    }
}
