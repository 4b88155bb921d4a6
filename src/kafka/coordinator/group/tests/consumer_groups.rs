use super::super::consumer_group::{GroupChange, Pattern, Subscriber};
use super::super::harness::*;
use super::super::schema::GroupRecord;
use tabmq_base::sorted::SortedMap;
use tabmq_effects::Turn;
use tabmq_protocol::consumer_protocol::{
    decode_assignment, encode_assignment, encode_subscription,
};
use tabmq_protocol::messages::consumer_group_describe_response::DescribedGroup;
use tabmq_protocol::messages::consumer_group_heartbeat_request::TopicPartitions;
use tabmq_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use tabmq_protocol::messages::*;
use tabmq_protocol::{ErrorCode, Response};

/// Partitions by topic, in short: `t0 t1 u0`.
type Places = String;

fn joins(member: &str, topics: &[&str]) -> ConsumerGroupHeartbeatRequest {
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group())
        .with_member_id(text(member))
        .with_rebalance_timeout_ms(REBALANCE_MS)
        .with_subscribed_topic_names(Some(
            topics.iter().map(|topic| text(topic).into()).collect(),
        ))
        .with_topic_partitions(Some(Vec::new()))
}

/// A heartbeat of a member that has these partitions.
fn lives(member: &str, epoch: i32, owned: &str) -> ConsumerGroupHeartbeatRequest {
    let mut topics: SortedMap<&str, Vec<i32>> = SortedMap::new();
    for place in owned.split_whitespace() {
        topics
            .entry(&place[..1])
            .or_default()
            .push(place[1..].parse().unwrap());
    }
    let owned = topics.into_iter().map(|(topic, partitions)| {
        TopicPartitions::default()
            .with_topic_id(topic_id(topic).0)
            .with_partitions(partitions)
    });
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group())
        .with_member_id(text(member))
        .with_member_epoch(epoch)
        .with_topic_partitions(Some(owned.collect()))
}

fn leaves(member: &str) -> ConsumerGroupHeartbeatRequest {
    lives(member, -1, "").with_topic_partitions(None)
}

fn places(topics: impl IntoIterator<Item = (uuid::Uuid, Vec<i32>)>) -> Places {
    let name = |id: uuid::Uuid| char::from(id.as_u128() as u8);
    let all = topics
        .into_iter()
        .flat_map(|(id, partitions)| partitions.into_iter().map(move |p| (id, p)));
    all.map(|(id, partition)| format!("{}{partition}", name(id)))
        .collect::<Vec<_>>()
        .join(" ")
}

/// The member epoch and the assignment, if the response has one; or the error.
fn heartbeat(
    h: &mut Harness,
    request: ConsumerGroupHeartbeatRequest,
) -> Result<(i32, Option<Places>), ErrorCode> {
    let Response::ConsumerGroupHeartbeat(response) = h.call(1, "c", request) else {
        panic!()
    };
    if let Some(error) = ErrorCode::try_from_code(response.error_code) {
        return Err(error);
    }
    let topics = response
        .assignment
        .map(|assignment| assignment.topic_partitions);
    let topics = topics.map(|topics| {
        places(
            topics
                .into_iter()
                .map(|topic| (topic.topic_id, topic.partitions)),
        )
    });
    Ok((response.member_epoch, topics))
}

fn describe(h: &mut Harness) -> DescribedGroup {
    let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group()]);
    let Response::ConsumerGroupDescribe(mut response) = h.call(1, "admin", request) else {
        panic!()
    };
    response.groups.remove(0)
}

fn ok(epoch: i32, places: &str) -> Result<(i32, Option<Places>), ErrorCode> {
    Ok((epoch, Some(places.to_owned())))
}

fn cluster() -> Harness {
    let mut h = Harness::new();
    h.topics(&[("t", 4), ("u", 2)]);
    h
}

