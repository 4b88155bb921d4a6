//! `TcpCluster`, with requests that the crate kafka-protocol encodes.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::{Duration, Instant};

use bytes::Bytes;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::{MetadataRequest, MetadataResponse, RequestHeader, TopicName};
use kafka_protocol::protocol::{Decodable, Encodable};
use tabmq::{ErrorKind, Profile, TcpCluster};

fn connect(cluster: &TcpCluster, broker: i32) -> TcpStream {
    let stream = TcpStream::connect(
        cluster
            .bootstrap_servers()
            .split(',')
            .nth(broker as usize - 1)
            .unwrap(),
    )
    .unwrap();
    stream
        .set_read_timeout(Some(Duration::from_secs(60)))
        .unwrap();
    stream
}

fn metadata(stream: &mut TcpStream, creates: bool) -> io::Result<MetadataResponse> {
    let topic = MetadataRequestTopic::default().with_name(Some(TopicName("orders".into())));
    let mut frame = Vec::new();
    RequestHeader::default()
        .with_request_api_key(3)
        .with_request_api_version(4)
        .encode(&mut frame, 1)
        .unwrap();
    let request = MetadataRequest::default()
        .with_topics(Some(vec![topic]))
        .with_allow_auto_topic_creation(creates);
    request.encode(&mut frame, 4).unwrap();
    stream.write_all(&[&(frame.len() as u32).to_be_bytes(), &frame[..]].concat())?;
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    frame.resize(u32::from_be_bytes(length) as usize, 0);
    stream.read_exact(&mut frame)?;
    Ok(MetadataResponse::decode(&mut Bytes::from(frame).slice(4..), 4).unwrap())
}

/// The leader of `orders`, once so many replicas are in sync.
fn leader(stream: &mut TcpStream, creates: bool, in_sync: usize) -> i32 {
    let begun = Instant::now();
    loop {
        match &metadata(stream, creates).unwrap().topics[0].partitions[..] {
            [partition] if partition.isr_nodes.len() == in_sync => return partition.leader_id.0,
            partitions => assert!(begun.elapsed().as_secs() < 60, "{partitions:?}"),
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn with_the_test_profile_the_first_request_for_a_new_topic_succeeds() {
    let cluster = TcpCluster::builder().test_profile().start().unwrap();
    let response = metadata(&mut connect(&cluster, 1), true).unwrap();
    assert_eq!(response.topics[0].error_code, 0);

    let cluster = TcpCluster::builder()
        .test_profile()
        .profile(Profile::Lab)
        .start()
        .unwrap();
    let response = metadata(&mut connect(&cluster, 1), true).unwrap();
    assert_ne!(response.topics[0].error_code, 0);
}

#[test]
fn a_killed_leader_is_replaced_and_a_topic_outlasts_the_end_of_all_brokers() {
    let builder = TcpCluster::builder()
        .brokers(3)
        .profile(Profile::Lab)
        .config("broker.session.timeout.ms", 3000);
    let cluster = builder
        .config("default.replication.factor", 3)
        .config("num.partitions", 1)
        .start()
        .unwrap();
    assert_eq!(
        metadata(&mut connect(&cluster, 3), false)
            .unwrap()
            .brokers
            .len(),
        3
    );
    let killed = leader(&mut connect(&cluster, 1), true, 3);
    let mut open = connect(&cluster, killed);
    metadata(&mut open, false).unwrap();

    cluster.kill(killed).unwrap();
    assert!(
        metadata(&mut open, false).is_err()
            && metadata(&mut connect(&cluster, killed), false).is_err()
    );
    assert_ne!(
        leader(&mut connect(&cluster, killed % 3 + 1), false, 2),
        killed
    );
    cluster.start(killed).unwrap();
    leader(&mut connect(&cluster, killed), false, 3);

    (1..=3).try_for_each(|broker| cluster.kill(broker)).unwrap();
    (1..=3)
        .try_for_each(|broker| cluster.start(broker))
        .unwrap();
    assert!(leader(&mut connect(&cluster, 1), false, 3) > 0);
}

#[test]
fn wrong_options_and_calls_name_their_cause() {
    let cluster = TcpCluster::builder().start().unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let builder = TcpCluster::builder;
    for (error, kind, words) in [
        (
            builder().brokers(0).start().unwrap_err(),
            ErrorKind::InvalidInput,
            "from 1 to 9",
        ),
        (
            builder().brokers(2).port(u16::MAX).start().unwrap_err(),
            ErrorKind::InvalidInput,
            "too few ports",
        ),
        (
            builder()
                .config("num.partitions", "many")
                .start()
                .unwrap_err(),
            ErrorKind::InvalidInput,
            "num.partitions",
        ),
        (
            builder()
                .port(taken.local_addr().unwrap().port())
                .start()
                .unwrap_err(),
            ErrorKind::Start,
            "cannot listen",
        ),
        (
            cluster.kill(2).unwrap_err(),
            ErrorKind::InvalidInput,
            "there is no broker 2",
        ),
        (
            cluster.start(1).unwrap_err(),
            ErrorKind::InvalidInput,
            "broker 1 is running",
        ),
    ] {
        assert!(
            error.kind() == kind && error.to_string().contains(words),
            "{error:?}"
        );
    }
}

#[test]
fn an_authorizer_checks_its_clients_as_anonymous() {
    for (super_users, error) in [("User:admin", 29), ("User:admin; User:ANONYMOUS", 3)] {
        let cluster = TcpCluster::builder()
            .config(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            )
            .config("super.users", super_users)
            .start()
            .unwrap();
        let response = metadata(&mut connect(&cluster, 1), false).unwrap();
        assert_eq!(response.topics[0].error_code, error, "{super_users}");
    }

    let unknown = TcpCluster::builder().config("authorizer.class.name", "com.example.Authorizer");
    assert!(unknown.start().is_err());
}
