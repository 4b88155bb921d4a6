//! Small entries of the journal in the rows of turns, in a real IndexedDB.

use js_sys::Function;
use tabmq_base::rng::Rng;
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId, Uuid};
use tabmq_log::io::{Chunk, Claim, IoOp, IoResult, SegmentRow};
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::recovered;
use tabmq_web::indexed_db::IndexedDb;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::execute;

const NAME: &str = "test/inline";

fn log(partition: usize) -> LogId {
    LogId {
        topic_id: TopicId(Uuid::from_u128(7)),
        partition: PartitionIndex(partition as i32),
    }
}

fn append(partition: usize, base: i64, size: usize) -> IoOp {
    let rows = Vec::from_iter((base == 0).then(|| SegmentRow {
        base: Offset(0),
        bytes: "row".into(),
    }));
    let chunks = vec![Chunk {
        base: Offset(base),
        bytes: vec![base as u8; size].into(),
    }];
    IoOp::Append {
        log: log(partition),
        chunks,
        rows,
        flush: false,
        claim: Claim::None,
    }
}

async fn write(db: &IndexedDb, model: &mut MemoryStorage, op: IoOp) {
    drop(model.execute(op.clone()));
    assert_eq!(execute(db, op).await, IoResult::Done);
}

async fn assert_has(db: &IndexedDb, model: &MemoryStorage, when: &str) {
    let found = recovered(db).await.unwrap().logs;
    let expected = model.recovered().logs;
    assert!(found.keys().eq(expected.keys()), "{when}");
    for (found, expected) in found.values().zip(expected.values()) {
        assert!(
            (&found.rows, &found.tail) == (&expected.rows, &expected.tail),
            "{when}"
        );
    }
}

/// An owner that has appended `count` small chunks, each by itself.
async fn after_a_series(count: i64) -> (IndexedDb, MemoryStorage) {
    IndexedDb::delete(NAME).await.unwrap();
    let db = IndexedDb::open_as_owner(NAME, 1.0, None).await.unwrap();
    let mut model = MemoryStorage::default();
    for base in 0..count {
        write(&db, &mut model, append(0, base, 100)).await;
    }
    (db, model)
}

#[wasm_bindgen_test]
async fn in_a_series_of_small_appends_nearly_each_is_one_request() {
    let (db, mut model) = after_a_series(20).await;
    let counting = "(() => {
        const stores = IDBObjectStore.prototype
        const originals = { put: stores.put, add: stores.add, delete: stores.delete }
        let count = 0
        for (const [name, original] of Object.entries(originals))
            stores[name] = function (...given) { return count++, original.apply(this, given) }
        return () => (Object.assign(stores, originals), count)
    })()";
    let end: Function = js_sys::eval(counting).unwrap().unchecked_into();
    for base in 20..220 {
        write(&db, &mut model, append(0, base, 100)).await;
    }
    let requests = end.call0(&JsValue::NULL).unwrap().as_f64().unwrap();
    assert!((200.0..220.0).contains(&requests), "{requests} requests");
    db.close();
}

#[wasm_bindgen_test]
async fn a_replaced_owner_adds_no_entry_and_a_reader_without_ownership_finds_all() {
    for is_owner in [true, false] {
        let (old, model) = after_a_series(100).await;
        let new = match is_owner {
            true => IndexedDb::open_as_owner(NAME, 2.0, None).await.unwrap(),
            false => IndexedDb::open(NAME).await.unwrap(),
        };
        assert_has(&new, &model, "after the change").await;
        assert!(matches!(
            execute(&old, append(0, 100, 100)).await,
            IoResult::Failed(_)
        ));
        let third = IndexedDb::open_as_owner(NAME, 3.0, None).await.unwrap();
        assert_has(&third, &model, "after the refused write").await;
        [old, new, third].iter().for_each(IndexedDb::close);
    }
}

#[wasm_bindgen_test]
async fn an_entry_that_was_stored_although_its_write_failed_does_not_come_back_after_the_truncation()
 {
    let (db, mut model) = after_a_series(0).await;
    write(&db, &mut model, append(1, 0, 20_000)).await;
    for base in 0..20 {
        write(&db, &mut model, append(0, base, 100)).await;
    }
    // The next transaction reports an abort after its commit, and the look at what it has left
    // fails.
    let failing = "{
        const [transactions, stores] = [IDBTransaction.prototype, IDBObjectStore.prototype]
        const { commit } = transactions, { getAllKeys } = stores
        transactions.commit = function () {
            const { oncomplete } = this
            this.oncomplete = () => oncomplete({ type: 'abort' })
            transactions.commit = commit
            stores.getAllKeys = () => { stores.getAllKeys = getAllKeys; throw new Error('no answer') }
            commit.call(this)
        }
    }";
    js_sys::eval(failing).unwrap();
    assert!(matches!(
        execute(&db, append(1, 1, 100)).await,
        IoResult::Failed(_)
    ));
    let cut = IoOp::Truncate {
        log: log(1),
        to: Offset(1),
        keep: None,
        rows: Vec::new(),
    };
    write(&db, &mut model, cut).await;
    db.close();
    let new = IndexedDb::open_as_owner(NAME, 2.0, None).await.unwrap();
    assert_has(&new, &model, "after the truncation").await;
    new.close();
}

#[wasm_bindgen_test]
async fn each_owner_has_what_was_acked_whatever_comes_between_small_appends() {
    for seed in 1..=3 {
        let (mut db, mut model) = after_a_series(0).await;
        let mut rng = Rng::new(seed);
        let mut ends = [0; 3];
        for turn in 0..500 {
            let at = rng.below(3) as usize;
            let cut = |to| IoOp::Truncate {
                log: log(at),
                to: Offset(to),
                keep: None,
                rows: Vec::new(),
            };
            match rng.below(100) {
                0 => {
                    db.close();
                    db = IndexedDb::open_as_owner(NAME, 1.0, None).await.unwrap();
                    assert_has(&db, &model, &format!("seed {seed}, turn {turn}")).await;
                }
                1 => drop(db.move_some().await),
                2 => {
                    db.abort_next_write();
                    assert!(!db.move_some().await);
                }
                3 if ends[at] > 0 => {
                    db.abort_next_write();
                    assert!(matches!(
                        execute(&db, append(at, ends[at], 50)).await,
                        IoResult::Failed(_)
                    ));
                    write(&db, &mut model, cut(ends[at])).await;
                }
                4 if ends[at] > 5 => {
                    ends[at] -= 5;
                    write(&db, &mut model, cut(ends[at])).await;
                }
                5 => {
                    ends[at] = 0;
                    write(&db, &mut model, IoOp::DeleteLog { log: log(at) }).await;
                }
                6 => {
                    let meta = IoOp::WriteMeta {
                        key: "a".to_owned(),
                        value: "1".into(),
                        flush: false,
                    };
                    write(&db, &mut model, meta).await;
                }
                kind => {
                    let size = if kind == 7 {
                        20_000
                    } else {
                        1 + rng.below(2000) as usize
                    };
                    write(&db, &mut model, append(at, ends[at], size)).await;
                    ends[at] += 1;
                }
            }
        }
        assert_has(&db, &model, &format!("seed {seed}, the last owner")).await;
        db.close();
        db = IndexedDb::open_as_owner(NAME, 2.0, None).await.unwrap();
        assert_has(&db, &model, &format!("seed {seed}, the next owner")).await;
        db.close();
    }
}
