//! Faults that a test injects into Kafka's requests.

use std::sync::Arc;
use std::time::Duration;

use js_sys::Function;
use serde::Serialize;
use wasm_bindgen::{JsCast, JsValue};

use super::cluster::Cluster;
use super::js::{self, Shared};
use crate::error::Error;

/// What happens to the next request of a Kafka API, such as `Produce`.
///
/// ```no_run
/// # use tabmq_api as tabmq;
/// # async fn example(cluster: tabmq::Cluster) -> Result<(), tabmq::Error> {
/// let fault = cluster.inject_fault(tabmq::Fault::error("Produce", "NOT_ENOUGH_REPLICAS").topic("orders"))?;
/// fault.fired().await?;
/// # Ok(()) }
/// ```
#[derive(Debug, Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
#[must_use]
pub struct Fault {
    api: String,
    error: Option<String>,
    delay_ms: Option<f64>,
    lose_response: bool,
    topic: Option<String>,
    partition: Option<i32>,
    group_id: Option<String>,
    count: Option<u32>,
}

impl Fault {
    /// The request is not carried out, and gets this error.
    pub fn error(api: impl Into<String>, error: impl Into<String>) -> Self {
        Self {
            api: api.into(),
            error: Some(error.into()),
            ..Self::default()
        }
    }

    /// The request is carried out, and its response comes this much later.
    pub fn delay(api: impl Into<String>, delay: Duration) -> Self {
        Self {
            api: api.into(),
            delay_ms: Some(delay.as_millis() as f64),
            ..Self::default()
        }
    }

    /// The request is carried out, and the connection closes in place of the response.
    pub fn lose_response(api: impl Into<String>) -> Self {
        Self {
            api: api.into(),
            lose_response: true,
            ..Self::default()
        }
    }

    /// Only requests that name this topic.
    pub fn topic(self, name: impl Into<String>) -> Self {
        Self {
            topic: Some(name.into()),
            ..self
        }
    }

    /// Only requests that name this partition.
    pub fn partition(self, partition: i32) -> Self {
        Self {
            partition: Some(partition),
            ..self
        }
    }

    /// Only requests that name this group.
    pub fn group(self, name: impl Into<String>) -> Self {
        Self {
            group_id: Some(name.into()),
            ..self
        }
    }

    /// Sets how many requests it hits, from 1 (the default) to 1,000,000.
    pub fn count(self, count: u32) -> Self {
        Self {
            count: Some(count),
            ..self
        }
    }
}

/// The result of [`Cluster::inject_fault`]. Dropping it does not remove the fault.
#[derive(Clone)]
#[non_exhaustive]
pub struct InjectedFault {
    shared: Arc<Shared>,
    fault: JsValue,
}
js::opaque_debug!(InjectedFault);

impl InjectedFault {
    /// Waits up to 30 s for its first hit.
    pub async fn fired(&self) -> Result<(), Error> {
        self.shared
            .call(&self.fault, "fired", JsValue::UNDEFINED)
            .await
            .map(drop)
    }

    /// Removes the fault.
    pub fn clear(&self) {
        // The result is ignored, because `clear` does not throw.
        js::get(&self.fault, "clear")
            .unchecked_into::<Function>()
            .call0(&self.fault)
            .ok();
    }
}

impl Cluster {
    /// Lets the next requests of clients fail, wait, or lose their response. The brokers must run
    /// in this tab.
    pub fn inject_fault(&self, fault: Fault) -> Result<InjectedFault, Error> {
        let inject = js::get(self.as_js(), "injectFault").unchecked_into::<Function>();
        let fault = inject
            .call1(self.as_js(), &js::to_js(&fault)?)
            .map_err(|thrown| self.shared.error(&thrown))?;
        Ok(InjectedFault {
            shared: Arc::clone(&self.shared),
            fault,
        })
    }
}