#[test]
fn a_second_member_gets_its_share_when_the_first_has_given_it_up() {
    let mut h = cluster();
    assert_eq!(heartbeat(&mut h, joins("a", &["t"])), ok(1, "t0 t1 t2 t3"));
    assert_eq!(
        heartbeat(&mut h, joins("b", &["t"])),
        ok(2, ""),
        "the partitions are not free yet"
    );
    assert_eq!(describe(&mut h).group_state.as_str(), "Reconciling");

    assert_eq!(
        heartbeat(&mut h, lives("a", 1, "t0 t1 t2 t3")),
        ok(1, "t2 t3")
    );
    assert_eq!(
        heartbeat(&mut h, lives("b", 2, "")),
        Ok((2, None)),
        "a has not confirmed"
    );
    assert_eq!(heartbeat(&mut h, lives("a", 1, "t2 t3")), Ok((2, None)));
    assert_eq!(heartbeat(&mut h, lives("b", 2, "")), ok(2, "t0 t1"));
    let group = describe(&mut h);
    assert_eq!(
        (
            group.group_state.as_str(),
            group.group_epoch,
            group.assignment_epoch
        ),
        ("Stable", 2, 2)
    );
    assert_eq!(group.assignor_name.as_str(), "uniform");
    assert_eq!(
        group.members[0].assignment,
        group.members[0].target_assignment
    );
    assert_eq!(h.state_names(), ["Stable", "Reconciling", "Stable"]);
}

#[test]
fn the_group_is_the_same_after_an_election() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t", "u"])).unwrap();
    heartbeat(&mut h, joins("b", &["t"])).unwrap();
    let before = describe(&mut h);
    h.fail_over();
    h.topics(&[("t", 4), ("u", 2)]);
    assert_eq!(describe(&mut h), before);
    // The session runs on the new coordinator too.
    h.advance(10_001);
    h.commit();
    assert_eq!(describe(&mut h).group_state.as_str(), "Empty");
}

#[test]
fn a_member_that_is_silent_or_keeps_revoked_partitions_is_removed() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    heartbeat(&mut h, joins("b", &["t"])).unwrap();
    for _ in 0..REBALANCE_MS / 5000 + 1 {
        let _ = heartbeat(&mut h, lives("a", 1, "t0 t1 t2 t3"));
        let _ = heartbeat(&mut h, lives("b", 2, ""));
        h.advance(5000);
        h.commit();
    }
    assert_eq!(
        heartbeat(&mut h, lives("a", 1, "t0 t1 t2 t3")),
        Err(ErrorCode::UnknownMemberId)
    );
    assert_eq!(
        heartbeat(&mut h, lives("b", 3, "t0 t1 t2 t3")),
        Ok((3, None))
    );
    h.advance(10_001);
    h.commit();
    assert_eq!(
        heartbeat(&mut h, lives("b", 3, "")),
        Err(ErrorCode::UnknownMemberId)
    );
}

#[test]
fn a_member_that_missed_a_response_may_use_the_epoch_before_but_no_other() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    heartbeat(&mut h, joins("a", &["t", "u"])).unwrap();
    assert_eq!(heartbeat(&mut h, lives("a", 1, "t0")), Ok((2, None)));
    assert_eq!(
        heartbeat(&mut h, lives("a", 1, "t9")),
        Err(ErrorCode::FencedMemberEpoch)
    );
    assert_eq!(
        heartbeat(&mut h, lives("a", 3, "")),
        Err(ErrorCode::FencedMemberEpoch)
    );
    assert_eq!(
        heartbeat(&mut h, joins("a", &["t"])),
        ok(3, "t0 t1 t2 t3"),
        "it may always join again"
    );
}

