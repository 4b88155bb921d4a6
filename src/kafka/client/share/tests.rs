//! A share consumer alone: there is no broker, and each test answers its requests.

use bytes::{Bytes, BytesMut};

use tabmq_base::types::{BrokerId, Offset, Uuid};
use tabmq_protocol::batch::set_base_offset;
use tabmq_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use tabmq_protocol::messages::share_acknowledge_response::{
    PartitionData as Acknowledged, ShareAcknowledgeTopicResponse,
};
use tabmq_protocol::messages::share_fetch_response::{
    AcquiredRecords, PartitionData, ShareFetchableTopicResponse,
};
use tabmq_protocol::messages::share_group_heartbeat_response::{
    Assignment as Assigned, TopicPartitions,
};
use tabmq_protocol::messages::{
    self, MetadataResponse, ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest,
    ShareFetchResponse, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse,
};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ErrorCode, Request, StrBytes};

use super::super::{ClientOptions, wire_topic};
use super::*;

const TOPIC: Uuid = Uuid::from_u128(7);
const LOCK: Duration = Duration::from_secs(30);
const NOW: Duration = Duration::ZERO;

struct Alone {
    now: Instant,
    consumer: ShareConsumer,
    next_call: u64,
    replies: Vec<(CallId, Result<ShareReply, ClientError>)>,
    events: Vec<ConsumerEvent>,
    heartbeats: Vec<(Tag, ShareGroupHeartbeatRequest)>,
}

impl Alone {
    /// A member that knows its coordinator, and its request to join. Broker 1 leads both partitions
    /// of its topic.
    fn joining() -> (Self, Tag) {
        let options = ShareOptions {
            client: ClientOptions {
                client_id: "alone".to_owned(),
                bootstrap: vec![("broker".to_owned(), 9092)],
                request_timeout: Duration::from_secs(30),
            },
            group_id: "workers".to_owned(),
            member_id: "me".to_owned(),
            records_max: 500,
            strict_limit: false,
            fetch_wait: ms(500),
            create_topics: false,
            extends_locks: true,
            is_end_uncounted: false,
        };
        let consumer = ShareConsumer::new(options);
        let mut alone = Self {
            now: Instant(1_000_000),
            consumer,
            next_call: 1,
            replies: Vec::new(),
            events: Vec::new(),
            heartbeats: Vec::new(),
        };
        let partitions = (0..2).map(|index| {
            MetadataResponsePartition::default()
                .with_partition_index(index)
                .with_leader_id(messages::BrokerId(1))
        });
        let topic = MetadataResponseTopic::default()
            .with_name(Some(wire_topic("images")))
            .with_topic_id(TOPIC)
            .with_partitions(partitions.collect());
        let broker = MetadataResponseBroker::default()
            .with_node_id(messages::BrokerId(1))
            .with_host(StrBytes::from_static_str("broker"))
            .with_port(9092);
        let metadata = MetadataResponse::default()
            .with_brokers(vec![broker])
            .with_topics(vec![topic]);
        alone.consumer.net.learn(alone.now, metadata);
        alone
            .consumer
            .coordinator
            .found(&mut alone.consumer.net, BrokerId(1), "broker", 9092);
        alone.call(ShareCall::Subscribe(vec![TopicName::from("images")]));
        alone.call(ShareCall::Start);
        let joins = alone.heartbeat_after(NOW);
        assert_eq!(
            (joins.1.member_epoch, joins.1.member_id.as_str()),
            (0, "me")
        );
        assert_eq!(
            joins.1.subscribed_topic_names,
            Some(vec![wire_topic("images")])
        );
        (alone, joins.0)
    }

    /// A member that has partition 0 of its topic, but has fetched nothing yet.
    fn joined() -> Self {
        let (mut alone, joins) = Self::joining();
        alone.answer(joins, beat(1, Some(&[0])));
        alone
    }

