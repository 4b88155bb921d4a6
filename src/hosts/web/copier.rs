//! The copier, a client that reads and writes whole batches, for JavaScript. `topic_files.rs` and
//! `record_copy.rs` add methods.

use std::rc::Rc;

use bytes::Bytes;
use js_sys::{Array, Function, Object, Promise, Uint8Array};
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::types::{Offset, TopicName};
use tabmq_client::{Bound, Copier, CopierCall, CopierReply, Writes};
use tabmq_files::{log_end, without};

use super::args::FromJs;
use super::client::{Engine, ms, set};

/// A client for JavaScript that reads and writes whole record batches.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct CopierHost {
    pub(super) engine: Rc<Engine<Copier>>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl CopierHost {
    /// Opens no connection yet. `patience_ms`: a call fails if it makes no progress for this long.
    #[wasm_bindgen(constructor)]
    pub fn new(
        client: &JsValue,
        patience_ms: u32,
        connect: Function,
        transactional_id: Option<String>,
    ) -> Result<CopierHost, JsValue> {
        let copier = Copier::new(FromJs::from_js(client)?, ms(patience_ms), transactional_id);
        Ok(CopierHost {
            engine: Engine::new(copier, connect, |_| ()),
        })
    }

    /// The cluster was closed. Every call fails from now on, with this reason.
    pub fn end(&self, reason: &str) {
        self.engine.end(reason);
    }

    /// Makes one fetch from `offset` on, or from the log start without one. Resolves with
    /// `{ bytes, offset, logStart, highWatermark }`. `bytes`: the batches as stored; the last one
    /// may be incomplete.
    pub fn read(
        &self,
        topic: &str,
        partition: i32,
        offset: Option<f64>,
        bytes_max: i32,
        patience_ms: u32,
    ) -> Promise {
        let call = CopierCall::Read {
            topic: TopicName::from(topic),
            partition,
            from: offset.map(|offset| Offset(offset as i64)),
            bytes_max: Some(bytes_max),
            patience: Some(ms(patience_ms)),
        };
        self.engine.promise(call, |reply| {
            let CopierReply::Read(read) = reply else {
                return JsValue::NULL;
            };
            let object = Object::new();
            set(&object, "bytes", &Uint8Array::from(read.bytes.as_ref()));
            set(&object, "offset", &(read.from.0 as f64).into());
            set(&object, "logStart", &(read.log_start.0 as f64).into());
            set(
                &object,
                "highWatermark",
                &(read.high_watermark.0 as f64).into(),
            );
            object.into()
        })
    }

    /// Resolves with one of a partition's offsets. `at` is `logStart`, `lastStable` or
    /// `highWatermark`.
    #[wasm_bindgen(js_name = listOffset)]
    pub fn list_offset(&self, topic: &str, partition: i32, at: &str) -> Promise {
        let bound = match at {
            "logStart" => Bound::LogStart,
            "lastStable" => Bound::LastStable,
            _ => Bound::HighWatermark,
        };
        self.engine.promise(
            CopierCall::ListOffset {
                topic: TopicName::from(topic),
                partition,
                bound,
            },
            |reply| {
                let CopierReply::Offset(offset) = reply else {
                    return JsValue::NULL;
                };
                (offset.0 as f64).into()
            },
        )
    }

    /// Appends the batches of a .log file with acks=all, without those that begin at the offsets
    /// `left_out`. Resolves with true if each batch got its old offset.
    pub fn append(
        &self,
        topic: &str,
        partition: i32,
        log: Uint8Array,
        left_out: Vec<f64>,
    ) -> Promise {
        let topic = TopicName::from(topic);
        let log = Bytes::from(log.to_vec());
        let left_out = offsets_of(left_out).collect();
        let batches = without(&log.slice(..log_end(&log)), &left_out);
        self.engine.promise(
            CopierCall::Append {
                topic,
                partition,
                batches,
            },
            |reply| matches!(reply, CopierReply::Appended { offsets_kept: true }).into(),
        )
    }

    /// Ends the transaction of the appends so far. Resolves when the partition has the marker.
    #[wasm_bindgen(js_name = endTransaction)]
    pub fn end_transaction(&self, topic: &str, partition: i32, commit: bool) -> Promise {
        self.engine.done(CopierCall::End {
            topic: TopicName::from(topic),
            partition,
            commit,
        })
    }

    /// Gets the producer id of the transactional id, and resolves with `[id, epoch]`. Without a
    /// timeout, batches are written at their base offsets and not in transactions: see `Writes`.
    pub fn init(&self, transaction_timeout_ms: Option<u32>) -> Promise {
        let writes = transaction_timeout_ms
            .map(ms)
            .map_or(Writes::AtBaseOffsets, Writes::InTransactions);
        self.engine.promise(CopierCall::Init(writes), |reply| {
            let CopierReply::Producer(id, epoch) = reply else {
                return JsValue::NULL;
            };
            Array::of2(&(id.0 as f64).into(), &epoch.0.into()).into()
        })
    }

    /// Commits the transaction of the appends so far, together with a group's offsets in some
    /// partitions.
    pub fn commit(
        &self,
        group: String,
        topic: &str,
        partitions: Vec<i32>,
        offsets: Vec<f64>,
    ) -> Promise {
        let offsets = partitions.into_iter().zip(offsets_of(offsets)).collect();
        self.engine.done(CopierCall::Commit {
            group,
            topic: TopicName::from(topic),
            offsets,
        })
    }

    /// Resolves when a partition may have committed records from its offset on, or after a second.
    pub fn poll(&self, topic: &str, offsets: Vec<f64>) -> Promise {
        self.engine.done(CopierCall::Poll {
            topic: TopicName::from(topic),
            offsets: offsets_of(offsets).collect(),
        })
    }

    /// Closes the connections.
    pub fn close(&self) -> Promise {
        self.engine.done(CopierCall::Close)
    }

    /// Like `init`, for `Writes::InOwnEpoch`.
    #[wasm_bindgen(js_name = initOwnEpoch)]
    pub fn init_own_epoch(&self) -> Promise {
        self.engine.done(CopierCall::Init(Writes::InOwnEpoch))
    }
}

pub(super) fn offsets_of(numbers: Vec<f64>) -> impl Iterator<Item = Offset> {
    numbers.into_iter().map(|offset| Offset(offset as i64))
}
