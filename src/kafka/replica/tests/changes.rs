//! Changes of leadership.

use super::harness::*;
use crate::RoleChange;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{BrokerId, LeaderEpoch, LogId, Offset, PartitionEpoch, TopicPartition};
use tabmq_log::io::IoError;
use tabmq_protocol::ErrorCode;

#[test]
fn a_new_leader_has_every_acknowledged_record_and_the_old_one_truncates_the_others() {
    let mut cluster = Cluster::new(3);
    let tp = cluster.create("t", &[1, 2, 3], 2);
    cluster.run_for(20);
    cluster.produce_and_wait(1, &tp, -1, &["kept"]);
    cluster.run_for(600);
    cluster.set_cut(1, 2, true);
    cluster.set_cut(1, 3, true);
    cluster.produce_and_wait(1, &tp, 1, &["lost", "lost too"]);
    assert_eq!(cluster.stored(1, &tp).len(), 3);
    cluster.elect(&tp, Some(2), &[2, 3]);
    cluster.set_cut(1, 2, false);
    cluster.set_cut(1, 3, false);
    assert_eq!(cluster.produce_and_wait(2, &tp, -1, &["new"]), 1);
    // The old leader's first fetch is lost, and must time out before the next.
    cluster.run_for(2_500);
    for id in 1..=3 {
        assert_eq!(cluster.stored(id, &tp), ["kept", "new"], "broker {id}");
    }
    let cut = cluster.events.iter().find_map(|(id, event)| match event {
        ClusterEvent::Truncated { from, to, .. } => Some((id.0, from.0, to.0)),
        _ => None,
    });
    assert_eq!(cut, Some((1, 3, 1)));
    assert_eq!(
        cluster.status(2, &tp).isr.len(),
        3,
        "the old leader is back in the ISR"
    );
}

#[test]
fn logs_that_diverged_in_several_epochs_become_equal() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.produce_and_wait(1, &tp, -1, &["a"]);
    cluster.run_for(600);
    cluster.set_cut(1, 2, true);
    // Unclean elections: the two brokers lead in turn, each alone, in epochs that the other does
    // not see.
    cluster.elect(&tp, Some(1), &[1]);
    cluster.produce_and_wait(1, &tp, 1, &["x1", "x2"]);
    cluster.elect(&tp, Some(2), &[2]);
    cluster.produce_and_wait(2, &tp, 1, &["y1"]);
    cluster.elect(&tp, Some(1), &[1]);
    cluster.produce_and_wait(1, &tp, 1, &["z1"]);
    cluster.elect(&tp, Some(2), &[2]);
    cluster.produce_and_wait(2, &tp, 1, &["w1"]);
    cluster.set_cut(1, 2, false);
    cluster.run_for(4_000);
    assert_eq!(cluster.stored(2, &tp), ["a", "y1", "w1"]);
    assert_eq!(cluster.stored(1, &tp), ["a", "y1", "w1"]);
    assert_eq!(cluster.status(2, &tp).isr.len(), 2);
}

#[test]
fn a_follower_ignores_the_leaders_high_watermark_while_their_logs_diverge() {
    let mut cluster = Cluster::new(3);
    let tp = cluster.create("t", &[1, 2, 3], 1);
    cluster.run_for(20);
    for (one, other) in [(1, 2), (1, 3), (2, 3)] {
        cluster.set_cut(one, other, true);
    }
    // Two brokers lead in turn. Broker 1 has to truncate twice.
    for (leader, value) in [(1, "x"), (2, "y"), (1, "z"), (2, "w")] {
        cluster.elect(&tp, Some(leader), &[1, 2, 3]);
        cluster.produce_and_wait(leader, &tp, 1, &[value]);
    }
    cluster.elect(&tp, Some(2), &[2]);
    cluster.set_cut(1, 2, false);
    for _ in 0..4_000 {
        cluster.run_for(1);
        let has_diverged = cluster
            .stored(1, &tp)
            .first()
            .is_some_and(|value| value == "x");
        assert!(!has_diverged || cluster.status(1, &tp).high_watermark.0 == 0);
    }
    assert_eq!(cluster.status(1, &tp).high_watermark.0, 2);
}