#[test]
fn a_static_member_that_comes_back_gets_the_same_partitions() {
    let mut h = cluster();
    let fixed = |request: ConsumerGroupHeartbeatRequest| request.with_instance_id(Some(text("i")));
    assert_eq!(
        heartbeat(&mut h, fixed(joins("a", &["t"]))),
        ok(1, "t0 t1 t2 t3")
    );
    assert_eq!(
        heartbeat(&mut h, fixed(joins("b", &["t"]))),
        Err(ErrorCode::UnreleasedInstanceId)
    );
    assert_eq!(
        heartbeat(&mut h, fixed(lives("b", 1, ""))),
        Err(ErrorCode::FencedInstanceId)
    );
    let away = fixed(lives("a", -2, "").with_topic_partitions(None));
    assert_eq!(heartbeat(&mut h, away), Ok((-2, None)));
    assert_eq!(
        heartbeat(&mut h, joins("other", &["t"])),
        ok(2, ""),
        "the partitions wait for their member"
    );
    assert_eq!(
        heartbeat(&mut h, fixed(joins("b", &["t"]))).map(|(epoch, _)| epoch),
        Ok(2)
    );
    let members = describe(&mut h).members;
    assert_eq!(
        members
            .iter()
            .map(|member| member.member_id.as_str())
            .collect::<Vec<_>>(),
        ["b", "other"]
    );
}

#[test]
fn a_regular_expression_follows_new_topics() {
    let mut h = cluster();
    let pattern = |text: &str| {
        joins("a", &[])
            .with_subscribed_topic_names(None)
            .with_subscribed_topic_regex(Some(super::super::harness::text(text)))
    };
    assert_eq!(
        heartbeat(&mut h, pattern("[")),
        Err(ErrorCode::InvalidRegularExpression)
    );
    assert_eq!(heartbeat(&mut h, pattern("u|v")), ok(1, "u0 u1"));
    h.topics(&[("v", 1), ("w", 1)]);
    assert_eq!(heartbeat(&mut h, lives("a", 1, "u0 u1")), ok(2, "u0 u1 v0"));
    assert_eq!(
        heartbeat(&mut h, pattern("w")),
        ok(3, "w0"),
        "the member has given up all when it joins"
    );
    let written = h.records();
    let patterns = written.iter().filter_map(|record| match record {
        GroupRecord::Consumer {
            change: GroupChange::Pattern(pattern, value),
            ..
        } => Some((
            pattern.as_str(),
            value.as_ref().map(|value| value.topics.len()),
        )),
        _ => None,
    });
    let expected = [
        ("u|v", Some(1)),
        ("u|v", Some(2)),
        ("u|v", None),
        ("w", Some(1)),
    ];
    assert_eq!(patterns.collect::<Vec<_>>(), expected);
}

#[test]
fn a_stored_pattern_of_another_syntax_loads_and_keeps_its_topics() {
    let mut h = cluster();
    let stored = "(?x) u*+".to_owned();
    let member = Subscriber {
        pattern: Some(stored.clone()),
        ..Subscriber::default()
    };
    let resolved = Pattern {
        topics: ["u".into()].into(),
        resolved_at: 1,
    };
    let changes = [
        GroupChange::Epoch(Some(Default::default())),
        GroupChange::Subscriber("a".to_owned(), Some(member)),
        GroupChange::Pattern(stored, Some(resolved)),
    ];
    let records = changes.map(|change| GroupRecord::Consumer {
        group: group().to_string(),
        kind: Default::default(),
        change,
    });
    let partition = h.partition();
    h.coordinator.on_shard(
        &mut Turn {
            now: h.now,
            fx: &mut h.fx,
        },
        partition,
        |_, turn| turn.write(records.into()),
    );
    h.commit();
    h.fail_over();
    h.topics(&[("t", 1), ("u", 2)]);
    assert_eq!(heartbeat(&mut h, joins("a", &[])), ok(1, "u0 u1"));
    assert!(heartbeat(&mut h, joins("b", &["t"])).is_ok());
}

#[test]
fn more_partitions_are_assigned_with_the_next_heartbeat() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["u"])).unwrap();
    h.topics(&[("u", 3)]);
    assert_eq!(heartbeat(&mut h, lives("a", 1, "u0 u1")), ok(2, "u0 u1 u2"));
}

