//! Lists a broker's logs and deletes their oldest records, for `www/sdk/cluster/logs.js`.

use std::cell::RefCell;

use js_sys::Function;
use serde::Serialize;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::time::Instant;
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId};
use tabmq_broker::{Broker, Trim};

use super::BrokerHost;
use crate::args::field;

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl BrokerHost {
    /// See `LogList` in `www/sdk/messages.d.ts`. Null if the broker has ended.
    #[wasm_bindgen(js_name = listLogs)]
    pub fn list_logs(&self) -> Result<JsValue, JsValue> {
        let mut list = None;
        self.inner
            .turn(|broker, now| list = Some(broker.list_logs(now)));
        Ok(list.serialize(&serde_wasm_bindgen::Serializer::json_compatible())?)
    }

    /// Deletes the records below each of `starts`, and then calls `done`.
    #[wasm_bindgen(js_name = trimLogs)]
    pub fn trim_logs(
        &self,
        starts: Vec<JsValue>,
        is_reset: bool,
        done: Function,
    ) -> Result<(), JsValue> {
        let mut trims = Vec::new();
        for start in &starts {
            let log = LogId {
                topic_id: TopicId(field(start, "topicId")?),
                partition: PartitionIndex(field(start, "index")?),
            };
            trims.push(Trim::new(log, Offset(field(start, "offset")?), is_reset));
        }

        self.inner
            .trimming
            .calls
            .borrow_mut()
            .push(Call { trims, done });
        self.inner.turn(|broker, now| {
            if is_reset {
                broker.end_delays(now);
            }
        });
        Ok(())
    }
}

/// A call of `trim_logs` that has not finished.
struct Call {
    /// The trims that are not done yet.
    trims: Vec<Trim>,
    done: Function,
}

/// The calls of `trim_logs` that wait for replication or for storage.
#[derive(Default)]
pub(crate) struct PendingTrims {
    calls: RefCell<Vec<Call>>,
}

impl PendingTrims {
    /// Continues the pending trims, and reports the calls that have finished. Call it after each
    /// input of the broker.
    pub(crate) fn advance(&self, broker: &mut Broker, now: Instant) {
        self.calls.borrow_mut().retain_mut(|call| {
            broker.trim_logs(now, &mut call.trims);
            if call.trims.is_empty() {
                // The result is ignored, because `done` only posts a message.
                let _ = call.done.call0(&JsValue::NULL);
            }
            !call.trims.is_empty()
        });
    }
}
