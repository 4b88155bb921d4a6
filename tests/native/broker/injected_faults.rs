//! A fault that names a partition or a group fails only that part of a request, in every API and
//! version that has one.

use std::cell::RefCell;
use std::collections::BTreeSet;

use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, Uuid};
use tabmq_broker::{Fault, FaultFilters, FaultRule, FaultRules};
use tabmq_protocol::messages::*;
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, encode_request};
use tabmq_sim::ToClient;

use super::every_api::{Named, TOPIC, request, served, text};
use crate::support::Bench;

const BROKER: BrokerId = BrokerId(1);
const GROUP: &str = "readers";
/// No request of these tests gets it by itself.
const ERROR: ErrorCode = ErrorCode::PolicyViolation;
const GROUP_RESOURCE: i8 = 32;

thread_local! {
    /// Each fires once.
    static PENDING: RefCell<Vec<(ApiKey, FaultRule)>> = const { RefCell::new(Vec::new()) };
}

const RULES: FaultRules = FaultRules {
    pending: |api| {
        PENDING.with_borrow(|all| {
            all.iter()
                .filter(|it| it.0 == api)
                .map(|it| it.1.clone())
                .collect()
        })
    },
    claim: |rule, _| {
        PENDING.with_borrow_mut(|all| all.retain(|it| it.1.id != rule.id));
        true
    },
};

fn inject(api: ApiKey, group: Option<&str>, topic: Option<&str>, partition: Option<i32>) {
    PENDING.with_borrow_mut(|all| {
        let mut rule = FaultRule::new(all.len() as u32, Fault::Error(ERROR));
        (rule.group_id, rule.topic, rule.partition) =
            (group.map(Into::into), topic.map(Into::into), partition);
        all.push((api, rule));
    });
}

/// Removes the faults that have not fired, and returns their number.
fn clear() -> usize {
    PENDING.take().len()
}

/// One broker, a topic with three partitions, and a group with a committed offset.
fn cluster() -> (Bench, Named<'static>) {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    bench.create_topic_through(BROKER, TOPIC, 3, 1);
    bench.settled(TOPIC, 3, 1);
    let id = bench
        .world
        .broker(BROKER)
        .unwrap()
        .image()
        .topic_id(&TOPIC.into())
        .unwrap()
        .0;
    let named = Named {
        topic: TOPIC,
        id,
        group: GROUP.to_owned(),
        broker: 1,
    };
    bench.ask(BROKER, 6, request(ApiKey::FindCoordinator, 6, &named));
    bench.world.run_for(Duration::from_secs(2));
    bench.ask(BROKER, 9, request(ApiKey::OffsetCommit, 9, &named));
    bench
        .world
        .broker_mut(BROKER)
        .unwrap()
        .set_fault_rules(RULES);
    (bench, named)
}