#[test]
fn a_leader_with_an_empty_log_empties_its_followers() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.hold_storage(2, true);
    cluster.produce_and_wait(1, &tp, 1, &["a"]);
    cluster.crash(BrokerId(2));
    cluster.start(BrokerId(2));
    cluster.elect(&tp, Some(2), &[2]);
    cluster.run_for(100);
    assert_eq!(cluster.stored(1, &tp), Vec::<String>::new());
    assert_eq!(cluster.produce_and_wait(2, &tp, -1, &["b"]), 0);
}

#[test]
fn waiting_produces_fail_when_the_broker_is_no_longer_leader() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.hold_storage(2, true);
    let token = cluster.produce(1, &tp, -1, batch_of(&["a"]));
    cluster.run_for(5);
    cluster.elect(&tp, Some(2), &[1, 2]);
    let code = cluster.produced(token).unwrap().error_code;
    assert_eq!(code, ErrorCode::NotLeaderOrFollower.code());
}

#[test]
fn waiting_produces_fail_when_the_same_leader_is_elected_again() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.hold_storage(2, true);
    let token = cluster.produce(1, &tp, -1, batch_of(&["a"]));
    cluster.elect(&tp, Some(1), &[1, 2]);
    let code = cluster.produced(token).unwrap().error_code;
    assert_eq!(code, ErrorCode::NotLeaderOrFollower.code());
}

#[test]
fn a_partition_without_a_leader_refuses_produces() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.elect(&tp, None, &[1]);
    assert_eq!(cluster.status(1, &tp).role, "offline");
    let token = cluster.produce(1, &tp, 1, batch_of(&["a"]));
    let code = cluster.produced(token).unwrap().error_code;
    assert_eq!(code, ErrorCode::NotLeaderOrFollower.code());
    cluster.elect(&tp, Some(1), &[1]);
    assert_eq!(cluster.produce_and_wait(1, &tp, 1, &["b"]), 0);
}

#[test]
fn metadata_older_than_the_current_state_changes_nothing() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    let log: LogId = log_of(&tp);
    let old = cluster.specs[&log].clone();
    cluster.elect(&tp, Some(2), &[1, 2]);
    cluster.with(BrokerId(1), |manager, turn| {
        manager.apply(turn, vec![old], Vec::new(), None);
    });
    let status = cluster.status(1, &tp);
    assert_eq!(
        (status.role, status.leader_epoch),
        ("follower", LeaderEpoch(1))
    );
    assert_eq!(status.partition_epoch, PartitionEpoch(1));
}

#[test]
fn a_follower_behind_its_leaders_log_start_begins_there() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create_with("t", &[1, 2], |config| config.segment_bytes = 1024);
    cluster.run_for(20);
    cluster.crash(BrokerId(2));
    cluster.elect(&tp, Some(1), &[1]);
    for i in 0..30 {
        cluster.produce_and_wait(1, &tp, 1, &[&format!("value {i}")]);
    }
    delete_before(&mut cluster, 1, &tp, 20);
    cluster.start(BrokerId(2));
    cluster.run_for(1_500);
    let status = cluster.status(2, &tp);
    assert_eq!((status.log_start, status.log_end), (Offset(20), Offset(30)));
    assert_eq!(cluster.status(1, &tp).isr.len(), 2);
}

#[test]
fn a_follower_begins_at_a_log_start_within_a_batch() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.crash(BrokerId(2));
    cluster.elect(&tp, Some(1), &[1]);
    cluster.produce_and_wait(1, &tp, 1, &["a", "b"]);
    cluster.produce_and_wait(1, &tp, 1, &["c", "d", "e"]);
    delete_before(&mut cluster, 1, &tp, 3);
    cluster.start(BrokerId(2));
    cluster.run_for(3_000);
    // The follower begins at the batch, and takes the leader's start from a later response.
    cluster.produce_and_wait(1, &tp, -1, &["f"]);
    let status = cluster.status(2, &tp);
    assert_eq!((status.log_start, status.log_end), (Offset(3), Offset(6)));
    assert_eq!(cluster.status(1, &tp).isr.len(), 2);
}

