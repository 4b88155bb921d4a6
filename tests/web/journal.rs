//! The journal in a real IndexedDB: what is acked is there after a restart at any step of a move.

use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId, Uuid};
use tabmq_log::io::{Chunk, Claim, IoId, IoOp, IoResult, SegmentRow};
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::wal::Due;
use tabmq_storage::{Storage, recovered};
use tabmq_web::indexed_db::IndexedDb;
use wasm_bindgen_test::wasm_bindgen_test;

const NAME: &str = "test/journal";
const LOGS: i32 = 300;

fn log(partition: i32) -> LogId {
    LogId {
        topic_id: TopicId(Uuid::from_u128(7)),
        partition: PartitionIndex(partition),
    }
}

fn chunk(base: i64, size: usize) -> Chunk {
    Chunk {
        base: Offset(base),
        bytes: vec![base as u8; size].into(),
    }
}

/// A small append to each log.
fn appends(base: i64) -> Vec<IoOp> {
    let rows = Vec::from_iter((base == 0).then(|| SegmentRow {
        base: Offset(0),
        bytes: "row".into(),
    }));
    let chunks = vec![chunk(base, 500)];
    let flush = false;
    let claim = Claim::None;
    let append = |at| IoOp::Append {
        log: log(at),
        chunks: chunks.clone(),
        rows: rows.clone(),
        flush,
        claim,
    };
    (0..LOGS).map(append).collect()
}

/// Each kind of deletion, within what is written.
fn deletions(first: i32) -> Vec<IoOp> {
    let from = Offset(2);
    let to = Offset(5);
    let chunks = vec![chunk(3, 9)];
    vec![
        IoOp::Truncate {
            log: log(first),
            to,
            keep: Some(chunk(4, 7)),
            rows: Vec::new(),
        },
        IoOp::Rewrite {
            log: log(first + 1),
            from,
            to,
            chunks,
            rows: Vec::new(),
            gone: Vec::new(),
        },
        IoOp::Rewrite {
            log: log(first + 2),
            from,
            to,
            chunks: Vec::new(),
            rows: Vec::new(),
            gone: Vec::new(),
        },
        IoOp::DeleteLog {
            log: log(first + 3),
        },
    ]
}

async fn write(db: &IndexedDb, model: &mut MemoryStorage, ops: Vec<IoOp>) {
    ops.iter().for_each(|op| drop(model.execute(op.clone())));
    let results = db.execute((0..).map(IoId).zip(ops).collect()).await;
    assert!(results.iter().all(|(_, result)| *result == IoResult::Done));
}

#[wasm_bindgen_test]
async fn a_new_owner_has_everything_after_each_step_of_a_move() {
    for steps in 0..=3 {
        IndexedDb::delete(NAME).await.unwrap();
        let db = IndexedDb::open_as_owner(NAME, 1.0, None).await.unwrap();
        let mut model = MemoryStorage::default();
        for base in 0..8 {
            write(&db, &mut model, appends(base)).await;
        }
        assert_eq!(db.due(), Due::WhenIdle);
        db.abort_next_write();
        assert!(!db.move_some().await);
        for _ in 0..steps {
            assert!(db.move_some().await);
        }
        assert_eq!(db.due() == Due::Never, steps == 3);
        write(
            &db,
            &mut model,
            [deletions(0), deletions(LOGS - 4)].concat(),
        )
        .await;
        let new = IndexedDb::open_as_owner(NAME, 2.0, None).await.unwrap();
        let found = recovered(&new).await.unwrap().logs;
        let expected = model.recovered().logs;
        assert!(found.keys().eq(expected.keys()), "after {steps} steps");
        for (found, expected) in found.values().zip(expected.values()) {
            assert!(
                (&found.rows, &found.tail) == (&expected.rows, &expected.tail),
                "after {steps} steps"
            );
        }
        assert!(!db.move_some().await, "a former owner moves nothing");
        db.close();
        new.close();
    }
}