#[test]
fn a_member_of_a_deleted_group_is_told_to_join_again() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["u"])).unwrap();
    h.call(5, "admin", leave("a"));
    h.call(
        2,
        "admin",
        DeleteGroupsRequest::default().with_groups_names(vec![group()]),
    );
    assert_eq!(
        describe(&mut h).error_code,
        ErrorCode::GroupIdNotFound.code()
    );

    let unknown = ErrorCode::UnknownMemberId;
    assert_eq!(heartbeat(&mut h, lives("a", 1, "u0 u1")), Err(unknown));
    assert_eq!(
        commit_errors(h.call(9, "c", commit_request("a", 1, "u", &[(0, 5)]))),
        [(0, unknown.code())]
    );

    h.fail_over();
    h.topics(&[("u", 2)]);
    assert_eq!(
        heartbeat(&mut h, lives("a", 1, "u0 u1")),
        Err(unknown),
        "at the next coordinator"
    );

    // A restore commits the snapshot's offsets, which makes a classic group.
    h.call(9, "admin", commit_request("", -1, "u", &[(0, 5)]));
    assert_eq!(heartbeat(&mut h, lives("a", 1, "u0 u1")), Err(unknown));
    assert_eq!(heartbeat(&mut h, joins("a", &["u"])), ok(1, "u0 u1"));
}

/// The expected errors are those of Apache Kafka's `throwIfConsumerGroupHeartbeatRequestIsInvalid`.
#[test]
fn wrong_heartbeats_get_kafkas_errors() {
    let mut h = cluster();
    assert_eq!(
        heartbeat(&mut h, lives("a", 1, "")),
        Err(ErrorCode::GroupIdNotFound)
    );
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    let invalid = Err(ErrorCode::InvalidRequest);
    for (request, expected) in [
        (joins("", &["t"]), invalid.clone()),
        (
            joins("b", &["t"]).with_group_id(text("").into()),
            invalid.clone(),
        ),
        (
            joins("b", &["t"]).with_instance_id(Some(text(""))),
            invalid.clone(),
        ),
        (
            joins("b", &["t"]).with_rack_id(Some(text(" "))),
            invalid.clone(),
        ),
        (
            joins("b", &["t"]).with_rebalance_timeout_ms(-1),
            invalid.clone(),
        ),
        (
            joins("b", &["t"]).with_topic_partitions(None),
            invalid.clone(),
        ),
        (
            joins("b", &["t"]).with_subscribed_topic_names(None),
            invalid.clone(),
        ),
        (lives("b", -2, ""), invalid.clone()),
        (lives("b", -3, ""), invalid),
        (
            joins("b", &["t"]).with_server_assignor(Some(text("x"))),
            Err(ErrorCode::UnsupportedAssignor),
        ),
        (lives("b", 1, ""), Err(ErrorCode::UnknownMemberId)),
        (leaves("b"), Err(ErrorCode::UnknownMemberId)),
        (
            lives("a", 1, "").with_instance_id(Some(text("i"))),
            Err(ErrorCode::UnknownMemberId),
        ),
    ] {
        assert_eq!(heartbeat(&mut h, request.clone()), expected, "{request:?}");
    }
}

#[test]
fn offsets_are_committed_by_members_with_their_epoch() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    heartbeat(&mut h, joins("b", &["u"])).unwrap();
    assert_eq!(
        heartbeat(&mut h, lives("a", 1, "t0 t1 t2 t3")),
        Ok((2, None))
    );
    let mut commit = |version, member: &str, epoch, topic| {
        commit_errors(h.call(
            version,
            "c",
            commit_request(member, epoch, topic, &[(0, 7)]),
        ))[0]
            .1
    };
    assert_eq!(commit(9, "a", 2, "t"), 0);
    assert_eq!(
        commit(9, "a", 1, "t"),
        0,
        "it has had the partition since epoch 1"
    );
    assert_eq!(commit(9, "a", 1, "u"), ErrorCode::StaleMemberEpoch.code());
    assert_eq!(commit(9, "a", 3, "t"), ErrorCode::StaleMemberEpoch.code());
    assert_eq!(commit(9, "c", 2, "t"), ErrorCode::UnknownMemberId.code());
    assert_eq!(commit(9, "", -1, "t"), ErrorCode::UnknownMemberId.code());
    assert_eq!(commit(8, "a", 2, "t"), ErrorCode::UnsupportedVersion.code());
    assert_eq!(
        fetched(h.call(8, "c", fetch_all(true))),
        [("t".to_owned(), 0, 7)]
    );
}