    /// Like `joined`, with its session open and a poll for `records_max` records. Its second fetch
    /// is the result.
    fn polling(records_max: usize) -> (Self, (Tag, ShareFetchRequest)) {
        let mut alone = Self::joined();
        assert!(
            matches!(alone.events.last(), Some(ConsumerEvent::Assigned { .. })),
            "{:?}",
            alone.events
        );
        alone.events.clear();
        assert!(alone.requests().is_empty(), "a fetch for nobody");
        alone.poll(records_max);
        let (tag, opens) = alone.fetch();
        assert_eq!((opens.share_session_epoch, read_in(&opens)), (0, vec![0]));
        alone.answer(tag, ShareFetchResponse::default());
        let fetch = alone.fetch();
        (alone, fetch)
    }

    fn call(&mut self, call: ShareCall) -> CallId {
        let id = CallId(self.next_call);
        self.next_call += 1;
        self.consumer.handle(self.now, ClientInput::Call(id, call));
        self.collect();
        id
    }

    fn poll(&mut self, records_max: usize) {
        self.call(ShareCall::Poll {
            records_max,
            wait: Duration::from_secs(1000),
        });
    }

    fn finish(&mut self, delivery: u64, outcome: Outcome) {
        self.call(ShareCall::Finish { delivery, outcome });
    }

    fn collect(&mut self) {
        loop {
            match self.consumer.poll_output() {
                ClientOutput::Reply(id, result) => self.replies.push((id, result)),
                ClientOutput::Event(event) => self.events.push(event),
                ClientOutput::Net(_) => {}
                ClientOutput::Wait(_) => return,
            }
        }
    }

    fn after(&mut self, time: Duration) {
        self.now = self.now + time;
        self.consumer.handle(self.now, ClientInput::Tick);
        self.collect();
    }

    /// The requests since the last call, without heartbeats and those for metadata.
    fn requests(&mut self) -> Vec<(Tag, Request)> {
        let mut requests = Vec::new();
        for (tag, request) in self.consumer.net.take_unsent() {
            match request {
                Request::Metadata(_) => {}
                Request::ShareGroupHeartbeat(body) => self.heartbeats.push((tag, body)),
                _ => requests.push((tag, request)),
            }
        }
        requests
    }

    fn request(&mut self) -> (Tag, Request) {
        let mut requests = self.requests();
        assert_eq!(requests.len(), 1, "{requests:?}");
        requests.remove(0)
    }

    fn fetch(&mut self) -> (Tag, ShareFetchRequest) {
        match self.request() {
            (tag, Request::ShareFetch(body)) => (tag, body),
            other => panic!("{other:?}"),
        }
    }

    fn acknowledge(&mut self) -> (Tag, ShareAcknowledgeRequest) {
        match self.request() {
            (tag, Request::ShareAcknowledge(body)) => (tag, body),
            other => panic!("{other:?}"),
        }
    }

    fn heartbeat_after(&mut self, time: Duration) -> (Tag, ShareGroupHeartbeatRequest) {
        self.after(time);
        let others = self.requests();
        assert!(others.is_empty(), "{others:?}");
        self.heartbeats.pop().expect("a heartbeat")
    }

    fn answer(&mut self, tag: Tag, response: impl Into<Response>) {
        self.consumer
            .on_response(self.now, tag, Ok(response.into()));
        self.after(NOW);
    }

    /// The records of the last poll: offset, delivery and delivery count of each.
    fn records(&mut self) -> Vec<(i64, u64, i16)> {
        let batches = self.replies.drain(..).filter_map(|(_, reply)| match reply {
            Ok(ShareReply::Batches(batches)) => Some(batches),
            _ => None,
        });
        let each = batches.flatten().flat_map(|batch| {
            let first = batch.first_delivery;
            let count = batch.delivery_count;
            let records = batch.batch.records.into_iter().enumerate();
            records.map(move |(at, record)| (record.offset.0, first + at as u64, count))
        });
        each.collect()
    }
}

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn beat(epoch: i32, assigned: Option<&[i32]>) -> ShareGroupHeartbeatResponse {
    let assigned = assigned.map(|partitions| {
        let topic = TopicPartitions::default()
            .with_topic_id(TOPIC)
            .with_partitions(partitions.to_vec());
        Assigned::default().with_topic_partitions(vec![topic])
    });
    ShareGroupHeartbeatResponse::default()
        .with_member_epoch(epoch)
        .with_heartbeat_interval_ms(1_000_000)
        .with_assignment(assigned)
}

