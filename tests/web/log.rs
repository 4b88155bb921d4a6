//! A partition's log in IndexedDB. The log does no I/O itself: it hands out operations, and is
//! given their results.

use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_log::io::IoResult;
use tabmq_log::{LogConfig, PartitionLog, ReadOutcome};
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::{BatchBuilder, BatchOptions, decode_records};
use tabmq_storage::open_logs;
use tabmq_web::indexed_db::IndexedDb;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{execute, step};

const DATABASE: &str = "test/log";
const NOW: Instant = Instant(1_000_000);

#[wasm_bindgen_test]
async fn a_log_in_indexeddb_has_its_stored_records_after_a_reopen() {
    IndexedDb::delete(DATABASE).await.unwrap();
    let mut values: Vec<String> = (0..100).map(|n| format!("order {n}")).collect();

    let (db, mut log) = open().await;
    for value in &values {
        append(&mut log, value);
    }
    store(&mut log, &db).await;
    assert_eq!(log.durable_end_offset(), Offset(100));
    let segments = log.segments().len();
    assert!(segments > 1, "the log has rolled");
    step!("100 records are stored in IndexedDB, in {segments} segments");

    append(&mut log, "only in memory");
    db.close();
    step!("the database is closed before one more record is stored");

    let (db, mut log) = open().await;
    assert_eq!(
        (log.log_end_offset(), log.segments().len()),
        (Offset(100), segments)
    );
    assert_eq!(read_all(&log, &db).await, values);
    step!("reopened, the log has offsets 0 to 99");

    values.push("order 100".to_owned());
    append(&mut log, "order 100");
    store(&mut log, &db).await;
    assert_eq!(read_all(&log, &db).await, values);
    step!("the next record gets offset 100");
    db.close();
}

/// Opens the database and recovers the log from it, as a broker does when it starts.
async fn open() -> (IndexedDb, PartitionLog) {
    let id = LogId::METADATA;
    let config = LogConfig {
        segment_bytes: 2048,
        ..LogConfig::default()
    };
    let db = IndexedDb::open(DATABASE).await.unwrap();
    let found = open_logs(&db, NOW)
        .await
        .unwrap()
        .logs
        .remove(&id)
        .unwrap_or_default();
    let (mut log, ops, damage) = PartitionLog::recover(id, config, found, NOW);
    assert_eq!(damage, []);
    for op in ops {
        log.io_done(&execute(&db, op).await);
    }
    (db, log)
}

fn append(log: &mut PartitionLog, value: &str) {
    let mut batch = BatchBuilder::new(BatchOptions::default());
    batch.push(NOW.as_timestamp(), None, Some(value.as_bytes()), &[]);
    log.append_as_leader(&batch.build(), LeaderEpoch(0), NOW)
        .unwrap();
}

/// Carries out the writes that the log has queued.
async fn store(log: &mut PartitionLog, db: &IndexedDb) {
    while !log.io_idle() {
        for op in log.take_io() {
            let result = execute(db, op).await;
            assert_eq!(result, IoResult::Done);
            log.io_done(&result);
        }
    }
}

/// The values of all records. The log has its newest batches in memory, and asks for the others.
async fn read_all(log: &PartitionLog, db: &IndexedDb) -> Vec<String> {
    const BYTES_MAX: usize = 1 << 20;
    let mut from = log.log_start_offset();
    let end = log.log_end_offset();
    let mut values = Vec::new();
    while from < end {
        let bytes = match log.read(from, end, BYTES_MAX, true) {
            ReadOutcome::Batches(bytes) => bytes,
            ReadOutcome::NeedsIo(op) => {
                let IoResult::Read(chunks) = execute(db, op).await else {
                    panic!("a read gives chunks")
                };
                log.supply(&chunks, from, end, BYTES_MAX, true).unwrap()
            }
            ReadOutcome::OutOfRange => panic!("offset {from} is within the log"),
        };
        assert!(!bytes.is_empty(), "offset {from} has a batch");
        for (header, range) in batches(&bytes).map(Result::unwrap) {
            for record in decode_records(&bytes.slice(range)).unwrap() {
                values.push(String::from_utf8(record.value.unwrap().to_vec()).unwrap());
            }
            from = header.next_offset();
        }
    }
    values
}
