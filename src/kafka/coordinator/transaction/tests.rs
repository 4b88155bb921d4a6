//! Tests the coordinator's answers to requests, and the states of a transactional id.

use super::state::{EPOCH_PER_TRANSACTION, End, Init, Transaction};
use super::*;
use crate::runtime::Coordinator;
use tabmq_base::config::Profile;
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, Offset};

const ID: ProducerId = ProducerId(7);
const NEXT_ID: ProducerId = ProducerId(8);
/// Transaction versions of clients.
const OLD: i16 = 0;
const NEW: i16 = EPOCH_PER_TRANSACTION;

fn new_id() -> ProducerId {
    NEXT_ID
}

fn begun() -> Transaction {
    match Transaction::init(None, None, 60_000, 1, || ID) {
        Ok(Init::Ready(txn)) => txn,
        other => panic!("{other:?}"),
    }
}

fn at(status: Status, epoch: i16) -> Transaction {
    Transaction {
        status,
        epoch: ProducerEpoch(epoch),
        ..begun()
    }
}

fn ended(txn: &Transaction, epoch: i16, commit: bool, version: i16) -> Result<End, ErrorCode> {
    txn.end((ID, ProducerEpoch(epoch)), commit, version, 5, new_id)
}

/// The outcome of EndTxn in Kafka's words: an error, or what happens to the epoch.
fn outcome(txn: &Transaction, epoch: i16, commit: bool, version: i16) -> &'static str {
    match ended(txn, epoch, commit, version) {
        Ok(End::Write(next)) if next.epoch > txn.epoch => "bumped",
        Ok(End::Write(_)) => "written",
        Ok(End::Done) => "done",
        Err(ErrorCode::ProducerFenced) => "fenced",
        Err(ErrorCode::InvalidTxnState) => "invalid",
        Err(ErrorCode::ConcurrentTransactions) => "busy",
        Err(other) => panic!("{other}"),
    }
}

#[test]
fn end_txn_has_the_outcomes_of_kafkas_table() {
    // For epoch 4 (the last transaction's, so the request is repeated) and 5 (the current one):
    // abort, then commit.
    let new = [
        (Status::Ongoing, ["fenced", "bumped", "fenced", "bumped"]),
        (Status::Empty, ["fenced", "bumped", "fenced", "invalid"]),
        (
            Status::CompleteAbort,
            ["done", "bumped", "invalid", "invalid"],
        ),
        (
            Status::CompleteCommit,
            ["invalid", "bumped", "done", "invalid"],
        ),
        (Status::PrepareAbort, ["busy", "busy", "invalid", "busy"]),
        (Status::PrepareCommit, ["invalid", "busy", "busy", "busy"]),
    ];
    let old = [
        (Status::Ongoing, ["fenced", "written", "fenced", "written"]),
        (Status::Empty, ["fenced", "invalid", "fenced", "invalid"]),
        (
            Status::CompleteAbort,
            ["fenced", "done", "fenced", "invalid"],
        ),
        (
            Status::CompleteCommit,
            ["fenced", "invalid", "fenced", "done"],
        ),
        (
            Status::PrepareAbort,
            ["fenced", "busy", "fenced", "invalid"],
        ),
        (
            Status::PrepareCommit,
            ["fenced", "invalid", "fenced", "busy"],
        ),
    ];
    for (version, table) in [(NEW, new), (OLD, old)] {
        for (status, expected) in table {
            let txn = at(status, 5);
            let found = [(4, false), (5, false), (4, true), (5, true)]
                .map(|(epoch, commit)| outcome(&txn, epoch, commit, version));
            assert_eq!(found, expected, "{status:?}, version {version}");
        }
    }
}

#[test]
fn another_producer_id_replaces_one_whose_epochs_are_used_up() {
    let txn = at(Status::Ongoing, i16::MAX - 1);
    let Ok(End::Write(prepared)) = ended(&txn, i16::MAX - 1, true, NEW) else {
        panic!()
    };
    assert_eq!((prepared.producer_id, prepared.epoch.0), (ID, i16::MAX));
    assert_eq!(prepared.next_producer(), (NEXT_ID, ProducerEpoch(0)));
    let next = prepared.next_producer();
    let busy = Some(ErrorCode::ConcurrentTransactions);
    assert_eq!(prepared.add(next, &[], NEW, 5).err(), busy);
    assert_eq!(prepared.end(next, false, NEW, 5, new_id).err(), busy);
    assert_eq!(
        Transaction::init(Some(&prepared), Some(next), 60_000, 5, new_id).err(),
        busy
    );
    let complete = prepared.completed(6);
    assert_eq!((complete.producer_id, complete.epoch.0), (NEXT_ID, 0));
    assert_eq!(
        ended(&complete, i16::MAX - 1, true, NEW),
        Ok(End::Done),
        "the response was lost"
    );
}

#[test]
fn a_new_producer_aborts_the_transaction_that_the_last_one_left_open() {
    let open = at(Status::Ongoing, 3);
    let Ok(Init::Aborts(aborting)) = Transaction::init(Some(&open), None, 60_000, 5, new_id) else {
        panic!()
    };
    assert_eq!(
        (aborting.status, aborting.epoch.0),
        (Status::PrepareAbort, 4)
    );
    let busy = Transaction::init(Some(&aborting), None, 60_000, 6, new_id);
    assert_eq!(busy, Err(ErrorCode::ConcurrentTransactions));
    let Ok(Init::Ready(ready)) =
        Transaction::init(Some(&aborting.completed(7)), None, 60_000, 8, new_id)
    else {
        panic!()
    };
    assert_eq!((ready.status, ready.epoch.0), (Status::Empty, 5));
}