/// One batch of `count` records from offset `base`.
fn batch(base: i64, count: usize) -> Bytes {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for _ in 0..count {
        builder.push(1, None, Some(b"image"), &[]);
    }
    let mut bytes = BytesMut::from(&builder.build()[..]);
    set_base_offset(&mut bytes, Offset(base));
    bytes.freeze()
}

/// Records of partition 0, with the acquired ranges: first offset, last offset, delivery count.
fn fetched(records: Bytes, acquired: &[(i64, i64, i16)]) -> ShareFetchResponse {
    let acquired = acquired.iter().map(|(first, last, count)| {
        AcquiredRecords::default()
            .with_first_offset(*first)
            .with_last_offset(*last)
            .with_delivery_count(*count)
    });
    answers(
        PartitionData::default()
            .with_records(records)
            .with_acquired_records(acquired.collect()),
    )
}

fn answers(partition: PartitionData) -> ShareFetchResponse {
    let topic = ShareFetchableTopicResponse::default()
        .with_topic_id(TOPIC)
        .with_partitions(vec![partition]);
    ShareFetchResponse::default()
        .with_acquisition_lock_timeout_ms(LOCK.as_millis() as i32)
        .with_responses(vec![topic])
}

/// The partitions that a fetch adds to its session.
fn read_in(fetch: &ShareFetchRequest) -> Vec<i32> {
    let partitions = fetch.topics.iter().flat_map(|topic| &topic.partitions);
    partitions
        .map(|partition| partition.partition_index)
        .collect()
}

/// The acknowledgements of a fetch: first offset, last offset, types.
fn acks_of(fetch: &ShareFetchRequest) -> Vec<(i64, i64, Vec<i8>)> {
    let partitions = fetch.topics.iter().flat_map(|topic| &topic.partitions);
    let batches = partitions.flat_map(|partition| &partition.acknowledgement_batches);
    batches
        .map(|batch| {
            (
                batch.first_offset,
                batch.last_offset,
                batch.acknowledge_types.clone(),
            )
        })
        .collect()
}

fn acks_in(request: &ShareAcknowledgeRequest) -> Vec<(i64, i64, Vec<i8>)> {
    let partitions = request.topics.iter().flat_map(|topic| &topic.partitions);
    let batches = partitions.flat_map(|partition| &partition.acknowledgement_batches);
    batches
        .map(|batch| {
            (
                batch.first_offset,
                batch.last_offset,
                batch.acknowledge_types.clone(),
            )
        })
        .collect()
}

fn lost_offsets(events: &[ConsumerEvent]) -> Vec<i64> {
    let lost = events.iter().filter_map(|event| match event {
        ConsumerEvent::NotAcknowledged { error, offsets } => {
            assert_eq!(
                (error.topic.as_deref(), error.partition),
                (Some("images"), Some(0))
            );
            Some(offsets.clone())
        }
        _ => None,
    });
    lost.flatten().collect()
}

#[test]
fn a_group_of_another_kind_refuses_the_member_for_good() {
    let (mut alone, joins) = Alone::joining();
    let code = ErrorCode::GroupIdNotFound.code();
    alone.answer(
        joins,
        ShareGroupHeartbeatResponse::default().with_error_code(code),
    );
    assert!(
        matches!(&alone.events[..], [ConsumerEvent::Crashed(_)]),
        "{:?}",
        alone.events
    );
    alone.after(Duration::from_secs(100));
    alone.requests();
    assert!(alone.heartbeats.is_empty());
}