fn classic(member: &str, owned: &[i32]) -> JoinGroupRequest {
    // Version 1 of the subscription: the topics, no user data, the partitions that the member still
    // has.
    let mut metadata = encode_subscription(&["t".into()]).to_vec();
    metadata[1] = 1;
    let partitions = SortedMap::from([("t".into(), owned.to_vec())]);
    metadata.extend_from_slice(&encode_assignment(&partitions)[2..]);
    metadata.truncate(metadata.len() - 4);
    let protocol = JoinGroupRequestProtocol::default()
        .with_name(text("range"))
        .with_metadata(metadata.into());
    join(member).with_protocols(vec![protocol])
}

/// The generation and the assigned partitions of topic `t` after JoinGroup and SyncGroup.
fn classic_round(h: &mut Harness, member: &str, owned: &[i32]) -> (i32, Vec<i32>) {
    let joined = join_of(h.call(5, "old", classic(member, owned)));
    assert_eq!(joined.error_code, 0);
    let synced = sync_of(h.call(3, "old", sync(member, joined.generation_id, &[])));
    assert_eq!(synced.error_code, 0);
    let assigned = decode_assignment(&synced.assignment).unwrap();
    (
        joined.generation_id,
        assigned.into_values().next().unwrap_or_default(),
    )
}

#[test]
fn a_live_classic_group_becomes_a_consumer_group_and_back() {
    let mut h = cluster();
    let old = h.member_id("old");
    let token = h.send(5, "old", classic(&old, &[]));
    h.advance(INITIAL_DELAY_MS * 2);
    assert_eq!(join_of(h.answer(token).unwrap()).generation_id, 1);
    let all = encode_assignment(&SortedMap::from([("t".into(), vec![0, 1, 2, 3])]));
    let mut assigning = sync(&old, 1, &[&old]);
    assigning.assignments[0].assignment = all;
    assert_eq!(sync_of(h.call(3, "old", assigning)).error_code, 0);

    assert_eq!(heartbeat(&mut h, joins("new", &["t"])), ok(2, ""));
    assert_eq!(h.heartbeat(&old, 1), Some(ErrorCode::RebalanceInProgress));
    assert_eq!(
        classic_round(&mut h, &old, &[0, 1, 2, 3]),
        (1, vec![2, 3]),
        "it must give up two"
    );
    assert_eq!(h.heartbeat(&old, 1), Some(ErrorCode::RebalanceInProgress));
    assert_eq!(classic_round(&mut h, &old, &[2, 3]), (2, vec![2, 3]));
    assert_eq!(heartbeat(&mut h, lives("new", 2, "")), ok(2, "t0 t1"));
    assert_eq!(h.heartbeat(&old, 2), None);
    let types: Vec<i8> = describe(&mut h)
        .members
        .iter()
        .map(|member| member.member_type)
        .collect();
    assert_eq!((types.contains(&0), types.contains(&1)), (true, true));

    assert_eq!(heartbeat(&mut h, leaves("new")), Ok((-1, None)));
    assert_eq!(
        describe(&mut h).error_code,
        ErrorCode::GroupIdNotFound.code(),
        "it is classic again"
    );
    assert_eq!(h.heartbeat(&old, 2), Some(ErrorCode::RebalanceInProgress));
    let joined = join_of(h.call(5, "old", classic(&old, &[2, 3])));
    assert_eq!(
        (joined.generation_id, joined.leader.as_str()),
        (3, old.as_str())
    );
}