/// A request that names the topic, with its partitions 0 to 2, wherever the API allows it.
fn with_partitions(key: ApiKey, version: i16, named: &Named<'_>) -> Request {
    macro_rules! three {
        ($list:expr $(, $index:ident)?) => {{
            let list = &mut $list;
            *list = vec![list[0].clone(); 3];
            list.iter_mut().zip(0..).for_each(|(entry, index)| (*entry)$(.$index)? = index);
        }};
    }
    let name = TopicName(text(TOPIC));
    let mut request = request(key, version, named);
    match &mut request {
        Request::Produce(it) => three!(it.topic_data[0].partition_data, index),
        Request::Fetch(it) => three!(it.topics[0].partitions, partition),
        Request::ListOffsets(it) => three!(it.topics[0].partitions, partition_index),
        Request::DeleteRecords(it) => three!(it.topics[0].partitions, partition_index),
        Request::OffsetForLeaderEpoch(it) => three!(it.topics[0].partitions, partition),
        Request::DescribeProducers(it) => three!(it.topics[0].partition_indexes),
        Request::AddPartitionsToTxn(it) if version < 4 => {
            three!(it.v3_and_below_topics[0].partitions)
        }
        Request::AddPartitionsToTxn(it) => three!(it.transactions[0].topics[0].partitions),
        Request::WriteTxnMarkers(it) => three!(it.markers[0].topics[0].partition_indexes),
        Request::ElectLeaders(it) => three!(it.topic_partitions.as_mut().unwrap()[0].partitions),
        Request::AlterPartitionReassignments(it) => {
            three!(it.topics[0].partitions, partition_index)
        }
        Request::AlterReplicaLogDirs(it) => three!(it.dirs[0].topics[0].partitions),
        Request::OffsetCommit(it) => three!(it.topics[0].partitions, partition_index),
        Request::TxnOffsetCommit(it) => three!(it.topics[0].partitions, partition_index),
        Request::OffsetDelete(it) => three!(it.topics[0].partitions, partition_index),
        Request::OffsetFetch(it) if version < 8 => {
            three!(it.topics.as_mut().unwrap()[0].partition_indexes)
        }
        Request::OffsetFetch(it) => {
            three!(it.groups[0].topics.as_mut().unwrap()[0].partition_indexes)
        }
        Request::ShareFetch(it) => three!(it.topics[0].partitions, partition_index),
        Request::ShareAcknowledge(it) => three!(it.topics[0].partitions, partition_index),
        Request::DescribeShareGroupOffsets(it) => {
            three!(it.groups[0].topics.as_mut().unwrap()[0].partitions)
        }
        Request::AlterShareGroupOffsets(it) => three!(it.topics[0].partitions, partition_index),
        Request::InitializeShareGroupState(it) => three!(it.topics[0].partitions, partition),
        Request::ReadShareGroupState(it) => three!(it.topics[0].partitions, partition),
        Request::WriteShareGroupState(it) => three!(it.topics[0].partitions, partition),
        Request::DeleteShareGroupState(it) => three!(it.topics[0].partitions, partition),
        Request::ReadShareGroupStateSummary(it) => three!(it.topics[0].partitions, partition),
        Request::DeleteTopics(it) if version < 6 => it.topic_names.push(name),
        Request::DeleteTopics(it) => it.topics[1].topic_id = named.id,
        Request::DescribeLogDirs(it) => {
            it.topics = Some(vec![describe_log_dirs_request::DescribableLogDirTopic {
                topic: name,
                partitions: vec![1],
            }]);
        }
        Request::ListPartitionReassignments(it) => {
            use list_partition_reassignments_request::ListPartitionReassignmentsTopics as Topics;
            it.topics = Some(vec![Topics {
                name,
                partition_indexes: vec![1],
            }]);
        }
        _ => {}
    }
    request
}

/// A request that names `GROUP` wherever the API allows it, between two other groups if the API is
/// batched.
fn with_groups(key: ApiKey, version: i16, named: &Named<'_>) -> Request {
    macro_rules! three {
        ($list:expr $(, $id:ident)?) => {{
            $list = vec![$list[0].clone(); 3];
            let names = ["first", GROUP, "last"];
            $list.iter_mut().zip(names).for_each(|(entry, name)| (*entry)$(.$id)? = text(name).into());
        }};
    }
    macro_rules! resources {
        ($request:ident) => {{
            $request.resources[0].resource_type = GROUP_RESOURCE;
            three!($request.resources, resource_name)
        }};
    }
    let mut request = request(key, version, named);
    match &mut request {
        Request::FindCoordinator(it) if version >= 4 => three!(it.coordinator_keys),
        Request::OffsetFetch(it) if version >= 8 => three!(it.groups, group_id),
        Request::DescribeShareGroupOffsets(it) => three!(it.groups, group_id),
        Request::DescribeGroups(it) => three!(it.groups),
        Request::DeleteGroups(it) => three!(it.groups_names),
        Request::ConsumerGroupDescribe(it) => three!(it.group_ids),
        Request::ShareGroupDescribe(it) => three!(it.group_ids),
        Request::DescribeConfigs(it) => resources!(it),
        Request::AlterConfigs(it) => resources!(it),
        Request::IncrementalAlterConfigs(it) => resources!(it),
        Request::ConsumerGroupHeartbeat(it) => it.group_id = text(GROUP).into(),
        Request::ShareGroupHeartbeat(it) => it.group_id = text(GROUP).into(),
        _ => {}
    }
    request
}