#[test]
fn a_follower_never_commits_records_that_diverge_below_its_leaders_log_start() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.set_cut(1, 2, true);
    cluster.produce_and_wait(1, &tp, 1, &["lost"]);
    cluster.elect(&tp, Some(2), &[2]);
    cluster.produce_and_wait(2, &tp, -1, &["a"]);
    cluster.produce_and_wait(2, &tp, -1, &["b"]);
    delete_before(&mut cluster, 2, &tp, 1);
    cluster.set_cut(1, 2, false);
    cluster.run_until(60_000, "the follower commits", |cluster| {
        cluster.status(1, &tp).high_watermark > Offset(0)
    });
    assert_eq!(cluster.status(1, &tp).log_start, Offset(1));
}

pub(super) fn delete_before(cluster: &mut Cluster, leader: i32, tp: &TopicPartition, offset: i64) {
    cluster.run_for(20);
    cluster.with(BrokerId(leader), |manager, turn| {
        let replicas = &mut manager.replicas;
        let partition = replicas.partitions.get_mut(&log_of(tp)).unwrap();
        partition.log.delete_before(Offset(offset), turn.now);
        replicas.ios.submit_log(turn, partition);
    });
    cluster.run_for(10);
}

#[test]
fn coordinators_learn_of_role_changes_in_their_own_topic_only() {
    let mut cluster = Cluster::new(2);
    cluster.create("t", &[1, 2], 1);
    let tp = cluster.create("__consumer_offsets", &[1, 2], 1);
    cluster.elect(&tp, Some(2), &[1, 2]);
    let mut changes =
        |id: i32| cluster.with(BrokerId(id), |manager, _| manager.take_role_changes());
    assert_eq!(
        changes(1),
        [
            RoleChange::BecameLeader {
                tp: tp.clone(),
                epoch: LeaderEpoch(0)
            },
            RoleChange::Resigned {
                tp: tp.clone(),
                epoch: LeaderEpoch(0)
            },
        ]
    );
    assert_eq!(
        changes(2),
        [RoleChange::BecameLeader {
            tp,
            epoch: LeaderEpoch(1)
        }]
    );
}

#[test]
fn a_removed_replica_loses_its_log_and_fetches_it_again_when_it_is_back() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.produce_and_wait(1, &tp, -1, &["a"]);
    cluster.reassign(&tp, &[1], &[1]);
    cluster.run_for(20);
    assert_eq!(cluster.stored(2, &tp), Vec::<String>::new());
    cluster.produce_and_wait(1, &tp, -1, &["b"]);
    cluster.reassign(&tp, &[1, 2], &[1]);
    cluster.run_for(50);
    assert_eq!(cluster.stored(2, &tp), ["a", "b"]);
    assert_eq!(cluster.status(1, &tp).isr.len(), 2);
}

#[test]
fn a_replica_that_is_back_before_its_deletion_failed_keeps_the_records_it_fetched_again() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[1, 2], 1);
    cluster.run_for(20);
    cluster.produce_and_wait(1, &tp, -1, &["a"]);
    cluster.hold_storage(2, true);
    cluster
        .storages
        .get_mut(&BrokerId(2))
        .unwrap()
        .fail_next_write(IoError::QuotaExceeded);
    cluster.reassign(&tp, &[1], &[1]);
    cluster.reassign(&tp, &[1, 2], &[1]);
    cluster.hold_storage(2, false);
    // Longer than the pause before failed deletions are tried again.
    cluster.run_for(2_500);
    assert_eq!(cluster.stored(2, &tp), ["a"]);
    cluster.produce_and_wait(1, &tp, -1, &["b"]);
    cluster.run_for(2_500);
    assert_eq!(cluster.stored(2, &tp), ["a", "b"]);
}
