//! The producer: `ProducerHost` takes records as packed arrays (`src/web/packed.rs`), and reports results to a callback.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use futures_channel::oneshot;
use js_sys::{Array, Function};
use serde_json::json;
use tabmq::web::ProducerHost;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};

use super::Record;
use crate::support::{TIMEOUT_MS, to_js};

/// Leaves a value of a send to the producer.
const DEFAULT: f64 = f64::NAN;
const ACKS_ALL: f64 = -1.0;
const UNCOMPRESSED: f64 = 0.0;

/// The sends without a result, by their numbers. Each gets its partition and offset, or an error.
type Pending = RefCell<BTreeMap<u32, oneshot::Sender<Result<(i32, i64), JsValue>>>>;

/// An idempotent producer whose records are acknowledged when all in-sync replicas have stored them.
pub struct Producer {
    host: ProducerHost,
    sends: Cell<u32>,
    pending: Rc<Pending>,
}

impl Producer {
    pub(super) fn new(client: &JsValue, connect: Function) -> Producer {
        let config = to_js(json!({
            "idempotent": true,
            "roundRobin": false,
            "lingerMs": 0,
            "batchBytes": 16_384,
            "bufferBytes": 1_048_576,
            "deliveryTimeoutMs": TIMEOUT_MS,
            "createTopics": false,
        }));
        let pending = Rc::<Pending>::default();
        let waiting = Rc::clone(&pending);
        let on_results = Closure::<dyn Fn(Vec<f64>, Array, Array)>::new(
            move |numbers: Vec<f64>, _topics: Array, failures: Array| resolve(&waiting, &numbers, &failures),
        );
        let host = ProducerHost::new(client, &config, connect, on_results.into_js_value().unchecked_into());
        Producer { host: host.unwrap(), sends: Cell::new(0), pending }
    }

    /// Sends a record to the partition of its key. The send begins at once; the future waits for its acknowledgement.
    pub fn send(&self, topic: &str, key: &str, value: &str) -> impl Future<Output = Record> + use<> {
        self.send_to(topic, None, key, value)
    }

    /// As `send`, but a `partition` overrides the key's.
    pub fn send_to(
        &self,
        topic: &str,
        partition: Option<i32>,
        key: &str,
        value: &str,
    ) -> impl Future<Output = Record> + use<> {
        let number = self.sends.get() + 1;
        self.sends.set(number);
        let (sender, result) = oneshot::channel();
        self.pending.borrow_mut().insert(number, sender);

        let partition = partition.map_or(DEFAULT, f64::from);
        let numbers = [
            // The send: number, acks, codec, timeout, one topic.
            &[number.into(), ACKS_ALL, UNCOMPRESSED, DEFAULT, 1.0][..],
            // The topic: the first name, one record.
            &[0.0, 1.0],
            // The record: partition, timestamp, lengths, no headers.
            &[partition, DEFAULT, key.len() as f64, value.len() as f64, 0.0],
        ];
        let bytes = [key, value].concat();
        self.host
            .send(&bytes.as_bytes().into(), &numbers.concat()[..].into(), vec![topic.to_owned()])
            .unwrap();

        let (key, value) = (key.to_owned(), value.to_owned());
        async move {
            let (partition, offset) = result.await.unwrap().expect("the record is acknowledged");
            Record { partition, offset, key, value }
        }
    }
}

/// Passes each result to its send. `ProducerHost::new` has the format of `numbers`.
fn resolve(pending: &Pending, mut numbers: &[f64], failures: &Array) {
    while let [number, results @ ..] = numbers {
        let (result, rest) = match results {
            [-1.0, rest @ ..] => (Err(failures.shift()), rest),
            [1.0, _topic, partition, offset, _time, _log_start, rest @ ..] => {
                (Ok((*partition as i32, *offset as i64)), rest)
            }
            _ => panic!("a send of one record has one result: {results:?}"),
        };
        let sender = pending.borrow_mut().remove(&(*number as u32)).expect("the send is pending");
        // Fails only if the test does not wait for it.
        let _ = sender.send(result);
        numbers = rest;
    }
}