/// The value of one of `fields` in each struct of a response that has one, and whether the struct
/// has the injected error.
fn entries(response: &Response, fields: &[&str]) -> Vec<(String, bool)> {
    let mut open = vec![String::new()];
    let mut structs = Vec::new();
    for char in format!("{response:?}").chars() {
        match char {
            '{' => open.push(String::new()),
            '}' => structs.extend(open.pop()),
            _ => open.last_mut().unwrap().push(char),
        }
    }
    let entry = |text: &String| {
        let pairs = || {
            text.split(',')
                .filter_map(|field| field.trim().split_once(": "))
        };
        let (_, value) = pairs().find(|(name, _)| fields.contains(name))?;
        let has_error = pairs()
            .any(|(name, value)| name.ends_with("error_code") && value == ERROR.code().to_string());
        Some((value.trim_matches('"').to_owned(), has_error))
    };
    structs.iter().filter_map(entry).collect()
}

fn partitions_of(response: &Response) -> Vec<(String, bool)> {
    entries(
        response,
        &["index", "partition", "partition_index", "partition_id"],
    )
}

fn expected(entries: &[(&str, bool)]) -> Vec<(String, bool)> {
    entries
        .iter()
        .map(|(name, has_error)| (name.to_string(), *has_error))
        .collect()
}

fn has_error(response: &Response) -> bool {
    format!("{response:?}").contains(&format!("error_code: {},", ERROR.code()))
        || format!("{response:?}").contains(&format!("error_code: {} ", ERROR.code()))
}

#[test]
fn each_api_has_the_filters_for_what_its_requests_name() {
    let named = Named {
        topic: TOPIC,
        id: Uuid::max(),
        group: GROUP.to_owned(),
        broker: 1,
    };
    let mut without = BTreeSet::new();
    for (key, version) in served() {
        let filters = FaultFilters::of(key);
        let shown = format!("{:?}", with_partitions(key, version, &named));
        let names_topic = shown.contains(TOPIC) || shown.contains(&named.id.to_string());
        let names_group = format!("{:?}", with_groups(key, version, &named)).contains(GROUP);
        let names_partition = ["partition_index", "partitions: [", "partition_data"]
            .iter()
            .any(|it| shown.contains(it));
        for (filter, has, names) in [
            ("group", filters.group, names_group),
            ("topic", filters.topic, names_topic),
            ("partition", filters.partition, names_partition),
        ] {
            assert!(names || !has, "{key:?} {version} names no {filter}");
            without.extend((names && !has).then(|| format!("{key:?} {filter}")));
        }
    }
    let exceptions = [
        // A heartbeat has its topics only when the subscription changes.
        "ConsumerGroupHeartbeat topic",
        "ShareGroupHeartbeat topic",
        // Their responses have no error for a partition.
        "DescribeLogDirs partition",
        "ListPartitionReassignments partition",
        // It always names the metadata log.
        "DescribeQuorum partition",
    ];
    assert_eq!(without, exceptions.map(String::from).into());
}

#[test]
fn only_the_named_partition_gets_the_error() {
    let (mut bench, named) = cluster();
    let mut fewer = BTreeSet::new();
    for (key, version) in served().filter(|(key, _)| FaultFilters::of(*key).partition) {
        let group = FaultFilters::of(key).group.then_some(GROUP);
        let asked = with_partitions(key, version, &named);
        inject(key, group, Some(TOPIC), Some(3));
        inject(key, group, Some("other"), Some(1));
        inject(key, Some("other"), Some(TOPIC), Some(1));
        let usual = bench.ask(BROKER, version, asked.clone());
        assert!(
            !has_error(&usual) && clear() == 3,
            "{key:?} {version}: {usual:?}"
        );

        inject(key, group, Some(TOPIC), Some(1));
        let found = partitions_of(&bench.ask(BROKER, version, asked.clone()));
        let all = expected(&[("0", false), ("1", true), ("2", false)]);
        match partitions_of(&usual).len() {
            0 => assert_eq!(found, all[1..2], "{key:?} {version}"),
            1 => assert_eq!(found, all[..2], "{key:?} {version}"),
            _ => assert_eq!(found, all, "{key:?} {version}"),
        }
        fewer.extend((found != all).then_some(key));

        // Nothing is left of this request.
        [2, 0, 1]
            .into_iter()
            .for_each(|partition| inject(key, None, None, Some(partition)));
        let found = partitions_of(&bench.ask(BROKER, version, asked));
        assert_eq!(
            found,
            expected(&[("0", true), ("1", true), ("2", true)]),
            "{key:?} {version}"
        );
        assert_eq!(clear(), 0);
    }
    // Without a fault, only responses of share groups lack partitions: some APIs serve only the
    // first one, and the others have no records, no session or no group here.
    assert!(
        fewer.iter().all(|key| format!("{key:?}").contains("Share")),
        "{fewer:?}"
    );
}