#[test]
fn a_group_keeps_its_type_if_the_records_of_the_change_are_lost() {
    let mut h = cluster();
    let old = h.member_id("old");
    let token = h.send(5, "old", classic(&old, &[]));
    h.advance(INITIAL_DELAY_MS * 2);
    h.answer(token).unwrap();
    assert_eq!(sync_of(h.call(3, "old", sync(&old, 1, &[]))).error_code, 0);
    let token = h.send(1, "new", joins("new", &["t"]));
    h.refuse(ErrorCode::NotEnoughReplicas);
    let Some(Response::ConsumerGroupHeartbeat(response)) = h.answer(token) else {
        panic!()
    };
    assert_eq!(
        response.error_code,
        ErrorCode::CoordinatorNotAvailable.code()
    );
    assert_eq!(h.heartbeat(&old, 1), None);

    heartbeat(&mut h, joins("new", &["t"])).unwrap();
    let token = h.send(1, "new", leaves("new"));
    h.refuse(ErrorCode::NotEnoughReplicas);
    h.answer(token).unwrap();
    assert_eq!(describe(&mut h).members.len(), 2);
    assert_eq!(h.heartbeat(&old, 1), Some(ErrorCode::RebalanceInProgress));
}

#[test]
fn an_empty_group_can_be_deleted_and_can_change_its_type() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    let delete = || DeleteGroupsRequest::default().with_groups_names(vec![group()]);
    let deleted = |response| match response {
        Response::DeleteGroups(response) => response.results[0].error_code,
        other => panic!("{other:?}"),
    };
    assert_eq!(
        deleted(h.call(2, "admin", delete())),
        ErrorCode::NonEmptyGroup.code()
    );
    heartbeat(&mut h, leaves("a")).unwrap();
    assert_eq!(describe(&mut h).group_state.as_str(), "Empty");
    let old = h.member_id("old");
    let token = h.send(5, "old", join(&old));
    h.advance(INITIAL_DELAY_MS * 2);
    assert_eq!(
        join_of(h.answer(token).unwrap()).generation_id,
        3,
        "an epoch is never used twice"
    );
    h.call(4, "old", leave(&old));
    assert_eq!(heartbeat(&mut h, joins("a", &["t"])), ok(5, "t0 t1 t2 t3"));
    heartbeat(&mut h, leaves("a")).unwrap();
    assert_eq!(deleted(h.call(2, "admin", delete())), 0);
    assert_eq!(
        describe(&mut h).error_code,
        ErrorCode::GroupIdNotFound.code()
    );
    h.fail_over();
    assert_eq!(
        describe(&mut h).error_code,
        ErrorCode::GroupIdNotFound.code()
    );
}

#[test]
fn a_member_that_joins_again_gets_its_partitions_only_after_a_commit() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    let again = h.send(1, "c", joins("a", &["t"]));
    assert!(h.answer(again).is_none());
    h.commit();
    let Some(Response::ConsumerGroupHeartbeat(response)) = h.answer(again) else {
        panic!()
    };
    assert_eq!((response.error_code, response.member_epoch), (0, 1));
}

#[test]
fn a_member_whose_removal_fails_is_removed_later() {
    let mut h = cluster();
    heartbeat(&mut h, joins("a", &["t"])).unwrap();
    h.advance(10_001);
    h.refuse(ErrorCode::KafkaStorageError);
    assert_eq!(describe(&mut h).members.len(), 1);
    h.advance(10_001);
    h.commit();
    assert_eq!(describe(&mut h).group_state.as_str(), "Empty");
}

#[test]
fn classic_members_get_the_partitions_of_the_last_new_member_in_a_group_that_may_not_become_classic()
 {
    let mut h = Harness::with(|config| {
        config
            .set("group.consumer.migration.policy", "upgrade")
            .unwrap()
    });
    h.topics(&[("t", 4)]);
    heartbeat(&mut h, joins("new", &["t"])).unwrap();
    let old = join_of(h.call(5, "old", classic("", &[]))).member_id;
    classic_round(&mut h, &old, &[]);
    heartbeat(&mut h, lives("new", 1, "t0 t1 t2 t3")).unwrap();
    heartbeat(&mut h, lives("new", 1, "t2 t3")).unwrap();
    let (generation, owned) = classic_round(&mut h, &old, &[]);
    assert_eq!(h.heartbeat(&old, generation), None);
    heartbeat(&mut h, leaves("new")).unwrap();
    assert_eq!(
        h.heartbeat(&old, generation),
        Some(ErrorCode::RebalanceInProgress)
    );
    assert_eq!(classic_round(&mut h, &old, &owned).1, [0, 1, 2, 3]);
}
