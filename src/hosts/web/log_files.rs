//! Inspects .log files for imports, snapshots and restores. The files stay in JavaScript's memory.

use std::ops::Range;

use bytes::Bytes;
use js_sys::{Array, Object, Uint8Array};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::types::{Offset, PartitionIndex, TopicId, Uuid};
use tabmq_files::{Extent, FileKind, FilePath, LogFile, QueuePosition, import_steps, part_ends};

use super::client::{coded_object, set};

/// The most steps that one call of `importSteps` returns.
const STEPS_MAX: usize = 1000;

/// A file in JavaScript's memory.
struct HostFile(Uint8Array);

impl LogFile for HostFile {
    fn size(&self) -> usize {
        self.0.length() as usize
    }

    fn read(&self, range: Range<usize>) -> Bytes {
        self.0
            .subarray(range.start as u32, range.end as u32)
            .to_vec()
            .into()
    }
}

/// Offsets, timestamps and ids become JavaScript numbers, which are exact up to 2^53.
fn numbers(fields: &[(&str, f64)]) -> Object {
    let object = Object::new();
    fields
        .iter()
        .for_each(|(name, value)| set(&object, name, &(*value).into()));
    object
}

/// Cuts an unchecked file between batches, into parts that are quick to check. Returns the end of
/// each part.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = logPartEnds, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = logPartEnds))]
pub fn log_part_ends(log: Uint8Array) -> Vec<usize> {
    part_ends(&HostFile(log))
}

/// The next steps in the import of a checked file, from the position `at` on:
/// `{ from, to, producer?, commits? }`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = importSteps, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = importSteps))]
pub fn next_import_steps(log: Uint8Array, at: usize) -> Array {
    let log = HostFile(log);
    let steps = import_steps(&log, at).take(STEPS_MAX).map(|step| {
        let object = numbers(&[
            ("from", step.range.start as f64),
            ("to", step.range.end as f64),
        ]);
        set(
            &object,
            "producer",
            &step.producer.map(|id| id.0 as f64).into(),
        );
        set(&object, "commits", &step.commits.into());
        object
    });
    steps.collect()
}

/// Returns `{ end, firstEnd, bytes, newest }` for the checked .log files of a partition, which are
/// in order. Throws `{ file, at, coded }` if a segment is missing.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = logExtent, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = logExtent))]
pub fn log_extent(
    paths: Vec<String>,
    logs: Vec<Uint8Array>,
    checkpoint_path: &str,
    checkpoint: Option<Vec<u8>>,
    is_dense: bool,
) -> Result<JsValue, JsValue> {
    let base_of = |path: &String| match FilePath::parse(path).map(|path| path.kind) {
        Ok(FileKind::Log(base)) => base,
        _ => Offset::ZERO,
    };
    let logs: Vec<_> = paths
        .iter()
        .map(base_of)
        .zip(logs.into_iter().map(HostFile))
        .collect();

    let extent = Extent::of(&logs, checkpoint.as_deref(), is_dense).map_err(|missing| {
        let file = missing
            .before
            .map_or(checkpoint_path, |index| &paths[index]);
        let error = numbers(&[("at", 0.0)]);
        set(&error, "file", &file.into());
        set(&error, "coded", &coded_object(&missing.coded(file)));
        error
    })?;

    let Extent {
        end,
        first_end,
        bytes,
        newest,
    } = extent;
    let fields = [
        ("end", end.0),
        ("firstEnd", first_end.0),
        ("bytes", bytes as i64),
        ("newest", newest),
    ];
    Ok(numbers(&fields.map(|(name, value)| (name, value as f64))).into())
}

/// Maps the offsets in a partition's files to those after an import of the committed records.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct Renumbering(tabmq_files::Renumbering<HostFile>);

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl Renumbering {
    /// `logs` are the checked files in order. `left_out` has the first offsets of the batches that
    /// are not imported.
    #[wasm_bindgen(constructor)]
    pub fn new(logs: Vec<Uint8Array>, left_out: Vec<f64>) -> Renumbering {
        let left_out = left_out
            .into_iter()
            .map(|offset| Offset(offset as i64))
            .collect();
        Self(tabmq_files::Renumbering::new(
            logs.into_iter().map(HostFile).collect(),
            &left_out,
        ))
    }

    /// The new offset for an old one.
    #[wasm_bindgen(js_name = newOffset)]
    pub fn new_offset(&self, offset: f64) -> f64 {
        self.0.new_offset(Offset(offset as i64)).0 as f64
    }
}

/// The positions of queues in some batches of the journal, in order:
/// `{ queue, partition, topicId?, offset? }`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = queuePositions, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = queuePositions))]
pub fn queue_positions(batches: Vec<u8>) -> Array {
    let batches = Bytes::from(batches);
    let positions = QueuePosition::all_in(&batches).map(
        |QueuePosition {
             queue,
             partition,
             next,
         }| {
            let object = numbers(&[("queue", queue as f64), ("partition", partition.0.into())]);
            if let Some((topic, offset)) = next {
                set(&object, "topicId", &topic.0.to_string().into());
                set(&object, "offset", &(offset.0 as f64).into());
            }
            object
        },
    );
    positions.collect()
}

/// The journal's record for a position: `{ key, value }`.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = queuePositionRecord, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = queuePositionRecord))]
pub fn queue_position_record(queue: f64, partition: i32, topic_id: &str, offset: f64) -> JsValue {
    let next = Uuid::try_parse(topic_id)
        .ok()
        .map(|id| (TopicId(id), Offset(offset as i64)));
    let position = QueuePosition {
        queue: queue as u64,
        partition: PartitionIndex(partition),
        next,
    };
    let record = Object::new();
    set(&record, "key", &Uint8Array::from(&position.key()[..]));
    set(
        &record,
        "value",
        &position
            .value()
            .map(|value| Uint8Array::from(&value[..]))
            .into(),
    );
    record.into()
}
