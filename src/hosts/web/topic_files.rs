//! Exports and imports topics in the page, in Kafka's file formats (`files`), through
//! `client::Copier`. `www/sdk/files/` calls this module and stores the files; this module
//! holds at most one response or one file in memory.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use bytes::Bytes;
use js_sys::{Array, Float64Array, Object, Uint8Array};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::types::{Offset, PartitionIndex, TopicName};
use tabmq_client::{Bound, Copier, CopierCall, CopierReply, ReadBatches};
use tabmq_files::{FileError, PartitionWriter, Piece, TopicReader};
use tabmq_protocol::batch::batches;
use tabmq_protocol::marker::is_filler;

use super::client::{Engine, coded_object, set};
use super::copier::CopierHost;

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl CopierHost {
    /// Begins the export of a partition. `segment_bytes`: maximum size of a segment's .log file.
    pub fn export(&self, topic: &str, partition: i32, segment_bytes: f64) -> PartitionExport {
        PartitionExport {
            engine: Rc::clone(&self.engine),
            topic: TopicName::from(topic),
            partition,
            segment_bytes: segment_bytes as u64,
            writer: RefCell::new(None),
            end: Cell::new(None),
            read: Cell::new(None),
            had_gap: Cell::new(false),
            holes: RefCell::default(),
        }
    }
}

/// The export of one partition, from its log start to the high watermark after the first read.
///
/// If a read has an offset gap, compaction may have removed those records because later records
/// have the same keys. The later records are below the high watermark after that read, so the
/// export's end moves up to it. The export thus has a value for each key that is live at its end.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct PartitionExport {
    engine: Rc<Engine<Copier>>,
    topic: TopicName,
    partition: i32,
    segment_bytes: u64,
    writer: RefCell<Option<PartitionWriter>>,
    end: Cell<Option<Offset>>,
    /// The log start offset at the first read, and the next offset.
    read: Cell<Option<(Offset, Offset)>>,
    /// True if the last read lacked offsets.
    had_gap: Cell<bool>,
    /// The `[from, to]` of each hole in the last read.
    holes: RefCell<Array>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl PartitionExport {
    /// The next `[path, bytes]`, to append to the file `path`. Undefined at the end.
    pub async fn next(&self) -> Result<Option<Array>, JsValue> {
        let writer = self.writer.borrow_mut().take();
        let from = match (&writer, self.read.get()) {
            (Some(writer), _) => Some(writer.next_offset()),
            (None, None) => None,
            (None, Some(_)) => return Ok(None),
        };
        let topic = self.topic.clone();
        let partition = self.partition;
        let call = CopierCall::Read {
            topic,
            partition,
            from,
            bytes_max: None,
            patience: None,
        };
        let reply = Rc::clone(&self.engine).call(call).await?;
        let CopierReply::Read(ReadBatches { bytes, from, .. }) = reply else {
            return Ok(None);
        };

        let known_end = self.end.get();
        self.record_gaps(&bytes, from, known_end);
        let end = match known_end {
            Some(end) if !self.had_gap.get() => end,
            _ => self
                .high_watermark()
                .await?
                .max(known_end.unwrap_or_default()),
        };
        self.end.set(Some(end));

        let mut writer = writer.unwrap_or_else(|| {
            let partition = PartitionIndex(self.partition);
            PartitionWriter::new(self.topic.clone(), partition, from, self.segment_bytes)
        });
        let mut pieces = writer.write(&bytes, end).map_err(|error| {
            let place = format!(
                "{}-{} from offset {}",
                self.topic,
                self.partition,
                writer.next_offset()
            );
            js_sys::Error::new(&format!("{place}: {error}"))
        })?;

        let start = self.read.get().map_or(from, |(start, _)| start);
        self.read.set(Some((start, writer.next_offset())));
        if writer.next_offset() >= end {
            pieces.extend(writer.finish());
        } else {
            self.writer.replace(Some(writer));
        }
        Ok(Some(pieces.iter().map(piece).collect()))
    }

    /// Returns `{ start, next, end, hadGap, holes }` after a read.
    pub fn progress(&self) -> Object {
        let object = Object::new();
        let (start, next) = self.read.get().unwrap_or_default();
        for (name, offset) in [
            ("start", start),
            ("next", next),
            ("end", self.end.get().unwrap_or_default()),
        ] {
            set(&object, name, &(offset.0 as f64).into());
        }
        set(&object, "hadGap", &self.had_gap.get().into());
        set(&object, "holes", &self.holes.take());
        object
    }

    /// Begins again at the log start offset, after a read has failed.
    pub fn restart(&self, keeps_end: bool) {
        self.read.set(None);
        self.end.set(self.end.get().filter(|_| keeps_end));
    }
}

