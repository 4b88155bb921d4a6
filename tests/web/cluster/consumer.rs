//! The consumer: `ConsumerHost` hands out batches as packed arrays (`src/web/packed.rs`), and reports rebalances to a
//! callback.

use std::cell::RefCell;
use std::rc::Rc;

use js_sys::{Array, Float64Array, Function, Uint8Array};
use serde::Deserialize;
use serde_json::json;
use tabmq::web::ConsumerHost;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};

use super::Record;
use crate::support::{TIMEOUT_MS, from_js, step, to_js, until};

/// A member of a group that reads one topic.
pub struct Consumer {
    host: ConsumerHost,
    /// The partitions that the group has assigned to this member. None during a rebalance.
    partitions: Rc<RefCell<Vec<i32>>>,
}

/// The payload of the event `assigned`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Assigned {
    member_assignment: Vec<(String, Vec<i32>)>,
}

#[derive(Deserialize)]
struct Batch {
    topic: String,
    partition: i32,
    #[serde(with = "serde_wasm_bindgen::preserve")]
    bytes: Uint8Array,
    #[serde(with = "serde_wasm_bindgen::preserve")]
    numbers: Float64Array,
}

impl Consumer {
    pub(super) async fn join(client: &JsValue, connect: Function, group: &str, topic: &str) -> Consumer {
        let config = to_js(json!({
            "groupId": group,
            "incremental": false,
            "assignors": [["range", null]],
            "sessionTimeoutMs": TIMEOUT_MS,
            "maxPollIntervalMs": TIMEOUT_MS,
            "heartbeatIntervalMs": 100,
            "minBytes": 1,
            "maxBytes": 1_048_576,
            "maxBytesPerPartition": 1_048_576,
            "maxWaitMs": 100,
            "readCommitted": false,
            "createTopics": false,
        }));
        let partitions = Rc::<RefCell<Vec<i32>>>::default();
        let assigned = Rc::clone(&partitions);
        let on_event = Closure::<dyn Fn(String, JsValue)>::new(move |event: String, payload: JsValue| {
            match event.as_str() {
                "assigned" => {
                    let topics = from_js::<Assigned>(payload).member_assignment;
                    assigned.replace(topics.into_iter().flat_map(|(_, partitions)| partitions).collect());
                }
                "revoked" | "lost" => assigned.borrow_mut().clear(),
                "crashed" => step!("a consumer has crashed: {payload:?}"),
                _ => {}
            }
        });
        let host =
            ConsumerHost::new(client, &config, connect, on_event.into_js_value().unchecked_into()).unwrap();
        host.subscribe(vec![topic.to_owned()], true).await.unwrap();
        host.start().await.unwrap();
        Consumer { host, partitions }
    }

    /// Waits until the group has assigned `count` partitions to this member, and returns them.
    pub async fn assigned(&self, count: usize) -> Vec<i32> {
        let what = format!("the member has {count} partitions");
        until(&what, async || Some(self.partitions.borrow().clone()).filter(|all| all.len() == count)).await
    }

    /// Reads until it has at least `count` records, and commits their offsets.
    pub async fn read(&self, count: usize) -> Vec<Record> {
        let mut records = Vec::new();
        until(&format!("the consumer has read {count} records"), async || {
            for batch in Array::from(&self.host.poll(usize::MAX, 100).await.unwrap()) {
                let batch: Batch = from_js(batch);
                records.extend(batch.records());
                let next = records.last().expect("a batch has records").offset + 1;
                self.host.processed(&batch.topic, batch.partition, next as f64);
            }
            (records.len() >= count).then_some(())
        })
        .await;
        self.host.commit(self.host.uncommitted().into()).unwrap().await.unwrap();
        records
    }

    /// Leaves the group, which then rebalances.
    pub async fn leave(self) {
        self.host.close().await.unwrap();
    }
}

impl Batch {
    /// Unpacks records that have a key, a value and no headers.
    fn records(&self) -> Vec<Record> {
        let mut text = String::from_utf8(self.bytes.to_vec()).unwrap();
        let mut take = |bytes: f64| text.drain(..bytes as usize).collect();
        let record = |&[offset, _timestamp, key_bytes, value_bytes, _headers]: &[f64; 5]| Record {
            partition: self.partition,
            offset: offset as i64,
            key: take(key_bytes),
            value: take(value_bytes),
        };
        self.numbers.to_vec().as_chunks().0.iter().map(record).collect()
    }
}