#[test]
fn a_producer_that_names_its_epoch_is_fenced_by_a_newer_one() {
    let first = begun();
    let again = |txn: &Transaction, epoch: i16| match Transaction::init(
        Some(txn),
        Some((ID, ProducerEpoch(epoch))),
        60_000,
        5,
        new_id,
    ) {
        Ok(Init::Ready(txn)) => Ok(txn),
        Ok(other) => panic!("{other:?}"),
        Err(error) => Err(error),
    };
    let second = again(&first, 0).unwrap();
    assert_eq!(second.epoch.0, 1);
    assert_eq!(
        again(&second, 0).unwrap().epoch.0,
        1,
        "the response was lost"
    );
    let Ok(Init::Ready(other)) = Transaction::init(Some(&second), None, 60_000, 5, new_id) else {
        panic!()
    };
    assert_eq!(other.epoch.0, 2);
    assert_eq!(again(&other, 1), Err(ErrorCode::ProducerFenced));
}

#[test]
fn partitions_are_added_only_by_the_current_producer_and_not_while_a_transaction_ends() {
    let partitions = [TopicPartition::new("t", 1)];
    let add =
        |txn: &Transaction, id, epoch| txn.add((id, ProducerEpoch(epoch)), &partitions, NEW, 5);
    let txn = add(&at(Status::CompleteCommit, 2), ID, 2)
        .unwrap()
        .expect("it is added");
    assert_eq!(
        (txn.status, txn.started_at, txn.partitions.len()),
        (Status::Ongoing, Some(5), 1)
    );
    assert_eq!(add(&txn, ID, 2), Ok(None));
    assert_eq!(add(&txn, ID, 1), Err(ErrorCode::ProducerFenced));
    assert_eq!(
        add(&txn, NEXT_ID, 2),
        Err(ErrorCode::InvalidProducerIdMapping)
    );
    assert_eq!(
        add(&at(Status::PrepareCommit, 2), ID, 2),
        Err(ErrorCode::ConcurrentTransactions)
    );
}

const PARTITION: PartitionIndex = PartitionIndex(0);

/// A coordinator that has just been told that the markers of a transaction are written.
fn completing(turn: &mut Turn<'_>, next_id: Option<ProducerId>) -> TransactionCoordinator {
    let mut coordinator = TransactionCoordinator::new(&BrokerConfig::new(
        Profile::Lab,
        BrokerId(1),
        vec![BrokerId(1)],
    ));
    coordinator.on_leader(turn, PARTITION, LeaderEpoch(0));
    coordinator.loaded(turn, PARTITION, LeaderEpoch(0), Offset::ZERO);
    coordinator.on_shard(turn, PARTITION, |shard, _| {
        shard.transactions.insert(
            "id".into(),
            Transaction {
                next_id,
                ..at(Status::PrepareCommit, 5)
            },
        );
    });
    coordinator.markers_written(turn, PARTITION, "id", (ID, ProducerEpoch(5)));
    coordinator
}

fn status(of: &TransactionCoordinator) -> Status {
    of.shard(PARTITION)
        .unwrap()
        .transactions
        .get("id")
        .unwrap()
        .status
}

#[test]
fn the_write_that_completes_a_transaction_is_repeated_although_a_later_one_has_failed_with_it() {
    for next_id in [None, Some(NEXT_ID)] {
        let turn = &mut Turn {
            now: Instant(1000),
            fx: &mut tabmq_effects::Effects::default(),
        };
        let mut coordinator = completing(turn, next_id);
        coordinator.on_shard(turn, PARTITION, |shard, turn| {
            shard.write_next(turn, "id", at(Status::Empty, 6))
        });
        for write in coordinator.take_writes() {
            coordinator.appended(turn, write.id, Err(ErrorCode::NotEnoughReplicas));
        }
        assert_eq!(status(&coordinator), Status::PrepareCommit);
        turn.now = turn.now + RETRY;
        coordinator.tick(turn);
        assert_eq!(status(&coordinator), Status::CompleteCommit);
    }
}

#[test]
fn a_repeated_write_does_not_complete_the_next_transaction_of_the_same_epoch_before_its_markers() {
    let turn = &mut Turn {
        now: Instant(1000),
        fx: &mut tabmq_effects::Effects::default(),
    };
    let mut coordinator = completing(turn, None);
    let failing = coordinator.take_writes();
    coordinator.on_shard(turn, PARTITION, |shard, turn| {
        shard.write_next(turn, "id", at(Status::Ongoing, 5))
    });
    for write in failing {
        coordinator.appended(turn, write.id, Err(ErrorCode::NotEnoughReplicas));
    }
    coordinator.on_shard(turn, PARTITION, |shard, turn| {
        shard.write_next(turn, "id", at(Status::PrepareAbort, 5))
    });
    for write in coordinator.take_writes() {
        coordinator.appended(turn, write.id, Ok(Offset(2)));
    }
    coordinator.committed(turn, PARTITION, Offset(2));
    turn.now = turn.now + RETRY;
    coordinator.tick(turn);
    assert_eq!(status(&coordinator), Status::PrepareAbort);
}