#[test]
fn a_member_without_partitions_soon_asks_again() {
    let (mut alone, joins) = Alone::joining();
    alone.answer(joins, beat(1, Some(&[])));
    let (tag, _) = alone.heartbeat_after(ms(500));
    alone.answer(tag, beat(1, Some(&[0])));
    alone.poll(1);
    assert_eq!(read_in(&alone.fetch().1), [0]);
}

#[test]
fn records_are_delivered_and_acknowledged_with_the_next_fetch() {
    let (mut alone, (tag, fetch)) = Alone::polling(10);
    assert_eq!(
        (
            fetch.share_session_epoch,
            fetch.max_wait_ms,
            read_in(&fetch)
        ),
        (1, 500, vec![])
    );
    // Records 3 and 4 belong to another member; 6 and 7 were removed by compaction.
    let mut records = BytesMut::from(&batch(0, 6)[..]);
    records.extend_from_slice(&batch(8, 1));
    alone.answer(tag, fetched(records.freeze(), &[(0, 2, 1), (5, 8, 2)]));
    assert_eq!(
        alone.records(),
        [(0, 0, 1), (1, 1, 1), (2, 2, 1), (5, 3, 2), (8, 4, 2)]
    );
    assert!(alone.requests().is_empty(), "nobody needs records");
    for (delivery, outcome) in [
        (0, Outcome::Accept),
        (1, Outcome::Accept),
        (2, Outcome::Release),
        (3, Outcome::Reject),
    ] {
        alone.finish(delivery, outcome);
    }
    alone.poll(10);
    let (tag, fetch) = alone.fetch();
    assert_eq!(fetch.share_session_epoch, 2);
    assert_eq!(
        acks_of(&fetch),
        [(0, 2, vec![1, 1, 2]), (5, 7, vec![3, 0, 0])]
    );
    assert!(
        fetch.max_wait_ms <= 50,
        "the handler of record 8 may finish soon"
    );
    alone.answer(tag, fetched(Bytes::new(), &[]));
    alone.finish(4, Outcome::Accept);
    let (_, fetch) = alone.fetch();
    assert_eq!(
        fetch.max_wait_ms, 50,
        "the fetch left before the record was finished"
    );
    assert!(alone.events.is_empty(), "{:?}", alone.events);
}

#[test]
fn a_fetch_waits_until_the_records_before_it_are_handed_out() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    alone.answer(tag, fetched(batch(0, 3), &[(0, 2, 1)]));
    assert_eq!(alone.records(), [(0, 0, 1)]);
    alone.poll(1);
    assert_eq!(alone.records(), [(1, 1, 1)]);
    alone.poll(5);
    assert_eq!(alone.records(), [(2, 2, 1)]);
    assert!(alone.requests().is_empty());
    alone.poll(5);
    alone.fetch();
}

#[test]
fn an_acknowledgement_does_not_wait_long_for_a_fetch() {
    let (mut alone, (tag, _)) = Alone::polling(2);
    alone.answer(tag, fetched(batch(0, 2), &[(0, 1, 1)]));
    alone.finish(0, Outcome::Accept);
    assert!(alone.requests().is_empty());
    alone.after(ms(50));
    let (tag, request) = alone.acknowledge();
    assert_eq!(
        (request.share_session_epoch, request.is_renew_ack),
        (2, false)
    );
    assert_eq!(acks_in(&request), [(0, 0, vec![1])]);
    alone.finish(1, Outcome::Accept);
    alone.after(ms(50));
    assert!(alone.requests().is_empty(), "one request at a time");
    alone.answer(tag, ShareAcknowledgeResponse::default());
    assert_eq!(alone.acknowledge().1.share_session_epoch, 3);
}