impl PartitionExport {
    /// Asks for the high watermark with ListOffsets. A new leader's fetch responses can have one
    /// that is below acknowledged records, but ListOffsets can't (KIP-207).
    async fn high_watermark(&self) -> Result<Offset, JsValue> {
        let topic = self.topic.clone();
        let partition = self.partition;
        let call = CopierCall::ListOffset {
            topic,
            partition,
            bound: Bound::HighWatermark,
        };
        match Rc::clone(&self.engine).call(call).await? {
            CopierReply::Offset(offset) => Ok(offset),
            _ => Err(js_sys::Error::new("ListOffsets has returned no offset").into()),
        }
    }

    /// Sets `had_gap` and `holes` for the offsets from `next` to `end` that have no record. After a
    /// gap it looks past `end` too, because a gap moves the export's end beyond this read.
    fn record_gaps(&self, fetched: &Bytes, mut next: Offset, end: Option<Offset>) {
        self.had_gap.set(false);
        for (header, _) in batches(fetched).map_while(Result::ok) {
            let expected = std::mem::replace(&mut next, header.next_offset());
            if end.is_some_and(|end| expected >= end) && !self.had_gap.get() {
                break;
            }
            if header.base_offset > expected || header.record_count <= header.last_offset_delta {
                self.had_gap.set(true);
            }
            if is_filler(&header) {
                self.holes.borrow().push(&Array::of2(
                    &(expected.0 as f64).into(),
                    &(next.0 as f64).into(),
                ));
            }
        }
    }
}

fn piece(piece: &Piece) -> JsValue {
    let bytes = Uint8Array::from(piece.bytes.as_ref());
    Array::of2(&piece.path.to_string().into(), &bytes).into()
}

/// Checks the files of a topic before anything is created.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct FilesReader {
    reader: RefCell<TopicReader>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl FilesReader {
    /// A reader without files.
    #[wasm_bindgen(constructor)]
    pub fn new(ignores_indexes: bool) -> FilesReader {
        let reader = if ignores_indexes {
            TopicReader::without_indexes()
        } else {
            TopicReader::default()
        };
        FilesReader {
            reader: RefCell::new(reader),
        }
    }

    /// Reads one file, or the part of a .log file that begins at `from`. Throws
    /// `{ file, at, message }`.
    pub fn read(&self, path: &str, bytes: &Uint8Array, from: usize) -> Result<(), JsValue> {
        let bytes = Bytes::from(bytes.to_vec());
        self.reader
            .borrow_mut()
            .read_part(path, from, &bytes)
            .map_err(|error| file_error(&error))
    }

    /// Returns `{ topic, batchBytesMax, partitions: [{ logs, start, records, leftOut }]
    /// }`. Throws `{ file, at, message }`.
    pub fn finish(&self) -> Result<JsValue, JsValue> {
        let facts = self
            .reader
            .take()
            .finish()
            .map_err(|error| file_error(&error))?;
        let partitions: Array = facts
            .partitions
            .iter()
            .map(|partition| {
                let logs: Array = partition.logs.iter().map(JsValue::from).collect();
                let object = Object::new();
                set(&object, "logs", &logs);
                set(&object, "start", &(partition.start.0 as f64).into());
                set(&object, "records", &(partition.records as f64).into());
                let left_out: Vec<f64> = partition
                    .left_out
                    .iter()
                    .map(|base| base.0 as f64)
                    .collect();
                set(&object, "leftOut", &Float64Array::from(&left_out[..]));
                object
            })
            .collect();
        let object = Object::new();
        set(&object, "topic", &facts.topic.as_str().into());
        set(
            &object,
            "batchBytesMax",
            &(facts.batch_bytes_max as f64).into(),
        );
        set(&object, "partitions", &partitions);
        Ok(object.into())
    }
}

fn file_error(error: &FileError) -> JsValue {
    let object = Object::new();
    set(&object, "file", &error.file.as_str().into());
    set(&object, "at", &(error.at as f64).into());
    set(&object, "message", &error.to_string().into());
    set(&object, "coded", &coded_object(&error.coded()));
    object.into()
}