#[test]
fn only_the_named_group_gets_the_error() {
    let (mut bench, named) = cluster();
    for (key, version) in served().filter(|(key, _)| FaultFilters::of(*key).group) {
        let asked = with_groups(key, version, &named);
        inject(key, Some("other"), None, None);
        inject(key, Some(GROUP), None, None);
        let response = bench.ask(BROKER, version, asked.clone());
        assert!(
            has_error(&response) && clear() == 1,
            "{key:?} {version}: {response:?}"
        );
        if format!("{asked:?}").contains("\"first\"") {
            let found = entries(&response, &["group_id", "key", "resource_name"]);
            assert_eq!(
                found,
                expected(&[("first", false), (GROUP, true), ("last", false)]),
                "{key:?} {version}"
            );
        }
    }
}

#[test]
fn a_topic_without_a_partition_fails_the_whole_request() {
    let (mut bench, named) = cluster();
    for (key, version) in served().filter(|(key, _)| FaultFilters::of(*key).topic) {
        inject(key, None, Some("other"), None);
        inject(key, None, Some(TOPIC), None);
        let response = bench.ask(BROKER, version, with_partitions(key, version, &named));
        // Before version 3 its response has no field for an error.
        let can_show = (key, version < 3) != (ApiKey::DescribeLogDirs, true);
        assert!(
            has_error(&response) == can_show && clear() == 1,
            "{key:?} {version}: {response:?}"
        );
        assert!(
            partitions_of(&response)
                .iter()
                .all(|(_, has_error)| *has_error),
            "{key:?} {version}"
        );
    }
}

#[test]
fn without_acks_the_other_partitions_are_written_and_the_connection_closes() {
    let (mut bench, named) = cluster();
    let Request::Produce(produce) = with_partitions(ApiKey::Produce, 13, &named) else {
        panic!()
    };
    inject(ApiKey::Produce, None, Some(TOPIC), Some(1));
    let conn = bench.world.connect(BROKER);
    bench.world.send(
        conn,
        encode_request(13, 1, None, produce.with_acks(0).into()).unwrap(),
    );
    bench.world.run_for(Duration::from_secs(1));
    assert!(
        std::iter::from_fn(|| bench.world.pop_inbox())
            .any(|it| matches!(it, ToClient::Closed(from) if from == conn))
    );
    assert_eq!(
        [0, 1, 2].map(|partition| bench.fetch(BROKER, TOPIC, partition).len()),
        [1, 0, 1]
    );
}

#[test]
fn a_fetch_that_lost_a_partition_does_not_wait_and_opens_no_session() {
    let (mut bench, named) = cluster();
    let Request::Fetch(fetch) = with_partitions(ApiKey::Fetch, 17, &named) else {
        panic!()
    };
    inject(ApiKey::Fetch, None, Some(TOPIC), Some(1));
    let fetch = fetch
        .with_session_epoch(0)
        .with_min_bytes(1)
        .with_max_wait_ms(3_600_000);
    let Response::Fetch(response) = bench.ask(BROKER, 17, fetch.into()) else {
        panic!()
    };
    assert_eq!(
        (response.session_id, response.responses[0].partitions.len()),
        (0, 3)
    );
}

