//! Reports a broker's progress to `waitFor` and `drained`, which poll it.

use js_sys::Function;
use serde::Serialize;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId};
use tabmq_broker::Probe;

use super::BrokerHost;
use crate::args::{ArgumentError, FromJs, field};

impl FromJs for Probe {
    fn from_js(value: &JsValue) -> Result<Self, ArgumentError> {
        let log = LogId {
            topic_id: TopicId(field(value, "topicId")?),
            partition: PartitionIndex(field(value, "partition")?),
        };
        Ok(Probe::new(
            log,
            Offset(field(value, "from")?),
            field(value, "readCommitted")?,
        ))
    }
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl BrokerHost {
    /// See `www/sdk/waits/progress.d.ts`. Null if the broker has ended. `on_turn` is called once,
    /// at the end of the broker's next turn, unless this method is called again before.
    pub fn progress(
        &self,
        probes: &JsValue,
        on_turn: Option<Function>,
    ) -> Result<JsValue, JsValue> {
        let probes = Vec::<Probe>::from_js(probes)?;
        let mut progress = None;

        self.inner.on_turn.take();
        self.inner
            .turn(|broker, now| progress = Some(broker.progress(now, &probes)));
        self.inner.on_turn.set(on_turn);

        Ok(progress.serialize(&serde_wasm_bindgen::Serializer::json_compatible())?)
    }
}