#[test]
fn locks_are_extended_until_their_records_are_finished() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    alone.answer(tag, fetched(batch(0, 2), &[(0, 1, 1)]));
    alone.after(LOCK / 2);
    let (tag, request) = alone.acknowledge();
    assert!(request.is_renew_ack);
    assert_eq!(
        acks_in(&request),
        [(0, 1, vec![4])],
        "also of the record that waits for the host"
    );
    alone.answer(tag, ShareAcknowledgeResponse::default());
    alone.finish(0, Outcome::Accept);
    let renew = alone.call(ShareCall::Acknowledge {
        delivery: 0,
        outcome: Outcome::Renew,
    });
    assert!(
        matches!(&alone.replies[..], [.., (id, Err(_))] if *id == renew),
        "it is finished"
    );
    alone.poll(1);
    let renew = alone.call(ShareCall::Acknowledge {
        delivery: 1,
        outcome: Outcome::Renew,
    });
    let (tag, request) = alone.acknowledge();
    assert_eq!(acks_in(&request), [(0, 1, vec![1, 4])]);
    assert!(alone.replies.iter().all(|(id, _)| *id != renew));
    alone.answer(tag, ShareAcknowledgeResponse::default());
    assert!(alone.replies.contains(&(renew, Ok(ShareReply::Done))));
}

#[test]
fn the_host_learns_of_records_whose_lock_had_expired() {
    let (mut alone, (tag, _)) = Alone::polling(2);
    alone.answer(tag, fetched(batch(0, 2), &[(0, 1, 1)]));
    alone.finish(0, Outcome::Accept);
    alone.poll(1);
    let (tag, _) = alone.fetch();
    let expired = ErrorCode::InvalidRecordState.code();
    alone.answer(
        tag,
        answers(PartitionData::default().with_acknowledge_error_code(expired)),
    );
    assert_eq!(lost_offsets(&alone.events), [0]);
    alone.events.clear();
    let (tag, _) = alone.fetch();
    alone.after(LOCK / 2);
    assert!(alone.requests().is_empty(), "one request at a time");
    alone.answer(tag, ShareFetchResponse::default());
    let (tag, _) = alone.acknowledge();
    let partition = Acknowledged::default().with_error_code(expired);
    let topic = ShareAcknowledgeTopicResponse::default()
        .with_topic_id(TOPIC)
        .with_partitions(vec![partition]);
    alone.answer(
        tag,
        ShareAcknowledgeResponse::default().with_responses(vec![topic]),
    );
    assert_eq!(lost_offsets(&alone.events), [1]);
}

#[test]
fn a_lost_session_is_opened_again_and_old_deliveries_count_no_more() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    alone.answer(tag, fetched(batch(0, 2), &[(0, 1, 1)]));
    alone.poll(2);
    alone.records();
    alone.poll(2);
    let (tag, _) = alone.fetch();
    let lost =
        ShareFetchResponse::default().with_error_code(ErrorCode::ShareSessionNotFound.code());
    alone.answer(tag, lost);
    assert_eq!(lost_offsets(&alone.events), [0, 1]);
    alone.after(ms(100));
    let (tag, fetch) = alone.fetch();
    assert_eq!(
        (fetch.share_session_epoch, read_in(&fetch), acks_of(&fetch)),
        (0, vec![0], vec![])
    );
    alone.answer(tag, fetched(batch(0, 1), &[(0, 0, 2)]));
    assert_eq!(alone.records(), [(0, 2, 2)]);
    alone.finish(0, Outcome::Accept);
    alone.after(ms(50));
    assert!(
        alone.requests().is_empty(),
        "the first delivery of record 0 has ended"
    );
    alone.finish(2, Outcome::Accept);
    alone.after(ms(50));
    assert_eq!(acks_in(&alone.acknowledge().1), [(0, 0, vec![1])]);
}