#[test]
fn a_share_session_keeps_a_partition_that_failed_and_its_records() {
    let (mut bench, named) = cluster();
    let Request::IncrementalAlterConfigs(mut alter) =
        with_groups(ApiKey::IncrementalAlterConfigs, 1, &named)
    else {
        panic!()
    };
    let config = &mut alter.resources[0].configs[0];
    (config.name, config.value) = (text("share.auto.offset.reset"), Some(text("earliest")));
    bench.ask(BROKER, 1, alter.into());
    let Request::ShareFetch(fetch) = with_partitions(ApiKey::ShareFetch, 2, &named) else {
        panic!()
    };
    let fetch = fetch
        .with_group_id(Some(text("first").into()))
        .with_max_records(100)
        .with_max_wait_ms(1000);

    let conn = bench.world.connect(BROKER);
    let mut epochs = 0..;
    // Returns each partition's index, its two errors, and the offsets that the member has got.
    let mut ask = |bench: &mut Bench, topics| {
        let fetch = fetch
            .clone()
            .with_share_session_epoch(epochs.next().unwrap())
            .with_topics(topics);
        bench
            .world
            .send(conn, encode_request(2, 1, None, fetch.into()).unwrap());
        bench.world.run_for(Duration::from_secs(2));
        let mut frames = tabmq_protocol::frame::FrameReader::new(1 << 20);
        while let Some(arrived) = bench.world.pop_inbox() {
            if let ToClient::Bytes(_, bytes) = arrived {
                frames.push(bytes);
            }
        }
        let response =
            tabmq_protocol::decode_response(ApiKey::ShareFetch, 2, frames.next().unwrap().unwrap());
        let Ok((_, Response::ShareFetch(response))) = response else {
            panic!()
        };
        assert_eq!(response.error_code, 0);
        let partitions = response
            .responses
            .iter()
            .flat_map(|topic| &topic.partitions)
            .map(|it| {
                let offsets: Vec<i64> = it
                    .acquired_records
                    .iter()
                    .flat_map(|it| it.first_offset..=it.last_offset)
                    .collect();
                (
                    it.partition_index,
                    it.error_code,
                    it.acknowledge_error_code,
                    offsets,
                )
            });
        partitions.collect::<BTreeSet<_>>()
    };
    let error = ERROR.code();
    inject(ApiKey::ShareFetch, None, Some(TOPIC), Some(1));
    assert_eq!(
        ask(&mut bench, fetch.topics.clone()),
        [(1, error, 0, vec![])].into()
    );
    assert_eq!(ask(&mut bench, Vec::new()), [].into());

    // These requests don't name the partition that fails.
    (0..2).for_each(|partition| _ = bench.produce(BROKER, TOPIC, partition, b"x"));
    inject(ApiKey::ShareFetch, Some("first"), Some(TOPIC), Some(1));
    assert_eq!(
        ask(&mut bench, Vec::new()),
        [(0, 0, 0, vec![0]), (1, error, 0, vec![])].into()
    );
    assert_eq!(ask(&mut bench, Vec::new()), [(1, 0, 0, vec![0])].into());

    let mut accepting = fetch.topics.clone();
    accepting[0].partitions.truncate(2);
    let accept =
        share_fetch_request::AcknowledgementBatch::default().with_acknowledge_types(vec![1]);
    accepting[0]
        .partitions
        .iter_mut()
        .for_each(|it| it.acknowledgement_batches.push(accept.clone()));
    inject(ApiKey::ShareFetch, None, Some(TOPIC), Some(1));
    assert_eq!(
        ask(&mut bench, accepting.clone()),
        [(0, 0, 0, vec![]), (1, error, error, vec![])].into()
    );
    // Only the record of partition 1 can still be released, and so comes again.
    accepting[0]
        .partitions
        .iter_mut()
        .for_each(|it| it.acknowledgement_batches[0].acknowledge_types = vec![2]);
    let answers = [ask(&mut bench, accepting), ask(&mut bench, Vec::new())];
    let again: Vec<_> = answers
        .iter()
        .flatten()
        .filter(|it| !it.3.is_empty())
        .collect();
    assert_eq!(again, [&(1, 0, 0, vec![0])]);
}
