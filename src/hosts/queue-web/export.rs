//! Reading a journal for a migration to RabbitMQ: `tabmq_queues::Export` for JavaScript.

use bytes::Bytes;
use wasm_bindgen::prelude::*;

use tabmq_base::time::Instant;
use tabmq_queue_server::export::{has_hole, load_batches, pack_messages, pack_records};
use tabmq_queues::{Export, MessageId};

#[wasm_bindgen]
extern "C" {
    /// The file that holds the contents of messages.
    #[wasm_bindgen(typescript_type = "{ read(position: number, length: number): Uint8Array }")]
    pub type ScratchFile;

    #[wasm_bindgen(method, catch)]
    fn read(this: &ScratchFile, position: f64, length: usize) -> Result<Vec<u8>, JsValue>;
}

/// A journal that is only read. Ids and offsets are doubles, which are exact here. Errors are
/// thrown as strings.
#[wasm_bindgen]
#[derive(Default)]
pub struct JournalExport {
    export: Export,
    markers: Vec<Bytes>,
}

#[wasm_bindgen]
impl JournalExport {
    /// An export without any batches yet.
    #[wasm_bindgen(constructor)]
    pub fn new() -> Self {
        Self::default()
    }

    /// Takes the next batches, and returns the offset after them.
    pub fn load(&mut self, batches: Vec<u8>, from: f64) -> Result<f64, String> {
        load_batches(
            &mut self.export,
            &mut self.markers,
            &batches.into(),
            from as i64,
        )
        .map(|next| next as f64)
    }

    /// Ends loading, and returns what was created to replace lost definitions.
    pub fn loaded(&mut self) -> Result<Vec<String>, String> {
        if !self.markers.is_empty() {
            return Err("a migration into it has not finished. Run that one again first".into());
        }
        self.export.loaded().map_err(|why| why.0)
    }

    /// The bytes to append to the scratch file.
    #[wasm_bindgen(js_name = takeUnwritten)]
    pub fn take_unwritten(&mut self) -> Vec<u8> {
        self.export.take_unwritten()
    }

    /// All definitions, as JSON.
    pub fn definitions(&self) -> String {
        tabmq_management::exported_definitions(&self.export)
    }

    /// True if the journal has this message in this queue.
    pub fn has(&self, queue: f64, id: f64) -> bool {
        self.export.has(queue as u64, MessageId(id as u64))
    }

    /// Adds the messages that a running server's management API has shown.
    pub fn add(&mut self, queue: f64, response: &str) -> Result<(), String> {
        tabmq_management::add_messages(&mut self.export, queue as u64, response)
    }

    /// The next messages of a queue from an id on, packed.
    pub fn messages(
        &self,
        file: &ScratchFile,
        queue: f64,
        from: f64,
        is_delayed: bool,
        now: f64,
        user: Option<String>,
    ) -> Result<Vec<u8>, String> {
        let mut read = |at, length| Bytes::from(file.read(at as f64, length).unwrap_or_default());
        let messages = self
            .export
            .messages(queue as u64, MessageId(from as u64), &mut read)
            .map_err(|why| why.0)?;
        Ok(pack_messages(
            messages,
            is_delayed,
            Instant(now as u64),
            user.as_deref(),
        ))
    }

    /// True if one of these batches stands for records that damage has destroyed.
    #[wasm_bindgen(js_name = hasHole)]
    pub fn has_hole(batches: Vec<u8>) -> bool {
        has_hole(&batches.into())
    }

    /// The records of one batch of a topic as messages, packed.
    pub fn records(batch: Vec<u8>, user: Option<String>) -> Result<Vec<u8>, String> {
        pack_records(&batch.into(), user.as_deref())
    }
}
