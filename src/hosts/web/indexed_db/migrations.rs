//! The versions of a broker's database. The browser stores the version number. Opening an older
//! database runs the missing steps, all in one transaction. Never edit a step that has been
//! released; add a new step for a new format.
//!
//! A database with a newer version is refused and stays unchanged. (Rows and small values have
//! their own versions, see `log::segment` and `log::producer_state`, because storage does not
//! interpret them. A new version of one of these also needs a step here, so that older code refuses
//! the database. `tests/releases/formats` lists what each version may contain.)

use wasm_bindgen::JsValue;
use web_sys::{IdbDatabase, IdbTransaction};

/// Small values by name.
pub(crate) const META: &str = "meta";
/// One row per segment, by log and base offset.
pub(crate) const SEGMENTS: &str = "segments";
/// Runs of whole record batches, by log and base offset.
pub(crate) const CHUNKS: &str = "chunks";

/// The entries of the write-ahead log, with keys like those of chunks.
pub(crate) const JOURNAL: &str = "journal";

/// The stores of the current version.
pub(crate) const STORES: [&str; 4] = [META, SEGMENTS, CHUNKS, JOURNAL];

/// Migrates a database from one version to the next.
type Step = fn(&IdbDatabase, &IdbTransaction) -> Result<(), JsValue>;

/// The step with index n migrates from version n to n + 1.
const STEPS: [Step; 11] = [
    to_1, to_2, to_3, to_4, to_5, to_6, to_7, to_8, to_9, to_10, to_11,
];

/// The current version.
pub(crate) const VERSION: u32 = STEPS.len() as u32;

/// Migrates a database from version `found` (0: a new one) to the current one.
pub(crate) fn migrate(
    database: &IdbDatabase,
    transaction: &IdbTransaction,
    found: u32,
) -> Result<(), JsValue> {
    STEPS
        .iter()
        .skip(found as usize)
        .try_for_each(|step| step(database, transaction))
}

/// Creates the three stores. Every chunk is one row.
fn to_1(database: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    for store in [META, SEGMENTS, CHUNKS] {
        database.create_object_store(store)?;
    }
    Ok(())
}

/// From here on chunks of some sizes are split into pieces, whose keys have four parts. Existing
/// chunks stay whole and can still be read.
fn to_2(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on chunks end with a seal (`log::seal`). Existing chunks have none and can still be
/// read.
fn to_3(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on segment rows have version 3, logs may have transactions and share groups, and the
/// catalog has the cluster's settings. Existing rows can still be read. Some databases of version 3
/// have such rows, too.
fn to_4(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// Creates the write-ahead log's store. From here on a row of chunks may be a bundle, and a segment
/// row may have a checkpoint.
fn to_5(database: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    database.create_object_store(JOURNAL).map(drop)
}

/// From here on a turn may have an entry of the write-ahead log as its value, and a row of the
/// write-ahead log may be a bundle of entries.
fn to_6(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on a log may go on after a hole, at which older code would cut it. The high watermark
/// checkpoint and the row of a metadata snapshot have checksums, and the last known ELR may name
/// several replicas.
fn to_7(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on the metadata log and its snapshots may have records of SCRAM credentials.
fn to_8(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on the catalog lists lost records, which older code would forget.
fn to_9(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on a topic may have a compaction limit. Older code would ignore it, and compact the
/// records that an outbox has yet to deliver.
fn to_10(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}

/// From here on the metadata log and its snapshots may have records of ACLs.
fn to_11(_: &IdbDatabase, _: &IdbTransaction) -> Result<(), JsValue> {
    Ok(())
}
