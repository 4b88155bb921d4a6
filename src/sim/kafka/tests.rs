//! Tests that the work for a backlog grows linearly with the number of its partitions. The work is
//! measured as the searches in maps, by the broker and the client together.

use bytes::Bytes;

use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::sorted::SEARCHES;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Compression, TopicName};
use tabmq_client::*;

use super::audit::committed_reader;
use super::clients::{Clients, Handle};
use super::{Latencies, World};

const BROKER: BrokerId = BrokerId(1);
const WAIT: Duration = Duration::from_secs(10);

struct Backlog {
    world: World,
    clients: Clients,
}

fn client() -> ClientOptions {
    let bootstrap = vec![("broker-1".to_owned(), 9092)];
    ClientOptions {
        client_id: "client".to_owned(),
        bootstrap,
        request_timeout: WAIT,
    }
}

fn topics() -> Vec<TopicName> {
    vec![TopicName::from("tasks")]
}

impl Backlog {
    /// A topic with one record in each partition.
    fn new(partitions: i32) -> Self {
        let mut config = BrokerConfig::new(Profile::Lab, BROKER, vec![BROKER]);
        config.cluster_id = "sim".to_owned();
        config
            .set("num.partitions", &partitions.to_string())
            .unwrap();
        for name in [
            "min.insync.replicas",
            "default.replication.factor",
            "offsets.topic.replication.factor",
            "share.coordinator.state.topic.replication.factor",
            "share.coordinator.state.topic.min.isr",
        ] {
            config.set(name, "1").unwrap();
        }
        let mut world = World::new(
            1,
            Instant(1_800_000_000_000),
            vec![config],
            Latencies::default(),
        );
        world.run_until(WAIT, "the broker runs", |world| {
            world.broker(BROKER).is_some_and(|one| one.is_running())
        });
        let mut backlog = Self {
            world,
            clients: Clients::default(),
        };

        let admin = backlog.clients.add(Admin::new(client(), WAIT));
        let earliest = [(
            "share.auto.offset.reset".to_owned(),
            Some("earliest".to_owned()),
        )];
        let resources = vec![(32, "group".to_owned(), earliest.into_iter().collect())];
        backlog.answer(
            &admin,
            AdminCall::AlterConfigs {
                resources,
                validate_only: false,
            },
        );

        let options = ProducerOptions {
            client: client(),
            idempotent: false,
            partitioner: Partitioner::Sticky,
            linger: Duration::ZERO,
            in_flight_max: tabmq_client::IN_FLIGHT_MAX,
            batch_bytes: 1024,
            buffer_bytes: 1 << 22,
            delivery_timeout: WAIT,
            transactional: None,
            create_topics: true,
        };
        let producer = backlog.clients.add(Producer::new(options, 1));
        let value = Some(Bytes::from_static(b"task"));
        let record = |at| ProducerRecord {
            partition: Some(at),
            value: value.clone(),
            ..ProducerRecord::default()
        };
        let topics = vec![(topics().remove(0), (0..partitions).map(record).collect())];
        backlog.answer(
            &producer,
            ProducerCall::Send {
                topics,
                acks: -1,
                compression: Compression::None,
                timeout: None,
            },
        );
        backlog
    }

    fn answer<C: Client>(&mut self, client: &Handle<C>, call: C::Call) -> C::Reply {
        let id = client.call(&mut self.world, call);
        assert!(self.clients.run_until(&mut self.world, 2 * WAIT, |_| {
            !client.look().unanswered().contains(&id)
        }));
        client.take_replies().pop().unwrap().2.unwrap()
    }
}

/// `read` takes one record of each partition, and returns their partitions.
fn assert_linear(read: fn(&mut Backlog, usize) -> Vec<i32>) {
    let [few, many] = [250, 1000].map(|partitions| {
        let mut backlog = Backlog::new(partitions);
        let before = SEARCHES.get();
        let mut received_partitions = read(&mut backlog, partitions as usize);
        received_partitions.sort_unstable();
        assert_eq!(received_partitions, (0..partitions).collect::<Vec<_>>());
        SEARCHES.get() - before
    });
    assert!(
        many < 6 * few,
        "{few} searches, and {many} for four times as many partitions"
    );
}

#[test]
fn a_share_consumer_works_off_many_partitions_in_linear_time() {
    assert_linear(|backlog, count| {
        let member = backlog.clients.add(ShareConsumer::new(ShareOptions {
            client: client(),
            group_id: "group".to_owned(),
            member_id: "member".to_owned(),
            records_max: 2000,
            strict_limit: true,
            fetch_wait: Duration::from_millis(500),
            create_topics: false,
            extends_locks: true,
            is_end_uncounted: false,
        }));
        backlog.answer(&member, ShareCall::Subscribe(topics()));
        backlog.answer(&member, ShareCall::Start);
        let mut received_partitions = Vec::new();
        while received_partitions.len() < count {
            let reply = backlog.answer(
                &member,
                ShareCall::Poll {
                    records_max: 1,
                    wait: WAIT,
                },
            );
            let ShareReply::Batches(batches) = reply else {
                panic!("{reply:?}")
            };
            received_partitions.push(batches[0].batch.partition);
            let delivery = batches[0].first_delivery;
            backlog.answer(
                &member,
                ShareCall::Finish {
                    delivery,
                    outcome: Outcome::Accept,
                },
            );
        }
        backlog.answer(&member, ShareCall::Close);
        let is_lost = |(_, event): &(_, _)| matches!(event, ConsumerEvent::NotAcknowledged { .. });
        assert!(!member.take_events().iter().any(is_lost));
        received_partitions
    });
}

#[test]
fn a_consumer_works_off_many_partitions_in_linear_time() {
    assert_linear(|backlog, count| {
        let member = backlog.clients.add(Consumer::new(ConsumerOptions {
            group_id: Some("readers".to_owned()),
            assignors: vec![Strategy::Own(Assignor::Range)],
            session_timeout: WAIT,
            auto_commit: Some(WAIT),
            fetch_bytes: 1 << 20,
            ..committed_reader(client())
        }));
        backlog.answer(
            &member,
            ConsumerCall::Subscribe {
                topics: topics(),
                from_beginning: true,
            },
        );
        backlog.answer(&member, ConsumerCall::Start);
        let mut received_partitions = Vec::new();
        while received_partitions.len() < count {
            let reply = backlog.answer(
                &member,
                ConsumerCall::Poll {
                    batches_max: 1,
                    wait: WAIT,
                },
            );
            let ConsumerReply::Batches(batches) = reply else {
                panic!("{reply:?}")
            };
            let topic = batches[0].topic.clone();
            let partition = batches[0].partition;
            received_partitions.push(partition);
            backlog.answer(
                &member,
                ConsumerCall::Processed {
                    topic,
                    partition,
                    next: 1,
                },
            );
        }
        backlog.answer(&member, ConsumerCall::Close);
        assert_eq!(member.look().machine().uncommitted(), []);
        received_partitions
    });
}