#[test]
fn a_new_assignment_takes_effect_at_once_and_records_in_hand_are_still_acknowledged() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    alone.answer(tag, fetched(batch(0, 1), &[(0, 0, 1)]));
    let (tag, _) = alone.heartbeat_after(HEARTBEAT);
    alone.answer(tag, beat(2, Some(&[1])));
    let events: Vec<_> = alone
        .events
        .iter()
        .filter(|event| **event != ConsumerEvent::Heartbeat)
        .collect();
    assert!(
        matches!(
            events[..],
            [ConsumerEvent::Revoked(_), ConsumerEvent::Assigned { .. }]
        ),
        "{events:?}"
    );
    alone.finish(0, Outcome::Accept);
    alone.poll(1);
    let (tag, request) = alone.acknowledge();
    assert_eq!(acks_in(&request), [(0, 0, vec![1])]);
    alone.answer(tag, ShareAcknowledgeResponse::default());
    let (_, fetch) = alone.fetch();
    assert_eq!(read_in(&fetch), [1]);
    assert_eq!(fetch.forgotten_topics_data[0].partitions, [0]);
}

#[test]
fn closing_waits_for_the_handlers_then_closes_the_session_then_leaves_the_group() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    alone.answer(tag, fetched(batch(0, 3), &[(0, 2, 1)]));
    let close = alone.call(ShareCall::Close);
    alone.after(ms(50));
    let (tag, request) = alone.acknowledge();
    assert_eq!(
        acks_in(&request),
        [(1, 2, vec![2])],
        "other members need not wait for the handler"
    );
    alone.answer(tag, ShareAcknowledgeResponse::default());
    alone.after(ms(1000));
    assert!(alone.requests().is_empty());
    alone.finish(0, Outcome::Accept);
    let (tag, request) = alone.acknowledge();
    assert_eq!(request.share_session_epoch, -1);
    assert_eq!(acks_in(&request), [(0, 0, vec![1])]);
    alone.answer(tag, ShareAcknowledgeResponse::default());
    let (tag, leaves) = alone.heartbeat_after(NOW);
    assert_eq!(leaves.member_epoch, -1);
    assert!(alone.replies.iter().all(|(id, _)| *id != close));
    alone.answer(tag, beat(-1, None));
    assert!(alone.replies.contains(&(close, Ok(ShareReply::Done))));
}

#[test]
fn a_handler_that_never_ends_does_not_keep_the_consumer_open() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    alone.answer(tag, fetched(batch(0, 1), &[(0, 0, 1)]));
    alone.call(ShareCall::Close);
    alone.after(Duration::from_secs(30));
    let requests = alone.requests();
    let closes = |request: &Request| matches!(request, Request::ShareAcknowledge(body) if body.share_session_epoch == -1);
    assert!(
        requests.iter().any(|(_, request)| closes(request)),
        "{requests:?}"
    );
}

#[test]
fn records_that_this_client_cannot_read_are_released() {
    let (mut alone, (tag, _)) = Alone::polling(1);
    let mut broken = BytesMut::from(&batch(0, 2)[..]);
    broken[16] = 9;
    alone.answer(tag, fetched(broken.freeze(), &[(0, 1, 1)]));
    assert!(
        matches!(&alone.events[..], [ConsumerEvent::PartitionFailed(_)]),
        "{:?}",
        alone.events
    );
    alone.after(ms(50));
    assert_eq!(acks_in(&alone.acknowledge().1), [(0, 1, vec![2])]);
}

#[test]
fn a_record_that_comes_again_gets_no_acknowledgement_of_its_earlier_delivery() {
    let (mut alone, (tag, _)) = Alone::polling(2);
    alone.answer(tag, fetched(batch(0, 2), &[(0, 1, 1)]));
    alone.poll(2);
    let (tag, _) = alone.fetch();
    let call = alone.call(ShareCall::Acknowledge {
        delivery: 0,
        outcome: Outcome::Accept,
    });
    // In a new leader epoch the broker has forgotten its locks.
    alone.answer(tag, fetched(batch(0, 2), &[(0, 1, 1)]));
    assert!(
        alone
            .replies
            .iter()
            .any(|(id, result)| *id == call && result.is_err())
    );
    assert!(
        matches!(&alone.events[..], [ConsumerEvent::NotAcknowledged { offsets, .. }] if *offsets == [0, 1])
    );
    alone.finish(1, Outcome::Release);
    alone.poll(2);
    assert_eq!(acks_of(&alone.fetch().1), []);
}

/// A response with three acquired batches of one record. The first two use up what is decoded at
/// once.
fn large_batches() -> ShareFetchResponse {
    let mut records = BytesMut::new();
    for base in 0..3 {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.push(
            1,
            None,
            Some(&vec![0; super::super::fetcher::DECODED_BYTES_MAX / 2]),
            &[],
        );
        let at = records.len();
        records.extend_from_slice(&builder.build());
        set_base_offset(&mut records[at..], Offset(base));
    }
    fetched(records.freeze(), &[(0, 2, 1)])
}

#[test]
fn records_that_are_not_decoded_yet_keep_their_locks_and_come_before_the_next_fetch() {
    let (mut alone, (tag, _)) = Alone::polling(10);
    alone.answer(tag, large_batches());
    assert_eq!(
        (alone.records(), alone.consumer.waiting()),
        (vec![(0, 0, 1), (1, 1, 1)], 1)
    );
    alone.after(LOCK / 2);
    let (tag, request) = alone.acknowledge();
    assert_eq!(acks_in(&request), [(0, 2, vec![4])]);
    alone.answer(tag, ShareAcknowledgeResponse::default());
    alone.poll(10);
    assert_eq!(alone.records(), [(2, 2, 1)]);
    assert!(alone.requests().is_empty());
}

#[test]
fn a_record_whose_lock_is_lost_before_it_is_decoded_is_neither_delivered_nor_reported() {
    let (mut alone, (tag, _)) = Alone::polling(10);
    alone.answer(tag, large_batches());
    alone.records();
    alone.after(LOCK / 2);
    let (tag, _) = alone.acknowledge();
    let partition = Acknowledged::default().with_error_code(ErrorCode::InvalidRecordState.code());
    let topic = ShareAcknowledgeTopicResponse::default()
        .with_topic_id(TOPIC)
        .with_partitions(vec![partition]);
    alone.answer(
        tag,
        ShareAcknowledgeResponse::default().with_responses(vec![topic]),
    );
    alone.poll(10);
    assert_eq!(
        (alone.records(), lost_offsets(&alone.events)),
        (vec![], vec![0, 1])
    );
    alone.fetch();
}

#[test]
fn a_batch_that_comes_in_parts_is_decoded_once() {
    let (mut alone, (tag, _)) = Alone::polling(10);
    alone.answer(tag, fetched(batch(0, 5), &[(0, 1, 1)]));
    alone.poll(10);
    // To decode it again would find the wrong checksum.
    let mut again = BytesMut::from(&batch(0, 5)[..]);
    *again.last_mut().unwrap() ^= 1;
    let (tag, _) = alone.fetch();
    alone.answer(tag, fetched(again.freeze(), &[(3, 4, 1)]));
    assert_eq!(
        alone.records(),
        [(0, 0, 1), (1, 1, 1), (3, 2, 1), (4, 3, 1)]
    );
}

#[test]
fn a_fetch_for_many_more_records_leaves_the_acknowledgements_to_the_next_request() {
    let mut alone = Alone::joined();
    alone.consumer.reserve(1);
    alone.poll(1);
    let (tag, _) = alone.fetch();
    alone.answer(tag, fetched(batch(0, 1), &[(0, 0, 1)]));
    alone.finish(0, Outcome::Accept);
    alone.consumer.reserve(3);
    alone.poll(3);
    let (tag, fetch) = alone.fetch();
    assert_eq!((acks_of(&fetch), fetch.max_wait_ms), (vec![], 0));
    alone.answer(tag, ShareFetchResponse::default());
    let (_, fetch) = alone.fetch();
    assert_eq!(
        (acks_of(&fetch), fetch.max_wait_ms),
        (vec![(0, 0, vec![1])], 500)
    );
}
